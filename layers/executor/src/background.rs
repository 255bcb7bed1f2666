//! Background tasks of the runtime: futures that run beside the actors.

use std::sync::Arc;

use async_task::{ScheduleInfo, WithInfo};

use crate::Executor;
use crate::hosted::{BoxedFuture, HostedTask};
use crate::task::{Runnable, TaskTag};
use crate::util::catch_panic::Contained;

/// A background task. Its drop cancels the task.
pub struct BackgroundTask(Option<Spawned>);

enum Spawned {
    Scheduled(async_task::Task<(), TaskTag>),
    Hosted(Arc<dyn HostedTask>),
}

impl BackgroundTask {
    /// Lets the task run to its end.
    pub fn detach(mut self) {
        if let Some(Spawned::Scheduled(task)) = self.0.take() {
            task.detach();
        }
    }
}

impl Drop for BackgroundTask {
    fn drop(&mut self) {
        if let Some(Spawned::Hosted(task)) = self.0.take() {
            task.cancel();
        }
    }
}

/// The first poll of a background task.
pub enum Unstarted {
    Scheduled(Runnable),
    Hosted(Arc<dyn HostedTask>),
}

impl Unstarted {
    /// Starts the task. It may drop the future before it returns, so the caller must hold no lock.
    pub fn start(self) {
        match self {
            Unstarted::Scheduled(runnable) => runnable.schedule(),
            Unstarted::Hosted(task) => task.start(),
        }
    }
}

/// Runs a future as a background task until that task is dropped.
pub fn spawn(executor: Arc<dyn Executor>, tag: TaskTag, future: BoxedFuture) -> BackgroundTask {
    let (first_poll, task) = prepare(executor, tag, future, false);
    first_poll.start();
    task
}

/// Makes a task without starting it. With `may_yield`, it goes behind all others if it is woken while it runs.
pub fn prepare(
    executor: Arc<dyn Executor>,
    tag: TaskTag,
    future: BoxedFuture,
    may_yield: bool,
) -> (Unstarted, BackgroundTask) {
    if let Some(host) = executor.host(tag) {
        let task = host.task(tag, future, None);
        let spawned = Spawned::Hosted(Arc::clone(&task));
        return (Unstarted::Hosted(task), BackgroundTask(Some(spawned)));
    }
    let schedule = move |task, info: ScheduleInfo| {
        executor.schedule(task, may_yield && info.woken_while_running);
    };
    // async-task drops the future, and aborts the process if that panics.
    let future = Contained::new(future);
    let (runnable, task) = async_task::Builder::new()
        .metadata(tag)
        .spawn(|_| future, WithInfo(schedule));
    let spawned = Spawned::Scheduled(task);
    (
        Unstarted::Scheduled(runnable),
        BackgroundTask(Some(spawned)),
    )
}
