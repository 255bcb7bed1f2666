//! An open storage, as the replica uses it.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::oneshot;
use zctor::System;

use super::announcements::{self, Announcements};
use super::blocking::Io;
use super::error::{Result, StorageError, is_corrupt};
use super::identity::Identity;
use super::location::Storage;
use super::records::SnapshotMetaRecord;
use super::snapshot::{SnapshotWriter, StoredSnapshot};
use super::writer::{Pending, Shared};
use super::{backup, database};
use crate::types::{Entry, LogId, MemberId, SnapshotMeta};

/// An open storage. It closes in the background when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Store(pub(super) Arc<Inner>);

pub(super) struct Inner {
    pub(super) shared: Arc<Shared>,
    pub(super) read_limit: AtomicU64,
    recovery: Option<String>,
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.shared.begin_close();
    }
}

impl Store {
    /// Opens or creates the storage of a group on a node, and verifies all of its checksums.
    pub(crate) async fn open(
        storage: &Storage,
        system: &System,
        group: &str,
        node: &str,
    ) -> Result<Self> {
        let io = Io {
            system: system.unowned(),
            volume: storage.volume(group),
        };
        let identity = Identity {
            member: system.random(),
            group: group.into(),
            node: node.into(),
        };
        let blocking = io.clone();
        let opening = io.run(move || {
            let opened = database::open(&*blocking.volume, &identity)?;
            let current = opened.state.snapshot.as_ref().map(|(_, file)| *file);
            Ok((StoredSnapshot::recover(&blocking, current)?, opened))
        });
        let (snapshot, mut opened) = opening.await?;
        let recovery = opened.recovery.take();
        let shared = Shared::start(io, opened, snapshot);
        #[cfg(feature = "test")]
        {
            *zctor::extend::guard::lock(&storage.opened) = Arc::downgrade(&shared);
        }
        let read_limit = AtomicU64::new(u64::MAX);
        Ok(Self(Arc::new(Inner {
            shared,
            read_limit,
            recovery,
        })))
    }

    /// Returns the random id that the storage got at its creation.
    pub(crate) fn id(&self) -> MemberId {
        self.0.shared.pending().log.state.member
    }

    /// Fails unless this storage has all that `earlier` has acknowledged. An older copy of a directory has not.
    pub(crate) fn check_continues(&self, earlier: &Store) -> Result<()> {
        let durable = |store: &Store| store.0.shared.pending().log.durable_commit;
        let damage = "it is an older copy of the directory that this replica had, or belongs to another member";
        match self.id() == earlier.id() && durable(self) >= durable(earlier) {
            true => Ok(()),
            false => Err(StorageError::corrupt(
                self.0.shared.io.volume.path(),
                damage,
            )),
        }
    }

    /// Returns the bytes of the last `set_group`.
    pub(crate) fn group(&self) -> Option<Vec<u8>> {
        self.0
            .shared
            .pending()
            .log
            .state
            .group
            .as_deref()
            .map(Vec::from)
    }

    /// Stores the replica's description of its group durably.
    pub(crate) async fn set_group(&self, group: Vec<u8>) -> Result<()> {
        self.durably(|pending| pending.log.state.group = Some(group.into()))
            .await
    }

    /// Returns the last `set_announcements`, or none if they cannot be read.
    pub(crate) async fn announcements(&self) -> Announcements {
        let io = &self.0.shared.io;
        let volume = Arc::clone(&io.volume);
        let read = io.run(move || announcements::read(&*volume));
        read.await.unwrap_or_default()
    }

    pub(crate) async fn set_announcements(&self, all: Announcements) -> Result<()> {
        let io = &self.0.shared.io;
        let volume = Arc::clone(&io.volume);
        io.run(move || announcements::write(&*volume, &all)).await
    }

    /// Describes the torn tail that `open` has dropped.
    pub(crate) fn recovery(&self) -> Option<String> {
        self.0.recovery.clone()
    }

    /// Returns true while changes wait for room on the disk.
    pub(crate) fn is_full(&self) -> bool {
        self.0.shared.full.load(Ordering::Relaxed)
    }

    /// Returns true while the entries that wait for a sync exceed the cache, and 1 MiB.
    pub(crate) fn is_backlogged(&self) -> bool {
        let limit = self.0.shared.io.volume.cache_bytes().max(1 << 20);
        self.0.shared.pending().log.unsynced_bytes() > limit
    }

    /// Returns the number of the latest commit, while changes wait for a sync.
    pub(crate) fn syncing(&self) -> Option<u64> {
        let pending = self.0.shared.pending();
        (!pending.waiting.is_empty()).then_some(pending.log.state.commit)
    }

    /// Returns the first error of a read or write of the log.
    pub(crate) fn failure(&self) -> Option<StorageError> {
        let pending = self.0.shared.pending();
        pending.failure.clone().or_else(|| pending.damage.clone())
    }

    /// Returns the error that has ended the writer, which may have happened while nothing waited.
    pub(crate) fn write_failure(&self) -> Option<StorageError> {
        let pending = self.0.shared.pending();
        pending.failure.clone().filter(|_| pending.closing)
    }

    /// Returns the size of the entries after the snapshot at the start, and of all later ones.
    pub(crate) fn appended_bytes(&self) -> u64 {
        self.0.shared.pending().log.appended
    }

    /// Returns the id of the last entry of the log, or of the last purged one.
    pub(crate) fn last_log_id(&self) -> Option<LogId> {
        self.0.shared.pending().log.state.last.map(Into::into)
    }

