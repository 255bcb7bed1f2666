//! The table at the end of a supervisor's incarnation: the order in which the children stop, and
//! the cleanup after that.

use std::sync::Arc;

use zctor_runtime::ActorLabel;
use zctor_runtime::internals::{AnyActor, NextChild};

use crate::children::in_tree::InTree;
use crate::children::queue::QueueState;
use crate::children::record::{ChildRecord, Key};
use crate::children::table::{ChildTable, Records};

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
    /// Wakes the children that wait for a restart, so that they see that the table is closed.
    pub(crate) fn wake_paused(&self) {
        for child in self.actors().iter().rev() {
            self.pass_on_dropped_supervisor(&**child);
            if child.is_paused() {
                child.core().wake();
            }
        }
    }

    /// Returns all children, the last one first, to be stopped: permanently, or until the supervisor
    /// has its next state. Consecutive children of one kind are stopped together.
    pub(crate) fn stop_order(&self, keep: bool) -> Vec<NextChild> {
        let (mut order, mut last_kind) = (Vec::new(), None);
        self.records(|records| {
            for (key, child) in records.all.iter().rev() {
                self.pass_on_dropped_supervisor(&*child.actor);
                if child.actor.has_ended() {
                    continue;
                }
                let kind = child.spec.rules.kind;
                let entry = child.entry(keep && records.outlasts_incarnation(key, child));
                let follows_its_kind = std::mem::replace(&mut last_kind, kind) == kind;
                order.push(match follows_its_kind && kind.is_some() {
                    true => NextChild::Together(entry),
                    false => NextChild::Afterwards(entry),
                });
            }
        });
        order
    }

    /// Ends all children permanently without waiting for them, as their supervisor has waited already, or has no
    /// task that could.
    pub(crate) fn abandon(&self) {
        self.close(QueueState::Closed);
        self.drop_last_state();
        for child in self.actors().iter().rev() {
            self.pass_on_dropped_supervisor(&**child);
            if !child.has_ended() {
                child.stop_as_child(false);
                child.kill_as_child();
            }
        }
        self.forget_passing();
    }

    /// Forgets the children that do not outlast the incarnation of their supervisor.
    pub(crate) fn forget_passing(&self) {
        let passing = self.records(|records| {
            let children = records.all.iter();
            let passing =
                children.filter(|(key, child)| !records.outlasts_incarnation(*key, child));
            Vec::from_iter(passing.map(|(key, _)| key))
        });
        passing.into_iter().for_each(|key| self.forget(key));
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
