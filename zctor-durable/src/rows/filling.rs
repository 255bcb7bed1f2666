//! [`Filling`]: keeps the filling of a view from overwriting a newer write, or reviving a deleted key.
//!
//! The filling reads states behind the backs of their actors. It lists its keys here *before* it reads them,
//! and the committer notes each later write of one. So the read sees each commit that is not noted, and the
//! committer drops the filling's rows of all other keys.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;

use super::gate::Gate;
use super::omitted::OmittedKeys;
use crate::backend::batch::Batch;
use crate::backend::table::layout::Table;
use crate::backend::table::value::Value;
use crate::engine::queue::Queue;

#[derive(Clone, Copy, PartialEq)]
enum Progress {
    /// No commit has changed its state since it was listed.
    Untouched,
    /// A commit has changed its state, and perhaps not all of its rows.
    Outdated,
    /// Its actor has written all of its rows.
    Rewritten,
}

/// The state of one view in this process.
pub(crate) struct Filling {
    pub(crate) table: Arc<Table>,
    pub(super) stamp: Option<Arc<Table>>,
    pub(super) omitted: OmittedKeys,
    pub(super) gate: Gate,
    has_stale_rows: AtomicBool,
    /// Gets an item when stale rows are found, which wakes the task of a filled view.
    pub(super) refills: Queue<()>,
    /// By stored key, with the value of the column `key`.
    listed: Mutex<BTreeMap<Arc<str>, (Value, Progress)>>,
    pub(crate) status: Mutex<FillStatus>,
}

#[derive(Clone, Default)]
pub(crate) struct FillStatus {
    /// The shards of this node that are not filled.
    pub(crate) shards: usize,
    /// The keys that this process has filled.
    pub(crate) keys: u64,
    pub(crate) error: Option<String>,
}

impl Filling {
    pub(crate) fn new(table: Table) -> Arc<Filling> {
        Arc::new(Filling {
            stamp: table.stamp().map(Arc::new),
            table: Arc::new(table),
            omitted: OmittedKeys::default(),
            gate: Gate::default(),
            has_stale_rows: AtomicBool::new(false),
            refills: Queue::default(),
            listed: Mutex::default(),
            status: Mutex::default(),
        })
    }

    /// Has each shard that this process owns, now or later, filled once more. Only the first call does that and
    /// returns true, so a view whose rows keep changing cannot keep the store busy.
    pub(crate) fn refill(&self) -> bool {
        let is_first = !self.has_stale_rows.swap(true, Relaxed);
        if is_first {
            self.refills.push(());
        }
        is_first
    }

    pub(super) fn has_stale_rows(&self) -> bool {
        self.has_stale_rows.load(Relaxed)
    }

    /// Replaces the listed keys.
    pub(crate) fn list(&self, keys: impl Iterator<Item = (Arc<str>, Value)>) {
        let listed = keys
            .map(|(key, value)| (key, (value, Progress::Untouched)))
            .collect();
        *lock(&self.listed) = listed;
    }

    /// Returns true if the key's actor should write all of its rows. Otherwise a hot key would be outdated
    /// each time that the filling tries it.
    pub(crate) fn is_listed(&self, key: &str) -> bool {
        lock(&self.listed).contains_key(key)
    }

    /// Empties the list, and returns the keys that must be filled again.
    pub(crate) fn take_outdated(&self) -> Vec<Arc<str>> {
        let listed = std::mem::take(&mut *lock(&self.listed)).into_iter();
        listed
            .filter(|(_, (_, progress))| *progress == Progress::Outdated)
            .map(|(key, _)| key)
            .collect()
    }

    pub(super) fn is_untouched(&self, key: &str) -> bool {
        lock(&self.listed)
            .get(key)
            .is_some_and(|(_, progress)| *progress == Progress::Untouched)
    }

    pub(super) fn stored(&self, batch: &Batch) {
        let listed = &mut *lock(&self.listed);
        if listed.is_empty() {
            return;
        }
        let rows = batch
            .tables
            .iter()
            .find(|rows| rows.table.name == self.table.name);
        for address in batch
            .states
            .keys()
            .filter(|address| *address.kind == *self.table.kind)
        {
            match listed.get_mut(&address.key) {
                None | Some((_, Progress::Rewritten)) => {}
                Some((key, progress)) if rows.is_some_and(|rows| rows.has_all_rows(key)) => {
                    *progress = Progress::Rewritten
                }
                Some((_, progress)) => *progress = Progress::Outdated,
            }
        }
    }
}
