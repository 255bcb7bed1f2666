//! The [`Tap`] by which a simulation sees, delays and loses messages.

use std::any::Any;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::task::TaskTag;
use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{
    AnyActor, Cell, Core, Fault, Mark, MessageEnd, Refused, Simulator, Tap, Ticket,
    spawn_background, used_options,
};
use zctor_runtime::{Kind, Overflow, Protocol, Variant};

use crate::sim::content;
use crate::sim::executor::SimExecutor;
use crate::sim::message::{Addressed, HandlerStart, SendFate};

/// The tap of each protocol, as generated code names it.
#[derive(Debug)]
pub struct Simulated;

impl<P: Protocol> Tap<P> for Simulated {
    fn deliver(
        &self,
        actor: &dyn AnyActor,
        envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)> {
        let cell = cell_of::<P>(actor);
        // Each message to a proxy passes here. A simulation neither loses nor delays it.
        if actor.mailbox_state().is_closed() && !cell.is_on_demand() {
            return cell.apply_policy((Refused::Closed, envelope));
        }
        let message = addressed::<P>(cell, &envelope);
        let Some(envelope) = sent(cell, &message, envelope) else {
            return Ok(());
        };
        let delivered = cell.deliver_unobserved(envelope);
        if delivered.is_err() {
            simulation(cell).on_refused(&message);
        }
        delivered
    }

    fn made(&self, actor: &dyn AnyActor, envelope: P::Envelope) -> Option<P::Envelope> {
        sent(
            cell_of::<P>(actor),
            &addressed::<P>(actor, &envelope),
            envelope,
        )
    }

    fn dropped(&self, actor: &dyn AnyActor, envelope: &P::Envelope, fault: Fault) {
        let newest = fault == Fault::Full && actor.overflow == Overflow::DropNewest;
        simulation(actor).on_dropped(&received::<P>(actor, envelope), newest);
    }

    fn key(&self, key: &P::Latest) -> u64 {
        hash(key)
    }

    fn replaced(&self, actor: &dyn AnyActor, kind: P::Kind, key: u64) {
        simulation(actor).on_dropped(&addressed_by(actor, kind.index(), key), false);
    }

    fn begins(&self, actor: &dyn AnyActor, envelope: &P::Envelope, own: bool) {
        let (simulation, message) = (simulation(actor), received::<P>(actor, envelope));
        let handling = HandlerStart {
            incarnation: actor.incarnation(),
            batch: 1,
            own,
            content: match simulation.is_traced() {
                true => content::text::<P>(envelope),
                false => String::new(),
            },
        };
        simulation.on_handle(&message, handling);
    }

    fn gathers(&self, actor: &dyn AnyActor, items: &VecDeque<P::Envelope>) {
        if const { used_options(P::VARIANTS).batch } && simulation(actor).is_traced() {
            simulation(actor).on_batch_items(items.iter().map(content::text::<P>).collect());
        }
    }

    fn begins_batch(&self, actor: &dyn AnyActor, kind: P::Kind, all: u64, skipped: u64) {
        begin_batch(actor, kind.index(), all, skipped);
    }

    fn text(&self, envelope: &P::Envelope) -> String {
        content::text::<P>(envelope)
    }
}

fn cell_of<P: Protocol>(actor: &dyn AnyActor) -> &Cell<P> {
    let actor: &dyn Any = actor;
    actor
        .downcast_ref()
        .expect("an actor calls the tap of its own protocol")
}

fn simulation(actor: &Core) -> &SimExecutor {
    let simulator = actor.system.simulator.as_deref();
    let simulation = simulator.and_then(|it| (it as &dyn Any).downcast_ref());
    simulation.expect("only a simulated system calls a tap")
}

/// Describes a message that is sent. Its key is the user's code, and may panic in the sender.
fn addressed<P: Protocol>(actor: &Core, envelope: &P::Envelope) -> Addressed {
    if const { used_options(P::VARIANTS).latest }
        && let Some(key) = P::latest(envelope)
    {
        return addressed_by(actor, P::kind(envelope).index(), hash(&key));
    }
    addressed_by(actor, P::kind(envelope).index(), 0)
}

/// Describes a message that was queued. A panic in its key has no consequence.
fn received<P: Protocol>(actor: &Core, envelope: &P::Envelope) -> Addressed {
    if const { used_options(P::VARIANTS).latest }
        && let Some(message) = catch_panic::catch(|| addressed::<P>(actor, envelope))
    {
        return message;
    }
    addressed_by(actor, P::kind(envelope).index(), 0)
}

fn addressed_by(actor: &Core, index: usize, key: u64) -> Addressed {
    let variant = actor.variants().get(index);
    Addressed {
        to: actor.id,
        protocol: actor.profile.id(),
        message: variant.map_or("", Variant::name),
        index,
        key,
        ask: variant.is_some_and(Variant::is_ask),
    }
}

/// Returns a hash that is the same on all machines.
fn hash(key: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
}

