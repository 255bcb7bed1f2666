//! A node that starts on a copy of a store, while the nodes of its roster run on the original.

use zctor_rig::bank::{Balances, Node, Tables, wait_for_even_shards};
use zctor_rig::{Replication, Server, wait_until};

use crate::setup::{assert_all_keys_have, current, deposit, keys, start_all, transfer};

const REFUSAL: &str = "another copy of the store";

#[test]
#[ignore = "needs PostgreSQL"]
fn new_node_passes_over_returned_old_primary_or_refuses_to_start() {
    let old = Server::start();
    let new = old.replica(Replication::Asynchronous);
    let url = zctor_rig::url(&[old.port(), new.port()]);
    let mut nodes = ["a", "b"].map(Node::linked);
    start_all(&mut nodes, current(), &url);
    wait_for_even_shards(&nodes);
    assert_eq!(nodes[0].answer(&deposit("alice", 100)).number(), Some(100));
    new.catch_up_with(&old);

    old.crash();
    new.promote();
    let spent = nodes[0].answer(&transfer("alice", "bob", 100));
    assert_eq!(spent.number(), Some(0));
    for node in &nodes {
        assert_all_keys_have(node, 0);
    }
    wait_until("bob has the money", || new.balances().contains_key("bob"));

    // It comes first in the URL, and alice still has her money there.
    old.restart();
    let (mut late, again) = (Node::linked("late"), transfer("alice", "carol", 100));
    match late.try_start(current(), &old.url()) {
        Err(refusal) => assert!(refusal.contains(REFUSAL), "{refusal}"),
        Ok(()) => {
            wait_until("the node that should have refused owns all keys", || {
                late.shards() == 256
            });
            panic!(
                "it serves, and a second transfer gets {:?}",
                late.answer(&again)
            );
        }
    }
    late.try_start(current(), &url).unwrap();
    for node in nodes.iter().chain([&late]) {
        assert_eq!(node.answer(&again).status(), Some(409));
    }
    let balances = [("alice".to_owned(), 0), ("bob".to_owned(), 100)];
    assert_eq!(new.balances(), Balances::from(balances));
    assert_eq!(old.balances(), Balances::from([("alice".to_owned(), 100)]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_that_joins_dump_of_running_store_refuses_to_start() {
    start_on_dump(Node::linked);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_that_opens_dump_of_running_store_refuses_to_start() {
    start_on_dump(Node::new);
}

fn start_on_dump(node: fn(&str) -> Node) {
    let (production, copy) = (Server::start(), Server::start());
    let mut nodes = ["a", "b"].map(node);
    start_all(&mut nodes, current(), &production.url());
    wait_for_even_shards(&nodes);
    for key in keys() {
        assert_eq!(nodes[0].answer(&deposit(&key, 100)).number(), Some(100));
    }
    let balances = Balances::from_iter(keys().map(|key| (key, 100)));
    copy.sql(&production.dump());
    assert_eq!(copy.balances(), balances);

    let mut staging = node("staging");
    let start = staging.try_start(current(), &copy.url());
    // A node that serves may forward these to the owners in the copied roster.
    if start.is_ok() {
        for key in keys() {
            staging.answer(&deposit(&key, 1));
        }
    }
    assert_eq!(
        production.balances(),
        balances,
        "staging has changed production"
    );
    let refusal = start.expect_err("the node serves the copy");
    assert!(refusal.contains(REFUSAL), "{refusal}");
    for node in &nodes {
        assert_all_keys_have(node, 100);
    }
}
