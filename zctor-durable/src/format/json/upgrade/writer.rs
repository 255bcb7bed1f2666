//! Writes the result of an upgrade function with the stored text of the parts that it has kept.
//!
//! Each part of the result is matched with its *origin*, the stored part that it was made from. An
//! unchanged part is copied from the stored text, and a changed object gets the order of its origin.
//! Only the contents show where a part came from, so objects that differ in nothing but their order
//! can get each other's order if the function moves them.

use std::cell::{OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use serde_json::{Map, Value};

use super::tokens::Tokens;
use super::tree::{JsonContent, JsonNode};

/// A stored part, and the value that the function got for it.
#[derive(Clone, Copy)]
struct Origin<'a> {
    node: &'a JsonNode<'a>,
    value: &'a Value,
}

/// The stored lists and objects, in which the origins of moved parts are looked up.
#[derive(Default)]
struct Index<'a> {
    by_value: HashMap<&'a Value, Origin<'a>>,
    by_keys: HashMap<Vec<&'a String>, Origin<'a>>,
    /// The first object with this key, and the number of such objects.
    by_key: HashMap<&'a str, (Origin<'a>, usize)>,
}

/// The parts of a stored list or object.
#[derive(Default)]
struct Parts<'a> {
    /// The elements of a list, or the values of `members`.
    old: Vec<Origin<'a>>,
    members: Vec<Member<'a>>,
    /// The indexes in `old` of each value.
    slots: HashMap<&'a Value, Vec<usize>>,
}

struct Writer<'a> {
    root: Origin<'a>,
    tokens: &'a Tokens<'a>,
    index: OnceCell<Index<'a>>,
    /// One large origin can serve many small values, which must not each take time for all of it.
    parts: RefCell<HashMap<*const JsonNode<'a>, Rc<Parts<'a>>>>,
    /// The feature `preserve_order` is on, so the function has decided the order.
    is_ordered: bool,
}

pub(super) fn write(
    root: &JsonNode<'_>,
    before: &Value,
    after: &Value,
    tokens: &Tokens<'_>,
) -> String {
    let sample = Map::from_iter(["b", "a"].map(|key| (key.to_owned(), Value::Null)));
    let writer = Writer {
        root: Origin {
            node: root,
            value: before,
        },
        tokens,
        index: OnceCell::new(),
        parts: RefCell::default(),
        is_ordered: !sample.keys().is_sorted(),
    };
    let mut out = String::with_capacity(root.text.len());
    writer.value(after, Some(writer.root), &mut out);
    out
}

impl<'a> Writer<'a> {
    fn value(&self, value: &Value, origin: Option<Origin<'a>>, out: &mut String) {
        let unchanged = |origin: &Origin<'_>| is_same(origin.value, value);
        let origin = origin
            .filter(unchanged)
            .or_else(|| self.find_equal(value))
            .or_else(|| origin.filter(|origin| is_related(origin.value, value)))
            .or_else(|| self.guess(value))
            .or(origin);
        if let Some(origin) = origin.filter(unchanged) {
            return out.push_str(origin.node.text);
        }
        match value {
            Value::Array(list) => self.list(list, origin, out),
            Value::Object(map) => self.object(map, origin, out),
            _ => out.push_str(
                &self
                    .tokens
                    .restore(value)
                    .unwrap_or_else(|| value.to_string()),
            ),
        }
    }

    fn index(&self) -> &Index<'a> {
        self.index.get_or_init(|| {
            let mut index = Index::default();
            index.add(self.root);
            index
        })
    }

    fn find_equal(&self, value: &Value) -> Option<Origin<'a>> {
        if !value.is_array() && !value.is_object() {
            return None;
        }
        self.index().by_value.get(value).copied()
    }

    /// Returns an object with the same keys, or else one with the rarest of the keys.
    fn guess(&self, value: &Value) -> Option<Origin<'a>> {
        let (map, index) = (value.as_object()?, self.index());
        let sharing = map.keys().filter_map(|key| index.by_key.get(&**key));
        let rarest = || Some(sharing.min_by_key(|(_, count)| count)?.0);
        index
            .by_keys
            .get(&sorted_keys(map))
            .copied()
            .or_else(rarest)
    }

    fn parts(&self, origin: Option<Origin<'a>>) -> Rc<Parts<'a>> {
        let Some(origin) = origin else {
            return Rc::default();
        };
        let mut all = self.parts.borrow_mut();
        let parts = all.entry(std::ptr::from_ref(origin.node));
        Rc::clone(parts.or_insert_with(|| Rc::new(Parts::of(origin))))
    }

    fn list(&self, list: &[Value], origin: Option<Origin<'a>>, out: &mut String) {
        let parts = self.parts(origin.filter(|origin| origin.value.is_array()));
        let old = &parts.old;
        let slot = |index| (old.len() == list.len()).then_some(index);
        let new = Vec::from_iter(
            list.iter()
                .enumerate()
                .map(|(index, value)| (slot(index), value)),
        );
        out.push('[');
        for (index, (value, found)) in list.iter().zip(parts.pair(&new)).enumerate() {
            out.push_str(if index == 0 { "" } else { "," });
            self.value(value, found.map(|found| old[found]), out);
        }
        out.push(']');
    }

    fn object(&self, map: &Map<String, Value>, origin: Option<Origin<'a>>, out: &mut String) {
        let parts = self.parts(origin.filter(|origin| origin.value.is_object()));
        let members = &parts.members;
        let slot = |key: &str| members.binary_search_by_key(&key, |member| member.key).ok();
        let new = Vec::from_iter(map.iter().map(|(key, value)| (slot(key), value)));
        let mut entries = Vec::new();
        for (index, ((key, value), found)) in map.iter().zip(parts.pair(&new)).enumerate() {
            let stored = slot(key).or(found).map(|slot| members[slot].position);
            // serde reads an adjacently tagged enum in full only if the tag is before the content.
            let is_tag = map.len() == 2 && value.is_string() && !map.values().all(Value::is_string);
            // `None` is sorted before all positions.
            let position = match stored {
                _ if self.is_ordered => Some(index),
                Some(position) => Some(position),
                None if is_tag => None,
                None => Some(usize::MAX),
            };
            let found = found.map(|found| &members[found]);
            let mut text = String::new();
            self.value(value, found.map(|member| member.origin), &mut text);
            if let Some(member) = found.filter(|member| is_same(member.origin.value, value)) {
                for (stored, hidden) in &member.hidden {
                    let position = if self.is_ordered {
                        Some(index)
                    } else {
                        position.min(Some(*stored))
                    };
                    entries.push((position, key, (*hidden).to_owned()));
                }
            }
            entries.push((position, key, text));
        }
        entries.sort_by_key(|(position, ..)| *position);
        out.push('{');
        for (index, (_, key, text)) in entries.iter().enumerate() {
            out.push_str(if index == 0 { "" } else { "," });
            out.extend([&Value::from(key.as_str()).to_string(), ":", text]);
        }
        out.push('}');
    }
}

