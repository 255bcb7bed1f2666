//! The routes of a node, and its record of each job. benches/queues includes this file, so that all
//! queues are measured by the same code.

use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::{get, post};

pub trait Queue: Send + Sync + 'static {
    /// Stores a job for each number, in bulk.
    fn fill(&self, numbers: Range<u64>) -> impl Future<Output = ()> + Send;

    /// Stores one job, and notes it in [`COMMITTED`].
    fn enqueue(&self, number: u64) -> impl Future<Output = ()> + Send;

    /// Does the part of a worker's start that is not timed.
    fn prepare(&self) -> impl Future<Output = ()> + Send {
        async {}
    }

    /// Lets the jobs run. Each notes itself in [`STARTED`].
    fn work(&self);
}

/// Numbers of jobs, each with the microseconds of the clock that all processes share.
pub struct Stamps(Mutex<Vec<(u64, u64)>>);

static CALLED: Stamps = Stamps(Mutex::new(Vec::new()));
pub static COMMITTED: Stamps = Stamps(Mutex::new(Vec::new()));
pub static STARTED: Stamps = Stamps(Mutex::new(Vec::new()));

impl Stamps {
    pub fn note(&self, number: u64) {
        let now = UNIX_EPOCH.elapsed().unwrap().as_micros() as u64;
        self.0.lock().unwrap().push((number, now));
    }

    fn lines(&self) -> String {
        let line = |(number, time): &(u64, u64)| format!("{number} {time}\n");
        self.0.lock().unwrap().iter().map(line).collect()
    }
}

async fn fill<Q: Queue>(queue: State<Arc<Q>>, Path(jobs): Path<u64>) {
    const BULK: u64 = 5_000;
    for first in (0..jobs).step_by(BULK as usize) {
        queue.fill(first..jobs.min(first + BULK)).await;
    }
}

/// Answers after a pause, so that HTTP does not compete with the job, and the next job finds the
/// queue idle. The pause varies, so that the jobs do not keep step with the polls.
async fn enqueue<Q: Queue>(queue: State<Arc<Q>>, Path(number): Path<u64>) {
    CALLED.note(number);
    queue.enqueue(number).await;
    tokio::time::sleep(Duration::from_millis(17 + number * 3 % 7)).await;
}

pub fn router<Q: Queue>(queue: Q) -> Router {
    let prepare = |queue: State<Arc<Q>>| async move { queue.prepare().await };
    let work = |queue: State<Arc<Q>>| async move { queue.work() };
    let starts = async || STARTED.0.lock().unwrap().len().to_string();
    Router::new()
        .route("/fill/{jobs}", post(fill::<Q>))
        .route("/enqueue/{number}", post(enqueue::<Q>))
        .route("/prepare", post(prepare))
        .route("/work", post(work))
        .route("/starts", get(starts))
        .route("/called", get(async || CALLED.lines()))
        .route("/committed", get(async || COMMITTED.lines()))
        .route("/started", get(async || STARTED.lines()))
        .with_state(Arc::new(queue))
}
