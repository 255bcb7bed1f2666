//! The settings of circuit breakers.

use std::fmt;
use std::time::Duration;

/// The settings of a `CircuitBreaker`.
///
/// Without a window the breaker counts consecutive failures:
///
/// ```
/// use std::time::Duration;
/// use zctor::BreakerSettings;
///
/// let settings = BreakerSettings::new()
///     .failures(5)
///     .recovery(Duration::from_secs(30))
///     .successes(3);
/// assert_eq!(settings, BreakerSettings::default());
/// ```
///
/// With a window it uses the failure rate among the latest calls, or among the calls in a span of
/// time:
///
/// ```
/// use std::time::Duration;
/// use zctor::BreakerSettings;
///
/// let of_calls = BreakerSettings::new().calls(20).rate(50);
/// let of_time = BreakerSettings::new()
///     .time(Duration::from_secs(60))
///     .minimum(10)
///     .rate(50)
///     .slow(Duration::from_secs(2))
///     .slow_rate(80);
/// assert!(of_calls.check().is_ok() && of_time.check().is_ok());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use = "settings do nothing until a breaker is made of them"]
pub struct BreakerSettings {
    #[doc(hidden)]
    pub failures: u32,
    #[doc(hidden)]
    pub window: Option<Window>,
    pub(crate) minimum: Option<u32>,
    rate: Percent,
    #[doc(hidden)]
    pub slow: Option<Duration>,
    #[doc(hidden)]
    pub slow_rate: u8,
    #[doc(hidden)]
    pub recovery: Duration,
    #[doc(hidden)]
    pub successes: u32,
    #[doc(hidden)]
    pub trials: u32,
}

/// The failure rate, which knows whether the program has set it. That makes no difference to a comparison.
#[derive(Clone, Copy, Eq)]
struct Percent {
    value: u8,
    is_set: bool,
}

impl PartialEq for Percent {
    fn eq(&self, other: &Percent) -> bool {
        self.value == other.value
    }
}

impl fmt::Debug for Percent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

/// The calls among which the share of failures is counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Window {
    /// This number of the latest calls.
    Calls(u32),
    /// The calls that ended in this time.
    Time(Duration),
}

/// The longest window of calls, which takes two bytes for each.
const LONGEST: u32 = 1_000_000;

/// The minimum number of calls in a window of time, unless it is set.
const MINIMUM: u32 = 10;

impl BreakerSettings {
    /// Returns the default settings: five failures in a row open the breaker, after 30 seconds it tries
    /// one call at a time, and three successes close it.
    pub const fn new() -> BreakerSettings {
        BreakerSettings {
            failures: 5,
            window: None,
            minimum: None,
            rate: Percent {
                value: 50,
                is_set: false,
            },
            slow: None,
            slow_rate: 100,
            recovery: Duration::from_secs(30),
            successes: 3,
            trials: 1,
        }
    }

    /// Sets how many failures in a row open the breaker. Has no effect with a window.
    pub const fn failures(mut self, failures: u32) -> Self {
        self.failures = failures;
        self
    }

    /// Opens the breaker by the failure rate of the latest `calls` calls, instead of by consecutive
    /// failures.
    pub const fn calls(mut self, calls: u32) -> Self {
        self.window = Some(Window::Calls(calls));
        self
    }

    /// Opens the breaker by the failure rate of the calls that finished within the last `time`,
    /// instead of by consecutive failures. The window slides in steps of a tenth of `time`.
    pub const fn time(mut self, time: Duration) -> Self {
        self.window = Some(Window::Time(time));
        self
    }

    /// Sets the minimum number of calls in the window: with fewer the breaker stays closed. By default
    /// a window of calls must be full, and a window of time must have 10 calls.
    pub const fn minimum(mut self, calls: u32) -> Self {
        self.minimum = Some(calls);
        self
    }

