//! The column `key`, and its conversions from and to the stored text of `format/json/key.rs`.

use serde::de::DeserializeOwned;

use super::fields::in_column;
use super::probe::{ProbedColumn, probe};
use crate::backend::table::layout::{KEY, Table};
use crate::backend::table::text::{format_uuid, parse_uuid};
use crate::backend::table::value::{Type, Value};

/// A time stays a text, because two keys may differ by less than a microsecond.
pub(super) fn column<K: DeserializeOwned>() -> ProbedColumn {
    let found = probe::<K>();
    match found.of {
        Type::Smallint | Type::Integer | Type::Bigint | Type::Uuid if !found.is_nullable => found,
        _ => Type::Text.into(),
    }
}

impl Table {
    /// Like [`Table::sought_key`], but fails unless this process can write the key.
    pub(crate) fn key_value(&self, stored: &str) -> Result<Value, String> {
        let value = self.sought_key(stored)?;
        if value.is_large() && self.columns[KEY].of != Type::Numeric {
            return Err(self.too_large());
        }
        Ok(value)
    }

    pub(crate) fn is_too_narrow_for(&self, stored: &str) -> bool {
        self.columns[KEY].of == Type::Bigint
            && self.sought_key(stored).is_ok_and(|key| key.is_large())
    }

    pub(crate) fn too_large(&self) -> String {
        let widening = self.host.as_ref().and_then(|host| host.widening.as_deref());
        let remedy = widening.unwrap_or("widen the column");
        format!("the key is above `i64::MAX`, and the column `key` is `bigint`; {remedy}")
    }

    /// Returns the value from which [`Table::stored_key`] makes this text.
    pub(crate) fn sought_key(&self, stored: &str) -> Result<Value, String> {
        let column = &self.columns[KEY];
        let value = match column.of {
            Type::Text if stored.starts_with('"') => {
                serde_json::from_str(stored).ok().map(Value::Text)
            }
            Type::Text => Some(Value::Text(stored.to_owned())),
            Type::Uuid => parse_uuid(stored).map(Value::Uuid),
            _ => stored.parse().ok().and_then(Value::of_number),
        };
        let value = value
            .filter(|value| self.read_type(KEY).holds(value) && self.stored_key(value) == stored);
        value.ok_or_else(|| {
            let remedy = match column.of {
                Type::Text => "use keys without a NUL",
                Type::Uuid => "use keys that serde writes as a UUID with hyphens",
                _ => "use a type of key that serde writes and reads as the same integer",
            };
            in_column(
                column,
                &format!("the key does not fit `{}`; {remedy}", column.of.name()),
            )
        })
    }

    pub(crate) fn stored_key(&self, key: &Value) -> String {
        match key {
            Value::Text(text) if text.starts_with('"') => {
                serde_json::Value::from(&**text).to_string()
            }
            Value::Text(text) => text.clone(),
            Value::Uuid(uuid) => format_uuid(uuid),
            Value::Integer(number) => number.to_string(),
            Value::Large(number) => number.to_string(),
            // Only another program can have written it.
            other => format!("{other:?}"),
        }
    }
}
