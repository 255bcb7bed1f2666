//! A deserializer that finds out the type at one place in another type.
//!
//! A probe steers `Deserialize` along a path of fields, variants and elements, notes the request at
//! its end, and fails. It makes no values, so types that validate their input are no obstacle. (They
//! are one for serde-reflection, which also needs each nested enum to be named.) Only tuples must be
//! read in order: their earlier elements are decoded from filler bytes.

use std::any::type_name;
use std::cell::Cell;

use serde::de::value::{BorrowedStrDeserializer, U64Deserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, IgnoredAny, MapAccess, SeqAccess,
    VariantAccess, Visitor,
};
use zctor::extend::guard::catch;

use crate::bounded::{self, Dialect};
use crate::budget::Budget;
use crate::error::CodecError;

/// Inputs for postcard: for most types, for those that refuse zero or nothing, and for UUIDs.
static FILLERS: [[u8; 1024]; 3] = [[0; 1024], [1; 1024], [16; 1024]];

type Names = &'static [&'static str];

/// One level of a type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shape {
    pub(crate) kind: &'static str,
    /// The name of a struct with fields or of an enum, and otherwise empty.
    pub(crate) name: &'static str,
    /// The number of inner types.
    pub(crate) parts: usize,
    /// The names of fields or variants.
    pub(crate) names: Names,
    /// The names of the visitor and its value, which identify a type within this process.
    pub(crate) visitor: Option<[&'static str; 2]>,
}

impl Shape {
    fn anonymous(kind: &'static str, parts: usize, names: Names) -> Shape {
        Shape {
            kind,
            name: "",
            parts,
            names,
            visitor: None,
        }
    }

    fn of<'de, V: Visitor<'de>>(kind: &'static str, parts: usize, names: Names) -> Shape {
        let visitor = Some([type_name::<V>(), type_name::<V::Value>()]);
        Shape {
            kind,
            name: "",
            parts,
            names,
            visitor,
        }
    }

    fn named(self, name: &'static str) -> Shape {
        Shape { name, ..self }
    }
}

/// The question of a probe.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Aim {
    /// The shape that nodes compare. Its paths must stay the same in each release.
    Shape,
    /// Like `Shape`, but a variant is always chosen by its name, and a newtype variant is a step.
    Layout,
    /// Like `Layout`, but finds a struct only if it has a field at this position.
    Position(usize),
}

/// Returns the shape at `path` in `T`, or `None` if `T` does not let a probe get there.
pub(crate) fn shape_at<T: DeserializeOwned>(path: &[usize], dialect: Dialect) -> Option<Shape> {
    probe::<T>(path, dialect, Aim::Shape)
}

/// Like [`shape_at`], with any aim.
pub(crate) fn probe<T: DeserializeOwned>(
    path: &[usize],
    dialect: Dialect,
    aim: Aim,
) -> Option<Shape> {
    FILLERS.iter().find_map(|filler| {
        let found = &Cell::new(None);
        let probe = Probe {
            path,
            filler,
            dialect,
            aim,
            found,
        };
        let _ = catch(|| drop(T::deserialize(probe)));
        found.get()
    })
}

#[derive(Clone, Copy)]
struct Probe<'a> {
    path: &'a [usize],
    filler: &'static [u8],
    dialect: Dialect,
    aim: Aim,
    found: &'a Cell<Option<Shape>>,
}

fn done() -> CodecError {
    CodecError::new("this deserializer only looks at types")
}

impl<'a> Probe<'a> {
    /// Returns the way to the next part of the path. At its end, notes `shape` and fails.
    fn step(self, shape: Shape) -> Result<Parts<'a>, CodecError> {
        let Some((&index, path)) = self.path.split_first() else {
            self.found.set(Some(shape));
            return Err(done());
        };
        Ok(Parts {
            probe: Probe { path, ..self },
            name: shape.names.get(index).copied(),
            before: Some(index),
        })
    }

    fn fields<'de, V: Visitor<'de>>(
        self,
        shape: Shape,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        match (self.aim, self.path) {
            (Aim::Position(index), []) => visitor.visit_map(Position {
                index: Some(index),
                shape,
                found: self.found,
            }),
            _ => visitor.visit_map(self.step(shape)?),
        }
    }

    fn leaf<T>(self, kind: &'static str) -> Result<T, CodecError> {
        self.step(Shape::anonymous(kind, 0, &[]))?;
        Err(done())
    }
}

