//! A child whose state is on another node.
//!
//! Its supervisor has a local actor, the relay, so the handle and the mailbox outlive a restart.
//! Each incarnation of the relay starts an actor elsewhere, passes the mail on, and ends with the
//! reason of that actor.
//!
//! A relay sends as many messages as the remote mailbox has free places, and then asks again.
//! Meanwhile its own mailbox fills, and applies the overflow policy to the senders.
//! Messages of high priority take no place, and need no credit.

use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::task::{Poll, ready};

use crate::actor::behavior::{Behavior, HookFuture};
use crate::actor::child::Child;
use crate::actor::context::Context;
use crate::actor::handler::Counters;
use crate::actor::message_loop::boxed;
use crate::actor::spawn::Spawn;
use crate::cell::Cell;
use crate::cell::route::{Caller, Command};
use crate::exit::{ExitReason, Place};
use crate::extend::remote::actor::Actor;
use crate::extend::remote::credit::Credit;
use crate::extend::remote::inlet::refuse;
use crate::extend::remote::predecessors::Predecessors;
use crate::failure::Failure;
use crate::id::ActorId;
use crate::lifecycle::state::{End, MessageLoop};
use crate::mailbox::route_error::RouteError;
use crate::messaging::handle::Handle;
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::metrics::failures::FailureKind;
use crate::protocol::exit_report::Unanswered;
use crate::protocol::{Kind, Protocol, is_high};
use crate::routing::pool::builder::ActorPoolBuilder;

/// Returns a child of a supervisor whose state is on another node.
///
/// The child is a local *relay*, so its handle and its mailbox outlive a restart. At each start the
/// relay awaits a future of `start`, passes its messages to the resulting actor, and exits when
/// that actor does.
pub fn child<P, F>(killed: Predecessors, mut start: impl FnMut() -> F + Send + 'static) -> Child<P>
where
    P: Protocol,
    F: Future<Output = Result<Handle<P>, Failure>> + Send + 'static,
{
    Child::again(move || (killed.clone(), start()), incarnation::<P, F>)
}

/// Returns the builder of a pool whose workers are relays. `worker` gets the index of a worker, and
/// returns its [`child`].
pub fn pool<P, F>(worker: F) -> ActorPoolBuilder<P, (), F>
where
    P: Spawn,
    F: FnMut(usize) -> Child<P> + Send + 'static,
{
    ActorPoolBuilder::new(worker, |worker, index| worker(index))
}

fn incarnation<P, F>(cell: &Arc<Cell<P>>, (killed, start): (Predecessors, F)) -> MessageLoop
where
    P: Protocol,
    F: Future<Output = Result<Handle<P>, Failure>> + Send + 'static,
{
    cell.at_opening();
    let cell = Arc::clone(cell);
    Box::pin(async move {
        killed.wait(&cell).await;
        let target = match start.await {
            Ok(target) => target,
            Err(failure) => return End::failed(Place::State, failure),
        };
        if let Some(proxy) = target.cell().proxy() {
            // The first relay counts the losses, should two have one actor.
            let _ = proxy.relay.set(Arc::<Cell<P>>::downgrade(&cell));
        }
        let mut relay = Relay {
            target: target.clone(),
            id: cell.id,
            killed,
            credit: Credit::refused(&target),
        };
        relay.credit = Credit::first(&target).await;
        cell.at_start();
        let mut relay = boxed(&cell, relay);
        let (mut ticket, mut started) = (None, false);
        poll_fn(|cx| {
            // The end comes first, so that the mail stays for the next incarnation.
            let ended = target.cell().stage.poll_ended(&mut ticket, cx);
            if ended.is_ready() && !started {
                cell.set_started();
            }
            started = true;
            match ended {
                Poll::Ready(ExitReason::Normal) => Poll::Ready(End::Orderly),
                Poll::Ready(reason) => Poll::Ready(End::Remote(Box::new(reason))),
                Poll::Pending => relay.as_mut().poll(cx),
            }
        })
        .await
    })
}

struct Relay<P: Protocol> {
    target: Handle<P>,
    id: ActorId,
    killed: Predecessors,
    credit: Credit,
}

impl<P: Protocol> Behavior<P> for Relay<P> {
    const HOLDS: bool = true;
    const RELAYS: bool = true;
    const WHOLE: bool = true;
    const SUPERVISES: bool = false;

    fn ready(&self, next: P::Kind) -> bool {
        self.credit.allows(P::VARIANTS[next.index()].is_high())
    }

    fn update_credit(&mut self, cell: &Cell<P>) {
        self.credit.update(&self.target, &mut cell.task_context());
    }

    fn poll_stalled(&mut self, cell: &Cell<P>) -> Poll<()> {
        self.credit
            .poll_stalled(&self.target, &mut cell.task_context())
    }

    fn on_stop<'a>(&'a mut self, _: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.target.stop();
        // The end of the target ends the incarnation.
        pending()
    }

    fn dispatch<'a>(
        &'a mut self,
        mut envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        _: Counters<'a>,
    ) -> impl HookFuture + 'a {
        let message = P::kind(&envelope).name();
        let takes_place = !is_high::<P>(&envelope);
        let caller = Caller::Relays(P::deadline(&mut envelope).and_then(|at| *at));
        let state = (
            Delivery::new(&self.target, envelope),
            Unanswered::Stopped(None),
        );
        let (relay, target) = (ctx.cell(), self.target.cell());
        // Also runs if the incarnation ends while the message waits for room.
        let mut state = scopeguard::guard(state, move |(mut delivery, why)| {
            let is_lost = delivery.is_pending() && !refuse::<P>(delivery.take(), &why);
            if is_lost {
                let kind = match &why {
                    Unanswered::Route(problem) => problem.failure_kind(),
                    _ => FailureKind::of_exit(target.end_reason().as_ref()),
                };
                let reason = why.to_string();
                if !target.command_remote(Command::Lost(message, kind, &reason)) {
                    relay.record_lost(message, 1, kind, Some(&reason));
                }
            }
        });
        let (handle, credit) = (&self.target, &mut self.credit);
        async move {
            let (delivery, why) = &mut *state;
            let sent = poll_fn(|cx| match ready!(delivery.queue(cx)) {
                Ok(()) => Poll::Ready(Ok(None)),
                Err(refused) => {
                    let (target, slot) = delivery.parts();
                    target.send_remote(refused, slot, caller, Some(cx.waker()))
                }
            });
            let mut is_ending = false;
            if let Err(refused) = sent.await {
                *why = Unanswered::refused(refused, target);
                is_ending = matches!(
                    why,
                    Unanswered::Stopped(_) | Unanswered::Route(RouteError::Unreachable(_))
                );
            }
            drop(state);
            if is_ending {
                // The relay keeps the rest of the mail, which the target would refuse.
                *credit = Credit::refused(handle);
            } else if takes_place {
                credit.spend(handle);
            }
            Ok(())
        }
    }
}

impl<P: Protocol> Drop for Relay<P> {
    fn drop(&mut self) {
        if self.target.is_alive() {
            self.killed.add(self.id, &Actor::of(&self.target));
            self.target.kill();
        }
    }
}
