//! Counts the handled messages of a protocol. Each worker has a row of counters that it alone writes.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::load::worker_index;

use crate::meters::next_sample;

/// The number of unused counters that keep two rows in different cache lines.
const GAP: usize = 8;

#[derive(Clone)]
pub(super) struct HandledCounts {
    /// The rows of the workers, each behind a gap.
    rows: Arc<[Counter]>,
    row_len: usize,
}

/// The messages of one variant that one worker has handled.
#[derive(Default)]
pub(super) struct Counter {
    count: AtomicU64,
    /// No handler is timed before the count reaches this.
    next_timed: AtomicU64,
}

impl Counter {
    /// Counts messages, and returns the sum.
    #[inline]
    pub(super) fn add(&self, messages: u64) -> u64 {
        let count = self.count.load(Relaxed) + messages;
        self.count.store(count, Relaxed);
        count
    }

    #[inline]
    pub(super) fn is_next_untimed(&self) -> bool {
        self.count.load(Relaxed) + 1 < self.next_timed.load(Relaxed)
    }

    /// Leaves the handlers before the next sample untimed.
    pub(super) fn skip_to_sample(&self) {
        let next = next_sample(self.count.load(Relaxed));
        self.next_timed.store(next, Relaxed);
    }
}

impl HandledCounts {
    pub(super) fn new(workers: usize, variants: usize) -> HandledCounts {
        let row_len = GAP + variants;
        let rows = (0..workers * row_len + GAP).map(|_| Counter::default());
        HandledCounts {
            rows: rows.collect(),
            row_len,
        }
    }

    /// Returns the counter of the current thread. None on other threads than the first workers.
    #[inline]
    pub(super) fn own(&self, variant: usize) -> Option<&Counter> {
        // For a thread that is no worker, this wraps to the last row below `usize::MAX`.
        let row = worker_index().wrapping_mul(self.row_len);
        self.rows.get(row + GAP + variant)
    }

    fn all(&self, variant: usize) -> impl Iterator<Item = &Counter> {
        self.rows.iter().skip(GAP + variant).step_by(self.row_len)
    }

    /// Undoes [`Counter::skip_to_sample`] for all workers.
    pub(super) fn stop_skipping(&self, variant: usize) {
        self.all(variant)
            .for_each(|counter| counter.next_timed.store(0, Relaxed));
    }

    pub(super) fn total(&self, variant: usize) -> u64 {
        self.all(variant).map(|it| it.count.load(Relaxed)).sum()
    }
}
