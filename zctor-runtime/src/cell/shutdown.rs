//! An actor in the shutdown of its system: its place in the order, its turn, and the losses that it reports.

use std::any::TypeId;
use std::sync::Arc;

use crate::cell::core::Core;
use crate::cell::flags::{
    ABANDONED, FAILED_EARLY, HAS_TURN, HOSTED, KILLED, KILLED_BELOW, SHUTDOWN, SPAWNED_CHILD,
};
use crate::children::options::Patience;
use crate::exit::{Crash, ExitReason, Place, is_refusal};
use crate::system::registry::AnyActor;
use crate::system::shutdown::losses::Loss;
use crate::system::shutdown::order::{Birth, Bond, Member};
use crate::system::shutdown::state::Step;
use crate::util::lock::lock;

impl Core {
    /// Returns the supervisor of the actor, or the actor that has called `spawn_child`.
    pub(crate) fn parent(&self) -> Option<Arc<dyn AnyActor>> {
        match self.has_flag(SPAWNED_CHILD) {
            true => self.system.registry.find(self.spawner()?),
            false => self.supervisor(),
        }
    }

    /// Returns false for a pool, which stops like a plain actor.
    pub(crate) fn is_supervisor(&self) -> bool {
        self.supervised().is_some_and(|it| !it.is_of_a_pool())
    }

    pub fn is_root_of_tree(&self) -> bool {
        self.is_root() && self.is_supervisor()
    }

    pub fn is_durable_key(&self) -> bool {
        self.profile.is_durable && self.is_on_demand()
    }

    /// Returns false for an actor that has exited, and for a key without a state.
    pub(crate) fn is_running(&self) -> bool {
        if let Some(demand) = self.on_demand() {
            return demand.is_active();
        }
        !self.has_ended()
    }

    /// Returns true if no message starts this on-demand actor any more.
    pub fn refuses_starts(&self) -> bool {
        if self.key_set().is_some_and(|it| it.is_closed()) {
            return true;
        }
        self.has_flag(SHUTDOWN) || self.system.is_closed()
    }

    /// Returns None for the target of a relay in this system, which that relay stops.
    pub(crate) fn as_member(&self) -> Option<Member<TypeId>> {
        let mut origin = (
            Birth {
                actors: self.id.get(),
                key_sets: 0,
            },
            self.spawner(),
        );
        if self.relayed().is_some_and(|it| it.is_in_same_system()) {
            return None;
        } else if let Some(keys) = self.key_set() {
            origin = (keys.birth, keys.spawner);
        }
        let supervisor = self.supervisor();
        let bond = match (supervisor, origin.1) {
            (Some(it), _) if it.is_supervisor() => Bond::SupervisedBy(it.id.get()),
            (Some(pool), _) => Bond::StoppedBy(pool.id.get()),
            (None, Some(parent)) if self.has_flag(SPAWNED_CHILD) => Bond::StoppedBy(parent.get()),
            (None, Some(spawner)) => Bond::SpawnedBy(spawner.get()),
            (None, None) => Bond::None,
        };
        Some(Member {
            number: self.id.get(),
            of_enum: self.profile.id(),
            birth: origin.0,
            bond,
            is_task: self.profile.is_task,
        })
    }

    /// Returns true if a shutdown waits for the work of this actor before its turn.
    pub(crate) fn delays_shutdown(&self) -> bool {
        // The messages of a durable key are stored, or their callers try another node.
        !self.is_durable_key() && !self.is_stopped_by_kill()
    }

    /// Returns true for a `brutal` child, and for all below it.
    pub(crate) fn is_stopped_by_kill(&self) -> bool {
        let is_brutal = |child: &Core, parent: &Core| {
            let limit = match child.supervised_by() {
                Some(link) => link.patience(),
                None => lock(&parent.links().children).limit_of(child.id),
            };
            limit == Some(Patience::Brutal)
        };
        let mut below = None::<Arc<dyn AnyActor>>;
        loop {
            let child = below.as_ref().map_or(self, |it| it.core());
            match child.parent() {
                Some(parent) if is_brutal(child, &parent) => return true,
                Some(parent) => below = Some(parent),
                None => return false,
            }
        }
    }

    /// Returns true if the shutdown has given the actor its turn, and no supervisor waits for the actor in its place.
    pub(crate) fn is_stopping_by_turn(&self) -> bool {
        self.has_flag(SHUTDOWN) && !self.has_flag(SPAWNED_CHILD)
            || self.has_flag(HAS_TURN) && self.is_supervisor()
    }

    /// Returns true if the supervisor of this child must not stop it yet, because younger actors may still need it.
    pub(crate) fn waits_for_turn(&self) -> bool {
        // A paused child of a supervisor that has stopped exits or restarts by itself.
        let is_on_its_own = || {
            self.supervised_by()
                .is_some_and(|it| it.is_supervisor_ending())
        };
        let may_run =
            !self.is_settled() || self.is_paused() && !self.has_ended() && is_on_its_own();
        !self.has_flag(HAS_TURN) && may_run && self.is_in_ordered_tree()
    }

    /// Returns true if this child is a supervisor that may be waiting for the turns of its own children.
    pub(crate) fn may_wait_for_turns(&self) -> bool {
        self.has_flag(HAS_TURN) && self.is_supervisor() && self.is_in_ordered_tree()
    }

