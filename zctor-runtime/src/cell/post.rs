//! `Cell` methods by which senders deliver a message. With the feature `tracing`, they put the
//! sender's trace into the envelope, and count the message for the readers of flows.

use crate::cell::Cell;
use crate::mailbox::refused::Refused;
use crate::protocol::Protocol;
#[cfg(feature = "tracing")]
use crate::{cell::traces::take_trace, protocol::Kind, trace::scope::Sender};

#[cfg(not(feature = "tracing"))]
impl<P: Protocol> Cell<P> {
    #[inline(always)]
    pub(crate) fn post(&self, envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        self.deliver(envelope)
    }

    #[inline(always)]
    pub(crate) fn post_made<T>(
        &self,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        self.deliver_made(value, make)
    }
}

#[cfg(feature = "tracing")]
impl<P: Protocol> Cell<P> {
    /// Like [`deliver`](Cell::deliver), but with the sender's trace. A refused message leaves no
    /// step and no count, since its sender may try again.
    #[inline]
    pub(crate) fn post(&self, mut envelope: P::Envelope) -> Result<(), (Refused, P::Envelope)> {
        let kind = P::kind(&envelope).index();
        self.stamp(&mut envelope);
        let mut delivered = self.deliver(envelope);
        match &mut delivered {
            Ok(()) => self.count_flow(Sender::current, kind),
            Err((_, envelope)) => take_trace::<P>(envelope).withdraw(),
        }
        delivered
    }

    /// Like [`deliver_made`](Cell::deliver_made), but with the sender's trace.
    pub(crate) fn post_made<T>(
        &self,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        self.deliver_made(value, |value| {
            let mut envelope = make(value);
            self.stamp(&mut envelope);
            self.count_flow(Sender::current, P::kind(&envelope).index());
            envelope
        })
    }
}
