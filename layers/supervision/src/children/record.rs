//! The record of one child in the table of its supervisor.
//!
//! A child that can never be started again keeps nothing: its start arguments, or its factory, are
//! dropped at the last start of a temporary child, at the end of a dynamic transient child that
//! ends normally (by its own task, before its end can be seen), and with the supervisor.

use std::any::Any;
use std::ops::Range;
use std::sync::Arc;

use zctor_executor::util::catch_panic;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyActor, AnyChild, Arguments, ChildSettings, Core, Entry, Factories, ON_THE_CHILD, State,
    States, tracker,
};
use zctor_runtime::{ChildName, ExitKind};

use crate::children::info::{ChildInfo, ChildState};
use crate::children::options::Restart;
use crate::children::spec::ChildSpec;

/// The position of a child among those of its supervisor, in the order in which they start.
pub type Key = u64;

pub(crate) const ALL_KEYS: Range<Key> = 0..Key::MAX;

#[allow(missing_debug_implementations)]
pub struct ChildRecord {
    pub name: ChildName,
    pub(crate) spec: ChildSpec,
    /// The child is there only for this incarnation of the supervisor.
    pub(crate) is_passing: bool,
    /// None while the user's factory makes the next state, and when there will be no other.
    pub(crate) origin: Option<StateOrigin>,
    pub(crate) actor: Arc<dyn AnyActor>,
    /// The number of the last start. It grows as long as the child has its position, also when the
    /// supervisor is restarted.
    pub start: u64,
    pub restarts: u64,
    pub(crate) last_restart: Option<Instant>,
    pub(crate) state: ChildState,
    /// Only the handle of the child is left.
    pub(crate) deleted: bool,
}

/// The source of the states of a child.
pub(crate) enum StateOrigin {
    /// The factory of a declared child, which is called with this index.
    Declared(usize),
    /// The factory of a dynamic child, which is called with these arguments.
    Dynamic(Arguments),
    /// The child that was given to `start_child`. In a box, as most children have another origin.
    Given(Box<AnyChild>),
}

impl StateOrigin {
    /// Makes the next state of a child, unless the child is left out. None if its only state is used up.
    pub(crate) fn make_state(
        &mut self,
        actor: &Core,
        declaration: &'static str,
        factories: &mut dyn Factories,
    ) -> Option<(ChildSettings, Option<State>)> {
        // What the factory spawns is for the child, and so must outlive the child in a shutdown.
        tracker::spawn_for(actor.system_address(), actor.id, || {
            let child = match self {
                StateOrigin::Declared(index) => &mut factories.child(declaration, *index, None),
                StateOrigin::Dynamic(arguments) => {
                    &mut factories.child(declaration, 0, Some(arguments.give()?))
                }
                StateOrigin::Given(child) => child,
            };
            let state = child.next_state();
            (state.is_some() || child.settings.is_ignored).then(|| (child.settings.clone(), state))
        })
    }

    /// Returns the start arguments, or the `Child` that was given, unless they are used up.
    pub(crate) fn into_any(self, spec: &ChildSpec) -> Option<Box<dyn Any + Send>> {
        match self {
            StateOrigin::Declared(_) => None,
            StateOrigin::Dynamic(arguments) => arguments.into_any(),
            StateOrigin::Given(child) if matches!(child.states, States::One(None)) => None,
            StateOrigin::Given(child) => Some((spec.functions.child)(*child)),
        }
    }
}

impl ChildRecord {
    /// Returns the child as one to be stopped.
    pub(crate) fn entry(&self, keep: bool) -> Entry {
        let setting = match self.spec {
            ChildSpec { together: true, .. } => "`.shutdown(…)` on the builder of the pool",
            ChildSpec { dynamic: false, .. } if self.is_passing => ON_THE_CHILD,
            _ => "`#[child(shutdown = \"…\")]`",
        };
        Entry {
            child: Arc::clone(&self.actor),
            limit: self.spec.patience(),
            setting: self.spec.shutdown.is_none().then_some(setting),
            is_worker: self.spec.together,
            keep,
            is_holder: false,
            concurrent: false,
        }
    }

    /// Returns the state of the child itself, which its supervisor may not have seen yet.
    pub(crate) fn state(&self) -> ChildState {
        match self.state {
            ChildState::Running if self.actor.has_ended() => ChildState::Stopped,
            ChildState::Running if self.actor.is_paused() => ChildState::Restarting,
            state => state,
        }
    }

    pub(crate) fn info(&self) -> ChildInfo {
        ChildInfo {
            name: self.name.clone(),
            actor: self.actor.label(),
            is_supervisor: self.spec.is_supervisor(),
            restart: self.spec.rules.restart,
            incarnation: self.actor.incarnation(),
            restarts: self.restarts,
            state: self.state(),
        }
    }

    /// Returns true if the child is never started again when it has ended by itself in this way.
    /// (A declared child starts again with the next state of its supervisor, and a transient child
    /// that was given to `start_child` on command.)
    pub(crate) fn is_over(&self, kind: ExitKind) -> bool {
        let restart = self.spec.rules.restart;
        self.is_passing
            && !restart.is_after(kind)
            && (self.spec.dynamic || restart == Restart::Temporary)
    }
}

impl Drop for ChildRecord {
    fn drop(&mut self) {
        catch_panic::dispose(self.origin.take());
        self.actor.release();
    }
}
