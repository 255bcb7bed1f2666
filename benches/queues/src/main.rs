//! The jobs of the mode `jobs` on graphile_worker and apalis-postgres. The benchmark in ../durable
//! starts this program if `QUEUES_SERVER` names it.

#![forbid(unsafe_code)]

mod apalis;
mod graphile;
#[path = "../../durable/src/jobs/node.rs"]
mod node;
mod settings;

use serde::{Deserialize, Serialize};
use sqlx::PgPool;
use sqlx::postgres::{PgConnectOptions, PgPoolOptions};
use tokio::net::TcpListener;

use crate::settings::{Settings, option};

#[derive(Clone, Serialize, Deserialize)]
struct Mail {
    number: u64,
}

async fn pool(settings: Settings) -> PgPool {
    let mut server = option("--store").parse::<PgConnectOptions>().unwrap();
    if !settings.may_scan {
        // A penalized scan would otherwise look expensive enough to be compiled.
        server = server.options([("enable_seqscan", "off"), ("jit", "off")]);
    }
    if settings.has_generic_plans {
        server = server.options([("plan_cache_mode", "force_generic_plan")]);
    }
    let pool = PgPoolOptions::new()
        .min_connections(settings.pool)
        .max_connections(settings.pool)
        // By default, sqlx waits for a ping before each use of a connection.
        .test_before_acquire(false);
    pool.connect_with(server).await.unwrap()
}

/// Reports its start as the example `bank` does, because `zctor_rig::bank::Node` starts it.
#[tokio::main]
async fn main() {
    let (name, address, settings) = (option("--queue"), option("--listen"), Settings::read());
    let listener = TcpListener::bind(&address).await.unwrap();
    let pool = pool(settings).await;
    let router = match name.as_str() {
        "graphile" => node::router(graphile::Graphile::open(pool, settings).await),
        "apalis" => node::router(apalis::Apalis::open(pool, settings).await),
        _ => panic!("`{name}` is not a queue"),
    };
    println!("{name}\nlistening on http://{address}");
    axum::serve(listener, router).await.unwrap();
}
