//! The table at the end of a supervisor's incarnation: the order in which the children stop, and
//! the cleanup after that. Both read the table in pieces of one turn.

use std::ops::Range;
use std::sync::Arc;

use crate::children::queue::QueueState;
use crate::children::record::{ALL_KEYS, ChildRecord, Key};
use crate::children::stop::Next;
use crate::children::table::{ChildTable, Records};
use crate::children::turns::TURN;
use crate::id::ActorLabel;
use crate::system::registry::AnyActor;

/// The work on a table that is left when its children were stopped.
pub(crate) struct Cleanup {
    /// The children that are ended permanently, without a wait for them.
    abandon: Range<Key>,
    /// The children that are forgotten unless they outlast the incarnation.
    forget: Range<Key>,
}

impl Cleanup {
    /// Returns the cleanup for a supervisor that `goes_on` with another state, or ends permanently.
    pub(crate) fn new(goes_on: bool) -> Cleanup {
        Cleanup {
            abandon: if goes_on { 0..0 } else { ALL_KEYS },
            forget: ALL_KEYS,
        }
    }

    /// Does the work of one turn. Returns true if all is done.
    pub(crate) fn advance(&mut self, table: &ChildTable) -> bool {
        if !self.abandon.is_empty() {
            table.close(QueueState::Closed);
            self.abandon_turn(table);
        }
        if self.abandon.is_empty() {
            self.forget_turn(table);
        }
        self.forget.is_empty()
    }

    fn abandon_turn(&mut self, table: &ChildTable) {
        let mut alive = Vec::new();
        table.records(|records| {
            let mut children = records.all.range(&self.abandon).rev();
            for (_, child) in children.by_ref().take(TURN) {
                table.pass_on_dropped_supervisor(&*child.actor);
                if !child.actor.has_ended() {
                    alive.push(Arc::clone(&child.actor));
                }
            }
            self.abandon.end = children.next().map_or(0, |(key, _)| key + 1);
        });
        for actor in alive {
            actor.stop_as_child(false);
            actor.kill_as_child();
        }
    }

    fn forget_turn(&mut self, table: &ChildTable) {
        let mut passing = Vec::new();
        table.records(|records| {
            let mut children = records.all.range(&self.forget);
            for (key, child) in children.by_ref().take(TURN) {
                if !records.outlasts_incarnation(key, child) {
                    passing.push(key);
                }
            }
            self.forget.start = children.next().map_or(Key::MAX, |(key, _)| key);
        });
        for key in passing {
            table.forget(key);
        }
    }
}

impl Records {
    /// Returns true if the next incarnation of the supervisor has a child again. A pool loses the
    /// workers that a shrink, or a failed growth, was removing.
    fn outlasts_incarnation(&self, key: Key, child: &ChildRecord) -> bool {
        match child.spec.together {
            true => key < self.listing.below || self.grows_to.is_some(),
            false => !child.is_passing,
        }
    }
}

impl ChildTable {
    /// Maps the children, the last one first, and locks the table for one turn of them at a time. Each child
    /// first learns whether it ends because a supervisor was dropped.
    fn map_last_first<T>(
        self: Arc<Self>,
        mut map: impl FnMut(&Records, Key, &ChildRecord) -> T,
    ) -> impl Iterator<Item = T> {
        let mut keys = ALL_KEYS;
        let pieces = std::iter::from_fn(move || {
            let mut piece = Vec::new();
            self.records(|records| {
                for (key, child) in records.all.range(&keys).rev().take(TURN) {
                    keys.end = key;
                    self.pass_on_dropped_supervisor(&*child.actor);
                    piece.push(map(records, key, child));
                }
            });
            (!piece.is_empty()).then_some(piece)
        });
        pieces.flatten()
    }

    /// Wakes the children that wait for a restart, so that they see that the table is closed. Each child is a
    /// step, which keeps the turns short.
    pub(crate) fn wake_paused(self: Arc<Self>) -> impl Iterator<Item = Next> {
        self.map_last_first(|_, _, child| child.actor.is_paused().then(|| Arc::clone(&child.actor)))
            .map(|paused| {
                if let Some(child) = paused {
                    child.core().wake();
                }
                Next::Ended
            })
    }

    /// Returns all children, the last one first, to be stopped: permanently, or until the supervisor
    /// has its next state. Consecutive children of one kind are stopped together.
    pub(crate) fn stop_order(self: Arc<Self>, keep: bool) -> impl Iterator<Item = Next> {
        let mut last_kind = None;
        self.map_last_first(move |records, key, child| {
            if child.actor.has_ended() {
                return Next::Ended;
            }
            let kind = child.spec.rules.kind;
            let entry = child.entry(keep && records.outlasts_incarnation(key, child));
            match std::mem::replace(&mut last_kind, kind) == kind && kind.is_some() {
                true => Next::Together(entry),
                false => Next::Afterwards(entry),
            }
        })
    }

    /// Ends all children permanently without waiting for them, as their supervisor has no task that
    /// could wait.
    pub(crate) fn abandon(&self) {
        let mut cleanup = Cleanup::new(false);
        while !cleanup.advance(self) {}
    }

    /// Stores that all descendants end because the last handle of `supervisor` was dropped, for the
    /// errors of their senders. Each gets the label before it is stopped.
    pub(crate) fn set_dropped_supervisor(&self, supervisor: &ActorLabel) {
        // The first supervisor stays.
        self.dropped_supervisor
            .get_or_init(|| Arc::new(supervisor.clone()));
    }

    fn pass_on_dropped_supervisor(&self, child: &dyn AnyActor) {
        let Some(supervisor) = self.dropped_supervisor.get() else {
            return;
        };
        if let Some(link) = child.parent_link() {
            link.dropped_supervisor
                .get_or_init(|| Arc::clone(supervisor));
        }
        if let Some(table) = child.child_table() {
            table.set_dropped_supervisor(supervisor);
        }
    }
}
