//! The reads that calls and stored tells need, counted by the server.

use zctor_durable::prelude::*;

use crate::delivery::Host;
use crate::notebook::Step::{self, Write};
use crate::notebook::tell;
use crate::postgres::proxy::{Links, Proxy};
use crate::postgres::{Server, url};
use crate::rig::Node;
use crate::support::{HANG, eventually, within};

fn server() -> Server {
    Server::start_with(&[("log_statement", "all")])
}

/// Returns how often `work` makes the nodes call a function of the store.
fn calls(server: &Server, function: &str, work: impl FnOnce()) -> usize {
    let count = || {
        server
            .log()
            .matches(&format!("FROM \"zctor\".{function}("))
            .count()
    };
    let before = count();
    work();
    count() - before
}

fn add_receipts(server: &Server, key: &str, count: u32) {
    server.sql(&format!(
        "INSERT INTO zctor.zctor_receipts
         SELECT 'Wallet', '{key}', 'old ' || n, 0, 9e15, '' FROM generate_series(1, {count}) n"
    ));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn call_with_a_new_id_needs_only_the_load_of_its_key() {
    within(10, || {
        let server = server();
        // The sample at the start may list the keys after the first deposit, and read them. So it finds none.
        Node::start(server.url()).stop();
        server.sql(
            "DROP FUNCTION zctor.zctor_keys_1;
             CREATE FUNCTION zctor.zctor_keys_1(text, text, bigint)
             RETURNS SETOF text LANGUAGE plpgsql AS 'BEGIN END'",
        );
        let node = Node::start(server.url());
        add_receipts(&server, "busy", 100);
        let deposit = |key: &str, id: u64| {
            let deposit = node.wallets.get(key).deposit(1).id(id);
            assert_eq!(deposit.timeout(HANG).wait().unwrap(), id);
        };
        let reads = |key, ids: std::ops::Range<u64>| {
            calls(&server, "zctor_read_2", || {
                ids.for_each(|id| deposit(key, id))
            })
        };
        assert_eq!((reads("new", 1..2), reads("new", 2..50)), (1, 0));
        assert_eq!((reads("busy", 1..2), reads("busy", 2..50)), (1, 2));
        assert_eq!(reads("new", 7..8), 1, "a repetition reads its receipt");
        assert_eq!(node.balance("new"), 49);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn key_with_very_many_receipts_reads_for_its_waiting_calls_together() {
    within(30, || {
        let server = server();
        let proxy = Proxy::to(server.port());
        let node = Node::start(url(&[proxy.port()]));
        add_receipts(&server, "hot", 710_000);
        let wallet = node.wallets.get("hot");
        // These calls let the key find out that it has too many.
        for id in 1_000..1_720 {
            wallet.deposit(0).id(id).timeout(HANG).wait().unwrap();
        }
        let reads = calls(&server, "zctor_read_2", || {
            // The first read waits until all calls are in the mailbox.
            proxy.black_hole(Links::All);
            let deposit = |id| wallet.deposit(1).id(id / 2).timeout(HANG).send();
            let sent = Vec::from_iter((0..400).map(deposit));
            proxy.heal();
            let replies = Vec::from_iter(sent.into_iter().map(|sent| sent.wait().unwrap()));
            assert!(replies.chunks(2).all(|pair| pair[0] == pair[1]));
        });
        assert_eq!(node.balance("hot"), 200);
        assert!((1..100).contains(&reads), "{reads}");
        node.stop();
    });
}

/// Between nodes, a notice that is 250 ms late causes a read, so `nodes::offers` counts those in the simulation.
#[test]
#[ignore = "needs PostgreSQL"]
fn tells_in_a_row_are_not_read_back() {
    within(20, || {
        let server = server();
        // The sweep after the claims may run at any time, and a tell that it finds is read. So it finds none.
        Node::start(server.url()).stop();
        server.sql(
            "DROP FUNCTION zctor.zctor_scan_tells_1;
             CREATE FUNCTION zctor.zctor_scan_tells_1(text, bytea, text, text, bigint, bigint)
             RETURNS TABLE (key text, lane text) LANGUAGE plpgsql AS 'BEGIN END'",
        );
        let host = Host::start(&server.url());
        let chain = (0..20).fold(vec![Write(1)], |rest: Vec<Step>, key| {
            vec![tell(&key.to_string(), &rest)]
        });
        let reads = calls(&server, "zctor_scan_lanes_1", || {
            host.run("start", &chain);
            eventually("all tells arrive", || {
                server.sql("SELECT count(*) FROM zctor.zctor_messages") == "0"
            });
        });
        assert_eq!(reads, 0);
        assert_eq!(host.run("0", &[]), [1]);
        host.node.stop();
    });
}
