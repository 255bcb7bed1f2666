//! Tables of rows that an operator partitions, repacks or otherwise changes.

use std::time::{Duration, Instant};

use zctor_durable::StoreError;
use zctor_durable::postgres::tables_sql;
use zctor_durable::prelude::*;

use crate::postgres::{Server, url_as};
use crate::rig::{Node, has};
use crate::shelf::Edit::{Add, Log};
use crate::shelf::{Note, Shelf, ShelfState, sql_in};
use crate::support::{HANG, eventually, with_causes, within};

const BY_KEY: &str = "CREATE TABLE notes (LIKE former INCLUDING ALL) PARTITION BY HASH (key);
    CREATE TABLE even PARTITION OF notes FOR VALUES WITH (MODULUS 2, REMAINDER 0);
    CREATE TABLE odd PARTITION OF notes FOR VALUES WITH (MODULUS 2, REMAINDER 1)";

const BY_RANGE: &str = r#"CREATE TABLE notes (LIKE former, PRIMARY KEY (key, seq, number)) PARTITION BY RANGE (number);
    CREATE TABLE public."Early $$'" PARTITION OF notes (CHECK (number < 5)) FOR VALUES FROM (0) TO (5);
    CREATE TABLE late PARTITION OF notes FOR VALUES FROM (5) TO (100) PARTITION BY LIST (key);
    CREATE TABLE rest PARTITION OF late DEFAULT"#;

/// Makes the functions behave like the functions of zctor 0.1.3.
const OUTDATE: &str = "DO $$ BEGIN EXECUTE (
    SELECT string_agg(replace(replace(pg_get_functiondef(oid), 'MODE;', 'MODE NOWAIT;'), 'pg_relation_filenode(', '('), ';')
    FROM pg_proc WHERE starts_with(proname, 'zctor_write_')
); END $$";

const INDEXES: &str =
    "SELECT count(*) FROM pg_index WHERE indrelid = 'zctor.notes'::regclass AND indisvalid";

fn start(node: &Node) -> Result<Durable<Shelf>, StoreError> {
    Shelf::durable(&node.store, |_| ShelfState::default()).wait()
}

fn start_with_notes(node: &Node) -> Durable<Shelf> {
    let shelves = start(node).unwrap();
    (0..8).for_each(|number| log(&shelves, number));
    shelves
}

fn log(shelves: &Durable<Shelf>, number: u32) {
    let call = shelves
        .get(u64::from(number))
        .edit(vec![Add(1), Log(number, None)]);
    call.timeout(HANG).wait().unwrap();
}

fn numbers(shelves: &Durable<Shelf>) -> Vec<u32> {
    let page = shelves.rows().by(Note::BY_NUMBER).page(99).wait().unwrap();
    page.rows.iter().map(|stored| stored.row.number).collect()
}

fn purge(shelves: &Durable<Shelf>) -> Result<u64, StoreError> {
    shelves
        .rows()
        .by(Note::BY_NUMBER)
        .range(..4_u32)
        .delete()
        .wait()
}

