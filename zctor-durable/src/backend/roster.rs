//! The nodes of a store that many processes share, and the owners of its shards.
//!
//! The keys of each kind fall into 256 shards. A node gains a shard only by a commit of its own, and
//! loses it only by a commit of its own or by the revocation of its fence. So the fence that guards
//! each commit also guards each shard, and a commit needs no check for each key.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::seen::Watermark;
use super::{Answer, Session};
use crate::base::ids::{CommitNumber, Epoch, IdClock, NodeId, ProcessId};
use crate::base::time::WallTime;

pub(crate) const SHARDS: usize = 256;

/// The most live nodes: each connects to all others, and a cluster allows it 256 peers. An ID has ten bits for
/// its node's slot.
pub(crate) const MAX_NODES: usize = 257;

/// The part of a database that only a shared store has.
pub(crate) trait Registry: Send + Sync + 'static {
    /// Adds a fence row with the number 0 and the lowest free slot, or returns None if all are taken.
    /// In the same transaction, revokes the earlier rows of the same process, and those without shards
    /// that have stood still for the applicant's `patience`. It may delete rows that were revoked long ago.
    /// Fails if the process does not obey the claims of jobs, or if such a process is running.
    fn join(&self, applicant: Applicant) -> Answer<Option<Joined>>;
    /// Stores the processes that a node cannot reach, and returns the lists of all live nodes.
    fn exchange_links(&self, node: NodeId, unreached: Vec<ProcessId>) -> Answer<Unreached>;
    /// Stores a node's version of a kind, and raises the shards' versions to it. It may forget the versions of
    /// revoked nodes. Other nodes notice this only after a [`Change::Recorded`].
    fn record_version(&self, record: VersionRecord) -> Answer<()>;
    /// Connects again, to another server if there is a choice.
    fn leave_server(&self);
    /// Reads one moment of the live nodes, and of the shards if `with_shards` is true.
    fn roster(&self, with_shards: bool) -> Answer<Roster>;
}

/// The processes that each live node cannot reach.
pub(crate) type Unreached = BTreeMap<NodeId, Vec<ProcessId>>;

/// A process that joins, for the first time or again.
#[derive(Clone, Debug)]
pub(crate) struct Applicant {
    /// The ID of its new fence row.
    pub(crate) node: NodeId,
    pub(crate) contact: Contact,
    /// The ID of the store that it has joined before. It must not continue on another.
    pub(crate) store_id: Option<String>,
    /// It must not go back to an earlier timeline that lacks its commits, which is a former primary's.
    pub(crate) timeline: Option<Timeline>,
    pub(crate) patience: Duration,
    /// The time, for a database that has no clock.
    pub(crate) now: WallTime,
}

/// PostgreSQL's count of the promotions that have led to a server, and a commit that the server had.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeline {
    pub(crate) number: i64,
    /// Only the timelines of one system can be compared.
    pub(crate) system: Option<i64>,
    pub(crate) mark: Watermark,
}

#[derive(Clone, Debug)]
pub(crate) struct Joined {
    pub(crate) session: Session,
    /// The names of the database and the schema, which a fail-over does not change.
    pub(crate) place: String,
    /// The time of the database's server.
    pub(crate) now: WallTime,
}

/// The way to a process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Contact {
    pub(crate) process: ProcessId,
    /// Its name in the cluster.
    pub(crate) name: String,
    pub(crate) address: String,
    /// The name of its machine.
    pub(crate) host: String,
}

/// A node whose fence is not revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Member {
    /// A random number above 0, so that none is used again after a backup was restored.
    pub(crate) node: NodeId,
    pub(crate) contact: Contact,
    /// Its commit number, which is also its heartbeat.
    pub(crate) number: CommitNumber,
    /// The number of its last commit with a [`Change::Claim`], [`Change::Release`] or [`Change::Recorded`], or 0.
    pub(crate) moved_at: CommitNumber,
    /// Rises with each commit that stores a message.
    pub(crate) clock: IdClock,
    /// The kinds whose shards it takes.
    pub(crate) kinds: Vec<Arc<str>>,
}

/// The row of a shard. One that has no row yet has the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShardRow {
    /// `NONE` after a release. The shard is also free if this node is not a member.
    pub(crate) node: NodeId,
    pub(crate) epoch: Epoch,
}

/// The versions of one kind's state: see `nodes/versions.rs`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct KindVersions {
    /// A node that has not recorded its version yet is missing, and revoked nodes may remain.
    pub(crate) hosts: BTreeMap<NodeId, u32>,
    /// The highest version of the nodes that have claimed each shard.
    pub(crate) shards: BTreeMap<u8, u32>,
}

pub(crate) struct VersionRecord {
    pub(crate) node: NodeId,
    pub(crate) kind: Arc<str>,
    pub(crate) version: u32,
    pub(crate) shards: Shards,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Roster {
    /// In the order of `node`.
    pub(crate) members: Vec<Member>,
    /// All `SHARDS` holders of each kind that has a row, if they were asked for.
    pub(crate) shards: BTreeMap<Arc<str>, Vec<ShardRow>>,
    /// By kind, if the shards were asked for.
    pub(crate) versions: BTreeMap<Arc<str>, KindVersions>,
    /// The highest clock of any node, including the revoked ones.
    pub(crate) clock: IdClock,
    /// The time of the database's server, if it has one.
    pub(crate) now: Option<WallTime>,
    /// The number of the server's [`Timeline`], if it tells that.
    pub(crate) timeline: Option<i64>,
    /// The identifier that the server shares with its standbys, if it tells that.
    pub(crate) system: Option<i64>,
}

/// A write of the node that commits. A change whose condition fails is skipped, and fails nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Only moves the fence.
    Beat,
    /// Replaces the node's kinds.
    Host(Vec<Arc<str>>),
    /// Takes a shard and raises its epoch, if it has this epoch and is free.
    Claim {
        kind: Arc<str>,
        shard: u8,
        epoch: Epoch,
    },
    /// Frees a shard, if the node has it.
    Release { kind: Arc<str>, shard: u8 },
    /// Makes all nodes read the shards and their versions again.
    Recorded,
    /// Revokes another fence, if it still has this number and is in no commit.
    Revoke { node: NodeId, number: CommitNumber },
    /// Revokes the node's own fence.
    Leave,
}

/// A set of shards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Shards([u64; SHARDS / 64]);

impl Shards {
    pub(crate) const ALL: Shards = Shards([u64::MAX; SHARDS / 64]);

    pub(crate) fn insert(&mut self, shard: u8) {
        self.0[usize::from(shard / 64)] |= 1 << (shard % 64);
    }

    pub(crate) fn contains(self, shard: u8) -> bool {
        self.0[usize::from(shard / 64)] >> (shard % 64) & 1 == 1
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = u8> {
        (0..=u8::MAX).filter(move |shard| self.contains(*shard))
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Shards::default()
    }
}

impl FromIterator<u8> for Shards {
    fn from_iter<I: IntoIterator<Item = u8>>(shards: I) -> Shards {
        let mut set = Shards::default();
        shards.into_iter().for_each(|shard| set.insert(shard));
        set
    }
}
