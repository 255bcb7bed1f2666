//! [`Backoff`]: the pauses between the attempts of anything that keeps failing.

use std::time::Duration;

/// A pause that doubles with each failure in a row, from `min` up to `max`.
#[derive(Clone, Copy)]
pub(crate) struct Backoff {
    min: Duration,
    max: Duration,
}

impl Backoff {
    pub(crate) const fn new(min: Duration, max: Duration) -> Backoff {
        Backoff { min, max }
    }

    /// Returns the pause that follows the pause `last`, or the first pause.
    pub(crate) fn after(self, last: Option<Duration>) -> Duration {
        last.map_or(self.min, |last| self.max.min(2 * last))
    }

    /// Returns the pause that follows so many earlier pauses.
    pub(crate) fn nth(self, earlier: u32) -> Duration {
        let factor = 2u32.saturating_pow(earlier);
        self.min.saturating_mul(factor).min(self.max)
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
