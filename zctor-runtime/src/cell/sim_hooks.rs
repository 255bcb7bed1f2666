//! Calls of the [`message_hooks`](crate::executor::message_hooks), by which a simulation sees, delays
//! and loses messages.

use std::any::TypeId;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use super::{Cell, Core};
use crate::executor::background::spawn_background;
use crate::executor::deadline::Deadline;
use crate::executor::message_hooks::{Addressed, Fate, Handling, MessageHooks, Origin};
use crate::executor::task::TaskTag;
use crate::lifecycle::signals::Signal;
use crate::mailbox::refused::Refused;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Overflow, Protocol, Variant};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::wait_queue::Ticket;

impl<P: Protocol> Cell<P> {
    /// Describes a message that is sent. Its key is the user's code, and may panic in the sender.
    fn addressed(&self, envelope: &P::Envelope) -> Addressed {
        let key = if const { used_options(P::VARIANTS).latest } {
            P::latest(envelope).map_or(0, |key| hash(&key))
        } else {
            0
        };
        self.addressed_by(P::kind(envelope), key)
    }

    /// Describes a message that was queued. A panic in its key has no consequence.
    fn received(&self, envelope: &P::Envelope) -> Addressed {
        catch_panic::catch(|| self.addressed(envelope))
            .unwrap_or_else(|| self.addressed_by(P::kind(envelope), 0))
    }

    fn addressed_by(&self, kind: P::Kind, key: u64) -> Addressed {
        Addressed {
            to: self.id,
            protocol: TypeId::of::<P>(),
            message: kind.name(),
            index: kind.index(),
            key,
            ask: P::VARIANTS.get(kind.index()).is_some_and(Variant::is_ask),
        }
    }

    #[cold]
    pub(crate) fn deliver_observed(
        &self,
        envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)> {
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
        let message = self.addressed(&envelope);
        self.observe_sent(&message, envelope)
    }

    fn observe_sent(&self, message: &Addressed, envelope: P::Envelope) -> Option<P::Envelope> {
        match self.hooks().on_send(message) {
            Fate::Queue => {
                self.hooks().on_queued(message);
                Some(envelope)
            }
            Fate::Lose => {
                self.count_dropped(Some(message.message));
                catch_panic::catch(|| drop(envelope));
                None
            }
            Fate::Delay(by, sender) => {
                self.deliver_later(envelope, by, sender);
                None
            }
        }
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

    #[cold]
    pub(crate) fn observe_dropped(&self, envelope: &P::Envelope, fault: Fault) {
        let newest = fault == Fault::Full && self.overflow_policy() == Overflow::DropNewest;
        let message = self.received(envelope);
        self.hooks().on_dropped(&message, newest);
    }

    /// Shows the simulation that a newer message has replaced one.
    #[cold]
    pub(crate) fn observe_replaced(&self, kind: P::Kind, key: u64) {
        let message = self.addressed_by(kind, key);
        self.hooks().on_dropped(&message, false);
    }

    /// Shows the simulation that the actor begins to handle a message.
    #[cold]
    pub(crate) fn observe_message(&self, envelope: &P::Envelope, own: bool) {
        let message = self.received(envelope);
        let handling = Handling {
            incarnation: self.incarnation(),
            batch: 1,
            own,
            content: self.content(envelope),
        };
        self.hooks().on_handle(&message, handling);
    }

    #[cfg(feature = "test")]
    fn content(&self, envelope: &P::Envelope) -> String {
        match self.hooks().is_traced() {
            true => crate::protocol::content::text::<P>(envelope),
            false => String::new(),
        }
    }

    #[cfg(not(feature = "test"))]
    fn content(&self, _: &P::Envelope) -> String {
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
        let message = self.addressed_by(kind, 0);
        if all > skipped {
            let handling = Handling {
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
    pub(crate) fn hooks(&self) -> &dyn MessageHooks {
        self.system.executor.hooks()
    }

    /// Shows the simulation the source of a message that does not come from the mailbox.
    #[cold]
    pub(crate) fn observe_own(&self, what: &Signal) {
        self.hooks().on_signal(match what {
            Signal::TimerFired(_) => Origin::Timer,
            Signal::PipeDone(_) => Origin::Pipe,
            Signal::StreamItem(..) | Signal::StreamEnded(_) | Signal::Panicked(..) => {
                Origin::Stream
            }
            Signal::ActorEnded(..) => Origin::Monitor,
            Signal::LinkEnded(_) => Origin::Link,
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
        let Some(envelope) = self.envelope.take() else {
            return Ok(());
        };
        let delivered = self.cell.deliver_unobserved(envelope);
        delivered.map_err(|(refused, envelope)| {
            self.envelope = Some(envelope);
            refused
        })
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
    actor.hold();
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
        let delivered = match actor.room() {
            Some(room) => ready!(room.poll(&mut self.ticket, cx.waker(), attempt)),
            None => attempt(),
        };
        self.leave(delivered.is_ok());
        self.message.discard();
        Poll::Ready(())
    }

    fn leave(&mut self, was_queued: bool) {
        if let (Some(ticket), Some(room)) = (self.ticket.take(), self.actor.room()) {
            room.leave(ticket, was_queued);
        }
    }
}

impl Drop for DelayedDelivery {
    fn drop(&mut self) {
        self.leave(false);
        self.message.discard();
        self.actor.release();
    }
}
