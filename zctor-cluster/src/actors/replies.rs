//! Delivers the messages of another node, and sends the replies.
//!
//! An ask has no task. The waker of its reply channel encodes the reply on the thread that answers,
//! so the reply keeps its place among all that the actor sends.

use std::pin::Pin;
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::time::{Duration, Instant};

use zctor::extend::guard::{catch, dispose, lock};
use zctor::extend::remote::{ExitReport, Inlet};
use zctor::extend::remote::{Marks, Progress, Recall};
use zctor::extend::{Outcome, PendingReply, RouteError, TypedPort, Unanswered, no_caller};
use zctor_codec::{PortSource, Remote, ReplyCodec, tags};

use crate::actors::handles::{decode, encode};
use crate::actors::losses::UNREADABLE;
use crate::actors::losses::set_source;
use crate::actors::no_reply;
use crate::actors::peer::Backlog;
use crate::actors::record::{MAX_ENTRIES, Record};
use crate::actors::tables::{Arrival, Offer, OpenAsk, Peer, Target};

impl<P: Remote> Target for Inlet<P> {
    fn deliver(
        &self,
        arrival: Arrival<'_>,
        body: &[u8],
        offers: Vec<Offer>,
    ) -> Result<bool, Unanswered> {
        let mut ports = Ports(arrival, None);
        let mut envelope = decode(offers, || P::decode(body, &mut ports))
            .map_err(|error| arrival.unreadable(&error))?;
        if let Err(why) = ports.begin() {
            dispose(envelope);
            return Err(why);
        }
        if arrival.is_relayed {
            self.number(&mut envelope);
        }
        let deadline = arrival.ask.and_then(|(_, deadline)| deadline);
        let _source = arrival.actor.is_proxy().then(|| set_source(arrival.peer));
        // The key of a message with `#[latest]` is users' code.
        match catch(|| Inlet::deliver(self, envelope, deadline)) {
            // A refused ask is answered through its port.
            delivered if arrival.ask.is_some() => Ok(matches!(delivered, Ok(Ok(())))),
            delivered => delivered
                .map_err(|panic| arrival.unreadable(&panic))?
                .map(|()| true),
        }
    }

    fn status(&self) -> usize {
        Inlet::status(self)
    }

    fn waiting_capacity(&self) -> Option<usize> {
        Inlet::waiting_capacity(self)
    }

    fn credit(&self) -> Pin<Box<dyn Future<Output = usize> + Send>> {
        Box::pin(Inlet::credit(self))
    }

    fn host(&self, reader: Waker) -> bool {
        Inlet::host(self, reader)
    }

    fn count_arrival(&self, is_accepted: bool) {
        Inlet::count_arrival(self, is_accepted);
    }

    fn progress(&self, is_last: bool) -> Option<(Progress, Marks)> {
        Inlet::progress(self, is_last)
    }

    fn recall(&self, recall: Recall<'_>) {
        let Recall::Variant(tag) = recall else {
            return Inlet::recall(self, recall);
        };
        if let Some(message) = message_of::<P>(tag) {
            Inlet::recall(self, Recall::Variant(message));
        }
    }

    fn shut_down(&self, limit: Option<Duration>) {
        Inlet::shut_down(self, limit);
    }

    fn stop(&self) {
        Inlet::stop(self);
    }

    fn kill(&self) {
        Inlet::kill(self);
    }

    fn batch(&self, tag: &str, plan: Option<(usize, Duration)>) {
        if let Some(message) = message_of::<P>(tag) {
            Inlet::batch(self, message, plan);
        }
    }
}

/// Returns the name of the variant with this tag.
fn message_of<P: Remote>(tag: &str) -> Option<&'static str> {
    Some(tags::<P>().iter().find(|(_, it)| *it == tag)?.0)
}

impl Arrival<'_> {
    fn unreadable(&self, error: &str) -> Unanswered {
        let node = &self.peer.host.name;
        let text = format!("the node `{node}` {UNREADABLE}: {error}");
        Unanswered::Route(RouteError::MessageEncoding(text))
    }
}

/// Makes the port of a message, and keeps the other end.
struct Ports<'a>(Arrival<'a>, Option<Arc<dyn OpenAsk>>);

impl PortSource for Ports<'_> {
    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T {
        let Some((request, _)) = self.0.ask else {
            return no_caller();
        };
        let (port, reply) = PendingReply::open(self.0.actor.clone());
        self.1 = Some(Arc::new(Replier {
            peer: Arc::clone(self.0.peer),
            request,
            reply: Mutex::new(Some(reply)),
            codec,
        }));
        T::new(port)
    }
}

impl Ports<'_> {
    /// Enters an ask into the table of its session.
    fn begin(self) -> Result<(), Unanswered> {
        let Ports(arrival, ask) = self;
        let Some((request, deadline)) = arrival.ask else {
            return Ok(());
        };
        let ask = ask.ok_or_else(|| arrival.unreadable("it has no reply there"))?;
        let actor = arrival.actor.id().get();
        let entered = arrival.peer.with(|tables| {
            let is_free = tables.asks.len() < MAX_ENTRIES && !tables.asks.contains_key(&request);
            is_free.then(|| tables.asks.insert(request, (actor, Arc::clone(&ask))))
        });
        entered.flatten().ok_or(Unanswered::Full)?;
        ask.begin(deadline);
        Ok(())
    }
}

