//! Files and paths that cannot be a store, and a second process.

use std::fs;

use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run};
use crate::rig::{Rig, fails_with, on_file};
use crate::support::child_process;

async fn is_refused_untouched(rig: &Rig, words: &[&str]) {
    let before = fs::read(rig.path()).unwrap();
    let error = fails_with(Store::open(&rig.node.system(), rig.path()).await, words);
    assert!(error.to_string().contains("actors.db"), "{error}");
    assert!(
        fs::read(rig.path()).unwrap() == before,
        "the file has changed: {error}"
    );
}

#[test]
fn foreign_file_is_refused_untouched() {
    on_file(async |rig| {
        for text in ["x", "name,cents\nalice,100\n", &"text ".repeat(2_000)] {
            fs::write(rig.path(), text).unwrap();
            is_refused_untouched(&rig, &["not a store"]).await;
        }
        fs::remove_file(rig.path()).unwrap();
        rig.sql()
            .execute_batch("CREATE TABLE users (name)")
            .unwrap();
        is_refused_untouched(&rig, &["another program"]).await;
        assert_eq!(fs::read_dir(rig.beside("")).unwrap().count(), 1);
    });
}

#[test]
fn damaged_or_newer_file_is_refused_untouched() {
    on_file(async |rig| {
        run(&rig.start().await, "a", &[Write(1)]).await;
        rig.stop().await;
        let whole = fs::read(rig.path()).unwrap();
        let overwritten = [&whole[..4_096], &vec![0xa5; whole.len() - 4_096]].concat();
        for damaged in [&whole[..50], &whole[..whole.len() / 2], &overwritten] {
            fs::write(rig.path(), damaged).unwrap();
            is_refused_untouched(&rig, &["restore a backup"]).await;
        }
        fs::write(rig.path(), whole).unwrap();
        rig.sql().execute_batch("PRAGMA user_version = 2").unwrap();
        is_refused_untouched(&rig, &["format 2", "upgrade"]).await;
    });
}

#[test]
fn log_of_another_database_is_refused_untouched() {
    on_file(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        run(&notebooks, "a", &[Write(1)]).await;
        store.backup(rig.beside("backup.db")).await.unwrap();
        run(&notebooks, "a", &[Write(2)]).await;
        // The log that a crash would leave.
        let (path, log) = (rig.beside("actors.db-wal"), rig.beside("log"));
        fs::copy(&path, &log).unwrap();
        rig.stop().await;
        fs::copy(&log, &path).unwrap();

        fs::remove_file(rig.path()).unwrap();
        let opened = Store::open(&rig.node.system(), rig.path()).await;
        fails_with(opened, &["missing", "actors.db-wal"]);
        assert!(!rig.path().exists());
        fs::write(rig.path(), "").unwrap();
        is_refused_untouched(&rig, &["empty", "actors.db-wal"]).await;
        fs::copy(rig.beside("backup.db"), rig.path()).unwrap();
        is_refused_untouched(&rig, &["another database", "move the log away"]).await;
        assert!(fs::read(&path).unwrap() == fs::read(&log).unwrap());

        fs::remove_file(&path).unwrap();
        assert_eq!(lines(&rig.start().await, "a").await, [1]);
    });
}

#[cfg(unix)]
#[test]
fn nothing_is_acknowledged_while_a_file_of_the_store_is_moved() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        for name in ["actors.db", "actors.db-wal"] {
            fs::rename(rig.beside(name), rig.beside("moved")).unwrap();
            let refused = notebooks.get("a").run(vec![Write(0)]).await;
            let error = fails_with(refused, &[name, "moved"]);
            assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
            fs::rename(rig.beside("moved"), rig.beside(name)).unwrap();
            run(&notebooks, "a", &[Write(1)]).await;
        }
        assert_eq!(lines(&rig.restart().await, "a").await, [1, 1]);
    });
}

#[test]
fn missing_folder_is_not_created_and_a_folder_is_no_store() {
    on_file(async |rig| {
        let open = |name| Store::open(&rig.node.system(), rig.beside(name));
        fails_with(open("volume/actors.db").await, &["volume", "mount"]);
        fails_with(open("").await, &["is a folder"]);
        assert_eq!(fs::read_dir(rig.beside("")).unwrap().count(), 0);
    });
}

#[cfg(unix)]
#[test]
fn read_only_folder_is_refused_with_the_remedy() {
    use std::os::unix::fs::PermissionsExt;

    on_file(async |rig| {
        fs::set_permissions(rig.beside(""), fs::Permissions::from_mode(0o555)).unwrap();
        // Permissions do not bind root.
        if fs::write(rig.beside("probe"), "").is_err() {
            fails_with(
                Store::open(&rig.node.system(), rig.path()).await,
                &["actors.db", "allowed to write"],
            );
        }
    });
}

#[test]
fn empty_file_and_a_url_with_spaces_open() {
    on_file(async |rig| {
        let path = rig.beside("my wallets.db");
        fs::write(&path, "").unwrap();
        let url = format!("sqlite://{}?mode=rwc", path.display());
        let store = Store::open(&rig.node.system(), url).await.unwrap();
        run(
            &rig.notebooks(&store, |builder| builder).await,
            "a",
            &[Write(1)],
        )
        .await;
        rig.stop().await;
        fs::rename(path, rig.path()).unwrap();
        assert_eq!(lines(&rig.start().await, "a").await, [1]);
    });
}

#[test]
fn second_process_is_refused_and_the_first_goes_on() {
    const PATH: &str = "ZCTOR_TEST_STORE";
    let second = || {
        child_process(|| {
            let (system, path) = (
                System::builder().build().unwrap(),
                std::env::var_os(PATH).unwrap(),
            );
            fails_with(
                Store::open(&system, path).wait(),
                &["actors.db", "already open"],
            );
        })
    };
    // The second process ends here, before it would make a store of its own.
    drop(second());
    on_file(async |rig| {
        let notebooks = rig.start().await;
        let output = second().env(PATH, rig.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        fails_with(
            Store::open(&rig.sim, rig.path()).await,
            &["already open", "clone"],
        );
        assert_eq!(run(&notebooks, "a", &[Write(1)]).await, [1]);
    });
}

#[cfg(unix)]
#[test]
fn deleted_lock_file_admits_no_second_writer() {
    on_file(async |rig| {
        let old = rig.start().await;
        run(&old, "a", &[Write(1)]).await;
        fs::remove_file(rig.beside("actors.db-lock")).unwrap();
        let store = Store::open(&rig.sim.node("new").system(), rig.path())
            .await
            .unwrap();
        let new = rig.notebooks(&store, |builder| builder).await;
        fails_with(old.get("a").append(9).await, &["another process"]);
        assert_eq!(run(&new, "a", &[Write(2)]).await, [1, 2]);
        fails_with(old.get("a").lines().await, &["another process"]);
    });
}
