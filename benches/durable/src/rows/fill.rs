//! The time that three nodes need to fill a view, and its cost for their calls.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::view::View;
use crate::crowd::closed_loop;
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

/// The keys of the load, and each node's `max_active`. So a filling that started actors would evict some.
const ACTIVE: u64 = 1_000;

pub async fn curve(postgres: &Postgres, sizes: &[u64]) {
    println!("\nfilling a view on three nodes, beside 256 clients\n");
    println!(
        "| keys | s | µs for each key (divided by the row above) | calls/s meanwhile | afterwards | ratio | actors started, stopped |"
    );
    let mut previous = None;
    for &keys in sizes {
        let (url, mut nodes) = (
            postgres.create_database(&format!("fill {keys}")),
            Server::default(),
        );
        nodes.grow(3, &url, &["purses", "--keys", &ACTIVE.to_string()]);
        let (tables, view) = (Tables::open(&url).await, View::open(&url).await);
        tables.until_balanced(3).await;
        view.until_complete(0).await;
        tables.seed("Purse", keys).await;

        let (address, line) = (&nodes.address, |number| {
            format!("POST /deposit/{}", number % ACTIVE)
        });
        let counts = async || {
            [
                nodes.sum("GET /series/zctor_keyed_starts_total").await,
                nodes.sum("GET /series/zctor_keyed_stops_total").await,
            ]
        };
        let warm_up = async {
            nodes
                .until_sum("GET /series/zctor_keyed_active", ACTIVE)
                .await;
            view.refill().await;
        };
        closed_loop(address, 16, line, warm_up).await;
        let (begun, before) = (Instant::now(), counts().await);
        let meanwhile = closed_loop(address, 256, line, view.until_complete(keys))
            .await
            .per_second;
        let (took, after) = (begun.elapsed(), counts().await);
        let time = took.clamp(Duration::from_secs(3), Duration::from_secs(15));
        let afterwards = closed_loop(address, 256, line, sleep(time))
            .await
            .per_second;
        assert!(view.audit().await, "the view is incomplete again");

        let (seconds, ratio) = (took.as_secs_f64(), meanwhile / afterwards);
        let each = seconds * 1e6 / keys as f64;
        let growth = each / previous.replace(each).unwrap_or(each);
        let [started, stopped] = [0, 1].map(|index| after[index] - before[index]);
        println!(
            "| {keys} | {seconds:.1} | {each:.0} ({growth:.2}) | {meanwhile:.0} | {afterwards:.0} | {ratio:.2} | {started}, {stopped} |"
        );
    }
    println!("\nEach view equals its states.");
}
