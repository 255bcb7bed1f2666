//! Finds the column of a Rust type, from the first thing that its `Deserialize` asks for. The results are a
//! stored format.
//!
//! UUIDs and times ask for a string, so the name of the visitor's result tells them apart. That needs no
//! dependency on their crates, and sees through aliases and `#[serde(transparent)]`.

use std::any::type_name;

use serde::de::value::Error;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};

use crate::backend::table::value::Type;

/// Ends the search in a type such as `struct List(Option<Box<List>>)`.
const MAX_WRAPPERS: usize = 32;

const JSON: &str = "its type is stored as JSON, which the stores order differently; index a field with a number, a string, a time or an externally tagged enum";
const ZONED: &str = "a time with its zone is stored as text, which does not sort by time; index a field with its `Timestamp`";

#[derive(Clone, Copy, Debug)]
pub(super) struct ProbedColumn {
    pub(super) of: Type,
    pub(super) is_nullable: bool,
    pub(super) is_u64: bool,
    /// The path of the type that is made from a string, or "".
    pub(super) parsed: &'static str,
    /// The reason why it cannot be in an index.
    pub(super) unordered: Option<&'static str>,
}

impl From<Type> for ProbedColumn {
    fn from(of: Type) -> ProbedColumn {
        ProbedColumn {
            of,
            is_nullable: false,
            is_u64: false,
            parsed: "",
            unordered: (of == Type::Jsonb).then_some(JSON),
        }
    }
}

pub(super) fn probe<T: DeserializeOwned>() -> ProbedColumn {
    let mut probe = Probe {
        found: Type::Jsonb.into(),
        wrappers: 0,
    };
    _ = T::deserialize(&mut probe);
    probe.found
}

/// Ignores the modules in `path`, which are private to their crates.
pub(super) fn crate_and_name(path: &str) -> Option<(&str, &str)> {
    let path = path.split_once('<').map_or(path, |(path, _)| path);
    path.split("::").next().zip(path.rsplit("::").next())
}

fn of_string(path: &'static str) -> ProbedColumn {
    let of = match crate_and_name(path) {
        Some(("uuid", "Uuid")) => Type::Uuid,
        Some(("chrono", "DateTime") | ("jiff", "Timestamp")) => Type::Timestamptz,
        Some(("chrono", "NaiveDateTime") | ("jiff", "DateTime")) => Type::Timestamp,
        Some(("chrono", "NaiveDate") | ("jiff", "Date")) => Type::Date,
        Some(("jiff", "ZonedDateTime" | "Zoned")) => {
            return ProbedColumn {
                unordered: Some(ZONED),
                ..Type::Text.into()
            };
        }
        _ => Type::Text,
    };
    ProbedColumn {
        parsed: path,
        ..of.into()
    }
}

fn of_sequence(path: &str) -> Type {
    match path == type_name::<Vec<u8>>() || path.starts_with("[u8;") {
        true => Type::Bytea,
        false => Type::Jsonb,
    }
}

struct Probe {
    found: ProbedColumn,
    wrappers: usize,
}

impl Probe {
    /// Records the result. It fails, because there is no value to deserialize.
    fn finish<T>(&mut self, found: impl Into<ProbedColumn>) -> Result<T, Error> {
        self.found = ProbedColumn {
            is_nullable: self.found.is_nullable,
            ..found.into()
        };
        Err(Error::custom("only the type is needed"))
    }

    fn enter(&mut self) -> Result<&mut Probe, Error> {
        self.wrappers += 1;
        match self.wrappers {
            ..=MAX_WRAPPERS => Ok(self),
            _ => self.finish(Type::Jsonb),
        }
    }
}

macro_rules! columns {
    ($($($method:ident($($unused:ty),*))|+ => $found:expr,)*) => {$($(
        fn $method<V: Visitor<'de>>(self, $(_: $unused,)* _: V) -> Result<V::Value, Error> {
            self.finish($found)
        }
    )+)*};
}

impl<'de> Deserializer<'de> for &mut Probe {
    type Error = Error;

    columns! {
        deserialize_bool() => Type::Boolean,
        deserialize_i8() | deserialize_u8() | deserialize_i16() => Type::Smallint,
        deserialize_u16() | deserialize_i32() => Type::Integer,
        deserialize_u32() | deserialize_i64() => Type::Bigint,
        deserialize_u64() => ProbedColumn { is_u64: true, ..Type::Bigint.into() },
        deserialize_f32() => Type::Real,
        deserialize_f64() => Type::Double,
        deserialize_char() | deserialize_enum(&str, &[&str]) => Type::Text,
        deserialize_str() | deserialize_string() => of_string(type_name::<V::Value>()),
        deserialize_bytes() | deserialize_byte_buf() => Type::Bytea,
        deserialize_seq() | deserialize_tuple(usize) => of_sequence(type_name::<V::Value>()),
        deserialize_any() => Type::Jsonb,
    }

    serde::forward_to_deserialize_any!(i128 u128 unit unit_struct tuple_struct map identifier ignored_any);

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.found.is_nullable = true;
        visitor.visit_some(self.enter()?)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self.enter()?)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &str,
        fields: &[&str],
        _: V,
    ) -> Result<V::Value, Error> {
        self.finish(match (name, fields) {
            ("SystemTime", ["secs_since_epoch", "nanos_since_epoch"]) => Type::Timestamptz,
            _ => Type::Jsonb,
        })
    }
}
