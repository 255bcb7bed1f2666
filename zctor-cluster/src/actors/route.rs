//! The route of a stand-in: it encodes on the sender's thread, straight into the outbox.

use std::any::Any;
use std::sync::{Arc, Weak};
use std::task::Waker;
use std::time::Duration;

use zctor::__private::TypedPort;
use zctor::__private::remote::{
    Actor, Caller, Command, Problem, Route, Serial, Unanswered, WeakActor, is_awaited, settle,
    trace_departure,
};
use zctor::Kind;
use zctor::observe::FailureKind;
use zctor_codec::{PortSink, Remote, ReplyCodec, tags};

use crate::actors::handles::{Encoded, decode, encode};
use crate::actors::losses::take_source;
use crate::actors::record::{Key, Order, Origin, Record};
use crate::actors::tables::{Address, Answer, Peer, Tags, Waiting};
use crate::guard::{catch, plain};

type Sent = Result<Option<u64>, Problem>;

pub(crate) struct RemoteActor {
    pub(crate) peer: Arc<Peer>,
    pub(super) origin: Origin,
    actor: u64,
    stand_in: WeakActor,
    tags: Tags,
    /// The part that depends on the protocol.
    send: fn(&RemoteActor, &mut dyn Any, Caller) -> Sent,
}

impl RemoteActor {
    pub(super) fn route<P: Remote>(
        peer: &Arc<Peer>,
        key: Key,
        origin: Option<&Origin>,
        stand_in: WeakActor,
    ) -> Arc<dyn Route> {
        Arc::new(RemoteActor {
            peer: Arc::clone(peer),
            origin: origin.cloned().unwrap_or_else(|| Origin {
                node: peer.name().to_owned(),
                instance: peer.node.instance(),
                key,
            }),
            actor: key.actor,
            stand_in,
            tags: tags::<P>(),
            send: RemoteActor::send_as::<P>,
        })
    }

    /// Returns the route of a stand-in. None for a local actor.
    pub(crate) fn of(actor: &Actor) -> Option<&RemoteActor> {
        (actor.route()? as &dyn Any).downcast_ref()
    }

    fn send_as<P: Remote>(&self, slot: &mut dyn Any, caller: Caller) -> Sent {
        let slot = slot.downcast_mut::<Option<P::Envelope>>();
        let slot = slot.expect("a stand-in and its route have one protocol");
        let Some(envelope) = slot else {
            return Ok(None);
        };
        let message = P::kind(envelope).name();
        let source = matches!(caller, Caller::Relays(_))
            .then(take_source)
            .flatten();
        let encoded = encode(&self.peer.host, self.peer.message_limit(), |out| {
            P::encode(envelope, out)
        })
        .map_err(|error| {
            let node = self.peer.name();
            Problem::MessageEncoding(format!("the message for the node `{node}` {error}"))
        })?;
        let mut port = TakenPort(None);
        // A panic in the drop of a field has no consequence.
        let _ = catch(|| {
            slot.take()
                .map(|envelope| P::into_port(envelope, &mut port))
        });
        match port.0 {
            Some(waiting) => return Ok(self.ask(&encoded, caller, waiting)),
            None => self.tell(&encoded, message, source.as_ref()),
        }
        Ok(None)
    }

    fn address(&self, message: &'static str, source: Option<&Weak<Peer>>) -> Address {
        Address {
            to: self.stand_in.upgrade(),
            message,
            source: source.and_then(|it| Some(Box::new((it.clone(), self.tag(message)?)))),
        }
    }

    fn lose(&self, address: Address, kind: FailureKind, reason: &str) {
        self.peer.report_lost(vec![(address, 1)], kind, reason);
    }

    fn tell(&self, encoded: &Encoded, message: &'static str, source: Option<&Weak<Peer>>) {
        let record = Record::Tell { actor: self.actor };
        let address = || self.address(message, source);
        let is_same = |last: &Address| {
            last.message == message
                && last.source.as_ref().map(|it| it.0.as_ptr()) == source.map(Weak::as_ptr)
                && last.to.as_ref().is_some_and(|to| self.stand_in.is(to))
        };
        let queued = self.peer.with(|tables| {
            tables.lend(&encoded.handles, |outbox| {
                outbox.push(&record, &encoded.bytes)
            });
            tables.tells.add(is_same, address)
        });
        match queued {
            Some(number) => self.trace(Serial::Tell(number)),
            // The session has ended while the message was encoded.
            None => self.lose(
                address(),
                FailureKind::Unreachable,
                &self.peer.unreachable().to_string(),
            ),
        }
    }

    fn trace(&self, serial: Serial) {
        let host = &self.peer.host;
        trace_departure(&host.system, &host.name, self.actor, serial);
    }

