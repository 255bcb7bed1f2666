//! The parts of a JSON text, with their offsets. A `serde_json::Value` would round a `u128`.

use std::borrow::Cow;
use std::ops::Range;

use serde::de::{DeserializeOwned, IgnoredAny};

use super::hash::{hash_name, join};
use super::marks;
use super::path::PathStep;

/// A member of an object, an element of a list, or a whole text that is a string.
#[derive(Default)]
pub(super) struct Entry<'a> {
    /// None in a list.
    pub(super) name: Option<Cow<'a, str>>,
    /// The position among its siblings.
    pub(super) index: usize,
    pub(super) parent: Option<usize>,
    /// A hash of the names of its path. Indexes identify nothing, since a set changes its order.
    pub(super) place: u64,
    /// From the start of the name to the end of the value.
    pub(super) span: Range<usize>,
    pub(super) value: &'a str,
    pub(super) is_droppable: bool,
}

impl Entry<'_> {
    pub(super) fn value_span(&self) -> Range<usize> {
        self.span.end - self.value.len()..self.span.end
    }

    /// Returns the value without its quotes, if it is a string. Escapes stay.
    pub(super) fn string(&self) -> Option<&str> {
        self.value.strip_prefix('"')?.strip_suffix('"')
    }
}

/// Returns the entries of a text in its order, or none if it is not JSON. Numbers in lists are left out,
/// because a blob has millions.
pub(super) fn entries(json: &str) -> Vec<Entry<'_>> {
    let is_valid = serde_json::from_str::<IgnoredAny>(json).is_ok();
    is_valid.then(|| scan(json)).flatten().unwrap_or_default()
}

/// A list or an object whose end is still ahead.
struct Open {
    entry: Option<usize>,
    start: usize,
    length: usize,
}

fn scan(json: &str) -> Option<Vec<Entry<'_>>> {
    let bytes = json.as_bytes();
    let skip_gap = |offset: usize| {
        let is_token = |byte: &u8| !byte.is_ascii_whitespace() && !b",:".contains(byte);
        Some(offset + bytes[offset..].iter().position(is_token)?)
    };
    let mut entries = Vec::<Entry<'_>>::new();
    let mut open = Vec::<Open>::new();
    let mut offset = 0;
    while let Some(mut start) = skip_gap(offset) {
        let mut entry = None;
        if matches!(bytes[start], b'}' | b']') {
            offset = start + 1;
            Open { entry, start, .. } = open.pop()?;
        } else {
            if let Some(parent) = open.last_mut() {
                let span = start..start;
                let mut place = parent.entry.map_or(0, |parent| entries[parent].place);
                let mut name = None;
                if bytes[parent.start] == b'{' {
                    let end = start + first_value::<IgnoredAny>(&json[start..])?.1;
                    place = join(place, hash_name(name.insert(unquoted(&json[start..end]))));
                    start = skip_gap(end)?;
                }
                if name.is_some() || !matches!(bytes[start], b'-' | b'0'..=b'9') {
                    entry = Some(entries.len());
                    entries.push(Entry {
                        name,
                        index: parent.length,
                        parent: parent.entry,
                        place,
                        span,
                        value: "",
                        is_droppable: false,
                    });
                }
                parent.length += 1;
            } else if bytes[start] == b'"' {
                entry = Some(0);
                entries.push(Entry {
                    span: start..start,
                    ..Entry::default()
                });
            }
            if matches!(bytes[start], b'{' | b'[') {
                open.push(Open {
                    entry,
                    start,
                    length: 0,
                });
                offset = start + 1;
                continue;
            }
            offset = start + first_value::<IgnoredAny>(&json[start..])?.1;
        }
        if let Some(entry) = entry.map(|entry| &mut entries[entry]) {
            entry.span.end = offset;
            entry.value = &json[start..offset];
            entry.is_droppable =
                entry.name.is_some() && marks::allows_drop(&bytes[start..], offset - start);
        }
    }
    Some(entries)
}

fn unquoted(string: &str) -> Cow<'_, str> {
    if string.contains('\\')
        && let Ok(decoded) = serde_json::from_str(string)
    {
        return Cow::Owned(decoded);
    }
    Cow::Borrowed(&string[1..string.len() - 1])
}

/// Returns an entry and then the entries around it, up to the outermost.
pub(super) fn ancestry<'e, 'a>(
    entries: &'e [Entry<'a>],
    entry: &'e Entry<'a>,
) -> impl Iterator<Item = &'e Entry<'a>> {
    std::iter::successors(Some(entry), |entry| Some(&entries[entry.parent?]))
}

pub(super) fn path_of(entries: &[Entry<'_>], entry: &Entry<'_>) -> Vec<PathStep> {
    let inner = ancestry(entries, entry).filter(|entry| entry.span.start > 0);
    let mut path = Vec::from_iter(inner.map(|entry| match &entry.name {
        Some(name) => PathStep::Name(name.to_string()),
        None => PathStep::Index(entry.index),
    }));
    path.reverse();
    path
}

/// Removes entries with their marks and commas. The spans may be nested, and in any order.
pub(super) fn without(json: &str, mut spans: Vec<Range<usize>>) -> String {
    spans.sort_by_key(|span| span.start);
    let mut text = String::with_capacity(json.len());
    let mut copied = 0;
    for span in spans {
        if span.start < copied {
            continue;
        }
        text.push_str(&json[copied..span.start]);
        let mut rest = json[span.end..].trim_ascii_start();
        if let Some(after_comma) = rest.strip_prefix(',') {
            rest = after_comma;
        } else if let Some(before_comma) = text.trim_ascii_end().strip_suffix(',') {
            text.truncate(before_comma.len());
        }
        copied = json.len() - rest.len();
    }
    text + &json[copied..]
}

pub(super) fn replace(json: &str, span: Range<usize>, text: &str) -> String {
    [&json[..span.start], text, &json[span.end..]].concat()
}

/// Returns the value at the start of `json`, and its length in bytes.
pub(super) fn first_value<T: DeserializeOwned>(json: &str) -> Option<(T, usize)> {
    let mut values = serde_json::Deserializer::from_str(json).into_iter();
    Some((values.next()?.ok()?, values.byte_offset()))
}
