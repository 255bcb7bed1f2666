//! The task that fills a view for the keys of this node's shards, whenever their marks are not current, and once
//! more if the sample finds a stale row.
//!
//! Each round chooses the shards, has `fill/pass.rs` write their rows, and then sets their marks.

mod pass;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::lock;

use super::filling::Filling;
use super::progress::{Gaps, Progress, trusts_marks};
use super::tables::Tables;
use crate::backend::records::{StateRow, Write};
use crate::backend::roster::Shards;
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::Cells;
use crate::backend::table::value::Value;
use crate::backend::table::writes::MarkChange;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::engine::tenure::TenureByShard;
use crate::engine::transaction::{Chain, Lost};
use crate::format::json::shard_of;
use crate::work::poison::errands::Errands;

const MIN_PAUSE: Duration = Duration::from_millis(10);

/// A node of a shared store looks this often for new shards, and for marks that someone has deleted.
const TICK: Duration = Duration::from_millis(500);
const TICKS_PER_READ: u32 = 20;

const MAX_BACKOFF: Duration = Duration::from_secs(10);
const BACKOFF: Backoff = Backoff::new(MIN_PAUSE, MAX_BACKOFF);

/// Computes the rows of one view from a stored state, and from the value of its column `key`.
pub(crate) type Compute =
    Box<dyn FnMut(&StateRow, &Result<Value, String>) -> Result<Vec<Cells>, String> + Send>;

/// Starts a task for each view. They call the user's code, so they run with the actors.
pub(crate) fn spawn(
    system: &System,
    errands: &Arc<Errands>,
    tables: &Tables,
    computer: &dyn Fn(usize) -> Compute,
) {
    for (at, view) in tables.views.iter().enumerate() {
        let filler = Filler {
            engine: Arc::clone(&errands.engine),
            kind: view.filling.table.kind.as_str().into(),
            view: Arc::clone(&view.filling),
            compute: computer(at),
            errands: Arc::clone(errands),
            chunk: 4,
            backoff: MIN_PAUSE,
            shards: TenureByShard::new(),
            bad_keys: BTreeMap::new(),
            overflowed: HashSet::new(),
            refilled: Shards::default(),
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
    errands: Arc<Errands>,
    chunk: usize,
    backoff: Duration,
    /// The shards that are in a pass, or have had one and wait for their bad keys.
    shards: TenureByShard,
    /// With their errors.
    bad_keys: BTreeMap<Arc<str>, String>,
    /// The shards with further bad keys. They get another pass when the known ones are mended.
    overflowed: HashSet<u8>,
    /// The shards whose filling has begun since stale rows were found.
    refilled: Shards,
}

impl Filler {
    async fn run(mut self) {
        let engine = Arc::clone(&self.engine);
        while !self.engine.is_stopping() {
            let (owned, is_stale) = (self.owned(), self.view.has_stale_rows());
            match self.round(&owned, is_stale).await {
                Err(error) => self.back_off(&error).await,
                Ok(true) => engine.system.sleep(TICK).await,
                // In a store with one process, only the sample can end a view's completeness. The task does not
                // poll, because a simulation that skips years would have to run each of its ticks.
                Ok(false) if !engine.is_shared() && self.shards.is_empty() => {
                    if self.view.refills.take_all().await.is_empty() {
                        return;
                    }
                }
                Ok(false) => {
                    let claims = |shards: &TenureByShard| {
                        Vec::from_iter(shards.iter().map(|(at, tenure)| (*at, tenure.claim())))
                    };
                    for _ in 0..TICKS_PER_READ {
                        engine.system.sleep(TICK).await;
                        if claims(&self.owned()) != claims(&owned)
                            || self.view.has_stale_rows() != is_stale
                        {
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
    async fn round(&mut self, owned: &TenureByShard, is_stale: bool) -> Result<bool, StoreError> {
        let Progress {
            mut filled,
            stamped,
        } = Progress::read(&*self.engine.backend, &self.view.table).await?;
        if is_stale {
            filled = Shards::from_iter(filled.iter().filter(|at| self.refilled.contains(*at)));
        }
        let mut new = owned.clone();
        new.retain(|shard, _| !filled.contains(*shard) || !stamped.contains(*shard));
        lock(&self.view.status).shards = new.len();
        self.has_shards();
        self.fill(self.bad_keys.keys().cloned().collect(), false)
            .await;
        if self.bad_keys.is_empty() {
            self.shards
                .retain(|shard, _| !self.overflowed.remove(shard));
        }
        new.retain(|shard, _| !self.shards.contains_key(shard));
        if !new.is_empty() {
            // A shard that only lacks its stamp keeps its mark, so a view stays complete after an upgrade of zctor.
            self.mark(&new, filled, MarkChange::Begin).await?;
            if is_stale {
                new.keys().for_each(|shard| self.refilled.insert(*shard));
            }
            self.shards.extend(new.clone());
            new.retain(|shard, _| !(filled.contains(*shard) && trusts_marks(&self.view.table)));
            self.pass(&new).await;
        }
        self.close_gaps(owned, filled).await?;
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

    /// Closes the gaps of the shards that are filled or have had a pass, even if they have bad keys.
    async fn close_gaps(
        &mut self,
        owned: &TenureByShard,
        filled: Shards,
    ) -> Result<(), StoreError> {
        let gaps = Gaps::read(&*self.engine.backend, &self.view.table).await?;
        self.has_shards();
        let omitted = self.view.omitted.shards();
        let mut closed = owned.clone();
        closed.retain(|shard, _| {
            let stays_open = gaps.large_keys.contains(*shard) && omitted.contains(*shard);
            let has_rows = filled.contains(*shard) || self.shards.contains_key(shard);
            gaps.all.contains(*shard) && has_rows && !stays_open
        });
        let change = MarkChange::Begin(closed.keys().copied().collect());
        let write = Write::Marks(Arc::new(Gap::Closed.of(&self.view.table)), change);
        Ok(commit(&self.engine, &closed, vec![write]).await?)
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

    /// Notes that the store works, so that only bad keys keep the view from being filled.
    fn report(&mut self) {
        self.backoff = MIN_PAUSE;
        let count = self.bad_keys.len();
        self.set_error(self.bad_keys.values().next().map(|first| {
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
