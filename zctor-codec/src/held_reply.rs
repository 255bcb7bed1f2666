//! [`HeldReply`]: the reply to an ask that has arrived as bytes.

use std::any::{Any, type_name};
use std::task::{Context, Poll, Waker};

use zctor::Variant;
use zctor::extend::guard::catch;
use zctor::extend::remote::Actor;
use zctor::extend::{Envelope, PendingReply, TypedPort, error_text, no_caller};

use crate::error::CodecError;
use crate::remote::{PortSource, Remote};
use crate::values::ReplyCodec;

/// The reply to a decoded ask, which is held back until the receiver encodes it.
///
/// This is the receiver's counterpart of [`WaitingCaller`](crate::WaitingCaller). Encoding and
/// dropping a reply run the user's code, which may panic.
pub struct HeldReply(Box<dyn AnyReply>);

impl HeldReply {
    /// Decodes a message. With an `actor`, the reply to an ask is held back, and without one it is
    /// discarded. For `is_committed`, see [`PortSource::is_committed`].
    ///
    /// # Errors
    ///
    /// Fails like [`Remote::decode`], and if a `Deserialize` panics.
    pub fn decode_message<P: Remote>(
        bytes: &[u8],
        actor: Option<Actor>,
        is_committed: bool,
    ) -> Result<(Envelope<P>, Option<HeldReply>), String> {
        let mut ports = Ports {
            actor,
            is_committed,
            reply: None,
        };
        let envelope = catch(|| P::decode(bytes, &mut ports))?;
        Ok((envelope.map_err(|error| error.to_string())?, ports.reply))
    }

    /// Takes the reply, and appends it to `out`. Call this once, after the handler has returned.
    ///
    /// # Errors
    ///
    /// Fails if the handler has not replied, or if the reply cannot be encoded.
    pub fn encode(&mut self, out: &mut Vec<u8>) -> Result<(), CodecError> {
        self.0.encode(out)
    }

    /// Takes the reply in place of [`encode`](HeldReply::encode). If it is the declared error of `variant`,
    /// returns the text that a caller would see.
    pub fn take_error(&mut self, variant: &Variant) -> Option<String> {
        self.0.take_error(variant)
    }

    /// Decodes the output of [`encode`](HeldReply::encode), and appends the decoded value to `out`.
    /// The result shows which value the caller would get.
    ///
    /// # Errors
    ///
    /// Fails if `bytes` cannot be decoded, or if their value cannot be encoded.
    pub fn reencode(&self, bytes: &[u8], out: &mut Vec<u8>) -> Result<(), CodecError> {
        self.0.reencode(bytes, out)
    }

    /// Returns the [`PendingReply`], for a receiver that knows its type and needs no bytes.
    pub fn pending(&mut self) -> &mut dyn Any {
        self.0.pending()
    }
}

trait AnyReply: Send {
    fn pending(&mut self) -> &mut dyn Any;
    fn take_error(&mut self, variant: &Variant) -> Option<String>;
    fn encode(&mut self, out: &mut Vec<u8>) -> Result<(), CodecError>;
    fn reencode(&self, bytes: &[u8], out: &mut Vec<u8>) -> Result<(), CodecError>;
}

struct TypedReply<T: TypedPort> {
    pending: PendingReply<T::Reply, T::Error>,
    codec: ReplyCodec<T::Reply, T::Error>,
}

impl<T: TypedPort> AnyReply for TypedReply<T> {
    fn pending(&mut self) -> &mut dyn Any {
        &mut self.pending
    }

    fn take_error(&mut self, variant: &Variant) -> Option<String> {
        match self.pending.poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(Ok(Err(error))) => {
                Some(error_text(variant, &error, type_name::<T::Error>()))
            }
            _ => None,
        }
    }

    fn encode(&mut self, out: &mut Vec<u8>) -> Result<(), CodecError> {
        match self.pending.poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(Ok(reply)) => (self.codec.encode)(reply.as_ref(), out),
            _ => Err(CodecError::new("the handler gave none")),
        }
    }

    fn reencode(&self, bytes: &[u8], out: &mut Vec<u8>) -> Result<(), CodecError> {
        (self.codec.encode)((self.codec.decode)(bytes)?.as_ref(), out)
    }
}

struct Ports {
    actor: Option<Actor>,
    is_committed: bool,
    reply: Option<HeldReply>,
}

impl PortSource for Ports {
    fn is_committed(&self) -> bool {
        self.is_committed
    }

    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T {
        let Some(actor) = self.actor.take() else {
            return no_caller();
        };
        let (port, pending) = PendingReply::open(actor);
        self.reply = Some(HeldReply(Box::new(TypedReply::<T> { pending, codec })));
        T::new(port)
    }
}
