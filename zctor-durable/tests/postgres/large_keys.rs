//! Keys above `i64::MAX`.

use zctor_durable::postgres::{schema_sql, tables_sql};
use zctor_durable::prelude::*;

use crate::postgres::{Folder, Server};
use crate::rig::{Node, program, succeeds};
use crate::shelf::Edit::{self, Add, Log};
use crate::shelf::{
    Narrow, Note, Shelf, WIDE_KEYS, assert_keys, is_complete, lacks_large_keys, notes, sql_in,
    start,
};
use crate::support::{HANG, eventually, with_causes};

fn block_on<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    runtime.unwrap().block_on(future)
}

fn open(location: &str) -> (Node, Durable<Shelf>) {
    let node = Node::start(location);
    let shelves = block_on(start(&node.store));
    (node, shelves)
}

fn open_narrow(location: &str) -> (Node, Durable<Shelf>) {
    let old = Node::start(location);
    block_on(start::<Narrow>(&old.store));
    old.stop();
    open(location)
}

fn edit_all(shelves: &Durable<Shelf>, edit: &Edit) {
    for key in WIDE_KEYS {
        shelves
            .get(key)
            .edit(vec![edit.clone()])
            .timeout(HANG)
            .wait()
            .unwrap();
    }
}

/// Stores all keys, and returns the SQL that widens `items` and `notes`.
fn remedies(shelves: &Durable<Shelf>) -> [String; 2] {
    eventually("the filling", || block_on(is_complete(shelves)));
    edit_all(shelves, &Add(1));
    assert!(!block_on(is_complete(shelves)));
    assert!(block_on(notes(shelves, u64::MAX)).is_empty());
    let omitted = block_on(lacks_large_keys(shelves));
    let append = shelves.get(u64::MAX).edit(vec![Log(1, None)]);
    let refused = with_causes(append.timeout(HANG).wait().unwrap_err());
    [&omitted, &refused].map(|advice| {
        assert!(advice.contains("restart each node"), "{advice}");
        sql_in(advice).to_owned()
    })
}

fn assert_all_keys(server: &Server, shelves: &Durable<Shelf>) {
    eventually("the filling", || block_on(is_complete(shelves)));
    block_on(assert_keys(shelves, &WIDE_KEYS));
    let keys = server.sql("SELECT key FROM zctor.items JOIN zctor.notes USING (key) ORDER BY key");
    assert_eq!(keys, WIDE_KEYS.map(|key| key.to_string()).join("\n"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_tables_hold_each_key_whoever_creates_them() {
    for is_migrated in [false, true] {
        let server = Server::start();
        if is_migrated {
            server.sql(&schema_sql("zctor").unwrap());
            server.sql(&tables_sql::<Shelf>("zctor").unwrap());
        }
        let (node, shelves) = open(&server.url());
        edit_all(&shelves, &Add(1));
        edit_all(&shelves, &Log(1, None));
        assert_all_keys(&server, &shelves);
        let web = Node::start(server.url());
        let client = Shelf::durable_client(&web.store).wait().unwrap();
        for key in [9, u64::MAX] {
            assert_eq!(client.rows::<Note>().of(key).delete().wait().unwrap(), 1);
            assert!(block_on(notes(&client, key)).is_empty());
        }
        web.stop();
        node.stop();
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn tables_are_widened_beside_a_running_node_and_a_client() {
    let server = Server::start();
    let (before, shelves) = open_narrow(&server.url());
    let web = Node::start(server.url());
    let client = Shelf::durable_client(&web.store).wait().unwrap();
    for sql in remedies(&shelves) {
        // A busy machine must not cause the lock timeout.
        server.sql(&sql.replace("500ms", "0"));
    }
    shelves
        .get(5)
        .edit(vec![Add(1), Log(1, None)])
        .timeout(HANG)
        .wait()
        .unwrap();
    assert_eq!(block_on(notes(&shelves, 5)), [1]);
    shelves.purge(5).wait().unwrap();

    // This is all that a role without the right to create needs.
    server.sql(&tables_sql::<Shelf>("zctor").unwrap());
    let functions = server.sql("SELECT count(*) FROM pg_proc");
    let (after, shelves) = open(&server.url());
    assert_eq!(server.sql("SELECT count(*) FROM pg_proc"), functions);
    before.stop();
    edit_all(&client, &Log(1, None));
    assert_all_keys(&server, &shelves);
    client.purge(u64::MAX).wait().unwrap();
    block_on(assert_keys(&client, &WIDE_KEYS[..6]));
    assert_eq!(client.rows::<Note>().delete().wait().unwrap(), 6);
    web.stop();
    after.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn copy_has_a_wide_key_if_either_side_has_one() {
    let folder = Folder::new();
    let file = folder.path().join("actors.db");
    let file = file.to_str().unwrap();
    let (node, shelves) = open_narrow(file);
    let [_, for_notes] = remedies(&shelves);
    node.stop();
    rusqlite::Connection::open(file)
        .unwrap()
        .execute_batch(&for_notes)
        .unwrap();
    let (node, shelves) = open(file);
    edit_all(&shelves, &Log(1, None));
    node.stop();

    let server = Server::start();
    server.sql(&schema_sql("zctor").unwrap());
    server.sql(&tables_sql::<Narrow>("zctor").unwrap());
    server.sql("ALTER TABLE zctor.items ALTER key TYPE numeric(20,0)");
    succeeds(&mut program(&["copy", file, &server.url()]));
    assert_eq!(
        server.sql("SELECT max(key) FROM zctor.items"),
        i64::MAX.to_string()
    );
    let gaps = "SELECT DISTINCT signature FROM zctor.zctor_view_marks WHERE name = 'gaps of items'";
    assert_eq!(server.sql(gaps), "version 1 of ()");
    let (node, shelves) = open(&server.url());
    assert_all_keys(&server, &shelves);
    node.stop();
}
