//! The route of a proxy: it encodes on the sender's thread, straight into the outbox.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};
use std::task::Waker;
use std::time::Duration;

use zctor::extend::guard::plain;
use zctor::extend::remote::{
    Actor, Kept, Recall, RoutedAndKept, Serial, WeakActor, caller_waits, trace_departure,
};
use zctor::extend::{Caller, Command, Envelope, Route, RouteError, Routed, variant};
use zctor::observe::FailureKind;
use zctor_codec::{Remote, WaitingCaller, tags};

use crate::actors::handles::{Encoded, encode};
use crate::actors::kept::{SharedAsk, settle};
use crate::actors::losses::take_source;
use crate::actors::record::{Key, Order, Origin, Record};
use crate::actors::tables::{Address, Answer, Peer, Tags, Waiting};

pub(crate) struct RemoteActor {
    pub(crate) peer: Arc<Peer>,
    pub(super) origin: Origin,
    actor: u64,
    proxy: WeakActor,
    tags: Tags,
    /// True if lost tells are not reported.
    pub(super) is_best_effort: AtomicBool,
    /// True if the actor reports its progress to the relay of this proxy.
    pub(super) is_hosted: AtomicBool,
}

/// The facts about a message for which `Record::Tell` and `Record::Ask` have no field.
struct Extras {
    is_relayed: bool,
    trace: Option<(String, u8)>,
}

impl Extras {
    fn record(&self, actor: u64, ask: Option<(u64, Option<u64>)>) -> Record<'_> {
        let trace = self
            .trace
            .as_ref()
            .map(|(context, depth)| (&**context, *depth));
        match (ask, self.is_relayed || trace.is_some()) {
            (None, false) => Record::Tell { actor },
            (Some((request, deadline)), false) => Record::Ask {
                actor,
                request,
                deadline,
            },
            (None, true) if trace.is_none() => Record::Relayed { actor },
            (ask, true) => Record::Message {
                actor,
                ask,
                is_relayed: self.is_relayed,
                trace,
            },
        }
    }
}

impl RemoteActor {
    pub(super) fn route<P: Remote>(
        peer: &Arc<Peer>,
        key: Key,
        origin: Option<&Origin>,
        proxy: WeakActor,
    ) -> RemoteActor {
        RemoteActor {
            peer: Arc::clone(peer),
            origin: origin.cloned().unwrap_or_else(|| Origin {
                node: peer.name().to_owned(),
                instance: peer.node.instance(),
                key,
            }),
            actor: key.actor,
            proxy,
            tags: tags::<P>(),
            is_best_effort: AtomicBool::new(false),
            is_hosted: AtomicBool::new(false),
        }
    }

    /// Returns the route of a proxy. None for a local actor.
    pub(crate) fn of(actor: &Actor) -> Option<&RemoteActor> {
        actor.route()
    }

    fn address(&self, message: &'static str, source: Option<&Weak<Peer>>) -> Address {
        Address {
            to: self.proxy.upgrade(),
            message,
            source: source.and_then(|it| Some(Box::new((it.clone(), self.tag(message)?)))),
            is_relayed: false,
        }
    }

    fn lose(&self, address: Address, kind: FailureKind, reason: &str) {
        self.peer.report_lost(vec![(address, 1)], kind, reason);
    }

    fn extras(&self, is_relayed: bool) -> Extras {
        let trace = self.peer.host.traces.current();
        Extras { is_relayed, trace }
    }

    fn encode<P: Remote>(&self, envelope: &Envelope<P>) -> Result<Encoded, RouteError> {
        let limit = self.peer.message_limit();
        encode(&self.peer.host, limit, |out| P::encode(envelope, out)).map_err(|error| {
            let text = format!("the message for the node `{}` {error}", self.peer.name());
            RouteError::MessageEncoding(text)
        })
    }

