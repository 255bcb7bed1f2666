//! The delay before a key starts again after a crash.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::time::Duration;

const DELAYS: zctor::Backoff = zctor::Backoff {
    min: Duration::from_millis(10),
    max: Duration::from_secs(2),
};

/// A crash counts toward the next delay for so many nanoseconds.
const MEMORY: u64 = 10_000_000_000;

/// The crashes of one key with no handled message between them. Only the key's task writes it.
#[derive(Default)]
pub(crate) struct Backoff {
    crashes: AtomicU32,
    /// The number of messages that the key had taken at its last crash.
    handled: AtomicU64,
    /// The time before which the key does not start, in nanoseconds.
    until: AtomicU64,
}

impl Backoff {
    /// Records a crash. `handled` counts all messages of the key so far, and `in_handler` tells if
    /// the last of them has crashed.
    pub(crate) fn crashed(&self, now: u64, random: u64, handled: u64, in_handler: bool) {
        let since = handled.saturating_sub(self.handled.swap(handled, Relaxed));
        let has_worked = since > u64::from(in_handler);
        if has_worked || self.remembered_for(now).is_none() {
            self.crashes.store(0, Relaxed);
        }
        let before = self.crashes.load(Relaxed);
        self.crashes.store(before.saturating_add(1), Relaxed);
        let delay = DELAYS.delay(before, random);
        self.until.store(now + delay.as_nanos() as u64, Relaxed);
    }

    /// Returns how much longer the last crash counts toward the next delay.
    pub(crate) fn remembered_for(&self, now: u64) -> Option<Duration> {
        let left = (self.until.load(Relaxed) + MEMORY).saturating_sub(now);
        (left > 0).then(|| Duration::from_nanos(left))
    }

    /// Returns how long the next start has to wait. `now` is called only after a crash.
    pub(crate) fn left(&self, now: impl FnOnce() -> u64) -> Option<Duration> {
        let until = Some(self.until.load(Relaxed)).filter(|until| *until > 0)?;
        until.checked_sub(now()).map(Duration::from_nanos)
    }
}