/// Lets the simulation decide the fate of a message. Returns it if it is to be queued now.
fn sent<P: Protocol>(
    cell: &Cell<P>,
    message: &Addressed,
    mut envelope: P::Envelope,
) -> Option<P::Envelope> {
    match simulation(cell).on_send(message) {
        SendFate::Queue => {
            simulation(cell).on_queued(message);
            return Some(envelope);
        }
        SendFate::Lose => {
            cell.mark_numbered(&mut envelope, Mark::Dropped);
            cell.count_end(Some(message.message), MessageEnd::Lost);
            catch_panic::dispose(envelope);
        }
        SendFate::Delay(by, sender) => deliver_later(cell, envelope, by, sender),
    }
    None
}

fn deliver_later<P: Protocol>(to: &Cell<P>, envelope: P::Envelope, by: Duration, sender: TaskTag) {
    let cell = to.system.registry.find(to.id);
    let cell = cell.or_else(|| Some(to.on_demand()?.actor()));
    let Some(Ok(cell)) = cell.map(|cell| cell.into_any().downcast::<Cell<P>>()) else {
        return to.discard_unobserved(envelope, Fault::Stopped);
    };
    let actor = Arc::clone(&cell) as Arc<dyn AnyActor>;
    let envelope = Some(envelope);
    deliver_after(by, sender, actor, Box::new(Delayed { cell, envelope }));
}

fn begin_batch(actor: &Core, index: usize, all: u64, skipped: u64) {
    let (simulation, message) = (simulation(actor), addressed_by(actor, index, 0));
    if all > skipped {
        let handling = HandlerStart {
            incarnation: actor.incarnation(),
            batch: all,
            own: false,
            content: String::new(),
        };
        simulation.on_handle(&message, handling);
    } else {
        // Else the trace would show these items at the next message.
        simulation.on_batch_items(Vec::new());
        (0..all).for_each(|_| simulation.on_dropped(&message, false));
    }
}

/// The delivery of a delayed message. It keeps the actor alive until the message is queued.
struct DelayedDelivery {
    actor: Arc<dyn AnyActor>,
    message: Box<dyn AnyDelayed>,
    ticket: Option<Ticket>,
}

/// Type-erased [`Delayed`], so that the task that delivers it is compiled once.
trait AnyDelayed: Send {
    /// Describes the message, until it was queued or dropped.
    fn describe(&self) -> Option<Addressed>;
    /// Queues the message. A refused one stays here.
    fn deliver(&mut self) -> Result<(), Refused>;
    fn discard(&mut self);
}

struct Delayed<P: Protocol> {
    cell: Arc<Cell<P>>,
    /// None once it was queued or dropped.
    envelope: Option<P::Envelope>,
}

impl<P: Protocol> AnyDelayed for Delayed<P> {
    fn describe(&self) -> Option<Addressed> {
        Some(received::<P>(&self.cell, self.envelope.as_ref()?))
    }

    fn deliver(&mut self) -> Result<(), Refused> {
        if let Some(envelope) = self.envelope.take()
            && let Err((refused, envelope)) = self.cell.deliver_unobserved(envelope)
        {
            self.envelope = Some(envelope);
            return Err(refused);
        }
        Ok(())
    }

    fn discard(&mut self) {
        if let Some(envelope) = self.envelope.take() {
            self.cell.discard_unobserved(envelope, Fault::Stopped);
        }
    }
}

fn deliver_after(
    by: Duration,
    sender: TaskTag,
    actor: Arc<dyn AnyActor>,
    message: Box<dyn AnyDelayed>,
) {
    actor.add_holder();
    let executor = Arc::clone(actor.executor());
    let deadline = Deadline::after(&executor, by);
    let mut delivery = DelayedDelivery {
        actor,
        message,
        ticket: None,
    };
    let delivered = async move {
        deadline.await;
        poll_fn(|cx| delivery.poll(cx)).await;
    };
    spawn_background(executor, sender, delivered).detach();
}

impl DelayedDelivery {
    /// Waits for room whatever the policy is, since the sender has been told that the message is
    /// queued.
    fn poll(&mut self, cx: &Context<'_>) -> Poll<()> {
        let actor = &self.actor;
        let attempt = &mut || {
            let Some(addressed) = self.message.describe() else {
                return Ok(());
            };
            simulation(actor).on_queued(&addressed);
            let delivered = self.message.deliver();
            if delivered.is_err() {
                simulation(actor).on_dropped(&addressed, true);
            }
            delivered
        };
        // A message that is refused is discarded below.
        let _ = match actor.room() {
            Some(room) => ready!(room.poll(&mut self.ticket, cx.waker(), attempt)),
            None => attempt(),
        };
        self.leave();
        self.message.discard();
        Poll::Ready(())
    }

    fn leave(&mut self) {
        if let (Some(ticket), Some(room)) = (self.ticket.take(), self.actor.room()) {
            room.leave(ticket, self.actor.mailbox_state());
        }
    }
}

impl Drop for DelayedDelivery {
    fn drop(&mut self) {
        self.leave();
        self.message.discard();
        self.actor.release();
    }
}
