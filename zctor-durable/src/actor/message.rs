//! [`AnyMessage`]: a message of any enum, for the code that is not generic.

use zctor::Variant;
use zctor::extend::{self, Envelope};
use zctor_codec::{Remote, WaitingCaller};

use super::input::Unhandled;
use crate::format::messages;

pub(super) trait AnyMessage {
    fn variant(&self) -> &'static Variant;
    fn encode(&self) -> Result<Vec<u8>, String>;
    /// Consumes the message, after which only its variant is known.
    fn take_caller(&mut self) -> Option<WaitingCaller>;
}

pub(super) struct TypedMessage<P: Remote> {
    variant: &'static Variant,
    envelope: Unhandled<Envelope<P>>,
}

impl<P: Remote> TypedMessage<P> {
    pub(super) fn new(envelope: Envelope<P>) -> Self {
        TypedMessage {
            variant: extend::variant::<P>(&envelope),
            envelope: Unhandled(Some(envelope)),
        }
    }

    pub(super) fn take(&mut self) -> Envelope<P> {
        self.envelope.take()
    }
}

impl<P: Remote> AnyMessage for TypedMessage<P> {
    fn variant(&self) -> &'static Variant {
        self.variant
    }

    fn encode(&self) -> Result<Vec<u8>, String> {
        let envelope = self.envelope.0.as_ref();
        messages::encode::<P>(envelope.expect("a message is encoded before it is consumed"))
    }

    fn take_caller(&mut self) -> Option<WaitingCaller> {
        WaitingCaller::of::<P>(self.take())
    }
}
