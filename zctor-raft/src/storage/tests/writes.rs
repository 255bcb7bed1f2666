//! Group commits, the cache, the files of snapshots, and a full disk.

use std::pin::pin;
use std::time::Duration;

use openraft::storage::IOFlushed;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn appends_during_a_sync_share_the_next_one() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        node.disk().set_sync_delay(SECOND..=SECOND);
        let start = node.system().now();
        for entry in entries(1, 0..99, 1) {
            store.append([entry], IOFlushed::noop()).await.unwrap();
            node.sleep(SECOND / 1000).await;
        }
        append(&mut store, entries(1, 99..100, 1)).await.unwrap();
        assert_eq!(node.system().now() - start, 2 * SECOND);
    });
}

#[test]
fn reads_during_random_changes_match_a_list() {
    for seed in 0..if is_long() { 20 } else { 1 } {
        simulate(seed, async |node| {
            let mut store = open(&node).await.unwrap();
            store.set_read_limit(1000);
            let below = |limit: u64| node.system().random() % limit;
            let (mut all, mut first) = (Vec::<Entry>::new(), 0);
            for term in 1..150 {
                let end = all.len() as u64;
                let inside = first + below(end - first + 1);
                let before = all[..inside as usize].last().map(|entry| entry.log_id);
                match (below(10), before) {
                    (0, _) => {
                        store.truncate_after(before).await.unwrap();
                        all.truncate(inside as usize);
                    }
                    (1, Some(before)) => {
                        store.purge(before).await.unwrap();
                        first = inside;
                    }
                    (2..5, _) => node.sleep(SECOND / 500).await,
                    _ => {
                        let new = entries(term, end..end + 1 + below(3), below(200) as usize);
                        all.extend(new.clone());
                        store.append(new, IOFlushed::noop()).await.unwrap();
                    }
                }
                assert_eq!(
                    store.try_get_log_entries(..).await.unwrap(),
                    all[first as usize..]
                );
                let (rest, some) = (
                    &all[inside as usize..],
                    store
                        .limited_get_log_entries(inside, u64::MAX)
                        .await
                        .unwrap(),
                );
                assert!(rest.starts_with(&some) && some.is_empty() == rest.is_empty());
                let records: Vec<super::super::records::EntryRecord> =
                    some.into_iter().map(Into::into).collect();
                assert!(records.len() == 1 || postcard::to_vec(&records).unwrap().len() <= 1000);
            }
            let expected = contents(&mut store).await.unwrap();
            store.close().await;
            assert_eq!(
                contents(&mut open(&node).await.unwrap()).await.unwrap(),
                expected
            );
        });
    }
}

#[test]
fn purged_entries_free_their_space() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        for index in 0..100 {
            append(&mut store, entries(1, index..index + 1, 2000))
                .await
                .unwrap();
            store.purge(id(1, index)).await.unwrap();
        }
        assert!(
            node.disk().open("g/log.redb").unwrap().size().unwrap() < store.appended_bytes() / 3
        );
    });
}

#[test]
fn full_disk_holds_writes_and_serves_reads() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        let all = [entries(1, 0..10, 200), entries(1, 10..14, 10_000)].concat();
        append(&mut store, all[..10].into()).await.unwrap();
        node.disk().set_capacity(0);
        let mut writer = store.clone();
        let mut held = pin!(append(&mut writer, all[10..].into()));
        assert!(node.system().timeout(5 * SECOND, &mut held).await.is_err());
        assert!(store.is_full());
        assert_eq!(store.try_get_log_entries(..).await.unwrap(), all);
        assert_refused(
            save_snapshot(&store, id(1, 3), b"state").await,
            "the disk is full",
        );

        node.disk().set_capacity(u64::MAX);
        held.await.unwrap();
        assert!(!store.is_full() && snapshot_files(&node).is_empty());
        node.restart();
        assert_eq!(
            open(&node)
                .await
                .unwrap()
                .try_get_log_entries(..)
                .await
                .unwrap(),
            all
        );
    });
}

#[test]
fn store_on_a_full_disk_closes_and_opens() {
    simulate(0, async |node| {
        node.disk().set_capacity(0);
        assert_refused(open(&node).await, "the disk is full");
        node.disk().set_capacity(u64::MAX);
        let mut store = open(&node).await.unwrap();
        append(&mut store, entries(1, 0..2, 1)).await.unwrap();
        node.disk().set_capacity(0);
        store
            .append(entries(1, 2..6, 10_000), IOFlushed::noop())
            .await
            .unwrap();
        store.close().await;
        assert_eq!(
            open(&node)
                .await
                .unwrap()
                .try_get_log_entries(..)
                .await
                .unwrap(),
            entries(1, 0..2, 1)
        );
    });
}

#[test]
fn start_on_a_full_disk_keeps_the_journal_until_its_checkpoint_is_durable() {
    simulate(0, async |node| {
        let mut store = open(&node).await.unwrap();
        node.disk().set_capacity(0);
        let mut all = Vec::new();
        // Each start makes a checkpoint, until the database has to grow for one.
        let mut refused = 0;
        while refused < 3 {
            let next = entries(1, all.len() as u64..all.len() as u64 + 1, 400);
            match node
                .system()
                .timeout(SECOND, append(&mut store, next.clone()))
                .await
            {
                Ok(written) => all.extend(written.map(|()| next).unwrap()),
                Err(_) => refused += 1,
            }
            node.restart();
            store = open(&node).await.unwrap();
            assert_eq!(store.try_get_log_entries(..).await.unwrap(), all);
        }
        assert!(!all.is_empty());
    });
}

#[test]
fn replaced_snapshot_is_readable_until_dropped() {
    simulate(0, async |node| {
        let store = open(&node).await.unwrap();
        let data: Vec<u8> = (0..1_u32 << 15).flat_map(u32::to_le_bytes).collect();
        save_snapshot(&store, id(1, 1), &data).await.unwrap();
        let (_, old) = store.snapshot().unwrap();
        save_snapshot(&store, id(1, 3), b"").await.unwrap();
        save_snapshot(&store, id(1, 2), b"late").await.unwrap();
        node.sleep(SECOND).await;
        assert_eq!(
            old.read_at(65_000, 1000).await.unwrap(),
            data[65_000..66_000]
        );
        assert_eq!(old.read_at(131_000, 1000).await.unwrap(), data[131_000..]);
        drop(old);
        node.sleep(SECOND).await;
        assert_eq!(snapshot_files(&node).len(), 1);
        assert_eq!(store.snapshot().unwrap().0.last_log_id, Some(id(1, 3)));
    });
}
