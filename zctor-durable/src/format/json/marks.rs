//! The marks that tell a release whether it may drop a field that it does not know.
//!
//! A mark is whitespace, which every reader of JSON ignores. It fills the gap between a value and the
//! next `,` or `}`, where no formatter writes a tab, and where `LIKE '%"limit":500%'` still matches.
//!
//! The *seal* is a tab after the whole state. A row without it can have a variant that the program has retired
//! into `#[serde(other)]` long ago.

use std::borrow::Cow;

use serde::de::IgnoredAny;

/// The field has its default. A `null` does not need this mark.
pub(super) const DEFAULT: &str = "\t";
/// The field is `null`, which is not its default.
pub(super) const CHOSEN_NULL: &str = "\t\t";
const SEAL: &str = "\t";

/// Appends the seal, except to a lone string, so that `WHERE state = '"Done"'` still matches.
pub(crate) fn seal(json: &mut String) {
    if !is_sealed(json) {
        json.push_str(SEAL);
    }
}

/// A lone string is considered sealed, because a refusal is better than a lost state.
pub(crate) fn is_sealed(json: &str) -> bool {
    json.ends_with(SEAL) || json.ends_with('"')
}

fn unsealed(json: &str) -> &str {
    json.strip_suffix(SEAL).unwrap_or(json)
}

pub(super) fn mark_at(after_value: &[u8]) -> Option<&'static str> {
    match after_value {
        [b'\t', b',' | b'}', ..] => Some(DEFAULT),
        [b'\t', b'\t', b',' | b'}', ..] => Some(CHOSEN_NULL),
        _ => None,
    }
}

/// Returns true if nothing is lost with the field whose value is at the start of `rest`.
pub(super) fn is_droppable(rest: &[u8]) -> bool {
    let rest = rest.trim_ascii_start();
    let mut values = serde_json::Deserializer::from_slice(rest).into_iter::<IgnoredAny>();
    matches!(values.next(), Some(Ok(_))) && allows_drop(rest, values.byte_offset())
}

/// Like [`is_droppable`], for a value whose length is known.
pub(super) fn allows_drop(rest: &[u8], length: usize) -> bool {
    let (value, after) = rest.split_at(length);
    mark_at(after).map_or(value == b"null", |mark| mark == DEFAULT)
}

/// Inserts marks or other texts at rising offsets.
pub(super) fn insert(json: String, marks: &[(usize, &str)]) -> String {
    if marks.is_empty() {
        return json;
    }
    let mut marked =
        String::with_capacity(json.len() + CHOSEN_NULL.len() * marks.len() + SEAL.len());
    let mut copied = 0;
    for &(offset, mark) in marks {
        marked.push_str(&json[copied..offset]);
        marked.push_str(mark);
        copied = offset;
    }
    marked + &json[copied..]
}

/// Returns a stored state without its marks. A tab in a string is escaped, so it stays.
pub(crate) fn unmarked(json: &str) -> Cow<'_, str> {
    let json = unsealed(json);
    let mut text = String::new();
    let mut copied = 0;
    for (offset, _) in json.match_indices('\t') {
        let (before, after) = json.as_bytes().split_at(offset);
        if before.last().is_some_and(|it| !it.is_ascii_whitespace())
            && let Some(mark) = mark_at(after)
        {
            text.push_str(&json[copied..offset]);
            copied = offset + mark.len();
        }
    }
    if copied == 0 {
        return Cow::Borrowed(json);
    }
    Cow::Owned(text + &json[copied..])
}

/// Returns true if two texts differ at most in their marks.
pub(crate) fn is_same_state(first: &str, second: &str) -> bool {
    // Each commit asks this, and the first difference nearly always decides.
    const CHUNK: usize = 32;
    let texts = [first, second].map(|json| unsealed(json).as_bytes());
    let [left, right] = texts.map(|text| text.as_chunks::<CHUNK>().0);
    let equal_chunks = left.iter().zip(right).take_while(|(a, b)| a == b).count();
    let [left, right] = texts.map(|text| &text[equal_chunks * CHUNK..]);
    match left.iter().zip(right).find(|(a, b)| a != b) {
        None => left.len() == right.len(),
        Some((b'\t', _) | (_, b'\t')) => unmarked(first) == unmarked(second),
        Some(_) => false,
    }
}
