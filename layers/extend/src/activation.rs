//! Runs the activations of an on-demand actor, and calls its [`Activator`] for the runtime.

use std::any::Any;
use std::fmt;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Relaxed, Release, SeqCst};
use std::task::Poll;
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{
    ASKED, AWAKE, AnyActor, Batched, Behavior, Cell, Core, Counters, Holder, HookFuture, IDLE,
    KeySet, LoopEnd, MessageLoop, OnDemand as _, Parking, Plain, Refused, Retries, ask_depth,
    boxed, is_cancelled, task,
};
use zctor_runtime::{Context, Exit, ExitReason, HandledBy, Place, Protocol};

use crate::cells::deliver_parked::ParkedMail;
use crate::cells::demand::{AnyActivator, Demand, Parked};
use crate::cells::unstarted::UnstartedMail;
use crate::handler::{Custom, Handler};
use crate::on_demand::{Activation, Activator, Idle, OnDemand, Unused};

const ONE_PROTOCOL: &str = "an actor and its activator have one protocol";

fn typed<A: Activator>(actor: Arc<dyn AnyActor>) -> OnDemand<A> {
    OnDemand::of(actor.into_any().downcast().expect(ONE_PROTOCOL))
}

impl<A: Activator> OnDemand<A> {
    /// Returns the activation that runs the handlers and hooks of `state`, as the result of
    /// [`Activator::activate`] for this actor.
    pub fn run<S>(&self, state: S) -> Activation
    where
        A::Protocol: HandledBy<S>,
        S: Send + 'static,
    {
        Activation(message_loop(self.clone(), Plain(state)))
    }

    /// Like [`run`](OnDemand::run), but `handler` receives the messages.
    pub fn run_handler(&self, handler: impl Handler<A::Protocol>) -> Activation {
        Activation(message_loop(self.clone(), Custom(handler)))
    }
}

/// An [`Activator`], as the runtime calls it.
pub(crate) struct Erased<A>(pub(crate) A);

impl<A: Activator> AnyActivator for Erased<A> {
    fn key(&self) -> Option<String> {
        self.0.key()
    }

    fn key_set(&self) -> Option<&KeySet> {
        self.0.key_set()
    }

    fn admit(&self) -> Result<(), String> {
        self.0.admit()
    }

    fn spawn_task(&self, actor: Arc<dyn AnyActor>) {
        let first = self.activation(Arc::clone(&actor));
        task::start(actor, first);
    }

    fn activation(&self, actor: Arc<dyn AnyActor>) -> MessageLoop {
        actor.at_opening();
        Box::pin(activation(typed::<A>(actor)))
    }

    fn deactivate(&self, actor: Arc<dyn AnyActor>, reason: &ExitReason, has_worked: bool) {
        let actor = typed::<A>(actor);
        catch_panic::catch(|| A::deactivated(&actor, reason));
        let (cell, demand) = (&actor.cell, actor.demand());
        let has_failed = matches!(reason, ExitReason::Crashed(_)) && !has_worked;
        let tells = match has_failed {
            true => cell.fail_asks(demand, reason),
            false => 0,
        };
        let keeps = catch_panic::catch(|| A::keeps_tells(&actor, tells)) == Some(true);
        if has_failed && !keeps {
            cell.drop_tells(reason);
        }
        cell.leave_mail(demand, reason);
    }

    fn abandon(&self, actor: Arc<dyn AnyActor>, reason: &ExitReason, parked: Option<Parked>) {
        let actor = typed::<A>(actor);
        actor.cell.discard_parked(parked);
        catch_panic::catch(|| A::deactivated(&actor, reason));
    }

    fn release(&self, core: &Core) {
        let (has_ended, kept_for) = (false, Duration::ZERO);
        let mut unused = Unused {
            core,
            has_ended,
            kept_for,
        };
        catch_panic::catch(|| self.0.release(&mut unused));
        match Demand::of(core) {
            Some(demand) if unused.has_ended => demand.finish_unused(core),
            Some(demand) if !unused.kept_for.is_zero() => keep(demand.actor(), unused.kept_for),
            _ => {}
        }
    }
}

impl<A: Activator> Parking for Erased<A> {
    fn deliver(&self, cell: &dyn Any, slot: &mut dyn Any) -> Result<(), Refused> {
        let (cell, demand) = typed_cell::<A::Protocol>(cell);
        cell.deliver_on_demand(demand, slot.downcast_mut().expect(ONE_PROTOCOL))
    }

    fn reserve(
        &self,
        cell: &dyn Any,
        slots: Option<usize>,
        retries: &mut Retries,
    ) -> Result<bool, Refused> {
        let (cell, demand) = typed_cell::<A::Protocol>(cell);
        cell.reserve_parked(demand, slots, retries)
    }

    fn fill(&self, cell: &dyn Any, made: &mut dyn Any) {
        let (cell, demand) = typed_cell::<A::Protocol>(cell);
        let (key, envelope) = made
            .downcast_mut()
            .and_then(Option::take)
            .expect(ONE_PROTOCOL);
        cell.fill_parked(demand, key, envelope);
    }

