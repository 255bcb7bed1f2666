//! The disks of simulated nodes.

use std::collections::BTreeSet;
use std::io::ErrorKind::{NotFound, StorageFull};
use std::time::Duration;

use zctor::sim::{Sim, SimNode};

const SECOND: Duration = Duration::from_secs(1);

fn contents(node: &SimNode) -> String {
    let file = node.disk().open("log").unwrap();
    let mut bytes = vec![0; file.size().unwrap() as usize];
    assert_eq!(file.read_at(0, &mut bytes).unwrap(), bytes.len());
    String::from_utf8(bytes).unwrap()
}

/// Returns the contents that the file can have after `work` and a restart.
fn outcomes(work: impl Fn(&Sim, &SimNode)) -> BTreeSet<String> {
    let outcome = |seed| {
        let sim = Sim::new(seed);
        let node = sim.system().node("a");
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
    for text in ["ab", "abc", "abc\0", "abcd", "ab\0\0ef", "abcdef"] {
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
    assert_eq!(Vec::from_iter(after(SECOND)), ["a", "a\0", "ab"]);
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
