//! The disks of simulated nodes.

use std::collections::BTreeSet;
use std::io;
use std::io::ErrorKind::{NotFound, StorageFull};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::sim::{Disk, Sim, SimNode};

const SECOND: Duration = Duration::from_secs(1);

fn contents(node: &SimNode) -> String {
    let file = node.disk().open("log").unwrap();
    let mut bytes = vec![0; file.size().unwrap() as usize];
    assert_eq!(file.read_at(0, &mut bytes).unwrap(), bytes.len());
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns the contents that the file can have after `work` and a restart.
fn outcomes(work: impl Fn(&Sim, &SimNode)) -> BTreeSet<String> {
    let outcome = |seed| {
        let sim = Sim::new(seed);
        let node = sim.system().node("a");
        node.disk().open("log").unwrap();
        node.disk().sync_now().unwrap();
        work(&sim, &node);
        node.restart();
        contents(&node)
    };
    (0..500).map(outcome).collect()
}

#[test]
fn crash_keeps_synced_writes_and_loses_tears_or_reorders_others() {
    let work = |_: &Sim, node: &SimNode| {
        let file = node.disk().open("log").unwrap();
        file.write_at(0, b"ab").unwrap();
        file.sync_now().unwrap();
        file.write_at(2, b"cd").unwrap();
        file.write_at(4, b"ef").unwrap();
    };
    let found = outcomes(work);
    assert!(found.iter().all(|text| text.starts_with("ab")));
    for text in ["ab", "abc", "abcd", "abcde\0", "ab\0\0ef", "abcdef"] {
        assert!(found.contains(text), "{text:?} is not in {found:?}");
    }
}

#[test]
fn kill_keeps_all_writes_and_closes_files() {
    let found = outcomes(|_, node| {
        let file = node.disk().open("log").unwrap();
        file.write_at(0, b"ab").unwrap();
        node.kill();
        node.restart();
        file.write_at(0, b"cd").unwrap_err();
        node.kill();
    });
    assert_eq!(Vec::from_iter(found), ["ab"]);
}

#[test]
fn slow_sync_covers_earlier_writes_once_it_has_returned() {
    let after = |time: Duration| {
        outcomes(|sim, node| {
            node.disk().set_sync_delay(SECOND..=SECOND);
            let file = node.disk().open("log").unwrap();
            file.write_at(0, b"a").unwrap();
            let syncing = file.clone();
            node.spawn(async move { syncing.sync().await });
            sim.run_until_idle();
            file.write_at(1, b"b").unwrap();
            sim.advance(time);
        })
    };
    assert!(after(SECOND / 2).contains(""));
    let found = after(SECOND);
    assert!(found.iter().all(|text| text.starts_with('a')));
    assert!(["a", "a\0", "ab"].iter().all(|text| found.contains(*text)));
    assert!(found.len() > 3, "no torn append has left garbage");
}

#[test]
fn full_disk_refuses_growth_until_room_is_freed() {
    let sim = Sim::new(1);
    let node = sim.system().node("a");
    let disk = node.disk();
    disk.set_capacity(6);
    let [log, other] = ["log", "other"].map(|name| disk.open(name).unwrap());
    other.set_size(3).unwrap();
    for refused in [
        log.write_at(0, b"abcd"),
        log.write_at(u64::MAX, b"a"),
        log.set_size(u64::MAX),
    ] {
        assert_eq!(refused.unwrap_err().kind(), StorageFull);
    }
    log.write_at(0, b"x").unwrap();
    assert_eq!(contents(&node), "xbc");
    disk.rename("other", "log").unwrap();
    assert_eq!(
        (log.size().unwrap_err().kind(), disk.files()),
        (NotFound, vec!["log".to_owned()])
    );
    other.set_size(6).unwrap();
    disk.remove("log").unwrap();
    assert_eq!(disk.remove("log").unwrap_err().kind(), NotFound);
    disk.open("new").unwrap().set_size(6).unwrap();
}

fn store(disk: &Disk, name: &str, text: &str) -> io::Result<()> {
    let file = disk.open(name)?;
    file.set_size(0)?;
    file.write_at(0, text.as_bytes())?;
    file.sync_now()
}

/// Returns true if `update` turns "old" into "new" atomically and durably, wherever the node crashes.
fn survives_crashes(update: fn(&Disk) -> io::Result<()>) -> bool {
    (0..400).all(|seed| {
        let sim = Sim::new(seed);
        let node = sim.system().node("a");
        let disk = node.disk();
        store(&disk, "log", "old").unwrap();
        disk.sync_now().unwrap();
        assert_eq!(disk.operations(), 5);
        disk.crash_after(seed % 8);
        let done = matches!(
            sim.block_on(node.spawn(async move { update(&disk) })),
            Ok(Some(Ok(())))
        );
        assert_eq!(node.is_alive(), done);
        node.disk().heal();
        node.restart();
        contents(&node) == "new" || (!done && contents(&node) == "old")
    })
}

#[test]
fn crash_within_one_poll_finds_each_unsafe_update() {
    assert!(survives_crashes(|disk| {
        store(disk, "tmp", "new")?;
        disk.rename("tmp", "log")?;
        disk.sync_now()
    }));
    assert!(!survives_crashes(|disk| store(disk, "log", "new")));
    assert!(!survives_crashes(|disk| {
        store(disk, "tmp", "new")?;
        disk.rename("tmp", "log")
    }));
    assert!(!survives_crashes(|disk| {
        store(disk, "tmp", "new")?;
        disk.remove("log")?;
        disk.rename("tmp", "log")?;
        disk.sync_now()
    }));
    assert!(!survives_crashes(|disk| {
        let file = disk.open("tmp")?;
        file.write_at(0, b"new")?;
        disk.rename("tmp", "log")?;
        file.sync_now()?;
        disk.sync_now()
    }));
}

#[test]
fn crash_within_a_poll_drops_other_tasks_after_that_poll() {
    let sim = Sim::new(1);
    let node = sim.system().node("a");
    let owners = Arc::new(Mutex::new(0));
    let (held, seen, own) = (Arc::clone(&owners), Arc::clone(&owners), node.clone());
    let sleep = node.sleep(SECOND);
    node.spawn(async move { (sleep.await, held) });
    node.disk().crash_after(0);
    node.spawn(async move {
        assert!(own.disk().open("log").is_err() && own.listen(80).is_err());
        *seen.lock().unwrap() = Arc::strong_count(&seen);
        own.sleep(SECOND).await;
    });
    sim.run_until_idle();
    assert_eq!(
        (*owners.lock().unwrap(), Arc::strong_count(&owners)),
        (3, 1)
    );
}

#[test]
fn crash_undoes_any_unsynced_names_and_the_trace_says_so() {
    let found = BTreeSet::from_iter((0..100).map(|seed| {
        let sim = Sim::builder(seed).trace(true).build();
        let node = sim.system().node("a");
        let disk = node.disk();
        store(&disk, "log", "old").unwrap();
        sim.block_on(disk.sync()).unwrap().unwrap();
        disk.open("log").unwrap().write_at(0, b"new").unwrap();
        store(&disk, "next", "new").unwrap();
        disk.remove("log").unwrap();
        node.restart();
        let (files, trace) = (disk.files().join(" "), sim.trace().to_string());
        assert_eq!(
            files.contains("log"),
            trace.contains("loses the removal of \"log\"")
        );
        if contents(&node) == "old" {
            assert!(trace.contains("the write at 0..3"), "{trace}");
        }
        files
    }));
    assert_eq!(Vec::from_iter(found), ["", "log", "log next", "next"]);
}

#[test]
fn torn_write_can_keep_both_ends_without_the_middle() {
    let found = outcomes(|_, node| {
        store(&node.disk(), "log", &"o".repeat(4096)).unwrap();
        node.disk()
            .open("log")
            .unwrap()
            .write_at(1, &[b'n'; 4094])
            .unwrap();
    });
    assert!(
        found
            .iter()
            .all(|text| text.starts_with('o') && text.ends_with('o'))
    );
    assert!(
        found
            .iter()
            .any(|text| text.starts_with("on") && text.contains("oo") && text.ends_with("no"))
    );
}

#[test]
fn retry_of_a_failed_sync_does_not_save_the_writes() {
    let found = outcomes(|_, node| {
        node.disk().fail_next_sync();
        store(&node.disk(), "log", "ab").unwrap_err();
        node.disk().open("log").unwrap().sync_now().unwrap();
        assert_eq!(contents(node), "ab");
    });
    assert!(found.contains("") && found.contains("ab"));
}

#[test]
fn failed_write_leaves_any_prefix() {
    let found = outcomes(|_, node| {
        node.disk().fail_next_write();
        store(&node.disk(), "log", "ab").unwrap_err();
        store(&node.disk(), "other", "ab").unwrap();
        node.kill();
    });
    assert_eq!(Vec::from_iter(found), ["", "a", "ab"]);
}

#[test]
fn task_that_restarts_its_own_node_reaches_neither_disk_nor_network() {
    let sim = Sim::new(1);
    let node = sim.system().node("a");
    let own = node.clone();
    node.spawn(async move {
        own.restart();
        std::mem::forget((own.disk().open("log").is_ok(), own.listen(80).ok()));
    });
    sim.run_until_idle();
    assert!(node.disk().files().is_empty() && node.listen(80).is_ok());
}
