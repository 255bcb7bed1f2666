//! The speed of `Store::check`, `rewrite_states` and `retire`, and what the last two cost other calls.
//!
//! All nodes run in this process, without HTTP.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::sleep;
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Pending, StoreError};

use crate::load::{key_of, mix};
use crate::options::Options;
use crate::postgres::{Delay, Postgres, connect};

const CLIENTS: usize = 256;

/// The keys of the load. They are spread evenly over the keys that are rewritten.
const ACTIVE: u64 = 1_000;

/// The calls without a chore are counted for so long, both before it and after it.
const BASELINE: Duration = Duration::from_secs(8);

#[actor(durable, key = u64)]
enum Card {
    Charge,
}

#[derive(Default, serde::Serialize, serde::Deserialize)]
struct CardState {
    cents: u64,
    holder: String,
    recent: Vec<u32>,
}

#[handlers]
impl CardActor for CardState {
    fn charge(&mut self) {
        self.cents += 1;
    }
}

async fn start_cards(store: &Store) -> Result<Durable<Card>, StoreError> {
    let builder = Card::durable_builder().version(2, |_, mut state| {
        state["cents"] = 0.into();
        Ok(state)
    });
    builder.build(store, |_| CardState::default()).await
}

pub async fn measure(folder: &Path, options: &Options) {
    let parts = options.parts(&["sqlite", "postgres"], &[]);
    let checked = options.sizes(1, 1_000_000).pop().unwrap();
    let keys = (checked / 10).max(ACTIVE);
    println!("| store | chore | keys | s | keys/s | calls/s meanwhile | before, after | ratio |");
    if parts.contains(&"sqlite") {
        let file = |name: &str| folder.join(name).display().to_string();
        check("SQLite", &file("check.db"), checked).await;
        beside_calls("SQLite", &file("chores.db"), 1, keys).await;
    }
    if parts.contains(&"postgres") {
        let postgres = Postgres::start();
        let delay = Delay::to(postgres.port());
        delay.set(Duration::from_millis(1));
        let url = |name: &str| delay.url(&postgres.create_database(name));
        check("PostgreSQL at 1 ms", &url("checked"), checked).await;
        beside_calls("PostgreSQL at 1 ms, 3 nodes", &url("chores"), 3, keys).await;
    }
}

/// Creates the store, and gives a kind the keys `0..keys` with version 1.
async fn seed(location: &str, kind: &str, keys: u64) {
    let system = System::on_tokio().unwrap();
    Store::open(&system, location).await.unwrap();
    system.shutdown().await.unwrap();
    let insert = format!(
        r#"WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {keys})
        INSERT INTO zctor_states
        SELECT '{kind}', CAST(n AS text), 1, '{{"holder":"Ada Lovelace, London","recent":[1250,499,12000,75]}}'
        FROM numbers"#
    );
    if location.contains("://") {
        let client = connect(location).await;
        for sql in [
            "SET search_path = zctor",
            insert.as_str(),
            "VACUUM ANALYZE zctor_states",
            "CHECKPOINT",
        ] {
            client.batch_execute(sql).await.unwrap();
        }
    } else {
        let file = rusqlite::Connection::open(location).unwrap();
        file.execute_batch(&insert).unwrap();
    }
}

async fn check(name: &str, location: &str, keys: u64) {
    seed(location, "Card", keys).await;
    let system = System::on_tokio().unwrap();
    let begun = Instant::now();
    let report = Store::check(&system, location, start_cards).await.unwrap();
    let seconds = begun.elapsed().as_secs_f64();
    assert!(report.is_ok(), "{report}");
    let rate = keys as f64 / seconds;
    println!("| {name} | check | {keys} | {seconds:.1} | {rate:.0} | | | |");
    system.shutdown().await.unwrap();
}

async fn beside_calls(name: &str, location: &str, node_count: usize, keys: u64) {
    seed(location, "Card", keys).await;
    seed(location, "Coupon", keys).await;
    let mut nodes = Vec::new();
    for _ in 0..node_count {
        let system = System::on_tokio().unwrap();
        let store = Store::open(&system, location).await.unwrap();
        let cards = start_cards(&store).await.unwrap();
        nodes.push((system, store, cards));
    }
    let calls = Arc::new(AtomicU64::new(0));
    let mut clients = JoinSet::new();
    for (_, _, cards) in nodes.iter().cycle().take(CLIENTS) {
        clients.spawn(call(cards.clone(), Arc::clone(&calls), keys / ACTIVE));
    }
    // The shards spread, and the active keys are loaded.
    sleep(BASELINE).await;
    let (_, store, cards) = &nodes[0];
    let rewritten = compare(name, "rewrite", keys, &calls, cards.rewrite_states()).await;
    assert!(
        rewritten >= keys - ACTIVE,
        "only {rewritten} were rewritten"
    );
    let deleted = compare(name, "retire", keys, &calls, store.retire("Coupon")).await;
    assert_eq!(deleted, keys);
    assert!(clients.try_join_next().is_none(), "a call has failed");
    clients.shutdown().await;
    for (system, ..) in nodes {
        system.shutdown().await.unwrap();
    }
}

async fn call(cards: Durable<Card>, calls: Arc<AtomicU64>, stride: u64) {
    loop {
        let number = calls.fetch_add(1, Relaxed);
        let card = cards.get(key_of(mix(number), ACTIVE) * stride);
        card.charge().id(number.to_string()).await.unwrap();
    }
}

/// Returns the result of `work`, its seconds, and the calls in each of them.
async fn timed<T>(calls: &AtomicU64, work: impl Future<Output = T>) -> (T, f64, f64) {
    let begun = Instant::now();
    let before = calls.load(Relaxed);
    let result = work.await;
    let seconds = begun.elapsed().as_secs_f64();
    (
        result,
        seconds,
        (calls.load(Relaxed) - before) as f64 / seconds,
    )
}

/// Prints the row of a chore, and returns the chore's result.
async fn compare(name: &str, verb: &str, keys: u64, calls: &AtomicU64, chore: Pending<u64>) -> u64 {
    let (.., before) = timed(calls, sleep(BASELINE)).await;
    let (result, seconds, meanwhile) = timed(calls, tokio::spawn(chore)).await;
    let count = result.unwrap().unwrap();
    let (.., after) = timed(calls, sleep(BASELINE)).await;
    let rate = keys as f64 / seconds;
    let ratio = 2.0 * meanwhile / (before + after);
    println!(
        "| {name} | {verb} | {keys} | {seconds:.1} | {rate:.0} | {meanwhile:.0} | {before:.0}, {after:.0} | {ratio:.2} |"
    );
    count
}
