//! The route of a replicated actor's handle. It encodes messages and decodes replies.

use std::any::Any;
use std::marker::PhantomData;
use std::sync::Arc;
use std::task::Waker;

use zctor::__private::TypedPort;
use zctor::__private::remote::{
    Actor, Caller, Command, Problem, Route, Unanswered, WeakActor, is_awaited, settle, stand_in,
};
use zctor::{Kind, Variant};
use zctor_cluster::__private::catch;
use zctor_cluster::{Cluster, Remote};
use zctor_codec::{PortSink, ReplyCodec};

use super::lane::Access;
use super::queue::{Answer, Phase, Queue, Queued};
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
    let handle = stand_in::<P>(cluster.system(), name, |actor| {
        Arc::new(GroupRoute::<P> {
            queue: Arc::clone(&queue),
            actor,
            max_bytes,
            protocol: PhantomData,
        })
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

struct GroupRoute<P> {
    queue: Arc<Queue>,
    actor: WeakActor,
    max_bytes: usize,
    protocol: PhantomData<fn(P)>,
}

fn stopped() -> Problem {
    Problem::Unavailable("this handle was stopped; connect again".to_owned())
}

fn access(variant: &Variant) -> Access {
    match (variant.is_query(), variant.is_stale_query()) {
        (false, _) => Access::Command,
        (true, false) => Access::Query,
        (true, true) => Access::Stale,
    }
}

impl<P: Remote> GroupRoute<P> {
    fn encode(&self, envelope: &P::Envelope) -> Result<Vec<u8>, Problem> {
        let (mut bytes, limit) = (Vec::with_capacity(64), self.max_bytes);
        let written = catch(|| P::encode(envelope, &mut bytes).map_err(|it| it.to_string()));
        Err(Problem::MessageEncoding(match written.flatten() {
            Ok(()) if bytes.len() <= limit => return Ok(bytes),
            Ok(()) => format!(
                "the message has {} bytes, and the limit is {limit}; send it in pieces",
                bytes.len()
            ),
            Err(error) => format!("the message cannot be encoded: {error}"),
        }))
    }
}

impl<P: Remote> Route for GroupRoute<P> {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, Problem> {
        match self.queue.has_room(waker) {
            Some(has_room) => Ok(has_room),
            // The runtime refuses the message, with the reason of the end.
            None if self.actor.upgrade().is_some_and(|it| it.is_ending()) => Ok(true),
            None => Err(stopped()),
        }
    }

    fn send(&self, slot: &mut dyn Any, caller: Caller) -> Result<Option<u64>, Problem> {
        let slot = slot.downcast_mut::<Option<P::Envelope>>();
        let slot = slot.expect("a stand-in and its route have one protocol");
        let Some(envelope) = slot else {
            return Ok(None);
        };
        let variant = &P::VARIANTS[P::kind(envelope).index()];
        let bytes = self.encode(envelope)?.into();
        zctor::__private::remote::trace_request::<P>(&self.actor, envelope);
        let mut port = TakenPort(None);
        // A panic in the drop of a field has no consequence.
        let _ = catch(|| slot.take().map(|it| P::into_port(it, &mut port)));
        let message = Queued {
            access: access(variant),
            name: variant.name(),
            bytes,
            deadline: match caller {
                Caller::Asks(deadline) => deadline,
                Caller::Tells | Caller::Relays(_) => None,
            },
            answer: port.0,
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
            Command::Link(_)
            | Command::Unlink(_)
            | Command::LinkEnded(_)
            | Command::Credit(_)
            | Command::Status(_)
            | Command::Flush(_)
            | Command::Configure(..) => {}
        }
    }
}

struct TakenPort(Option<Answer>);

impl PortSink for TakenPort {
    fn take<T: TypedPort>(&mut self, port: T, codec: ReplyCodec<T::Reply, T::Error>) {
        if is_awaited(&port).is_none() {
            return;
        }
        self.0 = Some(Box::new(move |reply| {
            let outcome = reply.and_then(|bytes| {
                let decoded = catch(|| (codec.decode)(bytes).map_err(|it| it.to_string()));
                decoded.flatten().map_err(|error| {
                    let text = format!(
                        "the message was handled, but its reply cannot be decoded: {error}"
                    );
                    Unanswered::Problem(Problem::Encoding(text))
                })
            });
            settle(port, outcome);
        }));
    }
}