    fn ask(&self, encoded: &Encoded, caller: Caller, waiting: Box<dyn Waiting>) -> Option<u64> {
        if waiting.is_withdrawn() {
            return None;
        }
        let (peer, actor) = (&self.peer, self.actor);
        let deadline = match caller {
            Caller::Asks(at) | Caller::Relays(at) => at.map(|at| peer.host.micros(at)),
            Caller::Tells => None,
        };
        let record = |request| Record::Ask {
            actor,
            request,
            deadline,
        };
        let request = peer.request(record, &encoded.bytes, &encoded.handles, waiting)?;
        self.trace(Serial::Ask(request));
        if let Caller::Relays(_) = caller {
            // The driver sets the timer by which it looks at these.
            let driver = peer.with(|tables| {
                tables.relayed.push(request);
                tables.driver.take_if(|_| tables.relayed.len() == 1)
            });
            driver??.wake();
        }
        Some(request)
    }

    fn tag(&self, message: &str) -> Option<&'static str> {
        Some(self.tags.iter().find(|(name, _)| *name == message)?.1)
    }

    fn batch(&self, message: &str, plan: Option<(usize, Duration)>) {
        if let Some(tag) = self.tag(message) {
            self.order(Order::Batch { tag, plan });
        }
    }

    fn order(&self, order: Order<'_>) {
        let actor = self.actor;
        self.peer.push(&Record::Order { actor, order });
    }
}

impl Route for RemoteActor {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, Problem> {
        self.peer.has_room(waker)
    }

    fn send(&self, slot: &mut dyn Any, caller: Caller) -> Sent {
        (self.send)(self, slot, caller)
    }

    fn command(&self, command: Command<'_>) {
        match command {
            Command::Cancel(request) => self.peer.cancel(request),
            Command::Release => self.peer.with(|it| it.release(self.actor)).unwrap_or(()),
            Command::Stop => self.order(Order::Stop),
            Command::Kill => self.order(Order::Kill),
            Command::Link(with) => self.order(Order::Link {
                with: with.id().get(),
                label: &plain(&format!("{with} on {}", self.peer.host.name)),
            }),
            Command::Unlink(with) => self.order(Order::Unlink {
                with: Some(with.get()),
            }),
            Command::LinkEnded(exit) => self.order(Order::LinkEnded {
                with: exit.id().get(),
                exit: exit.into(),
            }),
            Command::Lost(message, kind, reason) => {
                self.lose(self.address(message, None), kind, reason)
            }
            Command::Credit(relay) => self.peer.request_credit(self.actor, relay),
            Command::Status(relay) => self.peer.request_status(self.actor, relay),
            Command::Flush(message) => self.batch(message, None),
            Command::Configure(message, max, within) => self.batch(message, Some((max, within))),
        }
    }
}

impl Peer {
    /// Withdraws an ask, unless it is answered.
    fn cancel(&self, request: u64) {
        self.with(|tables| {
            let waiting = tables.requests.remove(&request)?;
            tables.outbox.push(&Record::Cancel { request }, &[]);
            Some(waiting)
        });
    }

    /// Withdraws the relayed asks whose callers have stopped waiting.
    pub(super) fn cancel_withdrawn(&self) {
        let mut withdrawn = Vec::new();
        self.with(|tables| {
            tables.relayed.retain(|request| {
                let waiting = tables.requests.get(request);
                withdrawn.extend(waiting.filter(|it| it.is_withdrawn()).map(|_| *request));
                waiting.is_some()
            });
        });
        for request in withdrawn {
            self.cancel(request);
        }
    }
}

/// The port of an ask that has a caller.
struct TakenPort(Option<Box<dyn Waiting>>);

impl PortSink for TakenPort {
    fn take<T: TypedPort>(&mut self, port: T, codec: ReplyCodec<T::Reply, T::Error>) {
        if is_awaited(&port).is_some() {
            self.0 = Some(Box::new(Asker { port, codec }));
        }
    }
}

struct Asker<T: TypedPort> {
    port: T,
    codec: ReplyCodec<T::Reply, T::Error>,
}

impl<T: TypedPort> Waiting for Asker<T> {
    fn answer(self: Box<Self>, peer: &Peer, answer: Answer<'_>) {
        let outcome = answer.and_then(|(body, offers)| {
            decode(offers, || (self.codec.decode)(body)).map_err(|error| {
                let node = peer.name();
                let text = format!("the reply of the node `{node}` cannot be decoded: {error}");
                Unanswered::Problem(Problem::Encoding(text))
            })
        });
        settle(self.port, outcome);
    }

    fn is_withdrawn(&self) -> bool {
        is_awaited(&self.port) == Some(false)
    }
}