    fn unreserve(&self, cell: &dyn Any) {
        let (cell, demand) = typed_cell::<A::Protocol>(cell);
        drop(cell.unreserve_parked(demand));
    }
}

fn typed_cell<P: Protocol>(cell: &dyn Any) -> (&Cell<P>, &Demand) {
    let cell: &Cell<P> = cell.downcast_ref().expect(ONE_PROTOCOL);
    (
        cell,
        Demand::of(cell).expect("only such a cell parks messages"),
    )
}

/// Holds an inactive actor for a time. The drop of the holder then releases it again.
fn keep(actor: Arc<dyn AnyActor>, time: Duration) {
    let (holder, expired) = (
        Holder::new(Arc::clone(&actor)),
        Deadline::after(actor.executor(), time),
    );
    let kept = async move {
        let _holder = holder;
        expired.await;
    };
    actor
        .system
        .tasks
        .spawn(Arc::clone(actor.executor()), Box::pin(kept));
}

/// Awaits the state, and then runs its message loop.
async fn activation<A: Activator>(actor: OnDemand<A>) -> LoopEnd {
    let (cell, demand) = (&actor.cell, actor.demand());
    let own_depth = || demand.depth.load(Relaxed).saturating_add(1);
    let mut messages = {
        // In a box of its own, whose memory is free when there is a state.
        let mut making = Box::pin(A::activate(actor.clone()));
        let made = poll_fn(|cx| {
            if is_cancelled(cell) {
                return Poll::Ready(None);
            }
            ask_depth::with(own_depth(), || making.as_mut().poll(cx)).map(Some)
        });
        match made.await {
            Some(Ok(Activation(messages))) => messages,
            Some(Err(failure)) => return LoopEnd::failed(Place::State, failure),
            None => return LoopEnd::Orderly,
        }
    };
    cell.at_start();
    poll_fn(|cx| ask_depth::with(own_depth(), || messages.as_mut().poll(cx))).await
}

fn message_loop<A, B>(actor: OnDemand<A>, state: B) -> MessageLoop
where
    A: Activator,
    B: Behavior<A::Protocol>,
{
    let cell = Arc::clone(&actor.cell);
    boxed(&cell, Activated { state, actor })
}

/// The state of an activation, which lets its activator know when it is idle.
struct Activated<A: Activator, S> {
    state: S,
    actor: OnDemand<A>,
}

impl<A: Activator, S> Activated<A, S> {
    /// Returns true if the activator has closed the mailbox.
    fn call_idle(&self, messages: u8, is_asked: bool, ctx: &mut Context<A::Protocol>) -> bool {
        let (cell, demand) = (&self.actor.cell, self.actor.demand());
        let is_busy = cell.mailbox.load() > 0
            || cell.collected() > 0
            || cell.open_replies() > 0
            || ctx.has_own_work()
            || cell.is_halted()
            || cell.mailbox.is_closed();
        if !is_busy && !is_asked {
            // Before the call, in which the activator may look for an actor to stop.
            cell.rest.store(IDLE, SeqCst);
            if demand.depth.load(Relaxed) > 0 {
                demand.depth.store(0, Relaxed);
            }
        }
        let mut stops = false;
        let close = &mut || {
            let is_bounded = cell.mailbox.room.is_some();
            stops = cell.mailbox.state.close_if_empty(is_bounded);
            stops
        };
        let idle = Idle {
            messages,
            is_asked,
            is_busy,
            close,
        };
        A::idle(&self.actor, idle);
        if stops {
            cell.rest.store(AWAKE, Release);
        }
        stops
    }
}

impl<A, S, P> Behavior<P> for Activated<A, S>
where
    A: Activator<Protocol = P>,
    P: Protocol,
    S: Behavior<P>,
{
    const HOLDS: bool = S::HOLDS;
    const WHOLE: bool = S::WHOLE;
    const ON_DEMAND: bool = true;

    fn stops_before_wait(&mut self, messages: u8, ctx: &mut Context<P>) -> bool {
        self.call_idle(messages, false, ctx)
    }

    #[inline]
    fn after_wait(&mut self, ctx: &mut Context<P>) {
        if self.actor.cell.rest.swap(AWAKE, AcqRel) == ASKED {
            self.call_idle(0, true, ctx);
        }
    }

    #[inline]
    fn ready(&self, next: P::Kind) -> bool {
        self.state.ready(next)
    }

    fn write_state(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        self.state.write_state(text)
    }

    #[inline]
    fn on_start<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.state.on_start(ctx)
    }

    #[inline]
    fn on_restart<'a>(&'a mut self, exit: Exit, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.state.on_restart(exit, ctx)
    }

    #[inline]
    fn on_stop<'a>(&'a mut self, ctx: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.state.on_stop(ctx)
    }

    #[inline]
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
