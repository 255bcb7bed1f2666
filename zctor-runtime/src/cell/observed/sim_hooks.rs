//! Calls of the [`message_hooks`], by which a simulation sees, delays and loses messages.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::task::TaskTag;

use crate::cell::ends::MessageEnd;
use crate::cell::remote::route_calls::Mark;
use crate::cell::{Cell, Core};
use crate::lifecycle::signals::Signal;
use crate::mailbox::refused::Refused;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Overflow, Protocol, Variant};
use crate::system::registry::AnyActor;
use crate::tasks::background::spawn_background;
use crate::tasks::message_hooks::{
    self, Addressed, HandlerStart, MessageHooks, SendFate, SignalSource,
};
use crate::util::catch_panic;
use crate::util::wait_queue::Ticket;

impl<P: Protocol> Cell<P> {
    /// Describes a message that is sent. Its key is the user's code, and may panic in the sender.
    fn addressed(&self, envelope: &P::Envelope) -> Addressed {
        if const { used_options(P::VARIANTS).latest }
            && let Some(key) = P::latest(envelope)
        {
            return self.addressed_by(P::kind(envelope).index(), hash(&key));
        }
        self.addressed_by(P::kind(envelope).index(), 0)
    }

    /// Describes a message that was queued. A panic in its key has no consequence.
    fn received(&self, envelope: &P::Envelope) -> Addressed {
        if const { used_options(P::VARIANTS).latest }
            && let Some(message) = catch_panic::catch(|| self.addressed(envelope))
        {
            return message;
        }
        self.addressed_by(P::kind(envelope).index(), 0)
    }

    #[cold]
    pub(crate) fn deliver_observed(
        &self,
        envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)> {
        // Each message to a proxy passes here. A simulation neither loses nor delays it.
        if self.mailbox.is_closed() && !self.is_on_demand() {
            return self.apply_policy((Refused::Closed, envelope));
        }
        let message = self.addressed(&envelope);
        let Some(envelope) = self.observe_sent(&message, envelope) else {
            return Ok(());
        };
        let delivered = self.deliver_unobserved(envelope);
        if delivered.is_err() {
            self.hooks().on_refused(&message);
        }
        delivered
    }

    /// Shows the simulation a message that was counted in. Returns None if it is not to be queued now.
    #[cold]
    pub(crate) fn observe_made(&self, envelope: P::Envelope) -> Option<P::Envelope> {
        self.observe_sent(&self.addressed(&envelope), envelope)
    }

    fn observe_sent(&self, message: &Addressed, mut envelope: P::Envelope) -> Option<P::Envelope> {
        match self.hooks().on_send(message) {
            SendFate::Queue => {
                self.hooks().on_queued(message);
                return Some(envelope);
            }
            SendFate::Lose => {
                self.mark_numbered(&mut envelope, Mark::Dropped);
                self.count_end(Some(message.message), MessageEnd::Lost);
                catch_panic::dispose(envelope);
            }
            SendFate::Delay(by, sender) => self.deliver_later(envelope, by, sender),
        }
        None
    }

    fn deliver_later(&self, envelope: P::Envelope, by: Duration, sender: TaskTag) {
        let cell = self.system.registry.find(self.id);
        #[cfg(feature = "extend")]
        let cell = cell.or_else(|| Some(self.demand()?.actor()));
        let Some(Ok(cell)) = cell.map(|cell| cell.into_any().downcast::<Cell<P>>()) else {
            return self.discard_unobserved(envelope, Fault::Stopped);
        };
        let actor = Arc::clone(&cell) as Arc<dyn AnyActor>;
        let envelope = Some(envelope);
        deliver_after(by, sender, actor, Box::new(Delayed { cell, envelope }));
    }

    /// Shows the simulation, if there is one, that a queued message is dropped.
    pub(crate) fn observe_dropped(&self, envelope: &P::Envelope, fault: Fault) {
        if message_hooks::is_on() {
            let newest = fault == Fault::Full && self.overflow == Overflow::DropNewest;
            self.hooks().on_dropped(&self.received(envelope), newest);
        }
    }

    /// Shows the simulation that a newer message has replaced one.
    #[cold]
    pub(crate) fn observe_replaced(&self, kind: P::Kind, key: u64) {
        let message = self.addressed_by(kind.index(), key);
        self.hooks().on_dropped(&message, false);
    }

    /// Shows the simulation that the actor begins to handle a message.
    #[cold]
    pub(crate) fn observe_message(&self, envelope: &P::Envelope, own: bool) {
        let message = self.received(envelope);
        let handling = HandlerStart {
            incarnation: self.incarnation(),
            batch: 1,
            own,
            content: self.content(envelope),
        };
        self.hooks().on_handle(&message, handling);
    }

    fn content(&self, envelope: &P::Envelope) -> String {
        if self.hooks().is_traced() {
            return crate::protocol::content::text::<P>(envelope);
        }
        String::new()
    }

    /// Shows the simulation the messages of the next batch.
    #[cold]
    pub(crate) fn observe_items(&self, items: &VecDeque<P::Envelope>) {
        if self.hooks().is_traced() {
            let contents = items.iter().map(|envelope| self.content(envelope));
            self.hooks().on_batch_items(contents.collect());
        }
    }

    /// Shows the simulation that the actor begins to handle a batch, or drops it since it skips all of
    /// its messages.
    #[cold]
    pub(crate) fn observe_batch(&self, kind: P::Kind, all: u64, skipped: u64) {
        let message = self.addressed_by(kind.index(), 0);
        if all > skipped {
            let handling = HandlerStart {
                incarnation: self.incarnation(),
                batch: all,
                own: false,
                content: String::new(),
            };
            self.hooks().on_handle(&message, handling);
        } else {
            // Else the trace would show these items at the next message.
            self.hooks().on_batch_items(Vec::new());
            (0..all).for_each(|_| self.hooks().on_dropped(&message, false));
        }
    }
}

impl Core {
    fn addressed_by(&self, index: usize, key: u64) -> Addressed {
        let variant = self.variants().get(index);
        Addressed {
            to: self.id,
            protocol: self.profile.id(),
            message: variant.map_or("", Variant::name),
            index,
            key,
            ask: variant.is_some_and(Variant::is_ask),
        }
    }

    pub(crate) fn hooks(&self) -> &dyn MessageHooks {
        &*self.system.hooks
    }

    /// Shows the simulation the source of a message that does not come from the mailbox.
    #[cold]
    pub(crate) fn observe_own(&self, what: &Signal) {
        self.hooks().on_signal(match what {
            Signal::TimerFired(_) => SignalSource::Timer,
            Signal::PipeDone(_) => SignalSource::Pipe,
            Signal::StreamItem(..) | Signal::StreamEnded(_) | Signal::Panicked(..) => {
                SignalSource::Stream
            }
            Signal::ActorEnded(..) => SignalSource::Monitor,
            Signal::LinkEnded(_) => SignalSource::Link,
        });
    }
}

/// Returns a hash that is the same on all machines.
pub(crate) fn hash(key: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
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
        Some(self.cell.received(self.envelope.as_ref()?))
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
            actor.hooks().on_queued(&addressed);
            let delivered = self.message.deliver();
            if delivered.is_err() {
                actor.hooks().on_dropped(&addressed, true);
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
