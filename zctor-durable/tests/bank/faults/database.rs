//! Faults of PostgreSQL, of its pooler, and of the connections to it.

use std::time::{Duration, Instant};
use std::{mem, thread};

use zctor_rig::proxy::{Cut, Proxy};
use zctor_rig::{Bouncer, Replication};

use super::nodes;
use super::stage::{Stage, password, plain_nodes, server};

/// Only a commit sends the state of a wallet to the server.
const STATE: &[u8] = br#"{"cents":"#;

#[test]
#[ignore = "needs PostgreSQL"]
fn killed_server_loses_nothing() {
    Stage::run(short_crash);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_of_receipts_is_rebuilt_under_load() {
    Stage::run(|stage| {
        for _ in 0..5 {
            stage
                .server
                .sql("REINDEX INDEX CONCURRENTLY zctor.zctor_receipts_pkey");
            stage.load.progress();
        }
    });
}

pub fn short_crash(stage: &mut Stage) {
    crash(stage, Duration::from_secs(1));
}

pub fn crash(stage: &mut Stage, outage: Duration) {
    stage.load.progress();
    stage.server.kill();
    thread::sleep(outage);
    stage.server.restart();
    let what = format!("the server was away for {outage:?}, and then all keys answer after");
    stage.time_recovery(&what, Instant::now(), None);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn cut_commits_are_applied_once() {
    cut_commits(&[Cut::Before, Cut::Halfway, Cut::After, Cut::Late], 5);
}

pub fn cut_commits(cuts: &[Cut], times: u32) {
    let server = server();
    let proxy = Proxy::to(server.port());
    Stage::start(server, &[proxy.port()], plain_nodes()).repeat(|stage| {
        for &cut in cuts {
            let begun = Instant::now();
            for _ in 0..times {
                proxy.cut_next(STATE, cut);
                stage.load.wait_until("a commit is cut", || proxy.has_cut());
            }
            let what = format!("{times} times Cut::{cut:?}, and all keys answer after");
            stage.time_recovery(&what, begun, None);
        }
    });
}

/// The standby is promoted while the primary has commits that the standby lacks.
#[test]
#[ignore = "needs PostgreSQL"]
fn promoted_standby_has_each_answered_call() {
    let primary = server();
    let mut standby = primary.replica(Replication::Synchronous);
    // The standby comes first, so the nodes have to skip a server that is read-only.
    let ports = [standby.port(), primary.port()];
    Stage::start(primary, &ports, plain_nodes()).repeat(|stage| {
        if standby.pid().is_none() {
            standby.follow(&stage.server);
            stage.load.progress();
        }
        standby.kill();
        // A commit that is cancelled succeeds with a warning, and one that is terminated is visible
        // to the next connection. A node must acknowledge neither, because the failover loses both.
        for function in ["pg_cancel_backend", "pg_terminate_backend"] {
            let query = format!(
                "SELECT {function}(pid) FROM pg_stat_activity
                 WHERE usename = 'bank' AND wait_event = 'SyncRep'"
            );
            stage.load.wait_until("commits wait for the standby", || {
                !stage.server.sql(&query).is_empty()
            });
            thread::sleep(Duration::from_millis(300));
        }
        stage.server.kill();
        standby.restart();
        standby.promote();
        mem::swap(&mut stage.server, &mut standby);
        let what = "after the promotion, all keys answer after";
        stage.time_recovery(what, Instant::now(), None);
    });
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn killed_node_and_killed_pgbouncer_lose_nothing() {
    let server = server();
    // Fewer connections to the server than the nodes have.
    let mut bouncer = Bouncer::start_for(&server, "bank", &password(&server), 3);
    Stage::start(server, &[bouncer.port()], plain_nodes()).repeat(|stage| {
        nodes::kill(stage);
        stage.load.progress();
        bouncer.kill_and_restart();
        let what = "after PgBouncer's restart, all keys answer after";
        stage.time_recovery(what, Instant::now(), None);
    });
}
