//! The route of a replicated actor's handle. It encodes messages and decodes replies.

use std::sync::Arc;
use std::task::Waker;

use zctor::Variant;
use zctor::extend::guard::catch;
use zctor::extend::remote::{Actor, WeakActor, trace_request};
use zctor::extend::{Caller, Command, Envelope, Route, RouteError, Routed, proxy, variant};
use zctor_cluster::Cluster;
use zctor_codec::{Remote, WaitingCaller, sealing};

use super::lane::Access;
use super::queue::{Phase, Queue, Queued};
use super::silence::Monitor;
use super::task::{self, deliver};
use crate::machine::format::MAX_MESSAGE;
use crate::network::Peers;

/// The most bytes that a request or an entry adds to its messages.
const OVERHEAD: usize = 384;

/// Starts a client of the group `name`, and returns its handle.
pub(crate) fn handle<P: Remote>(cluster: &Cluster, name: &str, peers: Peers) -> P::Handle {
    let queue = Arc::new(Queue::new(P::MAILBOX.capacity()));
    let max_bytes = peers.max_bytes().saturating_sub(OVERHEAD).min(MAX_MESSAGE);
    let handle = proxy::<P, _>(cluster.system(), name, |actor| GroupRoute {
        queue: Arc::clone(&queue),
        actor,
        max_bytes,
    });
    task::start(
        cluster,
        peers,
        P::schema().name(),
        Monitor::new::<P>(cluster.system(), name),
        max_bytes,
        queue,
        Actor::of(&handle),
    );
    handle.into()
}

struct GroupRoute {
    queue: Arc<Queue>,
    actor: WeakActor,
    max_bytes: usize,
}

fn stopped() -> RouteError {
    RouteError::Unavailable("this handle was stopped; connect again".to_owned())
}

fn access(variant: &Variant) -> Access {
    match (variant.is_query(), variant.is_stale_query()) {
        (false, _) => Access::Command,
        (true, false) => Access::Query,
        (true, true) => Access::Stale,
    }
}

impl GroupRoute {
    fn encode<P: Remote>(&self, envelope: &Envelope<P>) -> Result<Vec<u8>, RouteError> {
        let (mut bytes, limit) = (Vec::with_capacity(64), self.max_bytes);
        let encode = || P::encode(envelope, &mut bytes).map_err(|it| it.to_string());
        let written = catch(|| sealing(encode));
        Err(RouteError::MessageEncoding(match written.flatten() {
            Ok(()) if bytes.len() <= limit => return Ok(bytes),
            Ok(()) => format!(
                "the message has {} bytes, and the limit is {limit}; send it in pieces",
                bytes.len()
            ),
            Err(error) => format!("the message cannot be encoded: {error}"),
        }))
    }
}

impl<P: Remote> Route<P> for GroupRoute {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError> {
        match self.queue.has_room(waker) {
            Some(has_room) => Ok(has_room),
            // The runtime refuses the message, with the reason of the end.
            None if self.actor.upgrade().is_some_and(|it| it.is_ending()) => Ok(true),
            None => Err(stopped()),
        }
    }

    fn send(&self, envelope: Envelope<P>, caller: Caller) -> Routed<P> {
        let variant = variant::<P>(&envelope);
        let bytes = match self.encode::<P>(&envelope) {
            Ok(bytes) => bytes.into(),
            Err(error) => return Err((error, envelope)),
        };
        trace_request::<P>(&self.actor, &envelope);
        let message = Queued {
            access: access(variant),
            name: variant.name(),
            bytes,
            deadline: match caller {
                Caller::Asks(deadline) => deadline,
                _ => None,
            },
            caller: WaitingCaller::of::<P>(envelope),
        };
        let queued = self.queue.push(message).map_err(|message| {
            if let Some(actor) = self.actor.upgrade() {
                deliver(&actor, message, Err(stopped()));
            }
        });
        Ok(queued.ok())
    }

    fn command(&self, command: Command<'_>) {
        match command {
            Command::Cancel(id) => self.queue.cancel(id),
            Command::Release if self.actor.upgrade().is_some_and(|it| it.is_held()) => {}
            Command::Release | Command::Stop => self.queue.close(Phase::Stopping),
            Command::Kill => self.queue.close(Phase::Killed),
            Command::Lost(message, kind, reason) => {
                if let Some(actor) = self.actor.upgrade() {
                    actor.record_lost(message, 1, kind, Some(reason));
                }
            }
            // A group does not end with a linked actor, and has no batches.
            _ => {}
        }
    }
}
