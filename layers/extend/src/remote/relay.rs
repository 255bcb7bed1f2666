//! A child whose state is on another node.
//!
//! Its supervisor has a local actor, the relay, so the handle and the mailbox outlive a restart.
//! Each incarnation of the relay starts an actor elsewhere, its *target*, passes the messages on, and exits with the
//! reason of that actor.
//!
//! The queue stays in the relay's mailbox, which applies the overflow policy to the senders. `pacing.rs` decides
//! when a message leaves it.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::Ordering::Release;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use scopeguard::ScopeGuard;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    AnyActor, Behavior, Cell, Core, Counters, HookFuture, LoopEnd, MessageLoop, Parent, Recall,
    Request, Restarter, Terms, boxed, caller_waits, take_trace, used_options,
};
use zctor_runtime::{
    Child, Context, Departure, ExitReason, Failure, Handle, Kind, Place, Protocol, Spawn,
};
use zctor_supervision::ActorPoolBuilder;
use zctor_supervision::internals::{Cost, InTree, OwnRestarts};
use zctor_trace::scoped;

use crate::cells::proxy::MaybeProxy;
use crate::remote::actor::Actor;
use crate::remote::batches::BatchOrders;
use crate::remote::inlet::Inlet;
use crate::remote::pacing::{OtherNode, Pacing};
use crate::remote::parcel::Parcel;
use crate::remote::predecessors::Predecessors;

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

/// The node on which the actor of a [`placed_child`] runs. It is dropped when the actor has exited.
#[doc(hidden)]
pub trait Site: Send + 'static {
    /// Returns true if another node could start the child. The future is polled only if this node shuts down.
    fn has_other_node(&self) -> Pin<Box<dyn Future<Output = bool> + Send>> {
        Box::pin(async { true })
    }

    /// Notes an exit that counts against a restart budget, which remembers it for the time `within`.
    fn note_charge(&self, within: Duration) {
        let _ = within;
    }
}

impl Site for () {}

/// Like [`child`]. `start` gets the relay.
#[doc(hidden)]
pub fn placed_child<P, F, T>(
    killed: Predecessors,
    start: impl FnOnce(Actor) -> F + Clone + Send + 'static,
) -> Child<P>
where
    P: Protocol,
    F: Future<Output = Result<(Handle<P>, T), NoTarget>> + Send + 'static,
    T: Site,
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
        let is_awaited_for_a_stop = supervisor.is_some_and(|it| {
            it.supervised().is_some_and(|it| it.starts_before_stop())
                && it.mailbox_state().is_closed()
        });
        let stops = relay.mailbox_state().is_closed() || is_awaited_for_a_stop;
        relay.is_suspended() || stops && relay.queued() == 0
    }

    /// Returns true while a relay is still to start its next target after the incarnation `before`, by the same
    /// supervisor and at the first attempt.
    #[doc(hidden)]
    pub fn is_moving_since(&self, before: u64) -> bool {
        let Some(link) = self.0.parent_link().filter(|_| !self.has_ended()) else {
            return false;
        };
        let supervises = |it: Arc<dyn AnyActor>| !it.is_over() && !it.is_paused();
        let is_due = match link.incarnation().saturating_sub(before) {
            0 => true,
            1 => !link.is_started(),
            _ => false,
        };
        is_due && link.supervisor.upgrade().is_some_and(supervises)
    }

    /// Returns the number of the current incarnation.
    #[doc(hidden)]
    pub fn incarnation(&self) -> u64 {
        self.0.incarnation()
    }
}

fn incarnation<P, F, T>(
    cell: &Arc<Cell<P>>,
    (killed, mut start): (Predecessors, impl FnMut(Actor) -> F + Send + 'static),
) -> MessageLoop
where
    P: Protocol,
    F: Future<Output = Result<(Handle<P>, T), NoTarget>> + Send + 'static,
    T: Site,
{
    cell.at_opening();
    if let Some(link) = cell.parent_link() {
        link.is_relay.store(true, Release);
    } else if let Some(own) = OwnRestarts::of(cell) {
        own.is_relay.store(true, Release);
    }
    let cell = Arc::clone(cell);
    Box::pin(async move {
        killed.wait(&cell).await;
        cell.drop_remainder();
        let this = Actor(Arc::clone(&cell) as _);
        loop {
            let (target, site) = match start(this.clone()).await {
                Ok(started) => started,
                Err(_)
                    if this.needs_no_target()
                        && (cell.is_told_to_end() || cell.system.is_shutting_down()) =>
                {
                    cell.exit_with_system();
                    return LoopEnd::Orderly;
                }
                Err(NoTarget::Failed(failure)) => return LoopEnd::failed(Place::State, failure),
                Err(NoTarget::ChooseAgain(node)) => {
                    // The relay reports a successful start before it exits, because a failed start would count
                    // against the restart budget.
                    cell.supervised_by()
                        .into_iter()
                        .for_each(Parent::report_start);
                    let departure = Departure::new(node, "it is absent".to_owned());
                    return end_with(&cell, Cost::Repeated, ExitReason::NodeLeft(departure));
                }
            };
            let has_run = target.is_alive();
            let requests = Requests::default();
            let other_node = site.has_other_node();
            let forwarding = forward(
                &cell,
                &target,
                other_node,
                killed.clone(),
                Arc::clone(&requests),
            );
            let reason = match forwarding.await {
                Ok(reason) => reason,
                Err(end) => return end,
            };
            let has_left = target.cell().proxy().is_some_and(|it| it.feed.is_leaving());
            // A restart may not follow the last stop, so the relay itself finds a node for the rest of its queue.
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
                if cost != Cost::Orderly {
                    budget_period(&cell)
                        .into_iter()
                        .for_each(|it| site.note_charge(it));
                }
                report_lost_queue(&cell, &reason);
                return end_with(&cell, cost, reason);
            }
        }
    })
}

