//! Learns the defaults of a struct's fields: removes each field, decodes, and encodes again.
//!
//! A struct is probed once on each thread, in the first message that has it.

use std::any::TypeId;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use zctor_codec::TypeNames;

use super::items::{Item, NIL, big_endian, hash, read_item};
use super::tree::{Detail, Edit, Frame, Kind, ROOT, Rewrite, Tree};
use crate::format::json::looks_like_now;

/// The most structs in the cache. Only `skip_serializing_if` gives a program that many.
const CAPACITY: usize = 16_384;

/// The further probes in which a default must come out the same.
const REPETITIONS: usize = 11;

/// The most fields of one struct that are probed.
const MAX_FIELDS: usize = 256;

/// For each field, the fingerprint of its default if that is a constant.
pub(super) type Defaults = Rc<[Option<u64>]>;

thread_local! {
    static LEARNED: RefCell<BTreeMap<(u64, TypeId), Defaults>> = const { RefCell::new(BTreeMap::new()) };
}

/// Empties this thread's cache. What a probe learns can depend on the rest of its message, for example through
/// `try_from`, so a simulation must not inherit it from the seed before.
pub(crate) fn forget_defaults() {
    let _ = LEARNED.try_with(RefCell::take);
}

/// The type from which a message or a reply was encoded.
pub(crate) struct Source<'a> {
    pub(crate) frame: Frame,
    pub(crate) type_id: TypeId,
    /// The record of that encoding.
    pub(crate) names: &'a TypeNames,
    pub(crate) rewrite: Rewrite<'a>,
}

impl Source<'_> {
    /// Returns the children of a node that are fields. The entries of a map are not.
    pub(super) fn fields(&self, tree: &Tree<'_>, at: usize) -> impl Iterator<Item = usize> {
        let is_struct = self.struct_name(tree, at).is_some();
        tree.children(at).filter(move |&child| {
            let child = &tree.nodes[child];
            child.is_named && (is_struct || self.names.is_literal(child.key))
        })
    }

    fn struct_name(&self, tree: &Tree<'_>, at: usize) -> Option<&'static str> {
        match tree.nodes[at].kind {
            // A `Serialize` that calls the codec itself records more maps than the bytes have.
            Kind::Map(_) if tree.maps != self.names.maps.len() => Some(""),
            Kind::Map(number) => self.names.maps[number as usize],
            Kind::Root => Some(""),
            _ => None,
        }
    }

    /// Returns a hash that is the same for structs of one type and variant, whatever their data.
    pub(super) fn shape(&self, tree: &Tree<'_>, at: usize) -> u64 {
        let name = self.struct_name(tree, at).unwrap_or_default();
        let mut shape = hash(hash(0, tree.nodes[ROOT].bytes), name.as_bytes());
        // Two types may have one name. A whole path would give a recursive type endless shapes.
        let mut holders = tree.upwards(at).map(|it| &tree.nodes[it]);
        let holder = holders.find(|it| {
            self.struct_name(tree, it.parent).is_some() || self.names.is_literal(it.key)
        });
        shape = hash(shape, holder.map_or(&[], |it| it.key));
        for field in self.fields(tree, at).map(|it| &tree.nodes[it]) {
            shape = hash(shape, field.key);
            if let Some(tag) = field.text().filter(|text| self.names.is_literal(text)) {
                shape = hash(shape, tag);
            }
        }
        shape
    }

    /// Returns the defaults of a struct's fields, or None if the message cannot be decoded.
    pub(super) fn defaults(&self, tree: &Tree<'_>, at: usize, shape: u64) -> Option<Defaults> {
        let key = (shape, self.type_id);
        // The destructor of another thread-local may send a message after the cache is gone.
        if let Ok(Some(known)) = LEARNED.try_with(|learned| learned.borrow().get(&key).cloned()) {
            return Some(known);
        }
        let probe = Probe::new(tree, at, self.rewrite)?;
        let defaults: Defaults = self
            .fields(tree, at)
            .take(MAX_FIELDS)
            .map(|it| probe.default(it))
            .collect();
        let _ = LEARNED.try_with(|learned| {
            let mut learned = learned.borrow_mut();
            if learned.len() >= CAPACITY {
                learned.clear();
            }
            learned.insert(key, Rc::clone(&defaults));
        });
        Some(defaults)
    }
}

