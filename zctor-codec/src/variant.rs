//! Reads an enum of the compact format: the name of the variant as a string, and then its fields.
//!
//! postcard's own index is not safe. A derived `Serialize` counts skipped variants, and a derived
//! `Deserialize` does not; and stored values would change their meaning with the order of variants.

use std::fmt;

use serde::de::value::BorrowedStrDeserializer;
use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error, SeqAccess, VariantAccess, Visitor,
};

/// Like `deserialize_enum`, for a format in which a tuple has no bytes of its own.
#[inline]
pub(crate) fn read_by_name<'de, D: Deserializer<'de>, V: Visitor<'de>>(
    format: D,
    visitor: V,
) -> Result<V::Value, D::Error> {
    format.deserialize_tuple(2, EnumVisitor(visitor))
}

struct EnumVisitor<V>(V);

impl<'de, V: Visitor<'de>> Visitor<'de> for EnumVisitor<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.expecting(f)
    }

    #[inline]
    fn visit_seq<A: SeqAccess<'de>>(self, pair: A) -> Result<V::Value, A::Error> {
        self.0.visit_enum(NameAndFields(pair))
    }
}

struct NameAndFields<A>(A);

impl<'de, A: SeqAccess<'de>> EnumAccess<'de> for NameAndFields<A> {
    type Error = A::Error;
    type Variant = Self;

    #[inline]
    fn variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<(S::Value, Self), A::Error> {
        let name = self
            .0
            .next_element()?
            .ok_or_else(|| A::Error::missing_field("name"))?;
        Ok((
            seed.deserialize(BorrowedStrDeserializer::<A::Error>::new(name))?,
            self,
        ))
    }
}

impl<'de, A: SeqAccess<'de>> VariantAccess<'de> for NameAndFields<A> {
    type Error = A::Error;

    #[inline]
    fn unit_variant(self) -> Result<(), A::Error> {
        Ok(())
    }

    #[inline]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<S::Value, A::Error> {
        self.0
            .next_element_seed(seed)?
            .ok_or_else(|| Error::missing_field("fields"))
    }

    #[inline]
    fn tuple_variant<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.newtype_variant_seed(Fields { length, visitor })
    }

    #[inline]
    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.tuple_variant(fields.len(), visitor)
    }
}

struct Fields<V> {
    length: usize,
    visitor: V,
}

impl<'de, V: Visitor<'de>> DeserializeSeed<'de> for Fields<V> {
    type Value = V::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, format: D) -> Result<V::Value, D::Error> {
        format.deserialize_tuple(self.length, self.visitor)
    }
}
