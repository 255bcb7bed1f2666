//! The errors and counts of a circuit breaker.

use std::fmt;

use zctor_runtime::{CircuitOpen, CircuitState};

/// The error of a call behind a circuit breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum GuardedError<E> {
    /// The breaker has refused the call, which was not made.
    Open(CircuitOpen),
    /// The call was made, and failed.
    Failed(E),
}

/// The counts of a circuit breaker: see [`metrics`](crate::CircuitBreaker::metrics).
#[doc(alias = "BreakerStats")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct BreakerMetrics {
    /// The state of the breaker.
    pub state: CircuitState,
    /// Calls that have succeeded, since the breaker was made.
    pub succeeded: u64,
    /// Calls that have failed.
    pub failed: u64,
    /// The succeeded and failed calls that were slow.
    pub slow: u64,
    /// Calls that counted neither as successes nor as failures.
    pub ignored: u64,
    /// Calls that were refused.
    pub rejected: u64,
    /// The number of times that the breaker has opened.
    pub opened: u64,
    /// The number of calls in the window. Without a window, the number of consecutive failures.
    pub window_calls: u64,
    /// The failed calls among `window_calls`.
    pub window_failures: u64,
}

impl BreakerMetrics {
    pub(crate) const NONE: BreakerMetrics = BreakerMetrics {
        state: CircuitState::Closed,
        succeeded: 0,
        failed: 0,
        slow: 0,
        ignored: 0,
        rejected: 0,
        opened: 0,
        window_calls: 0,
        window_failures: 0,
    };
}

impl<E> GuardedError<E> {
    /// Returns false if the breaker has refused the call, and true if the call was made. The error
    /// in `Failed` may know more: see
    /// [`AskError::may_have_been_handled`](zctor_runtime::AskError::may_have_been_handled).
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        !matches!(self, GuardedError::Open(_))
    }
}

impl<E> fmt::Display for GuardedError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            GuardedError::Open(open) => open.fmt(f),
            GuardedError::Failed(_) => {
                write!(f, "the call failed with `{}`", std::any::type_name::<E>())
            }
        }
    }
}

impl<E: fmt::Debug> std::error::Error for GuardedError<E> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            GuardedError::Open(open) => Some(open),
            // `E` need not be an error.
            GuardedError::Failed(_) => None,
        }
    }
}
