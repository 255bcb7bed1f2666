//! A message on its way into a mailbox. Under the overflow policy `wait` it waits for room.

use std::any::Any;
use std::sync::Arc;
use std::task::{Context, Poll};

use crate::cell::{Cell, Core};
use crate::deadlock::Waiter;
use crate::deadlock::cycle::Awaited;
use crate::deadlock::tracker::{self, Note};
use crate::gate::pass::Pass;
use crate::mailbox::refused::Refused;
use crate::messaging::handle::Handle;
use crate::protocol::variant::used_options;
use crate::protocol::{AskDeadline, Fault, Kind, Overflow, Protocol, Variant, filled_pass};
use crate::system::registry::AnyActor;
use crate::util::cold_option::ColdOption;
use crate::util::platform::Instant;
use crate::util::wait_queue::Ticket;

/// A message that is to be queued, and the handle that keeps its actor alive meanwhile.
#[allow(missing_debug_implementations)]
pub struct Delivery<P: Protocol> {
    handle: Handle<P>,
    /// None once it was queued or taken back.
    envelope: ColdOption<P::Envelope>,
    wait: SlotWait,
}

/// Type-erased [`Delivery`]: code for replies is compiled for each reply type and not for each
/// protocol as well.
pub trait AnyDelivery {
    fn actor(&self) -> &dyn AnyActor;
    fn shared(&self) -> Arc<dyn AnyActor>;

    /// Fills the pass of an ask that has begun its call.
    fn fill_pass(&mut self);

    /// Returns true if the message was not queued yet.
    fn is_pending(&self) -> bool;
    /// Returns true if the message has left, or waits for a slot.
    fn has_begun(&self) -> bool;
    /// Returns the actor and the `Option` of the envelope, for a route to another node.
    fn parts(&mut self) -> (&Core, &mut dyn Any);
    /// Writes the deadline into the message, if that has a field for it.
    fn set_deadline(&mut self, at: AskDeadline);
    /// Drops the message.
    fn withdraw(&mut self);
    /// Drops and counts the message, as a full mailbox with `overflow = drop_newest` does.
    fn drop_as_newest(&mut self);
    /// Leaves the senders that wait for a slot of the mailbox. If the sender comes back, it gets its former position.
    fn stop_waiting(&mut self);
    /// Queues the message without waiting. A refused one stays here.
    fn queue_now(&mut self) -> Result<(), Refused>;
    /// Queues the message, and waits for room if that is the overflow policy. A refused one stays
    /// here. The `deadline` of an ask is only for the deadlock detector.
    fn queue(&mut self, cx: &Context<'_>, deadline: Option<&Instant>) -> Poll<Result<(), Refused>>;
}

impl<P: Protocol> Delivery<P> {
    pub fn new(handle: &Handle<P>, envelope: P::Envelope) -> Delivery<P> {
        Delivery {
            handle: handle.clone(),
            envelope: ColdOption::new(Some(envelope)),
            wait: SlotWait::default(),
        }
    }

    /// Queues the message in an unbounded mailbox, where there is no policy to apply. Returns false
    /// if [`queue`](AnyDelivery::queue) must be called.
    #[inline]
    pub(crate) fn queue_unbounded(&mut self) -> bool {
        let cell = self.handle.cell();
        cell.mailbox.capacity().is_none() && deliver(cell, &mut self.envelope).is_ok()
    }

    pub fn handle(&self) -> &Handle<P> {
        &self.handle
    }

    /// Returns the name of the message, until it has left.
    pub fn message(&self) -> Option<&'static str> {
        Some(P::kind(self.envelope.as_ref()?).name())
    }

    /// Returns the actor, and the field for the pass if the message has one and is not queued yet.
    pub(crate) fn cell_and_pass(&mut self) -> (&Arc<Cell<P>>, Option<&mut Pass>) {
        (self.handle.cell(), self.envelope.as_mut().and_then(P::pass))
    }

    pub(crate) fn envelope(&mut self) -> Option<&mut P::Envelope> {
        self.envelope.as_mut()
    }

    /// Takes the message back, if it was not queued yet.
    pub fn take(&mut self) -> Option<P::Envelope> {
        self.envelope.take()
    }
}

impl<P: Protocol> AnyDelivery for Delivery<P> {
    fn actor(&self) -> &dyn AnyActor {
        &**self.handle.cell()
    }

    fn shared(&self) -> Arc<dyn AnyActor> {
        Arc::clone(self.handle.cell()) as _
    }

    fn fill_pass(&mut self) {
        if const { used_options(P::VARIANTS).start } {
            self.envelope.as_mut().and_then(filled_pass::<P>);
        }
    }

    fn is_pending(&self) -> bool {
        self.envelope.is_some()
    }

    fn has_begun(&self) -> bool {
        self.envelope.is_none() || self.wait.ticket.is_some()
    }

    fn parts(&mut self) -> (&Core, &mut dyn Any) {
        (self.handle.cell(), &mut *self.envelope)
    }

    fn set_deadline(&mut self, at: AskDeadline) {
        if let Some(deadline) = self.envelope.as_mut().and_then(P::deadline) {
            *deadline = at;
        }
    }

    fn withdraw(&mut self) {
        self.envelope.clear();
        // The caller may keep its finished future, which must not receive the wake of another sender.
        self.stop_waiting();
    }

    fn drop_as_newest(&mut self) {
        // Only a rate limit calls this, so other actors are spared its code.
        if const { used_options(P::VARIANTS).limit }
            && let Some(envelope) = self.envelope.take()
        {
            self.handle.cell().discard_unobserved(envelope, Fault::Full);
        }
    }

