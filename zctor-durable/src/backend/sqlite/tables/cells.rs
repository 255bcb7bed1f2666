//! The values of a row in SQLite's four types. Times and UUIDs are strings that sort like their values.

use rusqlite::types::{Value as Stored, ValueRef};
use rusqlite::{Error, Result, Row};

use crate::backend::table::layout::{Cells, Column};
use crate::backend::table::text::{format_time, format_uuid, parse_time, parse_uuid};
use crate::backend::table::value::{Float, Type, Value};

pub(super) fn storage_class(of: Type) -> &'static str {
    match of {
        Type::Boolean | Type::Smallint | Type::Integer | Type::Bigint => "INTEGER",
        Type::Numeric => "ANY",
        Type::Real | Type::Double => "REAL",
        Type::Bytea => "BLOB",
        Type::Text
        | Type::Jsonb
        | Type::Uuid
        | Type::Timestamptz
        | Type::Timestamp
        | Type::Date => "TEXT",
    }
}

pub(super) fn parameter(of: Type, value: &Value) -> Stored {
    match value {
        Value::Null => Stored::Null,
        Value::Boolean(is_true) => i64::from(*is_true).into(),
        Value::Integer(number) => (*number).into(),
        // A string sorts after all integers, and with a fixed width like its number.
        Value::Large(number) => format!("{number:020}").into(),
        Value::Float(number) => number.0.into(),
        Value::Text(text) => text.clone().into(),
        Value::Bytes(bytes) => bytes.clone().into(),
        Value::Uuid(uuid) => format_uuid(uuid).into(),
        Value::Time(micros) => format_time(of, *micros).into(),
    }
}

pub(crate) fn cells(columns: &[Column], row: &Row<'_>) -> Result<Cells> {
    let cell = |(at, column): (usize, &Column)| {
        let stored = row.get_ref(at)?;
        value(column.of, stored)
            .ok_or_else(|| Error::InvalidColumnType(at, column.name.clone(), stored.data_type()))
    };
    columns.iter().enumerate().map(cell).collect()
}

fn value(of: Type, stored: ValueRef<'_>) -> Option<Value> {
    let value = match (of, stored) {
        (_, ValueRef::Null) => return Some(Value::Null),
        (Type::Boolean, ValueRef::Integer(number)) => Value::Boolean(number != 0),
        (_, ValueRef::Integer(number)) => Value::Integer(number),
        (_, ValueRef::Real(number)) => Value::Float(Float(number)),
        (_, ValueRef::Blob(bytes)) => Value::Bytes(bytes.to_vec()),
        (Type::Numeric, _) => Value::Large(stored.as_str().ok()?.parse().ok()?),
        (Type::Uuid, _) => Value::Uuid(parse_uuid(stored.as_str().ok()?)?),
        (Type::Timestamptz | Type::Timestamp | Type::Date, _) => {
            Value::Time(parse_time(stored.as_str().ok()?)?)
        }
        _ => Value::Text(stored.as_str().ok()?.to_owned()),
    };
    of.holds(&value).then_some(value)
}
