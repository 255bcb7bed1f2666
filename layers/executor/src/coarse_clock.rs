//! A clock that costs one load to read: the driver thread advances it every millisecond while a
//! thread runs actors.
//!
//! Metrics read it before and after each handler. Only if the two readings differ do they read the
//! real clock, and so find slow handlers without timing the fast ones. Such a time is accurate to
//! within half a tick, but can be too short if the driver thread gets no processor.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use crossbeam_utils::CachePadded;

use crate::util::lock::lock;
use crate::util::platform::Instant;

/// The sleep between two ticks: with the delay of the wake-up, a millisecond.
pub(crate) const TICK: Duration = Duration::from_micros(900);
/// The reading of a clock that does not tick.
pub const STOPPED: u64 = 0;
/// The number of ticks whose times are kept.
const KEPT: usize = 256;

pub struct CoarseClock {
    base: Instant,
    /// The last tick in nanoseconds since `base`, or [`STOPPED`].
    reading: CachePadded<AtomicU64>,
    ticks: Mutex<VecDeque<u64>>,
}

impl CoarseClock {
    /// Returns a clock that is stopped until its first tick.
    pub fn new(base: Instant) -> CoarseClock {
        CoarseClock {
            base,
            reading: CachePadded::new(AtomicU64::new(STOPPED)),
            ticks: Mutex::default(),
        }
    }

    #[inline]
    pub fn read(&self) -> u64 {
        self.reading.load(Relaxed)
    }

    /// Advances the clock. It stops unless another tick `follows` within [`TICK`].
    pub(crate) fn tick(&self, now: Instant, follows: bool) {
        let tick = nanos(now.saturating_duration_since(self.base));
        let mut ticks = lock(&self.ticks);
        if ticks.len() == KEPT {
            ticks.pop_front();
        }
        ticks.push_back(tick);
        let reading = if follows { tick } else { STOPPED };
        self.reading.store(reading, Relaxed);
    }

    /// Estimates when a reading was taken. None if there has been no tick since.
    ///
    /// The estimate goes back from the next tick: if the driver thread was late, a handler seems
    /// faster than it was, and never slower.
    pub fn time_of(&self, reading: u64) -> Option<Instant> {
        let ticks = lock(&self.ticks);
        let time = match ticks.binary_search(&reading) {
            Ok(position) => {
                let next = *ticks.get(position + 1)?;
                next - (next - reading).min(nanos(TICK)) / 2
            }
            Err(_) => reading,
        };
        self.base.checked_add(Duration::from_nanos(time))
    }
}

/// Returns a duration in nanoseconds, up to 584 years.
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_tick_does_not_age_a_reading() {
        let base = Instant::now();
        let clock = CoarseClock::new(base);
        clock.tick(base + TICK, true);
        let reading = clock.read();
        assert_eq!(clock.time_of(reading), None);
        clock.tick(base + 50 * TICK, false);
        assert_eq!(clock.read(), STOPPED);
        assert_eq!(clock.time_of(reading), Some(base + 50 * TICK - TICK / 2));
    }

    #[test]
    fn reading_older_than_all_kept_ticks_keeps_its_time() {
        let base = Instant::now();
        let clock = CoarseClock::new(base);
        clock.tick(base + TICK, true);
        let reading = clock.read();
        (2..1_000).for_each(|n| clock.tick(base + n * TICK, true));
        assert_eq!(clock.time_of(reading), Some(base + TICK));
    }
}
