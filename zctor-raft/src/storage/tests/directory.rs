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
        assert_eq!(store.backup(path()).await.unwrap(), 7);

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
