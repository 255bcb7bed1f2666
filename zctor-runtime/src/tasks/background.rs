//! Background tasks of the runtime: futures that run beside the actors.

use std::sync::Arc;

use zctor_executor::Executor;
use zctor_executor::background::{self, BackgroundTask};
use zctor_executor::task::TaskTag;

use crate::tasks::ask_depth;

/// Runs a future to its end as a background task.
pub(crate) fn spawn_detached(
    executor: Arc<dyn Executor>,
    future: impl Future<Output = ()> + Send + 'static,
) {
    spawn_background(executor, TaskTag::BACKGROUND, future).detach();
}

/// Runs a future as a background task until that task is dropped.
pub fn spawn_background(
    executor: Arc<dyn Executor>,
    tag: TaskTag,
    future: impl Future<Output = ()> + Send + 'static,
) -> BackgroundTask {
    background::spawn(executor, tag, Box::pin(ask_depth::inherit(future)))
}
