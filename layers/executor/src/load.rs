//! The load of worker threads: their messages, and the times that a system with metrics measures.

use std::cell::Cell;
use std::time::Duration;

use crate::util::platform::Instant;

thread_local! {
    static WORKER: Cell<usize> = const { Cell::new(usize::MAX) };
    static HANDLED: Cell<u64> = const { Cell::new(0) };
}

/// Counts messages that the current thread has handled.
#[inline]
pub fn count_handled(messages: u64) {
    HANDLED.set(HANDLED.get().wrapping_add(messages));
}

#[inline]
pub(crate) fn handled() -> u64 {
    HANDLED.get()
}

/// Returns the index of the current thread among the workers of its system, or `usize::MAX`.
#[inline]
pub fn worker_index() -> usize {
    WORKER.get()
}

#[inline]
pub(crate) fn set_worker_index(index: usize) {
    WORKER.set(index);
}

/// The work of an executor for the metrics of its system.
#[derive(Clone, Copy, Default)]
pub struct Measuring {
    pub load: bool,
    pub coarse_clock: bool,
}

/// The load of a worker thread since the start of its system.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct WorkerMetrics {
    /// The number of the worker, from 0.
    pub index: usize,
    /// The real time that the worker has spent running tasks, including time in which a handler
    /// blocked it. For a worker of tokio this includes all of tokio's tasks, and grows only between
    /// two tasks.
    pub busy: Duration,
    /// The number of times that it took tasks from the queue of another worker. Always 0 for a
    /// worker of tokio.
    pub steals: u64,
}

/// The counters behind [`WorkerMetrics`].
#[derive(Default)]
pub(crate) struct Load {
    busy: Duration,
    busy_since: Option<Instant>,
    pub(crate) steals: u64,
}

impl Load {
    pub(crate) fn set_busy(&mut self, busy: bool, now: Instant) {
        self.busy = self.busy_until(now);
        self.busy_since = busy.then_some(now);
    }

    fn busy_until(&self, now: Instant) -> Duration {
        self.busy + now.saturating_duration_since(self.busy_since.unwrap_or(now))
    }

    pub(crate) fn read(&self, index: usize, now: Instant) -> WorkerMetrics {
        WorkerMetrics {
            index,
            busy: self.busy_until(now),
            steals: self.steals,
        }
    }
}
