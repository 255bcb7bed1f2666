//! The state that tokio keeps for each thread.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::task::Waker;

use crate::scheduler::Scheduler;

thread_local! {
    pub(crate) static CONTEXT: Context = Context::default();
}

#[derive(Default)]
pub(crate) struct Context {
    /// The runtime that this thread has entered.
    pub(crate) entered: RefCell<Option<Arc<Scheduler>>>,
    /// Set while this thread runs the loop of a worker.
    pub(crate) worker: Cell<Option<Worker>>,
    /// The task that this thread polls or drops.
    pub(crate) task: Cell<Option<u64>>,
    /// The units that the current poll has left. None outside of tasks.
    pub(crate) budget: Cell<Option<u8>>,
    /// The tasks that have yielded. No other worker can take them.
    pub(crate) deferred: RefCell<Vec<Waker>>,
}

#[derive(Clone, Copy)]
pub(crate) struct Worker {
    pub(crate) runtime: u64,
    pub(crate) index: usize,
}

/// Wakes a task after the other tasks of this worker, or immediately on another thread.
pub(crate) fn defer(waker: &Waker) {
    match CONTEXT.try_with(|it| it.worker.get()) {
        Ok(Some(_)) => {
            let waker = waker.clone();
            CONTEXT.with(|it| it.deferred.borrow_mut().push(waker));
        }
        _ => waker.wake_by_ref(),
    }
}

/// Runs `work` as a part of a task.
pub(crate) fn as_task<T>(id: u64, work: impl FnOnce() -> T) -> T {
    let outer = CONTEXT.try_with(|it| it.task.replace(Some(id)));
    let result = work();
    if let Ok(outer) = outer {
        CONTEXT.with(|it| it.task.set(outer));
    }
    result
}
