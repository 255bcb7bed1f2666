//! The lock and the owner of a storage, and backups, with real files.

use std::fs;

use super::*;

#[test]
fn storage_in_use_is_refused_until_its_user_ends() {
    simulate(0, async |node| {
        let scratch = Scratch::new();
        for storage in [
            Storage::directory(scratch.0.join("x/y")),
            Storage::memory(),
            Storage::simulated(&node),
        ] {
            let first = open_at(&node, &storage).await.unwrap();
            assert_refused(
                open_at(&node, &storage).await,
                "is in use by another replica",
            );
            first.close().await;
            let second = open_at(&node, &storage).await.unwrap();
            assert_eq!((second.id(), second.recovery()), (first.id(), None));
            node.restart();
            open_at(&node, &storage).await.unwrap();
        }
    });
}

#[test]
fn directory_in_use_is_refused_after_its_lock_is_deleted_or_replaced() {
    for (name, is_replaced) in [("lock", false), ("lock", true), ("identity", false)] {
        simulate(0, async |node| {
            let scratch = Scratch::new();
            let storage = Storage::directory(&scratch.0);
            let mut first = open_at(&node, &storage).await.unwrap();
            let _ = fs::remove_file(scratch.0.join(name));
            let _ = fs::remove_file(scratch.0.join("lock"));
            if is_replaced {
                fs::write(scratch.0.join(name), "").unwrap();
            }
            assert_refused(open_at(&node, &storage).await, "is in use");
            append(&mut first, entries(1, 0..2, 1)).await.unwrap();
        });
    }
}

#[test]
#[cfg(unix)]
fn store_whose_directory_is_moved_or_emptied_writes_no_more() {
    for is_moved in [false, true] {
        simulate(0, async |node| {
            let scratch = Scratch::new();
            let (path, moved) = (scratch.0.join("data"), scratch.0.join("moved"));
            let storage = Storage::directory(&path);
            let mut first = open_at(&node, &storage).await.unwrap();
            append(&mut first, entries(1, 0..2, 1)).await.unwrap();
            match is_moved {
                true => fs::rename(&path, &moved).unwrap(),
                false => fs::remove_dir_all(&path).unwrap(),
            }
            let _second = open_at(&node, &storage).await.unwrap();
            let files = fs::read_dir(&path).unwrap().count();
            let phrase = "moved, deleted or replaced";
            assert_refused(save_snapshot(&first, id(1, 1), b"state").await, phrase);
            assert_eq!(fs::read_dir(&path).unwrap().count(), files);
            append(&mut first, entries(1, 2..3, 1)).await.unwrap_err();
            assert_refused(first.flush().await, phrase);
            first.close().await;
            if is_moved {
                let mut back = open_at(&node, &Storage::directory(moved)).await.unwrap();
                let found = back.try_get_log_entries(..).await.unwrap();
                assert_eq!(found, entries(1, 0..2, 1));
            }
        });
    }
}

#[test]
fn directory_of_another_replica_is_refused_with_its_names() {
    simulate(0, async |node| {
        let scratch = Scratch::new();
        let storage = Storage::directory(&scratch.0);
        open_at(&node, &storage).await.unwrap().close().await;
        for (group, name) in [("g", "b"), ("h", "a")] {
            let opened = Store::open(&storage, &node.system(), group, name).await;
            assert_refused(opened, "the group \"g\" on the node \"a\"");
        }
        assert_refused(
            open_at(&node, &Storage::directory(scratch.0.join("mark"))).await,
            "cannot use",
        );
    });
}

#[test]
fn backup_is_read_back_unless_damaged() {
    simulate(0, async |node| {
        let scratch = Scratch::new();
        let path = || scratch.0.join("backup");
        let mut store = open_at(&node, &Storage::directory(&scratch.0))
            .await
            .unwrap();
        assert_refused(store.backup(path()).await, "no snapshot");
        save_snapshot(&store, id(2, 7), &b"state".repeat(250_000))
            .await
            .unwrap();
        let leftover = scratch.0.join("backup.0123456789abcdef.new");
        fs::write(&leftover, "half").unwrap();
        assert_eq!(store.backup(path()).await.unwrap(), 7);
        assert!(!leftover.exists());
        for name in ["log.redb", "lock"] {
            let written = store.backup(scratch.0.join(name)).await;
            assert_refused(written, "it is a file of a replica");
        }

        let mut other = open(&node).await.unwrap();
        let (meta, snapshot) = other.read_backup(path()).await.unwrap();
        other.set_snapshot(&meta, &snapshot).await.unwrap();
        assert_eq!(
            contents(&mut other).await.unwrap(),
            contents(&mut store).await.unwrap()
        );

        let intact = fs::read(path()).unwrap();
        for (at, phrase) in [
            (0, "not a zctor-raft backup"),
            (25, "header is damaged"),
            (999, "data is damaged"),
        ] {
            let mut bytes = intact.clone();
            bytes[at] ^= 1;
            fs::write(path(), bytes).unwrap();
            assert_refused(other.read_backup(path()).await, phrase);
        }
        fs::write(path(), &intact[..999]).unwrap();
        assert_refused(other.read_backup(path()).await, "cut short");
    });
}
