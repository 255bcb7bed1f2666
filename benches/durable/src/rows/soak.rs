//! Adds a view to a store under load and faults, and checks it whenever it is said to be complete.

use std::cell::Cell;
use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::view::View;
use crate::crowd::{describe, open_loop};
use crate::load::{key_of, mix};
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

const RATE: u32 = 200;
const STAY: Duration = Duration::from_secs(3);

/// A third of the requests go to a few keys, which are therefore deleted and created repeatedly.
fn line(number: u64, keys: u64) -> String {
    let keys = if number.is_multiple_of(3) { 100 } else { keys };
    let verb = if number.is_multiple_of(7) {
        "close"
    } else {
        "deposit"
    };
    format!("POST /{verb}/{}", key_of(mix(number), keys))
}

/// Lets a node without the view own its share of the keys for a while.
async fn visit(url: &str, tables: &Tables) {
    let mut bare = Server::default();
    bare.grow(1, url, &["bare purses"]);
    tables.until_balanced(4).await;
    sleep(STAY).await;
    bare.sum("POST /shutdown").await;
}

pub async fn run(postgres: &Postgres, keys: u64) {
    let url = postgres.create_database("soak");
    let (tables, view) = (Tables::open(&url).await, View::open(&url).await);
    let (mut old, mut nodes) = (Server::default(), Server::default());
    old.grow(1, &url, &["bare purses"]);
    tables.seed("Purse", keys).await;

    println!("\na view is added to {keys} keys, under {RATE} calls/s\n");
    println!("| s | event | equal snapshots so far |");
    let (begun, audits) = (Instant::now(), Cell::new(0));
    let note = |event| {
        println!(
            "| {:.1} | {event} | {} |",
            begun.elapsed().as_secs_f64(),
            audits.get()
        )
    };
    nodes.grow(2, &url, &["purses"]);
    // The load avoids the third node, which is killed.
    let address = nodes.address.clone();
    nodes.grow(3, &url, &["purses"]);
    let settle = async || {
        view.until_complete(keys).await;
        note("the view is complete");
        let wanted = audits.get() + 3;
        while audits.get() < wanted {
            sleep(STAY).await;
            view.until_complete(keys).await;
        }
    };
    let faults = async {
        old.sum("POST /shutdown").await;
        drop(old);
        tables.until_balanced(3).await;
        note("three nodes with the view have replaced the old node");
        visit(&url, &tables).await;
        note("a node without the view has come and gone");
        tables.until_balanced(3).await;
        nodes.kill_last();
        note("a node is killed");
        tables.until_balanced(2).await;
        nodes.grow(3, &url, &["purses"]);
        tables.until_balanced(3).await;
        note("a new node has its share");
        settle().await;
        visit(&url, &tables).await;
        note("a node without the view has come and gone");
        settle().await;
    };
    let checks = async {
        let view = View::open(&url).await;
        loop {
            if view.is_complete().await && view.audit().await {
                audits.update(|count| count + 1);
            }
            sleep(Duration::from_millis(100)).await;
        }
    };
    let both = async {
        tokio::select! {
            () = faults => {}
            () = checks => {}
        }
    };
    let (calls, ()) = open_loop(&address, RATE, |number| line(number, keys), both).await;
    println!("\n{}", describe(&calls));
    println!(
        "All {} snapshots of the complete view equal the states.",
        audits.get()
    );
}
