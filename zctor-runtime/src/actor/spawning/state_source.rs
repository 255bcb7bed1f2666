//! Actors whose state a future makes, in their own task.
//!
//! Such an actor begins with another incarnation, which awaits the future and then becomes that of
//! the state, so the message loop knows nothing of it. A stop cancels the future only if no message
//! waits for the state: an actor handles all messages that it has accepted before it stops.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use crate::actor::behavior::Plain;
use crate::actor::handler::{HandledBy, HandlerError};
use crate::actor::message_loop::boxed;
use crate::cell::{Cell, Core};
use crate::exit::Place;
use crate::lifecycle::state::{LoopEnd, MessageLoop};
use crate::protocol::Protocol;
use crate::util::catch_panic;

/// Futures that make the state of a child, for [`Spawn::child_from`](crate::Spawn::child_from): one
/// future, for a child that is started once, or a closure that returns a future for each start. In
/// both cases the future's output is a `Result<State, E>`.
///
/// The compiler infers the `Kind`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no future, and no closure that returns one",
    label = "expected a future that gives a `Result<State, E>`, or a closure that returns such a future",
    note = "a state that is there already is given to `.child(state)`, and a closure that returns one to `.child_with(|| state)`"
)]
pub trait StateSource<Kind> {
    /// The future of one state.
    type Future: Future;

    #[doc(hidden)]
    fn futures(self) -> Futures<Self::Future>
    where
        Self: Send + 'static;
}

#[doc(hidden)]
#[expect(
    missing_debug_implementations,
    reason = "it holds what the user has given"
)]
pub enum Futures<F> {
    Once(F),
    Again(Box<dyn FnMut() -> F + Send>),
}

/// The kind of a [`StateSource`] that is a future.
#[derive(Debug)]
pub enum OneFuture {}

/// The kind of a [`StateSource`] that is a closure.
#[derive(Debug)]
pub enum FutureForEachStart {}

impl<F: Future> StateSource<OneFuture> for F {
    type Future = F;

    fn futures(self) -> Futures<F> {
        Futures::Once(self)
    }
}

impl<C, F> StateSource<FutureForEachStart> for C
where
    C: FnMut() -> F,
    F: Future,
{
    type Future = F;

    fn futures(self) -> Futures<F>
    where
        C: Send + 'static,
    {
        Futures::Again(Box::new(self))
    }
}

/// Makes an incarnation that awaits its state, and then runs that of the state.
pub fn opening<P, F, S, E>(cell: &Arc<Cell<P>>, state: F) -> MessageLoop
where
    P: HandledBy<S>,
    F: Future<Output = Result<S, E>> + Send + 'static,
    S: Send + 'static,
    E: HandlerError + 'static,
{
    cell.at_opening();
    let cell = Arc::clone(cell);
    // In a box of its own, whose memory is free when there is a state.
    let mut making = Box::pin(state);
    Box::pin(async move {
        let incarnation = {
            let made = poll_fn(|cx| match is_cancelled(&cell) {
                true => Poll::Ready(None),
                false => making.as_mut().poll(cx).map(Some),
            });
            let made = made.await;
            catch_panic::dispose(making);
            match made {
                Some(Ok(state)) => boxed(&cell, Plain(state)),
                Some(Err(error)) => return LoopEnd::failed(Place::State, error.into_failure()),
                None => return end_unneeded(&cell),
            }
        };
        cell.at_start();
        incarnation.await
    })
}

/// Ends an incarnation whose state was cancelled.
pub(super) fn end_unneeded(actor: &Core) -> LoopEnd {
    // Reported as started: its supervisor would retry a start that fails.
    if let Some(link) = actor.supervised_by() {
        link.report_start();
    }
    LoopEnd::Orderly
}

/// Returns true if the state is not needed any more: the actor is to end, and no message waits that
/// it has to handle before.
pub fn is_cancelled<P: Protocol>(cell: &Cell<P>) -> bool {
    // A kill during this poll must not look like an orderly exit. It has woken the task, which ends
    // the incarnation in its next poll. It is checked last, because it also closes the mailbox.
    is_unneeded(cell) && !cell.is_killed()
}

fn is_unneeded<P: Protocol>(cell: &Cell<P>) -> bool {
    cell.is_over() || cell.mailbox.is_closed() && cell.queued() == 0
}
