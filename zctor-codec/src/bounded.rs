//! An adapter for serde's deserializers that limits depth and memory.
//!
//! Neither format does so: postcard has no limit of depth, and that of rmp-serde does not count
//! enums. In both, one byte can stand for a large value, such as a `None` of a large type.

use std::fmt;

use serde::de::{
    self, DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor,
};

use crate::budget::Budget;
use crate::error::CodecError;
use crate::variant::read_by_name;

/// The number of values that can be nested in one another.
pub(crate) const MAX_DEPTH: u32 = 128;

/// The most elements for which a collection reserves memory before they are read.
const MAX_RESERVED: usize = 1024;

/// The least that an element is charged. It bounds the time for elements without any bytes.
const LEAST_ELEMENT: usize = 32;

/// The kind of input, as far as the adapter must know it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// postcard with the names of variants.
    Compact,
    /// MessagePack with the human-readable forms of types.
    Evolvable,
    /// Plain postcard, in which the filler bytes of a probe select a variant.
    Filler,
}

/// Decodes a value within the limits.
///
/// `BY_NAME` is true for [`Dialect::Compact`]. As a constant, it has each enum compiled in only one way.
#[inline]
pub(crate) fn decode<'de, S: DeserializeSeed<'de>, const BY_NAME: bool>(
    seed: S,
    format: impl Deserializer<'de>,
    dialect: Dialect,
    budget: &Budget,
) -> Result<S::Value, CodecError> {
    let at = Place::<BY_NAME> {
        budget,
        dialect,
        depth: 0,
        paid: usize::MAX,
        is_collection: false,
    };
    seed.deserialize(at.holding::<S::Value>().wrap(format))
}

/// The position of a value in its message.
#[derive(Clone, Copy)]
struct Place<'a, const BY_NAME: bool> {
    budget: &'a Budget,
    /// The size that the outer value has for this one. A larger value is behind a pointer.
    paid: usize,
    depth: u32,
    dialect: Dialect,
    /// True if the inner values take memory of their own, unlike the fields of a struct.
    is_collection: bool,
}

impl<'a, const BY_NAME: bool> Place<'a, BY_NAME> {
    #[inline]
    fn wrap<T>(self, inner: T) -> Bounded<'a, T, BY_NAME> {
        Bounded { inner, at: self }
    }

    #[inline]
    fn holding<T>(self) -> Self {
        Place {
            paid: size_of::<T>(),
            ..self
        }
    }

    /// Charges a value of `size` bytes, and returns the place of the values in it.
    #[inline]
    fn enter(self, size: usize, is_collection: bool) -> Result<Self, CodecError> {
        if self.depth == MAX_DEPTH {
            return Err(CodecError::new(format_args!(
                "values are nested more than {MAX_DEPTH} deep"
            )));
        }
        if size > self.paid {
            self.budget.spend(size)?;
        }
        Ok(Place {
            paid: size,
            depth: self.depth + 1,
            is_collection,
            ..self
        })
    }

    #[inline]
    fn restore_error<T>(self, result: Result<T, impl de::Error>) -> Result<T, CodecError> {
        result.map_err(|error| self.budget.restore(error))
    }

    #[inline]
    fn store_error<T, E: de::Error>(self, result: Result<T, CodecError>) -> Result<T, E> {
        result.map_err(|error| self.budget.store(error))
    }
}

/// A deserializer, visitor, seed or access, which wraps in turn all that it hands on.
struct Bounded<'a, T, const BY_NAME: bool> {
    inner: T,
    at: Place<'a, BY_NAME>,
}

