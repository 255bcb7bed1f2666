//! `Cell` methods that queue a message and wake the actor.
//!
//! [`Cell::deliver`] is called for every message: it counts the message into the mailbox, pushes it
//! and wakes the actor if that was idle. Everything else in this file is for full mailboxes and for
//! messages that are made by a [`Recipient`](crate::Recipient).
//!
//! The policies `drop_newest` and `drop_oldest` return `Ok` for a message that they drop and count,
//! since losing messages is what they are for. The caller of an ask gets `Full`.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use crate::cell::Cell;
use crate::executor::message_hooks;
use crate::mailbox::refused::Refused;
use crate::metrics::actor::ActorMeter;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Overflow, Protocol, is_high};
use crate::util::catch_panic;

/// Limits how often a sender looks for the oldest message of a full mailbox.
///
/// There is none for a moment if another sender has counted its message in and is about to push it.
/// That sender may be suspended, or be this thread itself, in the user's code that makes a message.
/// So a sender gives up at some time, and its own message is dropped.
#[derive(Default)]
struct Retries(u32);

impl Retries {
    const MOST: u32 = 1_000;

    /// Lets the other sender run. Returns false after [`MOST`](Retries::MOST) retries.
    fn again(&mut self) -> bool {
        self.0 += 1;
        if self.0 < Retries::MOST / 10 {
            std::hint::spin_loop();
        } else {
            std::thread::yield_now();
        }
        self.0 < Retries::MOST
    }
}

/// Returns the function that shows a meter a message that has got its place in the mailbox.
#[inline]
pub(super) fn stamp<P: Protocol>(meter: Option<&ActorMeter>) -> impl FnOnce(&P::Envelope) {
    move |envelope| {
        if let Some(meter) = meter {
            meter.queued(P::kind(envelope).index());
        }
    }
}

