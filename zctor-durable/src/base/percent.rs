//! Percent-encoding of names in URLs and in the file of shapes.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// The file of shapes is a stored format, so this set must stay.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-');

/// Encodes all but ASCII letters, digits, `_` and `-`.
pub(crate) fn escape(name: &str) -> String {
    utf8_percent_encode(name, ENCODED).to_string()
}

/// A `%` without two hexadecimal digits stays as it is, and so does a text that would not be UTF-8.
pub(crate) fn unescape(text: &str) -> String {
    let decoded = percent_decode_str(text).decode_utf8();
    decoded.map_or_else(|_| text.to_owned(), String::from)
}
