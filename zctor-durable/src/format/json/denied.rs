//! Removes the droppable fields that a type with `#[serde(deny_unknown_fields)]` refuses.
//!
//! serde names such a field, but not its position inside a tagged enum. So fields of that name are removed
//! by groups, until the error changes. An untagged enum names nothing, so the last resort is to remove all
//! droppable fields.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;

use super::decode::{Decoder, Failure};
use super::entries::{Entry, ancestry, entries, without};
use super::hash::{hash_name, join};
use super::marks::unmarked;
use super::written::text_of;

const MAX_PROBES: usize = 64;

/// Returns a text that loads, and that lacks only droppable fields of `json`.
#[cold]
pub(super) fn remove(json: &str, decoder: Decoder) -> Option<String> {
    let stored = entries(json);
    let droppable = Vec::from_iter(stored.iter().filter(|entry| entry.is_droppable));
    if droppable.is_empty() {
        return None;
    }
    let removed = find_named(json, &stored, decoder).unwrap_or(droppable);
    let reduced = without(json, spans(&removed));
    let written = decoder.probe(&reduced, text_of)?;
    // This release may know a removed field, and have another default for it.
    let places = HashSet::<u64>::from_iter(removed.iter().map(|entry| entry.place));
    let is_affected = |entry: &&Entry<'_>| entry.name.is_some() && places.contains(&entry.place);
    let mut counts = HashMap::<_, usize>::new();
    for entry in stored.iter().filter(is_affected) {
        *counts
            .entry((entry.place, unmarked(entry.value)))
            .or_default() += 1;
    }
    for entry in entries(&written).iter().filter(is_affected) {
        let count = counts.get_mut(&(entry.place, entry.value.into()))?;
        *count = count.checked_sub(1)?;
    }
    Some(reduced)
}

fn spans(fields: &[&Entry<'_>]) -> Vec<Range<usize>> {
    fields.iter().map(|entry| entry.span.clone()).collect()
}

fn find_named<'a>(
    json: &str,
    stored: &'a [Entry<'a>],
    decoder: Decoder,
) -> Option<Vec<&'a Entry<'a>>> {
    let error_without =
        |fields: &[&Entry<'_>]| match decoder.read(&without(json, spans(fields)), &mut |_| {}) {
            Err(Failure::Invalid(path, error)) => {
                Some(format!("{path:?}: {}", error.split(" at line ").next()?))
            }
            _ => None,
        };
    let groups = groups(stored);
    let mut removed = Vec::new();
    let mut error = error_without(&removed);
    let mut probes = 0..MAX_PROBES;
    while let Some(before) = error {
        let name = before.split_once("unknown field `")?.1.split('`').next()?;
        let missing = format!("missing field `{name}`");
        let named = groups.iter().filter(|((it, _), _)| *it == name);
        (removed, error) = named.zip(&mut probes).find_map(|((_, group), _)| {
            let together = [removed.as_slice(), group].concat();
            let after = error_without(&together);
            let has_helped = after
                .as_ref()
                .is_none_or(|it| *it != before && !it.contains(&missing));
            has_helped.then_some((together, after))
        })?;
    }
    Some(removed)
}

/// Groups the droppable fields by their name, their depth, and the names of their siblings.
fn groups<'a>(stored: &'a [Entry<'a>]) -> BTreeMap<(&'a str, u64), Vec<&'a Entry<'a>>> {
    let mut objects = HashMap::new();
    for entry in stored {
        let names = objects.entry(entry.parent).or_insert(0);
        *names ^= entry.name.as_deref().map_or(0, hash_name);
    }
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for entry in stored.iter().filter(|entry| entry.is_droppable) {
        let depth = ancestry(stored, entry).count() as u64;
        let name = entry.name.as_deref().unwrap_or_default();
        groups
            .entry((name, join(depth, objects[&entry.parent])))
            .or_default()
            .push(entry);
    }
    groups
}
