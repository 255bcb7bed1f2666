//! Keeps stored values out of errors, which reach logs, the inspector and callers.

use std::fmt::Display;

use serde::de::Error;
use zctor_codec::CodecError;

/// The most digits in the name of a field, as in `sha256`.
const MAX_DIGITS: usize = 3;

/// Returns the text of a decoder's error, escaped, and without the values that serde quotes.
pub(crate) fn error(error: impl Display) -> String {
    CodecError::custom(error).to_string()
}

/// Returns a step of a path, or `*` unless it looks like the name of a field or a variant. The stored formats do not
/// tell such a name from the key of a map, which may be a card number, an address or a token.
pub(super) fn name(name: &str) -> &str {
    let is_name = !name.starts_with(char::is_numeric)
        && name.matches(char::is_numeric).count() <= MAX_DIGITS
        && name
            .chars()
            .all(|it| it.is_alphanumeric() || "_-$".contains(it));
    if is_name { name } else { "*" }
}
