//! Exponential backoff with jitter.

use std::time::Duration;

use crate::util::nanos::duration_from_nanos;

/// The delay before a restart: `min` before the first, twice as long before each further one, and at
/// most `max`.
///
/// Set it with `#[supervisor(backoff(min = "200ms", max = "10s"))]`, or for a pool as in the example of
/// `pool_builder`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Backoff {
    #[doc(hidden)]
    pub min: Duration,
    #[doc(hidden)]
    pub max: Duration,
}

impl Backoff {
    /// Returns a backoff that grows, which one that begins at zero would not.
    #[doc(hidden)]
    #[must_use]
    pub fn between(min: Duration, max: Duration) -> Backoff {
        let min = if min.is_zero() {
            Duration::from_millis(1)
        } else {
            min
        };
        let max = max.max(min);
        Backoff { min, max }
    }

    /// Returns the delay without jitter that follows so many `earlier` ones in a row.
    #[doc(hidden)]
    #[must_use]
    pub fn doubled(self, earlier: u32) -> Duration {
        let factor = 1u32.checked_shl(earlier).unwrap_or(u32::MAX);
        self.min.saturating_mul(factor).min(self.max)
    }

    /// Returns the delay that follows so many `earlier` ones in a row. Keys, links and retries use it too.
    ///
    /// A random part of up to one half is subtracted, so that children that ended together do not restart
    /// together. This is the "equal jitter" of Marc Brooker, "Exponential Backoff And Jitter" (AWS
    /// Architecture Blog, 2015). His "full jitter" allows a restart at once, which would be no backoff.
    #[doc(hidden)]
    #[must_use]
    pub fn delay(self, earlier: u32, random: u64) -> Duration {
        let whole = self.doubled(earlier);
        let half = whole / 2;
        // 32 random bits are enough.
        let part = (random >> 32) as u32;
        let more = (whole - half).as_nanos() * u128::from(part) / u128::from(u32::MAX);
        half + duration_from_nanos(more)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff {
        min: Duration::from_millis(200),
        max: Duration::from_secs(10),
    };

    #[test]
    fn delay_doubles_up_to_the_maximum() {
        let most = |attempt| BACKOFF.delay(attempt, u64::MAX).as_millis();
        let all: Vec<_> = (0..8).map(most).collect();
        assert_eq!(all, [200, 400, 800, 1600, 3200, 6400, 10_000, 10_000]);
        assert_eq!(most(31), 10_000);
        assert_eq!(most(u32::MAX), 10_000);
    }

    #[test]
    fn half_of_the_delay_is_random() {
        let delay = |random| BACKOFF.delay(1, random).as_millis();
        assert_eq!(delay(0), 200);
        assert_eq!(delay(u64::MAX / 2), 299);
        assert_eq!(delay(u64::MAX), 400);
    }

    #[test]
    fn longest_delays_do_not_overflow() {
        let longest = Backoff {
            min: Duration::MAX,
            max: Duration::MAX,
        };
        assert_eq!(longest.delay(40, u64::MAX), Duration::MAX);
        assert_eq!(longest.delay(40, 0), Duration::MAX / 2);
    }
}
