//! A read that its node gives up ends on the server, and a commit is never cancelled.

use std::collections::HashSet;

use futures_util::FutureExt;
use zctor_durable::prelude::*;

use crate::postgres::{Bouncer, Folder, Pgpool, Replication, Server, url};
use crate::rig::{Node, has};
use crate::shelf::{Bare, Note, ShelfState};
use crate::support::{HANG, eventually, within};

fn until_begun(server: &Server, reads: usize) {
    eventually("the reads begin", || {
        server.log().matches("a slow read").count() >= reads
    });
}

fn until_ended(server: &Server) {
    let count = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    eventually("the reads end", || server.sql(count) == "0");
}

/// The planner evaluates the expressions of a table's statistics.
fn delay_reads(server: &Server, seconds: u32) {
    server.sql(&format!(
        "CREATE OR REPLACE FUNCTION public.slow() RETURNS int IMMUTABLE LANGUAGE plpgsql
         AS $$ BEGIN
             IF {seconds} > 0 THEN RAISE LOG 'a slow read'; PERFORM pg_sleep({seconds}); END IF;
             RETURN 0;
         END $$;
         CREATE STATISTICS IF NOT EXISTS slow ON (number + public.slow()) FROM zctor.notes"
    ));
}

fn reads_end(server: &Server, urls: &[String]) {
    let nodes = Vec::from_iter(urls.iter().map(Node::start));
    let start = |node: &Node| Bare::durable(&node.store, |_| ShelfState::default()).wait();
    let shelves = Vec::from_iter(nodes.iter().map(|node| start(node).unwrap()));
    let read = |shelves: &Durable<Bare>| {
        let mut page = shelves.rows::<Note>().page(1);
        assert!((&mut page).now_or_never().is_none());
        page
    };
    delay_reads(server, 0);
    delay_reads(server, 86_400);

    for page in Vec::from_iter(shelves.iter().map(read)) {
        has(&page.wait().unwrap_err().to_string(), &["has not answered"]);
    }
    until_ended(server);

    let pages = Vec::from_iter(shelves.iter().map(read));
    until_begun(server, 2 * urls.len());
    drop(pages);
    until_ended(server);

    delay_reads(server, 0);
    for shelves in &shelves {
        shelves.rows::<Note>().page(1).wait().unwrap();
    }

    delay_reads(server, 86_400);
    let _page = read(&shelves[0]);
    until_begun(server, 2 * urls.len() + 1);
    nodes.into_iter().for_each(Node::stop);
    until_ended(server);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn read_ends_on_the_server_after_a_timeout_a_drop_or_a_shutdown() {
    within(30, || {
        let files = Folder::new();
        let key = rcgen::KeyPair::generate().unwrap();
        let certificate = rcgen::CertificateParams::default()
            .self_signed(&key)
            .unwrap();
        let server = Server::start_with(&[
            ("ssl", "on"),
            ("ssl_cert_file", &files.write("crt", &certificate.pem())),
            ("ssl_key_file", &files.write("key", &key.serialize_pem())),
        ]);
        let standby = server.replica(Replication::Lagging(HANG));
        let (bouncer, pgpool) = (Bouncer::start(&server), Pgpool::start(&server, &standby));
        let second_host = url(&[standby.port(), server.port()]) + "?sslmode=require";
        reads_end(&server, &[second_host, bouncer.url(), pgpool.url()]);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn dropped_read_of_rows_needs_no_new_login() {
    within(30, || {
        let server = Server::start();
        let node = Node::start(server.url());
        let shelves = Bare::durable(&node.store, |_| ShelfState::default());
        let shelves = shelves.wait().unwrap();
        delay_reads(&server, 0);
        delay_reads(&server, 86_400);
        let mut sessions = HashSet::new();
        for round in 1..=3 {
            let mut page = shelves.rows::<Note>().page(1);
            assert!((&mut page).now_or_never().is_none());
            until_begun(&server, round);
            eventually("the read sleeps", || {
                let pid =
                    server.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
                sessions.extend(pid.parse::<u32>());
                !pid.is_empty()
            });
            drop(page);
            until_ended(&server);
        }
        // The reads of rows share two connections.
        assert!(sessions.len() <= 2, "{sessions:?}");
        node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn commit_that_is_given_up_keeps_waiting_for_its_standby() {
    within(30, || {
        let server = Server::start();
        let node = Node::start(server.url());
        node.deposit("a", 1);
        server.set("synchronous_standby_names", "absent");
        let overdue = "SELECT count(*) > 0 FROM pg_stat_activity
            WHERE wait_event = 'SyncRep' AND query_start < now() - interval '11 s'";
        eventually("a commit outlasts its timeout", || {
            server.sql(overdue) == "t"
        });
        assert!(!server.log().contains("due to user request"));
        server.set("synchronous_standby_names", "");
        node.stop();
    });
}
