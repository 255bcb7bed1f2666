//! `unknown_fields = keep`: carries the fields that a release does not know from one stored text to the next.
//!
//! The state in memory has no place for such a field. So a load finds the unknown fields of the stored text
//! (`find.rs`), and notes where each belongs in the text that this release writes (`locate.rs`). Each commit puts
//! them into its new text (`carry.rs`), which in a list needs the elements that are still the same (`lists.rs`).
//!
//! Each step refuses where it would have to guess: a load then fails as it does without the option, and a commit
//! fails its command.

mod carry;
mod find;
mod lists;
mod locate;
mod names;
#[cfg(test)]
mod property_tests;
#[cfg(test)]
mod tests;
mod tree;

pub(super) use carry::carry;
pub(super) use find::split;
pub(crate) use names::Risk;

use super::entries::Entry;
use super::path::PathStep;
use super::shape::Owner;
use super::written::Written;

/// The unknown fields of one stored state.
pub(crate) struct Kept {
    root: Node,
    /// True if the stored text had the *seal*, a mark that its writer checks for unknown variants. The next text
    /// needs the seal too, because a kept string may be the name of a variant.
    pub(super) is_sealed: bool,
}

/// The unknown fields in one value.
#[derive(PartialEq)]
enum Node {
    Object(Object),
    /// Has each element that is not a number.
    List(Vec<Element>),
}

#[derive(PartialEq)]
struct Object {
    /// None if this release has written no member.
    owner: Option<Owner>,
    /// True if serde has read all unknown fields in it from its own buffer, as it does for an enum with an internal
    /// tag or none. Otherwise the object is a plain struct or a map, whatever its `Serialize` suggests.
    is_buffered: bool,
    fields: Vec<Field>,
    /// The known members that have unknown fields in them, by the names that this release writes.
    inner: Vec<(String, Node)>,
}

#[derive(Clone, PartialEq)]
struct Field {
    name: String,
    /// The name, the value and the mark, as they are stored.
    text: String,
    is_droppable: bool,
}

#[derive(PartialEq)]
struct Element {
    /// The position in the list.
    index: usize,
    /// The hash of the element as this release writes it.
    hash: u64,
    kept: Option<Node>,
}

impl Node {
    fn is_buffered(&self) -> bool {
        match self {
            Node::Object(object) => object.is_buffered,
            Node::List(elements) => {
                (elements.iter().flat_map(|it| &it.kept)).all(Node::is_buffered)
            }
        }
    }

    /// Returns the path of a field whose value is not its default, from the field outwards.
    fn needed(&self) -> Option<Vec<PathStep>> {
        match self {
            Node::Object(object) => object.needed(&|_| true),
            Node::List(elements) => elements.iter().find_map(Element::needed),
        }
    }
}

impl Object {
    /// Returns false for a map, whose entries a handler can remove.
    fn is_struct(&self) -> bool {
        self.owner
            .is_some_and(|it| it.names != 0 || it.is_flattened)
    }

    /// Returns true if no handler can remove it from a struct. A tag may show that it is a variant.
    fn is_permanent(&self) -> bool {
        self.owner.is_some_and(|it| it.is_permanent && it.tags == 0)
    }

    /// Like [`Node::needed`], but searches only the known members whose names are `included`.
    fn needed(&self, included: &dyn Fn(&str) -> bool) -> Option<Vec<PathStep>> {
        if let Some(field) = self.fields.iter().find(|field| !field.is_droppable) {
            return Some(vec![PathStep::Name(field.name.clone())]);
        }
        let mut inner = self.inner.iter().filter(|(name, _)| included(name));
        inner.find_map(|(name, node)| Some(under(node.needed()?, PathStep::Name(name.clone()))))
    }
}

impl Element {
    fn of(entry: &Entry<'_>, written: &Written) -> Element {
        Element {
            index: entry.index,
            hash: written.hash(entry.value_span()),
            kept: None,
        }
    }

    fn needed(&self) -> Option<Vec<PathStep>> {
        Some(under(
            self.kept.as_ref()?.needed()?,
            PathStep::Index(self.index),
        ))
    }
}

fn under(mut path: Vec<PathStep>, parent: PathStep) -> Vec<PathStep> {
    path.push(parent);
    path
}
