//! Tells other nodes which of their lanes have new tells.
//!
//! A notice only saves its receiver a sweep, so none is repeated. Each has a serial number and the
//! sender's clock, by which `coverage.rs` finds out that one is missing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::node::Node;
use super::wire::{Notice, OfferedLane};
use crate::base::ids::{IdClock, MessageId, NodeId};
use crate::format::json::shard_of;
use crate::work::delivery::event::{NewTells, Posted};

/// The nodes that got no tell learn of a new clock after this time.
const FLUSH: Duration = Duration::from_millis(100);

/// A notice has at most so many lanes and bytes of tells, so that it stays below a cluster's limit on
/// messages.
const MAX_LANES: usize = 512;
const MAX_OFFERED: usize = 64 << 10;

/// The last notice to one member.
#[derive(Default)]
struct Sent {
    serial: u64,
    clock: IdClock,
}

#[derive(Default)]
struct Sender {
    peers: BTreeMap<NodeId, Sent>,
    clock: IdClock,
    claims: i64,
    /// A tell with a higher ID was committed after all of those claims.
    last_id_before: MessageId,
}

/// The task that sends notices.
pub(super) async fn send(node: Arc<Node>) {
    let (mut sender, mut flush_at) = (Sender::default(), None::<Instant>);
    let system = &node.engine.system;
    loop {
        let next = node.parts.delivery.next_posted();
        let posted = match flush_at {
            None => next.await,
            Some(at) => {
                let left = at.saturating_duration_since(system.now());
                system.timeout(left, next).await.unwrap_or_default()
            }
        };
        let flushes = flush_at.is_some_and(|at| at <= system.now());
        let has_laggards = sender.send(&node, posted, flushes);
        flush_at = flush_at.filter(|_| !flushes);
        if has_laggards {
            flush_at.get_or_insert(system.now() + FLUSH);
        }
    }
}

impl Sender {
    /// Sends each lane to its owner. If it `flushes`, the other hosts get the clock. Returns true if
    /// one of them still lacks it.
    fn send(&mut self, node: &Node, posted: Vec<Posted>, flushes: bool) -> bool {
        let directory = node.directory();
        if std::mem::replace(&mut self.claims, directory.claims) != directory.claims {
            // Tells since a peer's last notice may have gone to the former owner of a shard.
            let laggards = self
                .peers
                .values_mut()
                .filter(|sent| sent.clock < self.clock);
            laggards.for_each(|sent| sent.serial += 1);
            self.last_id_before = node.engine.ids.clock().highest_id();
        }
        let mut lanes = BTreeMap::<NodeId, BTreeMap<Arc<str>, Vec<_>>>::new();
        for Posted { tells, clock } in posted {
            self.clock = clock;
            for mut new in tells {
                let to = &new.lane.to;
                // A shard without an owner is swept by the node that claims it.
                if let Some((owner, epoch)) = directory.owner(&to.kind, shard_of(&to.key)) {
                    new.offer.take_if(|_| new.first <= self.last_id_before);
                    new.offer
                        .iter_mut()
                        .for_each(|offer| offer.claim = (owner.node, epoch));
                    let kinds = lanes.entry(owner.node).or_default();
                    kinds.entry(Arc::clone(&to.kind)).or_default().push(new);
                }
            }
        }
        self.peers
            .retain(|peer, _| directory.member(*peer).is_some());
        let mut has_laggards = false;
        let own = node.term().node;
        for member in &directory.members {
            let kinds = lanes.remove(&member.node).unwrap_or_default();
            if node.is(member) {
                // The shard has arrived since the commit.
                if !kinds.is_empty() {
                    node.parts.delivery.sweep_all();
                }
                continue;
            }
            let sent = self.peers.entry(member.node).or_default();
            let lags = sent.clock < self.clock && !member.kinds.is_empty();
            let mut notices = Vec::new();
            for (kind, lanes) in &kinds {
                notices.extend(lanes.chunks(MAX_LANES).map(|lanes| (&**kind, lanes)));
            }
            if notices.is_empty() && lags && flushes {
                notices.push(("", &[]));
            }
            has_laggards |= notices.is_empty() && lags;
            let (gateway, count) = (node.gateway(member), notices.len());
            for ((kind, lanes), number) in notices.into_iter().zip(1..) {
                // A notice's clock promises that all tells up to it were announced, so only the last notice gets
                // the new clock.
                if number == count {
                    sent.clock = self.clock;
                }
                sent.serial += 1;
                let notice = Notice {
                    node: own,
                    serial: sent.serial,
                    clock: sent.clock,
                    claims: self.claims,
                    lanes: lanes.iter().map(entry).collect(),
                    offers: offers(lanes),
                };
                if let Some(gateway) = &gateway {
                    let _ = gateway.look(kind.to_owned(), Some(notice));
                }
            }
        }
        has_laggards
    }
}

fn entry(NewTells { lane, first, .. }: &NewTells) -> (String, String, MessageId) {
    (lane.to.key.to_string(), lane.name.to_string(), *first)
}

/// Returns as many of the offers as fit into a notice.
fn offers(lanes: &[NewTells]) -> Vec<OfferedLane> {
    let (mut offers, mut bytes) = (Vec::new(), 0);
    for offer in lanes.iter().filter_map(|new| new.offer.as_ref()) {
        bytes += offer.bytes();
        if bytes > MAX_OFFERED {
            break;
        }
        let share =
            |(id, body): &(MessageId, Arc<[u8]>)| (*id, Bytes::from_owner(Arc::clone(body)));
        offers.push(OfferedLane {
            claim: offer.claim,
            after: offer.after,
            tells: offer.tells.iter().map(share).collect(),
        });
    }
    offers
}
