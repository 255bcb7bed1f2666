//! The time of a typed page from a small table and from a large one.

use super::purse::TIERS;
use super::view::View;
use crate::postgres::{Postgres, connect};
use crate::report::percentile;
use crate::servers::Server;

const SMALL: u64 = 10_000;

/// Each has its route, its title, and the number by which it divides the table.
const READS: [(&str, &str, u64); 3] = [
    ("index", "a view by an index", 1),
    (
        "equal",
        "a view by an index, first column equal",
        TIERS as u64,
    ),
    ("history", "one key's history, newest first", 1),
];

async fn start(url: &str, rows: u64) -> (Server, u64) {
    let (mut server, client) = (Server::default(), connect(url).await);
    server.grow(1, url, &["purses"]);
    // A filling would delete these rows, because they have no states.
    View::open(url).await.until_complete(0).await;
    let seed = format!(
        "INSERT INTO zctor.balances (key, seq, tier, cents)
            SELECT n, 0, n % {TIERS}, n * 7919 % {rows} FROM generate_series(1::bigint, {rows}) n;
        INSERT INTO zctor.entries (key, seq, cents) SELECT 0, n, n FROM generate_series(1, {rows}) n;
        VACUUM ANALYZE; CHECKPOINT"
    );
    for statement in seed.split(';') {
        client.batch_execute(statement).await.unwrap();
    }
    (server, rows)
}

pub async fn compare(postgres: &Postgres, large: u64, rounds: usize) {
    let large = large.max(SMALL);
    let stores = [
        start(&postgres.create_database("few rows"), SMALL).await,
        start(&postgres.create_database("many rows"), large).await,
    ];
    println!("\na page of 20: p50, p99 in ms\n");
    println!("| read | page | {SMALL} rows | {large} rows | ratio of p50 |");
    for (read, title, divisor) in READS {
        for (page, percent) in [("first", 0), ("at 90%", 90)] {
            for (server, rows) in &stores {
                let skipped = rows / divisor * percent / 100;
                server.ask(0, &format!("POST /seek/{read}/{skipped}")).await;
            }
            let mut times = [Vec::new(), Vec::new()];
            for _ in 0..rounds {
                for ((server, _), times) in stores.iter().zip(&mut times) {
                    times.extend(server.ask(0, &format!("POST /time/{read}")).await);
                }
            }
            print!("| {title} | {page} |");
            let times =
                times.map(|times| [50, 99].map(|percent| percentile(times.clone(), percent)));
            for [p50, p99] in times {
                print!(" {p50:.3}, {p99:.3} |");
            }
            let ratio = times[1][0] / times[0][0];
            println!(" {ratio:.2} |");
        }
    }
}
