//! The trait that `#[actor(remote)]` implements.

use std::ops::Deref;

use zctor::__private::TypedPort;
use zctor::{Handle, Protocol};

use super::error::CodecError;
use super::schema::Schema;
use super::values::ReplyCodec;

/// Pairs of a name and a tag.
pub type Tags = &'static [(&'static str, &'static str)];

/// The enum of an actor that other nodes can call.
///
/// `#[actor(remote)]` implements this trait. Its items are private to zctor: use it as a bound, and
/// do not implement it by hand.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a remote actor",
    label = "other nodes reach only actors that are marked `remote`",
    note = "write `#[actor(remote)]` on the enum"
)]
pub trait Remote: Protocol<Handle: From<Handle<Self>> + Deref<Target = Handle<Self>>> {
    /// The name and the tag of each variant that is not internal.
    #[doc(hidden)]
    const ZCTOR_TAGS: Tags;

    /// Describes the enum. This calls `Deserialize` of its types, so no lock may be held.
    #[doc(hidden)]
    fn schema() -> Schema;

    /// Appends the tag and the fields. After an error, `out` may have a part of them.
    #[doc(hidden)]
    fn encode(envelope: &Self::Envelope, out: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Drops the fields, and hands the port of an ask to `ports`.
    #[doc(hidden)]
    fn into_port<S: PortSink>(envelope: Self::Envelope, ports: &mut S);

    /// Decodes all of `bytes`. An ask gets its port last, when nothing can fail any more.
    #[doc(hidden)]
    fn decode<S: PortSource>(bytes: &[u8], ports: &mut S) -> Result<Self::Envelope, CodecError>;
}

/// Keeper of the ports of asks that leave this node.
pub trait PortSink {
    /// Takes the port, and the codec of the reply that it waits for.
    fn take<T: TypedPort>(&mut self, port: T, codec: ReplyCodec<T::Reply, T::Error>);
}

/// Maker of the ports of asks that arrive at this node.
pub trait PortSource {
    /// Returns true if the message comes from the log of a replica.
    fn is_committed(&self) -> bool {
        false
    }

    /// Returns a port whose reply goes back through `codec`.
    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T;
}
