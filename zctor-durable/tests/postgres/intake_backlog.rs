//! A backlog in `zctor_intake`: its receivers take turns, and each one's tells keep their order.

use std::sync::Arc;

use zctor::prelude::*;
use zctor_durable::Enqueue;
use zctor_durable::prelude::*;
use zctor_rig::{Server, wait_until};

use crate::notebook::{Notebook, NotebookState, World};
use crate::printer::Printer;
use crate::rig::Node;
use crate::support::HANG;
use crate::wallet::Wallet;

/// Its name sorts behind those of all backlogs.
#[actor(durable, worker)]
enum Zipper {
    Zip,
}

/// Returns a closed node, which only encodes, on a store whose messages are numbered as they arrive.
fn caller(server: &Server) -> Node {
    let caller = Node::start(server.url());
    caller.system.shutdown().wait().unwrap();
    server.sql(
        "CREATE TABLE arrivals (number serial, kind text, key text);
        CREATE FUNCTION arrive() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO public.arrivals (kind, key) VALUES (NEW.kind, NEW.key); RETURN NULL;
        END $$;
        CREATE TRIGGER arrive AFTER INSERT ON zctor.zctor_messages FOR EACH ROW EXECUTE FUNCTION arrive()",
    );
    caller
}

/// Returns the statement that inserts so many copies of each message, in this order.
fn insert<P>(messages: impl IntoIterator<Item = Enqueue<P>>, copies: u32) -> String {
    let hex = |message: Enqueue<P>| {
        let bytes = message.to_sql().unwrap().1;
        format!(
            "'\\x{}'",
            String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")))
        )
    };
    let entries = Vec::from_iter(messages.into_iter().map(hex)).join(",");
    format!(
        "INSERT INTO zctor.zctor_intake (entry) SELECT entry FROM unnest(ARRAY[{entries}]::bytea[])
        WITH ORDINALITY e(entry, number), generate_series(1, {copies}) ORDER BY number;"
    )
}

fn wait_until_drained(server: &Server) {
    wait_until("the table is empty", || {
        server.sql("SELECT count(*) FROM zctor.zctor_intake") == "0"
    });
}

fn append(node: &Node, key: &str, line: u32) -> Enqueue<Notebook> {
    node.store.tell(key, Notebook::Append { line })
}

