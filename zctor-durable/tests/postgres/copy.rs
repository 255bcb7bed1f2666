//! Moving a SQLite store into PostgreSQL, with the program.

use std::sync::Arc;
use std::time::Duration;
use std::{fs, thread};

use zctor_durable::prelude::*;

use crate::notebook::Step::{self, *};
use crate::notebook::{Notebook, NotebookState, World, tell, timer};
use crate::postgres::{Bouncer, Folder, Server};
use crate::rig::{Node, fails, has, program, succeeds};
use crate::support::{HANG, eventually, within};

const FORMAT_1: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/durable/format-1.db");

fn file_in(folder: &Folder) -> String {
    folder.path().join("actors.db").to_str().unwrap().to_owned()
}

fn stored_file_in(folder: &Folder) -> String {
    fs::copy(FORMAT_1, file_in(folder)).unwrap();
    file_in(folder)
}

fn edit(file: &str, sql: &str) {
    let connection = rusqlite::Connection::open(file).unwrap();
    connection.execute_batch(sql).unwrap();
}

fn notebooks(node: &Node, world: &Arc<World>) -> Durable<Notebook> {
    let builder = Notebook::durable_builder().resource(Arc::clone(world));
    let built = (builder.max_attempts(1)).build(&node.store, |_| NotebookState::default());
    built.wait().unwrap()
}

fn run(notebooks: &Durable<Notebook>, key: &str, steps: &[Step]) -> Vec<u32> {
    let ask = notebooks.get(key).run(steps.to_vec());
    ask.timeout(HANG).wait().unwrap()
}

