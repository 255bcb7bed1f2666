//! [`Config`]: the settings of a replica.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use openraft::{SnapshotPolicy, StepDownPolicy};
use zctor_cluster::Cluster;

use super::ReplicaError;
use crate::storage::Storage;

pub(super) const MAX_MEMBERS: usize = 32;
const MIN_MESSAGE_LIMIT: usize = 64 << 10;

/// The settings of a replica. They are checked when it starts.
///
/// ```
/// use std::time::Duration;
/// use zctor_raft::{Config, Storage};
///
/// let config = Config::new(["a", "b", "c"], Storage::directory("data/ledger"))
///     .election_timeout(Duration::from_secs(2));
/// # let _ = config;
/// ```
#[doc(alias = "RaftConfig")]
#[doc(alias = "ReplicaConfig")]
#[derive(Debug, Clone)]
#[must_use]
pub struct Config {
    voters: Option<Vec<String>>,
    pub(super) storage: Storage,
    pub(super) backup: Option<PathBuf>,
    pub(super) heartbeat: Duration,
    pub(super) election_timeout: Duration,
    pub(super) change_timeout: Duration,
    pub(super) snapshot_bytes: u64,
    pub(super) snapshot_age: Duration,
    pub(super) snapshot_part: usize,
    pub(super) keep_entries: u64,
}

impl Config {
    /// Returns the settings for one of the first voters, which found the group. `voters` lists the
    /// names of their nodes, including this node.
    ///
    /// The group begins when all first voters have started with the same list. From then on the log
    /// records the members, and a majority is enough.
    pub fn new(voters: impl IntoIterator<Item = impl AsRef<str>>, storage: Storage) -> Config {
        let voters = voters
            .into_iter()
            .map(|voter| voter.as_ref().trim().to_owned());
        Config {
            voters: Some(voters.take(MAX_MEMBERS + 1).collect()),
            ..Config::join(storage)
        }
    }

    /// Returns the settings for a member of an existing group. With empty storage, the replica
    /// waits until a member calls [`add_learner`](crate::Replica::add_learner) or
    /// [`replace`](crate::Replica::replace) for it. The leader's state then replaces the replica's
    /// initial state.
    pub fn join(storage: Storage) -> Config {
        Config {
            voters: None,
            storage,
            backup: None,
            heartbeat: Duration::from_millis(100),
            election_timeout: Duration::from_secs(1),
            change_timeout: Duration::from_secs(60),
            snapshot_bytes: 64 << 20,
            snapshot_age: Duration::from_secs(3600),
            snapshot_part: 256 << 10,
            keep_entries: 1000,
        }
    }

    /// Begins a new group from a [backup](crate::Replica::backup). Each first voter needs a copy of
    /// the file, and empty storage. Later starts ignore this setting, with a warning.
    pub fn restore(mut self, backup: impl Into<PathBuf>) -> Self {
        self.backup = Some(backup.into());
        self
    }

    /// Sets the interval of the leader's heartbeats: at least 1 ms, 100 ms by default.
    pub fn heartbeat(mut self, interval: Duration) -> Self {
        self.heartbeat = interval;
        self
    }

    /// Sets how long the leader may be silent before an election begins: from 4 heartbeats to an
    /// hour, 1 s by default. Each follower waits up to a third longer, at random.
    pub fn election_timeout(mut self, limit: Duration) -> Self {
        self.election_timeout = limit;
        self
    }

    /// Sets how long a change of the members or the leader is retried, and how long a backup waits
    /// for a leader: 60 s by default.
    pub fn change_timeout(mut self, limit: Duration) -> Self {
        self.change_timeout = limit;
        self
    }

    /// Sets by how many bytes the log may grow before a snapshot is taken: 64 MiB by default.
    pub fn snapshot_after_bytes(mut self, bytes: u64) -> Self {
        self.snapshot_bytes = bytes;
        self
    }

