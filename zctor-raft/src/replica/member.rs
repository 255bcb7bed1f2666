//! [`Member`]: the state that the tasks of a replica share.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Instant;

use openraft::rt::WatchReceiver;
use tokio::sync::{Mutex as AsyncMutex, Notify, OnceCell, Semaphore};
use zctor::System;
use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};

use super::heartbeats::Throttle;
use super::progress::Progress;
use super::state::{State, Stopper};
use super::status::Metrics;
use super::versions::Versions;
use super::{Config, ReplicaError, Role, Status};
use crate::machine::Gate;
use crate::network::wire::Group;
use crate::network::{Controls, Peers};
use crate::runtime::Scope;
use crate::storage::{SnapshotWriter, Store};
use crate::types::Types;

pub(super) type Raft = openraft::Raft<Types, State>;

pub(super) struct Member {
    pub(super) name: String,
    /// The name of the actor's enum.
    pub(super) protocol: &'static str,
    pub(super) config: Config,
    pub(super) scope: Scope,
    pub(super) peers: Peers,
    pub(super) store: Store,
    pub(super) state: State,
    pub(super) gate: Gate,
    pub(super) stopper: Stopper,
    /// The checksum of the backup in `config`.
    pub(super) backup: Option<u32>,
    /// The digest of the initial state, if this replica may found a group with it.
    pub(super) initial: OnceLock<u64>,
    /// The founders of a group that this replica has seen while its storage was empty: see `group.rs`.
    pub(super) witnessed: OnceLock<super::group::Founders>,
    /// Set after the first check for foreign data. Clients are refused until then.
    pub(super) is_checked: AtomicBool,
    /// The bytes left for requests that wait for openraft: of clients, and of members.
    pub(super) client_budget: Semaphore,
    pub(super) member_budget: Semaphore,
    pub(super) heartbeats: Mutex<Throttle>,
    pub(super) controls: Arc<Controls>,
    pub(super) versions: Mutex<Versions>,
    /// Set when the group is on the disk.
    pub(super) group: OnceCell<Group>,
    /// Signals that `group` is set.
    pub(super) adopted: Notify,
    /// Set after `group`.
    pub(super) raft: OnceLock<Raft>,
    /// The time of the last heartbeat of a leader.
    pub(super) heard_at: Mutex<Option<Instant>>,
    pub(super) progress: Mutex<Progress>,
    /// True while this replica leads although it is unfit, since no other voter could.
    pub(super) has_no_heir: AtomicBool,
    /// True while damaged data cannot be replaced by a snapshot.
    pub(super) is_unrepaired: AtomicBool,
    /// True if other members have reported a removal that is not in this log.
    pub(super) is_removed: AtomicBool,
    /// Held by the leader during a change of the members.
    pub(super) changing: AsyncMutex<()>,
    /// Held while a snapshot is taken.
    pub(super) snapshotting: AsyncMutex<()>,
    pub(super) incoming: AsyncMutex<Option<Incoming>>,
    pub(super) warnings: Mutex<BTreeMap<Topic, String>>,
}

/// A snapshot of which some parts have arrived.
pub(super) struct Incoming {
    pub(super) term: u64,
    pub(super) transfer: u64,
    pub(super) length: u64,
    pub(super) writer: SnapshotWriter,
}

/// The subject of a warning.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Topic {
    Group,
    Voters,
    Recovery,
    Restore,
    Loss,
    Disk,
    Snapshot,
    Contact,
    Lag,
}

impl Member {
    pub(super) fn system(&self) -> &System {
        self.scope.system()
    }

    pub(super) fn node(&self) -> &str {
        self.peers.cluster().name()
    }

    /// Returns openraft if it runs for this group.
    pub(super) fn raft_of(&self, group: u64) -> Option<&Raft> {
        self.group
            .get()
            .filter(|it| it.id == group)
            .and(self.raft.get())
    }

    pub(super) fn metrics(&self) -> Metrics {
        match self.raft.get() {
            Some(raft) => raft.metrics().borrow_watched().clone(),
            None => Metrics::new_initial(self.store.id()),
        }
    }

    /// Returns false before this replica is added, and after its removal.
    pub(super) fn is_member(&self, metrics: &Metrics) -> bool {
        metrics.membership_config.get_node(&metrics.id).is_some() && !self.is_removed.load(Relaxed)
    }

    pub(super) fn status(&self) -> Status {
        let metrics = self.metrics();
        let mut status = Status::of(&metrics);
        status.has_majority = self.has_majority(&metrics);
        let is_upgraded = |id| id == metrics.id || lock(&self.versions).is_upgraded(id);
        let members = metrics.membership_config.nodes();
        let outdated = members.filter(|(id, _)| !is_upgraded(**id));
        status.outdated = outdated.map(|(_, node)| node.clone()).collect();
        status.outdated.sort();
        if self.is_removed.load(Relaxed) {
            (status.role, status.leader) = (Role::Outside, None);
        }
        status.node = self.node().to_owned();
        status.last_term = self.store.last_log_id().map_or(0, |it| it.leader_id.term);
        status.disk_full = self.store.is_full();
        status.warnings = self.warnings().values().cloned().collect();
        status
    }

    /// Sets or clears the warning about a topic, and reports it if it is new.
    pub(super) fn warn(&self, topic: Topic, text: Option<String>) {
        let Some(text) = text else {
            return drop(self.warnings().remove(&topic));
        };
        let before = self.warnings().insert(topic, text.clone());
        if before.as_ref() != Some(&text) {
            self.report(LogEntry::warn("replica"), &text);
        }
    }

    pub(super) fn report(&self, entry: LogEntry<'_>, text: &str) {
        let (name, node) = (&self.name, self.node());
        self.system().report(
            entry.node(node).name(name),
            format_args!("replica {name:?} on {node:?}: {text}"),
        );
    }

    pub(super) fn stop(&self, reason: Result<(), ReplicaError>) {
        self.stopper.try_send(reason).ok();
    }

    /// Returns the cause of a fatal error of openraft.
    pub(super) fn cause(&self, error: impl fmt::Display) -> ReplicaError {
        let failure = self.store.failure().map(ReplicaError::Storage);
        failure.unwrap_or_else(|| ReplicaError::Internal(error.to_string()))
    }

    pub(super) fn warnings(&self) -> MutexGuard<'_, BTreeMap<Topic, String>> {
        lock(&self.warnings)
    }
}
