//! A child whose state is on another node.
//!
//! Its supervisor has a local actor, the relay, so the handle and the mailbox outlive a restart.
//! Each incarnation of the relay starts an actor elsewhere, its *target*, passes the messages on, and exits with the
//! reason of that actor.
//!
//! The queue stays in the relay's mailbox, which applies the overflow policy to the senders. `pacing.rs` decides
//! when a message leaves it.

use std::future::{pending, poll_fn};
use std::sync::atomic::Ordering::Release;
use std::sync::{Arc, Mutex};
use std::task::{Poll, ready};

use crate::actor::behavior::{Behavior, HookFuture};
use crate::actor::child::Child;
use crate::actor::context::Context;
use crate::actor::handler::Counters;
use crate::actor::message_loop::boxed;
use crate::actor::spawn::Spawn;
use crate::cell::ends;
use crate::cell::parent_link::ParentLink;
use crate::cell::route::{Caller, Command};
#[cfg(feature = "tracing")]
use crate::cell::traces::take_trace;
use crate::cell::{Cell, Core};
use crate::children::queue::Cost;
use crate::exit::{Departure, ExitReason, Place};
use crate::extend::remote::actor::Actor;
use crate::extend::remote::batches::BatchOrders;
use crate::extend::remote::inlet::{Inlet, refuse};
use crate::extend::remote::pacing::Pacing;
use crate::extend::remote::predecessors::Predecessors;
use crate::failure::Failure;
use crate::lifecycle::state::{End, MessageLoop};
use crate::mailbox::route_error::RouteError;
use crate::messaging::handle::Handle;
use crate::messaging::send::{AnyDelivery, Delivery};
use crate::metrics::failures::FailureKind;
use crate::protocol::exit_report::Unanswered;
use crate::protocol::terms::Terms;
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol, caller_waits};
use crate::request::Request;
use crate::routing::pool::builder::ActorPoolBuilder;
use crate::trace::scoped;
use crate::util::lock::lock;

