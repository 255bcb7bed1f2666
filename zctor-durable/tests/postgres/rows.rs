//! Tables of rows beside other programs, under a role without rights, and in a copy.

use std::time::Duration;

use zctor_durable::postgres::{schema_sql, tables_sql};
use zctor_durable::prelude::*;
use zctor_durable::{DurableActor, ErrorKind, StoreError};

use crate::postgres::{Bouncer, Folder, Server, url_as};
use crate::rig::{Node, has, program, succeeds};
use crate::shelf::Edit::{self, *};
use crate::shelf::{Bare, Item, Next, NextItem, Note, Shelf, ShelfState};
use crate::support::{HANG, eventually, within};

fn start<P: DurableActor + zctor::HandledBy<ShelfState>>(
    node: &Node,
) -> Result<Durable<P>, StoreError> {
    P::durable(&node.store, |_| ShelfState::default()).wait()
}

fn edit(shelves: &Durable<Shelf>, key: u64, edits: &[Edit]) {
    shelves
        .get(key)
        .edit(edits.to_vec())
        .timeout(HANG)
        .wait()
        .unwrap();
}

fn until_sql(server: &Server, query: &str, expected: &str) {
    eventually(query, || server.sql(query) == expected);
}

/// Waits until the view is complete, and returns its rows.
fn items(server: &Server) -> String {
    until_sql(server, "SELECT is_complete FROM zctor.zctor_views", "t");
    server.sql("SELECT string_agg(key || ':' || item, ' ' ORDER BY key, seq) FROM zctor.items")
}

fn problems(node: &Node) -> String {
    format!("{:?}", zctor_health::collect(&node.system).problems)
}

/// Keeps the locks of `sql` for `hold` after they were reported, while wallets take deposits.
fn with_lock(
    server: &Server,
    nodes: &[Node; 2],
    shelves: &Durable<Shelf>,
    (sql, problem): (&str, &str),
    hold: Duration,
) {
    std::thread::scope(|scope| {
        server.sql("CREATE TABLE IF NOT EXISTS done (); DELETE FROM done");
        let wait = "FOR i IN 1..6000 LOOP EXIT WHEN EXISTS (SELECT FROM done); PERFORM pg_sleep(0.05); END LOOP";
        scope.spawn(move || {
            server.sql(&format!(
                "SET application_name = migration; BEGIN; {sql}; DO $$ BEGIN {wait}; END $$; COMMIT"
            ))
        });
        until_sql(
            server,
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
            "1",
        );
        let call = shelves
            .get(1)
            .edit(vec![Delete, Log(1, None)])
            .timeout(HANG + hold);
        let delayed = scope.spawn(|| call.wait().unwrap());
        let all_problems = || problems(&nodes[0]) + &problems(&nodes[1]);
        eventually("the lock is reported", || all_problems().contains(problem));
        has(&all_problems(), &["(migration, as postgres) has a lock"]);
        let end = nodes[0].system.now() + hold;
        for key in (0..).take_while(|key| *key < 20 || nodes[0].system.now() < end) {
            nodes[key % 2].deposit(&key.to_string(), 1);
            std::thread::sleep(Duration::from_millis(20));
        }
        assert_eq!(shelves.rows::<Item>().page(9).wait().unwrap().rows.len(), 1);
        assert!(!delayed.is_finished());
        server.sql("INSERT INTO done DEFAULT VALUES");
    });
}

