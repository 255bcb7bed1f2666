//! Nodes with different versions of one state.

use zctor_durable::prelude::*;

use crate::postgres::Server;
use crate::rig::{Node, program, succeeds, system};
use crate::shelf::Edit::Add;
use crate::shelf::{Item, Shelf, ShelfState};
use crate::support::{HANG, eventually};
use crate::wallet::{Wallet, WalletState};

/// Its upgrade replaces the items by 7.
fn start(server: &Server, version: u32) -> (Node, Durable<Shelf>) {
    let node = Node::start(server.url());
    let builder = Shelf::durable_builder().version(version, |_, _| {
        Ok(serde_json::json!({ "items": [7], "dusted": 0 }))
    });
    let shelves = builder
        .build(&node.store, |_| ShelfState::default())
        .wait()
        .unwrap();
    (node, shelves)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn older_node_leaves_shards_to_a_newer_one_until_a_rollback() {
    let server = Server::start();
    let until_sql = |query: &str, expected| eventually(query, || server.sql(query) == expected);
    let hosts =
        "SELECT string_agg(version::text, ' ' ORDER BY version) FROM zctor.zctor_node_versions";
    let owned = |version| {
        format!(
            "SELECT count(*) FROM zctor.zctor_shards JOIN zctor.zctor_node_versions USING (kind, node)
             WHERE version = {version}"
        )
    };
    let (new, _) = start(&server, 2);
    until_sql(&owned(2), "256");
    let (old, shelves) = start(&server, 1);
    until_sql(hosts, "1 2");
    new.stop();
    until_sql(&owned(1), "256");
    shelves
        .get(1)
        .edit(vec![Add(1)])
        .timeout(HANG)
        .wait()
        .unwrap();
    let is_complete =
        |shelves: &Durable<Shelf>| shelves.rows::<Item>().is_complete().wait().unwrap();
    eventually("the filling", || is_complete(&shelves));

    let (new, upgraded) = start(&server, 2);
    until_sql(&owned(2), "256");
    assert_eq!(server.sql(hosts), "1 2");
    eventually("the second filling", || is_complete(&upgraded));
    assert_eq!(server.sql("SELECT item FROM zctor.items"), "7");
    assert!(!is_complete(&shelves));
    old.stop();
    new.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_that_cannot_record_its_version_serves_and_records_it_later() {
    let server = Server::start();
    Node::start(server.url()).stop();
    server.sql("ALTER TABLE zctor.zctor_node_versions ADD CONSTRAINT refuse CHECK (false)");
    let (node, shelves) = start(&server, 2);
    let call = shelves.get(1).edit(vec![Add(1)]);
    call.timeout(HANG).wait().unwrap();
    server.sql("ALTER TABLE zctor.zctor_node_versions DROP CONSTRAINT refuse");
    let records = "SELECT count(*) FROM zctor.zctor_shard_versions WHERE version = 2";
    eventually(records, || server.sql(records) == "256");
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_may_not_migrate_records_versions_after_the_printed_sql() {
    let server = Server::start();
    server.sql(&include_str!("db44560.sql").replace("format_1", "zctor"));
    server.sql(&format!(
        "SET password_encryption = 'scram-sha-256'; CREATE ROLE service LOGIN PASSWORD '{}';
         GRANT USAGE ON SCHEMA zctor TO service;
         GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA zctor TO service;
         UPDATE zctor.zctor_nodes SET revoked = true",
        server.password()
    ));
    let start = || {
        let system = system();
        let url = server.url().replace("//postgres:", "//service:");
        let store = Store::open(&system, url).wait().unwrap();
        let builder = Wallet::durable_builder().version(2, |_, state| Ok(state));
        let wallets = builder.build(&store, |_| WalletState::default());
        Node {
            wallets: wallets.wait().unwrap(),
            system,
            store,
        }
    };
    server.sql(&succeeds(&mut program(&["schema"])));
    let first = start();
    assert_eq!(first.deposit("a", 1), 1);
    let hosts = "SELECT count(*) FROM zctor.zctor_node_versions";
    eventually(hosts, || server.sql(hosts) == "1");
    first.wallets.rewrite_states().wait().unwrap();
    let second = start();
    eventually(hosts, || server.sql(hosts) == "2");
    first.wallets.rewrite_states().wait().unwrap();
    first.stop();
    second.stop();
}
