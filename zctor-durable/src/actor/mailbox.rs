//! The mailboxes of one enum's actors, for the code that is not generic.

use std::pin::Pin;

use zctor::extend::remote::{Actor, Inlet};
use zctor::{Variant, extend};
use zctor_codec::HeldReply;
use zctor_keyed::Keyed;

use super::input::{Input, Unhandled};
use super::traits::DurableActor;
use crate::format::{json, messages};

pub(crate) trait Mailboxes: Send + Sync {
    /// Decodes a key, which may panic, and returns its mailbox.
    fn find(&self, key: &str) -> Result<Box<dyn Mailbox>, String>;
}

/// The handle of one key, with the message that was last decoded for it.
pub(crate) trait Mailbox: Send {
    fn actor(&self) -> Actor;
    /// Waits for a free slot.
    fn capacity(&self) -> Pin<Box<dyn Future<Output = usize> + Send>>;
    /// Like [`messages::receive`], but keeps the message.
    fn decode(
        &mut self,
        bytes: &[u8],
        actor: Option<Actor>,
        is_committed: bool,
    ) -> Result<Option<HeldReply>, String>;
    fn variant(&self) -> Option<&'static Variant>;
    /// Queues the message. Returns false if it is refused. It is then dropped, which may panic.
    fn deliver(&mut self, input: Input) -> bool;
}

struct KeyMailbox<P: DurableActor> {
    message: Unhandled<extend::Envelope<P>>,
    handle: P::Handle,
}

impl<P: DurableActor> Mailboxes for Keyed<P> {
    fn find(&self, key: &str) -> Result<Box<dyn Mailbox>, String> {
        Ok(Box::new(KeyMailbox::<P> {
            handle: self.get(json::decode_key::<P::Key>(key)?),
            message: Unhandled(None),
        }))
    }
}

impl<P: DurableActor> Mailbox for KeyMailbox<P> {
    fn actor(&self) -> Actor {
        Actor::of(&self.handle)
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = usize> + Send>> {
        Box::pin(Inlet::of(&self.handle).credit())
    }

    fn decode(
        &mut self,
        bytes: &[u8],
        actor: Option<Actor>,
        is_committed: bool,
    ) -> Result<Option<HeldReply>, String> {
        let (envelope, reply) = messages::receive::<P>(bytes, actor, is_committed)?;
        self.message = Unhandled(Some(envelope));
        Ok(reply)
    }

    fn variant(&self) -> Option<&'static Variant> {
        self.message.0.as_ref().map(extend::variant::<P>)
    }

    fn deliver(&mut self, input: Input) -> bool {
        let mut envelope = self.message.take();
        input.attach::<P>(&mut envelope);
        extend::deliver(&self.handle, envelope)
    }
}
