//! `Cell` methods that queue a message and wake the actor.
//!
//! [`Cell::deliver`] is called for every message: it counts the message into the mailbox, pushes it
//! and wakes the actor if that was idle. Everything else in this file is for full mailboxes.
//!
//! The policies `drop_newest` and `drop_oldest` return `Ok` for a message that they drop and count,
//! since losing messages is what they are for. The caller of an ask gets `Full`.

use std::any::Any;

use crate::cell::Cell;
use crate::cell::observed::traces::take_trace;
use crate::cell::route::calls::Mark;
use crate::mailbox::Lane;
use crate::mailbox::queue::MailQueue;
use crate::mailbox::refused::Refused;
use crate::meter::MessageEnd;
use crate::protocol::tap::Tap;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Protocol, is_high, is_unawaited};
use crate::system::registry::AnyActor;
use crate::util::catch_panic;

/// Limits how often a sender looks for the oldest message of a full mailbox.
///
/// There is none for a moment if another sender has counted its message in and is about to push it.
/// That sender may be suspended, or be this thread itself, in the user's code that makes a message.
/// So a sender gives up at some time, and its own message is dropped.
#[derive(Default)]
pub struct Retries(u32);

impl Retries {
    const MOST: u32 = 1_000;

    /// Lets the other sender run. Returns false after [`MOST`](Retries::MOST) retries.
    pub fn again(&mut self) -> bool {
        self.0 += 1;
        if self.0 < Retries::MOST / 10 {
            std::hint::spin_loop();
        } else {
            std::thread::yield_now();
        }
        self.are_left()
    }

    pub fn are_left(&self) -> bool {
        self.0 < Retries::MOST
    }
}

/// Returns the lane of the mailbox that a message takes.
#[inline]
pub fn lane_of<P: Protocol>(envelope: &P::Envelope) -> Lane {
    match const { used_options(P::VARIANTS).high } && is_high::<P>(envelope) {
        true => Lane::High,
        false => Lane::Ordinary,
    }
}

/// Offers a refused message to the route of its actor. Returns None if that has taken it out of `slot`.
fn pass_to_route(
    actor: &dyn AnyActor,
    refused: Refused,
    lane: Lane,
    slot: &mut dyn Any,
) -> Option<Refused> {
    if let (Refused::Closed, Some(demand)) = (&refused, actor.on_demand()) {
        return demand.parking().deliver(actor, slot).err();
    }
    let lacks_credit = actor.remote().is_some_and(|it| it.lacks_credit(actor));
    Some(match lacks_credit && lane == Lane::Ordinary {
        true => Refused::Full,
        false => refused,
    })
}

