//! A power loss in place of each operation of the disk.

use super::*;

/// Creates, changes and closes a store. Records its contents after each acknowledged change.
async fn work(node: &SimNode, acknowledged: &mut Vec<(u64, Contents)>) -> io::Result<()> {
    let store = &mut open(node).await?;
    for step in 0..11 {
        match step {
            0 => {}
            1 => store.set_group(b"founders".into()).await?,
            2 => store.save_vote(&Vote::new(1, 7)).await?,
            3 => append(store, entries(1, 0..6, 100)).await?,
            4 => save_snapshot(store, id(1, 2), b"first").await?,
            5 => store.save_vote(&Vote::new_committed(2, 8)).await?,
            6 => {
                store.truncate_after(Some(id(1, 3))).await?;
                append(store, entries(2, 4..5, 1)).await?;
            }
            // The file grows.
            7 => append(store, entries(2, 5..6, 12_000)).await?,
            8 => save_snapshot(store, id(2, 9), &[5; 70_000]).await?,
            9 => {
                store.purge(id(2, 9)).await?;
                append(store, entries(2, 10..12, 1)).await?;
            }
            _ => append(store, entries(2, 12..13, 1)).await?,
        }
        acknowledged.push((store.id(), Contents::default()));
        acknowledged[step].1 = contents(store).await?;
    }
    store.close().await;
    Ok(())
}

#[test]
fn crash_at_each_disk_operation_keeps_acknowledged_changes() {
    let mut expected = Vec::new();
    let operations = simulate(0, async |node| {
        work(&node, &mut expected).await.unwrap();
        node.disk().operations()
    });
    let mut torn = 0;
    let (rounds, stride) = if is_long() { (3, 1) } else { (1, 7) };
    for seed in (0..operations * rounds).step_by(stride) {
        simulate(seed, async |node| {
            let mut acknowledged = Vec::new();
            node.disk().crash_after(seed % operations);
            let _ = work(&node, &mut acknowledged).await;
            node.restart();
            if node.system().random().is_multiple_of(2) {
                // The recovery crashes too.
                node.disk().crash_after(node.system().random() % 14);
                let _open = open(&node).await;
                node.restart();
            }
            node.disk().heal();
            let mut store = open(&node)
                .await
                .unwrap_or_else(|error| panic!("seed {seed}: {error}"));
            let found = contents(&mut store).await.unwrap();
            let mut allowed = expected
                .iter()
                .skip(acknowledged.len().saturating_sub(1))
                .take(2);
            assert!(
                allowed.any(|(_, contents)| *contents == found),
                "seed {seed}: {found:?}"
            );
            assert!(acknowledged.iter().all(|(id, _)| *id == store.id()));
            assert_eq!(snapshot_files(&node).len(), found.snapshot.iter().len());
            torn += u32::from(
                store
                    .recovery()
                    .is_some_and(|text| text.contains("torn tail")),
            );
            store.save_vote(&Vote::new(9, 9)).await.unwrap();
        });
    }
    assert!(torn > 0);
}

#[test]
fn crash_during_the_upgrade_of_format_1_keeps_the_log() {
    for seed in 0..if is_long() { 60 } else { 4 } {
        simulate(seed, async |node| {
            // Too large for the journal, without which the files are those of format 1.
            let (mut store, all) = (open(&node).await.unwrap(), entries(1, 0..2, 1000));
            append(&mut store, all.clone()).await.unwrap();
            node.kill();
            node.restart();
            let identity = node.disk().open("g/identity").unwrap();
            let version = super::super::records::seal(&1_u32);
            identity
                .write_at("zctor-raft replica\n".len() as u64, &version)
                .unwrap();
            identity.sync_now().unwrap();
            node.disk().remove("g/journal").unwrap();
            node.disk().sync_now().unwrap();

            node.disk().crash_after(seed * 3 % 20);
            let _open = open(&node).await;
            node.restart();
            node.disk().heal();
            let mut upgraded = open(&node).await.unwrap();
            assert_eq!(upgraded.id(), store.id());
            assert_eq!(upgraded.try_get_log_entries(..).await.unwrap(), all);
        });
    }
}

#[test]
fn failed_write_or_sync_ends_all_writes() {
    for seed in 0..6 {
        simulate(seed, async |node| {
            let mut store = open(&node).await.unwrap();
            append(&mut store, entries(1, 0..2, 1)).await.unwrap();
            match seed % 2 {
                0 => node.disk().fail_next_write(),
                _ => node.disk().fail_next_sync(),
            }
            append(&mut store, entries(1, 2..3, 1)).await.unwrap_err();
            store.save_vote(&Vote::new(2, 2)).await.unwrap_err();
            assert!(matches!(store.failure(), Some(StorageError::Io { .. })));
            node.restart();
            let mut store = open(&node).await.unwrap();
            assert_eq!(
                store.try_get_log_entries(..2).await.unwrap(),
                entries(1, 0..2, 1)
            );
        });
    }
}