/// `ZCTOR_LOCK_SECONDS` sets the time of the lock, which exceeds the failure timeout.
#[test]
#[ignore = "needs PostgreSQL"]
fn lock_of_create_index_or_of_a_row_delays_only_its_enum() {
    within(20, || {
        let server = Server::start();
        let nodes = [(); 2].map(|()| Node::start(server.url()));
        let [shelves, _] = nodes.each_ref().map(|node| start::<Shelf>(node).unwrap());
        let seconds = std::env::var("ZCTOR_LOCK_SECONDS").map_or(6, |text| text.parse().unwrap());
        for (sql, problem, seconds) in [
            (
                "CREATE INDEX ON zctor.items (item DESC)",
                "the table `items` cannot be written",
                seconds,
            ),
            (
                "SELECT FROM zctor.items FOR UPDATE",
                "a row of Shelf[1] in the table `items`",
                0,
            ),
        ] {
            edit(&shelves, 1, &[Add(1)]);
            assert_eq!(items(&server), "1:1");
            with_lock(
                &server,
                &nodes,
                &shelves,
                (sql, problem),
                Duration::from_secs(seconds),
            );
        }
        assert_eq!(server.sql("SELECT count(*) FROM zctor.notes"), "2");
        assert_eq!(
            server.sql("SELECT count(*) FROM zctor.zctor_nodes WHERE revoked"),
            "0"
        );
        nodes.into_iter().for_each(Node::stop);
    });
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn view_follows_rollouts_and_rollbacks_behind_a_pooler() {
    within(20, || {
        let server = Server::start();
        let bouncer = Bouncer::start(&server);
        let first = Node::start(bouncer.url());
        let shelves = start::<Shelf>(&first).unwrap();
        (1..=2).for_each(|key| edit(&shelves, key, &[Set(vec![5, 6])]));
        assert_eq!(items(&server), "1:5 1:6 2:5 2:6");
        let versions = "SELECT string_agg(ctid::text, ' ' ORDER BY key, seq) FROM zctor.items";
        let (before, second) = (server.sql(versions), Node::start(bouncer.url()));
        let shelves = start::<Shelf>(&second).unwrap();
        first.stop();
        edit(&shelves, 1, &[Dust]);
        assert!(shelves.rows::<Item>().is_complete().wait().unwrap());
        assert_eq!(server.sql(versions), before);
        second.stop();

        let old = Node::start(bouncer.url());
        start::<Bare>(&old)
            .unwrap()
            .get(1)
            .edit(vec![Delete])
            .timeout(HANG)
            .wait()
            .unwrap();
        assert_eq!(server.sql("SELECT is_complete FROM zctor.zctor_views"), "f");
        let new = Node::start(bouncer.url());
        let next = start::<Next>(&new).unwrap();
        old.stop();
        assert_eq!(items(&server), "2:6 2:7");
        until_sql(
            &server,
            "SELECT count(*) FROM pg_index WHERE indrelid = 'zctor.items'::regclass AND indisvalid",
            "3",
        );
        let page = next
            .rows()
            .by(NextItem::BY_DOUBLE)
            .descending()
            .page(1)
            .wait()
            .unwrap();
        assert_eq!(page.rows[0].row.double, Some(12));
        server.sql("TRUNCATE zctor.items");
        assert_eq!(items(&server), "2:6 2:7");
        new.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn taken_altered_or_dropped_table_is_named_with_its_remedy() {
    within(20, || {
        let server = Server::start();
        let [node, other] = [(); 2].map(|()| Node::start(server.url()));
        server.sql("CREATE TABLE zctor.notes (mine text)");
        has(
            &start::<Shelf>(&node).unwrap_err().to_string(),
            &["`notes`", "the name is taken"],
        );
        server.sql("DROP TABLE zctor.notes");
        let shelves = start::<Shelf>(&node).unwrap();
        edit(&shelves, 1, &[Add(1)]);
        server.sql("CREATE UNIQUE INDEX one ON zctor.items (item)");
        has(
            &start::<Shelf>(&other).unwrap_err().to_string(),
            &["`items`", "the unique index `zctor.one`"],
        );

        assert_eq!(items(&server), "1:1");
        server.sql("DROP TABLE zctor.items");
        let call = shelves.get(1).edit(vec![Add(2)]).timeout(HANG);
        let delayed = std::thread::spawn(|| call.wait().unwrap());
        eventually("the table is named", || {
            problems(&node).contains("the table `items` is missing")
        });
        let error = shelves.rows::<Item>().page(1).wait().unwrap_err();
        has(&error.to_string(), &["`items` is missing"]);
        assert_eq!(error.kind(), ErrorKind::Configuration);
        assert_eq!(node.deposit("ann", 1), 1);
        start::<Shelf>(&other).unwrap();
        delayed.join().unwrap();
        assert_eq!(items(&server), "1:1 1:2");
        node.stop();
        other.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_may_create_nothing_starts_after_the_printed_sql() {
    within(20, || {
        let (server, schema) = (Server::start(), "my $$'shop");
        server.sql(&schema_sql(schema).unwrap());
        server.sql(&format!(
            r#"CREATE ROLE service LOGIN PASSWORD '{}'; GRANT USAGE ON SCHEMA "{schema}" TO service;
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA "{schema}" TO service"#,
            server.password()
        ));
        let node = Node::start(url_as("service", &[server.port()]) + "?schema=my%20%24%24%27shop");
        let refusal = || start::<Next>(&node).unwrap_err().to_string();
        has(&refusal(), &["`notes`", "tables_sql::<Shelf>"]);
        server.sql(&tables_sql::<Shelf>(schema).unwrap());
        has(&refusal(), &["`items`", "tables_sql::<Shelf>"]);
        server.sql(&tables_sql::<Next>(schema).unwrap().repeat(2));
        let next = start::<Next>(&node).unwrap();
        next.get(1)
            .edit(vec![Add(1), Log(1, None)])
            .timeout(HANG)
            .wait()
            .unwrap();
        eventually("the view is filled", || {
            next.rows::<NextItem>().is_complete().wait().unwrap()
        });
        assert_eq!(next.rows::<Note>().delete().wait().unwrap(), 1);

        server.sql(&format!(
            r#"ALTER TABLE "{schema}".items ENABLE ROW LEVEL SECURITY"#
        ));
        let read = || {
            next.rows::<NextItem>()
                .page(9)
                .wait()
                .map(|page| page.rows.len())
        };
        has(&read().unwrap_err().to_string(), &["row-level security"]);
        server.sql(&format!(
            r#"CREATE POLICY all_rows ON "{schema}".items TO service USING (true)"#
        ));
        next.get(1).edit(vec![Add(2)]).timeout(HANG).wait().unwrap();
        assert_eq!(read().unwrap(), 2);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn backup_and_copy_carry_the_rows_and_the_columns_of_other_versions() {
    within(20, || {
        let (server, folder) = (Server::start(), Folder::new());
        let [file, backup] = ["actors.db", "backup.db"].map(|name| folder.path().join(name));
        let node = Node::start(&file);
        let edits = vec![Add(4), Log(9, Some("é\t\\N".to_owned())), Log(8, None)];
        start::<Next>(&node)
            .unwrap()
            .get(1)
            .edit(edits)
            .timeout(HANG)
            .wait()
            .unwrap();
        node.stop();
        let node = Node::start(&file);
        let before = start::<Shelf>(&node)
            .unwrap()
            .rows::<Note>()
            .page(9)
            .wait()
            .unwrap();
        node.store.backup(&backup).wait().unwrap();
        node.stop();

        has(
            &succeeds(&mut program(&[
                "copy",
                backup.to_str().unwrap(),
                &server.url(),
            ])),
            &["your tables"],
        );
        assert_eq!(server.sql(r#"SELECT "double" FROM zctor.items"#), "8");
        let node = Node::start(server.url());
        let shelves = start::<Shelf>(&node).unwrap();
        edit(&shelves, 1, &[Log(7, None)]);
        let after = shelves.rows::<Note>().page(9).wait().unwrap();
        assert_eq!(
            (&after.rows[..2], after.rows[2].row.number),
            (&before.rows[..], 7)
        );
        assert_eq!(items(&server), "1:4");
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stale_row_is_filled_again_after_a_start() {
    let server = Server::start();
    let node = Node::start(server.url());
    edit(&start(&node).unwrap(), 1, &[Add(5)]);
    assert_eq!(items(&server), "1:5");
    node.stop();
    server.sql("UPDATE zctor.items SET item = 9");
    let node = Node::start(server.url());
    start::<Shelf>(&node).unwrap();
    eventually("the refilling", || items(&server) == "1:5");
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_view_is_unavailable_until_the_nodes_without_it_have_left() {
    let server = Server::start();
    let old = Node::start(server.url());
    let bare = start::<Bare>(&old).unwrap();
    for key in 0..20 {
        let call = bare.get(key).edit(vec![Add(key)]);
        call.timeout(HANG).wait().unwrap();
    }
    let new = Node::start(server.url());
    let shelves = start::<Shelf>(&new).unwrap();
    let read = || shelves.rows::<Item>().page(100).wait();
    let error = read().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
    old.stop();
    eventually("the filling", || {
        read().is_ok_and(|page| {
            assert_eq!(page.rows.len(), 20);
            true
        })
    });
    new.stop();
}
