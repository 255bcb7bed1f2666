//! The children of a pool, which its handles choose from.
//!
//! A worker is on the list from its start to the resize that stops it, and leaves the list before
//! its mailbox is closed. Only the workers that a pool begins with are listed and registered at
//! once, so the supervisor starts them before it stops.

use std::any::Any;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};
use std::task::{Context, Poll};

use crate::child_name::ChildName;
use crate::children::record::{Key, Origin};
use crate::children::table::ChildTable;
use crate::children::turns::{TURN, end_turn};
use crate::lifecycle::stats::Stats;
use crate::system::registry::Refusal;
use crate::util::lock::lock;

impl ChildTable {
    /// Returns the number of children.
    pub(crate) fn size(&self) -> usize {
        self.records(|records| records.all.len())
    }

    /// Adds workers behind the others, and returns their keys. Unless they are `listed`, handles do
    /// not choose them before they have started. Handles see listed ones after the next
    /// [`changed`](ChildTable::changed).
    pub(crate) fn add_workers(&self, count: usize, listed: bool) -> Range<Key> {
        let Some(spec) = self.supervision().children.first() else {
            return 0..0;
        };
        let mut keys: Option<Range<Key>> = None;
        let size = self.size();
        for index in size..size + count {
            let name = ChildName::from(format!("{}[{index}]", spec.name));
            // Workers are the only children, so no other has the name.
            if let Some((key, _)) = self.add(*spec, Some(name), Origin::Declared(index), listed) {
                keys = Some(keys.map_or(key, |keys| keys.start)..key + 1);
            }
        }
        keys.unwrap_or(0..0)
    }

    /// Adds the workers that a pool begins with, in turns. Ready when it has at least `size`.
    pub(crate) fn poll_fill(&self, size: usize, cx: &Context<'_>) -> Poll<()> {
        let missing = size.saturating_sub(self.size());
        self.add_workers(missing.min(TURN), true);
        if missing > TURN {
            return end_turn(cx);
        }
        self.changed();
        self.set_starts_before_stop(true);
        Poll::Ready(())
    }

    /// Registers all workers before they begin, for a pool whose handle is there at once. If one
    /// cannot be registered, all end.
    pub(crate) fn register_workers(&self) -> Result<(), Refusal> {
        for actor in &self.actors() {
            if let Err(refusal) = actor.register_early() {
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

    /// Takes the last `count` workers in `keys` off the list, and out of the range. Handles see that
    /// after the next [`changed`](ChildTable::changed).
    pub(crate) fn unlist_last(&self, count: usize, keys: &mut Range<Key>) {
        self.records(|records| {
            for _ in 0..count {
                if let Some((_, worker)) = records.all.next_back_in(keys) {
                    worker.listed = false;
                }
            }
        });
    }

    /// Returns the workers that handles may choose, in the order of their indices.
    pub(crate) fn listed(&self) -> Vec<Arc<dyn Any + Send + Sync>> {
        self.records(|records| {
            let all = &records.all;
            all.pick(|child| child.listed.then(|| Arc::clone(&child.actor).into_any()))
        })
    }

    /// Returns a number that changes with the list. It is read before the list.
    pub(crate) fn changes(&self) -> u64 {
        self.changes.load(Acquire)
    }

    pub(crate) fn changed(&self) {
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