    /// Returns the number of truncations and purges. Reads between two equal results see one log.
    pub(crate) fn cuts(&self) -> u64 {
        self.0.shared.pending().log.cuts
    }

    /// Limits the encoded size of the entries that `limited_get_log_entries` returns.
    pub(crate) fn set_read_limit(&self, bytes: usize) {
        self.0.read_limit.store(bytes as u64, Ordering::Relaxed);
    }

    /// Sets the growth of the log between two purges. A log that is in use keeps the space for it.
    pub(crate) fn set_usual_bytes(&self, bytes: u64) {
        self.0.shared.usual_bytes.store(bytes, Ordering::Relaxed);
    }

    /// Waits until all changes so far are durable.
    pub(crate) async fn flush(&self) -> Result<()> {
        self.durably(|_| ()).await
    }

    /// Commits the pending changes, unless the disk is full, and frees the files.
    pub(crate) async fn close(&self) {
        self.0.shared.begin_close();
        let _ = self.0.shared.closed.acquire().await;
    }

    pub(crate) fn snapshot_writer(&self) -> SnapshotWriter {
        SnapshotWriter::new(self.0.shared.io.clone())
    }

    /// Returns the current snapshot.
    pub(crate) fn snapshot(&self) -> Option<(SnapshotMeta, StoredSnapshot)> {
        let pending = self.0.shared.pending();
        let (meta, _) = pending.log.state.snapshot.clone()?;
        Some((meta.into(), pending.snapshot.clone()?))
    }

    /// Makes a snapshot the current one durably, unless the current one is newer.
    pub(crate) async fn set_snapshot(
        &self,
        meta: &SnapshotMeta,
        snapshot: &StoredSnapshot,
    ) -> Result<()> {
        let meta = SnapshotMetaRecord::from(meta.clone());
        let snapshot = snapshot.on(&self.0.shared.io).await?;
        let replace = |pending: &mut Pending| {
            let current = &mut pending.log.state.snapshot;
            let is_intact = pending
                .snapshot
                .as_ref()
                .is_some_and(|it| it.damage().is_none());
            // Two snapshots at the same entry have the same state, so the new one then replaces only a damaged
            // file.
            if current.as_ref().is_some_and(|(current, _)| {
                current.last > meta.last || current.last == meta.last && is_intact
            }) {
                return None;
            }
            *current = Some((meta, snapshot.record()));
            snapshot.keep(true);
            pending.snapshot.replace(snapshot.clone())
        };
        let free = |replaced: Option<StoredSnapshot>| {
            if let Some(replaced) = replaced {
                replaced.keep(false);
            }
        };
        self.durably_then(replace, free).await
    }

    /// Writes the current snapshot to a file atomically, and returns its last index.
    pub(crate) async fn backup(&self, path: PathBuf) -> Result<u64> {
        let (meta, snapshot) = self.snapshot().ok_or(StorageError::NoSnapshot)?;
        self.backup_of(meta, snapshot, path).await
    }

    /// Like `backup`, for any snapshot.
    pub(crate) async fn backup_of(
        &self,
        meta: SnapshotMeta,
        snapshot: StoredSnapshot,
        path: PathBuf,
    ) -> Result<u64> {
        let index = meta.last_log_id.ok_or(StorageError::NoSnapshot)?.index;
        let io = &self.0.shared.io;
        let (random, now) = (io.system.random(), io.system.time());
        io.run(move || backup::write(&path, random, now, meta.into(), &snapshot))
            .await?;
        Ok(index)
    }

    /// Copies the snapshot of a backup into this storage, without making it the current one.
    pub(crate) async fn read_backup(
        &self,
        path: PathBuf,
    ) -> Result<(SnapshotMeta, StoredSnapshot)> {
        let writer = self.snapshot_writer();
        let (meta, snapshot) = self
            .0
            .shared
            .io
            .run(move || backup::read(&path, writer))
            .await?;
        Ok((meta.into(), snapshot))
    }

    /// Makes a change, and returns its result when it is durable.
    pub(super) async fn durably<T: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Pending) -> T,
    ) -> Result<T> {
        self.durably_then(change, std::convert::identity).await
    }

    /// Like `durably`. `then` runs when the change is durable, even if this future is dropped.
    async fn durably_then<T: Send + 'static, U: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Pending) -> T,
        then: impl FnOnce(T) -> U + Send + 'static,
    ) -> Result<U> {
        let (sender, durable) = oneshot::channel();
        self.0.shared.submit(|pending| {
            let value = change(pending);
            Box::new(move |result| drop(sender.send(result.map(|()| then(value)))))
        })?;
        durable.await.unwrap_or(Err(StorageError::Closed))
    }

    /// Reads the first entries of `range` that fit in `limit` bytes, and at least one.
    pub(crate) async fn read(&self, range: Range<u64>, limit: u64) -> Result<Vec<Entry>> {
        let shared = &self.0.shared;
        let (on_disk, mut entries) = shared.pending().log.read(range.clone(), limit);
        if !on_disk.is_empty() {
            let reader = Arc::clone(shared);
            let read = shared.io.run(move || reader.read(range, limit)).await;
            entries = read.inspect_err(|error| match is_corrupt(error) {
                true => shared.pending().damage = Some(error.clone()),
                false => shared.fail(error),
            })?;
        }
        Ok(entries.into_iter().map(Into::into).collect())
    }
}
