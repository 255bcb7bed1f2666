//! [`Node`]: the state that the tasks of one node share.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use zctor::extend::guard::lock;

use super::coverage::Coverage;
use super::directory::Directory;
use super::load::CallLoad;
use super::moves::Moves;
use super::status::{Comparison, Status};
use super::trust::Trust;
use super::wire::GatewayHandle;
use crate::backend::roster::{Contact, Member};
use crate::base::ids::{Epoch, NodeId, ProcessId};
use crate::engine::call::route::Inbox;
use crate::engine::shared::Engine;
use crate::engine::tenure::{MOVING, Term};
use crate::ops::parts::Parts;
use crate::work::poison::calls::Quarantine;

/// The longest that the start of a kind waits for its shards. Later, each call waits for its own.
const START: Duration = Duration::from_secs(1);

pub(super) struct Node {
    pub(super) engine: Arc<Engine>,
    pub(super) parts: Arc<Parts>,
    pub(super) contact: Contact,
    /// None if this node has no key.
    pub(super) trust: Option<Arc<Trust>>,
    /// The names of the store's database and schema.
    pub(super) place: String,
    pub(super) status: Mutex<Status>,
    /// Set when the node has left the roster in its shutdown.
    pub(super) has_left: AtomicBool,
    /// The kinds whose actors run here.
    pub(super) hosted: Mutex<BTreeMap<Arc<str>, Arc<dyn Inbox>>>,
    /// The version of each hosted kind's state.
    pub(super) versions: Mutex<BTreeMap<Arc<str>, u32>>,
    /// The kinds for which this node has handles.
    pub(super) called: Mutex<BTreeSet<Arc<str>>>,
    pub(super) directory: Mutex<Arc<Directory>>,
    /// The gateways that can be reached, by their processes.
    pub(super) gateways: Mutex<BTreeMap<ProcessId, GatewayHandle>>,
    /// Wakes the calls that wait, when a shard has moved or a link has changed.
    pub(super) changed: Notify,
    /// Wakes the shard manager before its next tick.
    pub(super) review: Notify,
    /// Wakes the lookout before its next round, and after each read of the roster.
    pub(super) compare: Notify,
    pub(super) roster_read: Notify,
    /// The latest problems of the cluster, which say why a link is missing.
    pub(super) problems: Mutex<VecDeque<String>>,
    /// The members that the cluster refuses for their release, each with the reason and the remedy.
    pub(super) refusals: Mutex<BTreeMap<ProcessId, String>>,
    pub(super) moves: Mutex<Moves>,
    pub(super) coverage: Mutex<Coverage>,
    pub(super) quarantine: Quarantine,
    pub(super) counts: NodeCounts,
}

#[derive(Default)]
pub(super) struct NodeCounts {
    pub(super) gained: AtomicU64,
    pub(super) takeovers: AtomicU64,
    pub(super) rejoins: AtomicU64,
    pub(super) forwarded: AtomicU64,
    /// The calls from this node that have no outcome yet.
    pub(super) open: CallLoad,
    /// The calls from other nodes that this node holds, even if their callers have gone.
    pub(super) received: CallLoad,
}

impl Node {
    pub(super) fn new(
        parts: Arc<Parts>,
        contact: Contact,
        trust: Option<Arc<Trust>>,
        place: String,
        status: Status,
    ) -> Node {
        Node {
            engine: Arc::clone(&parts.engine),
            parts,
            contact,
            trust,
            place,
            status: Mutex::new(status),
            has_left: AtomicBool::new(false),
            hosted: Mutex::default(),
            versions: Mutex::default(),
            called: Mutex::default(),
            directory: Mutex::default(),
            gateways: Mutex::default(),
            changed: Notify::new(),
            review: Notify::new(),
            compare: Notify::new(),
            roster_read: Notify::new(),
            problems: Mutex::default(),
            refusals: Mutex::default(),
            moves: Mutex::default(),
            coverage: Mutex::default(),
            quarantine: Quarantine::default(),
            counts: NodeCounts::default(),
        }
    }

