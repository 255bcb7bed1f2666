//! Data of released formats opens in this release.
//!
//! Never change the files in `tests/stored/`. For a new format, add a folder and keep the old ones.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_cluster::Cluster;
use zctor_cluster::link::Simulated;
use zctor_raft::{Config, Replica, Storage};

#[actor(replicated)]
enum Diary {
    #[reply(usize)]
    Note { text: String },
    #[query]
    #[reply(String)]
    Text,
}

#[derive(Default, Serialize, Deserialize)]
struct Pages {
    lines: Vec<String>,
}

#[handlers]
impl DiaryActor for Pages {
    fn note(&mut self, text: String, ctx: &mut Context<Diary>) -> usize {
        // A replay must also give the same times and random numbers.
        let time = ctx
            .time()
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap()
            .as_nanos();
        self.lines
            .push(format!("{text} {time} {} {}\n", ctx.random(), ctx.random()));
        self.lines.len()
    }

    fn text(&self) -> String {
        self.lines.concat()
    }
}

fn with_replica(seed: u64, config: Config, test: impl AsyncFnOnce(Replica<Diary>)) {
    let run = Sim::new(seed).run(|system| async move {
        let node = system.node("a");
        let link = zctor_cluster::Config::new("a", Simulated::new(&node));
        let cluster = Cluster::join(&node.system(), link).await.unwrap();
        let replica = Diary::replicate(&cluster, "diary", config.keep_entries(1), Pages::default());
        test(replica.await.unwrap()).await;
    });
    run.unwrap();
}

fn scratch(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&path);
    path
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in fs::read_dir(from).unwrap().map(Result::unwrap) {
        fs::write(
            to.join(file.file_name()),
            fs::read(file.path()).unwrap_or_default(),
        )
        .unwrap();
    }
}

/// Checks the directory and the backup in `folder`.
fn check(folder: &Path, work: &Path) {
    let expected = fs::read_to_string(folder.join("expected.txt")).unwrap();
    copy(&folder.join("replica"), work);
    let restored = Config::new(["a"], Storage::memory()).restore(folder.join("backup"));
    for (config, lines) in [(Config::join(Storage::directory(work)), 5), (restored, 3)] {
        with_replica(2, config, async |replica| {
            let text = replica.handle().text().await.unwrap();
            assert!(text.lines().eq(expected.lines().take(lines)), "{text}");
            assert_eq!(
                replica.handle().note("new".to_owned()).await.unwrap(),
                lines + 1
            );
        });
    }
}

#[test]
fn directory_and_backup_of_each_format_open() {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stored");
    for format in ["1", "2"] {
        check(&stored.join(format), &scratch(&format!("stored-{format}")));
    }
}

/// Leaves the folder for a new format in `target/tmp/stored`.
#[test]
fn directory_and_backup_of_this_release_open() {
    let (folder, work) = (scratch("stored"), scratch("stored-running"));
    fs::create_dir_all(&folder).unwrap();
    with_replica(
        1,
        Config::new(["a"], Storage::directory(&work)),
        async |replica| {
            let diary = replica.handle();
            // The last two are in the log, and count only if the snapshot has their session.
            for text in ["one", "two", "three", "four", "five"] {
                if diary.note(text.to_owned()).await.unwrap() == 3 {
                    replica.backup(folder.join("backup")).await.unwrap();
                }
            }
            fs::write(folder.join("expected.txt"), diary.text().await.unwrap()).unwrap();
            assert!(replica.status().purged > 0);
            // The files as a kill would leave them.
            copy(&work, &folder.join("replica"));
        },
    );
    check(&folder, &scratch("stored-copy"));
}
