//! [`Restarter`]: what gives a paused task its next state.
//!
//! The task of an actor runs one *incarnation* after another: a state with its message loop. Between two of them it is
//! paused, and keeps its mailbox. A supervised child gets the next one from its supervisor (`supervised/family.rs`),
//! and an actor that is started on demand from its next message (`route/on_demand.rs`). Any other actor has no
//! restarter, and ends with its first incarnation.

use crate::cell::core::Core;
use crate::exit::{Exit, ExitKind, ExitReason};
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::state::MessageLoop;

pub trait Restarter {
    /// Returns the number of the current incarnation, from 1.
    fn incarnation(&self) -> u64;

    /// Returns the exit of the last incarnation, for `on_restart`.
    fn previous(&self, actor: &Core) -> Option<Exit>;

    /// Marks the incarnation and the actor's `stage` as started, in the order that those who wait for either need.
    fn set_started(&self, actor: &Core);

    /// Returns true if another incarnation may follow one that ends in this way.
    fn restarts_after(&self, actor: &Core, kind: ExitKind) -> bool;

    /// Announces the end of an incarnation whose state and children are gone. Returns the reason with which the actor
    /// exits if no incarnation follows.
    fn pause(&self, actor: &Core, reason: ExitReason) -> ExitReason;

    /// Returns the incarnation that the paused task is to run, if there is one yet. `is_final` is true if the actor was
    /// told to end.
    fn take_next(&self, actor: &Core, is_final: bool) -> Option<MessageLoop>;
}

impl Core {
    #[inline]
    pub(crate) fn restarter(&self) -> Option<&dyn Restarter> {
        if let Some(demand) = self.on_demand() {
            return Some(demand);
        }
        Some(self.supervised_by()?)
    }

    /// Returns the number of the current incarnation, from 1.
    pub fn incarnation(&self) -> u64 {
        self.restarter().map_or(1, Restarter::incarnation)
    }

    /// Reports that `on_start` has returned, and all children have started.
    pub fn set_started(&self) {
        self.record(EventKinds::STARTS, || EventKind::Started);
        match self.restarter() {
            Some(restarter) => restarter.set_started(self),
            None => self.stage.set_started(),
        }
    }

    /// Returns the restarter if another incarnation may follow one that ends in this way. Every end of an incarnation
    /// is decided here.
    #[inline]
    pub(crate) fn restarter_after(&self, kind: ExitKind) -> Option<&dyn Restarter> {
        let restarter = self.restarter()?;
        // A child may still need a state for its queue.
        let is_over = self.is_given_up() || self.is_final() && self.supervised_by().is_none();
        let goes_on = !is_over && restarter.restarts_after(self, kind);
        goes_on.then_some(restarter)
    }

    #[inline]
    pub fn may_go_on(&self, kind: ExitKind) -> bool {
        self.restarter_after(kind).is_some()
    }

    /// Returns true if an actor that has stopped may have another incarnation: false once it is
    /// known to exit permanently.
    pub fn may_be_back(&self) -> bool {
        self.stage.reason().is_none() && self.may_go_on(ExitKind::Killed)
    }
}
