//! openraft's state machine: the user's state, and the position in the log that it has reached.

use std::future::ready;
use std::io;
use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::alias::SnapshotOf;
use openraft::{AsyncRuntime, EntryPayload, RaftSnapshotBuilder};
use tokio::sync::{Mutex, mpsc};

use super::ReplicaError;
use crate::machine::{Capture, Machine};
use crate::runtime::{Runtime, yield_now};
use crate::storage::{Store, StoredSnapshot};
use crate::types::{Entry, LogId, SnapshotMeta, StoredMembership, Types};

/// The number of entries after which other tasks have a turn.
const TURN: u64 = 32;

pub(super) type Snapshot = SnapshotOf<Types, StoredSnapshot>;
/// Ends a replica. The first reason counts.
pub(super) type Stopper = mpsc::Sender<Result<(), ReplicaError>>;

pub(super) struct Applied {
    /// None after a failure, which may have left half a change, and after the stop.
    pub(super) machine: Option<Machine>,
    pub(super) meta: SnapshotMeta,
}

#[derive(Clone)]
pub(super) struct State {
    /// Entries, queries and snapshots take turns by this mutex, which blocks no thread.
    pub(super) applied: Arc<Mutex<Applied>>,
    /// Held while a further copy of the state exists, saved or loaded, so that there is never more
    /// than one. Lock it after `Member::snapshotting`, and before `applied`.
    pub(super) copying: Arc<Mutex<()>>,
    store: Store,
    stopper: Stopper,
}

impl State {
    pub(super) fn new(machine: Machine, store: Store, stopper: Stopper) -> State {
        let applied = Applied {
            machine: Some(machine),
            meta: SnapshotMeta::default(),
        };
        State {
            applied: Arc::new(Mutex::new(applied)),
            copying: Arc::default(),
            store,
            stopper,
        }
    }

    /// Replaces the state with that of a snapshot.
    pub(super) async fn load(
        &self,
        meta: SnapshotMeta,
        data: &StoredSnapshot,
    ) -> Result<(), ReplicaError> {
        let _copying = self.copying.lock().await;
        let mut applied = self.applied.lock().await;
        let mut machine = applied.machine.take().ok_or(ReplicaError::Stopped)?;
        let data = data.clone();
        let work = move || (machine.restore(&mut data.reader()), machine);
        let (restored, machine) = Runtime::spawn_blocking(work)
            .await
            .map_err(|error| snapshot_error("read", error))?;
        if let Err(error) = restored {
            // A failed restore leaves the machine unchanged. It is put back, because a restart of the replica needs
            // it.
            applied.machine = Some(machine);
            return Err(snapshot_error("read", error));
        }
        *applied = Applied {
            machine: Some(machine),
            meta,
        };
        Ok(())
    }

    /// Stops the replica with a reason, of which openraft would keep only the text.
    fn fail(&self, error: ReplicaError) -> io::Error {
        self.stopper.try_send(Err(error.clone())).ok();
        io::Error::other(error)
    }
}

pub(super) fn snapshot_error(verb: &str, error: io::Error) -> ReplicaError {
    match error.downcast() {
        Ok(error) => ReplicaError::Storage(error),
        Err(error) => ReplicaError::Snapshot(format!("cannot be {verb}: {error}")),
    }
}

impl Applied {
    pub(super) fn capture(&self) -> io::Result<Capture> {
        let stopped = || io::Error::other(ReplicaError::Stopped);
        self.machine.as_ref().ok_or_else(stopped)?.capture()
    }

    pub(super) fn into_capture(self) -> io::Result<Capture> {
        let stopped = || io::Error::other(ReplicaError::Stopped);
        self.machine.ok_or_else(stopped)?.into_capture()
    }

    pub(super) fn apply(&mut self, entry: Entry) -> Result<Bytes, ReplicaError> {
        let machine = self.machine.as_mut().ok_or(ReplicaError::Stopped)?;
        let mut reply = Bytes::new();
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(payload) => match machine.apply(entry.log_id.index, &payload.0) {
                Ok(bytes) => reply = bytes.into(),
                Err(halt) => {
                    self.machine = None;
                    return Err(ReplicaError::Halted(halt));
                }
            },
            EntryPayload::Membership(members) => {
                self.meta.last_membership = StoredMembership::new(Some(entry.log_id), members);
            }
        }
        self.meta.last_log_id = Some(entry.log_id);
        Ok(reply)
    }
}

impl RaftStateMachine<Types> for State {
    type SnapshotData = StoredSnapshot;
    type SnapshotBuilder = State;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let meta = &self.applied.lock().await.meta;
        Ok((meta.last_log_id, meta.last_membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        // openraft has them in memory, but `Store::entries_stream` has left their payloads in the log.
        let entries: Vec<_> = entries.try_collect().await?;
        let is_empty =
            |it: &Entry| matches!(&it.payload, EntryPayload::Normal(it) if it.0.is_empty());
        let mut emptied = entries
            .iter()
            .filter(|it| is_empty(&it.0))
            .map(|it| it.0.log_id.index);
        let range = emptied.next().map_or(0..0, |first| {
            first..emptied.next_back().unwrap_or(first) + 1
        });
        let mut stored = pin!(self.store.read_in_parts(range));
        for (mut entry, responder) in entries {
            let (id, index) = (entry.log_id, entry.log_id.index);
            if is_empty(&entry) {
                let mut found = stored.as_mut().try_filter(|it| ready(it.log_id == id));
                let missing = || {
                    io::Error::other(format!(
                        "entry {index} is missing from the log, and is not applied yet"
                    ))
                };
                entry = found.try_next().await?.ok_or_else(missing)?;
            }
            let reply = self.applied.lock().await.apply(entry);
            let reply = reply.map_err(|error| self.fail(error))?;
            if let Some(responder) = responder {
                responder.send(reply);
            }
            if index.is_multiple_of(TURN) {
                yield_now().await;
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> State {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        data: StoredSnapshot,
    ) -> io::Result<()> {
        let loaded = self.load(meta.clone(), &data).await;
        loaded.map_err(|error| self.fail(error))?;
        Ok(self.store.set_snapshot(meta, &data).await?)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let current = self.store.snapshot();
        Ok(current.map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

/// An error here would be fatal. So `snapshots` writes the snapshot first, and this announces it.
impl RaftSnapshotBuilder<Types> for State {
    type SnapshotData = StoredSnapshot;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let current = self.get_current_snapshot().await?;
        current.ok_or_else(|| io::Error::other("the log was cut, and there is no snapshot"))
    }
}
