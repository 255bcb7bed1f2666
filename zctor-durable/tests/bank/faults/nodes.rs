//! Faults of the nodes. Each leaves all nodes in service.

use std::thread;
use std::time::{Duration, Instant};

use super::stage::{FAILURE_TIMEOUT, Stage};

#[test]
#[ignore = "needs PostgreSQL"]
fn idle_nodes_send_few_statements() {
    Stage::run(|stage| idle_for(stage, Duration::from_secs(2)));
}

/// A node that has just restarted takes its sample, whose few hundred reads would fill a short measurement.
pub fn idle(stage: &mut Stage) {
    idle_for(stage, Duration::from_secs(20));
}

fn idle_for(stage: &mut Stage, time: Duration) {
    stage.load.settle(&stage.server);
    let server = &stage.server;
    let (begun, offset) = (Instant::now(), server.log().len());
    server.set("log_statement", "all");
    let statements = || {
        let log = server.log().split_off(offset);
        let count = |kind| log.matches(&format!(" bank LOG:  {kind}")).count();
        count("execute") + count("statement")
    };
    thread::sleep(time);
    stage
        .load
        .wait_until("the log shows a heartbeat", || statements() > 0);
    let rate = statements() as f64 / begun.elapsed().as_secs_f64() / stage.nodes.len() as f64;
    server.set("log_statement", "none");
    println!("each node sends {rate:.1} statements a second");
    // Far above the heartbeats, so that only a loop without a pause fails. A slow machine sends fewer.
    assert!(
        rate < 50.0,
        "an idle node sends {rate:.1} statements a second"
    );
    stage.load.resume();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn killed_node_loses_nothing() {
    Stage::run(kill);
}

pub fn kill(stage: &mut Stage) {
    let index = stage.any_owner();
    stage.load.progress();
    let begun = Instant::now();
    stage.nodes[index].kill();
    stage.balancer.withdraw(&stage.nodes[index]);
    let target = Some(Duration::from_secs(2));
    stage.time_recovery("the killed node's keys answer after", begun, target);
    stage.start_nodes(&[index]);
    stage.wait_for_even_shards();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_killed_in_commit_doubles_no_forwarded_call() {
    Stage::run(kill_in_commit);
}

/// Has a commit land after its node's death, so that other nodes repeat calls that were applied.
pub fn kill_in_commit(stage: &mut Stage) {
    let index = stage.any_owner();
    stage.load.stop();
    let (node, server, load) = (&stage.nodes[index], &stage.server, &stage.load);
    stage.balancer.withdraw(node);
    let lock = format!(
        "DO $$ BEGIN
             LOCK zctor.zctor_states IN SHARE MODE;
             PERFORM pg_sleep({});
         EXCEPTION WHEN query_canceled THEN END $$",
        zctor_rig::patience().as_secs()
    );
    let locker = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = 'postgres'";
    let blocked = "FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND usename = 'bank'";
    let exists = |sessions| !server.sql(&format!("SELECT 1 {sessions}")).is_empty();
    thread::scope(|scope| {
        scope.spawn(|| server.sql(&lock));
        load.wait_until("the states are locked", || exists(locker));
        load.call_during(16, || {
            load.wait_until("commits are blocked", || exists(blocked));
            thread::sleep(Duration::from_millis(250));
            node.kill();
            thread::sleep(Duration::from_millis(300));
            server.sql(&format!("SELECT pg_cancel_backend(pid) {locker}"));
        });
    });
    stage.load.resume();
    stage.start_nodes(&[index]);
    stage.wait_for_even_shards();
}

/// Starts the new processes immediately, while the rows of the old ones still own all shards.
pub fn kill_all(stage: &mut Stage) {
    stage.load.progress();
    let begun = Instant::now();
    for node in &stage.nodes {
        stage.balancer.withdraw(node);
    }
    for node in &stage.nodes {
        node.kill();
    }
    stage.start_nodes(&Vec::from_iter(0..stage.nodes.len()));
    stage.time_recovery("all keys answer after", begun, None);
    stage.wait_for_even_shards();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn frozen_node_is_replaced_and_gives_no_stale_answer() {
    Stage::run(freeze);
}

pub fn freeze(stage: &mut Stage) {
    let index = stage.any_owner();
    // The node has its keys in memory, and the others then change them.
    stage.load.read_all_shards();
    stage.balancer.withdraw(&stage.nodes[index]);
    let begun = Instant::now();
    stage.nodes[index].freeze();
    let target = Some(FAILURE_TIMEOUT + Duration::from_secs(1));
    stage.time_recovery("the frozen node's keys answer after", begun, target);
    // The kernel queues these requests, so the node gets them before it knows that it was replaced.
    let (answers, queued) = stage.load.thaw_with_queued_requests(&stage.nodes[index]);
    println!(
        "the thawed node has answered {answers} of {queued} queued requests, none of them stale"
    );
    stage.admit(index);
    stage.wait_for_even_shards();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn rolling_restart_fails_no_call() {
    Stage::run(|stage| {
        stage.load.keep_full_pace();
        restart(stage);
    });
}

pub fn restart(stage: &mut Stage) {
    // No call that an earlier fault has delayed may be open.
    stage.load.stop();
    stage.load.forget_attempts();
    stage.load.resume();
    for index in 0..stage.nodes.len() {
        stage.load.progress();
        stage.restart(index);
    }
    stage.wait_for_even_shards();
    stage.load.stop();
    let calls = stage.load.attempts();
    assert!(
        calls.failed.is_empty(),
        "calls have failed: {:?}",
        calls.failed
    );
    let what = format!(
        "none of {} calls has failed, and the slowest took",
        calls.total
    );
    stage
        .times
        .report(&what, calls.slowest, Some(Duration::from_secs(1)));
    stage.load.resume();
}
