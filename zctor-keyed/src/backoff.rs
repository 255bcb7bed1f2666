//! The delay before a key starts again after a crash.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::time::Duration;

/// The delays, in nanoseconds.
const MIN: u64 = 10_000_000;
const MAX: u64 = 2_000_000_000;

/// A crash counts toward the next delay for this long.
pub(crate) const MEMORY: Duration = Duration::from_secs(10);

/// The crashes of one key in a row. Only the key's task uses it.
#[derive(Default)]
pub(crate) struct Backoff {
    crashes: AtomicU32,
    /// The time before which the key does not start, in nanoseconds.
    until: AtomicU64,
}

impl Backoff {
    pub(crate) fn crashed(&self, now: u64, random: u64) {
        if Duration::from_nanos(now.saturating_sub(self.until.load(Relaxed))) > MEMORY {
            self.reset();
        }
        let before = self.crashes.load(Relaxed);
        self.crashes.store(before.saturating_add(1), Relaxed);
        // Up to half is left out, so that keys that fail together do not start together.
        let whole = MAX.min(MIN << before.min(16));
        self.until
            .store(now + whole - random % (whole / 2), Relaxed);
    }

    #[inline]
    pub(crate) fn reset(&self) {
        self.crashes.store(0, Relaxed);
    }

    /// Returns how long the next start has to wait. `now` is called only after a crash.
    pub(crate) fn left(&self, now: impl FnOnce() -> u64) -> Option<Duration> {
        let until = Some(self.until.load(Relaxed)).filter(|until| *until > 0)?;
        until.checked_sub(now()).map(Duration::from_nanos)
    }
}
