//! The clock of a node, as a function of the time of the simulation.

use std::time::{Duration, SystemTime};

use zctor_executor::virtual_time;
use zctor_runtime::internals::duration_from_nanos;

/// The rate of a clock without drift.
const EXACT: u128 = 1_000_000_000;

pub(crate) struct Clock {
    /// The time of the simulation at the last change. The next two fields are of that moment.
    changed: Duration,
    monotonic: Duration,
    wall: SystemTime,
    /// Its nanoseconds in a second of the simulation.
    rate: u128,
}

impl Clock {
    pub(crate) fn new(offset: Duration) -> Clock {
        Clock {
            changed: Duration::ZERO,
            monotonic: offset,
            wall: virtual_time(Duration::ZERO),
            rate: EXACT,
        }
    }

    fn since_change(&self, now: Duration) -> Duration {
        match self.rate {
            EXACT => now - self.changed,
            rate => {
                duration_from_nanos((now - self.changed).as_nanos().saturating_mul(rate) / EXACT)
            }
        }
    }

    pub(crate) fn monotonic(&self, now: Duration) -> Duration {
        self.monotonic.saturating_add(self.since_change(now))
    }

    pub(crate) fn wall(&self, now: Duration) -> SystemTime {
        self.wall
            .checked_add(self.since_change(now))
            .unwrap_or(self.wall)
    }

    /// Returns the first time of the simulation at which the clock has reached `monotonic`.
    pub(crate) fn reaches(&self, monotonic: Duration) -> Duration {
        let ahead = monotonic.saturating_sub(self.monotonic).as_nanos();
        self.changed
            .saturating_add(duration_from_nanos((ahead * EXACT).div_ceil(self.rate)))
    }

    pub(crate) fn set_wall(&mut self, now: Duration, wall: SystemTime) {
        (self.monotonic, self.wall, self.changed) = (self.monotonic(now), wall, now);
    }

    pub(crate) fn set_rate(&mut self, now: Duration, rate: f64) {
        self.set_wall(now, self.wall(now));
        self.rate = (rate * EXACT as f64).round() as u128;
    }
}
