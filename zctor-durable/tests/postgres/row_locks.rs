//! An administrator's transaction that keeps rows of some keys locked. The server's log counts the waits for them.

use std::time::Duration;

use zctor_durable::prelude::*;

use crate::delivery::Host;
use crate::notebook::Step::Write;
use crate::notebook::{tell, timer};
use crate::postgres::{Bouncer, Folder, Server};
use crate::printer::{Printer, PrinterState};
use crate::rig::{Node, has};
use crate::support::{HANG, eventually, within};

fn locked_keys_wait_alone(server: &Server, url: &str) {
    let host = Host::start(url);
    let node = &host.node;
    let problems = || format!("{:?}", zctor_health::collect(&node.system).problems);
    for key in ["state", "timer", "free"] {
        node.deposit(key, 1);
    }
    host.run("told", &[Write(1)]);
    host.run("timed", &[Write(1)]);
    server.sql(
        "BEGIN; SELECT FROM zctor.zctor_states WHERE key IN ('state', 'told', 'timed') FOR UPDATE;
        DELETE FROM zctor.zctor_messages WHERE key = 'timer'; PREPARE TRANSACTION 'forgotten'",
    );
    host.run("timed", &[timer("t", Duration::ZERO, &[Write(2)])]);
    eventually("the lock is reported", || {
        problems().contains("rows of the store are locked")
    });
    has(&problems(), &["'forgotten'", "timed", "`zctor_states`"]);

    host.run("sender", &[2, 3].map(|line| tell("told", &[Write(line)])));
    let calls = ["state", "timer"].map(|key| node.wallets.get(key).deposit(1).timeout(HANG));
    std::thread::scope(|scope| {
        let calls = calls.map(|call| scope.spawn(|| call.wait().unwrap()));
        for balance in 2..40 {
            assert_eq!(node.deposit("free", 1), balance);
            std::thread::sleep(Duration::from_millis(50));
        }
        assert_eq!(node.balance("state"), 1);
        assert!(calls.iter().all(|call| !call.is_finished()));
        server.sql("ROLLBACK PREPARED 'forgotten'");
        assert_eq!(calls.map(|call| call.join().unwrap()), [2, 2]);
    });
    eventually("the stored messages are handled once", || {
        host.run("told", &[]) == [1, 2, 3] && host.run("timed", &[]) == [1, 2]
    });
    eventually("the report ends", || !problems().contains("are locked"));
    assert_eq!(server.log().matches("due to lock timeout").count(), 1);
    host.node.stop();
}

fn server() -> Server {
    Server::start_with(&[("max_prepared_transactions", "1"), ("autovacuum", "off")])
}

#[test]
#[ignore = "needs PostgreSQL"]
fn locked_rows_cost_other_keys_one_wait_and_their_own_keys_nothing() {
    within(20, || {
        let server = server();
        locked_keys_wait_alone(&server, &server.url());
    });
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn locked_rows_are_found_behind_a_pooler() {
    within(20, || {
        let server = server();
        locked_keys_wait_alone(&server, &Bouncer::start(&server).url());
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn locked_record_of_a_retry_delays_no_other_job() {
    let (server, folder) = (server(), Folder::new());
    let (node, printer) = (Node::start(server.url()), PrinterState::in_folder(&folder));
    for number in 1..=3 {
        node.store
            .job::<Printer>()
            .print(number)
            .timeout(HANG)
            .wait()
            .unwrap();
    }
    server.sql(
        "INSERT INTO zctor.zctor_failures SELECT id, kind, timer, key, lane, shard, 1, 0, 1, 0, 0, 0, 'failed'
        FROM zctor.zctor_messages ORDER BY id LIMIT 1;
        BEGIN; SELECT FROM zctor.zctor_failures FOR UPDATE; PREPARE TRANSACTION 'forgotten'",
    );
    Printer::worker(&node.store, printer.clone())
        .wait()
        .unwrap();
    eventually("the other jobs run", || printer.numbers() == [2, 3]);
    server.sql("ROLLBACK PREPARED 'forgotten'");
    eventually("the retry runs", || printer.numbers() == [1, 2, 3]);
}
