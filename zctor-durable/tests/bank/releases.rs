//! Nodes of the last release beside today's, and each on the store that the other has created.

use std::path::Path;
use std::process::Command;

use zctor_rig::bank::{Balancer, Load, Node, Tables, wait_for_even_shards};
use zctor_rig::http::Request;
use zctor_rig::{Folder, Server};

use crate::setup::{File, current, last_release, service_role, start_all};

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn update_and_rollback_on_released_schema_keep_balances() {
    roll_there_and_back(last_release(), current(), Node::linked);
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn rollback_and_update_on_current_schema_keep_balances() {
    roll_there_and_back(current(), last_release(), Node::new);
}

fn roll_there_and_back(founder: &Path, other: &Path, node: fn(&str) -> Node) {
    let server = Server::start();
    let mut nodes = ["a", "b", "c"].map(node);
    start_all(&mut nodes, founder, &server.url());
    let balancer = Balancer::of(&nodes);
    let mut load = Load::start(&balancer);
    wait_for_even_shards(&nodes);
    for program in [other, founder] {
        for index in 0..nodes.len() {
            load.progress();
            let node = &mut nodes[index];
            balancer.withdraw(node);
            // The survivors of this kill are one node of each version.
            if index == 1 {
                node.kill();
                load.visit_all_shards();
            } else {
                node.terminate();
            }
            node.start(program, &server.url());
            balancer.admit(node);
            wait_for_even_shards(&nodes);
        }
    }
    load.progress();
    load.audit(&server);
    server.audit_entries();
}

#[test]
#[ignore = "needs the Git history"]
fn released_file_survives_update_and_rollback() {
    take_turns_on_one_file(last_release(), current());
}

#[test]
#[ignore = "needs the Git history"]
fn current_file_survives_rollback_and_update() {
    take_turns_on_one_file(current(), last_release());
}

fn take_turns_on_one_file(founder: &Path, other: &Path) {
    let folder = Folder::new();
    let file = File(folder.path().join("bank.db").display().to_string());
    let mut node = Node::new("bank");
    node.start(founder, &file.0);
    let balancer = Balancer::of([&node]);
    let mut load = Load::start(&balancer);
    // Each version takes over a file that the other has closed, and one with its write-ahead log.
    for end in [Node::terminate, Node::kill] {
        for program in [other, founder] {
            load.progress();
            balancer.withdraw(&node);
            end(&node);
            node.start(program, &file.0);
            balancer.admit(&node);
        }
    }
    load.progress();
    load.audit(&file);
    file.audit_entries();
    node.terminate();
    assert_eq!(file.rows("PRAGMA integrity_check"), ["ok"]);
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn role_without_right_to_upgrade_starts_after_administrator_has() {
    let released = last_release();
    let current = current();
    let server = Server::start();
    let mut nodes = ["old", "new"].map(Node::new);
    let [old, new] = &mut nodes;
    old.start(released, &server.url());
    old.terminate();
    let url = service_role(&server);
    old.start(released, &url);
    let balancer = Balancer::of([&*old]);
    let mut load = Load::start(&balancer);
    load.progress();

    let refusal = new.try_start(current, &url);
    let refusal = refusal.expect_err("the node has started without its migration");
    assert!(refusal.contains("zctor-durable schema"), "{refusal}");
    load.progress();

    let mut schema = Command::new(env!("CARGO_BIN_EXE_zctor-durable"));
    server.sql(&zctor_rig::succeeds(schema.arg("schema")));
    server.sql(&zctor_rig::succeeds(
        Command::new(current).arg("--print-sql"),
    ));
    load.progress();
    new.start(current, &url);
    balancer.admit(new);
    wait_for_even_shards(&nodes);
    load.visit_all_shards();
    load.progress();
    load.audit(&server);
    server.audit_entries();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_right_to_create_tables_starts_after_administrator_has() {
    let server = Server::start();
    let mut schema = Command::new(env!("CARGO_BIN_EXE_zctor-durable"));
    server.sql(&zctor_rig::succeeds(schema.arg("schema")));
    let (url, mut node) = (service_role(&server), Node::linked("bank"));
    let refusal = node.try_start(current(), &url);
    let refusal = refusal.expect_err("the node has started without its table");
    assert!(refusal.contains("tables_sql"), "{refusal}");

    server.sql(&zctor_rig::succeeds(
        Command::new(current()).arg("--print-sql"),
    ));
    node.start(current(), &url);
    let deposit = Request::post("/accounts/ann/deposit/1").id("a");
    assert_eq!(node.answer(&deposit).status(), Some(200));
}

#[test]
#[ignore = "needs PostgreSQL and the Git history"]
fn reused_id_is_recognized_between_last_release_and_current() {
    let server = Server::start();
    let mut nodes = ["old", "new"].map(Node::linked);
    nodes[0].start(last_release(), &server.url());
    nodes[1].start(current(), &server.url());
    wait_for_even_shards(&nodes);
    // Each node forwards the calls to about half of these keys.
    for key in 0..32 {
        let deposit = |cents| Request::post(format!("/accounts/{key}/deposit/{cents}")).id("a");
        assert_eq!(nodes[0].answer(&deposit(1)).status(), Some(200));
        for node in &nodes {
            assert_eq!(node.answer(&deposit(2)).status(), Some(422));
        }
    }
}
