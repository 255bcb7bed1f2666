//! Faults on PostgreSQL that wait for long timeouts. The weekly group `slow-faults` runs them.

use zctor_rig::bank::Node;
use zctor_rig::fastrand;
use zctor_rig::proxy::Cut;

use super::stage::{FAILURE_TIMEOUT, Stage, server};
use super::{database, nodes, restores};

#[test]
#[ignore = "slow, and needs PostgreSQL"]
fn nodes_killed_together_lose_nothing() {
    Stage::run(nodes::kill_all);
}

#[test]
#[ignore = "slow, and needs PostgreSQL"]
fn outage_beyond_failure_timeout_loses_nothing() {
    Stage::run(long_crash);
}

fn long_crash(stage: &mut Stage) {
    database::crash(stage, 2 * FAILURE_TIMEOUT);
}

#[test]
#[ignore = "slow, and needs PostgreSQL"]
fn commit_on_silent_connection_is_applied_once() {
    database::cut_commits(&[Cut::Silent], 1);
}

#[test]
#[ignore = "slow, and needs PostgreSQL"]
fn own_cluster_with_caller_survives_faults_of_nodes() {
    let mut cluster = ["bank-0", "bank-1", "bank-2", "caller"].map(Node::linked);
    cluster[3].argument("--caller-only");
    let server = server();
    let port = server.port();
    Stage::start(server, &[port], cluster.into()).repeat(|stage| {
        for fault in [nodes::kill, nodes::kill_all, nodes::freeze, nodes::restart] {
            fault(stage);
        }
    });
}

#[test]
#[ignore = "slow, and needs PostgreSQL"]
fn faults_in_random_order_keep_balances() {
    let mut faults: [(_, fn(&mut Stage)); _] = [
        ("idle", nodes::idle),
        ("kill", nodes::kill),
        ("kill in a commit", nodes::kill_in_commit),
        ("kill all", nodes::kill_all),
        ("freeze", nodes::freeze),
        ("restart", nodes::restart),
        ("short crash", database::short_crash),
        ("long crash", long_crash),
        ("restore files", restores::restore_files),
        ("restore a dump", restores::restore_dump),
    ];
    Stage::run(|stage| {
        fastrand::shuffle(&mut faults);
        for (name, fault) in faults {
            println!("--- {name}");
            fault(stage);
        }
    });
}