    fn stop_waiting(&mut self) {
        self.wait.step_aside(&**self.handle.cell());
    }

    fn queue_now(&mut self) -> Result<(), Refused> {
        deliver(self.handle.cell(), &mut self.envelope)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn queue(&mut self, cx: &Context<'_>, deadline: Option<&Instant>) -> Poll<Result<(), Refused>> {
        let mut first = None;
        if self.wait.is_new() && !self.handle.cell().mailbox.is_all_owed() {
            // Most messages are queued by this first attempt, and never wait.
            match deliver(self.handle.cell(), &mut self.envelope) {
                Ok(()) => return Poll::Ready(Ok(())),
                refused => first = Some(refused),
            }
        }
        self.wait_for_room(&mut first, deadline, cx)
    }
}

impl<P: Protocol> Delivery<P> {
    /// Goes on after the `first` attempt of this poll, if there was one.
    #[cold]
    fn wait_for_room(
        &mut self,
        first: &mut Option<Result<(), Refused>>,
        deadline: Option<&Instant>,
        cx: &Context<'_>,
    ) -> Poll<Result<(), Refused>> {
        let Delivery {
            handle,
            envelope,
            wait,
        } = self;
        let cell = handle.cell();
        let (message, needs_slot) = match envelope.as_ref() {
            Some(it) => (
                P::kind(it).name(),
                needs_slot(P::VARIANTS, P::kind(it).index()),
            ),
            None => ("", false),
        };
        let whom = || Arc::clone(cell) as Arc<dyn Waiter>;
        let attempts = (first, &mut (|| deliver(cell, envelope)) as _);
        wait.poll(
            &**cell,
            (message, needs_slot),
            &whom,
            attempts,
            deadline,
            cx,
        )
    }
}

impl<P: Protocol> Drop for Delivery<P> {
    #[inline]
    fn drop(&mut self) {
        if self.wait.ticket.is_some() {
            self.wait.leave(&**self.handle.cell());
        }
    }
}

/// Queues the message in `slot`, and puts it back if it is refused.
#[cfg_attr(not(debug_assertions), inline(always))]
fn deliver<P: Protocol>(cell: &Cell<P>, slot: &mut Option<P::Envelope>) -> Result<(), Refused> {
    let Some(envelope) = slot.take() else {
        return Ok(());
    };
    cell.deliver(envelope).map_err(|(refused, envelope)| {
        *slot = Some(envelope);
        refused
    })
}

/// Returns false if a full mailbox may take a message of this variant.
fn needs_slot(variants: &[Variant], index: usize) -> bool {
    variants
        .get(index)
        .is_some_and(|it| !it.is_high() && !it.is_latest())
}

/// The result of an attempt that this poll has made already, and the function that makes the next one.
type Attempts<'a> = (
    &'a mut Option<Result<(), Refused>>,
    &'a mut dyn FnMut() -> Result<(), Refused>,
);

/// A sender's position among those that wait for room.
#[derive(Default)]
struct SlotWait {
    ticket: Option<Ticket>,
    note: Note,
}

impl SlotWait {
    /// Returns true if the sender has not waited yet.
    fn is_new(&self) -> bool {
        self.ticket.is_none() && self.note.is_none()
    }

    fn poll(
        &mut self,
        actor: &dyn AnyActor,
        (message, needs_slot): (&'static str, bool),
        whom: &dyn Fn() -> Arc<dyn Waiter>,
        (first, attempt): Attempts<'_>,
        deadline: Option<&Instant>,
        cx: &Context<'_>,
    ) -> Poll<Result<(), Refused>> {
        if let Some(cycle) = self.note.verdict() {
            self.leave(actor);
            return Poll::Ready(Err(Refused::Deadlock(cycle)));
        }
        let mut outcome = match actor.room() {
            // A sender may skip its attempt for a slot that is owed, and the attempt after its registration must be a new
            // one. So `first` is not used for a full mailbox.
            Some(room)
                if actor.overflow == Overflow::Wait
                    && matches!(first, None | Some(Err(Refused::Full))) =>
            {
                let (ticket, waker) = (&mut self.ticket, cx.waker());
                // An actor that waits at its own mailbox frees no slot.
                match needs_slot && !actor.is_current() {
                    true => room.poll_in_turn(ticket, waker, actor.mailbox_state(), attempt),
                    false => room.poll(ticket, waker, attempt),
                }
            }
            _ => Poll::Ready(first.take().unwrap_or_else(attempt)),
        };
        if outcome.is_pending() && tracker::is_leaving() && actor.is_paused() {
            // The sender and the receiver are being restarted together. The receiver frees no slot until the sender
            // has stopped, so waiting would block the restart.
            outcome = Poll::Ready(Err(Refused::Closed));
        }
        match &outcome {
            Poll::Ready(_) => self.leave(actor),
            Poll::Pending => {
                self.note
                    .pending_until(cx, whom, message, Awaited::Capacity, None, deadline)
            }
        }
        outcome
    }

    #[cold]
    fn leave(&mut self, actor: &dyn AnyActor) {
        self.step_aside(actor);
        self.ticket = None;
    }

    /// Like `leave`, but keeps the ticket.
    #[cold]
    fn step_aside(&mut self, actor: &dyn AnyActor) {
        self.note.clear();
        if let (Some(ticket), Some(room)) = (self.ticket, actor.room()) {
            room.leave(ticket, actor.mailbox_state());
        }
    }
}
