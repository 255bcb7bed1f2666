//! Messages as they are queued.

use crate::protocol::{Kind, Protocol, Variant};

/// A message of the protocol `P` as it is queued: its fields, and the reply port of an ask.
pub type Envelope<P> = <P as Protocol>::Envelope;

/// Returns the variant of a message, which has its name and its options.
pub fn variant<P: Protocol>(envelope: &Envelope<P>) -> &'static Variant {
    &P::VARIANTS[P::kind(envelope).index()]
}