macro_rules! leaves {
    ($($method:ident $kind:literal)*) => {$(
        fn $method<V: Visitor<'de>>(self, _: V) -> Result<V::Value, CodecError> {
            self.leaf($kind)
        }
    )*};
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = CodecError;

    leaves! {
        deserialize_bool "bool" deserialize_char "char" deserialize_unit "unit"
        deserialize_i8 "i8" deserialize_i16 "i16" deserialize_i32 "i32" deserialize_i64 "i64"
        deserialize_u8 "u8" deserialize_u16 "u16" deserialize_u32 "u32" deserialize_u64 "u64"
        deserialize_i128 "i128" deserialize_u128 "u128" deserialize_f32 "f32" deserialize_f64 "f64"
        deserialize_str "string" deserialize_string "string"
        deserialize_bytes "bytes" deserialize_byte_buf "bytes"
        deserialize_any "any" deserialize_identifier "any" deserialize_ignored_any "any"
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: V,
    ) -> Result<V::Value, CodecError> {
        self.leaf("unit")
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        visitor.visit_some(self.step(Shape::of::<V>("option", 1, &[]))?.probe)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        visitor.visit_newtype_struct(self.step(Shape::of::<V>("newtype", 1, &[]))?.probe)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        visitor.visit_seq(self.step(Shape::of::<V>("sequence", 1, &[]))?)
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        visitor.visit_seq(self.step(Shape::of::<V>("tuple", length, &[]))?)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        visitor.visit_seq(self.step(Shape::of::<V>("tuple", length, &[]).named(name))?)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        visitor.visit_map(self.step(Shape::of::<V>("map", 2, &[]))?)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: Names,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.fields(
            Shape::of::<V>("struct", fields.len(), fields).named(name),
            visitor,
        )
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: Names,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        visitor.visit_enum(self.step(Shape::of::<V>("enum", variants.len(), variants).named(name))?)
    }

    fn is_human_readable(&self) -> bool {
        self.dialect == Dialect::Evolvable
    }
}

/// The visitors of all variants of an enum have one name, so these shapes are anonymous.
impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = CodecError;

    fn unit_variant(self) -> Result<(), CodecError> {
        self.leaf("unit")
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<S::Value, CodecError> {
        seed.deserialize(match self.aim {
            Aim::Shape => self,
            _ => self.step(Shape::anonymous("newtype", 1, &[]))?.probe,
        })
    }

    fn tuple_variant<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        visitor.visit_seq(self.step(Shape::anonymous("tuple", length, &[]))?)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: Names,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.fields(Shape::anonymous("struct", fields.len(), fields), visitor)
    }
}

/// Offers a struct one field by its position, which a derived `Deserialize` accepts like a name.
struct Position<'a> {
    index: Option<usize>,
    shape: Shape,
    found: &'a Cell<Option<Shape>>,
}

impl<'de> MapAccess<'de> for Position<'_> {
    type Error = CodecError;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, CodecError> {
        let key = |index: usize| seed.deserialize(U64Deserializer::<CodecError>::new(index as u64));
        self.index.take().map(key).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, _: S) -> Result<S::Value, CodecError> {
        if type_name::<S::Value>() != type_name::<IgnoredAny>() {
            self.found.set(Some(self.shape));
        }
        Err(done())
    }
}

/// The inside of a value, which leads a visitor to one part.
struct Parts<'a> {
    probe: Probe<'a>,
    /// The name of the part, in a struct.
    name: Option<&'static str>,
    /// The number of parts before it, or `None` once it was probed. A visitor that ignores errors
    /// then finds the end.
    before: Option<usize>,
}

impl<'de> SeqAccess<'de> for Parts<'_> {
    type Error = CodecError;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, CodecError> {
        let Some(before) = self.before else {
            return Ok(None);
        };
        self.before = before.checked_sub(1);
        if before == 0 {
            return seed.deserialize(self.probe).map(Some);
        }
        let mut filler = postcard::Deserializer::from_bytes(self.probe.filler);
        bounded::decode::<_, false>(seed, &mut filler, Dialect::Filler, &Budget::of(&[])).map(Some)
    }
}

impl<'de> MapAccess<'de> for Parts<'_> {
    type Error = CodecError;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, CodecError> {
        let Some(name) = self.name.take() else {
            return self.next_element_seed(seed);
        };
        self.before = Some(0);
        seed.deserialize(BorrowedStrDeserializer::new(name))
            .map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<S::Value, CodecError> {
        self.next_element_seed(seed)?.ok_or_else(done)
    }

    /// Probes the value of a map without making a key.
    fn next_entry_seed<K: DeserializeSeed<'de>, V: DeserializeSeed<'de>>(
        &mut self,
        key: K,
        value: V,
    ) -> Result<Option<(K::Value, V::Value)>, CodecError> {
        match self.before.take() {
            None => return Ok(None),
            Some(0) if self.name.is_none() => drop(key.deserialize(self.probe)),
            Some(_) => drop(value.deserialize(self.probe)),
        }
        Err(done())
    }
}

impl<'a, 'de> EnumAccess<'de> for Parts<'a> {
    type Error = CodecError;
    type Variant = Probe<'a>;

    fn variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<(S::Value, Probe<'a>), CodecError> {
        // The names include aliases, so the index of a name may be the index of another variant.
        let is_by_name = self.probe.is_human_readable() || self.probe.aim != Aim::Shape;
        if let Some(name) = self.name.filter(|_| is_by_name) {
            let name = BorrowedStrDeserializer::<CodecError>::new(name);
            return Ok((seed.deserialize(name)?, self.probe));
        }
        let index = U64Deserializer::<CodecError>::new(self.before.ok_or_else(done)? as u64);
        Ok((seed.deserialize(index)?, self.probe))
    }
}
