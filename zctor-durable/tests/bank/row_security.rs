//! Row-level security, for a service whose role does not own the tables.

use zctor_rig::Server;
use zctor_rig::bank::{Balancer, Balances, Load, Node, Tables, wait_for_even_shards};

use crate::setup::{balance, current, deposit, service_role, start_all};

#[test]
#[ignore = "needs PostgreSQL"]
fn hidden_state_is_neither_read_as_missing_nor_overwritten() {
    let server = Server::start();
    let mut node = Node::new("bank");
    node.start(current(), &server.url());
    for account in ["read", "written"] {
        assert_eq!(node.answer(&deposit(account, 1000)).number(), Some(1000));
    }
    // The next process has neither state in memory.
    node.terminate();
    node.start(current(), &service_role(&server));
    wait_for_even_shards(std::slice::from_ref(&node));

    server.sql("ALTER TABLE zctor.zctor_states ENABLE ROW LEVEL SECURITY");
    // Each ask fails only at its timeout of 30 seconds, so they wait together.
    let one_more = deposit("written", 1);
    let calls = [&balance("read"), &one_more].map(|request| request.send(node.port()));
    let [read, written] = calls.map(|call| call.response());
    assert!(!read.is_answer() || read.number() == Some(1000), "{read:?}");
    assert!(
        !written.is_answer() || written.number() == Some(1001),
        "{written:?}"
    );

    server.sql("ALTER TABLE zctor.zctor_states DISABLE ROW LEVEL SECURITY");
    assert_eq!(node.answer(&one_more).number(), Some(1001));
    assert_eq!(node.answer(&deposit("read", 1)).number(), Some(1001));
    let expected = ["read", "written"].map(|account| (account.to_owned(), 1001));
    assert_eq!(server.balances(), Balances::from(expected));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn policy_that_shows_all_rows_keeps_balances() {
    let server = Server::start();
    let mut nodes = ["a", "b"].map(Node::new);
    nodes[0].start(current(), &server.url());
    nodes[0].terminate();
    let url = service_role(&server);
    for table in server.rows("SELECT tablename FROM pg_tables WHERE schemaname = 'zctor'") {
        server.sql(&format!(
            "ALTER TABLE zctor.{table} ENABLE ROW LEVEL SECURITY;
             CREATE POLICY everything ON zctor.{table} TO service USING (true)"
        ));
    }
    start_all(&mut nodes, current(), &url);
    let balancer = Balancer::of(&nodes);
    let mut load = Load::start(&balancer);
    wait_for_even_shards(&nodes);
    load.visit_all_shards();
    load.progress();
    // The other node then loads states that exist.
    balancer.withdraw(&nodes[1]);
    nodes[1].terminate();
    load.progress();
    load.audit(&server);
}
