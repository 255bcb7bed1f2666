//! The orders of the mode `workflows` on durare. The benchmark in ../durable starts this program if
//! `DURARE_SERVER` names it.

#![forbid(unsafe_code)]

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::routing::post;
use durare::{DurableContext, DurableEngine, PostgresProvider, Result, WorkflowOptions};
use sqlx::postgres::{PgConnectOptions, PgPoolOptions};
use tokio::net::TcpListener;

const STEPS: u64 = 3;

#[durare::step]
async fn work(ctx: &DurableContext, done: u64) -> Result<u64> {
    Ok(done + 1)
}

#[durare::workflow]
async fn order(ctx: DurableContext, steps: u64) -> Result<u64> {
    let mut done = 0;
    while done < steps {
        done = work(&ctx, done).await?;
    }
    Ok(done)
}

/// Without a queue, the workflow runs as a task of this process, and its handle awaits that task. So
/// nothing polls.
async fn place(engine: State<Arc<DurableEngine>>, headers: HeaderMap) -> String {
    let options = WorkflowOptions::with_id(headers["idempotency-key"].to_str().unwrap());
    let order = engine.start_with(Order, STEPS, options).await.unwrap();
    order.await.unwrap().to_string()
}

async fn engine(url: &str, connections: u32) -> DurableEngine {
    // A plan that is made while a table is small would keep scanning all of it.
    let server = url.parse::<PgConnectOptions>().unwrap();
    let server = server.options([("enable_seqscan", "off")]);
    let pool = PgPoolOptions::new()
        .min_connections(connections)
        .max_connections(connections)
        // By default, sqlx waits for a ping before each use of a connection.
        .test_before_acquire(false);
    let pool = pool.connect_with(server).await.unwrap();
    let provider = PostgresProvider::from_pool_with_schema(pool, "dbos").unwrap();
    // `launch` is left out, because it would only start polling for queues and schedules.
    DurableEngine::new(Arc::new(provider)).await.unwrap()
}

/// Returns the value of `--name=value` or of `--name value`.
fn option(name: &str) -> String {
    let mut arguments = std::env::args();
    while let Some(word) = arguments.next() {
        match word.split_once('=') {
            Some((option, value)) if option == name => return value.to_owned(),
            None if word == name => return arguments.next().unwrap_or_default(),
            _ => {}
        }
    }
    panic!("the option `{name}` is missing");
}

/// Reports its start as the example `bank` does, because `zctor_rig::bank::Node` starts it.
#[tokio::main]
async fn main() {
    let address = option("--listen");
    let listener = TcpListener::bind(&address).await.unwrap();
    let engine = engine(&option("--store"), option("--pool").parse().unwrap()).await;
    let router = Router::new().route("/Order/place", post(place));
    println!("durare\nlistening on http://{address}");
    let router = router.with_state(Arc::new(engine));
    axum::serve(listener, router).await.unwrap();
}
