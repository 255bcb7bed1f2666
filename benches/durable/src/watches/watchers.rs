//! The watchers of a node, each in a tokio task.

use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::{get, post};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use zctor_durable::Durable;

use super::till::Till;

struct Watcher {
    task: JoinHandle<()>,
    /// None before the first value, and after an error.
    reply: Option<(u64, u32)>,
}

static WATCHERS: Mutex<Vec<Watcher>> = Mutex::new(Vec::new());
static VALUES: AtomicU64 = AtomicU64::new(0);
static ERRORS: AtomicU64 = AtomicU64::new(0);

/// New tasks wait here, so that their memory can be told from the memory of their watches.
static GATE: Semaphore = Semaphore::const_new(0);
static AT_GATE: AtomicU64 = AtomicU64::new(0);

async fn watch(tills: &Durable<Till>, key: u64, index: usize) {
    GATE.acquire().await.unwrap().forget();
    let mut watch = tills.watch(key).balance();
    while let Some(reply) = watch.next().await {
        let count = if reply.is_ok() { &VALUES } else { &ERRORS };
        count.fetch_add(1, Relaxed);
        if let Some(watcher) = WATCHERS.lock().unwrap().get_mut(index) {
            watcher.reply = reply.ok();
        }
    }
}

/// Spawns tasks for `count` keys from `first` on. With a `step` of 0, all watch the same key.
async fn spawn(tills: State<Durable<Till>>, Path((count, first, step)): Path<(u64, u64, u64)>) {
    let mut watchers = WATCHERS.lock().unwrap();
    for key in (0..count).map(|number| first + number * step) {
        let (tills, index) = (tills.0.clone(), watchers.len());
        let task = tokio::spawn(async move { watch(&tills, key, index).await });
        watchers.push(Watcher { task, reply: None });
    }
    AT_GATE.fetch_add(count, Relaxed);
}

/// Counts the watchers that have this balance from a process other than `dead`.
async fn current(Path((cents, dead)): Path<(u64, u32)>) -> String {
    let watchers = WATCHERS.lock().unwrap();
    let replies = watchers.iter().filter_map(|watcher| watcher.reply);
    replies
        .filter(|reply| reply.0 == cents && reply.1 != dead)
        .count()
        .to_string()
}

async fn stop() {
    for watcher in WATCHERS.lock().unwrap().drain(..) {
        watcher.task.abort();
    }
}

pub fn router() -> Router<Durable<Till>> {
    let begin = async || GATE.add_permits(AT_GATE.swap(0, Relaxed) as usize);
    Router::new()
        .route("/spawn/{count}/{first}/{step}", post(spawn))
        .route("/begin", post(begin))
        .route("/stop", post(stop))
        .route("/current/{cents}/{dead}", get(current))
        .route("/values", get(async || VALUES.load(Relaxed).to_string()))
        .route("/errors", get(async || ERRORS.load(Relaxed).to_string()))
}
