//! The JSON in a cell.

use serde::Serialize;
use serde_json::Value;
use zctor::extend::guard::plain;

use crate::format::json::encode_value;

pub(super) const NUL: &str =
    "a string has a NUL, which PostgreSQL cannot store; remove it, or use a `Vec<u8>`";

/// An integer with so many digits may have more than 64 bits, which a `Value` rounds.
const LONG_INTEGER: usize = 19;

/// Returns JSON that `jsonb` accepts. Its keys are sorted, so that an unchanged `HashMap` in a view is not
/// written again.
pub(super) fn encode<T: Serialize + ?Sized>(value: &T) -> Result<String, String> {
    normalize(encode_value(&value)?)
}

fn normalize(json: String) -> Result<String, String> {
    // A `RawValue` can have anything, such as half of a surrogate pair.
    let mut tree: Value = serde_json::from_str(&json).map_err(|error| {
        format!(
            "the JSON is invalid ({}); parse it before you store it",
            plain(&error)
        )
    })?;
    if has_nul(&tree) {
        return Err(NUL.to_owned());
    }
    if json
        .split(|digit: char| !digit.is_ascii_digit())
        .any(|digits| digits.len() >= LONG_INTEGER)
    {
        return Ok(json);
    }
    tree.sort_all_objects();
    Ok(tree.to_string())
}

fn has_nul(tree: &Value) -> bool {
    match tree {
        Value::String(text) => text.contains('\0'),
        Value::Array(items) => items.iter().any(has_nul),
        Value::Object(entries) => entries
            .iter()
            .any(|(key, value)| key.contains('\0') || has_nul(value)),
        _ => false,
    }
}
