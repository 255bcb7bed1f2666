//! `System` methods that take effect between two messages of an actor: reading its state, and
//! pausing it.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_runtime::internals::{StateError, StateResult, StateText};
use zctor_runtime::{ActorId, System, wait};
use zctor_supervision::internals::InTree;

pub(crate) fn state_of(system: &System, actor: ActorId, within: Duration) -> StateRequest {
    let (reader, state) = oneshot::channel();
    if let Some(actor) = system.inner().registry.find(actor) {
        actor.request_state(reader);
    }
    let state = system.timeout(within, state.into_future());
    let system = System::of(system.inner());
    StateRequest(Box::pin(async move {
        match state.await {
            Ok(Ok(state)) => state,
            _ if system.inner().registry.find(actor).is_some() => Err(StateError::Busy),
            _ => Err(StateError::NoSuchActor),
        }
    }))
}

pub(crate) fn pause_actor(system: &System, actor: ActorId) -> bool {
    set_halted(system, actor, true)
}

pub(crate) fn resume_actor(system: &System, actor: ActorId) -> bool {
    set_halted(system, actor, false)
}

fn set_halted(system: &System, actor: ActorId, is_halted: bool) -> bool {
    let Some(actor) = system.inner().registry.find(actor) else {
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

/// A future of the state of an actor: see [`System::state_of`](crate::Observe::state_of). Dropping it withdraws the request.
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
