//! A *pass*: deletes a view's rows without a state, and writes the rows of each state, in paced chunks.
//!
//! It starts no actor, so it evicts none: `rows/filling.rs` keeps it apart from the actors' writes.

use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};

use super::{Filler, MAX_BACKOFF, MIN_PAUSE, commit, unreadable};
use crate::backend::records::{Address, Write};
use crate::backend::table::layout::{FIRST_FIELD, KEY, Table};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::writes::ViewRows;
use crate::backend::{Found, Read};
use crate::base::error::StoreError;
use crate::engine::tenure::TenureByShard;
use crate::engine::transaction::Lost;
use crate::format::json::shard_of;
use crate::work::poison::errands::{Attempt, Denial, Errands};
use crate::work::poison::work::Work;

/// The keys that one read lists.
const SCAN: usize = 1_024;

/// One transaction has at most so many keys, and fewer if their states and rows exceed `CHUNK_BYTES`.
const MAX_CHUNK: usize = 256;
const CHUNK_BYTES: usize = 1 << 20;

/// The task pauses for so many times the duration of a chunk, so it slows down on a busy store.
const PAUSE_FACTOR: u32 = 3;

/// So many keys whose rows cannot be computed are kept, to try them again without another pass.
const MAX_BAD_KEYS: usize = 256;

impl Filler {
    /// Returns early only if all of these shards have left.
    pub(super) async fn pass(&mut self, shards: &TenureByShard) {
        let (table, before) = (Arc::clone(&self.view.table), lock(&self.view.status).keys);
        for seeks_orphans in [true, false] {
            let mut after = None;
            while self.has_shards() && shards.keys().any(|shard| self.shards.contains_key(shard)) {
                let keys = match seeks_orphans {
                    true => self.keys_with_rows(after.clone()).await,
                    false => {
                        self.engine
                            .backend
                            .keys(Arc::clone(&self.kind), after.clone(), SCAN)
                            .await
                    }
                };
                match keys {
                    Ok(keys) if keys.is_empty() => break,
                    Ok(mut keys) => {
                        after = keys.last().cloned();
                        keys.retain(|key| shards.contains_key(&shard_of(key)));
                        self.fill(keys, seeks_orphans).await;
                    }
                    Err(error) => self.back_off(&error).await,
                }
            }
        }
        let keys = lock(&self.view.status).keys - before;
        if keys > 0 && !self.engine.is_stopping() {
            let text = format_args!(
                "this node has filled the view `{}` for {keys} keys",
                table.name
            );
            self.engine.system.report(LogEntry::info("durable"), text);
        }
    }

    async fn keys_with_rows(
        &mut self,
        after: Option<Arc<str>>,
    ) -> Result<Vec<Arc<str>>, StoreError> {
        let table = Arc::clone(&self.view.table);
        let after = after
            .map(|key| table.sought_key(&key))
            .transpose()
            .map_err(StoreError::unreadable)?;
        let (equal, range) = (Vec::new(), after.map(|key| (Excluded(key), Unbounded)));
        // The fields may be large, or unreadable.
        let mut narrow = Table::clone(&table);
        narrow.columns.truncate(FIRST_FIELD);
        let page = Selection::new(
            Arc::new(narrow),
            None,
            Segment { equal, range },
            false,
            SCAN,
        );
        let mut rows = self.engine.backend.select(page).await?;
        rows.dedup_by(|one, other| one[KEY] == other[KEY]);
        Ok(rows
            .iter()
            .map(|cells| table.stored_key(&cells[KEY]).into())
            .collect())
    }

    /// Continues until each key is filled, is bad, or has left this node.
    pub(super) async fn fill(&mut self, mut keys: Vec<Arc<str>>, only_orphans: bool) {
        while !keys.is_empty() && self.has_shards() {
            let mut chunk = keys.split_off(keys.len().saturating_sub(self.chunk));
            chunk.retain(|key| self.shards.contains_key(&shard_of(key)));
            let (errands, shards) = (Arc::clone(&self.errands), self.shards.clone());
            // The search for orphans runs none of the user's code.
            let attempt = if only_orphans {
                Ok(Attempt::default())
            } else {
                begin(&errands, &self.view.table, &shards, &mut chunk, &mut keys).await
            };
            let (system, begun) = (self.engine.system.clone(), self.engine.system.now());
            let result = match attempt {
                Ok(attempt) => self.fill_chunk(&chunk, only_orphans, attempt).await,
                Err(Denial::Paused(error)) => {
                    for key in &chunk {
                        self.note_bad_key(Arc::clone(key), error.clone());
                    }
                    Ok(chunk.len())
                }
                Err(Denial::Halted(error)) => Err(StoreError::unavailable(error)),
                Err(Denial::Failed(error)) => Err(error),
            };
            let outdated = self.view.take_outdated();
            match result {
                Ok(done) => {
                    keys.extend(chunk.split_off(done));
                    keys.extend(outdated.into_iter().filter(|key| chunk.contains(key)));
                    self.report();
                    let took = self.engine.since(begun);
                    system
                        .sleep((took * PAUSE_FACTOR).clamp(MIN_PAUSE, MAX_BACKOFF))
                        .await;
                }
                Err(error) => {
                    self.chunk = (chunk.len() / 4).max(1);
                    keys.extend(chunk);
                    self.back_off(&error).await;
                }
            }
        }
    }