/// A message in which one struct is examined.
struct Probe<'a> {
    tree: &'a Tree<'a>,
    rewrite: Rewrite<'a>,
    /// The elements that remain alone in their lists, so that a set cannot move them.
    isolated: Vec<usize>,
}

impl<'a> Probe<'a> {
    fn new(tree: &'a Tree<'a>, at: usize, rewrite: Rewrite<'a>) -> Option<Probe<'a>> {
        let mut probe = Probe {
            tree,
            rewrite,
            isolated: Vec::new(),
        };
        probe.run(at, Edit::Keep)?;
        for element in tree.upwards(at) {
            if tree.nodes[tree.nodes[element].parent].kind == Kind::List {
                probe.isolated.push(element);
                // A tuple needs all its elements.
                if probe.run(at, Edit::Keep).is_none() {
                    probe.isolated.pop();
                }
            }
        }
        Some(probe)
    }

    fn default(&self, field: usize) -> Option<u64> {
        let (fingerprint, value) = self.observe(field, Edit::Remove)?;
        let gives_same = |edit| {
            self.observe(field, edit)
                .is_some_and(|it| it.0 == fingerprint)
        };
        if value == NIL {
            return Some(fingerprint);
        }
        // serde's defaults never replace a nil. A conversion does, and it can see the other fields.
        let is_computed = self.tree.nodes[field].parent != ROOT && gives_same(Edit::Value(NIL));
        let is_constant =
            !may_be_time(&value) && (0..REPETITIONS).all(|_| gives_same(Edit::Remove));
        (is_constant && !is_computed).then_some(fingerprint)
    }

    fn run(&self, target: usize, edit: Edit) -> Option<Vec<u8>> {
        let nodes = &self.tree.nodes;
        let edited = self.tree.write(&|at| {
            let is_sibling = |&kept: &usize| kept != at && nodes[kept].parent == nodes[at].parent;
            if self.isolated.iter().any(is_sibling) {
                Edit::Remove
            } else {
                edit.only_if(at == target)
            }
        });
        (self.rewrite)(&edited).ok()
    }

    /// Returns the fingerprint and the bytes that a field has after its edit was decoded.
    fn observe(&self, field: usize, edit: Edit) -> Option<(u64, Vec<u8>)> {
        let bytes = self.run(field, edit)?;
        let result = Tree::parse(self.tree.frame, &bytes)?;
        let at = self.locate(field, &result)?;
        Some((
            result.fingerprint(at, Detail::Exact),
            result.nodes[at].bytes.to_vec(),
        ))
    }

    /// Returns the node of `result` that has the same path.
    fn locate(&self, at: usize, result: &Tree<'_>) -> Option<usize> {
        if at == ROOT {
            return Some(ROOT);
        }
        let node = &self.tree.nodes[at];
        let mut candidates = result.children(self.locate(node.parent, result)?);
        if self.tree.nodes[node.parent].kind == Kind::List && !self.isolated.contains(&at) {
            return candidates.nth(self.tree.children(node.parent).position(|it| it == at)?);
        }
        candidates.find(|&it| result.nodes[it].key == node.key)
    }
}

/// Returns true if an encoded value has a part that may come from a clock.
fn may_be_time(mut value: &[u8]) -> bool {
    std::iter::from_fn(|| read_item(&mut value)).any(|item| {
        let json = match item {
            Item::Text(text) => format!("\"{}\"", String::from_utf8_lossy(text)),
            // The second pattern is a 128-bit integer.
            Item::Atom([0xcc..=0xcf, digits @ ..] | [0xc4, 16, digits @ ..]) => {
                big_endian(digits).to_string()
            }
            Item::Atom([0xca, bits @ ..]) => f32::from_bits(big_endian(bits) as u32).to_string(),
            Item::Atom([0xcb, bits @ ..]) => f64::from_bits(big_endian(bits)).to_string(),
            _ => return false,
        };
        looks_like_now(&json)
    })
}