    /// Returns true for a child of a tree that the shutdown stops, and that has time to wait.
    fn is_in_ordered_tree(&self) -> bool {
        let supervisor = |child: &Core| child.supervisor();
        let mut above = std::iter::successors(supervisor(self), |it| supervisor(it));
        let top = above.find(|it| !it.is_supervisor() || it.has_stop_limit() || it.is_root());
        !self.system.shutdown.has_reached(Step::TreesAreFree)
            && top.is_some_and(|it| it.is_root_of_tree() && it.has_flag(SHUTDOWN))
    }

    /// Makes `Shutdown` the reason of an orderly exit, if the system shuts down.
    #[cold]
    pub fn exit_with_system(&self) {
        if self.system.is_shutting_down() {
            self.set_flags(SHUTDOWN);
        }
    }

    /// Notes that the actor stops because its last handle is gone. During a shutdown, that is the reason instead.
    #[cold]
    pub(crate) fn exit_without_handles(&self) {
        self.set_flags(match self.system.is_shutting_down() {
            true => SHUTDOWN,
            false => ABANDONED,
        });
    }

    /// Notes a failure, before a caller can learn of it. Its losses then do not fail a shutdown that begins later.
    pub(crate) fn note_time_of_failure(&self) {
        if !self.system.is_shutting_down() {
            self.set_flags(FAILED_EARLY);
        }
    }

    /// Makes the shutdown fail, if it has begun.
    pub(crate) fn note_loss(&self, count: usize, loss: impl FnOnce() -> Loss) {
        if !self.is_service() && !self.is_durable_key() && !self.is_proxy() {
            self.system.shutdown.note_loss(count, loss);
        }
    }

    /// Like [`note_loss`](Core::note_loss), unless a kill or an earlier crash drops the work. A kill is judged itself,
    /// because the program may have chosen it.
    pub(crate) fn note_dropped(&self, count: usize, loss: impl FnOnce() -> Loss) {
        // A paused child has kept its queue for the next state.
        let is_explained = self.has_flag(KILLED_BELOW)
            || self.has_flag(KILLED | FAILED_EARLY) && !self.is_paused();
        if !is_explained {
            self.note_loss(count, loss);
        }
    }

    #[cold]
    pub fn note_dropped_tell(&self, name: &'static str) {
        self.note_dropped(1, || Loss::Tell(self.label(), name));
    }

    /// Called for each crash. A key loses its state by it, whereas a failed start is the answer to its callers.
    pub(crate) fn note_crash(&self, crash: &Crash) {
        if self.is_on_demand() && !is_failed_start(crash) {
            self.note_permanent_crash(crash);
        }
    }

    /// Notes the reason why a key drops its tells, unless [`note_crash`](Core::note_crash) has.
    pub fn note_failed_start(&self, reason: &ExitReason) {
        if let ExitReason::Crashed(crash) = reason
            && is_failed_start(crash)
        {
            self.note_dropped(1, || Loss::Crashed(crash.clone()));
        }
    }

    pub(super) fn note_exit(&self, reason: &ExitReason) {
        if let ExitReason::Crashed(crash) = reason {
            self.note_permanent_crash(crash);
        }
    }

    pub(super) fn note_kill(&self) {
        if !self.is_killed() && self.is_running() && !self.has_flag(HOSTED) {
            self.note_loss(1, || Loss::Killed(self.label()));
        }
    }

    fn note_permanent_crash(&self, crash: &Crash) {
        // The supervisor of its relay restarts a hosted actor, or judges the relay's exit.
        let is_left_to_relay = self.has_flag(HOSTED) && crash.place() != Place::Stop;
        if !self.has_flag(FAILED_EARLY) && !is_left_to_relay {
            self.note_loss(1, || Loss::Crashed(crash.clone()));
        }
    }
}

/// A refusal in a hook is not considered one, because it always makes a shutdown fail.
fn is_failed_start(crash: &Crash) -> bool {
    match crash.place() {
        Place::State => true,
        Place::Start | Place::Restart => !is_refusal(crash.as_source()),
        _ => false,
    }
}

impl dyn AnyActor + '_ {
    /// Returns the handler or hook that the actor is in, unless it only waits for other actors.
    pub(crate) fn place_of_own_work(&self) -> Option<Place> {
        // A supervisor, a pool, a relay, or a parent after its `on_stop`.
        let links = self.links_if_any();
        let only_waits = self.supervised().is_some()
            || self.supervised_by().is_some_and(|it| it.is_relay())
            || links.is_some_and(|it| !lock(&it.children).stopping().is_empty());
        (self.is_busy() && !only_waits).then(|| self.place())
    }

    pub fn is_closed_by_shutdown(&self) -> bool {
        self.has_flag(SHUTDOWN) && self.mailbox_state().is_closed()
    }

    /// Stops the actor, or lets its supervisor stop it.
    pub(crate) fn take_turn(&self) {
        match self.supervised_by().filter(|link| link.is_supervised()) {
            Some(link) => {
                self.set_flags(HAS_TURN);
                link.wake_supervisor();
            }
            None => self.shut_down(),
        }
    }
}