/// Returns a child of a supervisor whose state is on another node.
///
/// The child is a local *relay*, so its handle and its mailbox outlive a restart. At each start the
/// relay awaits a future of `start`, passes its messages to the resulting actor, and exits when
/// that actor does.
pub fn child<P, F>(killed: Predecessors, start: impl FnMut() -> F + Send + 'static) -> Child<P>
where
    P: Protocol,
    F: Future<Output = Result<Handle<P>, Failure>> + Send + 'static,
{
    let start = Arc::new(Mutex::new(start));
    placed_child(killed, move |_| {
        let started = lock(&start)();
        async { Ok((started.await.map_err(NoTarget::Failed)?, ())) }
    })
}

/// The reason why the start of a [`placed_child`] has no actor.
#[doc(hidden)]
#[derive(Debug)]
pub enum NoTarget {
    Failed(Failure),
    /// This node is absent. The supervisor calls its factory again, which costs no restart of the budget.
    ChooseAgain(String),
}

/// Like [`child`]. `start` gets the relay, and returns a second value, which is dropped when the actor has exited.
#[doc(hidden)]
pub fn placed_child<P, F, T>(
    killed: Predecessors,
    start: impl FnOnce(Actor) -> F + Clone + Send + 'static,
) -> Child<P>
where
    P: Protocol,
    F: Future<Output = Result<(Handle<P>, T), NoTarget>> + Send + 'static,
    T: Send + 'static,
{
    let start = move |relay| start.clone()(relay);
    Child::again(move || (killed.clone(), start.clone()), incarnation)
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

impl Actor {
    /// Returns true if the start of a relay may end with [`NoTarget::ChooseAgain`]: it is a restart, and no stop.
    #[doc(hidden)]
    pub fn may_choose_again(&self) -> bool {
        self.0.incarnation() > 1 && !self.0.is_told_to_end()
    }

    /// Returns true if a relay that is starting would only stop its target again, so that it need not wait for one.
    #[doc(hidden)]
    pub fn needs_no_target(&self) -> bool {
        let relay = &self.0;
        let supervisor = relay
            .parent_link()
            .and_then(|link| link.supervisor.upgrade());
        // A new pool starts its workers before it tells them to stop.
        let is_awaited_for_a_stop =
            supervisor.is_some_and(|it| it.starts_before_stop() && it.mailbox_state().is_closed());
        let stops = relay.mailbox_state().is_closed() || is_awaited_for_a_stop;
        relay.is_suspended() || stops && relay.queued() == 0
    }
}

fn incarnation<P, F, T>(
    cell: &Arc<Cell<P>>,
    (killed, mut start): (Predecessors, impl FnMut(Actor) -> F + Send + 'static),
) -> MessageLoop
where
    P: Protocol,
    F: Future<Output = Result<(Handle<P>, T), NoTarget>> + Send + 'static,
    T: Send + 'static,
{
    cell.at_opening();
    if let Some(link) = cell.parent_link() {
        link.is_relay.store(true, Release);
    }
    let cell = Arc::clone(cell);
    Box::pin(async move {
        killed.wait(&cell).await;
        let this = Actor(Arc::clone(&cell) as _);
        loop {
            let (target, _place) = match start(this.clone()).await {
                Ok(started) => started,
                Err(_) if this.needs_no_target() && cell.is_told_to_end() => return End::Orderly,
                Err(NoTarget::Failed(failure)) => return End::failed(Place::State, failure),
                Err(NoTarget::ChooseAgain(node)) => {
                    // The relay reports a successful start before it exits, because a failed start would count
                    // against the restart budget.
                    cell.parent_link()
                        .into_iter()
                        .for_each(ParentLink::set_started);
                    let departure = Departure::new(node, "it is absent".to_owned());
                    return end_with(&cell, Cost::Repeated, ExitReason::NodeLeft(departure));
                }
            };
            let has_run = target.is_alive();
            let requests = Requests::default();
            let reason = match forward(&cell, &target, killed.clone(), Arc::clone(&requests)).await
            {
                Ok(reason) => reason,
                Err(end) => return end,
            };
            let has_left = target.cell().proxy().is_some_and(|it| it.feed.is_leaving());
            // No restart follows the last stop, so the relay itself finds a node for the rest of its queue.
            let is_gone = has_left || matches!(reason, ExitReason::NodeLeft(_));
            if !(is_gone && cell.is_final() && cell.queued() > 0) {
                // A move to another node does not count against the restart budget. So a target that was dead from
                // the start is no move, or a factory that keeps returning it would cause endless restarts.
                let is_move = has_left || has_run && matches!(reason, ExitReason::Shutdown);
                let is_repeated =
                    || Request::of_all(&lock(&requests)).is_some_and(|it| it.count_crash());
                let cost = match reason {
                    _ if is_move => Cost::Orderly,
                    ExitReason::Crashed(_) if is_repeated() => Cost::Repeated,
                    _ => Cost::Charged,
                };
                return end_with(&cell, cost, reason);
            }
        }
    })
}

/// Passes the messages to `target`, and returns its exit reason. The error is an end of the relay itself.
async fn forward<P: Protocol>(
    cell: &Arc<Cell<P>>,
    target: &Handle<P>,
    killed: Predecessors,
    requests: Requests,
) -> Result<ExitReason, End> {
    let mut relay = Relay {
        pacing: Pacing::new(cell, target),
        batches: BatchOrders::default(),
        inlet: Inlet::of(target),
        cell: Arc::clone(cell),
        killed,
        requests,
    };
    relay.pacing.begin().await;
    cell.at_start();
    let mut relay = boxed(cell, relay);
    let (mut ticket, mut started) = (None, false);
    poll_fn(|cx| {
        // The exit comes first, so that the queued messages stay for the next incarnation.
        let ended = target.cell().stage.poll_ended(&mut ticket, cx);
        if ended.is_ready() && !started {
            cell.set_started();
        }
        started = true;
        match ended {
            Poll::Ready(reason) => Poll::Ready(Ok(reason)),
            Poll::Pending => relay.as_mut().poll(cx).map(Err),
        }
    })
    .await
}

/// Returns the end of a relay whose target has exited.
fn end_with(relay: &Core, cost: Cost, reason: ExitReason) -> End {
    if let Some(link) = relay.parent_link() {
        link.set_cost(cost);
    }
    match reason {
        ExitReason::Normal => End::Orderly,
        reason => End::Remote(Box::new(reason)),
    }
}

/// The retried asks that were passed to a target. Its node does not say which message has crashed it, so they count
/// like the items of one batch.
type Requests = Arc<Mutex<Vec<Request>>>;

fn add_request(requests: &Requests, request: Request) {
    let mut requests = lock(requests);
    if requests.len() == requests.capacity() {
        requests.retain(Request::is_open);
        let kept = requests.len();
        requests.shrink_to(2 * kept + 4);
        requests.reserve(kept);
    }
    requests.push(request);
}

struct Relay<P: Protocol> {
    requests: Requests,
    cell: Arc<Cell<P>>,
    inlet: Inlet<P>,
    killed: Predecessors,
    pacing: Pacing<P>,
    batches: BatchOrders,
}

impl<P: Protocol> Behavior<P> for Relay<P> {
    const HOLDS: bool = true;
    const RELAYS: bool = true;
    const WHOLE: bool = true;
    const SUPERVISES: bool = false;

    fn ready(&self, next: P::Kind) -> bool {
        self.pacing.allows(P::VARIANTS[next.index()].is_high())
    }

    fn update_credit(&mut self, cell: &Cell<P>) {
        self.pacing.update();
        if const { used_options(P::VARIANTS).batch } {
            self.batches.update(cell, &self.inlet);
        }
    }

    fn poll_stalled(&mut self, _: &Cell<P>) -> Poll<()> {
        self.pacing.poll_stalled()
    }

    fn on_stop<'a>(&'a mut self, _: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.pacing.drain();
        if self.cell.is_told_to_end() {
            self.inlet.shut_down(self.cell.stop_limit());
        }
        self.inlet.stop();
        // The end of the target ends the incarnation.
        pending()
    }

    fn dispatch<'a>(
        &'a mut self,
        mut envelope: P::Envelope,
        _: &'a mut Context<P>,
        _: Counters<'a>,
    ) -> impl HookFuture + 'a {
        let kind = P::kind(&envelope);
        let caller = Caller::Relays(P::deadline(&mut envelope).and_then(|at| *at));
        #[cfg(feature = "tracing")]
        let scope = self.cell.scope_with(take_trace::<P>(&mut envelope));
        self.batches.taken += 1;
        let parcel = if caller_waits::<P>(&envelope) == Some(false) {
            self.cell.skip(envelope);
            None
        } else {
            self.cell.measure(|meter| meter.collected(kind.index()));
            if let Some(request) = P::terms(&envelope).and_then(Terms::take_request) {
                add_request(&self.requests, request);
            }
            Some(Parcel {
                delivery: Delivery::new(self.pacing.target(), envelope),
                relay: &self.cell,
                why: Unanswered::Stopped(None),
            })
        };
        let pacing = &mut self.pacing;
        scoped!(scope, async move {
            if let Some(mut parcel) = parcel {
                if parcel.send(caller).await {
                    pacing.passed_on(kind.index());
                } else if matches!(
                    parcel.why,
                    Unanswered::Stopped(_) | Unanswered::Route(RouteError::Unreachable(_))
                ) {
                    // The relay keeps the other messages, which the target would refuse.
                    pacing.refused();
                }
            }
            Ok(())
        })
    }
}

