//! [`Outcome`]: the result of a stored ask or a job, as a field of the message that continues the work.

use std::error::Error;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};

use crate::format::continuation::{OutcomeValue, is_continuing};

/// The result of a [stored ask](crate::StoredAsk) or a [job](crate::Job).
///
/// `T` and `E` are the types in the request's `#[reply(T, error = E)]`. Without a declared error, write
/// `Outcome<T>`. Make it a field of an `#[internal]` variant, pass that variant to `then`, and call
/// [`into_result`](Outcome::into_result) in its handler.
///
/// To call such a handler in a unit test, make an outcome with `Outcome::from(Ok(reply))`.
///
/// # Examples
///
/// This function tells the three results apart. [`WorkflowContext`](crate::WorkflowContext) has a whole actor.
///
/// ```
/// use zctor_durable::{Outcome, OutcomeError};
///
/// #[derive(serde::Serialize, serde::Deserialize)]
/// struct Declined;
///
/// fn next_step(charge: Outcome<u64, Declined>) -> &'static str {
///     match charge.into_result() {
///         Ok(_receipt) => "ship",
///         Err(OutcomeError::Failed(Declined)) => "cancel",
///         // An attempt may have charged the card before it failed.
///         Err(OutcomeError::GaveUp(_last_error)) => "refund",
///     }
/// }
///
/// assert_eq!(next_step(Outcome::from(Ok(7))), "ship");
/// assert_eq!(next_step(Outcome::from(Err(OutcomeError::Failed(Declined)))), "cancel");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "the request may have failed; look with `into_result`"]
pub struct Outcome<T, E = NoError>(OutcomeValue<T, E>);

/// The reason why an [`Outcome`] has no reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutcomeError<E = NoError> {
    /// The handler has replied with its declared error. Its changes are committed.
    Failed(E),
    /// The request has used up its attempts, has missed its deadline, keeps ending its process, or was
    /// cancelled. The string has the last error.
    ///
    /// The receiver has committed nothing for it, and never will. But a handler may have acted outside
    /// of the store before it failed, and on a frozen node it may still do so.
    GaveUp(String),
}

/// The error type of an [`Outcome`] whose request declares no error. It has no values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoError {}

impl<T, E> Outcome<T, E> {
    /// Returns the reply, or the reason why there is none.
    ///
    /// # Errors
    ///
    /// The declared error of the request, or [`GaveUp`](OutcomeError::GaveUp).
    ///
    /// # Panics
    ///
    /// Panics in the closure of `then`, which runs before the request is sent, and gets an outcome that
    /// is still empty.
    #[track_caller]
    pub fn into_result(self) -> Result<T, OutcomeError<E>> {
        match self.0 {
            OutcomeValue::Reply(reply) => Ok(reply),
            OutcomeValue::Failed(error) => Err(OutcomeError::Failed(error)),
            OutcomeValue::GaveUp(error) => Err(OutcomeError::GaveUp(error)),
            OutcomeValue::Empty(_) => panic!("{EMPTY}"),
        }
    }

    pub(crate) fn empty(mark: u64) -> Outcome<T, E> {
        Outcome(OutcomeValue::Empty(mark))
    }
}

const EMPTY: &str = "the `Outcome` that `then` gives to its closure is still empty; only put it into \
                     the message, and read it in the handler of that message";

impl<T, E> From<Result<T, OutcomeError<E>>> for Outcome<T, E> {
    fn from(result: Result<T, OutcomeError<E>>) -> Outcome<T, E> {
        Outcome(match result {
            Ok(reply) => OutcomeValue::Reply(reply),
            Err(OutcomeError::Failed(error)) => OutcomeValue::Failed(error),
            Err(OutcomeError::GaveUp(error)) => OutcomeValue::GaveUp(error),
        })
    }
}

// serde refuses to flatten a tuple into its parent, where `fill` would not find the value.
impl<T: Serialize, E: Serialize> Serialize for Outcome<T, E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if matches!(self.0, OutcomeValue::Empty(mark) if !is_continuing(mark)) {
            return Err(ser::Error::custom(EMPTY));
        }
        (&self.0,).serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>, E: Deserialize<'de>> Deserialize<'de> for Outcome<T, E> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Deserialize::deserialize(deserializer).map(|(value,)| Outcome(value))
    }
}

impl<E: fmt::Display> fmt::Display for OutcomeError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OutcomeError::Failed(error) => error.fmt(f),
            OutcomeError::GaveUp(error) => f.write_str(error),
        }
    }
}

impl<E: Error> Error for OutcomeError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            OutcomeError::Failed(error) => error.source(),
            OutcomeError::GaveUp(_) => None,
        }
    }
}

impl fmt::Display for NoError {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {}
    }
}

impl Error for NoError {}
