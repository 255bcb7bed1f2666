//! The backup of a group that has lost its majority: all that the survivor has in its log.
//!
//! The survivor cannot know which of its last entries are committed. So they are applied to a copy
//! of the state, and the replica itself stays a correct member, in case the majority returns.

use std::path::PathBuf;
use std::sync::Arc;

use openraft::AsyncRuntime;
use zctor::extend::LogEntry;

use super::ReplicaError;
use super::member::Member;
use super::state::{Applied, snapshot_error};
use crate::runtime::{Runtime, sleep};
use crate::storage::StorageError;

/// The size of the entries that are read at a time.
const READ_BYTES: u64 = 1 << 20;

impl Member {
    /// Writes a backup with all entries of the log, and returns the index of the last one.
    pub(super) async fn rescue(&self, path: PathBuf) -> Result<u64, ReplicaError> {
        if self.raft.get().is_none() {
            return Err(ReplicaError::NotMember(self.node().to_owned()));
        }
        let (limit, begun) = (self.config.change_timeout, self.system().now());
        // A snapshot would cut the entries that the copy needs.
        let alone = self.snapshotting.lock().await;
        let mut end = u64::MAX;
        let (copy, copying) = loop {
            let copying = self.state.copying.lock().await;
            match self.replay(end).await {
                Ok(Some(copy)) => break (copy, copying),
                Ok(None) if self.system().now() - begun < limit => {
                    // The leader's snapshot may be waiting to be installed.
                    drop(copying);
                    sleep(self.config.heartbeat).await;
                }
                Ok(None) => {
                    let reason = "a leader keeps rewriting this log: use `backup`".to_owned();
                    return Err(ReplicaError::Timeout { limit, reason });
                }
                // The copy may be half changed, so another one is made.
                Err(ReplicaError::Halted(halt)) => {
                    end = halt.index();
                    let text = format!("the backup ends before entry {end}, because {halt}");
                    self.report(LogEntry::warn("replica"), &text);
                }
                Err(error) => return Err(error),
            }
        };
        drop(alone);
        let meta = copy.meta.clone();
        let data = self.save(|| copy.into_capture()).await?;
        self.verify(data.clone()).await?;
        drop(copying);
        Ok(self.store.backup_of(meta, data, path).await?)
    }

    /// Returns a copy of the state with the entries before the index `end`. None if the log was
    /// truncated or cut meanwhile.
    async fn replay(&self, end: u64) -> Result<Option<Applied>, ReplicaError> {
        let mut copy = self.copy_state().await?;
        let cuts = self.store.cuts();
        let mut limit = READ_BYTES;
        let end = end.min(self.store.last_log_id().map_or(0, |it| it.index + 1));
        loop {
            let next = copy.meta.last_log_id.map_or(0, |it| it.index + 1);
            if next >= end {
                return Ok(Some(copy));
            }
            let entries = match self.store.read(next..end, limit).await {
                // One at a time, up to the damaged entry.
                Err(StorageError::Corrupt { .. }) if limit > 0 => {
                    limit = 0;
                    continue;
                }
                Err(damage @ StorageError::Corrupt { .. }) => {
                    self.store.forget_log_damage();
                    let text = format!("the backup ends before entry {next}, because {damage}");
                    self.report(LogEntry::warn("replica"), &text);
                    return Ok(Some(copy));
                }
                entries => entries?,
            };
            let follows = entries.first().is_some_and(|it| it.log_id.index == next);
            if !follows || self.store.cuts() != cuts {
                return Ok(None);
            }
            let applied = Runtime::spawn_blocking(move || {
                let mut entries = entries.into_iter();
                let applied = entries.try_for_each(|entry| copy.apply(entry).map(drop));
                applied.map(|()| copy)
            });
            copy = applied.await.map_err(|_| ReplicaError::Stopped)??;
        }
    }

    /// Copies the state through a temporary snapshot, as another replica would get it.
    async fn copy_state(&self) -> Result<Applied, ReplicaError> {
        let applied = Arc::clone(&self.state.applied).lock_owned().await;
        let machine = applied.machine.as_ref().ok_or(ReplicaError::Stopped)?;
        let (load, meta) = (machine.loader(), applied.meta.clone());
        let data = self.save(move || applied.capture()).await?;
        let loaded = Runtime::spawn_blocking(move || load(&mut data.reader()));
        let loaded = loaded.await.flatten();
        let machine = Some(loaded.map_err(|it| snapshot_error("read back", it))?);
        Ok(Applied { machine, meta })
    }
}
