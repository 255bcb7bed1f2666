//! The trait of what a message loop runs: the state of a user, or a probe, double or recorder
//! of this crate, which handle any protocol.

use std::fmt;
use std::future::ready;
use std::sync::Arc;
use std::task::Poll;

use zctor_trace::{HandlerScope, Trace, scoped};

use crate::actor::context::Context;
use crate::actor::handler::{Counters, HandledBy};
use crate::actor::options::batching::Batched;
use crate::cell::Cell;
use crate::children::arguments::Arguments;
use crate::children::factory::{AnyChild, Factories};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;

/// The future of a handler or a hook.
pub trait HookFuture: Future<Output = Result<(), Failure>> + Send {}

impl<F: Future<Output = Result<(), Failure>> + Send> HookFuture for F {}

/// The handler of an incarnation's messages. It repeats [`HandledBy`], which users' states
/// implement, because coherence allows no implementation of that trait for any protocol beside
/// theirs.
pub trait Behavior<P: Protocol>: Send + 'static {
    /// True if the hook `ready` is implemented.
    const HOLDS: bool = false;
    /// True if it gets each message by itself: no batches are collected for it, and `#[every]`
    /// sends it nothing.
    const WHOLE: bool = false;
    /// True if it starts the children of a supervisor.
    const SUPERVISES: bool = true;
    /// True for a relay, whose `ready` depends on credit, and so changes between messages.
    const RELAYS: bool = false;

    /// True if the actor is started on demand, and may stop when it is idle.
    const ON_DEMAND: bool = false;

    /// Called before the task of an on-demand actor waits, with the number of mails since the last
    /// call. Returns true if it has closed the mailbox.
    fn stops_before_wait(&mut self, _messages: u8, _ctx: &mut Context<P>) -> bool {
        false
    }

    /// Called after that wait. It may close the mailbox as well.
    fn after_wait(&mut self, _ctx: &mut Context<P>) {}

    /// Lets a relay receive credit, before `ready` is asked.
    fn update_credit(&mut self, _cell: &Cell<P>) {}

    /// Ready when a relay that is to stop will get no credit for its held mail.
    fn poll_stalled(&mut self, _cell: &Cell<P>) -> Poll<()> {
        Poll::Ready(())
    }

    fn ready(&self, _next: P::Kind) -> bool {
        true
    }

    /// Writes the state as text. None if it is not inspectable.
    fn write_state(&self, _text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        None
    }

    fn on_start<'a>(&'a mut self, _ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        ready(Ok(()))
    }

    fn on_restart<'a>(
        &'a mut self,
        _previous: Exit,
        _ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        ready(Ok(()))
    }

    /// Calls the factory of a child.
    fn child(&mut self, _call: FactoryCall<P>) -> AnyChild {
        AnyChild::none()
    }

    fn on_stop<'a>(&'a mut self, _ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        ready(Ok(()))
    }

    /// Called for each message that is collected for a batch.
    fn collects(&mut self, envelope: P::Envelope, _ctx: &Context<P>) -> P::Envelope {
        envelope
    }

    fn dispatch_batch<'a>(
        &'a mut self,
        _batch: Batched<P>,
        _ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        ready(Ok(()))
    }

    fn dispatch<'a>(
        &'a mut self,
        envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        counters: Counters<'a>,
    ) -> impl HookFuture + 'a;
}

impl<P: Protocol, S: Behavior<P>> Factories for (&mut S, &Arc<Cell<P>>) {
    fn child(&mut self, name: &'static str, index: usize, given: Option<Arguments>) -> AnyChild {
        let (state, supervisor) = self;
        state.child(FactoryCall {
            supervisor: Handle::new(supervisor),
            name,
            index,
            given,
        })
    }
}

/// The arguments of [`HandledBy::child`].
#[allow(missing_debug_implementations)]
pub struct FactoryCall<P: Protocol> {
    supervisor: Handle<P>,
    name: &'static str,
    index: usize,
    given: Option<Arguments>,
}

impl<P: Protocol> FactoryCall<P> {
    pub fn on<S>(self, state: &mut S) -> AnyChild
    where
        P: HandledBy<S>,
    {
        P::child(state, &self.supervisor, self.name, self.index, self.given)
    }
}

/// The behavior of a user's state.
#[allow(missing_debug_implementations)]
pub struct Plain<S>(pub S);

impl<P, S> Behavior<P> for Plain<S>
where
    P: HandledBy<S>,
    S: Send + 'static,
{
    const HOLDS: bool = P::HOLDS.ever();

    #[inline]
    fn ready(&self, next: P::Kind) -> bool {
        P::ready(&self.0, next)
    }

    fn write_state(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        Some(const { P::HOLDS.inspector() }?(&self.0, text))
    }

    #[inline]
    fn on_start<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        scoped!(ctx.cell().scope_with(Trace::NONE), calls P::on_start(&mut self.0, ctx))
    }

    #[inline]
    fn on_restart<'a>(
        &'a mut self,
        previous: Exit,
        ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        scoped!(ctx.cell().scope_with(Trace::NONE), calls P::on_restart(&mut self.0, previous, ctx))
    }

    #[inline]
    fn child(&mut self, call: FactoryCall<P>) -> AnyChild {
        call.on(&mut self.0)
    }

    #[inline]
    fn on_stop<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        scoped!(ctx.cell().scope_with(Trace::NONE), calls P::on_stop(&mut self.0, ctx))
    }

    #[inline]
    fn dispatch_batch<'a>(
        &'a mut self,
        batch: Batched<P>,
        ctx: &'a mut Context<P>,
    ) -> impl HookFuture + 'a {
        scoped!(
            HandlerScope::of_batch(&ctx.cell().core, batch.causes),
            polls P::dispatch_batch(&mut self.0, batch.items, ctx)
        )
    }

    #[inline]
    fn dispatch<'a>(
        &'a mut self,
        mut envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        counters: Counters<'a>,
    ) -> impl HookFuture + 'a {
        // The span is entered for each poll, so a handler without `async` has to run in one.
        scoped!(
            ctx.cell().message_scope(&mut envelope),
            awaits P::call_handler(&mut self.0, envelope, ctx, counters)
        )
    }
}
