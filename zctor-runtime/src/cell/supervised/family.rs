//! [`Parent`] and [`Children`]: the seam on which supervision stands.
//!
//! The kernel pauses, stops and ends actors. Whether and when one starts again is for its `Parent` to say, and a
//! supervisor carries that out by its `Children`. A plain actor has neither.

use std::any::Any;
use std::sync::{Arc, Weak};
use std::task::Poll;

use crate::cell::Core;
use crate::cell::flags::SPAWNED_CHILD;
use crate::cell::restarter::Restarter;
use crate::children::factory::Factories;
use crate::children::options::Patience;
use crate::children::stop::NextChild;
use crate::deadlock::{Wait, Waiter};
use crate::exit::ExitReason;
use crate::id::ActorLabel;
use crate::lifecycle::state::LoopEnd;
use crate::mailbox::state::MailboxState;
use crate::system::registry::AnyActor;

/// The link of a child to the supervisor that gives it its states. A child of `spawn_child` that is restarted has one
/// without a supervisor, and keeps the provided methods.
pub trait Parent: Restarter + Any + Send + Sync {
    fn supervisor(&self) -> Option<&Weak<dyn AnyActor>>;

    /// Returns the name of the child among its siblings.
    fn name(&self) -> Option<&Arc<str>> {
        None
    }

    /// Returns the time that the child has to stop. None if its supervisor has forgotten it.
    fn patience(&self) -> Option<Patience>;

    /// The incarnation ends, and another may follow. If `is_free` is true, the cause was charged to the budget before.
    fn will_restart(&self, is_free: bool);

    /// Returns true while the handlers of an incarnation that will be restarted still run.
    fn is_giving_way(&self) -> bool;

    /// Returns true if a stop of the child holds through its restarts.
    fn keeps_stop(&self) -> bool {
        false
    }

    /// Returns true if the caller of `stop` is the parent of a permanent child, which has no other way to end it.
    fn is_stop_final(&self) -> bool {
        false
    }

    /// Returns true if the child's state is on another node.
    fn is_relay(&self) -> bool;

    /// Returns true if the supervisor has begun to stop its children permanently.
    fn is_supervisor_ending(&self) -> bool {
        false
    }

    /// Returns the supervisor further up whose last handle was dropped.
    fn dropped_supervisor(&self) -> Option<&ActorLabel> {
        None
    }

    /// Marks the start as succeeded, and wakes the supervisor, which waits for that.
    fn report_start(&self);

    /// The actor has exited permanently. `by_itself` is false if its supervisor has stopped it.
    fn report_end(&self, reason: &ExitReason, by_itself: bool);

    /// Returns the wait of the child for its next state, if it has none.
    fn wait_for_state(&self, _child: &Core) -> Option<Wait> {
        None
    }

    /// Returns the key of the supervisor's plan in the wait-for graph.
    fn plan(&self) -> Option<u64> {
        None
    }
}

impl dyn Parent {
    /// Returns true if there is a supervisor that can give the child another state.
    pub fn is_supervised(&self) -> bool {
        self.supervisor().is_some_and(|it| it.strong_count() > 0)
    }

    /// Wakes the supervisor, which may wait for this child.
    pub fn wake_supervisor(&self) {
        if let Some(supervisor) = self.supervisor().and_then(Weak::upgrade) {
            supervisor.wake();
        }
    }
}

/// The children of a supervisor or a pool, as the task of that `actor` drives them. The methods are in the order of
/// its life.
pub trait Children: Any + Send + Sync {
    fn is_of_a_pool(&self) -> bool;

    /// The actor has entered the registry.
    fn registered(&self, actor: &Core);

    /// A caller waits for the start of the actor.
    fn start_awaited(&self, actor: &Core);

    /// Returns the plan of starts and stops, as a node of the wait-for graph.
    fn plan(&self) -> Arc<dyn Waiter>;

    /// `on_start` has returned. The actor counts as started when its children have. A double or a probe has no
    /// factories, and so no children.
    fn start(&self, actor: &Core, has_factories: bool);

    /// Starts, restarts and stops children, before each message. Each step lowers `left`, the number of
    /// messages that the turn may still have. Ready if the actor is to end.
    fn poll(&self, actor: &Core, factories: &mut dyn Factories, left: &mut u8) -> Poll<()>;

    /// Returns true if all children must start before the actor takes a message or stops.
    fn starts_before_stop(&self) -> bool;

    /// Returns true while a restart must be completed before the actor stops.
    fn delays_stop(&self, actor: &Core) -> bool;

    /// The actor is about to stop because its last handle is gone.
    fn last_handle_dropped(&self, actor: &Core);

    /// Returns the end of the incarnation, if the children have decided it.
    fn loop_end(&self, actor: &Core) -> Option<LoopEnd>;

    /// The actor has stopped permanently and in order. Takes its state, whose factories its children may need.
    fn keep_state(&self, actor: &Core, state: Box<dyn Factories + Send>);

    /// The incarnation has ended. Returns the children to stop, which keep their messages if `goes_on` is true.
    fn begin_stop(&self, goes_on: bool) -> Vec<NextChild>;

    /// The stop waits for this child.
    fn waits_for(&self, child: Option<Weak<dyn AnyActor>>);

    /// Returns that child, if it is a supervised one and still stops.
    fn stopping_child(&self) -> Option<Arc<dyn AnyActor>>;

    /// The stop has finished. Unless `goes_on` is true, this ends the children that are left, without waiting for them.
    fn end_stop(&self, goes_on: bool);

    /// The next incarnation begins.
    fn resume(&self);

    /// The actor has exited permanently, and still has its name.
    fn exited(&self, actor: &Core, reason: &ExitReason);
}

impl Core {
    /// Makes the actor the child of a supervisor, before any other thread has it.
    pub fn set_parent(&self, parent: Box<dyn Parent>) {
        // It is the first link, so there is none to be returned.
        let _ = self.rare().supervised_by.set(parent);
    }

    /// Makes the actor a supervisor, before any other thread has it.
    pub fn set_children(&self, children: Box<dyn Children>) {
        let _ = self.rare().supervised.set(children);
    }

    #[inline]
    pub fn supervised_by(&self) -> Option<&dyn Parent> {
        Some(&**self.rare.get()?.supervised_by.get()?)
    }

    #[inline]
    pub fn supervised(&self) -> Option<&dyn Children> {
        Some(&**self.rare.get()?.supervised.get()?)
    }

    /// Returns the actor's supervisor or pool.
    pub fn supervisor(&self) -> Option<Arc<dyn AnyActor>> {
        self.supervised_by()?.supervisor()?.upgrade()
    }

    /// Returns true for a child of `spawn_child` that is restarted.
    pub fn restarts_itself(&self) -> bool {
        self.supervised_by()
            .is_some_and(|it| it.supervisor().is_none())
    }

    /// Returns true while the actor waits for a restart that would undo a stop.
    pub fn ignores_stop(&self) -> bool {
        self.is_paused() && !self.supervised_by().is_some_and(Parent::keeps_stop)
    }

    /// Returns true while the actor waits for a restart that would undo a kill.
    pub fn ignores_kill(&self, mailbox: &MailboxState) -> bool {
        self.ignores_stop() || self.is_paused() && !mailbox.is_closed()
    }

    /// Returns true for a supervisor or a pool without a parent.
    #[inline]
    pub fn is_root(&self) -> bool {
        self.supervised().is_some()
            && self.supervised_by().is_none()
            && !self.has_flag(SPAWNED_CHILD)
    }
}
