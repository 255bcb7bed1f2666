//! The values of circuit breakers and rate limits that errors and events carry.

use std::fmt;
use std::time::Duration;

/// The state of a circuit breaker.
///
/// `CircuitBreaker::on_change` has an example.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum CircuitState {
    /// All calls are let through.
    Closed,
    /// All calls are refused.
    Open,
    /// A limited number of trial calls are let through.
    HalfOpen,
}

/// A change of a circuit breaker's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CircuitChange {
    /// The state before.
    pub from: CircuitState,
    /// The state now.
    pub to: CircuitState,
}

/// The error of a call that a circuit breaker has refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CircuitOpen {
    #[doc(hidden)]
    pub retry_after: Option<Duration>,
}

impl CircuitOpen {
    /// Returns how much longer the breaker stays open. Returns `None` if that is unknown, because
    /// the breaker was opened manually or is waiting for its trial calls.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        self.retry_after
    }
}

impl fmt::Display for CircuitOpen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the circuit breaker is open")?;
        match self.retry_after {
            Some(time) => write!(f, " for another {time:?}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for CircuitOpen {}

impl fmt::Display for CircuitState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            CircuitState::Closed => "closed",
            CircuitState::Open => "open",
            CircuitState::HalfOpen => "half-open",
        })
    }
}

impl fmt::Display for CircuitChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "from {} to {}", self.from, self.to)
    }
}

/// The error of a rate limit that has no free permit.
#[doc(alias = "RateLimitError")]
#[doc(alias = "Throttled")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limited {
    #[doc(hidden)]
    pub retry_after: Duration,
}

impl Limited {
    /// Returns the time until there is a permit, unless another caller takes it first.
    #[must_use]
    pub fn retry_after(&self) -> Duration {
        self.retry_after
    }
}

impl fmt::Display for Limited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the rate limit is reached for another {:?}",
            self.retry_after
        )
    }
}

impl std::error::Error for Limited {}
