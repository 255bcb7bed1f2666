//! The time that watches need to follow their keys after an owner is killed.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::NODES;
use crate::crowd::{describe, open_loop};
use crate::postgres::Tables;
use crate::servers::Server;

/// Returns the times at which the first and the last shard were seen with a new owner.
async fn takeover(tables: &Tables, before: &[i64]) -> (Instant, Instant) {
    let (mut first, end) = (None, Instant::now() + zctor_rig::patience());
    loop {
        let (now, mut owners) = (Instant::now(), tables.owners().await);
        if owners
            .iter()
            .zip(before)
            .any(|(new, old)| new != old && *new != 0)
        {
            let first = *first.get_or_insert(now);
            owners.sort_unstable();
            owners.dedup();
            if owners.len() < NODES && !owners.contains(&0) {
                return (first, now);
            }
        }
        assert!(now < end, "the shards are not taken over");
        sleep(Duration::from_millis(20)).await;
    }
}

pub async fn measure(tables: &Tables, owners: &mut Server, watching: &Server, keys: u64) {
    let before = tables.owners().await;
    let errors = watching.sum("GET /errors").await;
    let dead = owners.processes().last().unwrap();
    let current = format!("GET /current/1/{dead}");
    let moved = keys as f64 - watching.sum(&current).await;
    let killed = Instant::now();
    owners.kill_last();
    let cpu_time = owners.cpu_time() + watching.cpu_time();
    let recovery = async {
        let claims = takeover(tables, &before).await;
        watching.until_sum(&current, keys).await;
        (claims, Instant::now())
    };
    let unwatched = |number| format!("POST /deposit/{}", keys + number);
    let (calls, ((first, last), ended)) =
        open_loop(&watching.address, 200, unwatched, recovery).await;
    let (early, late): (Vec<_>, Vec<_>) = calls.into_iter().partition(|call| call.sent < first);
    println!("\nthe owner of {moved} of {keys} watched keys is killed\n");
    println!(
        "| from the kill to the first claim of a shard | {:.2?} |",
        first - killed
    );
    println!(
        "| from the first claim to the last | {:.2?} |",
        last - first
    );
    println!(
        "| from the first claim until all are current | {:.2?} |",
        ended - first
    );
    println!(
        "| errors that the watches have yielded | {} |",
        watching.sum("GET /errors").await - errors
    );
    let cpu_time = owners.cpu_time() + watching.cpu_time() - cpu_time;
    println!("| CPU time of the nodes since the kill | {cpu_time:.2?} |");
    println!("| sent before the first claim | {} |", describe(&early));
    println!("| sent after the first claim | {} |", describe(&late));
}
