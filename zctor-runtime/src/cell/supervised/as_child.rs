//! An actor as the child of a supervisor, or of the actor that has spawned it. Its restart is
//! in `parent_link.rs`.

use std::sync::Arc;
use std::sync::atomic::Ordering::Release;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::task::{Context, Poll};

use crate::cell::flags::{FINAL, KILLED, KILLED_BELOW, PAUSED, SUSPENDED};
use crate::cell::supervised::parent_link::StartPhase;
use crate::cell::{Cell, Core};
use crate::children::spec::Supervision;
use crate::children::wait_node::{PlanNode, plan_key};
use crate::deadlock::Waiter;
use crate::exit::ExitReason;
use crate::protocol::Protocol;
use crate::system::inner::SystemInner;
use crate::system::registry::{AnyActor, NotRegistered};
use crate::util::wait_queue::Ticket;

impl<P: Protocol> Cell<P> {
    /// Makes the cell of a supervised child, which has no state yet.
    pub(crate) fn of_child(system: Arc<SystemInner>, capacity: Option<usize>) -> Arc<dyn AnyActor> {
        let mailbox = capacity.map_or(P::MAILBOX, |capacity| P::MAILBOX.resized(capacity));
        let cell = Cell::<P>::new(system, None, mailbox);
        cell.reserve();
        cell
    }
}

impl Core {
    /// Returns true if the actor has no state, because it has ended or waits for one.
    pub(crate) fn is_settled(&self) -> bool {
        self.stage.has_ended() || self.is_reserved() || self.is_paused()
    }

    /// Returns true if one incarnation is over, and the next has not begun.
    pub fn is_paused(&self) -> bool {
        self.has_flag(PAUSED)
    }

    /// Returns true if the actor is to start all its children before it stops.
    pub fn starts_before_stop(&self) -> bool {
        self.child_table()
            .is_some_and(|table| table.starts_before_stop.load(Acquire))
    }

    /// Returns the plan of a supervisor, as a node of the wait-for graph.
    pub(crate) fn plan(&self) -> Option<Arc<dyn Waiter>> {
        let table = self.child_table()?;
        Some(PlanNode::of(table.supervisor.clone()))
    }

    /// Returns true if the supervisor whose plan has this key stops the actor, which has not ended. It may do so by
    /// stopping the actor's own supervisor.
    pub(crate) fn is_stopped_by(&self, plan: u64) -> bool {
        let told = self.is_final() || self.is_suspended();
        let link = self.parent_link().filter(|_| told && !self.is_settled());
        link.is_some_and(|link| {
            let is_stopped = |supervisor: Arc<dyn AnyActor>| supervisor.core().is_stopped_by(plan);
            plan_key(&link.supervisor) == plan || link.supervisor.upgrade().is_some_and(is_stopped)
        })
    }

    /// Returns true if the actor waits for its supervisor to give it a state.
    pub fn waits_for_state(&self) -> bool {
        self.is_paused() || self.is_reserved() && self.parent_link().is_some()
    }

    /// Returns the reason of an orderly end.
    pub(crate) fn orderly_reason(&self) -> ExitReason {
        match self.is_told_to_end() {
            true => ExitReason::Shutdown,
            false => ExitReason::Normal,
        }
    }
}

/// Methods that the parent calls: the supervisor of a child that has a `ParentLink`, or the actor
/// that has spawned it.
impl dyn AnyActor {
    /// Registers the actor before it begins, so that it can begin while its system shuts down.
    pub(crate) fn register_early(self: &Arc<Self>) -> Result<(), NotRegistered> {
        self.register()?;
        if let Some(link) = self.parent_link() {
            link.is_registered.store(true, Release);
        }
        Ok(())
    }

    /// Registers the actor, if it is not registered yet, and makes it ready for its first
    /// incarnation. Other signals that came before still hold: a child that was stopped handles its
    /// mail and stops.
    pub(crate) fn prepare(self: &Arc<Self>) -> Result<(), NotRegistered> {
        if !self
            .parent_link()
            .is_some_and(|link| link.is_registered.load(Acquire))
        {
            self.register()?;
        }
        // If the supervisor was restarted before it had started this child, the child is still marked as stopping
        // for that restart, which would end its first incarnation.
        self.flags.fetch_and(!SUSPENDED, AcqRel);
        Ok(())
    }

    /// Returns the capacity of the mailbox, or for a pool that of the mailboxes of its workers.
    pub(crate) fn capacity(&self) -> Option<usize> {
        let supervision = self.child_table().map(|table| table.supervision());
        match supervision.filter(Supervision::is_of_a_pool) {
            Some(supervision) => supervision.capacity,
            None => self.room().map(|room| room.capacity),
        }
    }

    /// Returns the actor or plan that the start with this number waits for, unless that start
    /// is over.
    pub(crate) fn starting(self: Arc<Self>, start: u64) -> Option<Arc<dyn Waiter>> {
        let starting = self.parent_link()?.phase(start) == Some(StartPhase::Starting);
        starting.then(|| self.plan().unwrap_or(self))
    }

    /// Ready when the parent has nothing more to wait for.
    pub(crate) fn poll_settled(&self, ticket: &mut Option<Ticket>, cx: &Context<'_>) -> Poll<()> {
        if self.parent_link().is_none() {
            return self.stage.poll_ended(ticket, cx).map(drop);
        }
        // Without a waker: the reports of the child wake its supervisor.
        let settled = match self.is_final() {
            true => self.has_ended(),
            false => self.is_settled(),
        };
        match settled {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }

    /// Stops the child. With `keep` it leaves its mail to its next incarnation.
    pub(crate) fn stop_as_child(&self, keep: bool) {
        if self.parent_link().is_none() {
            return self.stop();
        }
        if keep {
            self.set_flags(SUSPENDED);
            self.core().wake();
            return;
        }
        self.set_flags(FINAL);
        self.stop();
        self.end_if_reserved(ExitReason::Shutdown);
    }

    /// Kills the child, and all that is below it.
    pub(crate) fn kill_as_child(&self) {
        if self.parent_link().is_none() {
            return self.kill_all();
        }
        if self.is_reserved() {
            // The child has never started, so there is no state to kill. It stays reserved for its first start.
            return;
        }
        self.set_flags(KILLED | KILLED_BELOW);
        if self.is_final() {
            self.close();
        }
        self.core().wake();
        self.system.executor.check_killed();
    }
}
