//! The trait that `#[actor(remote)]` implements.

use std::ops::Deref;

use zctor::Handle;
use zctor::extend::{Envelope, TypedPort};
use zctor::protocols::Protocol;

use crate::error::CodecError;
use crate::schema::Schema;
use crate::values::ReplyCodec;

/// Pairs of a name and a tag.
pub type Tags = &'static [(&'static str, &'static str)];

/// The enum of an actor whose messages can be encoded, so that other nodes can call it.
///
/// `#[actor(remote)]` implements this trait. Use it as a bound, and do not implement it by hand.
/// Only a library that adds a kind of actor calls its functions.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a remote actor",
    label = "other nodes reach only actors that are marked `remote`",
    note = "write `#[actor(remote)]` on the enum"
)]
pub trait Remote: Protocol<Handle: From<Handle<Self>> + Deref<Target = Handle<Self>>> {
    /// The result of [`tags`].
    #[doc(hidden)]
    const ZCTOR_TAGS: Tags;

    /// Describes the enum. This calls `Deserialize` of its types, so hold no lock.
    fn schema() -> Schema;

    /// Appends a message to `out`: the tag of its variant, and its fields.
    ///
    /// Fails if the variant is `#[internal]`, or if a field cannot be encoded. After an error,
    /// `out` may have a part of the message.
    fn encode(envelope: &Envelope<Self>, out: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Drops the fields of a message, and hands the port of an ask to `ports`.
    ///
    /// For a tell or an `#[internal]` variant, `ports` is not called.
    fn into_port<S: PortSink>(envelope: Envelope<Self>, ports: &mut S);

    /// Decodes a message that fills `bytes`.
    ///
    /// An ask gets its port from `ports` last, so no port is made if decoding fails. Decoding also
    /// fails if values are nested more than 128 deep, or would take more memory than 1 MiB plus 64
    /// times the length of `bytes`.
    fn decode<S: PortSource>(bytes: &[u8], ports: &mut S) -> Result<Envelope<Self>, CodecError>;
}

/// Returns the name and the tag of each variant of `P` that is not `#[internal]`.
///
/// The tag identifies the variant in an encoded message, so the tag stays the same when the variant
/// is renamed.
#[must_use]
pub fn tags<P: Remote>() -> &'static [(&'static str, &'static str)] {
    P::ZCTOR_TAGS
}

/// Keeps the reply port of an ask on the sender's side. See [`Remote::into_port`].
pub trait PortSink {
    /// Takes the port, and the codec of the reply that it waits for.
    fn take<T: TypedPort>(&mut self, port: T, codec: ReplyCodec<T::Reply, T::Error>);
}

/// Creates the reply port of an ask on the receiver's side. See [`Remote::decode`].
pub trait PortSource {
    /// Returns true if the message comes from a log that has already accepted it.
    ///
    /// Such a message of a replicated or durable actor is decoded without the limit on memory,
    /// because the limit depends on the build, and every build must decode the same messages. Other
    /// enums do not call this method. The default is false.
    fn is_committed(&self) -> bool {
        false
    }

    /// Returns a port whose reply goes back through `codec`.
    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T;
}
