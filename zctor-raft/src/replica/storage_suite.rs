//! openraft's own tests of storage, on `Store` and `State`.

use std::io;

use futures_util::Stream;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use zctor::System;

use super::state::{Snapshot, State};
use crate::storage::tests::{Scratch, simulate};
use crate::storage::{Storage, Store, StoredSnapshot};
use crate::types::{LogId, SnapshotMeta, StoredMembership, Types};

/// A `State` that writes a snapshot before openraft builds one, as a `Member` does.
struct Snapshotting(State, Store);

impl RaftStateMachine<Types> for Snapshotting {
    type SnapshotData = StoredSnapshot;
    type SnapshotBuilder = State;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        self.0.applied_state().await
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        self.0.apply(entries).await
    }

    async fn get_snapshot_builder(&mut self) -> State {
        let mut writer = self.1.snapshot_writer();
        let applied = self.0.applied.lock().await;
        applied
            .machine
            .as_ref()
            .unwrap()
            .capture()
            .unwrap()
            .write(&mut writer)
            .unwrap();
        let meta = applied.meta.clone();
        drop(applied);
        self.1
            .set_snapshot(&meta, &writer.finish().await.unwrap())
            .await
            .unwrap();
        self.0.get_snapshot_builder().await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        data: StoredSnapshot,
    ) -> io::Result<()> {
        self.0.install_snapshot(meta, data).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        self.0.get_current_snapshot().await
    }
}

struct Builder(System, fn(&Scratch) -> Storage);

impl StoreBuilder<Types, Store, Snapshotting, Scratch> for Builder {
    async fn build(&self) -> Result<(Scratch, Store, Snapshotting), openraft::StorageError<Types>> {
        let scratch = Scratch::new();
        let store = Store::open(&self.1(&scratch), &self.0, "g", "a")
            .await
            .unwrap();
        let (stopper, _) = tokio::sync::mpsc::channel(1);
        let state = State::new(
            crate::machine::tests::Group::new().machine,
            store.clone(),
            stopper,
        );
        Ok((scratch, store.clone(), Snapshotting(state, store)))
    }
}

/// Runs the suite in a simulation, where its sleeps take no time.
fn run(storage: fn(&Scratch) -> Storage) {
    simulate(0, async |node| {
        Suite::test_all(Builder(node.system(), storage))
            .await
            .unwrap()
    });
}

#[test]
fn memory_passes_the_suite_of_openraft() {
    run(|_| Storage::memory());
}

#[test]
fn directory_passes_the_suite_of_openraft() {
    run(|scratch| Storage::directory(&scratch.0));
}
