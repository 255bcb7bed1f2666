//! JSON that is also safe inside an HTML `<script>` element.

use std::io::{self, Write};
use std::time::Duration;

use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};

/// Escapes `<`, so that no name can close the element of a saved page.
struct NoTags;

impl Formatter for NoTags {
    fn write_string_fragment<W: ?Sized + Write>(
        &mut self,
        out: &mut W,
        text: &str,
    ) -> io::Result<()> {
        for (index, part) in text.as_bytes().split(|byte| *byte == b'<').enumerate() {
            if index > 0 {
                out.write_all(br"\u003c")?;
            }
            out.write_all(part)?;
        }
        Ok(())
    }
}

pub(crate) fn append(out: &mut Vec<u8>, value: &impl Serialize) {
    value
        .serialize(&mut Serializer::with_formatter(out, NoTags))
        .expect("the model has only types that JSON can hold");
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    let mut out = Vec::new();
    append(&mut out, value);
    out
}

/// Encodes a struct without its closing brace, so that encoded fields can follow.
pub(crate) fn encode_open(value: &impl Serialize) -> Vec<u8> {
    let mut out = encode(value);
    out.pop();
    out
}

/// Converts with one rounding, so that the JSON has at most nine decimals.
pub(crate) fn seconds(duration: Duration) -> f64 {
    duration.as_nanos() as f64 / 1e9
}

pub(crate) fn rounded(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}

/// Returns a count per second, and zero for an empty window.
pub(crate) fn rate(count: u64, window: f64) -> f64 {
    if window > 0.0 {
        rounded(count as f64 / window)
    } else {
        0.0
    }
}
