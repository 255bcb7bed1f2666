//! The bytes of an outcome, which the receiver of a request puts into the asker's continuation.

use std::cell::Cell;

use serde::{Deserialize, Serialize};
use zctor_codec::encode_value;

/// The names of the variants are a stored format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Outcome")]
pub(crate) enum OutcomeValue<T, E> {
    Reply(T),
    Failed(E),
    GaveUp(String),
    /// Stands in a continuation until the receiver replaces its bytes. The random number tells it from
    /// users' data of the same shape.
    Empty(u64),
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

pub(crate) fn is_continuing(mark: u64) -> bool {
    CONTINUING.get() == Some(mark)
}

/// Returns a continuation with the outcome in it. `result` has a reply as a `ReplyCodec` writes it, or the
/// error of a request that gave up. Returns None if the stored continuation is damaged.
pub(crate) fn fill(continuation: &[u8], mark: u64, result: Result<&[u8], &str>) -> Option<Vec<u8>> {
    let encode = |value: OutcomeValue<(), ()>| {
        let mut bytes = Vec::new();
        encode_value(&value, &mut bytes).ok().map(|()| bytes)
    };
    let new = match result {
        Err(error) => encode(OutcomeValue::GaveUp(error.to_owned()))?,
        Ok(reply) => {
            let (is_error, value) = reply.split_first()?;
            let mut bytes = encode(match is_error {
                0 => OutcomeValue::Reply(()),
                _ => OutcomeValue::Failed(()),
            })?;
            // The last byte is the `()`.
            bytes.pop();
            bytes.extend_from_slice(value);
            bytes
        }
    };
    zctor_codec::replace_value(continuation, &encode(OutcomeValue::Empty(mark))?, &new)
}