impl<P: Protocol> Drop for Relay<P> {
    fn drop(&mut self) {
        if const { used_options(P::VARIANTS).batch } {
            self.batches.put_back(&self.cell);
        }
        let target = self.pacing.target();
        if target.is_alive() {
            self.killed.add(self.cell.id, &Actor::of(target));
            target.kill();
        }
    }
}

/// A message on its way to the target. If it is dropped before it has left, it is refused with `why`.
struct Parcel<'a, P: Protocol> {
    delivery: Delivery<P>,
    relay: &'a Core,
    why: Unanswered,
}

impl<P: Protocol> Parcel<'_, P> {
    /// Returns true if the message has left.
    async fn send(&mut self, caller: Caller) -> bool {
        let sent = poll_fn(|cx| match ready!(self.delivery.queue(cx)) {
            Ok(()) => Poll::Ready(Ok(None)),
            Err(refused) => {
                let (target, slot) = self.delivery.parts();
                target.send_remote(refused, slot, caller, Some(cx.waker()))
            }
        });
        let Err(refused) = sent.await else {
            return true;
        };
        self.why = Unanswered::refused(refused, self.delivery.handle().cell());
        false
    }
}

impl<P: Protocol> Drop for Parcel<'_, P> {
    fn drop(&mut self) {
        let Some(message) = self.delivery.message() else {
            return;
        };
        if refuse::<P>(self.delivery.take(), &self.why) {
            return self.relay.count_end(Some(message), ends::End::Returned);
        }
        let target = self.delivery.handle().cell();
        let kind = match &self.why {
            Unanswered::Route(problem) => problem.failure_kind(),
            _ => FailureKind::of_exit(target.end_reason().as_ref()),
        };
        let reason = self.why.to_string();
        if !target.command_remote(Command::Lost(message, kind, &reason)) {
            self.relay.record_lost(message, 1, kind, Some(&reason));
        }
    }
}
