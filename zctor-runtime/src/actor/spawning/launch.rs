//! Spawning an actor without settings of its own.

use std::sync::Arc;

use crate::actor::behavior::Behavior;
use crate::actor::message_loop::boxed;
use crate::actor::task;
use crate::cell::Cell;
use crate::exit::{Cause, Crash, ExitReason, Place};
use crate::failure::Failure;
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::state::MessageLoop;
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::System;
use crate::system::registry::{AnyActor, NotRegistered};
use crate::util::catch_panic;

/// Spawns an actor with any [`Behavior`]: see [`Spawn::spawn`](crate::Spawn::spawn).
pub fn spawn<P, S>(system: &System, state: S) -> Handle<P>
where
    P: Protocol,
    S: Behavior<P>,
{
    spawn_with(system, |cell| boxed(cell, state))
}

/// Spawns an actor that begins with the incarnation that `first` makes.
pub fn spawn_with<P: Protocol>(
    system: &System,
    first: impl FnOnce(&Arc<Cell<P>>) -> MessageLoop,
) -> Handle<P> {
    let cell = Cell::<P>::new(Arc::clone(system.inner()), None, P::MAILBOX);
    start(cell, first)
}

/// Registers a new cell, and starts its task.
#[inline]
pub fn start<P: Protocol>(
    cell: Arc<Cell<P>>,
    first: impl FnOnce(&Arc<Cell<P>>) -> MessageLoop,
) -> Handle<P> {
    let actor = Arc::clone(&cell) as Arc<dyn AnyActor>;
    match actor.register() {
        Ok(()) => task::start(actor, first(&cell)),
        Err(refusal) => {
            catch_panic::dispose(first);
            end_refused(&*actor, refusal);
        }
    }
    Handle::first(cell)
}

/// Ends an actor that could not be registered, or has no thread.
pub fn end_refused(actor: &dyn AnyActor, refusal: NotRegistered) {
    let reason = match refusal {
        NotRegistered::NoThread(error) => {
            let cause = Cause::Error(Failure::from(error));
            let crash = Crash::new(actor.core().label(), Place::Thread, cause);
            actor.system.report_crash(&crash);
            actor.record(EventKinds::CRASHES, || EventKind::Crashed(crash.clone()));
            ExitReason::Crashed(crash)
        }
        _ => ExitReason::Shutdown,
    };
    actor.end_unstarted(reason);
}
