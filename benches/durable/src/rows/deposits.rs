//! The rate of deposits with an appended row and a view, without them, and written by hand.

use std::path::Path;
use std::time::Duration;

use tokio::time::sleep;

use crate::crowd::closed_loop;
use crate::load::KEYS;
use crate::postgres::{Postgres, connect};
use crate::report::percentile;
use crate::servers::Server;

const TIME: Duration = Duration::from_secs(2);
const SERVERS: [&str; 3] = ["purses", "bare purses", "purses by hand"];

struct Contender {
    server: Server,
    store: String,
    deposits: u64,
    rates: Vec<f64>,
}

impl Contender {
    async fn round(&mut self) -> f64 {
        // The factor is a prime, so each key comes once in a round of all keys.
        let line = |number| format!("POST /deposit/{}", number * 7_919 % KEYS);
        let figures = closed_loop(&self.server.address, 256, line, sleep(TIME)).await;
        self.deposits += figures.requests as u64;
        figures.per_second
    }

    /// Panics unless both tables show each deposit.
    async fn audit(self) {
        drop(self.server);
        let sums =
            "SELECT (SELECT count(*) FROM entries), CAST(sum(cents) AS bigint) FROM balances";
        let sums: [i64; 2] = if self.store.starts_with("postgres://") {
            let client = connect(&self.store).await;
            client
                .batch_execute("SET search_path = zctor, public")
                .await
                .unwrap();
            let row = client.query_one(sums, &[]).await.unwrap();
            [row.get(0), row.get(1)]
        } else {
            let file = rusqlite::Connection::open(&self.store).unwrap();
            file.query_row(sums, [], |row| Ok([row.get(0)?, row.get(1)?]))
                .unwrap()
        };
        assert_eq!(sums, [self.deposits.cast_signed(); 2], "the rows are wrong");
    }
}

async fn row(title: &str, create: &dyn Fn(&str) -> String, rounds: usize) {
    let mut contenders = SERVERS.map(|name| {
        let (mut server, store) = (Server::default(), create(name));
        server.grow(1, &store, &[name]);
        Contender {
            server,
            store,
            deposits: 0,
            rates: Vec::new(),
        }
    });
    for contender in &mut contenders {
        while contender.deposits < KEYS {
            contender.round().await;
        }
    }
    for _ in 0..rounds {
        for contender in &mut contenders {
            let rate = contender.round().await;
            contender.rates.push(rate);
        }
    }
    let [own, bare, by_hand] = contenders
        .each_ref()
        .map(|each| percentile(each.rates.clone(), 50));
    print!("| {title} | {own:.0} |");
    for rate in [bare, by_hand] {
        print!(" {rate:.0} ({:.2}) |", own / rate);
    }
    println!();
    let [own, _, by_hand] = contenders;
    own.audit().await;
    by_hand.audit().await;
}

pub async fn compare(postgres: &Postgres, folder: &Path, rounds: usize) {
    println!(
        "\ndeposits/s with IDs, 256 clients, {KEYS} keys (the rate with rows divided by it)\n"
    );
    println!("| store | with rows | without rows | hand-written transaction |");
    row("PostgreSQL", &|name| postgres.create_database(name), rounds).await;
    let file = |name: &str| format!("{}/{}.db", folder.display(), name.replace(' ', "-"));
    row("SQLite", &file, rounds).await;
    println!("\nThe tables have each deposit.");
}