    pub(super) fn directory(&self) -> Arc<Directory> {
        Arc::clone(&lock(&self.directory))
    }

    pub(super) fn term(&self) -> Arc<Term> {
        Arc::clone(&lock(&self.status).term)
    }

    /// Has the lookout compare this node's database with the others' again.
    pub(super) fn begin_comparison(&self) {
        let mut status = lock(&self.status);
        status.comparison = Comparison::Pending;
        status.comparisons += 1;
        drop(status);
        self.compare.notify_one();
    }

    pub(super) fn inbox(&self, kind: &str) -> Option<Arc<dyn Inbox>> {
        lock(&self.hosted).get(kind).cloned()
    }

    pub(super) fn is(&self, member: &Member) -> bool {
        member.contact.process == self.contact.process
    }

    pub(super) fn gateway(&self, member: &Member) -> Option<GatewayHandle> {
        lock(&self.gateways).get(&member.contact.process).cloned()
    }

    /// Returns the other node that has a shard, the epoch of its claim, and its gateway.
    ///
    /// # Errors
    /// The reason why a message to a key of that shard cannot be forwarded now.
    pub(super) fn route<'a>(
        &self,
        directory: &'a Directory,
        kind: &str,
        shard: u8,
    ) -> Result<(&'a Member, Epoch, GatewayHandle), String> {
        if let Some(refusal) = lock(&self.status).refusal() {
            return Err(refusal);
        }
        let owner = directory.owner(kind, shard);
        let Some((owner, epoch)) = owner.filter(|(owner, _)| !self.is(owner)) else {
            return Err(match self.engine.meters.error() {
                Some(error) => error.to_string(),
                None if self.engine.system.is_shutting_down() => {
                    "this node is shutting down, and no other has taken its key".to_owned()
                }
                None if directory.hosts(kind).next().is_none() => {
                    format!("no node has started the actors of `{kind}`")
                }
                None => MOVING.to_owned(),
            });
        };
        Ok((owner, epoch, self.gateway_of_owner(owner)?))
    }

    pub(super) fn gateway_of_owner(&self, owner: &Member) -> Result<GatewayHandle, String> {
        self.gateway(owner)
            .ok_or_else(|| format!("its key is on {}", self.unreached(owner)))
    }

    /// Waits until a node's fence is revoked. Its link may outlast that, if only its way to the
    /// database is cut.
    pub(super) async fn replaced(&self, owner: NodeId) {
        until(&self.changed, || self.directory().member(owner).is_none()).await;
    }

    /// Says why this node cannot use the database.
    pub(super) fn outage_cause(&self) -> String {
        let error = self.engine.meters.error();
        error.map_or_else(|| "it gets no answer".to_owned(), |error| error.to_string())
    }

    pub(super) fn reaches(&self, member: &Member) -> bool {
        self.is(member) || lock(&self.gateways).contains_key(&member.contact.process)
    }

    /// Waits until each shard of a kind has an owner that this node reaches or refuses, but at most for `START`.
    pub(super) async fn until_reachable(&self, kind: &str) {
        let reachable = until(&self.changed, || {
            let directory = self.directory();
            let owner = |shard| directory.owner(kind, shard);
            let is_settled = |owner| self.reaches(owner) || self.refusal_of(owner).is_some();
            (0..=u8::MAX).all(|shard| owner(shard).is_some_and(|it| is_settled(it.0)))
        });
        let _ = self.engine.system.timeout(START, reachable).await;
    }
}

/// Waits for a condition. It listens before each check, so that it misses no change.
pub(super) async fn until(changes: &Notify, is_met: impl Fn() -> bool) {
    loop {
        let changed = changes.notified();
        if is_met() {
            return;
        }
        changed.await;
    }
}
