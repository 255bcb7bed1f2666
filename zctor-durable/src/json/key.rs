//! Keys as text, and their shards. Both are a stored format.
//!
//! A string is stored as it is, so that SQL can say `WHERE key = 'alice'`. Any other key is stored
//! as JSON. So is a string with a NUL, which databases do not keep in text, and a string that
//! begins with `"`, which would be mistaken for JSON.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zctor::extend::guard::plain;

use super::shape;
use super::state::decode_state;

const MAX_KEY_BYTES: usize = 512;

/// Returns the text of a key, unless the key would not come back from it.
///
/// If `Eq` ignores something that `Serialize` writes, such as the case of letters, equal keys have
/// several texts. That cannot be seen from one key.
pub(crate) fn encode_key<K: Serialize + DeserializeOwned + Eq>(
    key: &K,
) -> Result<Arc<str>, String> {
    let text = text_of(key)?;
    match decode_key::<K>(&text) {
        Ok(decoded) if decoded == *key => Ok(text.into()),
        Ok(_) => Err(format!(
            "its text `{}` would be loaded as another key; use a type that serde writes in full \
             and with a tag for each variant",
            plain(&text)
        )),
        Err(error) => Err(format!("it could not be loaded again: {error}")),
    }
}

/// Returns the key whose text is `text`. A text such as `42` is a string if `K` can be that string.
pub(crate) fn decode_key<K: Serialize + DeserializeOwned>(text: &str) -> Result<K, String> {
    let confirm = |key: K| match text_of(&key)? {
        again if again == text => Ok(key),
        again => Err(format!(
            "the text `{}` becomes `{}` when it is read and written; a key needs one text, so keep \
             its type unchanged, and use no `HashSet` in it",
            plain(text),
            plain(&again)
        )),
    };
    if text.starts_with('"') {
        return decode_state(text).and_then(confirm);
    }
    let as_string = K::deserialize(Value::from(text)).map_err(|error| plain(&error));
    as_string.and_then(confirm).or_else(|error| {
        match serde_json::from_str::<serde::de::IgnoredAny>(text) {
            Ok(_) => decode_state(text).and_then(confirm),
            Err(_) => Err(error),
        }
    })
}

fn text_of<K: Serialize>(key: &K) -> Result<String, String> {
    let too_long = || {
        format!(
            "it is longer than {MAX_KEY_BYTES} bytes; use a shorter key, such as an ID or a hash"
        )
    };
    if !shape::key_may_fit(key, MAX_KEY_BYTES)? {
        return Err(too_long());
    }
    let json = serde_json::to_string(key).map_err(|error| plain(&error))?;
    let string = json
        .starts_with('"')
        .then(|| serde_json::from_str::<String>(&json));
    let text = match string {
        Some(Ok(string)) if !string.starts_with('"') && !string.contains('\0') => string,
        _ => json,
    };
    match text.len() {
        ..=MAX_KEY_BYTES => Ok(text),
        _ => Err(too_long()),
    }
}

/// Returns one of 256 shards: the highest byte of the text's 64-bit FNV-1a after the finalizer of
/// SplitMix64. Without a finalizer, keys that differ in their last byte would share few shards.
pub(crate) fn shard_of(key: &str) -> u8 {
    let hash = key.bytes().fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3)
    });
    let hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (hash >> 56) as u8
}
