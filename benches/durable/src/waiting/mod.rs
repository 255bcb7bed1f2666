//! The cost of waiting orders and their jobs, and of the earlier steps of a key.

mod backlog;
mod long_key;
pub mod service;
mod shop;

use std::path::Path;
use std::time::Instant;

use self::shop::Shop;
use crate::options::Options;
use crate::postgres::Postgres;

/// `create` returns the location of a new store.
async fn run(create: impl Fn(&str) -> String, options: &Options) {
    let (begun, start) = (Instant::now(), |name| Shop::start(create(name)));
    // It comes first, because the server vacuums for a while after a backlog has drained.
    long_key::compare(start("long").await, options).await;
    backlog::curve(start("busy").await, start("empty").await, options).await;
    println!("\nThe run took {:.0?}.", begun.elapsed());
}

pub async fn on_sqlite(folder: &Path, options: &Options) {
    let file = |name: &str| folder.join(format!("{name}.db"));
    run(|name| file(name).to_str().unwrap().to_owned(), options).await;
}

pub async fn on_postgres(options: &Options) {
    let postgres = Postgres::start();
    run(|name| postgres.create_database(name), options).await;
}
