//! Rates, as rate limits are configured by them.

use std::fmt;
use std::time::Duration;

/// A number of permits per period, as in `#[limit(100, per = "1s")]`.
///
/// It is a token bucket of `burst` permits. The bucket starts full, and regains one permit every
/// `per / count`. So any interval admits at most `burst` permits plus those regained during it, and
/// the long-run rate is `count` per `per`. Times are rounded to whole nanoseconds.
///
/// ```
/// use std::time::Duration;
/// use zctor::Rate;
///
/// let hundred = Rate::new(100, Duration::from_secs(1));
/// assert_eq!(hundred.interval(), Duration::from_millis(10));
/// let smooth = hundred.burst(1);
/// assert!(smooth.check().is_ok());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use = "a rate does nothing until something is limited by it"]
pub struct Rate {
    pub(crate) count: u32,
    pub(crate) per: Duration,
    #[doc(hidden)]
    pub burst: u32,
}

impl Rate {
    /// Allows `count` permits in each period `per`. After an idle period, all `count` can be taken
    /// together.
    pub const fn new(count: u32, per: Duration) -> Rate {
        Rate {
            count,
            per,
            burst: count,
        }
    }

    /// Sets the size of the bucket: how many permits can be taken together after an idle period.
    pub const fn burst(self, burst: u32) -> Rate {
        Rate { burst, ..self }
    }

    /// Returns the time between two permits.
    #[must_use]
    pub const fn interval(&self) -> Duration {
        match self.per.checked_div(self.count) {
            Some(interval) => interval,
            None => Duration::MAX,
        }
    }

    /// Like [`check`](Rate::check), but for constants: panics if the rate is invalid.
    #[doc(hidden)]
    pub const fn sound(self) -> Rate {
        match self.check() {
            Ok(()) => self,
            Err(wrong) => panic!("{}", wrong.text()),
        }
    }

    /// Checks that a limiter can have this rate.
    ///
    /// # Errors
    /// Returns the first problem with the rate.
    pub const fn check(&self) -> Result<(), InvalidRate> {
        if self.count == 0 || self.burst == 0 {
            return Err(InvalidRate::Nothing);
        }
        // In whole nanoseconds the interval would be wrong by more than one percent.
        if self.interval().as_nanos() < 100 {
            return Err(InvalidRate::TooFast);
        }
        // The time that an empty bucket takes to fill.
        let whole = self.interval().as_nanos() * self.burst as u128;
        if whole > u64::MAX as u128 / 4 {
            return Err(InvalidRate::TooSlow);
        }
        Ok(())
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {:?}", self.count, self.per)
    }
}

/// The error of an invalid [`Rate`].
///
/// ```
/// use std::time::Duration;
/// use zctor::{InvalidRate, Rate};
///
/// let none = Rate::new(0, Duration::from_secs(1));
/// assert_eq!(none.check(), Err(InvalidRate::Nothing));
/// ```
#[doc(alias = "RateError")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum InvalidRate {
    /// The rate has no permits.
    Nothing,
    /// There would be more than one permit in each 100 nanoseconds.
    TooFast,
    /// An empty bucket would take more than a hundred years to fill.
    TooSlow,
}

impl InvalidRate {
    /// Returns the error message.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            InvalidRate::Nothing => "a rate limit of zero lets nothing through",
            InvalidRate::TooFast => "a rate limit is at most one in each 100 nanoseconds",
            InvalidRate::TooSlow => "a rate limit has to fill its bucket within a hundred years",
        }
    }
}

impl fmt::Display for InvalidRate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl std::error::Error for InvalidRate {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_rate_is_refused() {
        let second = Duration::from_secs(1);
        for (rate, wrong) in [
            (Rate::new(0, second), InvalidRate::Nothing),
            (Rate::new(5, second).burst(0), InvalidRate::Nothing),
            (Rate::new(5, Duration::ZERO), InvalidRate::TooFast),
            (
                Rate::new(2, Duration::from_nanos(199)),
                InvalidRate::TooFast,
            ),
            (Rate::new(1, Duration::MAX), InvalidRate::TooSlow),
            (
                Rate::new(1, second * 3600).burst(u32::MAX),
                InvalidRate::TooSlow,
            ),
        ] {
            assert_eq!(rate.check(), Err(wrong), "{rate:?}");
        }
        assert_eq!(Rate::new(10_000_000, second).check(), Ok(()));
        assert_eq!(Rate::new(1, second * 3600 * 24 * 365).check(), Ok(()));
    }
}