    /// Sets the failure rate in the window, in percent, at which the breaker opens. By default 50.
    ///
    /// It needs [`calls`](Self::calls) or [`time`](Self::time). Without them, `configure_breaker` keeps the window of the
    /// attribute, and logs a warning.
    pub const fn rate(mut self, percent: u8) -> Self {
        self.rate = Percent {
            value: percent,
            is_set: true,
        };
        self
    }

    /// Sets the duration from which a call counts as slow. Without a window, and in the half-open
    /// state, a slow call counts as a failure. With a window, slow calls are counted separately,
    /// against `slow_rate`.
    pub const fn slow(mut self, limit: Duration) -> Self {
        self.slow = Some(limit);
        self
    }

    /// Sets the share of slow calls in the window, in percent, at which the breaker opens. By
    /// default 100.
    pub const fn slow_rate(mut self, percent: u8) -> Self {
        self.slow_rate = percent;
        self
    }

    /// Sets how long the breaker stays open before it admits trial calls. A trial that takes longer
    /// than this frees its slot for the next call.
    pub const fn recovery(mut self, time: Duration) -> Self {
        self.recovery = time;
        self
    }

    /// Sets how many trials have to succeed before the breaker closes. One failure opens it again.
    pub const fn successes(mut self, successes: u32) -> Self {
        self.successes = successes;
        self
    }

    /// Sets how many trial calls may run concurrently while the breaker is half-open.
    pub const fn trials(mut self, trials: u32) -> Self {
        self.trials = trials;
        self
    }

    /// Checks that a breaker can have these settings.
    ///
    /// # Errors
    /// Returns the first invalid setting.
    pub const fn check(&self) -> Result<(), InvalidBreaker> {
        if self.failures == 0 {
            return Err(InvalidBreaker::NoFailures);
        }
        if self.successes == 0 {
            return Err(InvalidBreaker::NoSuccesses);
        }
        if self.trials == 0 || self.trials > self.successes {
            return Err(InvalidBreaker::Trials);
        }
        if self.recovery.is_zero() {
            return Err(InvalidBreaker::NoRecovery);
        }
        if self.rate.value == 0
            || self.rate.value > 100
            || self.slow_rate == 0
            || self.slow_rate > 100
        {
            return Err(InvalidBreaker::Rate);
        }
        if let Some(slow) = self.slow
            && slow.is_zero()
        {
            return Err(InvalidBreaker::AllSlow);
        }
        let minimum = match self.minimum {
            Some(minimum) => minimum,
            None => 1,
        };
        if minimum == 0 {
            return Err(InvalidBreaker::Minimum);
        }
        match self.window {
            Some(Window::Calls(calls)) if calls == 0 || calls > LONGEST => {
                Err(InvalidBreaker::Window)
            }
            Some(Window::Calls(calls)) if minimum > calls => Err(InvalidBreaker::Minimum),
            // The window moves in steps of a tenth, which must not be zero.
            Some(Window::Time(time)) if time.as_nanos() < 10 => Err(InvalidBreaker::Window),
            _ => Ok(()),
        }
    }

    /// Like [`check`](BreakerSettings::check), but for constants: panics if the settings are invalid.
    #[doc(hidden)]
    pub const fn sound(self) -> Self {
        match self.check() {
            Ok(()) => self,
            Err(wrong) => panic!("{}", wrong.text()),
        }
    }

    #[doc(hidden)]
    pub fn failure_rate(&self) -> u8 {
        self.rate.value
    }

    /// Returns true if the program has set a failure rate, but no window in which it would apply.
    #[doc(hidden)]
    pub fn lacks_window(&self) -> bool {
        self.rate.is_set && self.window.is_none()
    }

    /// Returns these settings with the window of `declared`, and with its minimum unless they have one.
    #[doc(hidden)]
    pub fn with_window_of(mut self, declared: &BreakerSettings) -> BreakerSettings {
        (self.window, self.minimum) = (declared.window, self.minimum.or(declared.minimum));
        if let Some(Window::Calls(calls)) = self.window {
            self.minimum = self.minimum.map(|minimum| minimum.min(calls));
        }
        self
    }

