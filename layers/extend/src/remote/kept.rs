//! [`Kept`]: a message that a route has sent, and that its relay may have to send again.

use std::fmt;
use std::sync::Arc;

use zctor_runtime::Protocol;

use crate::envelope::Envelope;

/// A message that was encoded for a hosted actor, until the actor has begun it.
#[doc(hidden)]
pub enum Kept<P: Protocol> {
    Tell(Envelope<P>),
    /// The route needs the port for the reply, so it shares the envelope.
    Ask(Arc<dyn KeptAsk<P>>),
}

/// An ask whose route passes no error to the caller before the relay has called one of these methods. The error may
/// only mean that the ask comes back.
#[doc(hidden)]
pub trait KeptAsk<P: Protocol>: Send + Sync {
    /// Lets the caller have any answer, and drops the fields of the message.
    fn release(&self);

    /// Takes the message with its port. None if it is answered.
    fn take_back(&self) -> Option<Envelope<P>>;
}

impl<P: Protocol> fmt::Debug for Kept<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Kept")
    }
}

/// Returns true if the caller of an ask still waits. None if the message never had a caller.
#[doc(hidden)]
#[must_use]
pub fn caller_waits<P: Protocol>(envelope: &Envelope<P>) -> Option<bool> {
    zctor_runtime::internals::caller_waits::<P>(envelope)
}
