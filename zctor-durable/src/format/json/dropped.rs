//! Finds unknown fields that serde drops without telling the deserializer.
//!
//! A stored field that is missing when the decoded state is written again is a suspect. It may
//! still be known, for example as an alias or through `skip_serializing_if`. So the state is decoded
//! again with nonsense in that field, and the field is unknown only if that changes nothing.
//!
//! The search misses a field if another element of the same list has a known field of that name,
//! because the elements of a set cannot be matched by their index. Each probe decodes the whole
//! state, so only the first suspect of each name is probed, and at most [`MAX_PROBES`] in all.
//!
//! A known field is reported too if it accepts any value and is not written again, for example a
//! `serde_json::Value` with `#[serde(skip_serializing)]`. Its content would also be lost.

use std::collections::HashSet;

use serde::de::{DeserializeOwned, IgnoredAny};

use super::path::{PathStep, names, place};

const MAX_PROBES: usize = 32;
/// A value that only a type like `serde_json::Value` accepts.
const NONSENSE: &str = r#"[{"?":[0.5]},"?",[false]]"#;

/// Decodes a state without regard to unknown fields, and encodes it again.
type Rewrite = fn(&str) -> Option<String>;

/// Returns the path of a field of `json` that has had no effect on its state, whose text is `written`.
pub(super) fn find(json: &str, written: &str, rewrite: Rewrite) -> Option<Vec<PathStep>> {
    if written == json {
        return None;
    }
    let mut kept = HashSet::new();
    find_field(written, |path, _| {
        kept.insert(place(path));
        false
    });
    let mut probed = HashSet::new();
    find_field(json, |path, start| {
        !json[start..].trim_start().starts_with("null")
            && !kept.contains(&place(path))
            && probed.len() < MAX_PROBES
            && probed.insert(names(path).last().map(str::to_owned))
            && probe(json, start, rewrite)
                .is_some_and(|it| byte_counts(&it) == byte_counts(written))
    })
}

/// Decodes `json` with nonsense in place of the value at `start`, and encodes the result.
fn probe(json: &str, start: usize, rewrite: Rewrite) -> Option<String> {
    let (_, length) = first_value::<IgnoredAny>(&json[start..])?;
    let changed = [&json[..start], NONSENSE, &json[start + length..]].concat();
    rewrite(&changed)
}

/// Returns a summary of a text that does not depend on the order of its maps and sets.
fn byte_counts(text: &str) -> [usize; 256] {
    let mut counts = [0; 256];
    text.bytes().for_each(|byte| counts[usize::from(byte)] += 1);
    counts
}

/// Returns the path of the first field of valid JSON that `is_wanted`, which also gets the offset
/// of the value. This works on text, because a `serde_json::Value` would round a `u128`.
fn find_field(
    json: &str,
    mut is_wanted: impl FnMut(&[PathStep], usize) -> bool,
) -> Option<Vec<PathStep>> {
    let (mut path, mut offset, mut string) = (Vec::new(), 0, String::new());
    loop {
        let mut length = 1;
        match (json.as_bytes().get(offset)?, path.last_mut()) {
            (b'"', _) => (string, length) = first_value(&json[offset..])?,
            (b'{', _) => path.push(PathStep::Name(String::new())),
            (b'[', _) => path.push(PathStep::Index(0)),
            (b'}' | b']', _) => drop(path.pop()),
            (b',', Some(PathStep::Index(index))) => *index += 1,
            (b':', Some(PathStep::Name(name))) => {
                *name = std::mem::take(&mut string);
                if is_wanted(&path, offset + 1) {
                    return Some(path);
                }
            }
            _ => {}
        }
        offset += length;
    }
}

/// Returns the value at the start of `json`, and its length in bytes.
pub(super) fn first_value<T: DeserializeOwned>(json: &str) -> Option<(T, usize)> {
    let mut values = serde_json::Deserializer::from_str(json).into_iter();
    Some((values.next()?.ok()?, values.byte_offset()))
}
