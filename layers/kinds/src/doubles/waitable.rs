//! State that tests wait on: a lock with the tasks that wait for a change, and waits with a
//! timeout.

use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{Ticket, WaitQueue};
use zctor_runtime::wait;

/// How long probes and doubles wait by default.
pub const WAIT_LIMIT: Duration = Duration::from_secs(3);

/// A value behind a lock. Tasks can wait until it has changed.
#[allow(missing_debug_implementations)]
pub struct Waitable<T>(Mutex<(T, WaitQueue)>);

impl<T> Waitable<T> {
    pub fn new(value: T) -> Arc<Waitable<T>> {
        Arc::new(Waitable(Mutex::new((value, WaitQueue::default()))))
    }

    /// Accesses the value under the lock, without waking the tasks that wait.
    pub fn with<R>(&self, access: impl FnOnce(&mut T) -> R) -> R {
        access(&mut lock(&self.0).0)
    }

    /// Changes the value under the lock, and then wakes all tasks that wait.
    pub fn change<R>(&self, change: impl FnOnce(&mut T) -> R) -> R {
        let mut inner = lock(&self.0);
        let result = change(&mut inner.0);
        let waiting = inner.1.take_all();
        drop(inner);
        waiting.wake();
        result
    }
}

/// A wait for a change of a [`Waitable`], with a time limit.
#[allow(missing_debug_implementations)]
pub struct TimedWait<T> {
    pub on: Arc<Waitable<T>>,
    pub limit: Duration,
    executor: Arc<dyn Executor>,
    /// Set at the first poll, from which the time counts.
    deadline: Option<Deadline>,
    ticket: Option<Ticket>,
}

impl<T> TimedWait<T> {
    pub fn new(
        on: &Arc<Waitable<T>>,
        limit: Duration,
        executor: Arc<dyn Executor>,
    ) -> TimedWait<T> {
        TimedWait {
            on: Arc::clone(on),
            limit,
            executor,
            deadline: None,
            ticket: None,
        }
    }

    /// Ready with the result of `look` as soon as that returns one, and with none when the time is
    /// over.
    pub fn poll<R>(
        &mut self,
        cx: &mut Context<'_>,
        look: impl FnOnce(&mut T) -> Option<R>,
    ) -> Poll<Option<R>> {
        // Wakers are foreign code, which is called without the lock.
        let waker = cx.waker().clone();
        let mut inner = lock(&self.on.0);
        if let Some(found) = look(&mut inner.0) {
            return Poll::Ready(Some(found));
        }
        let old = inner.1.register(&mut self.ticket, waker);
        drop(inner);
        drop(old);
        if self.limit.is_zero() {
            return Poll::Ready(None);
        }
        let start = || Deadline::after(&self.executor, self.limit);
        let deadline = self.deadline.get_or_insert_with(start);
        deadline.poll_passed(cx).map(|()| None)
    }

    /// Returns the time limit as words for an error.
    pub fn within(&self) -> String {
        if self.limit.is_zero() {
            "at once".to_owned()
        } else if self.executor.is_terminated() {
            "before its system ended".to_owned()
        } else {
            format!("within {:?}", self.limit)
        }
    }
}

impl<T> Drop for TimedWait<T> {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket {
            let waker = lock(&self.on.0).1.leave(ticket);
            drop(waker);
        }
    }
}

/// Blocks the thread until a wait of a test is over.
///
/// # Panics
/// With the error of the wait, or if the thread must not block.
#[track_caller]
pub fn block_on_check<T>(poll: impl FnMut(&mut Context<'_>) -> Poll<Result<T, String>>) -> T {
    match wait(std::future::poll_fn(poll)) {
        Ok(Ok(value)) => value,
        Ok(Err(text)) => panic!("{text}"),
        Err(refused) => panic!("{refused}"),
    }
}
