//! The actor through which other nodes reach the keys of this one.
//!
//! It never waits, so requests enter the mailbox of their key in the order in which they arrived.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use bytes::Bytes;
use zctor::extend::guard::lock;
use zctor::{Reply, handlers};
use zctor_cluster::ClusterEvent;

use super::node::Node;
use super::status::Comparison;
use super::wire::{Answer, Gateway, GatewayActor, Listing, Notice, Request, Standing};
use crate::backend::records::{Address, Lane};
use crate::base::ids::{Claim, NodeId};
use crate::engine::call::route::{Attempt, CallId, Doubt, Miss, Replier};
use crate::engine::tenure::MOVING;
use crate::format::json::shard_of;
use crate::ops::admin::repair;
use crate::ops::admin::repair::order::{Repair, Repaired};
use crate::watch::owner::publisher::Publisher;
use crate::watch::protocol::{Exchange, Updates};
use crate::work::delivery::event::{Event, NewTells};
use crate::work::delivery::offers::Offer;

const MAX_PROBLEMS: usize = 32;

pub(super) struct GatewayState(pub(super) Arc<Node>, pub(super) Arc<Publisher>);

#[handlers]
impl GatewayActor for GatewayState {
    fn call(&mut self, request: Request, reply: Reply<Answer>) {
        let Node {
            engine, contact, ..
        } = &*self.0;
        let owned = engine.owned.of(&request.kind);
        let tenure = owned.tenure(shard_of(&request.key));
        let tenure = tenure.filter(|it| it.claim() == (request.node, request.epoch));
        let (Some(tenure), Some(inbox)) = (tenure, self.0.inbox(&request.kind)) else {
            return reply.send(Answer::Passing(MOVING.to_owned()));
        };
        // Callers that time out make room on their own node, but their messages stay queued here.
        let bytes = request.body.len();
        if let Err(load) = self.0.counts.received.admit(bytes) {
            let name = &contact.name;
            return reply.send(Answer::Passing(format!(
                "{load} on the node `{name}`, which is the limit"
            )));
        }
        self.0.counts.received.add(bytes);
        let id = match request.is_id_automatic {
            true => CallId::Automatic,
            false => CallId::Given,
        };
        let attempt = Attempt {
            tenure: Arc::clone(tenure),
            id: request.id.map(|text| id(text.into())),
            doubt: request.doubt.map(|age| Doubt {
                age: Duration::from_millis(age),
                at: engine.system.now(),
            }),
            body: request.body[..].into(),
            caller: Some(Box::new(Forwarded {
                node: Arc::clone(&self.0),
                bytes,
                is_tell: request.is_tell,
                reply: Some(reply),
                held: Bytes::new(),
            })),
        };
        inbox.attempt(&request.key, attempt, Some(&contact.name));
    }

    fn look(&mut self, kind: String, notice: Option<Notice>) {
        let node = &self.0;
        let delivery = &node.parts.delivery;
        let Some(notice) = notice else {
            return delivery.notify(&kind, Event::Sweep);
        };
        if lock(&node.coverage).receive(&notice, &node.directory()) {
            delivery.sweep_all();
        }
        let kind = Arc::<str>::from(kind);
        let mut offers = notice.offers.into_iter().peekable();
        let tells = notice.lanes.into_iter().map(|(key, sender, first)| {
            let offer = offers.next_if(|it| it.tells.first().is_some_and(|(id, _)| *id == first));
            let offer = offer.map(|lane| Offer {
                claim: lane.claim,
                after: lane.after,
                tells: Vec::from_iter(lane.tells.iter().map(|(id, body)| (*id, body[..].into()))),
            });
            let lane = Lane::of_tells(Address::new(Arc::clone(&kind), key), sender.into());
            NewTells { lane, first, offer }
        });
        delivery.notify(&kind, Event::of_tells(tells.collect()));
    }

    fn review(&mut self) {
        self.0.review.notify_one();
    }

    fn standing(&mut self, asker: NodeId) -> Option<Standing> {
        let lists_asker = self.0.directory().member(asker).is_some();
        if !lists_asker {
            self.0.review.notify_one();
        }
        let status = lock(&self.0.status);
        let is_serving = matches!(status.comparison, Comparison::Passed { .. })
            && !status.term.has_ended()
            && !self.0.has_left.load(Relaxed);
        is_serving.then(|| Standing {
            process: self.0.contact.process,
            node: status.term.node,
            number: status.term.number(),
            lists_asker,
            rank: status.rank(),
            place: self.0.place.clone(),
        })
    }

    fn directory(&mut self) -> Listing {
        Listing::from(&*self.0.directory())
    }

    fn watch(&mut self, session: u64, exchange: Exchange, reply: Reply<Option<Updates>>) {
        let mut reply = WatchReply(Some(reply));
        self.1.exchange(
            session,
            exchange,
            Box::new(move |updates| reply.send(Some(updates))),
        );
    }

    fn repair(
        &mut self,
        kind: String,
        key: String,
        claim: Claim,
        repair: Repair,
        reply: Reply<Result<Repaired, String>>,
    ) {
        let (engine, owned) = (&self.0.engine, self.0.engine.owned.of(&kind));
        let Some(tenure) = owned
            .tenure(shard_of(&key))
            .filter(|it| it.claim() == claim)
        else {
            return reply.send(Err(MOVING.to_owned()));
        };
        let key = Address::new(kind, key);
        let repaired = repair::start(&self.0.parts, Arc::clone(tenure), key, repair);
        engine
            .system
            .spawn(async { reply.send(repaired.await.map_err(|error| error.to_string())) });
    }

    fn noticed(&mut self, event: ClusterEvent) {
        let problems = &mut *lock(&self.0.problems);
        match event {
            ClusterEvent::Problem { text, .. } => problems.push_back(text),
            ClusterEvent::Joined { node, .. } => {
                let mark = format!("`{}`", node.name());
                problems.retain(|text| !text.contains(&mark));
            }
            _ => {}
        }
        problems.drain(..problems.len().saturating_sub(MAX_PROBLEMS));
    }
}

/// Replies None if it is dropped, because the inspector would report a missing reply.
struct WatchReply(Option<Reply<Option<Updates>>>);

impl WatchReply {
    fn send(&mut self, updates: Option<Updates>) {
        if let Some(reply) = self.0.take() {
            reply.send(updates);
        }
    }
}

impl Drop for WatchReply {
    fn drop(&mut self) {
        self.send(None);
    }
}

/// The caller on another node.
struct Forwarded {
    node: Arc<Node>,
    bytes: usize,
    is_tell: bool,
    reply: Option<Reply<Answer>>,
    held: Bytes,
}

impl Replier for Forwarded {
    fn is_withdrawn(&self) -> bool {
        !self.reply.as_ref().is_some_and(Reply::is_awaited)
    }

    fn is_tell(&self) -> bool {
        self.is_tell
    }

    fn hold(&mut self, reply: &[u8]) -> Result<(), String> {
        self.held = Bytes::copy_from_slice(reply);
        Ok(())
    }

    fn settle(mut self: Box<Self>, result: Result<(), Miss>) {
        let held = std::mem::take(&mut self.held);
        if let Some(reply) = self.reply.take() {
            reply.send(result.map_or_else(Answer::of, |()| Answer::Reply(held)));
        }
    }
}

impl Drop for Forwarded {
    fn drop(&mut self) {
        self.node.counts.received.remove(self.bytes);
        if let Some(reply) = self.reply.take() {
            reply.send(Answer::of(Miss::dropped()));
        }
    }
}
