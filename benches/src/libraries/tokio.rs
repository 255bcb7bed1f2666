//! The runtime for all libraries on tokio.

use std::future::{Future, poll_fn};
use std::mem::ManuallyDrop;
use std::task::Poll;
use std::time::{Duration, Instant};

use ::tokio::runtime::{Builder, Runtime};

use crate::work::Trial;

/// The tasks for each worker that are always ready in a busy row, and the work of each of their polls.
const NEIGHBOURS: usize = 8;
const NEIGHBOUR_WORK: Duration = Duration::from_micros(2);

/// Starts a runtime that ends with the process, so that no run waits for the drop of its tasks.
pub fn start(trial: &Trial) -> ManuallyDrop<Runtime> {
    let runtime = Builder::new_multi_thread()
        .worker_threads(trial.workers)
        .enable_all()
        .build();
    let runtime = runtime.expect("tokio starts");
    if trial.is_busy {
        for _ in 0..NEIGHBOURS * trial.workers {
            runtime.spawn(neighbour());
        }
    }
    ManuallyDrop::new(runtime)
}

fn neighbour() -> impl Future<Output = ()> {
    poll_fn(|cx| {
        let began = Instant::now();
        while began.elapsed() < NEIGHBOUR_WORK {}
        cx.waker().wake_by_ref();
        Poll::Pending
    })
}

/// Runs `work` as a task on a worker thread, and blocks until it is done.
pub fn run<T: Send + 'static>(
    runtime: &Runtime,
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    runtime
        .block_on(runtime.spawn(work))
        .expect("the task ends")
}
