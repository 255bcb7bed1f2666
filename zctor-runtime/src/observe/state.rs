//! `System` methods that take effect between two messages of an actor: reading its state, and
//! pausing it.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::cell::observed::inspection::{StateError, StateResult, StateText};
use crate::id::ActorId;
use crate::system::System;
use crate::tasks::wait::wait;

impl System {
    /// Asks an actor with `#[handlers(inspect)]` for its state as text, truncated at 64 KiB.
    ///
    /// The actor formats its state after its current message, however many messages are queued. The
    /// request needs no slot in the mailbox, and a panic during the formatting does not crash the
    /// actor.
    ///
    /// # Errors
    ///
    /// A [`StateError`], for example `Busy` if the actor does not get to the request before the
    /// timeout `within` expires.
    pub fn state_of(&self, actor: ActorId, within: Duration) -> StateRequest {
        let (reader, state) = oneshot::channel();
        if let Some(actor) = self.inner().registry.find(actor) {
            actor.request_state(reader);
        }
        let state = self.timeout(within, state.into_future());
        let system = System::of(self.inner());
        StateRequest(Box::pin(async move {
            match state.await {
                Ok(Ok(state)) => state,
                _ if system.inner().registry.find(actor).is_some() => Err(StateError::Busy),
                _ => Err(StateError::NoSuchActor),
            }
        }))
    }

    /// Pauses an actor after its current message. Returns false if there is no such actor.
    ///
    /// While the actor is paused, its queued messages and timer messages wait, and its state can be
    /// read. A paused supervisor still restarts its children. The pause ends with
    /// [`resume_actor`](System::resume_actor), and when the actor is stopped, killed or restarted,
    /// or loses its last handle.
    ///
    /// A pool is paused and resumed together with its current workers. A worker that starts later
    /// is not paused.
    pub fn pause_actor(&self, actor: ActorId) -> bool {
        self.set_halted(actor, true)
    }

    /// Lets a paused actor take messages again. Returns false if there is no such actor.
    pub fn resume_actor(&self, actor: ActorId) -> bool {
        self.set_halted(actor, false)
    }

    fn set_halted(&self, actor: ActorId, is_halted: bool) -> bool {
        let Some(actor) = self.inner().registry.find(actor) else {
            return false;
        };
        actor.set_halted(is_halted);
        if let Some(table) = actor.child_table()
            && table.supervision().is_of_a_pool()
        {
            for worker in table.actors() {
                worker.set_halted(is_halted);
            }
        }
        true
    }
}

/// A future of the state of an actor: see [`System::state_of`]. Dropping it withdraws the request.
#[must_use = "it is to be awaited, or waited for with `.wait()`"]
pub struct StateRequest(Pin<Box<dyn Future<Output = StateResult> + Send>>);

impl StateRequest {
    /// Blocks this thread until the state arrives.
    ///
    /// # Errors
    ///
    /// A [`StateError`]. The call also fails in a handler on a shared worker thread.
    pub fn wait(self) -> Result<StateText, StateError> {
        wait(self).map_err(StateError::WaitInHandler)?
    }
}

impl Future for StateRequest {
    type Output = Result<StateText, StateError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.0.as_mut().poll(cx)
    }
}

impl fmt::Debug for StateRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StateRequest").finish_non_exhaustive()
    }
}
