//! [`Tree`]: the values in an encoded message or reply, with their marks. The marks are a stored format.
//!
//! The mark of a nested field is a needlessly wide length before its name. The marks of a variant's fields
//! are the name of a further field, whose value is `None`: the byte 254, and one byte for each field. A
//! plain decoder reads both as if they were not there, and neither changes the digest.
//! Each message with a string or a map has that field, if need be with only the first byte.

use std::iter::{repeat_n, successors};
use std::ops::Range;

use super::items::{
    Item, NIL, hash, join, passed, read_field, read_item, read_name, skip_value, write_field,
    write_length,
};

/// No UTF-8 has this byte, or the next one, with which the context of a trace begins.
pub const MARKS: u8 = 0xfe;

/// The decoder accepts 128 levels, of which a variant with fields is one. Here it is two.
const MAX_DEPTH: usize = 260;

pub const ROOT: usize = 0;

/// Decodes a message or a reply with this release's types, and encodes the result.
pub type Rewrite<'a> = &'a dyn Fn(&[u8]) -> Result<Vec<u8>, String>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Frame {
    Message,
    Reply,
    /// A value by itself.
    Value,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// A receiver may drop the field only if it is nil.
    Plain = 0,
    /// The field has the sender's default, so a receiver may drop it.
    Default = 1,
    /// The field is nil, which is not its default.
    Needed = 2,
    /// The sender's own decoder loses the value, so waiting for another release would not help.
    Lossy = 3,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Root,
    /// Includes a list of atoms, because it may be millions of bytes.
    Atom,
    Text,
    List,
    /// Has the number of maps that begin before this one.
    Map(u32),
}

pub struct Node<'a> {
    /// The name of a field, or else an encoded key. It is empty in a list.
    pub key: &'a [u8],
    pub is_named: bool,
    pub mark: Mark,
    pub kind: Kind,
    /// The encoded value. The root has the bytes that come before its children.
    pub bytes: &'a [u8],
    pub parent: usize,
    /// The index behind its last descendant.
    end: usize,
}

