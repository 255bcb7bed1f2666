//! [`Outcome`]: the result of a stored ask or a job, as a field of the message that continues the work.

use std::cell::Cell;
use std::error::Error;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};
use zctor_codec::encode_value;

/// The result of a [stored ask](crate::StoredAsk) or a [job](crate::Job).
///
/// `T` and `E` are the types in the request's `#[reply(T, error = E)]`. Without a declared error, write
/// `Outcome<T>`. Make it a field of an `#[internal]` variant, pass that variant to `then`, and call
/// [`into_result`](Outcome::into_result) in its handler.
///
/// To call such a handler in a unit test, make an outcome with `Outcome::from(Ok(reply))`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "the request may have failed; look with `into_result`"]
pub struct Outcome<T, E = NoError>(Value<T, E>);

/// The names of the variants are a stored format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Outcome")]
enum Value<T, E> {
    Reply(T),
    Failed(E),
    GaveUp(String),
    /// Stands in a continuation until the receiver replaces its bytes. The random number tells it from
    /// users' data of the same shape.
    Empty(u64),
}

/// The reason why an [`Outcome`] has no reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutcomeError<E = NoError> {
    /// The handler has replied with its declared error. Its changes are committed.
    Failed(E),
    /// The request has used up its attempts, has missed its deadline, or keeps ending its process. The
    /// string has the last error.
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
            Value::Reply(reply) => Ok(reply),
            Value::Failed(error) => Err(OutcomeError::Failed(error)),
            Value::GaveUp(error) => Err(OutcomeError::GaveUp(error)),
            Value::Empty(_) => panic!("{EMPTY}"),
        }
    }

    pub(crate) fn empty(mark: u64) -> Outcome<T, E> {
        Outcome(Value::Empty(mark))
    }
}

const EMPTY: &str = "the `Outcome` that `then` gives to its closure is still empty; only put it into \
                     the message, and read it in the handler of that message";

impl<T, E> From<Result<T, OutcomeError<E>>> for Outcome<T, E> {
    fn from(result: Result<T, OutcomeError<E>>) -> Outcome<T, E> {
        Outcome(match result {
            Ok(reply) => Value::Reply(reply),
            Err(OutcomeError::Failed(error)) => Value::Failed(error),
            Err(OutcomeError::GaveUp(error)) => Value::GaveUp(error),
        })
    }
}

thread_local! {
    /// The number of the one empty outcome that may be encoded now. Nothing would fill one that a closure
    /// has moved into a state or into another message.
    static CONTINUING: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Calls `encode` for the continuation whose outcome has this number.
pub(crate) fn continuing<T>(mark: u64, encode: impl FnOnce() -> T) -> T {
    CONTINUING.set(Some(mark));
    let encoded = encode();
    CONTINUING.set(None);
    encoded
}

// serde refuses to flatten a tuple into its parent, where `fill` would not find the value.
impl<T: Serialize, E: Serialize> Serialize for Outcome<T, E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if matches!(self.0, Value::Empty(mark) if CONTINUING.get() != Some(mark)) {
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

/// Returns a continuation with the outcome in it. `result` has a reply as a `ReplyCodec` writes it, or the
/// error of a request that gave up. Returns None if the stored continuation is damaged.
pub(crate) fn fill(continuation: &[u8], mark: u64, result: Result<&[u8], &str>) -> Option<Vec<u8>> {
    let encode = |value: Value<(), ()>| {
        let mut bytes = Vec::new();
        encode_value(&value, &mut bytes).ok().map(|()| bytes)
    };
    let new = match result {
        Err(error) => encode(Value::GaveUp(error.to_owned()))?,
        Ok(reply) => {
            let (is_error, value) = reply.split_first()?;
            let mut bytes = encode(match is_error {
                0 => Value::Reply(()),
                _ => Value::Failed(()),
            })?;
            // The last byte is the `()`.
            bytes.pop();
            bytes.extend_from_slice(value);
            bytes
        }
    };
    zctor_codec::replace_value(continuation, &encode(Value::Empty(mark))?, &new)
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
