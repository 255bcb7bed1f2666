//! Actors whose state a closure makes with their [`Context`].
//!
//! The closure runs like the future of `spawn_from`: see `state_source.rs`. The message loop then takes its context
//! over in the first hook, so the loop of any other actor has no code for this.

use std::fmt;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use zctor_trace::{Trace, scoped};

use crate::actor::behavior::{Behavior, FactoryCall, HookFuture, Plain};
use crate::actor::context::Context;
use crate::actor::handler::{Counters, HandledBy};
use crate::actor::message_loop::boxed;
use crate::actor::options::batching::Batched;
use crate::actor::spawning::state_source::{end_unneeded, is_cancelled};
use crate::cell::Cell;
use crate::children::factory::AnyChild;
use crate::exit::{Exit, Place};
use crate::failure::Failure;
use crate::lifecycle::state::{LoopEnd, MessageLoop};
use crate::protocol::Protocol;
use crate::util::catch_panic;

/// An async closure whose future is `Send`. `AsyncFnOnce` cannot name that future on stable Rust.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot make the state of `{P}` with its context",
    label = "expected `async move |ctx| {{ … Ok(state) }}`, or the name of an `async fn`",
    note = "it takes a `&mut Context<{P}>`, and returns a `zctor::Result` of the state"
)]
pub trait MakesState<'a, P: Protocol, S>: FnOnce(&'a mut Context<P>) -> Self::Making {
    /// The future of the closure.
    type Making: Future<Output = Result<S, Failure>> + Send + 'a;
}

impl<'a, P, S, F, T> MakesState<'a, P, S> for F
where
    P: Protocol,
    F: FnOnce(&'a mut Context<P>) -> T,
    T: Future<Output = Result<S, Failure>> + Send + 'a,
{
    type Making = T;
}

/// Makes an incarnation that awaits the closure, and then runs the state with the same context.
pub(crate) fn opening_with_context<P, F, S>(cell: &Arc<Cell<P>>, make: F) -> MessageLoop
where
    P: HandledBy<S>,
    F: for<'a> MakesState<'a, P, S> + Send + 'static,
    S: Send + 'static,
{
    cell.at_opening();
    let cell = Arc::clone(cell);
    Box::pin(async move {
        let mut ctx = Context::new(Arc::clone(&cell));
        // In a separate box, whose memory is free when there is a state.
        let mut making =
            Box::pin(scoped!(ctx.cell().scope_with(Trace::NONE), calls make(&mut ctx)));
        let made = poll_fn(|cx| match is_cancelled(&cell) {
            true => Poll::Ready(None),
            false => making.as_mut().poll(cx).map(Some),
        });
        let made = made.await;
        catch_panic::dispose(making);
        let state = match (made, ctx.take_failure()) {
            (Some(Err(failure)), _) | (_, Some(failure)) => {
                return LoopEnd::failed(Place::State, failure);
            }
            (Some(Ok(state)), None) => Plain(state),
            (None, None) => {
                let end = end_unneeded(&cell);
                return ctx.take_leaving().map_or(end, LoopEnd::Shutdown);
            }
        };
        cell.at_start();
        let made = Some(ctx);
        boxed(&cell, WithContext { made, state }).await
    })
}

/// A user's state, and until its first hook the context with which it was made.
struct WithContext<P: Protocol, S> {
    made: Option<Context<P>>,
    state: Plain<S>,
}

impl<P: Protocol, S> WithContext<P, S> {
    fn replace(&mut self, unused: &mut Context<P>) {
        if let Some(made) = self.made.take() {
            *unused = made;
        }
    }
}

impl<P: HandledBy<S>, S: Send + 'static> Behavior<P> for WithContext<P, S> {
    const HOLDS: bool = <Plain<S> as Behavior<P>>::HOLDS;

    fn on_restart<'a>(
        &'a mut self,
        previous: Exit,
        ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        self.replace(ctx);
        self.state.on_restart(previous, ctx)
    }

    fn on_start<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.replace(ctx);
        self.state.on_start(ctx)
    }

    fn ready(&self, next: P::Kind) -> bool {
        Behavior::<P>::ready(&self.state, next)
    }

    fn write_state(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        Behavior::<P>::write_state(&self.state, text)
    }

    fn child(&mut self, call: FactoryCall<P>) -> AnyChild {
        self.state.child(call)
    }

    fn on_stop<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.state.on_stop(ctx)
    }

    fn dispatch_batch<'a>(
        &'a mut self,
        batch: Batched<P>,
        ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        self.state.dispatch_batch(batch, ctx)
    }

    #[inline]
    fn dispatch<'a>(
        &'a mut self,
        envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        counters: Counters<'a>,
    ) -> impl HookFuture + 'a {
        self.state.dispatch(envelope, ctx, counters)
    }
}
