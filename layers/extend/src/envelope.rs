//! Messages as they are queued.

use std::any::Any;

use zctor_runtime::internals::{
    AnyError, Attachment, Declared, declared_errors, name_of_any, tell,
};
use zctor_runtime::{Ask, Handle, Kind, Protocol, TellError, Variant};

/// A message of the protocol `P` as it is queued: its fields, and the reply port of an ask.
pub type Envelope<P> = <P as Protocol>::Envelope;

/// Returns the variant of a message, which has its name and its options.
pub fn variant<P: Protocol>(envelope: &Envelope<P>) -> &'static Variant {
    &P::VARIANTS[P::kind(envelope).index()]
}

/// Returns the envelope of a message that has no caller.
pub fn envelope<P: Protocol>(message: P) -> Envelope<P> {
    message.seal()
}

/// Lets the declared errors of `P` be displayed, for a request that has no handle.
#[doc(hidden)]
pub fn register_errors<P: Protocol>() {
    declared_errors::register::<P>();
}

/// Returns the text that a caller would see for this declared error of `variant`, whose type has this name.
#[doc(hidden)]
#[must_use]
pub fn error_text(variant: &Variant, error: &dyn Any, type_name: &str) -> String {
    let text_of = variant.error_text();
    match text_of.and_then(|text_of| text_of(AnyError::Declared(error))) {
        Some(Declared::Debug(error)) => name_of_any(Some(error), type_name),
        Some(error) => error.to_string(),
        None => name_of_any(None, type_name),
    }
}

/// Queues an envelope like [`Handle::tell`]. Returns false if it was refused, and is dropped.
///
/// The metrics do not count a refusal as a failed request, because you may try again.
#[must_use]
pub fn deliver<P: Protocol>(handle: &Handle<P>, envelope: Envelope<P>) -> bool {
    tell(handle, envelope).map_err(TellError::excuse).is_ok()
}

/// Returns the envelope of an ask that is not sent yet.
pub fn unsent<P: Protocol, T, E>(ask: &mut Ask<P, T, E>) -> Option<&mut Envelope<P>> {
    ask.envelope()
}

/// Returns the field in which a message carries a value from its sender to a
/// [`Handler`](super::Handler), such as the ID of a request. Only the messages of
/// `#[actor(durable)]` have this field.
pub fn attachment<P: Protocol>(envelope: &mut Envelope<P>) -> Option<&mut Attachment> {
    P::attachment(envelope)
}
