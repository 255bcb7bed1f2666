//! The peak memory of a process with a large state: one further copy, as the manual promises.

use std::collections::HashMap;
use std::fs;
use std::time::Duration;

use futures_util::future::try_join;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_cluster::Cluster;
use zctor_raft::{Config, Replica, Storage};

use super::threads::{Folder, join};
use crate::{executors, support};

const MB: usize = 1_000_000;
const STATE: usize = 200 * MB;
const PAGE: usize = 200_000;
/// The caches, buffers and stacks beside the states. It is half of another copy.
const SLACK: usize = 100 * MB;

#[actor(replicated)]
enum Library {
    /// Fills the library up to this size, and returns its size before.
    #[reply(usize)]
    Fill(usize),
}

#[derive(Default, Serialize, Deserialize)]
struct LibraryState(HashMap<usize, String>);

#[handlers]
impl LibraryActor for LibraryState {
    fn fill(&mut self, value: usize) -> usize {
        let before = self.0.len();
        let pages = (before..value / PAGE).map(|number| (number, "x".repeat(PAGE)));
        self.0.extend(pages);
        before * PAGE
    }
}

/// Runs a test in a separate process, in which glibc returns each freed page to the operating
/// system. Otherwise the peak would depend on which threads have freed memory before.
fn measure(test: impl FnOnce() + Send + 'static) {
    support::within(60, || {
        let mut child = support::child_process(test);
        child.env("MALLOC_MMAP_THRESHOLD_", (PAGE / 2).to_string());
        let output = child.output().unwrap();
        print!("{}", String::from_utf8_lossy(&output.stdout));
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        assert!(output.status.success());
    });
}

fn start(cluster: &Cluster, config: Config) -> Replica<Library> {
    let config = config.change_timeout(support::HANG).keep_entries(0);
    let replica = Library::replicate(cluster, "library", config, LibraryState::default());
    replica.wait().unwrap()
}

/// Also makes the last snapshot outdated, because it is a command.
fn fill(replica: &Replica<Library>) -> usize {
    let library = replica.handle();
    library.fill(STATE).timeout(support::HANG).wait().unwrap()
}

/// The resident memory of the process without any state.
struct Baseline(usize);

impl Baseline {
    fn now() -> Baseline {
        Baseline(status("VmRSS:"))
    }

    /// Checks that the peak since the last call is no more than `states` copies, and resets it.
    #[track_caller]
    fn assert_peak(&self, step: &str, states: usize) {
        let peak = status("VmHWM:") - self.0;
        println!("{step}: {} MB", peak / MB);
        assert!(peak < states * STATE + SLACK, "{step} takes too much");
        fs::write("/proc/self/clear_refs", "5").unwrap();
    }
}

fn status(field: &str) -> usize {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(field));
    let kibibytes = line.unwrap().trim_end_matches("kB").trim();
    kibibytes.parse::<usize>().unwrap() * 1024
}

#[test]
#[ignore = "slow, and needs 500 MB of memory"]
fn snapshots_and_backups_take_one_further_copy() {
    measure(|| {
        let folder = Folder::new("memory-snapshots");
        let (system, backup) = (executors::system(), folder.0.join("backup"));
        let clusters = join(&system);
        let baseline = Baseline::now();
        let storage = Storage::directory(folder.0.join("a"));
        let replica = start(&clusters[0], Config::new(["a"], storage));
        fill(&replica);
        baseline.assert_peak("the state", 1);

        replica.snapshot().wait().unwrap();
        baseline.assert_peak("a snapshot", 2);

        fill(&replica);
        replica.backup(&backup).wait().unwrap();
        baseline.assert_peak("a backup", 2);

        replica.backup_unconfirmed(&backup).wait().unwrap();
        baseline.assert_peak("an unconfirmed backup", 2);

        fill(&replica);
        // Futures are polled in order, so the backup begins first.
        let both = try_join(replica.backup_unconfirmed(&backup), replica.snapshot());
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.unwrap().block_on(both).unwrap();
        baseline.assert_peak("a snapshot beside an unconfirmed backup", 2);
        system.shutdown().wait().unwrap();
    });
}

#[test]
#[ignore = "slow, and needs 500 MB of memory"]
fn loading_a_snapshot_takes_no_further_copy() {
    measure(|| {
        let folder = Folder::new("memory-loading");
        let (system, backup) = (executors::system(), folder.0.join("backup"));
        let storage = |name| Storage::directory(folder.0.join(name));
        let clusters = join(&system);
        let baseline = Baseline::now();
        let replica = start(&clusters[0], Config::new(["a"], storage("a")));
        fill(&replica);
        replica.backup(&backup).wait().unwrap();
        replica.stop().wait().unwrap();
        baseline.assert_peak("a backup", 2);

        let replica = start(&clusters[0], Config::new(["a"], storage("a")));
        assert_eq!(fill(&replica), STATE);
        replica.stop().wait().unwrap();
        baseline.assert_peak("a restart", 1);

        let config = Config::new(["a"], storage("restored")).restore(&backup);
        let leader = start(&clusters[0], config);
        assert_eq!(fill(&leader), STATE);
        baseline.assert_peak("a restore", 1);

        let learner = start(&clusters[1], Config::join(storage("b")));
        leader.add_learner("b").wait().unwrap();
        while learner.status().applied < leader.status().applied {
            std::thread::sleep(Duration::from_millis(10));
        }
        baseline.assert_peak("the leader and a new member", 2);
        system.shutdown().wait().unwrap();
    });
}
