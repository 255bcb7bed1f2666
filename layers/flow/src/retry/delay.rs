//! [`Delay`]: the pause between two attempts of an ask. It ends early if the asked actor has exited permanently, because
//! the caller may be stopping too, and would be killed in a long pause.

use std::sync::Arc;
use std::task::{Context, Poll};

use zctor_executor::deadline::Deadline;
use zctor_runtime::Protocol;
use zctor_runtime::internals::{Cell, Ticket};

pub(super) struct Delay<P: Protocol> {
    deadline: Deadline,
    actor: Arc<Cell<P>>,
    at_actor: Option<Ticket>,
    at_system: Option<Ticket>,
}

impl<P: Protocol> Delay<P> {
    pub(super) fn new(actor: &Arc<Cell<P>>, deadline: Deadline) -> Delay<P> {
        Delay {
            deadline,
            actor: Arc::clone(actor),
            at_actor: None,
            at_system: None,
        }
    }

    /// Ready with true if the actor has exited, and with false at the time of the next attempt.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        let actor = self.actor.any();
        let has_exited = actor.stage.poll_ended(&mut self.at_actor, cx).is_ready()
            || self.poll_refusal(cx).is_ready();
        match has_exited {
            true => Poll::Ready(true),
            false => self.deadline.poll_passed(cx).map(|()| false),
        }
    }

    /// Ready when a shutdown makes a key refuse messages. A key without a state gets no stop.
    fn poll_refusal(&mut self, cx: &Context<'_>) -> Poll<()> {
        let actor = self.actor.any();
        if !actor.is_on_demand() {
            return Poll::Pending;
        }
        let refuses = || actor.refuses_starts().then_some(());
        (actor.system.lifetime).poll_until(&mut self.at_system, cx, &refuses)
    }
}

impl<P: Protocol> Drop for Delay<P> {
    fn drop(&mut self) {
        let actor = self.actor.any();
        (self.at_actor.into_iter()).for_each(|it| actor.stage.stop_watching(it));
        (self.at_system.into_iter()).for_each(|it| actor.system.lifetime.stop_watching(it));
    }
}
