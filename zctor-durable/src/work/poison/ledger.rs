//! The *ledger*: the stored records of one enum's errands. This is a stored format.
//!
//! The records are the receipts of a made-up actor. So one read lists them, and they expire. They have only
//! hashes of keys, because a purge leaves the row of a chunk behind.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use super::crashes::ErrandRecord;
use super::work::Work;
use crate::backend::records::{Address, Receipt, Write};
use crate::backend::{Found, Read};
use crate::base::error::StoreError;
use crate::base::time::{Millis, WallTime};
use crate::engine::shared::Engine;
use crate::format::json::{fnv, shard_of};

const DAY: Millis = 24 * 60 * 60 * 1_000;
const PAGE: usize = 1_024;
const CHUNK: &str = "chunk ";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ErrandId {
    pub(super) key: u64,
    pub(super) code: u64,
    arguments: u64,
}

/// Its highest byte is the shard.
pub(super) fn hash_key(key: &str) -> u64 {
    let mixed = fnv(key.bytes()).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    u64::from(shard_of(key)) << 56 | mixed >> 8
}

impl ErrandId {
    pub(super) fn new(key: &str, work: Work<'_>) -> ErrandId {
        ErrandId {
            key: hash_key(key),
            code: work.code(),
            arguments: work.arguments(),
        }
    }

    pub(super) fn shard(self) -> u8 {
        (self.key >> 56) as u8
    }

    /// Returns its form in the record of a chunk, which no purge changes. Many keys share it, at the cost of a probe.
    pub(super) fn blurred(self) -> ErrandId {
        let key = self.key >> 32 << 32;
        ErrandId { key, ..self }
    }

    fn text(self) -> Arc<str> {
        format!("{:x} {:x} {:x}", self.key, self.code, self.arguments).into()
    }

    fn parse(text: &str) -> Option<ErrandId> {
        let mut parts = text.split(' ');
        let mut next = || u64::from_str_radix(parts.next()?, 16).ok();
        Some(ErrandId {
            key: next()?,
            code: next()?,
            arguments: next()?,
        })
    }
}

#[derive(Default)]
pub(super) struct Entries {
    pub(super) records: BTreeMap<ErrandId, ErrandRecord>,
    /// The errands that were begun for many keys together, and have not returned. Their IDs have only the upper
    /// half of the key's hash, so look them up by `ErrandId::blurred`.
    pub(super) in_chunks: BTreeSet<ErrandId>,
}

impl Entries {
    pub(super) fn get(&self, id: ErrandId) -> Option<ErrandRecord> {
        let of_chunk = || (self.in_chunks.contains(&id.blurred())).then(ErrandRecord::first);
        self.records.get(&id).cloned().or_else(of_chunk)
    }

    pub(super) fn retain_shards(&mut self, keeps: impl Fn(u8) -> bool) {
        self.records.retain(|id, _| keeps(id.shard()));
        self.in_chunks.retain(|id| keeps(id.shard()));
    }

    /// Returns None for a row that it cannot read, which a later release may have written.
    fn add(&mut self, id: &str, json: &[u8]) -> Option<()> {
        if id.starts_with(CHUNK) {
            let (code, keys): (u64, Vec<u32>) = serde_json::from_slice(json).ok()?;
            self.in_chunks.extend(keys.into_iter().map(|key| ErrandId {
                key: u64::from(key) << 32,
                code,
                arguments: 0,
            }));
        } else {
            let record = serde_json::from_slice(json).ok()?;
            self.records.insert(ErrandId::parse(id)?, record);
        }
        Some(())
    }
}

pub(super) struct Ledger(Address);

impl Ledger {
    pub(super) fn of(kind: &str) -> Ledger {
        // No stored name has a slash.
        Ledger(Address::new(format!("{kind}/errands"), ""))
    }

    pub(super) async fn read(&self, engine: &Engine) -> Result<Entries, StoreError> {
        let mut entries = Entries::default();
        for ids in self.ids(engine).await?.chunks(PAGE) {
            let read = |id| Read::Receipt(self.0.clone(), Arc::clone(id));
            let reads = ids.iter().map(read).collect();
            for (id, found) in ids.iter().zip(engine.read(reads).await) {
                if let Found::Receipt(Some(row)) = found?
                    && row.expires > engine.now()
                {
                    entries.add(id, &row.reply);
                }
            }
        }
        Ok(entries)
    }

    async fn ids(&self, engine: &Engine) -> Result<Vec<Arc<str>>, StoreError> {
        let mut all = Vec::new();
        loop {
            let read = Read::ReceiptIds {
                of: self.0.clone(),
                from: all.pop().unwrap_or_default(),
                limit: PAGE,
            };
            let before = all.len();
            if let Some(Found::ReceiptIds(ids)) = engine.read(vec![read]).await.pop().transpose()? {
                all.extend(ids);
            }
            if all.len() < before + PAGE {
                return Ok(all);
            }
        }
    }

    pub(super) fn put(&self, id: ErrandId, record: &ErrandRecord, now: WallTime) -> Write {
        let days = if record.has_failed_probe() { 30 } else { 1 };
        self.row(id.text(), record, now + days * DAY)
    }

    pub(super) fn delete(&self, id: ErrandId) -> Write {
        Write::DeleteReceipt(self.0.clone(), id.text())
    }

    /// Returns the writes that add and delete one row for all keys of a chunk.
    pub(super) fn chunk(&self, engine: &Engine, work: Work<'_>, keys: &[Arc<str>]) -> [Write; 2] {
        let id = Arc::from(format!("{CHUNK}{}", engine.ids.next().0));
        let keys = Vec::from_iter(keys.iter().map(|key| hash_key(key) >> 32));
        [
            self.row(Arc::clone(&id), &(work.code(), keys), engine.now() + DAY),
            Write::DeleteReceipt(self.0.clone(), id),
        ]
    }

    /// Returns the writes that delete all records of a key, including expired ones.
    pub(super) async fn erase(&self, engine: &Engine, key: &str) -> Result<Vec<Write>, StoreError> {
        let ids = self.ids(engine).await?;
        let ids = ids.iter().filter_map(|id| ErrandId::parse(id));
        let own = ids.filter(|id| id.key == hash_key(key));
        Ok(own.map(|id| self.delete(id)).collect())
    }

    fn row(&self, id: Arc<str>, value: &impl Serialize, expires: WallTime) -> Write {
        let receipt = Receipt {
            digest: 0,
            reply: serde_json::to_vec(value).unwrap_or_default().into(),
            expires,
        };
        Write::Receipt(self.0.clone(), id, receipt)
    }
}
