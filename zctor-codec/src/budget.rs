//! The state of decoding one message: the memory that is left, and the error on its way out.

use std::cell::Cell;

use serde::de;

use crate::error::CodecError;

/// The memory that any decoded message may take, in bytes.
const BASE: usize = 1 << 20;

/// The memory that each encoded byte adds to that. An empty `HashMap` takes 48 bytes for one.
const FACTOR: usize = 64;

/// The memory that the values of a message may still take.
pub struct Budget {
    left: Cell<usize>,
    /// Our error, while a placeholder passes through the format. Errors of postcard have no text.
    error: Cell<Option<CodecError>>,
    /// True if an unknown field is an error, unless it is `None`.
    pub(crate) is_strict: bool,
}

impl Budget {
    #[inline]
    pub(crate) fn of(encoded: &[u8]) -> Self {
        Budget {
            left: Cell::new(encoded.len().saturating_mul(FACTOR).saturating_add(BASE)),
            error: Cell::new(None),
            is_strict: false,
        }
    }

    pub(crate) fn unlimited() -> Self {
        Budget {
            left: Cell::new(usize::MAX),
            ..Budget::of(&[])
        }
    }

    #[inline]
    pub(crate) fn strict(self, is_strict: bool) -> Self {
        Budget { is_strict, ..self }
    }

    #[inline]
    pub(crate) fn spend(&self, bytes: usize) -> Result<(), CodecError> {
        let left = self.left.get().checked_sub(bytes);
        self.left.set(left.ok_or_else(exhausted)?);
        Ok(())
    }

    /// Stores `error`, and returns a placeholder of the format's type.
    #[cold]
    pub(crate) fn store<E: de::Error>(&self, error: CodecError) -> E {
        self.error.set(Some(error));
        E::custom("invalid value")
    }

    /// Returns the stored error, or else the format's own.
    #[cold]
    pub(crate) fn restore(&self, error: impl de::Error) -> CodecError {
        self.error
            .take()
            .unwrap_or_else(|| de::Error::custom(error))
    }
}

#[cold]
fn exhausted() -> CodecError {
    CodecError::new(format_args!(
        "the decoded value would take more than {} MiB and {FACTOR} times its encoded size; send it in pieces",
        BASE >> 20
    ))
}
