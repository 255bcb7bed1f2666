//! [`Vocabulary`]: the variants and fields that one version of a replicated actor can decode.
//!
//! Replicas send it to one another, so that a leader knows which of them can apply a command. Later
//! releases read its encoding: add variants of [`Type`] at the end, and change none.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::bounded::MAX_DEPTH;
use crate::probe::Shape;

/// A place in [`Vocabulary::types`].
pub(crate) type TypeId = usize;
pub(crate) type Named = BTreeMap<String, TypeId>;
/// Returns the shape at a path in one type.
pub(crate) type ShapeAt = fn(&[usize]) -> Option<Shape>;

/// The variants and fields that one version of a replicated actor can decode, at any depth.
///
/// [`Schema::vocabulary`](crate::Schema::vocabulary) returns it. Send it to other replicas with
/// serde, so that they can [`check`](Self::check) a message before they commit it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Vocabulary {
    /// The fields of each variant.
    pub(crate) variants: BTreeMap<String, Named>,
    types: Vec<Type>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Type {
    /// Nothing is known about it, so each value may fit.
    Any,
    Text,
    Integer {
        least: i64,
        most: u64,
    },
    Option(TypeId),
    Sequence(TypeId),
    Tuple(Vec<TypeId>),
    Map(TypeId, TypeId),
    Struct(Named),
    Enum(Named),
}

impl Vocabulary {
    /// Describes the variants of an enum, each with its fields.
    pub(crate) fn of<'a>(
        variants: impl Iterator<Item = (&'a String, &'a [(String, ShapeAt)])>,
    ) -> Vocabulary {
        let mut walk = Walk::default();
        let variants = variants.map(|(tag, fields)| {
            let field = |(name, shape_at): &(String, ShapeAt)| (name.clone(), walk.add(*shape_at));
            (tag.clone(), fields.iter().map(field).collect())
        });
        Vocabulary {
            variants: variants.collect(),
            types: walk.types,
        }
    }

    /// Returns a type. The description of a peer may point anywhere.
    pub(crate) fn get(&self, id: TypeId) -> &Type {
        self.types.get(id).unwrap_or(&Type::Any)
    }

    /// Returns true if this version has all variants and fields of `other`, at any depth.
    #[must_use]
    pub fn covers(&self, other: &Vocabulary) -> bool {
        fn pair(ours: &Named, theirs: &Named, open: &mut Vec<(TypeId, TypeId)>) -> bool {
            let mut found = |(name, id): (&String, &TypeId)| {
                open.push((*ours.get(name)?, *id));
                Some(())
            };
            theirs.iter().all(|part| found(part).is_some())
        }
        let (mut open, mut seen) = (Vec::new(), BTreeSet::new());
        let mut covers = other.variants.iter().all(|(tag, theirs)| {
            let ours = self.variants.get(tag);
            ours.is_some_and(|ours| pair(ours, theirs, &mut open))
        });
        while covers && let Some((ours, theirs)) = open.pop() {
            if !seen.insert((ours, theirs)) {
                continue;
            }
            match (self.get(ours), other.get(theirs)) {
                (Type::Any, _) | (_, Type::Any) | (Type::Text, Type::Text) => {}
                (Type::Integer { least, most }, Type::Integer { least: l, most: m }) => {
                    covers = least <= l && most >= m;
                }
                (Type::Option(a), Type::Option(b)) | (Type::Sequence(a), Type::Sequence(b)) => {
                    open.push((*a, *b));
                }
                (Type::Option(inner), _) => open.push((*inner, theirs)),
                (Type::Sequence(a), Type::Tuple(b)) => open.extend(b.iter().map(|b| (*a, *b))),
                (Type::Tuple(a), Type::Tuple(b)) if a.len() == b.len() => {
                    open.extend(a.iter().copied().zip(b.iter().copied()));
                }
                (Type::Map(a, b), Type::Map(c, d)) => open.extend([(*a, *c), (*b, *d)]),
                (Type::Struct(a), Type::Struct(b)) | (Type::Enum(a), Type::Enum(b)) => {
                    covers = pair(a, b, &mut open);
                }
                _ => covers = false,
            }
        }
        covers
    }
}

/// A depth-first walk that enters each type once.
#[derive(Default)]
struct Walk {
    types: Vec<Type>,
    known: BTreeMap<Shape, TypeId>,
    path: Vec<usize>,
}

impl Walk {
    /// Describes the type at the current path.
    fn add(&mut self, shape_at: ShapeAt) -> TypeId {
        // A variant is a step of the path, but no level of the decoder.
        let can_be_sent = self.path.len() < 2 * MAX_DEPTH as usize;
        let id = self.types.len();
        let Some(shape) = shape_at(&self.path).filter(|_| can_be_sent) else {
            self.types.push(Type::Any);
            return id;
        };
        // MessagePack has no trace of a newtype.
        if shape.kind == "newtype" {
            return self.add_part(shape_at, 0);
        }
        let is_identified = shape.visitor.is_some() || shape.parts == 0;
        if is_identified && let Some(known) = self.known.get(&shape) {
            return *known;
        }
        self.known.insert(shape, id);
        self.types.push(Type::Any);
        let parts = (0..shape.parts).map(|part| self.add_part(shape_at, part));
        let parts: Vec<_> = parts.collect();
        self.types[id] = Type::of(shape, parts);
        id
    }

    fn add_part(&mut self, shape_at: ShapeAt, part: usize) -> TypeId {
        self.path.push(part);
        let id = self.add(shape_at);
        self.path.pop();
        id
    }
}

impl Type {
    fn of(shape: Shape, parts: Vec<TypeId>) -> Type {
        let names = shape.names.iter().map(|name| (*name).to_owned());
        let integer = |least: i64, most: u64| Type::Integer { least, most };
        match (shape.kind, &parts[..]) {
            ("string", _) => Type::Text,
            ("u8", _) => integer(0, u8::MAX.into()),
            ("u16", _) => integer(0, u16::MAX.into()),
            ("u32", _) => integer(0, u32::MAX.into()),
            ("u64", _) => integer(0, u64::MAX),
            ("i8", _) => integer(i8::MIN.into(), i8::MAX as u64),
            ("i16", _) => integer(i16::MIN.into(), i16::MAX as u64),
            ("i32", _) => integer(i32::MIN.into(), i32::MAX as u64),
            ("i64", _) => integer(i64::MIN, i64::MAX as u64),
            ("option", [inner]) => Type::Option(*inner),
            ("sequence", [element]) => Type::Sequence(*element),
            ("map", [key, value]) => Type::Map(*key, *value),
            ("tuple", _) => Type::Tuple(parts),
            ("struct", _) => Type::Struct(names.zip(parts).collect()),
            ("enum", _) => Type::Enum(names.zip(parts).collect()),
            _ => Type::Any,
        }
    }
}
