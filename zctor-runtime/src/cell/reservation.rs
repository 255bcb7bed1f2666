//! A slot for a message that is not made yet.
//!
//! A [`Recipient`](crate::Recipient) returns a refused value as it was given. So it first reserves a slot, and only
//! then converts the value. The conversion is the user's code: it runs without a lock, and may panic or send.

use crate::cell::Cell;
use crate::cell::deliver::Retries;
use crate::cell::route::on_demand::Parking;
use crate::cell::route::remote::Remote;
use crate::mailbox::Lane;
use crate::mailbox::refused::Refused;
use crate::meter::MessageEnd;
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol};
use crate::util::catch_panic;

/// A reserved slot. Its drop frees a slot that was not filled, and wakes the actor.
struct Reservation<'a, P: Protocol> {
    cell: &'a Cell<P>,
    /// None once it is filled.
    slot: Option<Slot<'a>>,
    was_idle: bool,
}

#[derive(Clone, Copy)]
enum Slot<'a> {
    /// The mailbox counts the message.
    Mailbox,
    /// Among the messages for the next activation of an actor that is started on demand.
    Parked(&'a dyn Parking),
    /// In the queue to another node.
    Remote(&'a dyn Remote),
}

impl<P: Protocol> Cell<P> {
    /// Queues the message that `make` makes of `value`, or returns the value.
    pub(crate) fn deliver_made<T>(
        &self,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        match self.reserve(self.slots()) {
            Ok(Some(reservation)) => reservation.fill(make(value)),
            Ok(None) => catch_panic::dispose(value),
            Err(refused) => return Err((refused, value)),
        }
        Ok(())
    }

    /// Queues a message in a full mailbox, unless that has `limit` messages.
    pub fn deliver_up_to(
        &self,
        limit: usize,
        envelope: P::Envelope,
    ) -> Result<(), (Refused, P::Envelope)> {
        match self.reserve(Some(limit)) {
            Ok(Some(reservation)) => reservation.fill(envelope),
            Ok(None) => catch_panic::dispose(envelope),
            Err(refused) => return Err((refused, envelope)),
        }
        Ok(())
    }

    /// Returns None if the overflow policy drops the message, which is then counted.
    fn reserve(&self, slots: Option<usize>) -> Result<Option<Reservation<'_, P>>, Refused> {
        let mut retries = Retries::default();
        let (slot, was_idle) = loop {
            let refused = match self.mailbox.state.enter(Lane::Ordinary, slots) {
                Ok(was_idle) => break (Slot::Mailbox, was_idle),
                Err(Refused::Full) if self.make_room(&mut retries) => continue,
                Err(Refused::Full) if self.overflow.drops() => {
                    self.count_end(None, MessageEnd::Lost);
                    return Ok(None);
                }
                Err(refused) => refused,
            };
            if let (Refused::Closed, Some(demand)) = (&refused, self.on_demand()) {
                match demand.parking().reserve(self, slots, &mut retries)? {
                    true => break (Slot::Parked(demand.parking()), false),
                    false => continue,
                }
            }
            let remote = self.remote().ok_or(refused)?;
            remote.admit_tell(self)?;
            break (Slot::Remote(remote), false);
        };
        Ok(Some(Reservation {
            cell: self,
            slot: Some(slot),
            was_idle,
        }))
    }
}

impl<P: Protocol> Reservation<'_, P> {
    fn fill(mut self, mut envelope: P::Envelope) {
        let cell = self.cell;
        cell.count_flow(cell.stamp(&mut envelope));
        if let Some(Slot::Remote(proxy)) = self.slot {
            return proxy.send_admitted(cell, P::kind(&envelope).name(), &mut Some(envelope));
        }
        let envelope = match cell.tap() {
            Some(tap) => tap.made(cell, envelope),
            None => Some(envelope),
        };
        let Some(envelope) = envelope else { return };
        // A key is the user's code too.
        let key = match const { used_options(P::VARIANTS).latest } {
            true => P::latest(&envelope),
            false => None,
        };
        if let Some(Slot::Parked(parking)) = self.slot {
            self.slot = None;
            return parking.fill(cell, &mut Some((key, envelope)));
        }
        match key {
            Some(key) if const { used_options(P::VARIANTS).latest } => {
                cell.append_latest(key, envelope)
            }
            _ => cell.append(envelope),
        }
        self.slot = None;
    }
}

impl<P: Protocol> Drop for Reservation<'_, P> {
    fn drop(&mut self) {
        match self.slot {
            Some(Slot::Mailbox) => self.cell.mailbox.withdraw(),
            Some(Slot::Parked(parking)) => parking.unreserve(self.cell),
            Some(Slot::Remote(_)) | None => {}
        }
        if self.was_idle {
            self.cell.wake();
        }
    }
}
