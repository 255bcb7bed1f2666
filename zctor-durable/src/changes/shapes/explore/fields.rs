//! The facts about a struct's fields that one value does not show: aliases, omitted fields and defaults.

use std::collections::{BTreeMap, BTreeSet};

use super::place::{Place, UNKNOWN, entry, error_of, expected, name_after, next_field, offered};
use super::search::Hints;
use crate::changes::shapes::data::Data;
use crate::changes::shapes::section::{Part, UNSEEN, VARIES, escape};
use crate::changes::shapes::steady::{ROUNDS, may_follow_clock, steady};

/// serde's buffer for tagged enums takes a position only if MessagePack has it as one byte.
const NO_POSITION: i128 = 255;

/// Returns the aliases of each field of the struct that has written `base`.
pub(super) fn find(
    place: Place<'_>,
    base: &Data,
    hints: &Hints<'_>,
) -> BTreeMap<String, BTreeSet<String>> {
    let mut fields = BTreeMap::from_iter(
        base.names()
            .into_iter()
            .map(|name| (name.to_owned(), BTreeSet::new())),
    );
    let mut keys = allowed(place, base).unwrap_or_else(|| {
        let names = Vec::from_iter(
            hints
                .names
                .iter()
                .map(|name| Data::text(name))
                .filter(|name| base.get(name).is_none()),
        );
        refused_twice(place, base, &names)
    });
    keys.retain(|key| base.get(key).is_none());
    // serde takes a field's position for its name, except beside `flatten`.
    let positions = (0..NO_POSITION).map(Data::Integer);
    let beyond = error_of(place, &base.plus(&Data::Integer(NO_POSITION), &Data::Null));
    if beyond.is_empty() {
        keys.extend(refused_twice(place, base, &Vec::from_iter(positions)));
    }
    for key in keys {
        let field = next_field(place, base, &key);
        // An adjacently tagged unit variant accepts a content, but has none.
        let Some(value) = hints
            .find_or_null(&field)
            .filter(|_| !expected(&field).starts_with("unit variant"))
        else {
            continue;
        };
        let error = error_of(place, &base.plus(&key, &value).plus(&key, &value));
        if let Some(name) = name_after(&error, "duplicate field") {
            let alias = key.as_text().filter(|key| *key != name);
            fields
                .entry(name.to_owned())
                .or_default()
                .extend(alias.map(escape));
        }
    }
    fields
}

/// Returns the names that a struct with `deny_unknown_fields` accepts.
pub(super) fn allowed(place: Place<'_>, base: &Data) -> Option<Vec<Data>> {
    offered(
        &error_of(place, &base.plus(&Data::text(UNKNOWN), &Data::Null)),
        "unknown field",
    )
}

/// Returns the keys that cannot be given twice. An unknown key can, because it is skipped.
fn refused_twice(place: Place<'_>, base: &Data, keys: &[Data]) -> Vec<Data> {
    let twice = keys.iter().chain(keys).map(|key| (key.clone(), Data::Null));
    if place(&Data::Map(
        base.entries().iter().cloned().chain(twice).collect(),
    ))
    .is_ok()
    {
        return Vec::new();
    }
    if keys.len() <= 1 {
        return keys.to_vec();
    }
    let (front, back) = keys.split_at(keys.len() / 2);
    [
        refused_twice(place, base, front),
        refused_twice(place, base, back),
    ]
    .concat()
}

/// Returns true if a struct that has fields ignores their positions, as one with `flatten` does.
pub(super) fn is_flattened(place: Place<'_>, base: &Data) -> bool {
    refused_twice(place, base, &[Data::Integer(0)]).is_empty() || collects_unknown(place, base)
}

/// Returns true if unknown fields become the entries of a map.
pub(super) fn collects_unknown(place: Place<'_>, base: &Data) -> bool {
    match entry(place, base, &Data::text(UNKNOWN))(&Data::Null) {
        Ok(echo) => echo.is_some(),
        Err(error) => error.contains("invalid type"),
    }
}

/// Notes what the field `name` is when it is absent, and whether it can be.
pub(super) fn note_default(
    place: Place<'_>,
    base: &Data,
    name: &Data,
    samples: &[Data],
    part: &mut Part,
) {
    let field = entry(place, base, name);
    let is_omitted = |value: &Data| field(value) == Ok(None);
    let empty = [
        Data::Null,
        Data::text(""),
        Data::EMPTY_MAP,
        Data::EMPTY_LIST,
    ];
    let omitted = empty.iter().chain(samples).find(|value| is_omitted(value));
    part.is_omitted = omitted.is_some();
    if !samples.is_empty() && samples.iter().all(is_omitted) {
        part.kind = format!("{} that is never written", part.kind);
    }
    let absent = base.without(name);
    if place(&absent).is_err() {
        return;
    }
    let default = || place(&absent).ok()??.get(name).cloned();
    part.default = Some(if default().is_some() {
        let value = steady(&default).or_else(|| steady(&|| default().map(Data::sorted)));
        // A state does not mark a default whose text differs each time.
        let first = default();
        let is_ordered = (1..ROUNDS).all(|_| default() == first);
        // A default that looks like the present time may still be a constant, whose change the file of shapes would
        // not show. So it is marked as unchecked. A random default is unlikely to look like the time in all rounds.
        part.is_unchecked |= (0..ROUNDS).all(|_| default().is_some_and(|it| may_follow_clock(&it)));
        match value {
            Some(value) if is_ordered => value.to_string(),
            Some(value) => format!("{value} in any order"),
            None => VARIES.to_owned(),
        }
    } else {
        part.is_omitted = true;
        part.omits_default = true;
        let value = omitted
            .cloned()
            .or_else(|| (1..=1_000).map(Data::Integer).find(is_omitted));
        part.is_unchecked |= value.is_none();
        value.map_or(UNSEEN.to_owned(), |value| value.to_string())
    });
}

/// Notes an optional struct that is omitted even if it is `Some`. A field that is kept in it would have no place.
pub(super) fn note_omitted_some(field: Place<'_>, samples: &[Data], part: &mut Part) {
    if part.is_optional && part.omits_default && part.kind == "struct" {
        let is_omitted = |value: &Data| *value != Data::Null && field(value) == Ok(None);
        part.is_unchecked |= is_omitted(&Data::EMPTY_MAP) || samples.iter().any(is_omitted);
    }
}

/// Notes a default that code computes, for example from other fields. No release may drop such a field.
pub(super) fn note_computed(place: Place<'_>, samples: &[Data], name: &Data, part: &mut Part) {
    let (Some(default), Some(first)) = (&mut part.default, samples.first()) else {
        return;
    };
    let default_in = |sample: &Data| {
        Some(
            place(&sample.without(name))
                .ok()??
                .get(name)?
                .clone()
                .sorted(),
        )
    };
    let replaces_null = matches!(entry(place, first, name)(&Data::Null), Ok(Some(echo)) if echo != Data::Null)
        && part.kind != "unit struct";
    if default != VARIES
        && (replaces_null
            || samples
                .iter()
                .any(|sample| default_in(sample) != default_in(first)))
    {
        *default = format!("computed, such as {default}");
    }
}