    /// Sets the time after which a snapshot is taken if there are new entries: an hour by default.
    pub fn snapshot_after(mut self, age: Duration) -> Self {
        self.snapshot_age = age;
        self
    }

    /// Sets the size of the parts in which a snapshot is sent: 256 KiB by default. The size is
    /// capped at 2 MiB, and at half of the cluster's message limit.
    pub fn snapshot_part(mut self, bytes: usize) -> Self {
        self.snapshot_part = bytes;
        self
    }

    /// Sets how many log entries are kept although a snapshot includes them, so that a lagging
    /// follower can catch up without the snapshot: 1000 by default.
    pub fn keep_entries(mut self, entries: u64) -> Self {
        self.keep_entries = entries;
        self
    }

    pub(super) fn first_voters(&self) -> BTreeSet<String> {
        self.voters.iter().flatten().cloned().collect()
    }

    pub(super) fn check(&self, cluster: &Cluster, name: &str) -> Result<(), ReplicaError> {
        let timeouts = self.heartbeat.saturating_mul(4)..=Duration::from_secs(3600);
        let problem = if name.is_empty() || name.len() + cluster.name().len() > 249 {
            "the group needs a name, of at most 249 bytes together with that of the node"
        } else if self.heartbeat < Duration::from_millis(1) {
            "heartbeat must be at least 1 ms"
        } else if !timeouts.contains(&self.election_timeout) {
            "election_timeout must be at least 4 heartbeats, and at most an hour"
        } else if self.snapshot_part == 0 || self.change_timeout.is_zero() {
            "snapshot_part and change_timeout must not be zero"
        } else if cluster.message_limit() < MIN_MESSAGE_LIMIT {
            "the message_limit of the cluster must be at least 64 KiB"
        } else if let Some(voters) = &self.voters {
            return check_voters(voters, cluster.name()).map_err(ReplicaError::Config);
        } else if self.backup.is_some() {
            "a backup begins a new group: use `Config::new` with its first voters"
        } else {
            return Ok(());
        };
        Err(ReplicaError::Config(problem.to_owned()))
    }

    pub(super) fn for_openraft(&self, name: &str) -> openraft::Config {
        let heartbeat = self.heartbeat.as_millis() as u64;
        // A follower waits for the maximum, and then for a time between minimum and maximum.
        let third = (self.election_timeout.as_millis() as u64).div_ceil(3);
        openraft::Config {
            cluster_name: name.to_owned(),
            heartbeat_interval: heartbeat,
            election_timeout_min: third,
            election_timeout_max: 2 * third,
            enable_pre_vote: Some(true),
            // The commit index is saved lazily, so a restarted leader could serve old reads.
            enable_leader_restore: Some(false),
            // Otherwise one follower whose disk has lost entries makes each leader panic.
            allow_log_reversion: Some(true),
            removed_leader_step_down: StepDownPolicy::After(heartbeat),
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: self.keep_entries,
            ..openraft::Config::default()
        }
    }
}

fn check_voters(voters: &[String], node: &str) -> Result<(), String> {
    if !(1..=MAX_MEMBERS).contains(&voters.len()) {
        return Err(format!(
            "a group has 1 to {MAX_MEMBERS} voters, usually 3 or 5"
        ));
    }
    for (index, voter) in voters.iter().enumerate() {
        check_node_name(voter)?;
        if voters[..index].contains(voter) {
            return Err(format!("the voter {voter:?} is listed twice"));
        }
    }
    if !voters.iter().any(|voter| voter == node) {
        return Err(format!(
            "this node, {node:?}, is not among the voters {voters:?}: use `Config::join` for a \
             later member, or `connect` for a client"
        ));
    }
    Ok(())
}

pub(super) fn check_node_name(name: &str) -> Result<(), String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    if (1..=255).contains(&name.len()) && name.bytes().all(is_allowed) {
        return Ok(());
    }
    let shown: String = name.chars().take(64).collect();
    Err(format!(
        "{shown:?} is not the name of a node, which has 1 to 255 letters, digits, `-`, `_` and `.`"
    ))
}
