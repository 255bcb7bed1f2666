//! Shows a stored message as JSON, without knowing its type.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

/// Returns the fields of an encoded message as an object, or None if it is damaged.
pub(super) fn as_json(message: &[u8]) -> Option<String> {
    // A name that is not UTF-8 has the context of a trace.
    let fields = zctor_codec::fields_of(message)?.into_iter();
    let fields = fields.filter_map(|(name, value)| Some((str::from_utf8(name).ok()?, value)));
    let entries = fields.map(|(name, value)| {
        let Text(value) = zctor_codec::decode_stored(value).ok()?;
        Some(format!("{}:{value}", Value::from(name)))
    });
    Some(format!(
        "{{{}}}",
        entries.collect::<Option<Vec<_>>>()?.join(",")
    ))
}

/// The JSON of any value. Unlike a `Value`, it takes bytes and keys of any type, and keeps the order of fields.
struct Text(String);

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Text, D::Error> {
        deserializer.deserialize_any(Writer).map(Text)
    }
}

struct Writer;

macro_rules! scalars {
    ($($method:ident: $type:ty),*) => {$(
        fn $method<E>(self, value: $type) -> Result<String, E> {
            Ok(Value::from(value).to_string())
        }
    )*};
}

impl<'de> Visitor<'de> for Writer {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    scalars!(visit_bool: bool, visit_i64: i64, visit_u64: u64, visit_f64: f64, visit_str: &str);

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<String, E> {
        Ok(format!("\"{}\"", hex::encode(bytes)))
    }

    fn visit_unit<E>(self) -> Result<String, E> {
        Ok("null".to_owned())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<String, A::Error> {
        let mut items = Vec::new();
        while let Some(Text(item)) = seq.next_element()? {
            items.push(item);
        }
        Ok(format!("[{}]", items.join(",")))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<String, A::Error> {
        let mut entries = Vec::new();
        while let Some((Text(key), Text(value))) = map.next_entry()? {
            entries.push((key, value));
        }
        // JSON has no compound keys, so such a map becomes a list of pairs.
        let is_list = entries.iter().any(|(key, _)| key.starts_with(['[', '{']));
        let entries = entries
            .iter()
            .map(|(key, value)| match (is_list, key.starts_with('"')) {
                (true, _) => format!("[{key},{value}]"),
                (false, true) => format!("{key}:{value}"),
                (false, false) => format!("\"{key}\":{value}"),
            });
        let entries = Vec::from_iter(entries).join(",");
        Ok(if is_list {
            format!("[{entries}]")
        } else {
            format!("{{{entries}}}")
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn values_that_json_lacks_are_shown() {
        let value = (
            BTreeMap::from([(1, "<\"")]),
            BTreeMap::from([((1, 2), ())]),
            u64::MAX,
            255_u128,
            -0.5,
            Ok::<_, ()>(true),
        );
        let mut bytes = Vec::new();
        zctor_codec::encode_value(&value, &mut bytes).unwrap();
        let message = [
            b"\x01V\x01a",
            &(bytes.len() as u32).to_le_bytes()[..],
            &bytes,
        ]
        .concat();
        let json = r#"{"a":[{"1":"<\""},[[[1,2],null]],18446744073709551615,"000000000000000000000000000000ff",-0.5,{"Ok":true}]}"#;
        assert_eq!(as_json(&message).unwrap(), json);
        assert_eq!(as_json(&message[..message.len() - 1]), None);
    }
}
