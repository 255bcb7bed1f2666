//! Tasks that the program's own runtime polls, in place of [`Executor::schedule`](crate::Executor::schedule).

use std::pin::Pin;
use std::sync::Arc;
use std::task::Waker;

use crate::task::TaskTag;

pub type BoxedFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A runtime of the program that runs each of our futures as one of its tasks.
pub trait Host {
    /// Returns a task that has not started. Each wake of that task also wakes `on_wake`.
    fn task(
        &self,
        tag: TaskTag,
        future: BoxedFuture,
        on_wake: Option<Waker>,
    ) -> Arc<dyn HostedTask>;
}

pub trait HostedTask: Send + Sync {
    /// Returns the waker with which the future is always polled.
    fn waker(self: Arc<Self>) -> Waker;

    /// Starts the task. It may drop the future before it returns, so the caller must hold no lock.
    fn start(self: Arc<Self>);

    /// Makes the task drop its future instead of polling it again.
    fn cancel(self: Arc<Self>);
}
