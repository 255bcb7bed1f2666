//! Background tasks of the runtime: futures that run beside the actors.

use std::pin::Pin;
use std::sync::Arc;

use crate::executor::Executor;
use crate::executor::task::TaskTag;
use crate::util::catch_panic::Contained;

/// A background task. Its drop cancels the task.
pub(crate) type BackgroundTask = async_task::Task<(), TaskTag>;

/// Runs a future to its end as a background task.
pub(crate) fn spawn_detached(
    executor: Arc<dyn Executor>,
    future: impl Future<Output = ()> + Send + 'static,
) {
    spawn_background(executor, TaskTag::BACKGROUND, future).detach();
}

/// Runs a future as a background task until that task is dropped.
pub(crate) fn spawn_background(
    executor: Arc<dyn Executor>,
    tag: TaskTag,
    future: impl Future<Output = ()> + Send + 'static,
) -> BackgroundTask {
    spawn_boxed(executor, tag, Box::pin(future))
}

/// Not generic, so that the code of a task is compiled once.
fn spawn_boxed(
    executor: Arc<dyn Executor>,
    tag: TaskTag,
    future: Pin<Box<dyn Future<Output = ()> + Send>>,
) -> BackgroundTask {
    #[cfg(feature = "extend")]
    let future = crate::executor::ask_depth::inherit(future);
    let schedule = move |task| executor.schedule(task, false);
    // async-task drops the future, and aborts the process if that panics.
    let future = Contained::new(future);
    let (runnable, task) = async_task::Builder::new()
        .metadata(tag)
        .spawn(|_| future, schedule);
    runnable.schedule();
    task
}
