//! Finds all fields of a stored text that the program does not know.
//!
//! A plain struct tells the deserializer which fields it skips. For the types that serde reads from its own buffer,
//! the suspects of `dropped.rs` are probed in groups. A field that this misses stays in the text, where the strict
//! load then searches for it.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap, HashSet};

use super::Kept;
use super::locate::{Unknown, locate};
use crate::format::json::comparison::{Comparison, NONSENSE};
use crate::format::json::decode::{Decoder, Failure};
use crate::format::json::denied;
use crate::format::json::dropped::{byte_counts, unwritten};
use crate::format::json::entries::{Entry, ancestry, without};
use crate::format::json::hash::hash_name;
use crate::format::json::marks::is_sealed;
use crate::format::json::shape::{self, Focus};
use crate::format::json::written::{Written, text_of};

/// Each probe decodes the whole state. A known field that is written under another name takes one too.
const MAX_PROBES: usize = 256;

/// Returns the text without its unknown fields, and those fields. None if it has none, or if one has no place in the
/// text that this release writes.
#[cold]
pub(in crate::format::json) fn split(json: &str, decoder: Decoder) -> Option<(String, Kept)> {
    let decoder = decoder.lenient();
    let read = |json: &str| {
        let (mut skipped, mut decoded) = (Vec::new(), None);
        decoder.read_noting(json, &mut skipped, &mut |state| {
            let written = Written::of(state, Focus::default().with_owners(true));
            decoded = written.ok().zip(shape::variants(state));
        })?;
        Ok((skipped, decoded))
    };
    let (json, (skipped, decoded)) = match read(json) {
        Err(Failure::Invalid(..)) => {
            let reduced = denied::remove(json, decoder)?;
            let found = read(&reduced).ok()?;
            (Cow::Owned(reduced), found)
        }
        found => (Cow::Borrowed(json), found.ok()?),
    };
    let (written, variants) = decoded?;
    let comparison = Comparison::new(&json, &written.json, variants, decoder);
    let stored = &comparison.stored;
    let skipped = HashSet::<usize>::from_iter(skipped);
    let is_skipped = |it: &Entry<'_>| it.name.is_some() && skipped.contains(&it.value_span().start);
    let mut unknown = Vec::from_iter(
        stored
            .iter()
            .map(|it| is_skipped(it).then_some(Unknown::Skipped)),
    );
    find_buffered(&json, &comparison, decoder, &mut unknown);
    let found = stored.iter().zip(&unknown).filter(|it| it.1.is_some());
    let spans = Vec::from_iter(found.map(|(entry, _)| entry.span.clone()));
    let root = locate(&json, &comparison, &written, &unknown)?;
    let is_sealed = is_sealed(&json);
    Some((without(&json, spans), Kept { root, is_sealed }))
}

/// Notes the unwritten fields whose values have no effect on the state.
fn find_buffered(
    json: &str,
    comparison: &Comparison<'_>,
    decoder: Decoder,
    unknown: &mut [Option<Unknown>],
) {
    let stored = &comparison.stored;
    let mut siblings = HashMap::<_, u64>::new();
    for entry in stored {
        *siblings.entry(entry.parent).or_default() ^= entry.name.as_deref().map_or(0, hash_name);
    }
    let is_found = |unknown: &[Option<Unknown>], index: usize| {
        std::iter::successors(Some(index), |it| stored[*it].parent).any(|it| unknown[it].is_some())
    };
    // The outer fields come first, because the fields inside an unknown one need no probe.
    let mut groups = BTreeMap::<_, Vec<usize>>::new();
    for (index, tags) in unwritten(comparison).filter(|it| !is_found(unknown, it.0)) {
        let entry = &stored[index];
        let group = (ancestry(stored, entry).count(), &entry.name, tags);
        groups.entry(group).or_default().push(index);
    }
    let expected = byte_counts(comparison.written_text);
    // With a random default, no two loads give the same text.
    let is_steady = || {
        decoder
            .probe(json, text_of)
            .is_some_and(|it| byte_counts(&it) == expected)
    };
    let is_steady = groups.is_empty() || is_steady();
    let has_no_effect = |text: String| match is_steady {
        true => byte_counts(&text) == expected,
        false => !text.contains(NONSENSE),
    };
    let mut probes = 0..MAX_PROBES;
    let mut is_unknown = |group: &[usize]| {
        let probe = || with_nonsense(json, group.iter().map(|index| &stored[*index]));
        probes.next().is_some() && decoder.probe(&probe(), text_of).is_some_and(has_no_effect)
    };
    for mut group in groups.into_values() {
        group.retain(|index| !is_found(unknown, *index));
        if !group.is_empty() && !is_unknown(&group) {
            // One variant of an untagged enum may know the name, and another not.
            let mut forms = BTreeMap::<_, Vec<usize>>::new();
            for index in group {
                forms
                    .entry(siblings[&stored[index].parent])
                    .or_default()
                    .push(index);
            }
            let are_several = forms.len() > 1;
            group = forms
                .into_values()
                .filter(|form| are_several && is_unknown(form))
                .flatten()
                .collect();
        }
        group
            .iter()
            .for_each(|index| unknown[*index] = Some(Unknown::Buffered));
    }
}

/// Replaces the values of fields that are in the order of the text, and not inside one another.
fn with_nonsense<'a>(json: &str, fields: impl Iterator<Item = &'a Entry<'a>>) -> String {
    let (mut text, mut copied) = (String::with_capacity(json.len()), 0);
    for value in fields.map(Entry::value_span) {
        text.extend([&json[copied..value.start], NONSENSE]);
        copied = value.end;
    }
    text + &json[copied..]
}
