//! The replicated actor: a map from keys to values with versions.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;

pub const MAX_VALUE: usize = 512 << 10;

#[actor(replicated)]
pub enum Store {
    /// Changes a key, unless its version differs from `expected`. Replies with the new version.
    #[reply(u64, error = Refusal)]
    Write {
        key: String,
        change: Change,
        expected: Option<u64>,
    },
    /// Reads a key, with all writes that any node has acknowledged.
    #[query]
    #[reply(Item)]
    Read { key: String },
    /// Reads a key from the local replica, if it has reached `version` there.
    #[query(stale)]
    #[reply(Option<Item>)]
    Peek { key: String, version: u64 },
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Change {
    Put(Bytes),
    Append(Bytes),
    Delete,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Refusal {
    Conflict { version: u64 },
    TooLarge,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Item {
    /// The number of writes to the key. A deleted key keeps it, so no version occurs twice.
    pub version: u64,
    pub value: Option<Bytes>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Items(BTreeMap<String, Item>);

impl Items {
    fn get(&self, key: &str) -> Item {
        self.0.get(key).cloned().unwrap_or_default()
    }
}

#[handlers]
impl StoreActor for Items {
    fn write(
        &mut self,
        key: String,
        change: Change,
        expected: Option<u64>,
    ) -> Result<u64, Refusal> {
        let Item { version, value } = self.get(&key);
        if expected.is_some_and(|it| it != version) {
            return Err(Refusal::Conflict { version });
        }
        let value = match change {
            Change::Put(value) => Some(value),
            Change::Append(tail) => Some([value.unwrap_or_default(), tail].concat().into()),
            Change::Delete => None,
        };
        if value.as_ref().is_some_and(|it| it.len() > MAX_VALUE) {
            return Err(Refusal::TooLarge);
        }
        let version = version + 1;
        self.0.insert(key, Item { version, value });
        Ok(version)
    }

    fn read(&self, key: String) -> Item {
        self.get(&key)
    }

    fn peek(&self, key: String, version: u64) -> Option<Item> {
        Some(self.get(&key)).filter(|item| item.version >= version)
    }
}
