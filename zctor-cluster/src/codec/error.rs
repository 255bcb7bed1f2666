//! The error of encoding and decoding.

use std::fmt::{self, Display, Write};

/// The length at which a text is cut, in bytes. Serde quotes its input, which a peer supplies.
const MAX_TEXT: usize = 1024;

/// The reason for which a value cannot be encoded or decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CodecError(Box<str>);

impl CodecError {
    #[cold]
    pub(super) fn new(text: impl Display) -> Self {
        let mut line = Line(String::new());
        if write!(line, "{text}").is_err() {
            line.0.push('…');
        }
        CodecError(line.0.into())
    }

    /// Returns the error for sending a variant with `#[internal]`.
    #[must_use]
    pub fn internal(variant: &str) -> Self {
        Self::new(format_args!(
            "`{variant}` is `#[internal]`, so it cannot be sent to another node"
        ))
    }

    pub(super) fn truncated() -> Self {
        Self::new("the data ends too early")
    }

    /// Checks that a decoder has used all of its input.
    #[inline]
    pub(super) fn unless_empty(rest: &[u8]) -> Result<(), Self> {
        match rest.len() {
            0 => Ok(()),
            count => Err(Self::new(format_args!("{count} bytes are left over"))),
        }
    }
}

/// A text of limited length, with control characters escaped.
struct Line(String);

impl Write for Line {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.chars() {
            if self.0.len() >= MAX_TEXT {
                return Err(fmt::Error);
            }
            match letter.is_control() {
                true => self.0.extend(letter.escape_default()),
                false => self.0.push(letter),
            }
        }
        Ok(())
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
        Self::new(text)
    }
}
