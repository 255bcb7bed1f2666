//! [`Link`]: the client's end of a session with one owner.

use std::collections::HashMap;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use crate::base::ids::NodeId;
use crate::watch::owner::publisher::Publisher;
use crate::watch::peers::{Exchanging, UNKNOWN_SESSION};
use crate::watch::protocol::{
    BATCH, Content, Exchange, HEARTBEAT, OVERHEAD, Query, Request, Update, Updates,
};
use crate::watch::round_robin::RoundRobin;

/// The values of an owner that has sent nothing for this time are in doubt.
const SILENCE: Duration = HEARTBEAT.saturating_mul(3);

enum Mode {
    Opening(Exchanging),
    Open {
        send: Option<Exchanging>,
        poll: Exchanging,
    },
}

pub(super) struct Link {
    session: ClientSession,
    mode: Mode,
    unsent: Unsent,
    /// The parts of a large reply that have arrived, by the ID of its feed.
    parts: HashMap<u64, Vec<u8>>,
    heard_at: Instant,
    /// The reason why the values from this owner may be out of date.
    pub(super) doubt: Option<Arc<str>>,
}

struct ClientSession {
    publisher: Arc<Publisher>,
    node: NodeId,
    number: u64,
}

impl ClientSession {
    fn exchange(&self, exchange: Exchange) -> Exchanging {
        let peers = &self.publisher.peers;
        if peers.term().node != self.node {
            return peers.exchange(self.node, self.number, exchange);
        }
        let (answer, answered) = oneshot::async_channel();
        let answer = Box::new(|updates| drop(answer.send(updates)));
        self.publisher.exchange(self.number, exchange, answer);
        Box::pin(async { answered.await.map_err(|_| UNKNOWN_SESSION.to_owned()) })
    }
}

/// A serial and a query.
type Read = (u64, Arc<Query>);

/// The latest request of each feed: a read, or None to cancel.
type Unsent = RoundRobin<Option<Read>>;

impl Link {
    pub(super) fn open(publisher: Arc<Publisher>, node: NodeId, now: Instant) -> Link {
        let number = publisher.engine.system.random();
        let session = ClientSession {
            publisher,
            node,
            number,
        };
        Link {
            mode: Mode::Opening(session.exchange(Exchange::Open { node })),
            session,
            unsent: Unsent::default(),
            parts: HashMap::new(),
            heard_at: now,
            doubt: None,
        }
    }

    pub(super) fn read(&mut self, id: u64, serial: u64, query: Arc<Query>) {
        self.unsent.insert(id, Some((serial, query)));
    }

    pub(super) fn cancel(&mut self, id: u64) {
        self.unsent.insert(id, None);
    }

    /// Sends requests, and returns the updates that have arrived. At a tick it also checks the owner.
    ///
    /// # Errors
    /// The reason why the session has ended.
    pub(super) fn poll(
        &mut self,
        is_tick: bool,
        now: Instant,
        cx: &mut Context<'_>,
    ) -> Result<Vec<Update>, String> {
        if is_tick {
            self.session.publisher.peers.check(self.session.node)?;
            if now >= self.heard_at + SILENCE {
                self.doubt
                    .get_or_insert_with(|| "the node of its key does not answer".into());
            }
        }
        let Some(Updates { mut updates, doubt }) = self.advance(cx)? else {
            return Ok(Vec::new());
        };
        // The next exchange is sent by its first poll.
        cx.waker().wake_by_ref();
        (self.heard_at, self.doubt) = (now, doubt.map(Arc::from));
        updates.retain_mut(|update| join_parts(&mut self.parts, update));
        Ok(updates)
    }

    fn advance(&mut self, cx: &mut Context<'_>) -> Result<Option<Updates>, String> {
        let Link {
            session, unsent, ..
        } = self;
        match &mut self.mode {
            Mode::Opening(open) => {
                if open.as_mut().poll(cx)?.is_pending() {
                    return Ok(None);
                }
                self.mode = Mode::Open {
                    send: None,
                    poll: session.exchange(Exchange::Poll),
                };
                Ok(Some(Updates::default()))
            }
            Mode::Open { send, poll } => {
                while send.is_some() || !unsent.is_empty() {
                    let next = || session.exchange(Exchange::Send(next_batch(unsent)));
                    if send
                        .get_or_insert_with(next)
                        .as_mut()
                        .poll(cx)?
                        .is_pending()
                    {
                        break;
                    }
                    *send = None;
                }
                let Poll::Ready(updates) = poll.as_mut().poll(cx)? else {
                    return Ok(None);
                };
                *poll = session.exchange(Exchange::Poll);
                Ok(Some(updates))
            }
        }
    }
}

fn next_batch(unsent: &mut Unsent) -> Vec<Request> {
    let (mut requests, mut bytes) = (Vec::new(), 0);
    while bytes < BATCH
        && let Some((id, read)) = unsent.pop()
    {
        bytes += OVERHEAD + read.as_ref().map_or(0, |(_, query)| query.bytes());
        requests.push(
            read.map_or(Request::Cancel { id }, |(serial, query)| Request::Read {
                id,
                serial,
                kind: query.to.kind.to_string(),
                key: query.to.key.to_string(),
                body: query.body.clone(),
            }),
        );
    }
    requests
}

/// Returns true if the update is whole now.
fn join_parts(parts: &mut HashMap<u64, Vec<u8>>, Update { id, content, .. }: &mut Update) -> bool {
    if let Content::Part(part) = content {
        parts.entry(*id).or_default().extend_from_slice(part);
        return false;
    }
    if let (Some(first), Content::Reply(last)) = (parts.remove(id), content) {
        *last = [&first[..], last].concat().into();
    }
    true
}
