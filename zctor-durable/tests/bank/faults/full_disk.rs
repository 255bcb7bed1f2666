//! A full disk under the store. It is a tmpfs, so these tests fail without the right to mount one.

use std::thread;
use std::time::{Duration, Instant};

use zctor_rig::SmallDisk;
use zctor_rig::bank::Load;

use super::run;
use super::sqlite::Bank;
use super::stage::{Stage, plain_nodes, server};
use crate::setup::balance;

#[test]
#[ignore = "needs root, to mount a tmpfs"]
fn sqlite_serves_reads_names_remedy_and_resumes() {
    let disk = SmallDisk::mount();
    let bank = Bank::start(&disk.path().join("full.db"));
    let (saver, savings) = Load::SAVER;
    for _ in run::rounds() {
        bank.load.forget_attempts();
        disk.fill();
        bank.load
            .wait_until("writes fail", || bank.errors().len() >= 80);
        // The clients keep trying, so these reads are among writes that fail.
        for _ in 0..100 {
            let read = bank.node.request(&balance(saver));
            assert_eq!(read.number(), Some(savings), "{read:?}");
        }
        disk.free();
        bank.load.progress();
        let errors = bank.errors();
        println!("503: {}", errors[0]);
        for error in errors {
            let parts = ["full.db", "disk is full", "free some space"];
            assert!(
                parts.iter().all(|part| error.contains(part)),
                "this error lacks the file, the cause or the remedy: {error}"
            );
        }
    }
    bank.audit();
}

/// Fills the disk of the tables. On a full disk of the write-ahead log, PostgreSQL would crash.
#[test]
#[ignore = "needs PostgreSQL, and root to mount a tmpfs"]
fn postgres_has_cause_logged_and_resumes() {
    const CAUSE: &str = "No space left on device";
    let (disk, server) = (SmallDisk::mount(), server());
    server.sql(&format!(
        "CREATE TABLESPACE small LOCATION '{}';
         GRANT CREATE ON TABLESPACE small TO bank;
         ALTER ROLE bank SET default_tablespace = small",
        disk.path().display().to_string().replace('\'', "''")
    ));
    let port = server.port();
    Stage::start(server, &[port], plain_nodes()).repeat(|stage| {
        let failures = || stage.server.log().matches(CAUSE).count();
        let before = failures();
        disk.fill();
        stage.load.wait_until("writes fail", || failures() > before);
        stage.load.wait_until("a node logs the cause", || {
            let log = String::from_iter(stage.nodes.iter().map(|node| node.log()));
            let line = log.lines().find(|line| line.contains(CAUSE));
            line.inspect(|line| println!("{line}")).is_some()
        });
        thread::sleep(Duration::from_secs(1));
        disk.free();
        stage.time_recovery(
            "with space again, all keys answer after",
            Instant::now(),
            None,
        );
    });
}
