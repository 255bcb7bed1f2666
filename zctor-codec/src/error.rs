//! The error of encoding and decoding.

mod unquoted;

use std::cell::Cell;
use std::fmt::{self, Display};

use serde::de::{Expected, Unexpected};
use zctor::extend::guard::plain;

thread_local! {
    /// The number of times that a `Deserialize` has refused a string or bytes that it cannot
    /// borrow. It is a thread-local, because serde creates errors without a context.
    pub(crate) static REFUSED_COPIES: Cell<u64> = const { Cell::new(0) };
}

/// The reason for which a value cannot be encoded or decoded.
///
/// Its message is truncated to about 1,000 bytes and has no control characters, so you can log it.
/// It has the kind of a value that does not fit, but not the value, unless your own `Deserialize` quotes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CodecError(Box<str>);

impl CodecError {
    #[cold]
    pub(crate) fn new(text: impl Display) -> Self {
        // Serde quotes its input, which a peer supplies.
        CodecError(plain(&text).into())
    }

    /// Returns the error for sending a variant with `#[internal]`.
    #[doc(hidden)]
    #[must_use]
    pub fn internal(variant: &str) -> Self {
        Self::new(format_args!(
            "`{variant}` is `#[internal]`, so it cannot be sent to another node"
        ))
    }

    pub(crate) fn truncated() -> Self {
        Self::new("the data ends too early")
    }

    /// Checks that a decoder has used all of its input.
    #[inline]
    pub(crate) fn unless_empty(rest: &[u8]) -> Result<(), Self> {
        match rest.len() {
            0 => Ok(()),
            count => Err(Self::new(format_args!("{count} bytes are left over"))),
        }
    }
}

impl Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CodecError {}

impl serde::de::Error for CodecError {
    fn custom<T: Display>(text: T) -> Self {
        Self::new(unquoted::without_values(&text.to_string()))
    }

    #[cold]
    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        // Only `&str`, `&[u8]` and `&Path` expect that, and serde shows an expectation only as text.
        if matches!(found, Unexpected::Str(_) | Unexpected::Bytes(_))
            && expected.to_string().starts_with("a borrowed")
        {
            REFUSED_COPIES.set(REFUSED_COPIES.get() + 1);
        }
        Self::custom(format_args!("invalid type: {found}, expected {expected}"))
    }
}