impl<P: Protocol> Cell<P> {
    /// Queues a message without waiting. In a full mailbox the overflow policy is applied.
    // Without optimization, inlining would only add up the stack frames of large messages.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn deliver(&self, mut envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        let kind = self.stamp(&mut envelope);
        let mut delivered = match self.tap() {
            Some(tap) => tap.deliver(self, envelope),
            None => self.deliver_unobserved(envelope),
        };
        match &mut delivered {
            Ok(()) => self.count_flow(kind),
            // A refused message leaves no step and no count, since its sender may try again.
            Err((_, envelope)) => take_trace::<P>(envelope).withdraw(),
        }
        delivered
    }

    /// Returns the capacity of the mailbox, less the messages that the target of a relay holds.
    #[inline(always)]
    pub(super) fn slots(&self) -> Option<usize> {
        match const { P::ZCTOR_NUMBERED } {
            true => self.mailbox.room.as_ref().map(|room| room.slots()),
            false => self.mailbox.capacity(),
        }
    }

    /// Returns the tap of the protocol, if the system is simulated.
    #[inline(always)]
    pub(crate) fn tap(&self) -> Option<&'static dyn Tap<P>> {
        match const { P::TAP.is_some() } && self.system.simulator.is_some() {
            true => P::TAP,
            false => None,
        }
    }

    /// Shows the simulation, if there is one, that a queued message is dropped.
    #[inline]
    pub fn observe_dropped(&self, envelope: &P::Envelope, fault: Fault) {
        if let Some(tap) = self.tap() {
            tap.dropped(self, envelope, fault);
        }
    }

    /// Queues a message if there is room, and wakes the actor if it was idle.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn push(&self, envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        let was_idle = if const { used_options(P::VARIANTS).latest }
            && let Some(key) = P::latest(&envelope)
        {
            self.push_latest(key, envelope)?
        } else {
            self.enqueue(envelope)?
        };
        if was_idle {
            self.wake();
        }
        Ok(())
    }

    /// Counts a message in, and then queues it. Returns true if the caller must wake the actor.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn enqueue(&self, envelope: P::Envelope) -> Result<bool, (Refused, P::Envelope)> {
        let (mailbox, lane) = (&self.mailbox, lane_of::<P>(&envelope));
        let was_idle = match mailbox.state.enter(lane, self.slots()) {
            Ok(was_idle) => was_idle,
            Err(refused) => return Err((refused, envelope)),
        };
        self.count_queued(P::kind(&envelope).index());
        if const { used_options(P::VARIANTS).high } && lane == Lane::High {
            mailbox.high().push(envelope);
        } else {
            mailbox.queue.push(envelope);
        }
        Ok(was_idle)
    }

    /// Like [`deliver`](Cell::deliver), but a simulation does not see the message.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn deliver_unobserved(&self, envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        match self.push(envelope) {
            Ok(()) => Ok(()),
            Err(refusal) => self.apply_policy(refusal),
        }
    }

    /// Applies the overflow policy to a message that a full mailbox has refused. A closed mailbox starts an actor that is
    /// started on demand. A proxy without credit is considered full.
    #[cold]
    #[inline(never)]
    pub fn apply_policy(
        &self,
        mut refusal: (Refused, P::Envelope),
    ) -> Result<(), (Refused, P::Envelope)> {
        if const { P::ZCTOR_NUMBERED } && matches!(refusal.0, Refused::Full) {
            match self.queue_beyond_capacity(refusal.1) {
                Some(envelope) => refusal.1 = envelope,
                None => return Ok(()),
            }
        }
        let mut retries = Retries::default();
        while matches!(refusal.0, Refused::Full) && self.overflow.drops() {
            if !self.make_room(&mut retries) {
                self.discard(refusal.1, Fault::Full);
                return Ok(());
            }
            refusal = match self.push(refusal.1) {
                Ok(()) => return Ok(()),
                Err(refusal) => refusal,
            };
        }
        let (lane, mut slot) = (lane_of::<P>(&refusal.1), Some(refusal.1));
        match (pass_to_route(self, refusal.0, lane, &mut slot), slot) {
            (Some(refused), Some(envelope)) => Err((refused, envelope)),
            _ => Ok(()),
        }
    }

    /// Returns true if the mailbox is closed, and no message would open it.
    pub fn refuses_mail(&self) -> bool {
        self.any().refuses_mail()
    }

    /// Drops the oldest message of a full mailbox if that is the policy. Returns false if the
    /// sender is not to try again.
    pub fn make_room(&self, retries: &mut Retries) -> bool {
        if !self.overflow.evicts() {
            return false;
        }
        match self.mailbox.evict_oldest() {
            Some(oldest) => {
                self.discard_mail(oldest, Fault::Full);
                true
            }
            None => retries.again(),
        }
    }

    /// Pushes a message of any priority that was counted in as an ordinary one.
    pub(crate) fn append(&self, envelope: P::Envelope) {
        self.count_queued(P::kind(&envelope).index());
        if const { used_options(P::VARIANTS).high } && is_high::<P>(&envelope) {
            self.mailbox.append_high(envelope);
        } else {
            self.mailbox.queue.push(envelope);
        }
    }

    /// Drops a message that is not handled, and answers it with `fault` if it is an ask. A panic in
    /// its drop has no consequence.
    pub fn discard(&self, mut envelope: P::Envelope, fault: Fault) {
        if const { P::ZCTOR_NUMBERED } && self.outlives(&mut envelope) {
            return self.hand_back(envelope);
        }
        self.observe_dropped(&envelope, fault);
        self.discard_unobserved(envelope, fault);
    }

    /// Like [`discard`](Cell::discard), for a message that has not come through the mailbox.
    pub(crate) fn discard_own(&self, envelope: P::Envelope, end: MessageEnd) {
        self.observe_dropped(&envelope, Fault::Stopped);
        self.count_end(Some(P::kind(&envelope).name()), end);
        catch_panic::catch(|| P::refuse(envelope, Fault::Stopped));
    }

    /// Like [`discard`](Cell::discard), but without the hooks of simulations.
    pub fn discard_unobserved(&self, mut envelope: P::Envelope, fault: Fault) {
        // What an exit drops stays unfinished, so that the relay counts it as lost.
        if const { P::ZCTOR_NUMBERED } && !self.is_ending() {
            self.mark_numbered(&mut envelope, Mark::Dropped);
        }
        let name = P::kind(&envelope).name();
        self.count_end(Some(name), MessageEnd::of(fault));
        if matches!(fault, Fault::Stopped) && is_unawaited::<P>(&envelope) {
            self.note_dropped_tell(name);
        }
        catch_panic::catch(|| P::refuse(envelope, fault));
    }
}
