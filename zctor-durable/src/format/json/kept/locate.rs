//! Finds the place of each unknown field in the text that this release writes for the same state.
//!
//! That text is mostly the stored one without the unknown fields. But a set may have another order, an alias another
//! name, and a field may have gained its default.

use std::collections::{HashMap, HashSet, VecDeque};

use serde_json::Value;

use super::tree::{Id, Tree};
use super::{Element, Field, Node, Object};
use crate::format::json::comparison::Comparison;
use crate::format::json::entries::without;
use crate::format::json::hash::{hash_name, hash_unordered, hash_value};
use crate::format::json::marks::mark_at;
use crate::format::json::written::Written;

/// The way in which serde has passed over an unknown field.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Unknown {
    Skipped,
    Buffered,
}

/// The unknown fields in an entry, or the entry itself.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Contains {
    Nothing,
    OnlyDefaults,
    Values,
}

struct Locator<'a> {
    json: &'a str,
    stored: Tree<'a>,
    written: Tree<'a>,
    owners: &'a Written,
    /// This and the next field have an item for each stored entry.
    unknown: &'a [Option<Unknown>],
    contains: Vec<Contains>,
}

/// Returns None if there is no unknown field, or if one that is not a default has no place.
pub(super) fn locate(
    json: &str,
    comparison: &Comparison<'_>,
    written: &Written,
    unknown: &[Option<Unknown>],
) -> Option<Node> {
    let stored = &comparison.stored;
    let mut contains = vec![Contains::Nothing; stored.len()];
    // An entry comes before its parts, so this visits the parts first.
    for (index, entry) in stored.iter().enumerate().rev() {
        if unknown[index].is_some() {
            contains[index] = if entry.is_droppable {
                Contains::OnlyDefaults
            } else {
                Contains::Values
            };
        }
        if let Some(parent) = entry
            .parent
            .filter(|parent| contains[*parent] < contains[index])
        {
            contains[parent] = contains[index];
        }
    }
    unknown.iter().find_map(|it| *it)?;
    let locator = Locator {
        json,
        stored: Tree::new(json, stored),
        written: Tree::new(&written.json, &comparison.written),
        owners: written,
        unknown,
        contains,
    };
    locator.node(None, None)
}

