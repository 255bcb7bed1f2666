//! [`Backoff`]: the pauses between the attempts of anything that keeps failing.

use std::time::Duration;

/// Keeps the default attempts within their documented 7 minutes.
const MAX_JITTER: Duration = Duration::from_secs(10);

/// Shorter pauses are exact, because short deadlines and the health report count on the quick attempts.
const MIN_JITTERED: Duration = Duration::from_secs(5);

/// A pause that doubles with each failure in a row, from `min` up to `max`.
#[derive(Clone, Copy)]
pub(crate) struct Backoff(zctor::Backoff);

impl Backoff {
    pub(crate) const fn new(min: Duration, max: Duration) -> Backoff {
        Backoff(zctor::Backoff { min, max })
    }

    /// Returns the pause that follows the pause `last`, or the first pause.
    pub(crate) fn after(self, last: Option<Duration>) -> Duration {
        last.map_or(self.0.min, |last| Backoff::new(last, self.0.max).nth(1))
    }

    /// Returns the pause that follows so many earlier pauses.
    pub(crate) fn nth(self, earlier: u32) -> Duration {
        self.0.doubled(earlier)
    }

    /// Like [`nth`](Backoff::nth), with jitter, so that things that have failed together come back apart.
    /// Each pause takes back the shift of the one before, so the shifts do not add up. A supervisor's jitter would
    /// shorten the documented time that all attempts take.
    pub(crate) fn jittered(self, earlier: u32, seed: u64) -> Duration {
        let last = earlier
            .checked_sub(1)
            .map_or(0.0, |last| self.shift(last, seed));
        let seconds = self.nth(earlier).as_secs_f64() + self.shift(earlier, seed) - last;
        Duration::from_secs_f64(seconds).min(self.0.max)
    }

    /// Returns the seconds by which the end of a pause moves: up to a quarter of the pause, either way.
    fn shift(self, earlier: u32, seed: u64) -> f64 {
        let pause = self.nth(earlier);
        if pause < MIN_JITTERED {
            return 0.0;
        }
        // SplitMix64, because the seeds are consecutive IDs.
        let mut bits = seed.wrapping_add(u64::from(earlier).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let share = f64::from((bits >> 32) as u32) / f64::from(u32::MAX);
        MAX_JITTER.min(pause / 4).as_secs_f64() * (2.0 * share - 1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_doubles_up_to_the_maximum() {
        let backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(5));
        let mut last = None;
        for (earlier, seconds) in [(0, 1), (1, 2), (2, 4), (3, 5), (u32::MAX, 5)] {
            last = Some(backoff.after(last));
            assert_eq!(last, Some(Duration::from_secs(seconds)));
            assert_eq!(last, Some(backoff.nth(earlier)));
        }
    }
}
