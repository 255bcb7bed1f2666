//! Watches on three nodes: their latency, their cost for a hot key and for idle keys, and a takeover.

mod hot;
mod idle;
mod kill;
mod latency;
pub mod notify;
pub mod service;
mod stamps;
mod till;
mod watchers;

use crate::options::Options;
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

const NODES: usize = 3;

pub async fn measure(options: &Options) {
    let parts = options.parts(&["latency", "hot", "idle", "kill"], &[]);
    let postgres = Postgres::start();
    if cfg!(feature = "heap") {
        println!("This build counts allocations, so its times are too long.");
    }
    if parts.contains(&"latency") {
        latency::compare(&postgres, options.rounds_or(10)).await;
    }
    if parts.contains(&"hot") {
        hot::compare(&postgres, options.rounds_or(5)).await;
    }
    if parts.contains(&"idle") || parts.contains(&"kill") {
        let (url, sizes) = (
            postgres.create_database("idle"),
            options.sizes(1_000, 100_000),
        );
        let (mut owners, tables) = start_owners(&url).await;
        let (mut watching, keys) = (Server::default(), sizes[sizes.len() - 1]);
        tables.seed("Till", keys).await;
        watching.grow(1, &url, &["watching"]);
        if parts.contains(&"idle") {
            idle::curve(&postgres, &owners, &watching, &sizes).await;
        } else {
            watching.sum(&format!("POST /spawn/{keys}/0/1")).await;
            begin(&watching, keys, 1).await;
        }
        if parts.contains(&"kill") {
            kill::measure(&tables, &mut owners, &watching, keys).await;
        }
    }
}

async fn start_owners(url: &str) -> (Server, Tables) {
    let (mut owners, tables) = (Server::default(), Tables::open(url).await);
    owners.grow(NODES, url, &["watched"]);
    tables.until_balanced(NODES).await;
    (owners, tables)
}

/// Lets the spawned tasks begin their watches, and waits until all have this balance.
async fn begin(server: &Server, watches: u64, cents: u64) {
    server.sum("POST /begin").await;
    server
        .until_sum(&format!("GET /current/{cents}/0"), watches)
        .await;
    server
        .until_sum("GET /series/zctor_durable_watches", watches)
        .await;
}

/// Returns the index of the node that owns the key 0.
async fn owner(nodes: &Server) -> usize {
    let owner = nodes.ask(0, "GET /owner").await[0] as u32;
    nodes.processes().position(|id| id == owner).unwrap()
}