struct Replier<T, E> {
    peer: Arc<Peer>,
    request: u64,
    /// None when the ask is over, and while it is polled.
    reply: Mutex<Option<PendingReply<T, E>>>,
    codec: ReplyCodec<T, E>,
}

impl<T: Send + 'static, E: Send + 'static> OpenAsk for Replier<T, E> {
    fn begin(self: Arc<Self>, deadline: Option<Instant>) {
        self.wake_by_ref();
        let Some(deadline) = deadline else { return };
        let expiry = Waker::from(Arc::new(Expiry(Arc::downgrade(&self.peer), self.request)));
        // Not under the lock: a system that has ended fires a timer at once.
        let Some(mut reply) = lock(&self.reply).take() else {
            return;
        };
        let in_time = reply.wake_at(deadline, &expiry);
        *lock(&self.reply) = Some(reply);
        if !in_time || self.peer.host.system.now() >= deadline {
            self.withdraw();
            expiry.wake();
        }
    }

    fn withdraw(&self) {
        let reply = lock(&self.reply).take();
        dispose(reply);
    }
}

impl<T: Send + 'static, E: Send + 'static> Wake for Replier<T, E> {
    // A concurrent wake would be lost while this call has taken `reply` out of its mutex. But none can come: a poll
    // that stays pending runs on the thread that is to send the reply, or the reason of a crash.
    fn wake(self: Arc<Self>) {
        let Some(mut reply) = lock(&self.reply).take() else {
            return;
        };
        let waker = Waker::from(Arc::clone(&self));
        if let Poll::Ready(outcome) = reply.poll(&mut Context::from_waker(&waker)) {
            return self.send(outcome);
        }
        if let Some(limit) = reply.crash_limit() {
            let late = Arc::new(NoReason(Arc::downgrade(&self.peer), self.request));
            if !reply.wake_at(self.peer.host.system.now() + limit, &Waker::from(late)) {
                return self.send(Err(Unanswered::Crashed(None)));
            }
        }
        *lock(&self.reply) = Some(reply);
    }
}

impl<T, E> Replier<T, E> {
    fn send(&self, outcome: Outcome<T, E>) {
        let (peer, request) = (&self.peer, self.request);
        let encoded = outcome.and_then(|reply| {
            let encoded = match peer.has_backlog(Backlog::DropReplies) {
                true => Err("was dropped, as too many bytes wait to be sent".to_owned()),
                false => encode(&peer.host, peer.message_limit(), |out| {
                    (self.codec.encode)(reply.as_ref(), out)
                }),
            };
            dispose(reply);
            encoded.map_err(|error| {
                let text = format!("the reply of the node `{}` {error}", peer.host.name);
                Unanswered::Route(RouteError::Encoding(text))
            })
        });
        peer.with(|tables| {
            let ask = tables.asks.remove(&request)?;
            match &encoded {
                Ok(reply) => tables.lend(&reply.handles, |outbox| {
                    outbox.push(&Record::Reply { request }, &reply.bytes)
                }),
                Err(why) => no_reply::push(&mut tables.outbox, request, why.clone()),
            }
            Some(ask)
        });
    }
}

/// The waker of a deadline. The caller has its own timer, and is not told.
struct Expiry(Weak<Peer>, u64);

impl Wake for Expiry {
    fn wake(self: Arc<Self>) {
        if let Some(peer) = self.0.upgrade() {
            peer.withdraw(self.1);
        }
    }
}

/// The waker that ends the wait for the reason of a crash.
struct NoReason(Weak<Peer>, u64);

impl Wake for NoReason {
    fn wake(self: Arc<Self>) {
        if let Some(peer) = self.0.upgrade() {
            peer.fail_ask(self.1, Unanswered::Crashed(None));
        }
    }
}

impl Peer {
    /// Answers the asks of an abandoned actor, whose ports stay on the thread that it blocks.
    pub(super) fn fail_asks_of(&self, actor: u64, end: &ExitReport) {
        let requests = self.with(|tables| {
            let asks = tables.asks.iter().filter(|(_, (to, _))| *to == actor);
            Vec::from_iter(asks.map(|(request, _)| *request))
        });
        for request in requests.unwrap_or_default() {
            self.fail_ask(request, Unanswered::Stopped(Some(end.clone())));
        }
    }

    fn fail_ask(&self, request: u64, why: Unanswered) {
        let ask = self.with(|tables| {
            let (_, ask) = tables.asks.remove(&request)?;
            no_reply::push(&mut tables.outbox, request, why);
            Some(ask)
        });
        if let Some(ask) = ask.flatten() {
            ask.withdraw();
        }
    }

    /// Withdraws an ask of the other node.
    pub(super) fn withdraw(&self, request: u64) {
        if let Some((_, ask)) = self.with(|tables| tables.asks.remove(&request)).flatten() {
            ask.withdraw();
        }
    }
}