    /// Returns how many of the first keys have fit into the transaction.
    async fn fill_chunk(
        &mut self,
        keys: &[Arc<str>],
        only_orphans: bool,
        attempt: Attempt<'_>,
    ) -> Result<usize, StoreError> {
        let table = Arc::clone(&self.view.table);
        let values = Vec::from_iter(keys.iter().map(|key| table.key_value(key)));
        let addresses = Vec::from_iter(keys.iter().map(|key| self.address(key)));
        self.view.list(
            keys.iter()
                .zip(&values)
                .filter_map(|(key, value)| Some((Arc::clone(key), value.clone().ok()?))),
        );
        let states = self
            .engine
            .read(addresses.iter().cloned().map(Read::Actor).collect())
            .await;
        let (mut writes, mut bad_keys, mut bytes, mut done) = (Vec::new(), Vec::new(), 0, 0);
        for ((address, key), found) in addresses.into_iter().zip(values).zip(states) {
            if bytes >= CHUNK_BYTES {
                break;
            }
            done += 1;
            let found = found?;
            if let Found::Actor(Some(state), _) = &found {
                bytes += state.json.len();
            }
            let rows = match found {
                Found::Actor(None, _) => Ok(Vec::new()),
                _ if only_orphans => continue,
                Found::Actor(Some(state), _) => (self.compute)(&state, &key),
                Found::Unreadable(error) => Err(unreadable(&error)),
                Found::Receipt(_) | Found::ReceiptIds(_) => {
                    unreachable!("a read finds what it asks for")
                }
            };
            match (rows, key) {
                (Ok(rows), Ok(key)) => {
                    let rows = ViewRows {
                        key,
                        rows,
                        may_shrink: true,
                    };
                    let write = Write::Fill(address, Arc::clone(&table), rows);
                    bytes += write.bytes();
                    writes.push(write);
                }
                // The column cannot hold this key, so the table has no row for it either.
                (Ok(_), Err(_)) => {}
                (Err(_), _) if table.is_too_narrow_for(&address.key) => {
                    writes.push(self.view.omitted.add(&table, &address.key))
                }
                (Err(error), _) => bad_keys.push((address.key, error)),
            }
        }
        attempt.returned();
        let count = writes
            .iter()
            .filter(|it| matches!(it, Write::Fill(..)))
            .count() as u64;
        match (
            commit(&self.engine, &self.shards, writes).await,
            &keys[..done],
        ) {
            (Ok(()), _) => lock(&self.view.status).keys += count,
            (Err(Lost::Refused(error)), [key]) => {
                bad_keys.push((Arc::clone(key), error.to_string()))
            }
            (Err(lost), _) => return Err(lost.into()),
        }
        self.chunk = (done * CHUNK_BYTES / bytes.max(1)).clamp(1, MAX_CHUNK.min(4 * self.chunk));
        self.bad_keys.retain(|key, _| !keys[..done].contains(key));
        for (key, error) in bad_keys {
            let error = format!("{}: {error}", self.address(&key));
            self.note_bad_key(key, error);
        }
        Ok(done)
    }

    fn note_bad_key(&mut self, key: Arc<str>, error: String) {
        if self.bad_keys.len() < MAX_BAD_KEYS || self.bad_keys.contains_key(&key) {
            self.bad_keys.insert(key, error);
        } else {
            self.overflowed.insert(shard_of(&key));
        }
    }

    fn address(&self, key: &Arc<str>) -> Address {
        Address::new(Arc::clone(&self.kind), Arc::clone(key))
    }
}

/// Begins the attempt of a chunk, whose keys are all in `shards`. If it has a suspect, the others move to `later`.
async fn begin<'a>(
    errands: &'a Errands,
    view: &Table,
    shards: &'a TenureByShard,
    chunk: &mut Vec<Arc<str>>,
    later: &mut Vec<Arc<str>>,
) -> Result<Attempt<'a>, Denial> {
    let work = Work::Fill(view);
    let owned = Vec::from_iter(
        chunk
            .iter()
            .map(|key| (Arc::clone(key), &shards[&shard_of(key)])),
    );
    let Some(at) = errands.find_suspect(work, &owned).await? else {
        return errands.begin(work, &owned).await;
    };
    let suspect = chunk.remove(at);
    later.append(chunk);
    chunk.push(suspect);
    errands.begin(work, &owned[at..=at]).await
}
