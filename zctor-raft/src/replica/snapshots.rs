//! Snapshots: written, checked, and received in parts.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use openraft::AsyncRuntime;

use super::ReplicaError;
use super::member::{Incoming, Member, Topic};
use super::state::snapshot_error;
use super::status::index_of;
use crate::machine::Capture;
use crate::network::wire::{Request, Response};
use crate::runtime::{Runtime, sleep};
use crate::storage::StoredSnapshot;
use crate::types::Vote;

impl Member {
    /// Takes a snapshot unless the last one is up to date, and returns its index.
    pub(super) async fn take_snapshot(&self) -> Result<u64, ReplicaError> {
        let outside = || ReplicaError::NotMember(self.node().to_owned());
        let raft = self.raft.get().ok_or_else(outside)?;
        let _alone = self.snapshotting.lock().await;
        let written = self.write_snapshot().await;
        let warning = written
            .as_ref()
            .err()
            .map(|it| format!("the log is not cut: {it}"));
        self.warn(Topic::Snapshot, warning);
        written?;
        let last = self.store.snapshot().and_then(|(meta, _)| meta.last_log_id);
        // openraft ignores a trigger while it handles the one before.
        while self.metrics().snapshot < last {
            raft.trigger()
                .snapshot()
                .await
                .map_err(|_| ReplicaError::Stopped)?;
            let wait = raft.wait(Some(self.config.heartbeat));
            wait.metrics(|it| it.snapshot >= last, "snapshot")
                .await
                .ok();
        }
        Ok(index_of(last))
    }

    /// Repeats `catch_up` until it succeeds.
    pub(super) async fn confirm(&self) -> Result<(), ReplicaError> {
        let limit = self.config.change_timeout;
        let confirmed = self.system().timeout(limit, async {
            while self.catch_up().await.is_none() {
                sleep(self.config.heartbeat).await;
            }
        });
        let reason = "this replica lags or has no leader: use another, or `backup_unconfirmed`";
        confirmed.await.map_err(|_| ReplicaError::Timeout {
            limit,
            reason: reason.to_owned(),
        })
    }

    pub(super) async fn back_up(&self, path: PathBuf) -> Result<u64, ReplicaError> {
        self.take_snapshot().await?;
        let written = self.store.backup(path.clone()).await;
        // The snapshot was up to date, and has turned out to be damaged.
        if written.is_err() && self.store.damage().is_some() {
            self.take_snapshot().await?;
            return Ok(self.store.backup(path).await?);
        }
        Ok(written?)
    }

    /// Waits until all commands that are acknowledged by now are applied here.
    async fn catch_up(&self) -> Option<()> {
        let request = Request::ReadIndex {
            group: self.group.get()?.id,
        };
        let response = self.peers.request(&self.status().leader?, &request);
        let limit = self.config.election_timeout * 2;
        let Ok(Ok(Response::Index(index))) = self.system().timeout(limit, response).await else {
            return None;
        };
        let wait = self.raft.get()?.wait(None);
        wait.applied_index_at_least(Some(index), "backup")
            .await
            .ok()
            .map(drop)
    }

    pub(super) async fn write_snapshot(&self) -> Result<(), ReplicaError> {
        let _copying = self.state.copying.lock().await;
        let applied = Arc::clone(&self.state.applied).lock_owned().await;
        let meta = applied.meta.clone();
        let intact = self
            .store
            .snapshot()
            .filter(|(_, data)| data.damage().is_none());
        if meta.last_log_id <= intact.and_then(|(it, _)| it.last_log_id) {
            return Ok(());
        }
        let data = self.save(move || applied.capture()).await?;
        self.verify(data.clone()).await?;
        Ok(self.store.set_snapshot(&meta, &data).await?)
    }

    /// Writes a snapshot without making it the current one. Until it becomes the current one, its
    /// file is deleted when the result is dropped.
    ///
    /// `capture` is dropped before the writing begins, so a lock that it owns does not make commands
    /// wait for the disk.
    pub(super) async fn save(
        &self,
        capture: impl FnOnce() -> io::Result<Capture> + Send + 'static,
    ) -> Result<StoredSnapshot, ReplicaError> {
        let mut writer = self.store.snapshot_writer();
        let written =
            Runtime::spawn_blocking(move || capture()?.write(&mut writer).map(|()| writer));
        let written = written.await.flatten();
        let writer = written.map_err(|it| snapshot_error("written", it))?;
        Ok(writer.finish().await?)
    }

    /// Checks that the state can be read from a snapshot.
    pub(super) async fn verify(&self, data: StoredSnapshot) -> Result<(), ReplicaError> {
        let gate = self.gate.clone();
        let verified = Runtime::spawn_blocking(move || gate.verify(&mut data.reader()));
        verified
            .await
            .flatten()
            .map_err(|it| snapshot_error("read back", it))
    }

    /// Stores a part of the leader's snapshot. After None the leader begins again.
    pub(super) async fn receive_part(
        &self,
        vote: Vote,
        transfer: u64,
        offset: u64,
        bytes: Bytes,
    ) -> Option<()> {
        let mut slot = self.incoming.lock().await;
        let term = vote.leader_id.term;
        if offset == 0 && term >= self.metrics().current_term {
            let writer = self.store.snapshot_writer();
            *slot = Some(Incoming {
                term,
                transfer,
                length: 0,
                writer,
            });
        }
        let mut incoming = slot.take_if(|it| (it.transfer, it.length) == (transfer, offset))?;
        incoming.length += bytes.len() as u64;
        let stored = incoming.writer.append(bytes.into()).await;
        let warning = |error| format!("the leader's snapshot cannot be stored: {error}");
        self.warn(Topic::Snapshot, stored.as_ref().err().map(warning));
        stored.ok().map(|()| *slot = Some(incoming))
    }

    /// Returns the snapshot whose parts have all arrived.
    pub(super) async fn receive_end(&self, transfer: u64, checksum: u32) -> Option<StoredSnapshot> {
        let incoming = self
            .incoming
            .lock()
            .await
            .take_if(|it| it.transfer == transfer)?;
        let data = incoming.writer.finish().await.ok()?;
        (data.checksum() == checksum).then_some(data)
    }

    /// Frees the parts that a leader before `term` has sent.
    pub(super) fn drop_old_parts(&self, term: u64) {
        if let Ok(mut slot) = self.incoming.try_lock() {
            slot.take_if(|it| it.term < term);
        }
    }
}