impl<P: Protocol> Cell<P> {
    /// Queues a message without waiting. In a full mailbox the overflow policy is applied.
    // Without optimization, inlining would only add up the stack frames of large messages.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn deliver(&self, mut envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        if self.meter.is_none() {
            envelope = match self.push(envelope, None) {
                Ok(()) => return Ok(()),
                Err((_, envelope)) => envelope,
            };
        }
        self.deliver_slowly(envelope)
    }

    /// The rest of [`deliver`](Cell::deliver): for a full or closed mailbox, metrics or a simulation.
    #[cold]
    #[inline(never)]
    fn deliver_slowly(&self, envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        // Each message to a stand-in passes here. A simulation neither loses nor delays it.
        if self.mailbox.is_closed() {
            return Err((Refused::Closed, envelope));
        }
        if message_hooks::is_on() {
            return self.deliver_observed(envelope);
        }
        match self.push(envelope, self.meter.as_deref()) {
            Ok(()) => Ok(()),
            Err((_, envelope)) => self.deliver_by_policy(envelope),
        }
    }

    /// Queues a message if there is room, and wakes the actor if it was idle.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn push(
        &self,
        envelope: P::Envelope,
        meter: Option<&ActorMeter>,
    ) -> Result<(), (Refused, P::Envelope)> {
        let was_idle = if const { used_options(P::VARIANTS).latest }
            && let Some(key) = P::latest(&envelope)
        {
            self.push_latest(key, envelope)?
        } else if const { used_options(P::VARIANTS).high } && is_high::<P>(&envelope) {
            self.mailbox.push_high(envelope, stamp::<P>(meter))?
        } else {
            self.mailbox.push(envelope, stamp::<P>(meter))?
        };
        if was_idle {
            self.wake();
        }
        Ok(())
    }

    /// Like [`deliver`](Cell::deliver), but without the hooks of simulations.
    #[cold]
    pub(crate) fn deliver_by_policy(
        &self,
        mut envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)> {
        let mut retries = Retries::default();
        loop {
            envelope = match self.push(envelope, self.meter.as_deref()) {
                Err((Refused::Full, envelope)) => envelope,
                pushed => return pushed,
            };
            if self.make_room(&mut retries) {
                continue;
            }
            return match self.overflow {
                Overflow::Wait | Overflow::Reject => Err((Refused::Full, envelope)),
                Overflow::DropNewest | Overflow::DropOldest => {
                    self.discard(envelope, Fault::Full);
                    Ok(())
                }
            };
        }
    }

    /// Drops the oldest message of a full mailbox if that is the policy. Returns false if the
    /// sender is not to try again.
    fn make_room(&self, retries: &mut Retries) -> bool {
        if self.overflow != Overflow::DropOldest {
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

    /// Queues the message that `make` makes of `value`, or gives the value back. The message is
    /// counted in before it is made, so it is made only if there is room.
    pub(crate) fn deliver_made<T>(
        &self,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        let mut retries = Retries::default();
        let was_idle = loop {
            match (self.mailbox.enter(), self.overflow) {
                (Ok(was_idle), _) => break was_idle,
                (Err(Refused::Full), _) if self.make_room(&mut retries) => {}
                (Err(Refused::Full), Overflow::DropNewest | Overflow::DropOldest) => {
                    self.count_dropped(None);
                    catch_panic::catch(|| drop(value));
                    return Ok(());
                }
                (Err(refused), _) => return self.deliver_made_remote(refused, value, make),
            }
        };
        // `make` and the keys of messages are the user's code, and may panic.
        let queue = || {
            let mut envelope = make(value);
            if message_hooks::is_on() {
                envelope = match self.observe_made(envelope) {
                    Some(envelope) => envelope,
                    None => return self.mailbox.withdraw(),
                };
            }
            if const { used_options(P::VARIANTS).latest }
                && let Some(key) = P::latest(&envelope)
            {
                return self.append_latest(key, envelope);
            }
            self.append(envelope);
        };
        let panic = catch_unwind(AssertUnwindSafe(queue)).err();
        if panic.is_some() {
            self.mailbox.withdraw();
        }
        if was_idle {
            self.wake();
        }
        match panic {
            None => Ok(()),
            Some(panic) => resume_unwind(panic),
        }
    }

    /// Sends the message to another node if this is a stand-in, and else returns the refusal.
    #[cold]
    fn deliver_made_remote<T>(
        &self,
        refused: Refused,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        let stand_in = match self.admit_remote(refused) {
            Ok(stand_in) => stand_in,
            Err(refused) => return Err((refused, value)),
        };
        let envelope = make(value);
        self.send_admitted(stand_in, P::kind(&envelope).name(), &mut Some(envelope));
        Ok(())
    }

    /// Pushes a message that was counted in.
    pub(crate) fn append(&self, envelope: P::Envelope) {
        stamp::<P>(self.meter.as_deref())(&envelope);
        if const { used_options(P::VARIANTS).high } && is_high::<P>(&envelope) {
            self.mailbox.append_high(envelope);
        } else {
            self.mailbox.append(envelope);
        }
    }

    /// Drops a message that is not handled, and answers it with `fault` if it is an ask. A panic in
    /// its drop has no consequence.
    pub(crate) fn discard(&self, envelope: P::Envelope, fault: Fault) {
        if message_hooks::is_on() {
            self.observe_dropped(&envelope, fault);
        }
        self.discard_unobserved(envelope, fault);
    }

    /// Like [`discard`](Cell::discard), for an item of a stream that the actor reads no further.
    pub(crate) fn discard_unwanted(&self, envelope: P::Envelope) {
        if message_hooks::is_on() {
            self.observe_dropped(&envelope, Fault::Stopped);
        }
        self.record_unwanted(P::kind(&envelope).name(), Fault::Stopped);
        catch_panic::catch(|| P::refuse(envelope, Fault::Stopped));
    }

    /// Like [`discard`](Cell::discard), but without the hooks of simulations.
    pub(crate) fn discard_unobserved(&self, envelope: P::Envelope, fault: Fault) {
        self.record_dropped(P::kind(&envelope).name(), fault);
        catch_panic::catch(|| P::refuse(envelope, fault));
    }
}
