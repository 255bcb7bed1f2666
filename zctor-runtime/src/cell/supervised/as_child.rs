//! An actor as the child of a supervisor, or of the actor that has spawned it.

use std::sync::Arc;
use std::task::{Context, Poll};

use crate::cell::flags::{FINAL, KILLED, KILLED_BELOW, PAUSED, SUSPENDED};
use crate::cell::{Cell, Core};
use crate::exit::ExitReason;
use crate::protocol::Protocol;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::util::wait_queue::Ticket;

impl<P: Protocol> Cell<P> {
    /// Makes the cell of a supervised child, which has no state yet.
    pub fn of_child(system: Arc<SystemInner>, capacity: Option<usize>) -> Arc<dyn AnyActor> {
        let mailbox = capacity.map_or(P::MAILBOX, |capacity| P::MAILBOX.resized(capacity));
        let cell = Cell::<P>::new(system, None, mailbox);
        cell.reserve();
        cell
    }
}

impl Core {
    /// Returns true if the actor has no state, because it has ended or waits for one.
    pub fn is_settled(&self) -> bool {
        self.stage.has_ended() || self.is_reserved() || self.is_paused()
    }

    /// Returns true if one incarnation is over, and the next has not begun.
    pub fn is_paused(&self) -> bool {
        self.has_flag(PAUSED)
    }

    /// Returns true if the supervisor whose plan has this key stops the actor, which has not ended. It may do so by
    /// stopping the actor's own supervisor.
    pub fn is_stopped_by(&self, plan: u64) -> bool {
        let told = self.is_final() || self.is_suspended();
        let link = self.supervised_by().filter(|_| told && !self.is_settled());
        link.is_some_and(|link| {
            let is_stopped = |supervisor: Arc<dyn AnyActor>| supervisor.core().is_stopped_by(plan);
            link.plan() == Some(plan) || self.supervisor().is_some_and(is_stopped)
        })
    }

    /// Returns true if the actor waits for its supervisor to give it a state.
    pub fn waits_for_state(&self) -> bool {
        self.is_paused() || self.is_reserved() && self.supervised_by().is_some()
    }

    /// Returns the reason of an orderly end.
    pub fn orderly_reason(&self) -> ExitReason {
        match self.is_told_to_end() {
            true => ExitReason::Shutdown,
            false => ExitReason::Normal,
        }
    }
}

/// Methods that the parent calls: the supervisor of a child that has a `Parent`, or the actor
/// that has spawned it.
impl dyn AnyActor + '_ {
    /// Ready when the parent has nothing more to wait for.
    pub(crate) fn poll_settled(&self, ticket: &mut Option<Ticket>, cx: &Context<'_>) -> Poll<()> {
        if self.supervised_by().is_none() || self.restarts_itself() {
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
    pub fn stop_as_child(&self, keep: bool) {
        if self.supervised_by().is_none() {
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
    pub fn kill_as_child(&self) {
        if self.supervised_by().is_none() {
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
