//! Retry policies of asks. They are pure: callers pass the time and a random number.

use std::time::Duration;

use zctor_runtime::Backoff;

/// A retry policy for [`IdempotentAsk::retry`](crate::IdempotentAsk::retry): the number of retries, and
/// the delays before them.
///
/// The delay doubles from `min` to `max`. Half of each delay is random, so that callers that failed
/// together do not retry together ("equal jitter" of Marc Brooker, "Exponential Backoff And
/// Jitter", AWS Architecture Blog, 2015). If an open circuit breaker or a rate limit would refuse
/// the ask for longer than the delay, the retry waits that long instead.
///
/// ```
/// use std::time::Duration;
/// use zctor::Retry;
///
/// let patient = Retry::times(5)
///     .backoff(Duration::from_millis(50), Duration::from_secs(2))
///     .within(Duration::from_secs(10));
/// assert_eq!(patient.most(), 5);
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use = "a policy does nothing until an ask is retried by it"]
pub struct Retry {
    times: u32,
    min: Duration,
    max: Duration,
    within: Option<Duration>,
}

impl Retry {
    /// Allows `times` retries after the first attempt, with delays from 100 ms to 10 s.
    pub const fn times(times: u32) -> Retry {
        Retry {
            times,
            min: Duration::from_millis(100),
            max: Duration::from_secs(10),
            within: None,
        }
    }

    /// Sets the delay: `min` before the first retry, twice as long before each further one, and at
    /// most `max`. If `min` is above `max`, the delay is always `max`.
    pub const fn backoff(self, min: Duration, max: Duration) -> Retry {
        Retry { min, max, ..self }
    }

    /// Sets an overall timeout for all attempts, counted from the start of the first. An attempt
    /// that exceeds it fails with `Timeout`. If the next attempt could not start in time, the ask
    /// fails immediately instead of waiting for the delay.
    pub const fn within(self, limit: Duration) -> Retry {
        let within = Some(limit);
        Retry { within, ..self }
    }

    /// Returns the maximum number of retries.
    #[must_use]
    pub const fn most(&self) -> u32 {
        self.times
    }

    /// Returns the rest of the time limit, if there is one.
    pub(crate) fn left(&self, passed: Duration) -> Option<Duration> {
        Some(self.within?.saturating_sub(passed))
    }

    /// Returns the delay before the next try, after `failed` tries. None if there is no further one.
    /// It is at least `not_before`, the time for which a try would be refused.
    pub(crate) fn wait(
        &self,
        failed: u32,
        passed: Duration,
        not_before: Option<Duration>,
        random: u64,
    ) -> Option<Duration> {
        if failed > self.times {
            return None;
        }
        let (min, max) = (self.min.min(self.max), self.max);
        let wait = Backoff { min, max }.delay(failed.saturating_sub(1), random);
        let wait = not_before.map_or(wait, |time| time.max(wait));
        match self.left(passed) {
            Some(left) if wait >= left => None,
            _ => Some(wait),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn delay_doubles_until_the_last_retry() {
        let retry = Retry::times(4).backoff(100 * MS, 500 * MS);
        let longest = |failed| retry.wait(failed, Duration::ZERO, None, u64::MAX);
        let all: Vec<_> = (1..=5).map(longest).collect();
        let expected = [100, 200, 400, 500].map(|ms| Some(ms * MS));
        assert_eq!(all[..4], expected);
        assert_eq!(all[4], None);
        let shortest = retry.wait(1, Duration::ZERO, None, 0);
        assert_eq!(shortest, Some(50 * MS), "half of it is at random");
        assert_eq!(Retry::times(0).wait(1, Duration::ZERO, None, 0), None);
    }

    #[test]
    fn delay_is_at_least_the_time_of_refusal() {
        let retry = Retry::times(4).backoff(100 * MS, 500 * MS);
        let wait = |not_before| retry.wait(1, Duration::ZERO, Some(not_before), u64::MAX);
        assert_eq!(wait(10 * MS), Some(100 * MS));
        assert_eq!(wait(3_000 * MS), Some(3_000 * MS));
    }

    #[test]
    fn no_retry_after_the_time_limit() {
        let retry = Retry::times(9)
            .backoff(100 * MS, 500 * MS)
            .within(1_000 * MS);
        let wait = |passed| retry.wait(1, passed, None, u64::MAX);
        assert_eq!(wait(899 * MS), Some(100 * MS));
        assert_eq!(wait(900 * MS), None);
        assert_eq!(wait(9_000 * MS), None);
        assert_eq!(retry.left(400 * MS), Some(600 * MS));
        assert_eq!(Retry::times(1).left(MS), None);
    }

    #[test]
    fn minimum_above_the_maximum_is_the_maximum() {
        let retry = Retry::times(9).backoff(500 * MS, 100 * MS);
        assert_eq!(
            retry.wait(1, Duration::ZERO, None, u64::MAX),
            Some(100 * MS)
        );
    }
}
