//! An older backup under the running nodes: they serve its balances, and say so.

use std::thread;
use std::time::Instant;

use zctor_rig::bank::{Balances, Load, Node};
use zctor_rig::{run, wait_for};

use super::stage::{GONE_BACK, Stage};

#[test]
#[ignore = "needs PostgreSQL"]
fn restored_files_replace_states_in_memory() {
    Stage::run(restore_files);
}

/// Replaces the data directory, so the nodes lose their connections.
pub fn restore_files(stage: &mut Stage) {
    go_back(stage, |stage, saved| {
        stage.server.back_up();
        // The backup then has a node that is gone, and lacks one that runs.
        stage.restart(0);
        move_on(&stage.load, saved);
        stage.server.kill_and_restore();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn restored_dump_replaces_states_in_memory() {
    Stage::run(restore_dump);
}

/// Replaces the tables, while the connections of the nodes stay open.
pub fn restore_dump(stage: &mut Stage) {
    go_back(stage, |stage, saved| {
        let (folder, url) = (stage.server.folder(), stage.server.url());
        let options = [
            "--format=custom",
            "--schema=zctor",
            "--no-sync",
            "--file=dump",
        ];
        run(folder.command("pg_dump").args(options).arg(&url));
        move_on(&stage.load, saved);
        wait_for("the dump is restored", || {
            let mut restore = folder.command("pg_restore");
            restore.args(["--clean", "--single-transaction", "-d", &url, "dump"]);
            let output = restore.output().unwrap();
            let errors = String::from_utf8_lossy(&output.stderr).into_owned();
            if output.status.success() {
                return Ok(());
            }
            // A node's commit may lock the tables in another order.
            assert!(errors.contains("deadlock"), "pg_restore: {errors}");
            Err(errors)
        });
    });
}

/// Changes every account, so that each state in memory differs from the backup.
fn move_on(load: &Load, saved: &Balances) {
    load.deposit_to_all(saved, 7);
}

/// `restore` gets the balances, backs them up, calls [`move_on`], and restores the backup. It may
/// leave the server stopped.
fn go_back(stage: &mut Stage, restore: impl FnOnce(&mut Stage, &Balances)) {
    let saved = stage.load.settle(&stage.server);
    let warnings = |node: &Node| node.log().matches(GONE_BACK).count();
    let before = Vec::from_iter(stage.nodes.iter().map(warnings));
    stage.load.resume_unchecked();
    restore(stage, &saved);
    let begun = Instant::now();
    thread::scope(|scope| {
        // The reads are then waiting before a heartbeat can notice the restore.
        if stage.server.pid().is_none() {
            scope.spawn(|| stage.server.restart());
        }
        stage.load.check_served(&saved);
    });
    let what = format!(
        "all {} balances are those of the backup, read in",
        saved.len()
    );
    stage.times.report(&what, begun.elapsed(), None);
    stage.load.stop();
    for (node, before) in stage.nodes.iter().zip(before) {
        let what = format!("{} says that {GONE_BACK}", node.name());
        stage.load.wait_until(&what, || warnings(node) > before);
    }
    stage.was_restored = true;
    // The clients continue from the backup's balances, so the audit finds a state that came back.
    stage.load.resume();
}
