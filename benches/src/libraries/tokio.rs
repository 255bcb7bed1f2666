//! The runtime for all libraries on tokio.

use std::future::Future;
use std::mem::ManuallyDrop;

use ::tokio::runtime::{Builder, Runtime};

use crate::work::Trial;

/// Starts a runtime that ends with the process, so that no run waits for the drop of its tasks.
pub fn start(trial: &Trial) -> ManuallyDrop<Runtime> {
    let runtime = Builder::new_multi_thread()
        .worker_threads(trial.workers)
        .enable_all()
        .build();
    ManuallyDrop::new(runtime.expect("tokio starts"))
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
