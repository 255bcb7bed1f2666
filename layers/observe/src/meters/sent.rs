//! Counts the messages of each variant that were sent to an actor, and chooses the samples among them.
//!
//! An atomic addition costs a tenth of a tell, and several tells if threads contend for it. So at a
//! high rate each sending thread gets a *row* of counters that it alone writes. It uses them for a
//! *run* of 64 messages at a time, of which only the first can be a sample. A run goes on after the
//! burst that began it.

use std::cell::Cell;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::meters::SAMPLE;

/// One message in so many is a sample at a high rate, where each costs the sender cache misses.
const SPARSE_SAMPLE: u32 = 1024;
/// The rate is high after `FAST_SAMPLES` samples with less than `FAST` nanoseconds a message.
const FAST: u64 = 2_000;
const FAST_SAMPLES: u32 = 64;
/// The number of threads that have a row at the same time. Further ones share their counters.
const ROWS: usize = u32::BITS as usize;
/// The number of unused counters that keep two rows in different cache lines.
const GAP: usize = 15;

/// A bit for each row that a living thread has.
static CLAIMED: AtomicU32 = AtomicU32::new(0);

thread_local! {
    /// The row of this thread, or `ROWS`. Separate from `CLAIM`, whose destructor makes it slower to read.
    static ROW: Cell<usize> = const { Cell::new(ROWS) };
    static CLAIM: Claim = Claim::new();
}

/// Keeps a row for the current thread. The next thread that claims the row continues its counts.
struct Claim;

impl Claim {
    fn new() -> Claim {
        let with_first_free = |claimed: u32| Some(claimed | claimed.checked_add(1)?);
        if let Ok(claimed) = CLAIMED.try_update(Acquire, Relaxed, with_first_free) {
            ROW.set(claimed.trailing_ones() as usize);
        }
        Claim
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let row = ROW.replace(ROWS);
        if row < ROWS {
            CLAIMED.fetch_and(!(1 << row), Release);
        }
    }
}

/// The numbers of messages that were sent to one actor. They wrap.
pub(super) struct SentCounts {
    /// The counters of each variant that all threads share, and a gap.
    shared: Box<[Shared]>,
    /// The rows of all threads, each behind a gap.
    rows: OnceLock<Box<[AtomicU32]>>,
    row_len: usize,
    phase: u32,
}

struct Shared {
    /// The messages outside of runs.
    count: AtomicU32,
    fast_samples: AtomicU32,
}

/// The counter of a thread whose next message is no sample.
pub(crate) struct Run<'a>(&'a AtomicU32);

impl Run<'_> {
    /// Counts the message.
    #[inline]
    pub(crate) fn add(self) {
        self.0.store(self.0.load(Relaxed).wrapping_add(1), Relaxed);
    }
}

impl SentCounts {
    pub(super) fn new(variants: usize, first: u32) -> SentCounts {
        let shared = (0..variants + GAP / 2).map(|_| Shared {
            count: AtomicU32::new(first),
            fast_samples: AtomicU32::new(0),
        });
        SentCounts {
            shared: shared.collect(),
            rows: OnceLock::new(),
            row_len: GAP + variants,
            phase: first % SAMPLE,
        }
    }

    #[inline]
    fn own(&self, variant: usize) -> Option<&AtomicU32> {
        let rows = self.rows.get()?;
        rows.get(ROW.get() * self.row_len + GAP + variant)
    }

    /// Returns the run that this thread is in.
    #[inline]
    pub(super) fn run(&self, variant: usize) -> Option<Run<'_>> {
        let own = self.own(variant)?;
        (!own.load(Relaxed).is_multiple_of(SAMPLE)).then_some(Run(own))
    }

    /// Counts a message outside of a run, and begins one at a high rate. Returns the weight of the
    /// message if it is a sample.
    #[inline]
    pub(super) fn add_sampled(&self, variant: usize) -> Option<u32> {
        if let Some(own) = self.own(variant)
            && self.shared[variant].fast_samples.load(Relaxed) == FAST_SAMPLES
        {
            // Rows are sampled at different counts, or the first message of each would be a sample.
            let phase = (self.phase + ROW.get() as u32) * SAMPLE;
            let count = own.fetch_add(1, Relaxed).wrapping_add(phase);
            return count.is_multiple_of(SPARSE_SAMPLE).then_some(SPARSE_SAMPLE);
        }
        self.add(variant).is_multiple_of(SAMPLE).then_some(SAMPLE)
    }

    /// Counts a message outside of a run. Returns the earlier count of such messages.
    #[inline]
    pub(super) fn add(&self, variant: usize) -> u32 {
        self.shared[variant].count.fetch_add(1, Relaxed)
    }

    /// Updates the rate by the nanoseconds between two messages. Claims a row if the rate is high.
    pub(super) fn set_interval(&self, variant: usize, interval: u64) {
        let fast_samples = &self.shared[variant].fast_samples;
        match fast_samples.load(Relaxed) {
            // Not back to zero: the sender may only have lost its processor for a moment.
            count if interval >= FAST => fast_samples.store(count / 2, Relaxed),
            FAST_SAMPLES => {
                let counters = (0..ROWS * self.row_len).map(|_| AtomicU32::new(0));
                self.rows.get_or_init(|| counters.collect());
                // A thread that is ending needs no row.
                let _ = CLAIM.try_with(|_| ());
            }
            count => fast_samples.store(count + 1, Relaxed),
        }
    }

    /// Returns the count of all threads.
    pub(super) fn total(&self, variant: usize) -> u32 {
        let rows = self.rows.get().map_or(&[][..], |rows| rows);
        let count = |row: &[AtomicU32]| row[GAP + variant].load(Relaxed);
        let counts = rows.chunks_exact(self.row_len).map(count);
        counts.fold(self.shared[variant].count.load(Relaxed), u32::wrapping_add)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    /// Sends messages `interval` nanoseconds apart. Returns the weights of the samples.
    fn send(sent: &SentCounts, messages: u32, interval: u64) -> Vec<u32> {
        let outside_of_runs = (0..messages).filter(|_| sent.run(1).map(Run::add).is_none());
        let samples = outside_of_runs.filter_map(|_| sent.add_sampled(1));
        samples
            .inspect(|_| sent.set_interval(1, interval))
            .collect()
    }

    // One test, since the rows are those of the process.
    #[test]
    fn counts_and_weights_add_up_at_any_rate_and_with_more_threads_than_rows() {
        let sent = SentCounts::new(2, 0);
        assert_eq!(send(&sent, 6_400, FAST), [SAMPLE; 100]);
        assert!(sent.rows.get().is_none());
        let fast = send(&sent, 100_000, FAST - 1);
        assert_eq!(fast.last(), Some(&SPARSE_SAMPLE));
        assert!(fast.iter().sum::<u32>().abs_diff(100_000) < 2 * SPARSE_SAMPLE);
        assert_eq!(send(&sent, 2_000, FAST).last(), Some(&SAMPLE));

        let (sent, threads) = (SentCounts::new(2, u32::MAX), ROWS as u32 + 8);
        let all_alive = Barrier::new(threads as usize);
        let sender = || {
            send(&sent, 5_001, 0);
            all_alive.wait();
        };
        for _ in 0..3 {
            std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(sender))));
        }
        assert_eq!(sent.total(0), u32::MAX);
        assert_eq!(sent.total(1), 3 * 5_001 * threads - 1);
    }
}
