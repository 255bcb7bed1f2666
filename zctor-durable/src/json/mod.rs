//! States and keys as text.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub(crate) fn encode_state<S: Serialize + DeserializeOwned>(state: &S) -> Result<String, String> {
    serde_json::to_string(state).map_err(|error| error.to_string())
}

pub(crate) fn decode_state<S: DeserializeOwned>(json: &str) -> Result<S, String> {
    serde_json::from_str(json).map_err(|error| error.to_string())
}

pub(crate) fn encode_key<K: Serialize + DeserializeOwned + Eq>(
    key: &K,
) -> Result<Arc<str>, String> {
    encode_state(key).map(Arc::from)
}

pub(crate) fn decode_key<K: Serialize + DeserializeOwned>(text: &str) -> Result<K, String> {
    decode_state(text)
}

pub(crate) fn shard_of(key: &str) -> u16 {
    key.len() as u16
}