impl<'a> Parts<'a> {
    fn of(origin: Origin<'a>) -> Parts<'a> {
        let (mut old, members) = (origin.elements(), origin.members());
        old.extend(members.iter().map(|member| member.origin));
        let mut slots = HashMap::<_, Vec<_>>::new();
        for (slot, origin) in old.iter().enumerate() {
            slots.entry(origin.value).or_default().push(slot);
        }
        Parts {
            old,
            members,
            slots,
        }
    }

    /// Returns the index in `old` of each new value's origin. A new value comes with its *slot*, the
    /// index of the old one that had its key or position. An equal value is preferred to the slot.
    fn pair(&self, new: &[(Option<usize>, &Value)]) -> Vec<Option<usize>> {
        let kept = |(slot, value): &(Option<usize>, &Value)| {
            slot.filter(|slot| self.old[*slot].value == *value)
        };
        let mut found = Vec::from_iter(new.iter().map(kept));
        let taken: HashSet<usize> = found.iter().flatten().copied().collect();
        let mut rest = HashMap::new();
        let mut take_equal = |value: &Value| {
            let slots = self.slots.get(value)?;
            let rest = rest
                .entry(slots[0])
                .or_insert_with(|| slots.iter().copied());
            rest.find(|slot| !taken.contains(slot))
        };
        for (found, (slot, value)) in found.iter_mut().zip(new) {
            *found = found.or_else(|| take_equal(value)).or(*slot);
        }
        found
    }
}

/// A key of a stored object.
struct Member<'a> {
    key: &'a str,
    position: usize,
    origin: Origin<'a>,
    /// The position and text of each earlier value of the same key.
    hidden: Vec<(usize, &'a str)>,
}

impl<'a> Origin<'a> {
    fn elements(self) -> Vec<Origin<'a>> {
        let (JsonContent::List(nodes), Value::Array(values)) = (&self.node.content, self.value)
        else {
            return Vec::new();
        };
        nodes
            .iter()
            .zip(values)
            .map(|(node, value)| Origin { node, value })
            .collect()
    }

    /// Returns the members, sorted by key.
    fn members(self) -> Vec<Member<'a>> {
        let (mut members, mut hidden) = (Vec::new(), HashMap::<_, Vec<_>>::new());
        for (position, entry) in self.node.entries().iter().enumerate() {
            let (key, node) = (&*entry.key, &entry.node);
            if entry.is_hidden {
                hidden.entry(key).or_default().push((position, node.text));
                continue;
            }
            members.push(Member {
                key,
                position,
                origin: Origin {
                    node,
                    value: &self.value[key],
                },
                hidden: hidden.remove(key).unwrap_or_default(),
            });
        }
        members.sort_by_key(|member| member.key);
        members
    }
}

impl<'a> Index<'a> {
    fn add(&mut self, origin: Origin<'a>) {
        match origin.value {
            Value::Array(_) => origin
                .elements()
                .into_iter()
                .for_each(|element| self.add(element)),
            Value::Object(map) => {
                self.by_keys.entry(sorted_keys(map)).or_insert(origin);
                for member in origin.members() {
                    self.by_key.entry(member.key).or_insert((origin, 0)).1 += 1;
                    self.add(member.origin);
                }
            }
            _ => return,
        }
        self.by_value.entry(origin.value).or_insert(origin);
    }
}

fn sorted_keys(map: &Map<String, Value>) -> Vec<&String> {
    let mut keys = Vec::from_iter(map.keys());
    keys.sort();
    keys
}

/// Returns true if `new` may be an edited `old`, and not something that has replaced it.
fn is_related(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Array(_), Value::Array(_)) => true,
        (Value::Object(old), Value::Object(new)) => new.keys().any(|key| old.contains_key(key)),
        _ => false,
    }
}

/// Like `==`, but notices the sign of a zero, and with the feature `preserve_order` the order.
fn is_same(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Array(old), Value::Array(new)) => {
            old.len() == new.len() && old.iter().zip(new).all(|(old, new)| is_same(old, new))
        }
        (Value::Object(old), Value::Object(new)) => {
            let mut values = old.values().zip(new.values());
            old.keys().eq(new.keys()) && values.all(|(old, new)| is_same(old, new))
        }
        _ => old == new && old.as_f64().map(f64::to_bits) == new.as_f64().map(f64::to_bits),
    }
}
