//! Faults of one process on a SQLite file.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use zctor_rig::bank::{Balancer, Load, Node, Tables};
use zctor_rig::http::Response;
use zctor_rig::{Folder, fastrand};

use super::run;
use crate::setup::{File, current};

const KILLS: u64 = 25;

/// The processes of `bank` on one file, one after the other, and their clients.
pub struct Bank {
    pub load: Load,
    pub node: Node,
    file: File,
}

impl Bank {
    pub fn start(path: &Path) -> Bank {
        run::seed();
        let (mut node, file) = (Node::new("bank"), File(path.display().to_string()));
        node.start(current(), &file.0);
        let load = Load::start_at(&Balancer::of([&node]), run::pace(8, 20));
        // A kill at a random time must interrupt requests.
        load.keep_full_pace();
        load.progress();
        Bank { load, node, file }
    }

    fn spawn(&mut self) {
        self.node.spawn(current(), &self.file.0);
    }

    fn terminate(&self) {
        self.node.terminate();
        let log = format!("{}-wal", self.file.0);
        assert!(!Path::new(&log).exists(), "bank has not closed its store");
    }

    /// Returns the messages of all responses with the status 503.
    pub fn errors(&self) -> Vec<String> {
        let responses = (self.load.attempts().failed.into_iter()).map(|(_, response)| response);
        let errors = responses.filter(|response| response.status() == Some(503));
        errors.map(|response| response.body().to_owned()).collect()
    }

    /// Checks the balances, and the file after a shutdown.
    pub fn audit(mut self) {
        self.load.progress();
        self.file.audit_entries();
        self.load.audit(&self.file);
        self.terminate();
        self.load.settle(&self.file);
        self.file.audit_entries();
        assert_eq!(self.file.rows("PRAGMA integrity_check"), ["ok"]);
    }
}

fn pause_up_to(milliseconds: u64) {
    thread::sleep(Duration::from_millis(fastrand::u64(..=milliseconds)));
}

#[test]
#[ignore = "slow"]
fn kills_lose_nothing() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder.path().join("killed.db"));
    let (kills, mut longest) = (KILLS * run::rounds().end, Duration::ZERO);
    for number in 0..kills {
        pause_up_to(300);
        bank.node.check_alive();
        bank.node.kill();
        if number % 5 == 0 {
            // One more kill, while the process recovers the store.
            bank.spawn();
            pause_up_to(50);
            bank.node.kill();
        }
        let begun = Instant::now();
        bank.spawn();
        bank.load.progress();
        longest = longest.max(begun.elapsed());
    }
    let failed = bank.load.attempts().failed;
    let interrupted = (failed.iter()).filter(|(_, response)| *response == Response::Interrupted);
    let interrupted = interrupted.count();
    assert!(interrupted > 0, "no kill has interrupted a request");
    println!(
        "{kills} kills have interrupted {interrupted} requests; work resumed within {longest:.2?}"
    );
    bank.audit();
}

#[test]
#[ignore = "slow"]
fn sigterm_finishes_open_requests_and_closes_file() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder.path().join("terminated.db"));
    for _ in 0..3 * run::rounds().end {
        bank.terminate();
        bank.spawn();
        bank.load.progress();
    }
    let errors = bank.errors();
    assert!(errors.is_empty(), "requests have failed: {errors:?}");
    bank.audit();
}

#[test]
#[ignore = "slow"]
fn read_only_folder_is_refused_and_unchanged() {
    let folder = Folder::new();
    let [store, program, read_only] =
        ["used.db", "bank", "read-only"].map(|name| folder.path().join(name));
    Bank::start(&store).audit();
    let set_mode =
        |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
    // Permissions do not bind root, and another user may be unable to reach the program. A file that
    // this process has written could still be open in a child of another test, and would not start.
    zctor_rig::run(Command::new("cp").arg(current()).arg(&program));
    set_mode(&program, 0o755);
    fs::create_dir(&read_only).unwrap();
    fs::copy(&store, read_only.join("old.db")).unwrap();
    set_mode(&read_only.join("old.db"), 0o444);

    set_mode(&read_only, 0o555);
    let outputs = ["new.db", "old.db"].map(|name| {
        let mut bank = folder.command("timeout");
        bank.arg(zctor_rig::patience().as_secs().to_string());
        bank.arg(&program).args(["--listen=127.0.0.1:0", "--store"]);
        (name, bank.arg(read_only.join(name)).output())
    });
    set_mode(&read_only, 0o755);

    for (name, output) in outputs {
        let output = output.unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        println!("{}", error.trim());
        assert_eq!(output.status.code(), Some(1), "{name}: {error}");
        assert!(
            error.contains(name) && error.contains("allowed to write"),
            "this error lacks the file or the remedy: {error}"
        );
    }
    let files = fs::read_dir(&read_only).unwrap();
    let names = Vec::from_iter(files.map(|file| file.unwrap().file_name()));
    assert_eq!(names, ["old.db"]);
    let [copy, original] = [read_only.join("old.db"), store].map(|file| fs::read(file).unwrap());
    assert!(copy == original, "the read-only file has changed");
}
