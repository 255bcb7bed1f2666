//! Finds unknown variants that `#[serde(other)]` or a lenient `Deserialize` has replaced.
//!
//! A stored name that is missing when the state is written again is a suspect. It may be an alias, so the
//! state is decoded again with a made-up name, and the name is unknown only if both give the same result.
//!
//! The replacement must be a variant or `None`. A program cannot have written such a state itself, because
//! its shape would have changed. A string that becomes another string or a number may be normalized on
//! purpose, so that is accepted.

use std::collections::{HashMap, HashSet};

use super::comparison::{Comparison, MAX_PROBES, NONSENSE};
use super::entries::{Entry, entries, path_of};
use super::hash::{hash_name, join};
use super::path::PathStep;

const MADE_UP: &str = r#""Zq7x""#;
/// The other form of a unit variant, which a string does not accept.
const MADE_UP_VARIANT: &str = r#"{"Zq7x":null}"#;
/// One alias can be under each key of a map.
const MAX_PROBES_OF_A_NAME: usize = 4;

/// Returns the path of a stored variant that the state has lost.
pub(super) fn find(comparison: &Comparison<'_>) -> Option<Vec<PathStep>> {
    let entry = find_value(comparison).or_else(|| find_key(comparison))?;
    Some(path_of(&comparison.stored, entry))
}

fn find_value<'a>(comparison: &'a Comparison<'a>) -> Option<&'a Entry<'a>> {
    let Comparison {
        stored,
        written,
        variants,
        ..
    } = comparison;
    let mut kept = HashSet::new();
    let mut fallbacks = HashSet::new();
    let mut nulls = HashSet::new();
    let mut texts = HashSet::new();
    for entry in written {
        if let Some(name) = name_in(entry) {
            kept.insert((entry.place, spelling(name)));
        }
        let places = match entry.string() {
            Some(name) if variants.contains_key(name) => &mut fallbacks,
            Some(_) => &mut texts,
            None if entry.value == "null" => &mut nulls,
            None => continue,
        };
        places.insert(entry.place);
    }
    // In a list, one element's text may be normalized while another element has `None`.
    fallbacks.extend(nulls.difference(&texts));
    let mut probed = HashMap::<&str, HashSet<u64>>::new();
    let mut suspects = Vec::from_iter(stored.iter().filter(|entry| {
        let is_lost = |name| !kept.contains(&(entry.place, spelling(name)));
        let is_written = comparison.written_places.contains(&entry.place);
        let is_suspect = name_in(entry)
            .is_some_and(|name| is_lost(name) && (is_written || !variants.contains_key(name)))
            && (fallbacks.contains(&entry.place) || !is_written)
            && !comparison.is_rightly_dropped(entry);
        is_suspect && {
            let places = probed.entry(entry.value).or_default();
            places.len() < MAX_PROBES_OF_A_NAME && places.insert(entry.place)
        }
    }));
    suspects.sort_by_key(|entry| !comparison.written_places.contains(&entry.place));
    suspects.into_iter().take(MAX_PROBES).find(|entry| {
        let rewrite = |text| comparison.rewrite(entry.value_span(), text);
        if comparison.written_places.contains(&entry.place) {
            return rewrite(MADE_UP).is_some_and(|it| is_unchanged(comparison, &it));
        }
        // The field has another name now, or its fallback is not written.
        rewrite(MADE_UP_VARIANT).is_some_and(|it| is_unchanged(comparison, &it))
            && rewrite(NONSENSE).is_none()
    })
}

/// Searches the maps whose keys are variants, and variants like `{"Paid":null}`.
fn find_key<'a>(comparison: &'a Comparison<'a>) -> Option<&'a Entry<'a>> {
    let Comparison {
        stored,
        written,
        variants,
        ..
    } = comparison;
    let is_variant = |entry: &Entry<'_>| {
        entry
            .name
            .as_deref()
            .is_some_and(|it| variants.contains_key(it))
    };
    let map_of = |all: &[Entry<'_>], entry: &Entry<'_>| entry.parent.map(|it| all[it].place);
    let keys = written.iter().filter(|entry| is_variant(entry));
    let mut maps = HashSet::<_>::from_iter(keys.map(|entry| map_of(written, entry)));
    let units = written
        .iter()
        .filter(|entry| entry.string().is_some_and(|it| variants.contains_key(it)));
    maps.extend(units.map(|entry| Some(entry.place)));
    let mut probed = HashSet::new();
    let suspects = stored.iter().filter(|entry| {
        entry.name.is_some()
            && !(is_variant(entry) && entry.value == "null")
            && maps.contains(&map_of(stored, entry))
            && !comparison.written_places.contains(&entry.place)
            && probed.insert(&entry.name)
    });
    suspects.take(MAX_PROBES).find(|entry| {
        let rewrite = |value| comparison.rewrite(entry.span.clone(), &format!("{MADE_UP}:{value}"));
        // A struct would ignore the made-up key with any value.
        rewrite(entry.value).is_some_and(|it| is_unchanged(comparison, &it))
            && rewrite(NONSENSE).is_none()
    })
}

/// Returns the value, if it could be the name of a variant.
fn name_in<'a>(entry: &'a Entry<'_>) -> Option<&'a str> {
    entry
        .string()
        .filter(|it| it.len() <= 128 && it.contains(char::is_alphanumeric))
}

/// A `Deserialize` may accept other spellings of its fallback.
fn spelling(name: &str) -> String {
    name.trim().to_lowercase()
}

/// Returns true if `rewritten` is the state again. Places that the stored text lacks are compared only by
/// their variants, because their defaults may be random.
fn is_unchanged(comparison: &Comparison<'_>, rewritten: &str) -> bool {
    let stored = HashSet::<u64>::from_iter(comparison.stored.iter().map(|entry| entry.place));
    let hash = |entry: &Entry<'_>| {
        let is_variant = entry
            .string()
            .is_some_and(|it| comparison.variants.contains_key(it));
        let is_leaf = !entry.value.starts_with(['[', '{']);
        let is_compared = is_variant || is_leaf && stored.contains(&entry.place);
        join(
            entry.place,
            if is_compared {
                hash_name(entry.value)
            } else {
                0
            },
        )
    };
    let digest = |all: &[Entry<'_>]| all.iter().map(hash).fold(0, u64::wrapping_add);
    digest(&entries(rewritten)) == digest(&comparison.written)
}
