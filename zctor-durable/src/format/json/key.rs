//! Keys as text, and their shards. Both are a stored format.
//!
//! A string is stored as it is, so that SQL can say `WHERE key = 'alice'`. Any other key is stored
//! as JSON. So is a string with a NUL, which databases do not keep in text, and a string that
//! begins with `"`, which would be mistaken for JSON.
//!
//! The text is the identity of a key. If `Eq` ignores something that `Serialize` writes, such as the
//! case of letters, equal keys have separate rows, and through [`spelling`] separate actors.

use std::any::TypeId;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zctor::extend::guard::{catch, plain};

use super::shape::{self, KeySurvey};
use super::state::decode_state;
use crate::format::redact;

pub(crate) const MAX_KEY_BYTES: usize = 512;
/// A `HashSet` of two comes back in its order about every second time. After so many rounds, a key
/// with a random order is always refused, and not spread over several rows.
const SET_ROUNDS: usize = 100;

const ANOTHER_KEY: &str = "its text would be loaded as another key; use a type that serde writes in full \
    and with a tag for each variant";
const ANOTHER_TEXT: &str = "the text changes when it is read and written; a key needs one text, so keep \
    its type and the order of its fields, and replace a `HashSet` in it with a `BTreeSet`";

/// Returns the text of a key, unless the key would not come back from it.
pub(crate) fn encode_key<K: Serialize + DeserializeOwned + Eq>(
    key: &K,
) -> Result<Arc<str>, String> {
    let (text, survey) = survey(key)?;
    let rounds = if survey.has_hash_set { SET_ROUNDS } else { 1 };
    for _ in 0..rounds {
        let decoded = decode_key::<K>(&text);
        if decoded.map_err(|error| format!("it could not be loaded again: {error}"))? != *key {
            return Err(ANOTHER_KEY.to_owned());
        }
    }
    Ok(text.into())
}

/// Returns the function that tells equal keys apart, or `None` if equal keys have equal texts.
pub(crate) fn spelling<K: Serialize + 'static>() -> Option<fn(&K) -> Option<String>> {
    macro_rules! is_one_of {
        ($($type:ty),*) => { [$(TypeId::of::<$type>()),*].contains(&TypeId::of::<K>()) };
    }
    let is_string = is_one_of!(String, Box<str>, Arc<str>);
    let is_integer = is_one_of!(
        u8, u16, u32, u64, u128, usize, i8, i16, i32, i64, i128, isize
    );
    if is_string || is_integer {
        return None;
    }
    Some(|key| Some(catch(|| survey(key)).flatten().ok()?.0))
}

/// Returns the key whose text is `text`. A text such as `42` is a string if `K` can be that string.
pub(crate) fn decode_key<K: Serialize + DeserializeOwned>(text: &str) -> Result<K, String> {
    let confirm = |key: K| match survey(&key)?.0 == text {
        true => Ok(key),
        false => Err(ANOTHER_TEXT.to_owned()),
    };
    if text.starts_with('"') {
        return decode_state(text).and_then(confirm);
    }
    let as_string = K::deserialize(Value::from(text)).map_err(redact::error);
    as_string.and_then(confirm).or_else(|error| {
        match serde_json::from_str::<serde::de::IgnoredAny>(text) {
            Ok(_) => decode_state(text).and_then(confirm),
            Err(_) => Err(error),
        }
    })
}

/// Returns the text of a key, without decoding it.
fn survey<K: Serialize>(key: &K) -> Result<(String, KeySurvey), String> {
    let too_long = || {
        format!(
            "it is longer than {MAX_KEY_BYTES} bytes; use a shorter key, such as an ID or a hash"
        )
    };
    let survey = shape::of_key(key, MAX_KEY_BYTES)?.ok_or_else(too_long)?;
    let json = serde_json::to_string(key).map_err(|error| plain(&error))?;
    let string = json
        .starts_with('"')
        .then(|| serde_json::from_str::<String>(&json));
    let text = match string {
        Some(Ok(string)) if !string.starts_with('"') && !string.contains('\0') => string,
        _ => json,
    };
    match text.len() {
        ..=MAX_KEY_BYTES => Ok((text, survey)),
        _ => Err(too_long()),
    }
}

/// Returns one of 256 shards: the highest byte of the text's 64-bit FNV-1a after the finalizer of
/// SplitMix64. Without a finalizer, keys that differ in their last byte would share few shards.
pub(crate) fn shard_of(key: &str) -> u8 {
    let hash = fnv(key.bytes());
    let hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (hash >> 56) as u8
}

/// Returns the 64-bit FNV-1a, a hash that is the same in each build.
pub(crate) fn fnv(bytes: impl Iterator<Item = u8>) -> u64 {
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3)
    })
}
