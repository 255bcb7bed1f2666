//! The children of a pool, which its handles choose from.
//!
//! A worker is on the list from its start to the resize that stops it, and leaves the list before
//! its mailbox is closed. Only the workers that a pool begins with are listed and registered at
//! once, so the supervisor starts them before it stops.
//!
//! The list is all workers below one key, so it changes in one step.

use std::any::Any;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::NotRegistered;
use zctor_runtime::{ChildName, Stats};

use crate::children::in_tree::register_early;
use crate::children::record::{Key, StateOrigin};
use crate::children::table::{ChildTable, Listing};

/// The workers that a copy of the list lacks.
pub(crate) struct ListUpdate {
    /// True if `workers` replaces the copy, false if it extends the copy.
    pub(crate) replaces: bool,
    /// In the order of their indices.
    pub(crate) workers: Vec<Arc<dyn Any + Send + Sync>>,
}

impl ChildTable {
    /// Returns the number of children.
    pub(crate) fn size(&self) -> usize {
        self.records(|records| records.all.len())
    }

    /// Adds workers behind the others, and returns their keys. They are not listed yet.
    pub(crate) fn add_workers(&self, count: usize) -> Range<Key> {
        let Some(spec) = self.supervision().children.first() else {
            return 0..0;
        };
        let mut keys: Option<Range<Key>> = None;
        let size = self.size();
        for index in size..size + count {
            let name = ChildName::from(format!("{}[{index}]", spec.name));
            // Workers are the only children, so no other has the name.
            if let Some((key, _)) = self.add(*spec, Some(name), StateOrigin::Declared(index)) {
                keys = Some(keys.map_or(key, |keys| keys.start)..key + 1);
            }
        }
        keys.unwrap_or(0..0)
    }

    /// Stores the size of a growing pool, so that its next incarnation completes the growth.
    pub(crate) fn set_grows_to(&self, size: Option<usize>) {
        self.records(|records| records.grows_to = size);
    }

    /// Adds the workers that a pool begins with, until it has at least `size`.
    pub(crate) fn fill(&self, size: usize) {
        let size = size.max(self.records(|records| records.grows_to.unwrap_or(0)));
        self.add_workers(size.saturating_sub(self.size()));
        self.list_all();
        self.set_starts_before_stop(true);
    }

    /// Registers all workers before they begin, for a pool whose handle is there at once. If one
    /// cannot be registered, all end.
    pub(crate) fn register_workers(&self) -> Result<(), NotRegistered> {
        for actor in &self.actors() {
            if let Err(refusal) = register_early(actor) {
                self.abandon();
                return Err(refusal);
            }
        }
        Ok(())
    }

    /// Has the supervisor start all its children before it stops for any reason but a kill, until
    /// all have started or cannot start. Messages may wait for them already, and are handled like
    /// those of any actor that is stopped.
    pub(crate) fn set_starts_before_stop(&self, starts: bool) {
        self.starts_before_stop.store(starts, Release);
    }

    pub(crate) fn list_all(&self) {
        // A pool has one declaration, so the key of a worker is its number.
        self.list_below(self.records(|records| records.made));
    }

    /// Adds the workers with keys below `end` to the list.
    pub(crate) fn list_below(&self, end: Key) {
        self.records(|records| {
            if records.listing.below < end {
                records.listing.below = end;
                self.changed();
            }
        });
    }

    /// Takes the last `count` workers off the list. Returns the key from which on workers are removed.
    pub(crate) fn unlist_last(&self, count: usize) -> Key {
        self.records(|records| {
            let first = records.all.iter().rev().take(count).last();
            let first = first.map_or(Key::MAX, |(key, _)| key);
            if first < records.listing.below {
                records.listing.below = first;
                records.listing.version += 1;
                self.changed();
            }
            first
        })
    }

    /// Invalidates the handles' copies of the list, if a replaced or removed worker is on the list.
    pub(super) fn invalidate_list(&self, worker: Key) {
        self.records(|records| {
            if worker < records.listing.below {
                records.listing.version += 1;
                self.changed();
            }
        });
    }

    /// Returns the update for a copy of the list in the state `known`, and advances that state.
    pub(crate) fn list_update(&self, known: &mut Listing) -> ListUpdate {
        self.records(|records| {
            let replaces = known.version != records.listing.version;
            let first = if replaces { 0 } else { known.below };
            *known = records.listing;
            let mut workers = Vec::new();
            for (_, worker) in records.all.range(&(first..known.below)) {
                workers.push(Arc::clone(&worker.actor).into_any());
            }
            ListUpdate { replaces, workers }
        })
    }

    /// Returns a number that changes with the list. It is read before the list.
    pub(crate) fn changes(&self) -> u64 {
        self.changes.load(Acquire)
    }

    fn changed(&self) {
        self.changes.fetch_add(1, AcqRel);
    }

    /// Returns the sum of the statistics of all workers, former ones included.
    pub(crate) fn sum(&self) -> Stats {
        let past = lock(&self.past);
        // Under the lock, so that a worker that goes is counted once.
        let actors = self.actors();
        let mut sum = *past;
        drop(past);
        for actor in &actors {
            sum.add(&actor.stats());
        }
        sum
    }
}
