//! Tells other nodes which of their lanes have new tells, and finds out when such a notice is missing.
//!
//! A notice only saves a sweep, so none is repeated. Each has a serial number and the sender's clock,
//! which rises with each commit that stores a tell. The receiver sweeps if a number is missing, if the
//! sender has gone by other owners, or if the roster shows a clock that no notice has reached.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::directory::Directory;
use super::node::Node;
use super::wire::Notice;
use crate::backend::roster::Member;
use crate::engine::shared::Posted;
use crate::json::shard_of;

/// The nodes that got no tell learn of a new clock after this time.
const FLUSH: Duration = Duration::from_millis(100);

/// The time for which a notice may be behind the roster.
const PATIENCE: Duration = Duration::from_millis(250);

/// While other nodes store tells, notices replace a sweep for at most this time. A node that comes and
/// goes between two reads of the roster can leave no trace in it.
const TRUST: Duration = Duration::from_secs(300);

/// A notice has at most so many lanes, so that it stays below a cluster's limit on messages.
const MAX_LANES: usize = 512;

/// What one process was last told.
#[derive(Default)]
struct Sent {
    serial: u64,
    clock: i64,
}

#[derive(Default)]
struct Sender {
    peers: BTreeMap<i64, Sent>,
    clock: i64,
    claims: i64,
}

/// The task that sends notices.
pub(super) async fn send(node: Arc<Node>) {
    let (mut sender, mut flush_at) = (Sender::default(), None::<Instant>);
    let system = &node.engine.system;
    loop {
        let next = poll_fn(|cx| node.engine.posted.poll_all(cx));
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
        }
        let mut lanes = BTreeMap::<i64, BTreeMap<Arc<str>, Vec<_>>>::new();
        for Posted { tells, clock } in posted {
            self.clock = clock;
            for (lane, id) in tells {
                // A shard without an owner is swept by the node that claims it.
                if let Some((owner, _)) = directory.owner(&lane.to.kind, shard_of(&lane.to.key)) {
                    let kinds = lanes.entry(owner.node).or_default();
                    let entry = (lane.to.key.to_string(), lane.name.to_string(), id);
                    kinds.entry(lane.to.kind).or_default().push(entry);
                }
            }
        }
        self.peers
            .retain(|peer, _| directory.member(*peer).is_some());
        let (mut has_laggards, own) = (false, node.term().node);
        for member in &directory.members {
            let kinds = lanes.remove(&member.node).unwrap_or_default();
            if node.is(member) {
                // The shard has arrived since the commit.
                kinds
                    .keys()
                    .for_each(|_| node.engine.dispatchers.sweep_all());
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
                // Only the last one vouches for all tells up to the clock.
                if number == count {
                    sent.clock = self.clock;
                }
                sent.serial += 1;
                let notice = Notice {
                    node: own,
                    serial: sent.serial,
                    clock: sent.clock,
                    claims: self.claims,
                    lanes: lanes.to_vec(),
                };
                if let Some(gateway) = &gateway {
                    let _ = gateway.look(kind.to_owned(), Some(notice));
                }
            }
        }
        has_laggards
    }
}

/// What is known of one other member's tells.
#[derive(Default)]
struct Peer {
    /// The number of its last notice, unless it has sent none.
    serial: Option<u64>,
    /// All of its tells up to this clock were announced or swept.
    covered: i64,
    /// A higher clock that the roster has shown, and the time of that.
    awaited: Option<(i64, Instant)>,
}

/// The receiving side. Its methods return true if the node must sweep.
#[derive(Default)]
pub(super) struct Coverage {
    peers: BTreeMap<i64, Peer>,
    /// The highest clock in the last roster, including the revoked nodes.
    highest: i64,
    trusted_since: Option<Instant>,
}

impl Coverage {
    pub(super) fn receive(&mut self, notice: &Notice, directory: &Directory) -> bool {
        let peer = self.peers.entry(notice.node).or_default();
        let expected = peer.serial.replace(notice.serial).unwrap_or(0) + 1;
        peer.covered = peer.covered.max(notice.clock);
        notice.serial != expected || notice.claims != directory.claims
    }

    /// Compares the notices with the `others` in the roster.
    pub(super) fn observe(
        &mut self,
        others: &[&Member],
        own: i64,
        highest: i64,
        now: Instant,
    ) -> bool {
        let before = self.peers.len();
        self.peers
            .retain(|node, _| others.iter().any(|member| member.node == *node));
        let mut must_sweep = self.peers.len() < before;
        let has_risen = std::mem::replace(&mut self.highest, highest) != highest;
        let is_explained = own == highest || others.iter().any(|member| member.clock == highest);
        let is_older = |time, limit| now.saturating_duration_since(time) >= limit;
        must_sweep |= has_risen && !is_explained;
        must_sweep |= has_risen && is_older(*self.trusted_since.get_or_insert(now), TRUST);
        for member in others {
            let peer = self.peers.entry(member.node).or_default();
            peer.awaited = peer.awaited.filter(|(clock, _)| *clock > peer.covered);
            if member.clock > peer.covered {
                let (_, since) = *peer.awaited.get_or_insert((member.clock, now));
                // A node of an earlier release, or one without a link, sends no notice.
                must_sweep |= peer.serial.is_none() || is_older(since, PATIENCE);
            }
        }
        if must_sweep {
            self.trusted_since = Some(now);
            for member in others {
                let peer = self.peers.entry(member.node).or_default();
                peer.covered = peer.covered.max(member.clock);
            }
        }
        must_sweep
    }
}
