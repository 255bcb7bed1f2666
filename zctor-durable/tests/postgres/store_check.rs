//! `Store::check` and the sample at each start, beside a running node.

use zctor_durable::prelude::*;
use zctor_durable::{DurableBuilder, Pending, StoreError};

use crate::postgres::{Bouncer, Server, url_as};
use crate::rig::{Node, has, system, with_slow_read};
use crate::shelf::{Edit, Shelf, ShelfState};
use crate::support::{HANG, eventually, within};
use crate::wallet::{Wallet, WalletState};

fn release() -> DurableBuilder<Shelf> {
    Shelf::durable_builder().version(2, |_, state| Ok(state))
}

fn build(builder: DurableBuilder<Shelf>, store: &Store) -> Pending<Durable<Shelf>> {
    builder.build(store, |_| ShelfState::default())
}

fn add(shelves: &Durable<Shelf>, key: u64) {
    shelves
        .get(key)
        .edit(vec![Edit::Add(1), Edit::Add(2)])
        .timeout(HANG)
        .wait()
        .unwrap();
}

fn stocked(server: &Server) -> (Node, Durable<Shelf>) {
    let node = Node::start(server.url());
    let shelves = build(release(), &node.store).wait().unwrap();
    (0..5).for_each(|key| add(&shelves, key));
    node.deposit("alice", 1);
    eventually("the view is filled", || {
        server.sql("SELECT is_complete FROM zctor.zctor_views") == "t"
    });
    (node, shelves)
}

fn check(url: &str, builder: DurableBuilder<Shelf>) -> Result<String, StoreError> {
    let store = Store::builder(url);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    // In a task, which shows that the future is `Send`.
    let task = runtime.spawn(async move {
        let system = system();
        let start = async move |store: &Store| {
            Wallet::durable(store, |_| WalletState::default()).await?;
            build(builder, store).await
        };
        let report = store.check(&system, start).await;
        system.shutdown().await.unwrap();
        Ok(report?.to_string())
    });
    runtime.block_on(task).unwrap()
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn read_only_role_checks_an_unmigrated_live_store_through_a_pooler() {
    let server = Server::start();
    let (node, shelves) = stocked(&server);
    server.sql(&format!(
        "CREATE ROLE reader LOGIN PASSWORD '{}';
        ALTER ROLE reader SET default_transaction_read_only = on;
        GRANT USAGE ON SCHEMA zctor TO reader;
        GRANT SELECT ON ALL TABLES IN SCHEMA zctor TO reader;
        GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA zctor TO reader;
        DROP VIEW zctor.zctor_migrations;
        UPDATE zctor.zctor_states SET version = 1 WHERE key = '4'",
        server.password()
    ));
    let bouncer = Bouncer::start_for(&server, "reader", server.password(), 2);
    let url = url_as("reader", &[bouncer.port()]);

    // The upgrade runs between the reads of the states and of their rows.
    let writing = Shelf::durable_builder().version(2, move |_, state| {
        std::thread::scope(|scope| drop(scope.spawn(|| add(&shelves, 0))));
        Ok(state)
    });
    has(
        &check(&url, writing).unwrap(),
        &[
            "Shelf: 5 states",
            "Wallet: 1 state, 1 waiting message",
            "passed",
        ],
    );

    server.sql(
        r#"INSERT INTO zctor.zctor_states SELECT 'Shelf', i, 2, '{"items":[],"dusted":0}' FROM generate_series(1000, 2099) i;
        INSERT INTO zctor.zctor_states SELECT 'Shelf', i, 2, repeat('x', 3 << 20) FROM generate_series(7, 9) i;
        INSERT INTO zctor.zctor_states VALUES ('Stock', 'a', 1, '{}');
        INSERT INTO zctor.zctor_messages
            SELECT 'Shelf', true, 1, i, 0, 0, i, 1e15, NULL, 0, '\x0141' FROM generate_series(1, 1100) i;
        INSERT INTO zctor.zctor_dead_letters
            SELECT i, 'Shelf', false, 1, '', 1, 0, '', '\x0141' FROM generate_series(1, 128) i;
        DELETE FROM zctor.items WHERE key = 2;
        INSERT INTO zctor.items VALUES (2099, 0, 1);
        ALTER TABLE zctor.notes RENAME number TO amount"#,
    );
    has(
        &check(&url, release()).unwrap(),
        &[
            "Shelf: 1108 states",
            "states of `Shelf` cannot be read (3)",
            "timers of `Shelf` cannot be read (1100)",
            "note: this program cannot read 128 dead letters",
            "stale rows (2)\n    Shelf[2], Shelf[2099]",
            "cannot use the table `notes`",
            r#"states such as Stock["a"]"#,
            "failed: 5 problems",
        ],
    );
    node.stop();

    let error = || check(&url, release()).unwrap_err().to_string();
    server.sql("ALTER TABLE zctor.zctor_states ENABLE ROW LEVEL SECURITY");
    has(&error(), &["row-level security"]);
    server.sql("DROP SCHEMA zctor CASCADE");
    has(&error(), &["has no store"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn sample_refuses_a_strict_start_and_otherwise_reports() {
    let server = Server::start();
    stocked(&server).0.stop();
    server.sql(
        r#"INSERT INTO zctor.zctor_states SELECT 'Shelf', i, 2, '{"items":[],"dusted":0}' FROM generate_series(1000, 1999) i;
        UPDATE zctor.zctor_states SET state = '{}' WHERE key = '3';
        UPDATE zctor.items SET item = 9 WHERE key = 4"#,
    );
    let claims = || server.sql("SELECT sum(epoch) FROM zctor.zctor_shards WHERE kind = 'Shelf'");
    let before = claims();
    let node = Node::start(server.url());
    let error = build(release().strict_start(true), &node.store)
        .wait()
        .unwrap_err();
    has(&error.to_string(), &["cannot be read, such as Shelf[3]"]);
    node.stop();
    assert_eq!(claims(), before);

    let node = Node::start(server.url());
    build(release(), &node.store).wait().unwrap();
    eventually("the stale row is replaced", || {
        server.sql("SELECT count(*) FROM zctor.items WHERE item = 9") == "0"
    });
    eventually("the state is reported", || {
        let problems = format!("{:?}", zctor_health::collect(&node.system).problems);
        problems.contains("Shelf[3]") && problems.contains("cannot be read")
    });
    node.stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn check_continues_after_a_slow_read() {
    within(5, || {
        let server = Server::start();
        stocked(&server).0.stop();
        let report = with_slow_read(&server, || check(&server.url(), release()).unwrap());
        has(&report, &["Shelf: 5 states", "Wallet: 1 state", "passed"]);
    });
}
