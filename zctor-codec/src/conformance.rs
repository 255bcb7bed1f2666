//! The check of an encoded message against the [`Vocabulary`] of another version.
//!
//! It follows the strict format of replicas: an unknown variant is an error, and so is an unknown
//! field that is not `None`. It cannot tell which fields the other version requires.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};

use crate::error::CodecError;
use crate::message::{NONE, in_field, split_named, split_tag};
use crate::vocabulary::{Named, Type, TypeId, Vocabulary};

impl Vocabulary {
    /// Checks that this version knows all variants and fields of an encoded message. The error names
    /// the first unknown part. A field that this version requires may still be missing.
    ///
    /// [Decode](crate::Remote::decode) the message first, because decoding limits its depth.
    pub fn check(&self, message: &[u8]) -> Result<(), CodecError> {
        let (tag, mut rest) = split_tag(message).ok_or_else(CodecError::truncated)?;
        let variant = String::from_utf8_lossy(tag);
        let unknown = || CodecError::new(format_args!("the variant `{variant}` is unknown"));
        let fields = self.variants.get(&*variant).ok_or_else(unknown)?;
        while let Some((name, value, others)) = split_named(rest) {
            let name = String::from_utf8_lossy(name);
            let checked = match fields.get(&*name) {
                Some(id) => Expected::of(self, *id)
                    .deserialize(&mut rmp_serde::Deserializer::from_read_ref(value))
                    .map_err(CodecError::new),
                None if value == NONE => Ok(()),
                None => Err(CodecError::new("it is unknown")),
            };
            checked.map_err(|error| in_field(tag, &name, &error))?;
            rest = others;
        }
        Ok(())
    }
}

/// The type that the other version has for a value.
#[derive(Clone, Copy)]
struct Expected<'a> {
    vocabulary: &'a Vocabulary,
    /// Never an `Option`.
    kind: &'a Type,
    is_optional: bool,
}

impl<'a> Expected<'a> {
    fn of(vocabulary: &'a Vocabulary, id: TypeId) -> Expected<'a> {
        let (kind, is_optional) = match vocabulary.get(id) {
            Type::Option(inner) => match vocabulary.get(*inner) {
                Type::Option(_) => (&Type::Any, true),
                kind => (kind, true),
            },
            kind => (kind, false),
        };
        Expected {
            vocabulary,
            kind,
            is_optional,
        }
    }

    fn part(self, id: TypeId) -> Expected<'a> {
        Expected::of(self.vocabulary, id)
    }

    fn variant<E: Error>(self, variants: &Named, name: &str) -> Result<Expected<'a>, E> {
        // The name is left out, because the sender's version may have a string here.
        let unknown = || E::custom("a variant is unknown");
        Ok(self.part(*variants.get(name).ok_or_else(unknown)?))
    }

    fn integer<E: Error>(self, value: i128) -> Result<(), E> {
        match self.kind {
            Type::Integer { least, most } => require(
                (i128::from(*least)..=i128::from(*most)).contains(&value),
                "the number is out of range",
            ),
            _ => require(false, OTHER_TYPE),
        }
    }
}

const OTHER_TYPE: &str = "a value has another type";

fn require<E: Error>(holds: bool, problem: &str) -> Result<(), E> {
    holds.then_some(()).ok_or_else(|| E::custom(problem))
}

impl<'de> DeserializeSeed<'de> for Expected<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, format: D) -> Result<(), D::Error> {
        match self.kind {
            Type::Any => format.deserialize_ignored_any(IgnoredAny).map(drop),
            _ => format.deserialize_any(self),
        }
    }
}

impl<'de> Visitor<'de> for Expected<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("another type")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        require(self.is_optional, "the value must not be `None`")
    }

    // serde's own errors for these two would quote the value.
    fn visit_bool<E: Error>(self, _: bool) -> Result<(), E> {
        require(false, OTHER_TYPE)
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<(), E> {
        require(false, OTHER_TYPE)
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.integer(value.into())
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        self.integer(value.into())
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        match self.kind {
            Type::Enum(variants) => self.variant(variants, text).map(drop),
            kind => require(matches!(kind, Type::Text), OTHER_TYPE),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        match self.kind {
            Type::Sequence(id) => while elements.next_element_seed(self.part(*id))?.is_some() {},
            Type::Tuple(ids) if elements.size_hint() == Some(ids.len()) => {
                for id in ids {
                    elements.next_element_seed(self.part(*id))?;
                }
            }
            _ => require(false, OTHER_TYPE)?,
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        if let Type::Map(key, value) = self.kind {
            let (key, value) = (self.part(*key), self.part(*value));
            while entries.next_entry_seed(key, value)?.is_some() {}
            return Ok(());
        }
        let other_type = |_| A::Error::custom(OTHER_TYPE);
        while let Some(name) = entries.next_key::<&str>().map_err(other_type)? {
            match self.kind {
                Type::Enum(variants) => entries.next_value_seed(self.variant(variants, name)?)?,
                Type::Struct(fields) => match fields.get(name) {
                    Some(id) => entries.next_value_seed(self.part(*id))?,
                    None if entries.next_value::<()>().is_ok() => {}
                    None => require(false, &format!("the field `{name}` is unknown"))?,
                },
                _ => require(false, OTHER_TYPE)?,
            }
        }
        Ok(())
    }
}
