//! [`WaitingCaller`]: the port of an ask whose reply arrives as bytes.

use std::fmt;

use zctor::extend::guard::catch;
use zctor::extend::remote::Actor;
use zctor::extend::{Envelope, TypedPort, Unanswered, is_awaited, refuse, settle, waits_for};

use crate::error::CodecError;
use crate::remote::{PortSink, Remote};
use crate::values::ReplyCodec;

/// The caller of an ask of any type, who waits for a reply that arrives as bytes.
///
/// A route keeps this value until the reply to the encoded message arrives. Then call
/// [`decode`](WaitingCaller::decode) and then [`settle`](WaitingCaller::settle). If the value is
/// dropped instead, the caller gets an error.
pub struct WaitingCaller(Box<dyn AnyCaller>);

impl WaitingCaller {
    /// Drops the fields of a message and returns its caller, or `None` if it has no caller. A panic
    /// in the drop of a field is ignored.
    pub fn of<P: Remote>(envelope: Envelope<P>) -> Option<WaitingCaller> {
        let mut taken = TakenPort(None);
        let _ = catch(|| P::into_port(envelope, &mut taken));
        taken.0
    }

    /// Returns true if the caller has stopped waiting.
    #[must_use]
    pub fn is_withdrawn(&self) -> bool {
        self.0.is_withdrawn()
    }

    /// Tells the deadlock detector which actor of this process, if any, holds the ask up.
    #[doc(hidden)]
    pub fn waits_for(&self, actor: Option<&Actor>) {
        self.0.waits_for(actor);
    }

    /// Decodes the reply or the declared error, and keeps it for [`settle`](WaitingCaller::settle).
    /// This calls `Deserialize` of the user's types, which may panic.
    ///
    /// # Errors
    ///
    /// Fails if `bytes` are not a reply of this ask.
    pub fn decode(&mut self, bytes: &[u8]) -> Result<(), CodecError> {
        self.0.decode(bytes)
    }

    /// Answers the caller: for `Ok` with the decoded reply, and for `Err` with that error. If no
    /// reply was decoded, `Ok` is the same as [`Unanswered::NoReply`].
    pub fn settle(self, result: Result<(), Unanswered>) {
        self.0.settle(result, 0);
    }

    /// Answers with an error that has a code: see `zctor::extend::refuse`.
    #[doc(hidden)]
    pub fn refuse(self, why: Unanswered, code: u8) {
        self.0.settle(Err(why), code);
    }
}

impl fmt::Debug for WaitingCaller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WaitingCaller")
    }
}

trait AnyCaller: Send {
    fn is_withdrawn(&self) -> bool;
    fn waits_for(&self, actor: Option<&Actor>);
    fn decode(&mut self, bytes: &[u8]) -> Result<(), CodecError>;
    fn settle(self: Box<Self>, result: Result<(), Unanswered>, code: u8);
}

struct TypedCaller<T: TypedPort> {
    port: T,
    codec: ReplyCodec<T::Reply, T::Error>,
    reply: Option<Result<T::Reply, T::Error>>,
}

impl<T: TypedPort> AnyCaller for TypedCaller<T> {
    fn is_withdrawn(&self) -> bool {
        is_awaited(&self.port) == Some(false)
    }

    fn waits_for(&self, actor: Option<&Actor>) {
        waits_for(&self.port, actor);
    }

    fn decode(&mut self, bytes: &[u8]) -> Result<(), CodecError> {
        self.reply = Some((self.codec.decode)(bytes)?);
        Ok(())
    }

    fn settle(self: Box<Self>, result: Result<(), Unanswered>, code: u8) {
        let TypedCaller { port, reply, .. } = *self;
        match result.and_then(|()| reply.ok_or(Unanswered::NoReply)) {
            Ok(reply) => settle(port, Ok(reply)),
            Err(why) => refuse(port, why, code),
        }
    }
}

struct TakenPort(Option<WaitingCaller>);

impl PortSink for TakenPort {
    fn take<T: TypedPort>(&mut self, port: T, codec: ReplyCodec<T::Reply, T::Error>) {
        if is_awaited(&port).is_some() {
            let reply = None;
            self.0 = Some(WaitingCaller(Box::new(TypedCaller { port, codec, reply })));
        }
    }
}