/// The former table stays, and keeps the names of its indexes.
fn partition(server: &Server, create: &str) {
    server.sql(&format!(
        "SET search_path = zctor; BEGIN; ALTER TABLE notes RENAME TO former; {create};
        INSERT INTO notes TABLE former; COMMIT"
    ));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn history_partitioned_under_a_node_is_purged_and_gets_columns_and_indexes() {
    within(20, || {
        let server = Server::start();
        for create in [BY_KEY, BY_RANGE] {
            let [first, second] = [(); 2].map(|()| Node::start(server.url()));
            server.sql(&tables_sql::<Shelf>("zctor").unwrap());
            server.sql(OUTDATE);
            let shelves = start_with_notes(&first);
            partition(&server, create);
            log(&shelves, 8);
            assert_eq!(purge(&shelves).unwrap(), 4);
            assert_eq!(numbers(&shelves), [4, 5, 6, 7, 8]);
            if create == BY_RANGE {
                let call = shelves.get(1).edit(vec![Log(100, None)]).timeout(HANG);
                has(
                    &with_causes(call.wait().unwrap_err()),
                    &["no partition", "notes"],
                );
            }

            server.sql("ALTER TABLE zctor.notes DROP text");
            let shelves = start(&second).unwrap();
            eventually("the indexes are built", || server.sql(INDEXES) == "4");
            server.sql(&tables_sql::<Shelf>("zctor").unwrap());
            let counts = "SELECT DISTINCT count(*) FROM pg_partition_tree('zctor.notes')
                JOIN pg_index ON indrelid = relid GROUP BY relid";
            assert_eq!(server.sql(counts), "4");
            log(&shelves, 9);
            assert_eq!(numbers(&shelves), [4, 5, 6, 7, 8, 9]);
            first.stop();
            second.stop();
            server.sql("DROP SCHEMA zctor CASCADE");
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn deletions_reach_an_inheriting_archive_once_a_start_has_corrected_the_function() {
    within(20, || {
        let server = Server::start();
        let [first, second] = [(); 2].map(|()| Node::start(server.url()));
        let shelves = start_with_notes(&first);
        server.sql(&OUTDATE.replace(
            "'pg_relation_filenode(', '('",
            "'c.relhassubclass', 'false'",
        ));
        server.sql(
            "SET search_path = zctor; CREATE TABLE archive () INHERITS (notes);
            WITH old AS (DELETE FROM ONLY notes WHERE number % 2 = 1 RETURNING *)
            INSERT INTO archive SELECT * FROM old ORDER BY key DESC",
        );
        let error = purge(&shelves).unwrap_err().to_string();
        has(
            &error,
            &["`notes`", "inherited from", "tables_sql::<Shelf>"],
        );
        start(&second).unwrap();
        assert_eq!(purge(&shelves).unwrap(), 4);
        shelves.purge(5).wait().unwrap();
        assert_eq!(numbers(&shelves), [4, 6, 7]);
        first.stop();
        second.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_cannot_correct_its_function_is_refused_only_with_partitions() {
    within(20, || {
        let server = Server::start();
        Node::start(server.url()).stop();
        let sql = tables_sql::<Shelf>("zctor").unwrap();
        server.sql(&format!(
            "{sql} {OUTDATE}; CREATE ROLE service LOGIN PASSWORD '{}'; GRANT USAGE ON SCHEMA zctor TO service;
            GRANT ALL ON ALL TABLES IN SCHEMA zctor TO service; GRANT ALL ON ALL FUNCTIONS IN SCHEMA zctor TO service",
            server.password()
        ));
        let [first, second] = [(); 2].map(|()| Node::start(url_as("service", &[server.port()])));
        let shelves = start_with_notes(&first);
        partition(
            &server,
            &format!("{BY_RANGE}; GRANT ALL ON notes TO service"),
        );
        for error in [purge(&shelves).unwrap_err(), start(&second).unwrap_err()] {
            has(&error.to_string(), &["`notes`", "tables_sql::<Shelf>"]);
        }
        server.sql(&sql);
        assert_eq!(purge(&start(&second).unwrap()).unwrap(), 4);
        assert_eq!(numbers(&shelves), [4, 5, 6, 7]);
        first.stop();
        second.stop();
    });
}

/// Returns the block of SQL in a page that contains `words`.
fn documented(page: &str, words: &str) -> String {
    let page =
        std::fs::read_to_string(format!("{}/../{page}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let mut blocks = page
        .split("```")
        .filter_map(|part| part.strip_prefix("sql"));
    blocks.find(|sql| sql.contains(words)).unwrap().to_owned()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn documented_partitioning_keeps_rights_and_a_lost_grant_is_named() {
    within(20, || {
        let server = Server::start();
        Node::start(server.url()).stop();
        server.sql(&format!(
            "{} CREATE ROLE service LOGIN PASSWORD '{}'; GRANT USAGE ON SCHEMA zctor TO service;
            GRANT ALL ON ALL TABLES IN SCHEMA zctor TO service; GRANT ALL ON ALL FUNCTIONS IN SCHEMA zctor TO service;
            CREATE ROLE mon; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO mon",
            tables_sql::<Shelf>("zctor").unwrap(),
            server.password()
        ));
        let node = Node::start(url_as("service", &[server.port()]));
        let shelves = start_with_notes(&node);
        let recipe = documented("docs/durable/rows.md", "PARTITION BY")
            .replace("order_steps", "notes")
            .replace("at)", "number)")
            .replace("(at,", "(number,")
            .replace("-01-01", "");
        server.sql(&recipe);
        log(&shelves, 8);
        let audit = documented("SECURITY.md", "REVOKE");
        assert_eq!(server.sql(&audit), "");
        server.sql(
            "CREATE TABLE public.later PARTITION OF zctor.notes FOR VALUES FROM (50) TO (60);
            GRANT SELECT ON zctor.zctor_receipts TO mon; REVOKE ALL ON zctor.notes FROM service",
        );
        has(
            &server.sql(&audit),
            &["later FROM mon", "zctor_receipts FROM mon"],
        );

        let follow = |error: String, grant| {
            has(&error, &[grant]);
            server.sql(grant);
        };
        follow(
            purge(&shelves).unwrap_err().to_string(),
            "GRANT SELECT ON zctor.notes TO service",
        );
        follow(
            purge(&shelves).unwrap_err().to_string(),
            "GRANT INSERT, UPDATE, DELETE ON zctor.notes TO service",
        );
        log(&shelves, 9);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn printed_sql_builds_no_index_after_the_statements_in_its_comments() {
    let server = Server::start();
    Node::start(server.url()).stop();
    let sql = tables_sql::<Shelf>("zctor").unwrap();
    server.sql(&format!(
        "{sql} ALTER TABLE zctor.notes DROP text, DROP number, ADD number bigint NOT NULL"
    ));
    let advice = sql.lines().filter_map(|line| line.strip_prefix("--   "));
    for statement in advice.filter(|line| line.contains(r#"."notes""#)) {
        server.sql(statement);
    }
    assert_eq!(server.sql(INDEXES), "4");
    let files = "SELECT pg_relation_filenode(indexrelid) FROM pg_index ORDER BY 1";
    let before = server.sql(files);
    server.sql(&format!("BEGIN; {sql} COMMIT"));
    assert_eq!(server.sql(files), before);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn unfit_storage_is_refused_with_sql_that_loses_nothing() {
    within(20, || {
        let server = Server::start();
        let node = Node::start(server.url());
        start_with_notes(&node);
        node.stop();
        partition(&server, BY_KEY);
        let node = Node::start(server.url());
        let refusal = |change: &str, words| {
            server.sql(&format!("SET search_path = zctor; {change}"));
            let error = start(&node).unwrap_err().to_string();
            has(&error, &[words]);
            error
        };
        refusal(
            "CREATE UNIQUE INDEX one ON odd (key) INCLUDE (seq)",
            "`zctor.one` on its partition `zctor.odd`",
        );
        refusal(
            "DROP INDEX one; ALTER TABLE notes RENAME TO moved; CREATE VIEW notes AS TABLE moved",
            "not a local table",
        );
        server.sql("DROP VIEW zctor.notes; ALTER TABLE zctor.moved RENAME TO notes");
        for (change, words) in [
            (
                "CREATE TABLE heir () INHERITS (items); INSERT INTO heir TABLE items",
                "`zctor.heir` inherits",
            ),
            (
                "DROP TABLE items; CREATE TABLE items (LIKE heir) PARTITION BY HASH (key)",
                "it is partitioned",
            ),
        ] {
            server.sql(sql_in(&refusal(change, words)));
        }
        assert_eq!(numbers(&start(&node).unwrap()).len(), 8);
        eventually("the view is filled", || {
            server.sql("SELECT count(*) FROM zctor.items") == "8"
        });
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn unlogged_table_archive_and_empty_heir_refuse_no_start() {
    within(20, || {
        let server = Server::start();
        let node = Node::start(server.url());
        server.sql(&tables_sql::<Shelf>("zctor").unwrap());
        server.sql(
            "ALTER TABLE zctor.notes SET UNLOGGED; CREATE TABLE heir () INHERITS (zctor.items);
            CREATE TABLE archive (UNIQUE (number)) INHERITS (zctor.notes)",
        );
        assert_eq!(numbers(&start_with_notes(&node)).len(), 8);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_starts_during_repack_and_reindex_and_builds_its_indexes_afterwards() {
    within(20, || {
        let server = Server::start();
        let node = Node::start(server.url());
        server.sql(&tables_sql::<Shelf>("zctor").unwrap());
        server.sql(
            "CREATE SCHEMA repack;
            CREATE FUNCTION repack.repack_trigger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER repack_trigger AFTER INSERT ON zctor.notes FOR EACH ROW EXECUTE FUNCTION repack.repack_trigger();
            CREATE UNIQUE INDEX items_pkey_ccnew ON zctor.items (key, seq);
            ALTER TABLE zctor.notes DROP text, ADD text text",
        );
        assert_eq!(numbers(&start_with_notes(&node)).len(), 8);
        assert_eq!(server.sql(INDEXES), "2");
        server.sql("DROP SCHEMA repack CASCADE");
        eventually("the indexes are built", || server.sql(INDEXES) == "4");
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn commit_gets_a_lock_that_yields_only_to_waiters_as_in_vacuum() {
    within(20, || {
        let server = Server::start();
        let node = Node::start(server.url());
        let shelves = start(&node).unwrap();
        let vacuum =
            "DO $$ BEGIN LOCK zctor.notes IN SHARE UPDATE EXCLUSIVE MODE; LOCK zctor.notes;
            WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND mode = 'RowExclusiveLock')
            LOOP PERFORM pg_sleep(0.01); END LOOP;
        END $$";
        let sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        std::thread::scope(|scope| {
            scope.spawn(|| server.sql(vacuum));
            eventually("the table is locked", || server.sql(sleepers) == "1");
            log(&shelves, 1);
        });
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn typed_read_outlasts_a_short_lock_and_names_a_long_one() {
    within(20, || {
        let server = Server::start();
        let node = Node::start(server.url());
        let shelves = start(&node).unwrap();
        log(&shelves, 1);
        server.sql("CREATE TABLE done ()");
        let lock = "DO $$ BEGIN LOCK zctor.notes;
            WHILE NOT EXISTS (SELECT FROM done) LOOP PERFORM pg_sleep(0.01); END LOOP;
            PERFORM pg_sleep(0.25);
        END $$";
        let sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        let read = || shelves.rows::<Note>().page(9).wait();
        let attempts = || {
            server
                .log()
                .lines()
                .filter(|line| line.contains("notes") && line.contains("ORDER BY"))
                .count()
        };
        let (refused, later_attempts) = std::thread::scope(|scope| {
            scope.spawn(|| server.sql(lock));
            eventually("the table is locked", || server.sql(sleepers) == "1");
            let (first, before, second) = (read(), attempts(), read());
            server.sql("INSERT INTO done DEFAULT VALUES");
            (first.or(second).unwrap_err(), attempts() - before)
        });
        has(&refused.to_string(), &["has a lock on the table `notes`"]);
        assert_eq!(later_attempts, 1, "{}", server.log());

        read().unwrap();
        server.sql("DELETE FROM done");
        std::thread::scope(|scope| {
            scope.spawn(|| server.sql(lock));
            eventually("the table is locked", || server.sql(sleepers) == "1");
            server.sql("INSERT INTO done DEFAULT VALUES");
            let begun = Instant::now();
            match read() {
                Ok(page) => assert_eq!(page.rows.len(), 1),
                // On a slow machine the lock lasts longer.
                Err(error) => assert!(begun.elapsed() >= Duration::from_secs(1), "{error}"),
            }
        });
        node.stop();
    });
}
