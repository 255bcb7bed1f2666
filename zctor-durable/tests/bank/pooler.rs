//! A pooler that sends some statements to a standby.

use std::time::Duration;

use zctor_rig::bank::{Balancer, Load, Node, wait_for_even_shards};
use zctor_rig::{Pgpool, Replication, Server, wait_until};

use crate::setup::current;

#[test]
#[ignore = "needs PostgreSQL and Pgpool-II"]
fn transfers_through_pgpool_with_lagging_standby_succeed_and_are_exact() {
    let primary = Server::start();
    let standby = primary.replica(Replication::Lagging(Duration::from_secs(1)));
    let pgpool = Pgpool::start(&primary, &standby);
    wait_until("one session reads from both servers", || {
        let answers = pgpool.sql(&"SELECT current_setting('transaction_read_only');".repeat(20));
        answers.contains("on") && answers.contains("off")
    });

    let mut nodes = ["a", "b"].map(Node::linked);
    nodes[0].start(current(), &pgpool.url());
    let balancer = Balancer::of(&nodes[..1]);
    let mut load = Load::start(&balancer);
    // Only a recent change is missing on the standby.
    load.keep_full_pace();
    load.visit_all_shards();

    // With a long lag, shards move while the standby has their old owner and old states.
    nodes[1].start(current(), &pgpool.url());
    balancer.admit(&nodes[1]);
    wait_for_even_shards(&nodes);
    load.visit_all_shards();
    load.progress();

    // With a short lag, the standby has tells that were handled a moment ago.
    standby.set("recovery_min_apply_delay", "20ms");
    standby.catch_up_with(&primary);
    load.wait_for_more(100);
    load.audit(&primary);
}