/// Passes the messages to `target`, and returns its exit reason. The error is an end of the relay itself.
async fn forward<P: Protocol>(
    cell: &Arc<Cell<P>>,
    target: &Handle<P>,
    other_node: OtherNode,
    killed: Predecessors,
    requests: Requests,
) -> Result<ExitReason, LoopEnd> {
    let mut relay = Relay {
        pacing: scopeguard::guard(Pacing::new(cell, target, other_node), end_pacing),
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

/// A target that is still alive has been killed, and reports later what it has not begun. So its record stays until the
/// relay's next incarnation has waited for it, or until the relay ends.
fn end_pacing<P: Protocol>(mut pacing: Pacing<P>) {
    pacing.drain();
    if pacing.numbers().is_some() && !pacing.target().cell().has_ended() {
        Arc::clone(pacing.relay()).keep_remainder(Box::new(pacing));
    }
}

/// Returns the time for which the relay's supervisor remembers a restart.
fn budget_period(relay: &Core) -> Option<Duration> {
    if let Some(own) = OwnRestarts::of(relay) {
        return Some(own.budget.1);
    }
    let supervisor = relay.parent_link()?.supervisor.upgrade()?;
    Some(supervisor.child_table()?.supervision().rules.within)
}

/// Reports the messages that an orderly exit drops. After a crash, the report of that crash explains the loss.
fn report_lost_queue<P: Protocol>(relay: &Cell<P>, reason: &ExitReason) {
    let queued = relay.queued();
    if queued > 0 && reason.is_orderly() && !relay.may_go_on(reason.kind()) {
        relay.system.report_cut_short(
            &relay.label(),
            format_args!(
                "has exited before it has begun these messages, which are dropped: {queued}"
            ),
        );
    }
}

/// Returns the end of a relay whose target has exited.
fn end_with(relay: &Core, cost: Cost, reason: ExitReason) -> LoopEnd {
    if let Some(link) = relay.parent_link() {
        link.set_cost(cost);
    } else if let Some(own) = OwnRestarts::of(relay) {
        own.set_cost(cost);
    }
    match reason {
        ExitReason::Normal => LoopEnd::Orderly,
        reason => LoopEnd::Remote(Box::new(reason)),
    }
}

/// The retried asks that were passed to a target. Its crash may come from the background work of any of them, so they
/// count like the items of one batch.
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
    pacing: ScopeGuard<Pacing<P>, fn(Pacing<P>)>,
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
            let next = self.pacing.numbers().map_or(0, |it| it.next_number());
            self.batches.update(cell, &self.inlet, next);
        }
    }

    fn poll_stalled(&mut self, _: &Cell<P>) -> Poll<()> {
        self.pacing.poll_stalled()
    }

    fn on_stop<'a>(&'a mut self, _: &'a mut Context<P>) -> impl HookFuture + 'a {
        self.pacing.drain();
        if self.cell.is_suspended() {
            // As for a local child, the next state gets the queue.
            self.pacing.recall(Recall::All);
        }
        if self.cell.is_told_to_end() {
            self.inlet.shut_down(self.cell.stop_limit());
        }
        self.inlet.stop();
        // The end of the target ends the incarnation.
        poll_fn(|_| {
            self.pacing.update();
            Poll::Pending
        })
    }

    fn dispatch<'a>(
        &'a mut self,
        mut envelope: P::Envelope,
        _: &'a mut Context<P>,
        _: Counters<'a>,
    ) -> impl HookFuture + 'a {
        let kind = P::kind(&envelope);
        let scope = self.cell.scope_with(take_trace::<P>(&mut envelope));
        self.batches.taken += 1;
        let parcel = if caller_waits::<P>(&envelope) == Some(false) {
            self.cell.skip(envelope);
            None
        } else {
            self.cell.measure(|meter| meter.collected(kind.index()));
            if let Some(request) = P::terms(&envelope).and_then(Terms::request) {
                add_request(&self.requests, request);
            }
            Some(Parcel::new(envelope, &mut self.pacing))
        };
        scoped!(scope, polls async move {
            if let Some(parcel) = parcel {
                parcel.send().await;
            }
            Ok(())
        })
    }
}

impl<P: Protocol> Drop for Relay<P> {
    fn drop(&mut self) {
        if const { used_options(P::VARIANTS).batch } {
            let oldest = self.pacing.numbers().map_or(0, |it| it.oldest());
            self.batches.put_back(&self.cell, oldest);
        }
        let target = self.pacing.target();
        if target.is_alive() {
            self.killed.add(self.cell.id, &Actor::of(target));
            target.kill();
        }
    }
}