    fn tell(
        &self,
        encoded: &Encoded,
        extras: &Extras,
        message: &'static str,
        source: Option<&Weak<Peer>>,
    ) {
        let (record, is_relayed) = (extras.record(self.actor, None), extras.is_relayed);
        let address = || Address {
            is_relayed,
            ..self.address(message, source)
        };
        let is_same = |last: &Address| {
            last.message == message
                && last.is_relayed == is_relayed
                && last.source.as_ref().map(|it| it.0.as_ptr()) == source.map(Weak::as_ptr)
                && last.to.as_ref().is_some_and(|to| self.proxy.is(to))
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

    fn ask(
        &self,
        encoded: &Encoded,
        extras: &Extras,
        caller: Caller,
        waiting: Box<dyn Waiting>,
    ) -> Option<u64> {
        // A relay waits for the arrival of each message that it has passed on.
        if waiting.is_withdrawn() && !extras.is_relayed {
            return None;
        }
        let (peer, actor) = (&self.peer, self.actor);
        let deadline = match caller {
            Caller::Asks(at) | Caller::Relays(at) => at.map(|at| peer.host.micros(at)),
            _ => None,
        };
        let record = |request| extras.record(actor, Some((request, deadline)));
        let request = peer.request(record, &encoded.bytes, &encoded.handles, waiting)?;
        self.trace(Serial::Ask(request));
        if let Caller::Relays(_) = caller {
            // The driver checks relayed asks periodically for callers that have left. The first such ask wakes the
            // driver, so that it sets its timer.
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

    /// Carries out a command. It is not generic, so that it is compiled once.
    fn obey(&self, command: Command<'_>) {
        match command {
            Command::Cancel(request) => self.peer.cancel(request),
            Command::Release => self.peer.with(|it| it.release(self.actor)).unwrap_or(()),
            Command::Stop => self.order(Order::Stop),
            Command::Kill => self.order(Order::Kill),
            Command::ShutDown(limit) => self.order(Order::ShutDown(limit)),
            Command::Recall(Recall::All) => self.order(Order::Recall(None)),
            Command::Recall(Recall::AtLeave) => self.order(Order::RecallAtLeave),
            Command::Recall(Recall::WhenLate(seals)) => self.order(Order::RecallWhenLate(seals)),
            Command::Recall(Recall::Variant(message)) => {
                if let Some(tag) = self.tag(message) {
                    self.order(Order::Recall(Some(tag)));
                }
            }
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
            _ => {}
        }
    }
}

impl<P: Remote> Route<P> for RemoteActor {
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError> {
        self.peer.has_room(waker)
    }

    fn send(&self, envelope: Envelope<P>, caller: Caller) -> Routed<P> {
        let message = variant::<P>(&envelope).name();
        let source = matches!(caller, Caller::Relays(_))
            .then(take_source)
            .flatten();
        let encoded = match self.encode::<P>(&envelope) {
            Ok(encoded) => encoded,
            Err(error) => return Err((error, envelope)),
        };
        // The relay that gets the marks calls `send_kept`. The messages of a second relay must not get numbers.
        let extras = self.extras(false);
        match WaitingCaller::of::<P>(envelope) {
            Some(waiting) => return Ok(self.ask(&encoded, &extras, caller, Box::new(waiting))),
            None => self.tell(&encoded, &extras, message, source.as_ref()),
        }
        Ok(None)
    }

    fn send_kept(&self, envelope: Envelope<P>, caller: Caller) -> RoutedAndKept<P> {
        let encoded = match self.encode::<P>(&envelope) {
            Ok(encoded) => encoded,
            Err(error) => return Err((error, envelope)),
        };
        let extras = self.extras(true);
        let kept = if caller_waits::<P>(&envelope).is_some() {
            let ask = SharedAsk::<P>::new(envelope);
            self.ask(&encoded, &extras, caller, Box::new(ask.waiting()));
            Kept::Ask(ask)
        } else {
            self.tell(&encoded, &extras, variant::<P>(&envelope).name(), None);
            Kept::Tell(envelope)
        };
        Ok(Some((kept, encoded.bytes.len())))
    }

    fn command(&self, command: Command<'_>) {
        self.obey(command);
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

impl Waiting for WaitingCaller {
    fn answer(self: Box<Self>, peer: &Peer, answer: Answer<'_>) {
        settle(*self, peer, answer);
    }

    fn is_withdrawn(&self) -> bool {
        WaitingCaller::is_withdrawn(self)
    }
}
