//! The types of columns, and their values.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

/// The names are a stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Type {
    Boolean,
    Smallint,
    Integer,
    Bigint,
    /// A wide key, which holds each `i64` and each `u64`.
    Numeric,
    Real,
    Double,
    Text,
    Bytea,
    Uuid,
    Timestamptz,
    /// A date and a time without a zone.
    Timestamp,
    Date,
    Jsonb,
}

impl Type {
    /// Returns its name in PostgreSQL, which errors use on each store.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Type::Boolean => "boolean",
            Type::Smallint => "smallint",
            Type::Integer => "integer",
            Type::Bigint => "bigint",
            Type::Numeric => "numeric(20,0)",
            Type::Real => "real",
            Type::Double => "double precision",
            Type::Text => "text",
            Type::Bytea => "bytea",
            Type::Uuid => "uuid",
            Type::Timestamptz => "timestamptz",
            Type::Timestamp => "timestamp",
            Type::Date => "date",
            Type::Jsonb => "jsonb",
        }
    }

    /// Returns true if each store can keep this value, which is not null, in a column of this type.
    pub(crate) fn holds(self, value: &Value) -> bool {
        /// The years 1 to 9999, whose texts sort like their times.
        const TIMES: std::ops::Range<i64> = -62_135_596_800_000_000..253_402_300_800_000_000;
        match (self, value) {
            (Type::Boolean, Value::Boolean(_))
            | (Type::Bigint | Type::Numeric, Value::Integer(_))
            | (Type::Bytea, Value::Bytes(_))
            | (Type::Uuid, Value::Uuid(_)) => true,
            (Type::Numeric, Value::Large(number)) => i64::try_from(*number).is_err(),
            (Type::Smallint, Value::Integer(number)) => i16::try_from(*number).is_ok(),
            (Type::Integer, Value::Integer(number)) => i32::try_from(*number).is_ok(),
            (Type::Real, Value::Float(Float(number))) => {
                number.is_finite() && f64::from(*number as f32) == *number
            }
            (Type::Double, Value::Float(number)) => number.0.is_finite(),
            (Type::Text | Type::Jsonb, Value::Text(text)) => !text.contains('\0'),
            (Type::Timestamptz | Type::Timestamp | Type::Date, Value::Time(micros)) => {
                TIMES.contains(micros)
            }
            _ => false,
        }
    }
}

/// One cell. Null sorts first, like `None`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Value {
    Null,
    Boolean(bool),
    Integer(i64),
    /// A key above `i64::MAX`.
    Large(u64),
    Float(Float),
    /// A string, or JSON.
    Text(String),
    Bytes(Vec<u8>),
    Uuid([u8; 16]),
    /// Microseconds since 1970. A date is its midnight.
    Time(i64),
}

impl Value {
    pub(crate) fn of_number(number: i128) -> Option<Value> {
        let small = number.try_into().map(Value::Integer);
        small.or_else(|_| number.try_into().map(Value::Large)).ok()
    }

    pub(crate) fn is_large(&self) -> bool {
        matches!(self, Value::Large(_))
    }

    /// Returns roughly its size in memory and in a statement.
    pub(crate) fn bytes(&self) -> usize {
        32 + match self {
            Value::Text(text) => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            _ => 0,
        }
    }
}

/// A float whose two zeros are equal, as in SQL.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Float(pub(crate) f64);

impl Ord for Float {
    fn cmp(&self, other: &Float) -> Ordering {
        (self.0 + 0.0).total_cmp(&(other.0 + 0.0))
    }
}

impl PartialOrd for Float {
    fn partial_cmp(&self, other: &Float) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Float {
    fn eq(&self, other: &Float) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Float {}

impl Hash for Float {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.0 + 0.0).to_bits().hash(state);
    }
}
