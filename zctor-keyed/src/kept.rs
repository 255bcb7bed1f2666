//! Decides whether a key whose start has failed keeps its tells for another attempt.
//!
//! A factory fails in the same way for a database that is down, and for a key that does not exist. So the time is
//! limited for each key, and the memory for all keys of an enum together.

use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};

use zctor::extend::guard::lock;

/// The most keys that keep tells. Each of them calls the factory about once a second.
const MAX_KEYS: usize = 10_000;
/// The most tells that those keys keep together.
const MAX_TELLS: usize = 100_000;

/// The sum of all [`Kept`] of an enum.
#[derive(Default)]
pub(crate) struct Total {
    keys: usize,
    tells: usize,
}

/// The tells that one key keeps. Only the key's task uses it, until the key is released.
#[derive(Default)]
pub(crate) struct Kept {
    /// Its share of the [`Total`].
    tells: AtomicUsize,
    /// The time in nanoseconds from which a failed start drops the tells. Zero before the first failure.
    until: AtomicU64,
}

impl Kept {
    #[inline]
    pub(crate) fn has_tells(&self) -> bool {
        self.tells.load(Relaxed) > 0
    }

    /// Returns true if the key keeps `tells` after a failure at the time `now`. The `timeout` counts from the first
    /// failure, so that a start which has used up its own timeout gets a second attempt.
    pub(crate) fn keep(&self, total: &Mutex<Total>, tells: usize, now: u64, timeout: u64) -> bool {
        let until = match self.until.load(Relaxed) {
            0 => now.saturating_add(timeout),
            until => until,
        };
        let keeps = self.set_share(total, if now < until { tells } else { 0 });
        self.until.store(if keeps { until } else { 0 }, Relaxed);
        keeps
    }

    /// Frees the key's share. Its time continues, because its state may still crash before it has handled a message.
    pub(crate) fn release(&self, total: &Mutex<Total>) {
        if self.has_tells() {
            self.set_share(total, 0);
        }
    }

    /// Frees the key's share, and lets its next failure be a first one.
    pub(crate) fn reset(&self, total: &Mutex<Total>) {
        self.release(total);
        self.until.store(0, Relaxed);
    }

    /// Replaces the key's share under one lock, so that no new key takes it. Returns false if the key has none now.
    #[cold]
    fn set_share(&self, total: &Mutex<Total>, tells: usize) -> bool {
        let mut total = lock(total);
        let before = self.tells.swap(0, Relaxed);
        total.keys -= usize::from(before > 0);
        total.tells -= before;
        let fits = total.keys < MAX_KEYS && (1..=MAX_TELLS - total.tells).contains(&tells);
        if fits {
            total.keys += 1;
            total.tells += tells;
            self.tells.store(tells, Relaxed);
        }
        fits
    }
}
