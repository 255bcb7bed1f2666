//! The first snapshot of a group: the initial state, or a backup.
//!
//! Two initial states that look alike may still differ, for example in the order of a list. So only one
//! first voter, the *source*, stores its state. It is the only one that knows the voters, and so the first
//! leader. All other members get the leader's snapshot, as no log reaches before it. A backup is the same on
//! all first voters, so each stores its own.

use std::io::{self, Write};
use std::sync::Arc;

use openraft::AsyncRuntime;
use openraft::storage::RaftLogStorage;
use openraft::vote::leader_id_std::CommittedLeaderId;

use super::ReplicaError;
use super::contact::WARN_AFTER;
use super::member::{Member, Topic};
use super::state::snapshot_error;
use super::status::index_of;
use crate::network::wire::{Group, encode};
use crate::runtime::{Runtime, sleep};
use crate::storage::{StorageError, StoredSnapshot};
use crate::types::{LogId, Membership, SnapshotMeta, StoredMembership};

/// The indexes that a restored group skips. Sessions are named by indexes, and the old group has
/// used more of them after its backup.
const RESTORE_GAP: u64 = 1 << 40;

pub(super) type Backup = (SnapshotMeta, StoredSnapshot);

/// Includes the index, which an election changes without changing the data.
pub(super) fn checksum((meta, data): &Backup) -> u32 {
    crc32fast::hash(&encode(&(data.checksum(), index_of(meta.last_log_id))))
}

/// Returns the first voter whose initial state becomes the group's.
fn source(group: &Group) -> &str {
    group.founders.values().min().map_or("", String::as_str)
}

/// A hash that ignores the order of the bytes, since equal `HashMap`s differ in it.
struct Digest(u64);

impl Write for Digest {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for byte in bytes {
            let spread = (u64::from(*byte) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            self.0 = self
                .0
                .wrapping_add((spread ^ (spread >> 29)).wrapping_mul(spread));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Member {
    /// Returns a digest of the state, which the first voters compare.
    pub(super) async fn digest(&self) -> Result<u64, ReplicaError> {
        let applied = Arc::clone(&self.state.applied).lock_owned().await;
        let digest = Runtime::spawn_blocking(move || {
            let mut digest = Digest(0);
            applied
                .capture()?
                .write_unsealed(&mut digest)
                .map(|_| digest.0)
        });
        digest
            .await
            .flatten()
            .map_err(|it| snapshot_error("written", it))
    }

    /// Warns while a first voter lacks the snapshot that began its group.
    pub(super) async fn wait_for_seed(self: Arc<Self>, group: Group) {
        let timeout = self.config.election_timeout;
        let is_founder = group.founders.contains_key(&self.store.id());
        let warn_at = self.system().now() + timeout * WARN_AFTER;
        while is_founder && self.store.snapshot().is_none() {
            if self.system().now() >= warn_at {
                let text = format!(
                    "this replica waits for the initial state of {:?}: check that node. If its storage \
                     is lost and no other member has data, start all first voters with empty storage",
                    source(&group)
                );
                self.warn(Topic::Group, Some(text));
            }
            sleep(timeout).await;
        }
        self.warn(Topic::Group, None);
    }

    /// Gives a first voter its first snapshot, unless it gets the leader's. Unlike `Raft::initialize`,
    /// this does not make all of them candidates at once.
    pub(super) async fn seed(
        &self,
        group: &Group,
        backup: Option<Backup>,
    ) -> Result<(), ReplicaError> {
        let mut store = self.store.clone();
        let log = store.get_log_state().await.map_err(|it| self.cause(it))?;
        let is_empty = log.last_log_id.is_none() && store.snapshot().is_none();
        let is_due = is_empty && group.founders.contains_key(&store.id());
        if (is_due || group.backup.is_none()) && self.backup != group.backup {
            return Err(ReplicaError::Config(
                "`restore` differs from the first start of this group: use the setting of that \
                 start, or empty storage on all voters for a new group"
                    .to_owned(),
            ));
        }
        if !is_due || backup.is_none() && source(group) != self.node() {
            return Ok(());
        }
        let voters = vec![group.founders.keys().copied().collect()];
        let members =
            Membership::new(voters, group.founders.clone()).map_err(|it| self.cause(it))?;
        let index = backup.as_ref().map_or(0, |(old, _)| {
            index_of(old.last_log_id).saturating_add(RESTORE_GAP)
        });
        let last_log_id = Some(LogId::new(CommittedLeaderId::new(0), index));
        let meta = SnapshotMeta {
            last_log_id,
            last_membership: StoredMembership::new(last_log_id, members),
        };
        if let Some((_, data)) = backup {
            return Ok(store.set_snapshot(&meta, &data).await?);
        }
        self.state.applied.lock().await.meta = meta;
        self.write_seed().await?;
        // The others get only what the snapshot holds, for example no field with `#[serde(skip)]`.
        let (meta, data) = store.snapshot().ok_or(ReplicaError::Stopped)?;
        self.state.load(meta, &data).await
    }

    /// Waits while the disk is full.
    async fn write_seed(&self) -> Result<(), ReplicaError> {
        loop {
            let written = self.write_snapshot().await;
            let Err(ReplicaError::Storage(full @ StorageError::Full { .. })) = written else {
                self.warn(Topic::Snapshot, None);
                return written;
            };
            self.warn(Topic::Snapshot, Some(full.to_string()));
            sleep(self.config.election_timeout).await;
        }
    }
}