macro_rules! deserialize {
    (is_collection = $is_collection:literal: $($method:ident($($name:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, $($name: $type,)* visitor: V) -> Result<V::Value, CodecError> {
            let at = self.at.enter(size_of::<V::Value>(), $is_collection)?;
            at.restore_error(self.inner.$method($($name,)* at.wrap(visitor)))
        }
    )*};
}

impl<'de, D: Deserializer<'de>, const BY_NAME: bool> Deserializer<'de> for Bounded<'_, D, BY_NAME> {
    type Error = CodecError;

    deserialize! { is_collection = true:
        deserialize_any() deserialize_seq() deserialize_map()
        deserialize_bytes() deserialize_byte_buf()
    }

    deserialize! { is_collection = false:
        deserialize_bool() deserialize_char() deserialize_f32() deserialize_f64()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_str() deserialize_string() deserialize_option() deserialize_unit()
        deserialize_identifier()
        deserialize_unit_struct(name: &'static str)
        deserialize_newtype_struct(name: &'static str)
        deserialize_tuple(length: usize)
        deserialize_tuple_struct(name: &'static str, length: usize)
        deserialize_struct(name: &'static str, fields: &'static [&'static str])
    }

    #[inline]
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        let at = self.at.enter(size_of::<V::Value>(), false)?;
        at.restore_error(if BY_NAME {
            read_by_name(self.inner, at.wrap(visitor))
        } else {
            self.inner
                .deserialize_enum(name, variants, at.wrap(visitor))
        })
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        let at = self.at.enter(size_of::<V::Value>(), false)?;
        if !at.budget.is_strict {
            return at.restore_error(self.inner.deserialize_ignored_any(at.wrap(visitor)));
        }
        match de::Deserialize::deserialize(self.inner) {
            Ok(()) => visitor.visit_unit(),
            Err(_) => Err(CodecError::new(
                "a struct has a field that this version does not know",
            )),
        }
    }

    fn is_human_readable(&self) -> bool {
        self.at.dialect == Dialect::Evolvable
    }
}

macro_rules! visit_plain {
    ($($method:ident($($name:ident: $type:ty)?))*) => {$(
        #[inline]
        fn $method<E: de::Error>(self $(, $name: $type)?) -> Result<V::Value, E> {
            self.at.store_error(self.inner.$method($($name)?))
        }
    )*};
}

macro_rules! visit_nested {
    ($($method:ident($access:ident))*) => {$(
        #[inline]
        fn $method<A: $access<'de>>(self, access: A) -> Result<V::Value, A::Error> {
            self.at.store_error(self.inner.$method(self.at.wrap(access)))
        }
    )*};
}

impl<'de, V: Visitor<'de>, const BY_NAME: bool> Visitor<'de> for Bounded<'_, V, BY_NAME> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    visit_plain! {
        visit_none() visit_unit() visit_bool(v: bool) visit_char(v: char)
        visit_i8(v: i8) visit_i16(v: i16) visit_i32(v: i32) visit_i64(v: i64) visit_i128(v: i128)
        visit_u8(v: u8) visit_u16(v: u16) visit_u32(v: u32) visit_u64(v: u64) visit_u128(v: u128)
        visit_f32(v: f32) visit_f64(v: f64)
        visit_str(v: &str) visit_borrowed_str(v: &'de str) visit_string(v: String)
        visit_bytes(v: &[u8]) visit_borrowed_bytes(v: &'de [u8]) visit_byte_buf(v: Vec<u8>)
    }

    visit_nested! {
        visit_some(Deserializer) visit_newtype_struct(Deserializer)
        visit_seq(SeqAccess) visit_map(MapAccess) visit_enum(EnumAccess)
    }
}

impl<'de, S: DeserializeSeed<'de>, const BY_NAME: bool> DeserializeSeed<'de>
    for Bounded<'_, S, BY_NAME>
{
    type Value = S::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, format: D) -> Result<S::Value, D::Error> {
        let at = self.at.holding::<S::Value>();
        if at.is_collection {
            at.store_error::<(), D::Error>(at.budget.spend(at.paid.max(LEAST_ELEMENT)))?;
        }
        at.store_error(self.inner.deserialize(at.wrap(format)))
    }
}

impl<'de, A: SeqAccess<'de>, const BY_NAME: bool> SeqAccess<'de> for Bounded<'_, A, BY_NAME> {
    type Error = CodecError;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, CodecError> {
        self.at
            .restore_error(self.inner.next_element_seed(self.at.wrap(seed)))
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.inner.size_hint()?.min(MAX_RESERVED))
    }
}

impl<'de, A: MapAccess<'de>, const BY_NAME: bool> MapAccess<'de> for Bounded<'_, A, BY_NAME> {
    type Error = CodecError;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, CodecError> {
        self.at
            .restore_error(self.inner.next_key_seed(self.at.wrap(seed)))
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<S::Value, CodecError> {
        self.at
            .restore_error(self.inner.next_value_seed(self.at.wrap(seed)))
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.inner.size_hint()?.min(MAX_RESERVED))
    }
}

impl<'a, 'de, A: EnumAccess<'de>, const BY_NAME: bool> EnumAccess<'de> for Bounded<'a, A, BY_NAME> {
    type Error = CodecError;
    type Variant = Bounded<'a, A::Variant, BY_NAME>;

    fn variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<(S::Value, Self::Variant), CodecError> {
        let (name, variant) = self
            .at
            .restore_error(self.inner.variant_seed(self.at.wrap(seed)))?;
        Ok((name, self.at.wrap(variant)))
    }
}

impl<'de, A: VariantAccess<'de>, const BY_NAME: bool> VariantAccess<'de>
    for Bounded<'_, A, BY_NAME>
{
    type Error = CodecError;

    fn unit_variant(self) -> Result<(), CodecError> {
        self.at.restore_error(self.inner.unit_variant())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<S::Value, CodecError> {
        self.at
            .restore_error(self.inner.newtype_variant_seed(self.at.wrap(seed)))
    }

    fn tuple_variant<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.at
            .restore_error(self.inner.tuple_variant(length, self.at.wrap(visitor)))
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, CodecError> {
        self.at
            .restore_error(self.inner.struct_variant(fields, self.at.wrap(visitor)))
    }
}