    /// Returns the minimum number of calls in the window.
    #[doc(hidden)]
    pub fn minimum_calls(&self, window: Window) -> u64 {
        u64::from(match (self.minimum, window) {
            (Some(minimum), _) => minimum,
            (None, Window::Calls(calls)) => calls,
            (None, Window::Time(_)) => MINIMUM,
        })
    }
}

impl Default for BreakerSettings {
    fn default() -> Self {
        BreakerSettings::new()
    }
}

/// The error of invalid [`BreakerSettings`].
///
/// ```
/// use zctor::{BreakerSettings, InvalidBreaker};
///
/// let never = BreakerSettings::new().failures(0);
/// assert_eq!(never.check(), Err(InvalidBreaker::NoFailures));
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum InvalidBreaker {
    /// `failures` is zero.
    NoFailures,
    /// `successes` is zero.
    NoSuccesses,
    /// `trials` is zero, or more than `successes`.
    Trials,
    /// `recovery` is zero.
    NoRecovery,
    /// A share is not between 1 and 100 percent.
    Rate,
    /// `slow` is zero, so every call would be slow.
    AllSlow,
    /// `minimum` is zero, or more than the calls in the window.
    Minimum,
    /// The window is empty, or longer than a million calls.
    Window,
}

impl InvalidBreaker {
    /// Returns the error message.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            InvalidBreaker::NoFailures => "a circuit breaker needs one failure or more to open",
            InvalidBreaker::NoSuccesses => "a circuit breaker needs one success or more to close",
            InvalidBreaker::Trials => {
                "the calls that a circuit breaker tries at a time are at least 1, and no more than the successes that close it"
            }
            InvalidBreaker::NoRecovery => {
                "a circuit breaker with no recovery time never stays open"
            }
            InvalidBreaker::Rate => "the rates of a circuit breaker are from 1 to 100 percent",
            InvalidBreaker::AllSlow => "with a limit of zero every call is slow",
            InvalidBreaker::Minimum => {
                "the minimum of a circuit breaker is at least 1, and no more than the calls in its window"
            }
            InvalidBreaker::Window => {
                "the window of a circuit breaker is from 1 to 1000000 calls, or 10 ns or more"
            }
        }
    }
}

impl fmt::Display for InvalidBreaker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl std::error::Error for InvalidBreaker {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_settings_are_refused() {
        let of = BreakerSettings::new;
        let second = Duration::from_secs(1);
        for (settings, wrong) in [
            (of().failures(0), InvalidBreaker::NoFailures),
            (of().successes(0), InvalidBreaker::NoSuccesses),
            (of().trials(0), InvalidBreaker::Trials),
            (of().successes(2).trials(3), InvalidBreaker::Trials),
            (of().recovery(Duration::ZERO), InvalidBreaker::NoRecovery),
            (of().rate(0), InvalidBreaker::Rate),
            (of().rate(101), InvalidBreaker::Rate),
            (of().slow_rate(0), InvalidBreaker::Rate),
            (of().slow(Duration::ZERO), InvalidBreaker::AllSlow),
            (of().calls(9).minimum(10), InvalidBreaker::Minimum),
            (of().time(second).minimum(0), InvalidBreaker::Minimum),
            (of().calls(0), InvalidBreaker::Window),
            (of().calls(LONGEST + 1), InvalidBreaker::Window),
            (of().time(Duration::ZERO), InvalidBreaker::Window),
        ] {
            assert_eq!(settings.check(), Err(wrong), "{settings:?}");
        }
        assert_eq!(of().calls(9).minimum(9).check(), Ok(()));
        assert_eq!(of().successes(3).trials(3).check(), Ok(()));
    }
}