fn has_schema(server: &Server) -> bool {
    server.sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'zctor'") == "1"
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn file_of_format_1_is_copied_once_and_stays_unchanged() {
    within(10, || {
        let (server, folder) = (Server::start(), Folder::new());
        let (bouncer, file) = (Bouncer::start(&server), stored_file_in(&folder));
        let mut copy = program(&["copy", &file]);
        let counts = succeeds(copy.env("DATABASE_URL", bouncer.url()));
        let counts = counts.split_whitespace().collect::<Vec<_>>().join(" ");
        has(
            &counts,
            &["zctor_states 3 zctor_messages 3 zctor_receipts 1 zctor_dead_letters 1"],
        );
        assert!(fs::read(&file).unwrap() == fs::read(FORMAT_1).unwrap());
        fails(&mut copy, 1, &["copied there already"]);

        // The file's times are fixed, and the test must not depend on today's date.
        server.sql("UPDATE zctor.zctor_receipts SET expires = expires * 10");
        let node = Node::start(server.url());
        eventually("the pending tell arrives", || node.balance("bob") == 35);
        let repeated = node.wallets.get("alice").transfer("bob".to_owned(), 30);
        assert_eq!(repeated.id("request-1").timeout(HANG).wait().unwrap(), 70);
        assert_eq!(node.balance("alice"), 70);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn timers_dead_letters_and_ids_survive_the_copy() {
    within(10, || {
        const ODD: &str = "é\u{1}\\N\t\"";
        let (server, folder, world) = (Server::start(), Folder::new(), Arc::<World>::default());
        let file = file_in(&folder);
        let old = Node::start(&file);
        let books = notebooks(&old, &world);
        world.set_broken(true);
        let later = timer(ODD, Duration::from_secs(3600), &[NoteId, Write(2)]);
        run(
            &books,
            ODD,
            &[Write(1), later, tell("b", &[FailIfBroken, Write(3)])],
        );
        let once = |books: &Durable<Notebook>| {
            let ask = books.get("c").run(vec![Write(4), Grow(600_000)]);
            ask.id(ODD).timeout(HANG).wait().unwrap()
        };
        once(&books);
        let letters = |node: &Node| node.store.dead_letters(None, 10).wait().unwrap();
        eventually("the tell is set aside", || letters(&old).len() == 1);
        let dead = letters(&old);
        old.stop();
        // The timer is due, and the file's clock is far ahead of the time.
        edit(
            &file,
            "UPDATE zctor_messages SET due = 1; UPDATE zctor_nodes SET clock = 1 << 52",
        );
        succeeds(&mut program(&["copy", &file, &server.url()]));

        world.set_broken(false);
        let [on_file, on_server] = [file, server.url()].map(|location| {
            let node = Node::start(location);
            let books = notebooks(&node, &world);
            eventually("the timer fires", || run(&books, ODD, &[]) == [1, 2]);
            assert_eq!(once(&books), [4]);
            assert_eq!(letters(&node), dead);
            assert!(node.store.retry_dead_letter(dead[0].id).wait().unwrap());
            eventually("the letter is handled", || run(&books, "b", &[]) == [3]);
            node.deposit("alice", 1);
            node.stop();
            world.take().pop().unwrap()
        });
        assert_eq!(on_file, on_server, "the timer's `message_id`");
        let is_above = "SELECT id >> 10 > 1::bigint << 52 FROM zctor.zctor_messages";
        assert_eq!(
            server.sql(is_above),
            "t",
            "the ID of the wallet's new timer"
        );
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn wrong_file_is_refused() {
    within(5, || {
        let (server, folder) = (Server::start(), Folder::new());
        let file = file_in(&folder);
        let mut copy = program(&["copy", &file, &server.url()]);
        fails(&mut copy, 1, &["actors.db", "No such file"]);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
        fs::write(&file, "").unwrap();
        fails(&mut copy, 1, &["not the file of a store"]);
        let service = Node::start(&file);
        fails(&mut copy, 1, &["is open", "stop its service"]);
        service.stop();
        edit(&file, "PRAGMA user_version = 2");
        fails(&mut copy, 1, &["format 2"]);
        assert!(!has_schema(&server));
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn target_with_a_live_node_or_with_rows_is_refused() {
    within(10, || {
        let (server, folder) = (Server::start(), Folder::new());
        let mut copy = program(&["copy", &stored_file_in(&folder), &server.url()]);
        let node = Node::start(server.url());
        fails(&mut copy, 1, &["stop all of its nodes"]);
        node.deposit("carol", 1);
        node.stop();
        fails(&mut copy, 1, &["zctor_states has rows"]);

        // As after a node that was alone has been killed.
        server.sql(
            "TRUNCATE zctor.zctor_states, zctor.zctor_messages;
            UPDATE zctor.zctor_nodes SET revoked = false",
        );
        succeeds(&mut copy);
        assert_eq!(
            server.sql("SELECT bool_and(revoked) FROM zctor.zctor_nodes"),
            "t"
        );
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn failed_or_killed_copy_leaves_nothing_and_can_be_repeated() {
    within(10, || {
        let (server, folder) = (Server::start(), Folder::new());
        let file = stored_file_in(&folder);
        edit(
            &file,
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)
            INSERT INTO zctor_states SELECT 'Wallet', i, 0, '{\"cents\":1,\"dormant\":false}' FROM n;
            UPDATE zctor_dead_letters SET timer = 7",
        );
        let mut copy = program(&["copy", &file, &server.url()]);
        fails(
            &mut copy,
            1,
            &["zctor_dead_letters", "`timer`", "Notebook[é]"],
        );
        assert!(!has_schema(&server));
        edit(&file, "UPDATE zctor_dead_letters SET timer = 0");

        // A trigger holds the copy up at its last table, until the program is dead.
        server.sql(&succeeds(&mut program(&["schema"])));
        server.sql(
            "CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN PERFORM pg_sleep(1000); RETURN NEW; END';
            CREATE TRIGGER hold BEFORE INSERT ON zctor.zctor_dead_letters EXECUTE FUNCTION hold();
            ALTER DATABASE postgres SET client_connection_check_interval = 50",
        );
        let mut running = copy.spawn().unwrap();
        let held = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        eventually("the copy is held up", || server.sql(held) == "1");
        running.kill().unwrap();
        running.wait().unwrap();
        server.sql("DROP FUNCTION hold CASCADE");
        let states = "SELECT count(*) FROM zctor.zctor_states";
        assert_eq!(server.sql(states), "0");
        succeeds(&mut copy);
        assert_eq!(server.sql(states), "20003");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn cancelled_wait_for_a_standby_makes_the_outcome_unknown() {
    within(10, || {
        let server = Server::start_with(&[
            ("synchronous_standby_names", "absent"),
            ("client_min_messages", "error"),
        ]);
        let folder = Folder::new();
        let mut copy = program(&["copy", &stored_file_in(&folder), &server.url()]);
        let cancel =
            "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        thread::scope(|scope| {
            scope.spawn(|| fails(&mut copy, 1, &["is unknown", "standby"]));
            eventually("the commit waits", || server.sql(cancel) == "t");
        });
        fails(&mut copy, 1, &["copied there already"]);
    });
}