impl<'a> Node<'a> {
    fn below(parent: usize) -> Node<'a> {
        Node {
            key: &[],
            is_named: false,
            mark: Mark::Plain,
            kind: Kind::Root,
            bytes: &[],
            parent,
            end: 0,
        }
    }

    #[inline]
    pub fn is_nil(&self) -> bool {
        self.bytes == NIL
    }

    pub fn is_droppable(&self) -> bool {
        match self.mark {
            Mark::Plain => self.is_nil(),
            Mark::Default | Mark::Lossy => true,
            Mark::Needed => false,
        }
    }

    pub fn text(&self) -> Option<&'a [u8]> {
        match read_item(&mut { self.bytes })? {
            Item::Text(text) => Some(text),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Edit {
    Keep,
    Remove,
    /// Writes a nested entry twice.
    Repeat,
    Value(&'static [u8]),
    /// Replaces the key of a nested entry.
    Key(&'static [u8]),
    KeyAndValue(&'static [u8], &'static [u8]),
}

impl Edit {
    pub fn only_if(self, applies: bool) -> Edit {
        if applies { self } else { Edit::Keep }
    }
}

/// The properties that a fingerprint covers. It never covers marks, or the order of a map.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    Exact,
    /// Ignores the order of a list, because it may be a `HashSet`.
    Unordered,
    /// Covers only names and nesting.
    Structure,
}

/// The nodes are in the order of their bytes, so a parent comes before its children.
pub struct Tree<'a> {
    pub frame: Frame,
    pub nodes: Vec<Node<'a>>,
    pub maps: usize,
}

impl<'a> Tree<'a> {
    /// Returns None for bytes that no decoder accepts. The context of a trace is left out.
    pub fn parse(frame: Frame, bytes: &'a [u8]) -> Option<Tree<'a>> {
        let mut rest = bytes;
        match frame {
            Frame::Message => read_name(&mut rest)?,
            Frame::Reply => rest.split_off(..1)?,
            Frame::Value => &[],
        };
        let mut tree = Tree {
            frame,
            nodes: Vec::with_capacity(16),
            maps: 0,
        };
        tree.nodes.push(Node {
            bytes: passed(bytes, rest),
            ..Node::below(ROOT)
        });
        match frame {
            Frame::Message => tree.read_fields(rest)?,
            Frame::Reply | Frame::Value => tree.read_value(Node::below(ROOT), &mut rest, 0)?,
        }
        tree.nodes[ROOT].end = tree.nodes.len();
        Some(tree)
    }

    fn read_fields(&mut self, mut bytes: &'a [u8]) -> Option<()> {
        while !bytes.is_empty() {
            match read_field(&mut bytes)? {
                ([MARKS, marks @ ..], NIL) => {
                    let fields = self.nodes[1..].iter_mut().filter(|it| it.parent == ROOT);
                    for (field, mark) in fields.zip(marks) {
                        field.mark = match mark {
                            0 => Mark::Plain,
                            1 => Mark::Default,
                            3 => Mark::Lossy,
                            _ => Mark::Needed,
                        };
                    }
                }
                ([0xff, ..], NIL) => {}
                (key, mut value) => {
                    let field = Node {
                        key,
                        is_named: true,
                        ..Node::below(ROOT)
                    };
                    self.read_value(field, &mut value, 0)?;
                }
            }
        }
        Some(())
    }

    fn read_value(&mut self, node: Node<'a>, bytes: &mut &'a [u8], depth: usize) -> Option<()> {
        if depth > MAX_DEPTH {
            return None;
        }
        let at = self.nodes.len();
        let start = *bytes;
        self.nodes.push(node);
        self.nodes[at].kind = match read_item(bytes)? {
            Item::Atom(_) => Kind::Atom,
            Item::Text(_) => Kind::Text,
            Item::List(length) if skip_atoms(bytes, length) => Kind::Atom,
            Item::List(length) => {
                for _ in 0..length {
                    self.read_value(Node::below(at), bytes, depth + 1)?;
                }
                Kind::List
            }
            Item::Map(length) => {
                let kind = Kind::Map(self.maps.try_into().ok()?);
                self.maps += 1;
                for _ in 0..length {
                    let entry = self.read_key(at, bytes)?;
                    self.read_value(entry, bytes, depth + 1)?;
                }
                kind
            }
        };
        self.nodes[at].bytes = passed(start, bytes);
        self.nodes[at].end = self.nodes.len();
        Some(())
    }

    fn read_key(&mut self, parent: usize, bytes: &mut &'a [u8]) -> Option<Node<'a>> {
        let start = *bytes;
        if let Item::Text(key) = read_item(bytes)?
            && key.len() < 256
        {
            let mark = match start[0] {
                0xd9 if key.len() < 32 => Mark::Lossy,
                0xda => Mark::Default,
                0xdb => Mark::Needed,
                _ => Mark::Plain,
            };
            return Some(Node {
                key,
                is_named: true,
                mark,
                ..Node::below(parent)
            });
        }
        *bytes = start;
        self.maps += skip_value(bytes)?;
        Some(Node {
            key: passed(start, bytes),
            ..Node::below(parent)
        })
    }

    #[inline]
    pub fn descendants(&self, at: usize) -> Range<usize> {
        at + 1..self.nodes[at].end
    }

    #[inline]
    pub fn children(&self, at: usize) -> impl Iterator<Item = usize> + Clone {
        let end = self.nodes[at].end;
        let inside = move |child| (child < end).then_some(child);
        successors(inside(at + 1), move |&child| inside(self.nodes[child].end))
    }

    /// Returns a node and its ancestors, without the root.
    pub fn upwards(&self, at: usize) -> impl Iterator<Item = usize> {
        successors(Some(at), |&at| Some(self.nodes[at].parent)).take_while(|&at| at != ROOT)
    }

    /// Returns a hash of the names of a node and its siblings, which tells most structs apart.
    pub fn sibling_names(&self, at: usize) -> u64 {
        // A map may have millions.
        let siblings = self.children(self.nodes[at].parent).take(64);
        siblings.fold(0, |sum, sibling| hash(sum, self.nodes[sibling].key))
    }

    /// Adds the string in the first sibling, which may be an internal tag, or data.
    pub fn sibling_names_and_tag(&self, at: usize) -> u64 {
        let first = &self.nodes[self.nodes[at].parent + 1];
        hash(self.sibling_names(at), first.text().unwrap_or_default())
    }

    pub fn fingerprint(&self, at: usize, detail: Detail) -> u64 {
        let node = &self.nodes[at];
        let parts = self
            .children(at)
            .map(|it| hash(self.fingerprint(it, detail), self.nodes[it].key));
        match (node.kind, detail) {
            (Kind::Atom | Kind::Text, Detail::Structure) => 0,
            (Kind::Atom, Detail::Unordered) => {
                let mut rest = node.bytes;
                let mut sum = 0_u64;
                while let Some(item) = read_item(&mut rest) {
                    if let Item::Atom(atom) = item {
                        sum = sum.wrapping_add(hash(0, atom));
                    }
                }
                sum
            }
            (Kind::Atom | Kind::Text, _) => hash(0, node.bytes),
            (Kind::List, Detail::Exact) => parts.fold(1, join),
            _ => parts.fold(2, u64::wrapping_add),
        }
    }

    /// Encodes the tree with its marks, and with an edit of each node.
    pub fn write(&self, edit: &dyn Fn(usize) -> Edit) -> Vec<u8> {
        let mut out = Vec::with_capacity(128);
        out.extend_from_slice(self.nodes[ROOT].bytes);
        if self.frame != Frame::Message {
            self.write_value(ROOT + 1, edit, &mut out);
            return out;
        }
        let fields = self.children(ROOT).filter(|&at| edit(at) != Edit::Remove);
        for at in fields.clone() {
            write_field(self.nodes[at].key, &mut out, |out| {
                self.write_value(at, edit, out)
            });
        }
        let marks = fields.map(|at| self.nodes[at].mark as u8);
        let start = out.len();
        out.extend([0, MARKS]);
        out.extend(marks.take(254));
        out[start] = (out.len() - start - 1) as u8;
        // The length of the value, and the value.
        out.extend([1, 0, 0, 0, NIL[0]]);
        out
    }

    fn write_value(&self, at: usize, edit: &dyn Fn(usize) -> Edit, out: &mut Vec<u8>) {
        let markers = match (edit(at), self.nodes[at].kind) {
            (Edit::Value(value) | Edit::KeyAndValue(_, value), _) => {
                return out.extend_from_slice(value);
            }
            (_, Kind::List) => [0x90, 0xdc],
            (_, Kind::Map(_)) => [0x80, 0xde],
            _ => return out.extend_from_slice(self.nodes[at].bytes),
        };
        let copies = |at| match edit(at) {
            Edit::Remove => 0,
            Edit::Repeat => 2,
            _ => 1,
        };
        let children = self.children(at).flat_map(|at| repeat_n(at, copies(at)));
        write_length(markers, children.clone().count(), out);
        for child in children {
            match edit(child) {
                Edit::Key(key) | Edit::KeyAndValue(key, _) => out.extend_from_slice(key),
                _ => write_key(&self.nodes[child], out),
            }
            self.write_value(child, edit, out);
        }
    }
}

/// Passes so many values if they all are atoms.
fn skip_atoms(bytes: &mut &[u8], count: usize) -> bool {
    let mut rest = *bytes;
    let are_atoms = (0..count).all(|_| matches!(read_item(&mut rest), Some(Item::Atom(_))));
    if are_atoms {
        *bytes = rest;
    }
    are_atoms
}

fn write_key(node: &Node<'_>, out: &mut Vec<u8>) {
    if node.is_named {
        let length = node.key.len() as u8;
        match node.mark {
            Mark::Plain if length < 32 => out.push(0xa0 + length),
            Mark::Plain | Mark::Lossy => out.extend([0xd9, length]),
            Mark::Default => out.extend([0xda, 0, length]),
            Mark::Needed => out.extend([0xdb, 0, 0, 0, length]),
        }
    }
    out.extend_from_slice(node.key);
}

/// Returns the fingerprint of a whole message or reply.
pub fn fingerprint_of(frame: Frame, bytes: &[u8], detail: Detail) -> Option<u64> {
    Some(Tree::parse(frame, bytes)?.fingerprint(ROOT, detail))
}
