//! Tests of `Store`, and their helpers.

mod corruption;
mod crashes;
mod directory;
mod space;
mod writes;

use std::io;
use std::ops::Range;
use std::path::PathBuf;

use openraft::EntryPayload;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt};
use zctor::sim::{Sim, SimNode};

use super::records::LogIdRecord;
use super::{Storage, StorageError, Store};
use crate::runtime::scoped;
use crate::types::{Entry, LogId, Payload, SnapshotMeta, Vote};

fn is_long() -> bool {
    std::env::var_os("ZCTOR_LONG_TESTS").is_some()
}

/// Runs a test with one simulated node.
pub(crate) fn simulate<T>(seed: u64, test: impl AsyncFnOnce(SimNode) -> T) -> T {
    let sim = Sim::builder(seed).step_limit(1_000_000).build();
    let test = test(sim.system().node("a"));
    sim.block_on(scoped(sim.system(), test)).unwrap()
}

async fn open(node: &SimNode) -> Result<Store, StorageError> {
    open_at(node, &Storage::simulated(node)).await
}

async fn open_at(node: &SimNode, storage: &Storage) -> Result<Store, StorageError> {
    Store::open(storage, &node.system(), "g", "a").await
}

fn id(term: u64, index: u64) -> LogId {
    LogIdRecord { term, index }.into()
}

/// Makes entries whose payloads repeat their term and index.
fn entries(term: u64, indexes: Range<u64>, repeats: usize) -> Vec<Entry> {
    let entry = |index| Entry {
        log_id: id(term, index),
        payload: EntryPayload::Normal(Payload(format!("<{term}:{index}>").repeat(repeats).into())),
    };
    indexes.map(entry).collect()
}

async fn append(store: &mut Store, entries: Vec<Entry>) -> io::Result<()> {
    store
        .blocking_append(entries)
        .await
        .map_err(io::Error::other)
}

async fn save_snapshot(store: &Store, last: LogId, data: &[u8]) -> Result<(), StorageError> {
    let mut writer = store.snapshot_writer();
    for part in data.chunks(50_000) {
        writer.append(part.into()).await?;
    }
    let meta = SnapshotMeta {
        last_log_id: Some(last),
        ..SnapshotMeta::default()
    };
    store.set_snapshot(&meta, &writer.finish().await?).await
}

/// The durable contents of a store.
#[derive(Debug, Default, PartialEq)]
struct Contents {
    group: Option<Vec<u8>>,
    vote: Option<Vote>,
    ends: [Option<LogId>; 2],
    entries: Vec<Entry>,
    snapshot: Option<(SnapshotMeta, u32)>,
}

async fn contents(store: &mut Store) -> io::Result<Contents> {
    let log = store.get_log_state().await?;
    let snapshot = match store.snapshot() {
        Some((meta, data)) => Some((meta, crc32fast::hash(&data.read_at(0, usize::MAX).await?))),
        None => None,
    };
    Ok(Contents {
        group: store.group(),
        vote: store.read_vote().await?,
        ends: [log.last_purged_log_id, log.last_log_id],
        entries: store.try_get_log_entries(..).await?,
        snapshot,
    })
}

fn snapshot_files(node: &SimNode) -> Vec<String> {
    node.disk()
        .files()
        .into_iter()
        .filter(|name| name.contains("snapshot"))
        .collect()
}

#[track_caller]
fn assert_refused<T>(result: Result<T, StorageError>, phrase: &str) {
    let text = result.err().expect("an error").to_string();
    assert!(text.contains(phrase), "{text}");
}

/// A path in the temporary directory, which is removed at the end.
pub(crate) struct Scratch(pub(crate) PathBuf);

impl Scratch {
    pub(crate) fn new() -> Self {
        let random = std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 0);
        Self(std::env::temp_dir().join(format!("zctor-raft-{random:x}")))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
