//! Stores that move to another server, or get another store's data.

use std::env;

use zctor_durable::prelude::*;

use crate::postgres::{Folder, Server, url, url_as};
use crate::rig::{Node, fails, has, is_refused, program, system};
use crate::shelf::{Shelf, ShelfState};
use crate::support::{child_process, eventually};

/// Returns the SQL of a remedy, with `value` in its gap.
fn remedy(text: &str, verb: &str, value: &str) -> String {
    let sql = text.split('`').find(|part| part.starts_with(verb));
    sql.expect(text).replace('…', value)
}

fn until_reported(node: &Node, words: &str) {
    eventually(words, || {
        format!("{:?}", zctor_health::collect(&node.system)).contains(words)
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn replaced_server_with_a_later_timeline_is_neither_chosen_nor_joined() {
    // Only the second has a system identifier of its own.
    let (old, new) = (Server::standby(&[]), Server::with_default_settings());
    old.promote();
    let node = Node::start(old.url());
    node.deposit("alice", 1);
    node.stop();
    new.sql(&old.dump());
    let both = url(&[new.port(), old.port()]);
    is_refused(
        &both,
        &[
            "cannot choose",
            &old.port().to_string(),
            &new.port().to_string(),
        ],
    );

    old.stop();
    let node = Node::start(&both);
    assert_eq!(node.deposit("alice", 1), 2);
    old.restart();
    new.stop();
    eventually("the join is refused", || {
        old.log().contains("is a former primary")
    });
    new.restart();
    assert_eq!(node.deposit("alice", 1), 3);
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refused_functions_are_reported_and_fail_no_call() {
    let server = Server::start();
    server.sql(&format!(
        "CREATE ROLE bank LOGIN PASSWORD '{}'; GRANT CREATE ON DATABASE postgres TO bank",
        server.password()
    ));
    let twice = url_as("bank", &[server.port(); 2]);
    let unchecked = |node: &Node| zctor_health::collect(&node.system).unchecked.pop();
    let mut node = Node::start(&twice);
    for function in ["pg_walfile_name", "pg_control_system"] {
        server.sql(&format!(
            "REVOKE EXECUTE ON FUNCTION {function} FROM PUBLIC, bank"
        ));
        node.stop();
        node = Node::start(&twice);
        assert_eq!(node.deposit(function, 1), 1);
        server.sql(&remedy(unchecked(&node).unwrap().1, "GRANT", "bank"));
        node.stop();
        node = Node::start(&twice);
        assert_eq!(unchecked(&node), None);
    }
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn second_row_of_the_store_is_named_by_each_reader() {
    let (server, folder) = (Server::start(), Folder::new());
    let file = folder.path().join("actors.db");
    let file = file.to_str().unwrap();
    Node::start(file).stop();
    let mut copy = program(&["copy", file, &server.url()]);
    let refusal = |location: &str| {
        let system = system();
        let check = Store::builder(location).check(&system, async |_: &Store| {
            Ok::<_, zctor_durable::StoreError>(())
        });
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.unwrap().block_on(check).unwrap_err().to_string()
    };

    let node = Node::start(server.url());
    node.deposit("alice", 1);
    server.sql(
        "INSERT INTO zctor.zctor_store VALUES ('second', 1);
         UPDATE zctor.zctor_nodes SET revoked = true, revoked_at = now()",
    );
    until_reported(&node, "`zctor_store` has 2 rows");
    fails(&mut copy, 1, &["`zctor_store` has 2 rows"]);
    server.sql(&remedy(&refusal(&server.url()), "DELETE", "second"));
    assert_eq!(node.deposit("alice", 1), 2);
    node.stop();

    // SQLite has always used the first row, so a service may be running on such a file.
    let sqlite = rusqlite::Connection::open(file).unwrap();
    let insert = "INSERT INTO zctor_store VALUES ('second')";
    sqlite.execute_batch(insert).unwrap();
    drop(sqlite);
    Node::start(file).stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_that_changes_published_tables_logs_them() {
    let mut child = child_process(|| {
        let system = zctor::System::new().unwrap();
        let store = Store::open(&system, env::var("URL").unwrap())
            .wait()
            .unwrap();
        Shelf::durable(&store, |_| ShelfState::default())
            .wait()
            .unwrap();
        system.shutdown().wait().unwrap();
    });
    let server = Server::start();
    let mut log_after = |sql: &str| {
        server.sql(sql);
        let output = zctor_rig::output_of(child.env("URL", server.url()));
        assert!(output.status.success());
        String::from_utf8(output.stderr).unwrap()
    };
    has(
        &log_after("CREATE PUBLICATION moving FOR ALL TABLES"),
        &["`zctor_states`", "`notes`", "(moving)"],
    );
    assert!(!log_after("").contains("published"));
    let narrow = "ALTER TABLE zctor.notes DROP text";
    has(&log_after(narrow), &["columns to `notes` in"]);
    server.sql("DROP PUBLICATION moving; CREATE PUBLICATION unrelated");
    assert!(!log_after(narrow).contains("published"));
}
