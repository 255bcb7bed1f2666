//! The rate of one hot key, with and without watchers.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::{NODES, begin, owner, start_owners};
use crate::crowd::closed_loop;
use crate::postgres::Postgres;
use crate::report::percentile;
use crate::servers::Server;

const TIME: Duration = Duration::from_secs(2);
const WATCHERS: u64 = 10_000;

struct Round {
    rate: f64,
    runs_per_commit: f64,
    values_per_second: f64,
    lag_millis: f64,
}

async fn round(nodes: &Server, watchers: u64, cents: &mut u64) -> Round {
    for node in 0..NODES {
        let share = (watchers as usize + node) / NODES;
        nodes.ask(node, &format!("POST /spawn/{share}/0/0")).await;
    }
    begin(nodes, watchers, *cents).await;
    let owner = owner(nodes).await;
    let counts = async || {
        [
            nodes
                .sum("GET /series/zctor_durable_watch_runs_total")
                .await,
            nodes
                .ask(owner, "GET /series/zctor_durable_commits_total")
                .await[0],
            nodes.sum("GET /values").await,
        ]
    };
    let (before, begun) = (counts().await, Instant::now());
    let figures = closed_loop(
        &nodes.address,
        256,
        |_| "POST /deposit/0".to_owned(),
        sleep(TIME),
    )
    .await;
    let (ended, after) = (Instant::now(), counts().await);
    *cents += figures.requests as u64;
    nodes
        .until_sum(&format!("GET /current/{cents}/0"), watchers)
        .await;
    let lag_millis = ended.elapsed().as_secs_f64() * 1e3;
    nodes.sum("POST /stop").await;
    nodes
        .until_sum("GET /series/zctor_durable_watched_queries", 0)
        .await;
    let [runs, commits, values] = std::array::from_fn(|index| after[index] - before[index]);
    Round {
        rate: figures.per_second,
        runs_per_commit: runs / commits,
        values_per_second: values / watchers as f64 / (ended - begun).as_secs_f64(),
        lag_millis,
    }
}

pub async fn compare(postgres: &Postgres, rounds: usize) {
    let (nodes, tables) = start_owners(&postgres.create_database("hot")).await;
    let (mut cents, mut results) = (0, [Vec::new(), Vec::new()]);
    round(&nodes, 0, &mut cents).await;
    for number in 0..rounds {
        // The key's receipts grow, so neither side is always the later one.
        for side in [number % 2, 1 - number % 2] {
            results[side].push(round(&nodes, [0, WATCHERS][side], &mut cents).await);
        }
    }
    tables.audit(cents).await;
    let median =
        |side: usize, figure: fn(&Round) -> f64| percentile(results[side].iter().map(figure), 50);
    let [alone, watched] = [0, 1].map(|side| median(side, |round| round.rate));
    println!("\none hot key, 256 clients\n");
    println!(
        "| watchers | deposits/s (ratio) | query runs for each commit | values/s for each watcher | ms until all have the last value |"
    );
    println!("| 0 | {alone:.0} | | | |");
    println!(
        "| {WATCHERS} | {watched:.0} ({:.2}) | {:.2} | {:.1} | {:.0} |",
        watched / alone,
        median(1, |round| round.runs_per_commit),
        median(1, |round| round.values_per_second),
        median(1, |round| round.lag_millis),
    );
    let pairs = results[0].iter().zip(&results[1]);
    let ratios = Vec::from_iter(pairs.map(|(alone, watched)| watched.rate / alone.rate));
    println!("\nthe ratio in each round: {ratios:.2?}");
    let errors = nodes.sum("GET /errors").await;
    println!("\nAll watchers have ended on the stored balance, after {errors} errors.");
}
