//! The task that fills a view for the keys of this node's shards, whenever their marks are not current.
//!
//! A *pass* deletes the rows without a state, writes the rows of each state, and then sets the marks. It
//! starts no actor, so it evicts none: `rows/filling.rs` keeps it apart from the actors' writes.

use std::collections::{BTreeMap, HashSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;
use std::time::Duration;

use zctor::System;
use zctor::extend::LogEntry;
use zctor::extend::guard::lock;

use super::filling::Filling;
use super::progress::{Progress, trusts_marks};
use super::tables::Tables;
use super::upgrades::{PAUSED, UpgradePause};
use crate::backend::records::{Address, StateRow, Write};
use crate::backend::roster::Shards;
use crate::backend::table::layout::{Cells, FIRST_FIELD, KEY, Table};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::value::Value;
use crate::backend::table::writes::{MarkChange, ViewRows};
use crate::backend::{Found, Read};
use crate::backoff::Backoff;
use crate::engine::shared::Engine;
use crate::engine::tenure::TenureByShard;
use crate::engine::transaction::{Chain, Lost};
use crate::error::StoreError;
use crate::format::json::shard_of;

/// The keys that one read lists.
const SCAN: usize = 1_024;

/// One transaction has at most so many keys, and fewer if their states and rows exceed `CHUNK_BYTES`.
const MAX_CHUNK: usize = 256;
const CHUNK_BYTES: usize = 1 << 20;

/// The task pauses for so many times the duration of a chunk, so it slows down on a busy store.
const PAUSE_FACTOR: u32 = 3;
const MIN_PAUSE: Duration = Duration::from_millis(10);

/// A node of a shared store looks this often for new shards, and for marks that someone has deleted.
const TICK: Duration = Duration::from_millis(500);
const TICKS_PER_READ: u32 = 20;

const MAX_BACKOFF: Duration = Duration::from_secs(10);
const BACKOFF: Backoff = Backoff::new(MIN_PAUSE, MAX_BACKOFF);

/// So many keys whose rows cannot be computed are kept, to try them again without another pass.
const MAX_BAD_KEYS: usize = 256;

/// Computes the rows of one view from a stored state, and from the value of its column `key`.
pub(crate) type Compute =
    Box<dyn FnMut(&StateRow, &Result<Value, String>) -> Result<Vec<Cells>, String> + Send>;

/// Starts a task for each view. They call the user's code, so they run with the actors.
pub(crate) fn spawn(
    system: &System,
    engine: &Arc<Engine>,
    tables: &Tables,
    computer: &dyn Fn(usize) -> Compute,
) {
    for (at, view) in tables.views.iter().enumerate() {
        let filler = Filler {
            engine: Arc::clone(engine),
            kind: view.filling.table.kind.as_str().into(),
            view: Arc::clone(&view.filling),
            compute: computer(at),
            upgrades: UpgradePause::new(&view.filling.table),
            chunk: 4,
            backoff: MIN_PAUSE,
            shards: TenureByShard::new(),
            bad_keys: BTreeMap::new(),
            overflowed: HashSet::new(),
        };
        system.spawn(filler.run());
    }
}

pub(crate) fn unreadable(error: &str) -> String {
    format!("its state cannot be read: {error}")
}

/// Returns true if a problem says that a state keeps one of these views from being filled.
pub(crate) fn reports_unreadable(tables: &Tables) -> bool {
    let mut errors = tables
        .views
        .iter()
        .filter_map(|view| lock(&view.filling.status).error.clone());
    errors.any(|error| error.contains(&unreadable("")))
}

struct Filler {
    engine: Arc<Engine>,
    kind: Arc<str>,
    view: Arc<Filling>,
    compute: Compute,
    upgrades: UpgradePause,
    chunk: usize,
    backoff: Duration,
    /// The shards that are in a pass, or have had one and wait for their bad keys.
    shards: TenureByShard,
    /// With their errors.
    bad_keys: BTreeMap<Arc<str>, String>,
    /// The shards with further bad keys. They get another pass when the known ones are mended.
    overflowed: HashSet<u8>,
}

impl Filler {
    async fn run(mut self) {
        let engine = Arc::clone(&self.engine);
        while !self.engine.is_stopping() {
            let owned = self.owned();
            match self.round(&owned).await {
                Err(error) => self.back_off(&error).await,
                Ok(true) => engine.system.sleep(TICK).await,
                // It stays complete, and a simulation can skip years.
                Ok(false) if !engine.is_shared() && self.shards.is_empty() => return,
                Ok(false) => {
                    let claims = |shards: &TenureByShard| {
                        Vec::from_iter(shards.iter().map(|(at, tenure)| (*at, tenure.claim())))
                    };
                    for _ in 0..TICKS_PER_READ {
                        engine.system.sleep(TICK).await;
                        if claims(&self.owned()) != claims(&owned) {
                            break;
                        }
                    }
                }
            }
        }
    }

    fn owned(&self) -> TenureByShard {
        let owned = self.engine.owned.of(&self.kind);
        let tenures =
            (0..=u8::MAX).filter_map(|shard| Some((shard, Arc::clone(owned.tenure(shard)?))));
        tenures
            .filter(|(_, tenure)| tenure.enter().is_ok())
            .collect()
    }

    /// Forgets the shards that have left. Returns true if any remains.
    fn has_shards(&mut self) -> bool {
        let is_stopping = self.engine.is_stopping();
        self.shards
            .retain(|_, tenure| !is_stopping && tenure.enter().is_ok());
        self.overflowed
            .retain(|shard| self.shards.contains_key(shard));
        self.bad_keys
            .retain(|key, _| self.shards.contains_key(&shard_of(key)));
        !self.shards.is_empty()
    }

    /// Fills the shards that need it. Returns true if another round should follow soon.
    async fn round(&mut self, owned: &TenureByShard) -> Result<bool, StoreError> {
        let Progress {
            filled,
            stamped,
            begun,
        } = Progress::read(&*self.engine.backend, &self.view.table).await?;
        let mut new = owned.clone();
        new.retain(|shard, _| !filled.contains(*shard) || !stamped.contains(*shard));
        lock(&self.view.status).shards = new.len();
        self.has_shards();
        self.fill(self.bad_keys.keys().cloned().collect(), false)
            .await;
        let was_interrupted = new
            .keys()
            .any(|shard| begun.contains(*shard) && !self.shards.contains_key(shard));
        if self.bad_keys.is_empty() {
            self.shards
                .retain(|shard, _| !self.overflowed.remove(shard));
        }
        new.retain(|shard, _| !self.shards.contains_key(shard));
        if !new.is_empty() {
            self.upgrades
                .before_pass(&self.engine, &self.kind, was_interrupted)
                .await?;
            // A shard that only lacks its stamp keeps its mark, so a view stays complete after an upgrade of zctor.
            self.mark(&new, filled, MarkChange::Begin).await?;
            self.shards.extend(new.clone());
            new.retain(|shard, _| !(filled.contains(*shard) && trusts_marks(&self.view.table)));
            self.pass(&new).await;
        }
        self.has_shards();
        let mut bad = self.view.omitted.shards();
        self.bad_keys
            .keys()
            .for_each(|key| bad.insert(shard_of(key)));
        let mut done = self.shards.clone();
        done.retain(|shard, _| !bad.contains(*shard) && !self.overflowed.contains(shard));
        self.mark(&done, Shards::default(), MarkChange::Finish)
            .await?;
        self.shards.retain(|shard, _| !done.contains_key(shard));
        self.report();
        Ok(!done.is_empty())
    }

    /// Commits a change of marks and stamps before the release of any of their shards.
    async fn mark(
        &mut self,
        shards: &TenureByShard,
        only_stamps: Shards,
        change: fn(Vec<u8>) -> MarkChange,
    ) -> Result<(), StoreError> {
        let all = || shards.keys().copied();
        let marked = all()
            .filter(|shard| !only_stamps.contains(*shard))
            .collect();
        let mut writes = vec![Write::Marks(Arc::clone(&self.view.table), change(marked))];
        let stamp = self.view.stamp.clone();
        writes.extend(stamp.map(|stamp| Write::Marks(stamp, change(all().collect()))));
        Ok(commit(&self.engine, shards, writes).await?)
    }

    /// Returns early only if all of these shards have left.
    async fn pass(&mut self, shards: &TenureByShard) {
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
    async fn fill(&mut self, mut keys: Vec<Arc<str>>, only_orphans: bool) {
        while !keys.is_empty() && self.has_shards() {
            let mut chunk = keys.split_off(keys.len().saturating_sub(self.chunk));
            chunk.retain(|key| self.shards.contains_key(&shard_of(key)));
            let (system, begun) = (self.engine.system.clone(), self.engine.system.now());
            let result = self.fill_chunk(&chunk, only_orphans).await;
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
                Found::Actor(Some(state), _) if self.upgrades.delays(&self.engine, &state) => {
                    Err(PAUSED.to_owned())
                }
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
            if self.bad_keys.len() < MAX_BAD_KEYS {
                let error = format!("{}: {error}", self.address(&key));
                self.bad_keys.insert(key, error);
            } else {
                self.overflowed.insert(shard_of(&key));
            }
        }
        Ok(done)
    }

    fn address(&self, key: &Arc<str>) -> Address {
        Address::new(Arc::clone(&self.kind), Arc::clone(key))
    }

    /// Notes that the store works, so that only bad keys keep the view from being filled.
    fn report(&mut self) {
        self.backoff = MIN_PAUSE;
        let count = self.bad_keys.len();
        self.set_error(self.bad_keys.values().next().map(|first| {
            if first.ends_with(PAUSED) {
                return first.clone();
            }
            format!("{first}; mend the view, the type or the stored state ({count} so far, and other keys continue)")
        }));
    }

    async fn back_off(&mut self, error: &StoreError) {
        // An outage of the whole store has its own report.
        if self.backoff >= TICK && self.engine.meters.error().is_none() {
            self.set_error(Some(error.to_string()));
        }
        self.engine.system.sleep(self.backoff).await;
        self.backoff = BACKOFF.after(Some(self.backoff));
    }

    fn set_error(&self, error: Option<String>) {
        let before = std::mem::replace(&mut lock(&self.view.status).error, error.clone());
        if let (None, Some(error)) = (before, error) {
            self.engine.warn(format_args!(
                "the view `{}` cannot be filled: {error}",
                self.view.table.name
            ));
        }
    }
}

/// Stores writes while this node still has all of these shards.
async fn commit(engine: &Engine, shards: &TenureByShard, writes: Vec<Write>) -> Result<(), Lost> {
    let Some(first) = shards.values().next().filter(|_| !writes.is_empty()) else {
        return Ok(());
    };
    let stays = Result::<Vec<_>, _>::from_iter(shards.values().map(|tenure| tenure.enter()));
    let stays = stays.map_err(|reason| Lost::Aborted(StoreError::unavailable(reason)))?;
    let stored = engine.commit(Some(&Chain::of(&first.term)), writes);
    drop(stays);
    stored.await
}