fn lines(node: &Node, keys: &[&str], count: u32) {
    let builder = Notebook::durable_builder().resource(Arc::new(World::default()));
    let notebooks = builder
        .build(&node.store, |_| NotebookState::default())
        .wait()
        .unwrap();
    for key in keys {
        let lines = || notebooks.get(*key).lines().timeout(HANG).wait().unwrap();
        wait_until("the tells are handled", || lines().len() >= count as usize);
        assert_eq!(lines(), Vec::from_iter(0..count), "{key}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn last_worker_and_key_overtake_the_backlogs_of_others() {
    let server = Server::start();
    let caller = caller(&server);
    let deposit = |key: String| caller.store.tell(key, Wallet::Deposit { cents: 1 });
    server.sql(
        &[
            insert([caller.store.job::<Printer>().print(1)], 10_000),
            insert((0..3_000).map(|key| deposit(key.to_string())), 1),
            insert(["a", "z"].map(|key| append(&caller, key, 0)), 3_000),
            insert([append(&caller, "urgent", 0)], 1),
            insert([caller.store.job::<Zipper>().zip()], 1),
            "INSERT INTO zctor.zctor_intake (entry) VALUES (''), ('{\"kind\":'), ('\\xffff');"
                .to_owned(),
        ]
        .concat(),
    );
    let node = Node::start(server.url());
    wait_until_drained(&server);
    let urgent =
        server.sql("SELECT max(number) FROM arrivals WHERE key = 'urgent' OR kind = 'Zipper'");
    // The first page has the oldest rows, and shows that there is a backlog.
    assert!(urgent.parse::<u32>().unwrap() <= 2 * 512, "{urgent}");
    assert_eq!(
        server.sql(
            "SELECT kind, count(*) FROM arrivals WHERE kind <> 'Wallet' GROUP BY 1 ORDER BY 1"
        ),
        "Notebook|6001\nPrinter|10000\nZipper|1"
    );
    assert_eq!(node.store.dead_letters(None, 9).wait().unwrap().len(), 3);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn competing_nodes_keep_the_order_of_each_key_beside_late_commits() {
    let server = Server::start();
    let caller = caller(&server);
    let long = ["x", "y"].map(|end| "k".repeat(300) + end);
    let keys = ["a", "b,\"id\":", &long[0], &long[1]];
    let tells = |lines: std::ops::Range<u32>| {
        insert(
            lines.flat_map(|line| keys.map(|key| append(&caller, key, line))),
            1,
        )
    };
    // These jobs keep up the backlog, without which no node makes a list.
    let jobs = insert([caller.store.job::<Printer>().print(1)], 4_000);
    server.sql(&jobs);
    let nodes = [(); 3].map(|()| Node::start(server.url()));
    // Each transaction is open while the nodes list and take other rows.
    for first in (0..600).step_by(100) {
        let (early, late) = (tells(first..first + 50), tells(first + 50..first + 100));
        server.sql(&format!(
            "BEGIN; {early} SELECT pg_sleep(0.2); {jobs} {late} COMMIT"
        ));
    }
    wait_until_drained(&server);
    lines(&nodes[0], &keys, 600);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn tells_of_a_transaction_keep_their_order_if_the_clock_is_set_back() {
    let server = Server::start();
    let caller = caller(&server);
    let default = server.sql(
        "SELECT column_default FROM information_schema.columns WHERE table_name = 'zctor_intake' AND column_name = 'id'",
    );
    assert!(default.contains("clock_timestamp()"), "{default}");
    let backwards = default.replace("clock_timestamp()", "(now() - (clock_timestamp() - now()))");
    server.sql(&format!(
        "ALTER TABLE zctor.zctor_intake ALTER id SET DEFAULT {backwards}"
    ));
    let tells = String::from_iter((0..50).map(|line| insert([append(&caller, "a", line)], 1)));
    server.sql(&format!("BEGIN; {tells} COMMIT"));
    lines(&Node::start(server.url()), &["a"], 50);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn purge_does_not_wait_for_rows_of_others() {
    let server = Server::start();
    let caller = caller(&server);
    server
        .sql("ALTER TABLE zctor.zctor_messages ADD CONSTRAINT refusal CHECK (kind <> 'Notebook')");
    server.sql(&insert([append(&caller, "refused", 0)], 2_000));
    server.sql(&insert(
        [caller.store.tell("a", Wallet::Deposit { cents: 1 })],
        1,
    ));
    let node = Node::start(server.url());
    node.wallets.purge("a").wait().unwrap();
    assert_eq!(
        server.sql("SELECT count(*) FROM zctor.zctor_intake"),
        "2000"
    );
    assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_states"), "0");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn store_of_0_1_5_gets_its_index_and_keeps_the_order_of_its_rows() {
    let server = Server::start();
    let caller = caller(&server);
    server.sql(
        "DROP INDEX zctor.zctor_intake_receivers;
        DROP FUNCTION zctor.zctor_intake_2, zctor.zctor_intake_heads_1, zctor.zctor_receiver_1;
        DROP VIEW zctor.zctor_migrations;
        ALTER TABLE zctor.zctor_intake ALTER id SET DEFAULT timestamptz_send(clock_timestamp()) || uuid_send(gen_random_uuid())",
    );
    let one_by_one = |lines: std::ops::Range<u32>| {
        String::from_iter(lines.map(|line| insert([append(&caller, "a", line)], 1)))
    };
    server.sql(&one_by_one(0..600));
    server.sql(&crate::rig::succeeds(&mut crate::rig::program(&[
        "schema", "zctor",
    ])));
    server.sql(&one_by_one(600..700));
    let node = Node::start(server.url());
    lines(&node, &["a"], 700);
    let is_valid = "SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('zctor.zctor_intake_receivers')";
    wait_until("the index is built", || server.sql(is_valid) == "t");
}
