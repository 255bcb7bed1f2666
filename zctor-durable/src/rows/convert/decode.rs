//! A deserializer from one cell to its field.

use serde::de::value::SeqDeserializer;
use serde::de::{DeserializeOwned, Deserializer, IntoDeserializer, Visitor};
use serde_json::{Deserializer as Json, Error};

use crate::backend::table::layout::Column;
use crate::backend::table::text::{SECOND, format_time, format_uuid};
use crate::backend::table::value::{Type, Value};
use crate::format::redact;

pub(super) fn cell<T: DeserializeOwned>(column: &Column, cell: &Value) -> Result<T, String> {
    let Column {
        of, is_nullable, ..
    } = *column;
    let field = match cell {
        Value::Null if !is_nullable => {
            return Err("the value is null; make the field an `Option`".to_owned());
        }
        Value::Text(json) if of == Type::Jsonb && !is_nullable => serde_json::from_str(json),
        _ => T::deserialize(Decoder { of, cell }),
    };
    field.map_err(|error| format!("the value cannot be read ({}); make the field's `Deserialize` accept it, for example with `#[serde(default)]` on a new field, or after a rename with `#[serde(rename = \"old\", alias = \"new\")]`, which reads both names and writes the one that a rollback can read", redact::error(error)))
}

struct Decoder<'a> {
    of: Type,
    cell: &'a Value,
}

impl<'de> Deserializer<'de> for Decoder<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.cell {
            Value::Null => visitor.visit_none(),
            Value::Boolean(value) => visitor.visit_bool(*value),
            // As in JSON, because the visitor of an unsigned type may have no `visit_i64`.
            Value::Integer(number @ 0..) => visitor.visit_u64(number.unsigned_abs()),
            Value::Integer(number) => visitor.visit_i64(*number),
            Value::Large(number) => visitor.visit_u64(*number),
            Value::Float(number) => visitor.visit_f64(number.0),
            Value::Text(text) => visitor.visit_borrowed_str(text),
            Value::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
            Value::Uuid(uuid) => visitor.visit_str(&format_uuid(uuid)),
            Value::Time(micros) => visitor.visit_str(&format_time(self.of, *micros)),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct tuple_struct map identifier ignored_any
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match (self.of, self.cell) {
            (_, Value::Null) => visitor.visit_none(),
            (Type::Jsonb, Value::Text(json)) => visitor.visit_some(&mut Json::from_str(json)),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.cell {
            Value::Bytes(bytes) => {
                SeqDeserializer::new(bytes.iter().copied()).deserialize_any(visitor)
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    /// Reads a `SystemTime`.
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let Value::Time(micros) = self.cell else {
            return self.deserialize_any(visitor);
        };
        let parts = [micros.div_euclid(SECOND), micros.rem_euclid(SECOND) * 1_000];
        SeqDeserializer::new(parts.into_iter()).deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.cell {
            Value::Text(json) if json.starts_with('{') && !variants.contains(&&**json) => {
                Json::from_str(json).deserialize_enum(name, variants, visitor)
            }
            Value::Text(variant) => visitor.visit_enum(variant.as_str().into_deserializer()),
            _ => self.deserialize_any(visitor),
        }
    }
}
