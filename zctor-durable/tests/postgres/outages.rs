//! Nodes whose database goes away, and nodes behind a pooler.

use std::thread;
use std::time::{Duration, Instant};

use zctor_durable::prelude::*;

use crate::postgres::{Bouncer, Server, url_as};
use crate::rig::{Node, has, system};
use crate::support::{HANG, eventually, within};
use crate::wallet::{Wallet, WalletState};

#[test]
#[ignore = "needs PostgreSQL"]
fn calls_wait_while_the_server_is_away_and_resume_by_themselves() {
    within(10, || {
        let server = Server::start();
        let node = Node::start(server.url());
        node.deposit("alice", 1);
        for (stop, total) in [(Server::stop as fn(&Server), 2), (Server::crash, 3)] {
            stop(&server);
            thread::scope(|scope| {
                let cached = scope.spawn(|| node.deposit("alice", 1));
                let uncached = scope.spawn(|| node.deposit(&format!("bob{total}"), 1));
                let hasty = node.wallets.get("carol").balance();
                let hasty = hasty.timeout(Duration::from_millis(500)).wait();
                assert!(hasty.is_err(), "{hasty:?}");
                assert!(!cached.is_finished() && !uncached.is_finished());
                server.restart();
                assert_eq!(cached.join().unwrap(), total);
                assert_eq!(uncached.join().unwrap(), 1);
            });
        }
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn three_nodes_share_a_store_through_pgbouncer() {
    within(10, || {
        const KEYS: usize = 30;
        let key = |number: usize| format!("key{}", number % KEYS);
        let server = Server::start();
        let bouncer = Bouncer::start(&server);
        // Together, so that they also race to create the tables.
        let mut nodes = Vec::from(thread::scope(|scope| {
            let starts = [(); 3].map(|()| scope.spawn(|| Node::start(bouncer.url())));
            starts.map(|start| start.join().unwrap())
        }));
        let owners = "SELECT count(DISTINCT node) FROM zctor.zctor_shards WHERE node <> 0";
        while server.sql(owners) != "3" {
            thread::sleep(Duration::from_millis(100));
        }
        for number in 0..KEYS {
            nodes[number % 3].deposit(&key(number), 10);
            // Each node sends the same request, which moves the money once.
            for node in &nodes {
                let transfer = node.wallets.get(&*key(number)).transfer(key(number + 1), 3);
                transfer.id("request").timeout(HANG).wait().unwrap();
            }
        }
        nodes.remove(0).stop();
        for number in 0..KEYS {
            let node = &nodes[number % 2];
            eventually("the tell arrives", || node.balance(&key(number)) == 10);
        }
        nodes.into_iter().for_each(Node::stop);
        let stored = "SELECT sum((state::json ->> 'cents')::integer) FROM zctor.zctor_states";
        assert_eq!(server.sql(stored), (10 * KEYS).to_string());
    });
}

/// Returns the URL of a role that owns the store's schema.
fn service_url(server: &Server) -> String {
    server.sql(&format!(
        "SET password_encryption = 'scram-sha-256'; CREATE ROLE service LOGIN PASSWORD '{}';
        CREATE SCHEMA zctor AUTHORIZATION service",
        server.password()
    ));
    url_as("service", &[server.port()])
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refused_logins_are_paced_however_many_calls_fail() {
    within(10, || {
        let server = Server::start();
        let node = Node::start(service_url(&server));
        let begun = Instant::now();
        server.sql("ALTER ROLE service NOLOGIN");
        server.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'service'",
        );
        let list = || node.store.dead_letters(None, 1).wait();
        eventually("the connections have ended", || list().is_err());
        thread::scope(|scope| {
            for _ in 0..30 {
                scope.spawn(|| (0..10).for_each(|_| drop(list())));
            }
        });
        let logins = server.log().matches("is not permitted to log in").count();
        // Ten in a second for each of three connections.
        let most = 3 * (1 + begun.elapsed().as_millis() as usize / 100);
        assert!((1..=most).contains(&logins), "{logins} of {most}");
        server.sql("ALTER ROLE service LOGIN");
        assert_eq!(node.deposit("alice", 1), 1);
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn enum_whose_role_could_store_nothing_does_not_start_until_the_remedy() {
    within(10, || {
        let (server, system) = (Server::start(), system());
        let store = Store::open(&system, service_url(&server)).wait().unwrap();
        for table in [
            "states",
            "shards",
            "receipts",
            "messages",
            "failures",
            "dead_letters",
        ] {
            server.sql(&format!(
                "REVOKE INSERT, UPDATE ON zctor.zctor_{table} FROM service"
            ));
            let error = Wallet::durable(&store, |_| WalletState::default())
                .wait()
                .unwrap_err()
                .to_string();
            has(&error, &["`Wallet`", table]);
            server.sql(error.rsplit('`').nth(1).unwrap());
        }
        let node = Node::on(store, system);
        assert_eq!(node.deposit("alice", 1), 1);
        node.stop();
    });
}
