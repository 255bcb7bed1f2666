//! Space and memory that are no longer needed.

use std::time::Duration;

use futures_util::{FutureExt, TryStreamExt};

use super::*;

const SECOND: Duration = Duration::from_secs(1);
const MIB: u64 = 1 << 20;

fn file_bytes(node: &SimNode) -> u64 {
    node.disk().open("g/log.redb").unwrap().size().unwrap()
}

/// Writes a log of 2 MiB, and purges all but its last two entries.
async fn cut_large_log(node: &SimNode) -> Store {
    let mut store = open(node).await.unwrap();
    append(&mut store, entries(1, 0..32, 11_000)).await.unwrap();
    append(&mut store, entries(1, 32..34, 1000)).await.unwrap();
    store.purge(id(1, 31)).await.unwrap();
    store.flush().await.unwrap();
    assert!(file_bytes(node) > 2 * MIB);
    store
}

#[test]
fn idle_store_returns_the_space_of_a_cut_log() {
    for restarts in [false, true] {
        simulate(0, async |node| {
            let mut store = cut_large_log(&node).await;
            if restarts {
                node.restart();
                store = open(&node).await.unwrap();
            }
            node.sleep(15 * SECOND).await;
            assert!(file_bytes(&node) < MIB, "{}", file_bytes(&node));
            let found = store.try_get_log_entries(..).await.unwrap();
            assert_eq!(found, entries(1, 32..34, 1000));
            let operations = node.disk().operations();
            node.sleep(100 * SECOND).await;
            assert_eq!(node.disk().operations(), operations);
        });
    }
}

#[test]
fn purge_of_more_entries_than_one_checkpoint_deletes_is_completed() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        append(&mut store, entries(1, 0..2500, 1)).await.unwrap();
        store.purge(id(1, 2498)).await.unwrap();
        node.sleep(15 * SECOND).await;
        let space = store.0.shared.space().unwrap();
        assert!(!space.has_purged && space.entry_bytes < 32);
    });
}

#[test]
fn busy_store_keeps_only_the_space_of_its_usual_log() {
    for usual in [MIB / 10, 10 * MIB] {
        simulate(0, async |node| {
            let mut store = cut_large_log(&node).await;
            store.set_usual_bytes(usual);
            for index in 34..40 {
                let next = entries(1, index..index + 1, 1);
                append(&mut store, next).await.unwrap();
                node.sleep(4 * SECOND).await;
            }
            assert_eq!(file_bytes(&node) < MIB, usual < MIB);
            node.sleep(25 * SECOND).await;
            assert!(file_bytes(&node) < MIB);
        });
    }
}

#[test]
fn crash_or_full_disk_while_space_returns_keeps_the_log() {
    let operations = simulate(0, async |node| {
        let _store = cut_large_log(&node).await;
        let before = node.disk().operations();
        node.sleep(15 * SECOND).await;
        node.disk().operations() - before
    });
    let stride = if is_long() { 5 } else { 25 };
    for seed in (0..operations).step_by(stride) {
        simulate(seed, async |node| {
            let _store = cut_large_log(&node).await;
            match seed {
                0 => node.disk().set_capacity(0),
                _ => node.disk().crash_after(seed),
            }
            node.sleep(15 * SECOND).await;
            node.restart();
            node.disk().heal();
            let mut store = open(&node).await.unwrap();
            let found = store.try_get_log_entries(..).await.unwrap();
            assert_eq!(found, entries(1, 32..34, 1000), "seed {seed}");
        });
    }
}

#[test]
fn snapshot_whose_caller_is_gone_frees_the_one_before() {
    simulate(0, async |node| {
        let store = open(&node).await.unwrap();
        save_snapshot(&store, id(1, 1), b"old").await.unwrap();
        let mut writer = store.snapshot_writer();
        writer.append(b"new".into()).await.unwrap();
        let data = writer.finish().await.unwrap();
        let meta = SnapshotMeta {
            last_log_id: Some(id(1, 2)),
            ..SnapshotMeta::default()
        };
        assert!(store.set_snapshot(&meta, &data).now_or_never().is_none());
        node.sleep(SECOND).await;
        assert_eq!(snapshot_files(&node).len(), 1);
    });
}

#[test]
fn deleted_snapshot_is_named_and_not_created_again() {
    simulate(0, async |node| {
        let store = open(&node).await.unwrap();
        save_snapshot(&store, id(1, 1), b"state").await.unwrap();
        node.disk().remove(&snapshot_files(&node)[0]).unwrap();
        let (_, data) = store.snapshot().unwrap();
        assert_refused(data.read_at(0, 5).await, "is corrupt: the file is missing");
        assert!(snapshot_files(&node).is_empty());
    });
}

#[test]
fn entries_to_apply_are_read_in_parts() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        store.set_read_limit(1000);
        let all = entries(1, 0..20, 80);
        append(&mut store, all.clone()).await.unwrap();
        let mut reader = store.clone();
        let found: Vec<_> = reader.read_in_parts(3..20).try_collect().await.unwrap();
        assert_eq!(found, all[3..]);

        // openraft collects this stream.
        let found: Vec<_> = reader
            .entries_stream(3..)
            .await
            .try_collect()
            .await
            .unwrap();
        assert_eq!(found, entries(1, 3..20, 0));

        // The stream has not read the entries that are purged here, and must not skip them.
        let mut stream = std::pin::pin!(reader.entries_stream(..).await);
        stream.try_next().await.unwrap();
        store.purge(id(1, 10)).await.unwrap();
        let error = stream.try_collect::<Vec<_>>().await.unwrap_err();
        assert!(error.to_string().contains("is missing"), "{error}");
    });
}
