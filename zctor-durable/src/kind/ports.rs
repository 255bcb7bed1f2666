//! Messages as bytes, and replies that are held back until their commit.

use std::task::{Context, Poll, Waker};

use zctor::extend::guard::catch;
use zctor::extend::remote::Actor;
use zctor::extend::{Envelope, PendingReply, TypedPort, no_caller};
use zctor_codec::{PortSource, Remote, ReplyCodec};

use super::shared::check_size;

/// Takes the reply that a handler has given, and encodes it.
pub(super) type TakeReply = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

pub(super) fn encode<P: Remote>(envelope: &Envelope<P>) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::with_capacity(64);
    let encoded = catch(|| P::encode(envelope, &mut bytes).map_err(|error| error.to_string()));
    encoded
        .flatten()
        .map_err(|error| format!("the message cannot be encoded: {error}"))?;
    check_size("the message", bytes.len())?;
    Ok(bytes)
}

/// Decodes a message. With an `actor`, the reply of an ask is held back, and else it is discarded.
pub(super) fn decode<P: Remote>(
    bytes: &[u8],
    actor: Option<Actor>,
) -> Result<(Envelope<P>, Option<TakeReply>), String> {
    let mut ports = Ports { actor, reply: None };
    let envelope = catch(|| P::decode(bytes, &mut ports))?;
    Ok((envelope.map_err(|error| error.to_string())?, ports.reply))
}

struct Ports {
    actor: Option<Actor>,
    reply: Option<TakeReply>,
}

impl PortSource for Ports {
    /// The bytes come from this program or from its store, so their memory needs no limit.
    fn is_committed(&self) -> bool {
        true
    }

    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T {
        let Some(actor) = self.actor.take() else {
            return no_caller();
        };
        let (port, mut pending) = PendingReply::open(actor);
        let encode = move || {
            let Poll::Ready(Ok(reply)) = pending.poll(&mut Context::from_waker(Waker::noop()))
            else {
                return Err("the handler gave none".to_owned());
            };
            let mut bytes = Vec::new();
            (codec.encode)(reply.as_ref(), &mut bytes).map_err(|error| error.to_string())?;
            Ok(bytes)
        };
        self.reply = Some(Box::new(|| {
            let bytes = catch(encode).flatten();
            let bytes = bytes.map_err(|error| format!("its reply cannot be encoded: {error}"))?;
            check_size("its reply", bytes.len()).map(|()| bytes)
        }));
        T::new(port)
    }
}