impl Locator<'_> {
    fn node(&self, stored: Id, written: Id) -> Option<Node> {
        let first = |value: &str| value.bytes().next();
        match (
            first(self.stored.value(stored))?,
            first(self.written.value(written))?,
        ) {
            (b'{', b'{') => self.object(stored, written).map(Node::Object),
            (b'[', b'[') => self.list(stored, written).map(Node::List),
            _ => None,
        }
    }

    /// Returns the unknown fields inside a known entry. If they have no place in the written text, returns
    /// `Some(None)` if all have their defaults and may be dropped, and None if a value would be lost.
    fn inner(&self, stored: usize, place: Option<usize>) -> Option<Option<Node>> {
        let node = place.and_then(|place| self.node(Some(stored), Some(place)));
        (node.is_some() || self.contains[stored] < Contains::Values).then_some(node)
    }

    fn object(&self, stored: Id, written: Id) -> Option<Object> {
        let (members, places) = (self.stored.parts(stored), self.written.parts(written));
        let by_name =
            HashMap::<_, _>::from_iter(places.iter().map(|it| (self.written.name(*it), *it)));
        let names = HashSet::<_>::from_iter(members.iter().map(|it| self.stored.name(*it)));
        let mut renamed = places.to_vec();
        renamed.retain(|place| !names.contains(self.written.name(*place)));
        let mut object = Object {
            owner: self.owners.owner_closed_at(self.written.closing(written)),
            is_buffered: true,
            fields: Vec::new(),
            inner: Vec::new(),
        };
        for &member in members
            .iter()
            .filter(|it| self.contains[**it] > Contains::Nothing)
        {
            if let Some(unknown) = self.unknown[member] {
                object.is_buffered &= unknown == Unknown::Buffered;
                object.fields.push(self.field(member));
                continue;
            }
            let named = by_name.get(self.stored.name(member)).copied();
            let place = named.or_else(|| self.take_renamed(member, &mut renamed));
            if let Some((node, place)) = self.inner(member, place)?.zip(place) {
                object.is_buffered &= node.is_buffered();
                object
                    .inner
                    .push((self.written.name(place).to_owned(), node));
            }
        }
        Some(object)
    }

    fn field(&self, member: usize) -> Field {
        let entry = &self.stored.entries[member];
        let mark = mark_at(&self.json.as_bytes()[entry.span.end..]);
        Field {
            name: self.stored.name(member).to_owned(),
            text: [&self.json[entry.span.clone()], mark.unwrap_or_default()].concat(),
            is_droppable: entry.is_droppable,
        }
    }

    /// Takes the one written member that has the values of a member which was read through an alias.
    fn take_renamed(&self, member: usize, renamed: &mut Vec<usize>) -> Option<usize> {
        // So many can only be the keys of a map, and comparing each with each would take long.
        const MAX_RENAMED: usize = 64;
        let leaves = leaves(&self.known_text(member));
        let is_same = |at: &usize| self::leaves(self.written.value(Some(renamed[*at]))) == leaves;
        let candidates = (renamed.len() <= MAX_RENAMED).then_some(0..renamed.len())?;
        match Vec::from_iter(candidates.filter(is_same))[..] {
            [only] => Some(renamed.swap_remove(only)),
            _ => None,
        }
    }

    fn list(&self, stored: Id, written: Id) -> Option<Vec<Element>> {
        let (parts, places) = (self.stored.parts(stored), self.written.parts(written));
        if parts.len() != places.len() {
            return None;
        }
        let mut elements = Vec::from_iter(
            places
                .iter()
                .map(|it| Element::of(&self.written.entries[*it], self.owners)),
        );
        let by_value = self.pair_by_value(parts, places, &elements);
        let may_follow_order = by_value.is_none() && !self.has_lookalikes(places, &elements);
        for (at, &part) in parts.iter().enumerate() {
            if self.contains[part] == Contains::Nothing {
                continue;
            }
            // Without the same values, only a list that has kept its order can be followed.
            let in_order = || (may_follow_order && self.resembles(part, places[at])).then_some(at);
            let to = by_value
                .as_ref()
                .map_or_else(in_order, |pairs| Some(pairs[at]));
            if let Some((node, to)) = self.inner(part, to.map(|to| places[to]))?.zip(to) {
                elements[to].kept = Some(node);
            }
        }
        Some(elements)
    }

    /// Returns the written position of each stored element, if both lists have the same values.
    fn pair_by_value(
        &self,
        parts: &[usize],
        places: &[usize],
        elements: &[Element],
    ) -> Option<Vec<usize>> {
        // A stored text does not show which of its lists are sets, so their order counts only where it must.
        let ordered = |text: &str| hash_value(text, |_| false);
        let (mut by_order, mut by_content) = (HashMap::new(), HashMap::new());
        let mut positions = HashMap::<u64, VecDeque<usize>>::new();
        for (at, (place, Element { hash, .. })) in places.iter().zip(elements).enumerate() {
            let text = self.written.value(Some(*place));
            by_order.insert(ordered(text), *hash);
            let only = by_content
                .entry(hash_unordered(text))
                .or_insert(Some(*hash));
            only.take_if(|only| *only != *hash);
            positions.entry(*hash).or_default().push_back(at);
        }
        let mut take = |part| {
            let text = self.known_text(part);
            let only = *by_content.get(&hash_unordered(&text))?;
            let hash = only.or_else(|| by_order.get(&ordered(&text)).copied())?;
            positions.get_mut(&hash)?.pop_front()
        };
        parts.iter().copied().map(&mut take).collect()
    }

    /// Returns true if two different elements have the same leaves, so that a stored one resembles both.
    fn has_lookalikes(&self, places: &[usize], elements: &[Element]) -> bool {
        let mut seen = HashMap::new();
        places.iter().zip(elements).any(|(place, element)| {
            let leaves = leaves(self.written.value(Some(*place)));
            *seen.entry(leaves).or_insert(element.hash) != element.hash
        })
    }

    /// Returns true if one of the two has all values of the other, as with a field that only one of them omits.
    fn resembles(&self, stored: usize, written: usize) -> bool {
        let mut both = [
            leaves(&self.known_text(stored)),
            leaves(self.written.value(Some(written))),
        ];
        both.sort_by_key(Vec::len);
        let mut longer = both[1].iter();
        both[0].iter().all(|leaf| longer.any(|other| other == leaf))
    }

    /// Returns the value of a stored entry without its unknown fields.
    fn known_text(&self, entry: usize) -> String {
        let entries = self.stored.entries;
        let value = entries[entry].value_span();
        let inside =
            (entry + 1..entries.len()).take_while(|it| entries[*it].span.start < value.end);
        let spans = inside
            .filter(|it| self.unknown[*it].is_some())
            .map(|it| &entries[it].span);
        let spans = spans.map(|span| span.start - value.start..span.end - value.start);
        without(entries[entry].value, spans.collect())
    }
}

/// Returns the sorted hashes of all strings, numbers and other leaves, without the names of their fields.
fn leaves(json: &str) -> Vec<u64> {
    let (mut open, mut hashes) = (Vec::from_iter(serde_json::from_str(json)), Vec::new());
    while let Some(value) = open.pop() {
        match value {
            Value::Array(elements) => open.extend(elements),
            Value::Object(members) => open.extend(members.into_iter().map(|it| it.1)),
            leaf => hashes.push(hash_name(&leaf.to_string())),
        }
    }
    hashes.sort_unstable();
    hashes
}
