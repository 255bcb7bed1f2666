//! Prepared commits, and several commits in flight, counted by a proxy and in the server's log.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread;
use std::time::{Duration, Instant};

use zctor_durable::prelude::*;

use crate::postgres::proxy::{Cut, Proxy};
use crate::postgres::{Bouncer, Pgpool, Replication, Server, url};
use crate::rig::Node;
use crate::support::{HANG, eventually, within};

const DELAY: Duration = Duration::from_millis(8);
const CALLS: usize = 200;

/// The scripts that begin and end a trouble with the row of the first caller.
const REFUSAL: [&str; 2] = [
    "ALTER TABLE zctor.zctor_states ADD CONSTRAINT refusal CHECK (key <> '0') NOT VALID",
    "ALTER TABLE zctor.zctor_states DROP CONSTRAINT refusal",
];
const LOCK: [&str; 2] = [
    "ALTER FUNCTION zctor.zctor_commit_2 SET lock_timeout = '100ms';
     BEGIN; SELECT FROM zctor.zctor_states WHERE key = '0' FOR UPDATE; PREPARE TRANSACTION 'lock'",
    "ROLLBACK PREPARED 'lock'",
];

fn node_behind_proxy(port: u16) -> (Node, Proxy) {
    let proxy = Proxy::to_postgres(port);
    (
        Node::start(url(&[proxy.port()]) + "?sslmode=disable"),
        proxy,
    )
}

/// Makes calls one after the other. Returns the tenths of a second that they took, because the node's
/// periodic work grows with them.
fn lone_calls(node: &Node, prefix: &str) -> usize {
    let begun = Instant::now();
    for number in 0..CALLS {
        let deposit = node.wallets.get("alice").deposit(1);
        deposit
            .id(format!("{prefix}-{number}"))
            .timeout(HANG)
            .wait()
            .unwrap();
    }
    1 + usize::try_from(begun.elapsed().as_millis() / 100).unwrap()
}

/// Checks the statements of warm calls in the server's log, which works with TLS too.
pub fn assert_lone_calls_are_small(server: &Server, node: &Node) {
    server.set("log_statement", "all");
    eventually("the setting applies", || {
        server.sql("SHOW log_statement") == "all"
    });
    lone_calls(node, "cold");
    let tenths = lone_calls(node, "warm");
    let log = server.log();
    let lines = Vec::from_iter(log.lines());
    // A statement's parameters are on the next line, and the last one is the limit of the purge.
    let calls = Vec::from_iter(lines.windows(2).filter(|it| it[1].contains("{warm-")));
    let parsed = calls
        .iter()
        .filter(|it| it[0].contains("<unnamed>"))
        .count();
    let purges = calls.iter().filter(|it| !it[1].ends_with("= '0'")).count();
    println!("{parsed} parsed, {purges} purges, {tenths} tenths");
    assert_eq!(calls.len(), CALLS);
    assert!(parsed <= tenths && (1..=CALLS / 20 + 2 * tenths).contains(&purges));
    assert!(!log.contains("ERROR:"), "{log}");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs PostgreSQL"]
fn warm_lone_call_is_one_prepared_statement_and_one_wakeup() {
    fn wakeups() -> usize {
        let threads = std::fs::read_dir("/proc/self/task").unwrap().flatten();
        let status = threads
            .filter_map(|it| std::fs::read_to_string(it.path().join("status")).ok())
            .find(|it| it.starts_with("Name:\tzctor-postgres\n"))
            .unwrap();
        let count = status
            .lines()
            .find_map(|it| it.strip_prefix("voluntary_ctxt_switches:"));
        count.unwrap().trim().parse().unwrap()
    }

    crate::support::alone(10, || {
        let server = Server::start();
        let (node, proxy) = node_behind_proxy(server.port());
        assert_lone_calls_are_small(&server, &node);
        proxy.take_counts();
        let before = wakeups();
        let periodic = 10 + 2 * lone_calls(&node, "counted");
        let (woken, counts) = (wakeups() - before, proxy.take_counts());
        println!("{woken} wake-ups, {counts:?}, at most {periodic} periodic");
        assert!(counts.statements <= CALLS + periodic && counts.parses <= periodic);
        // One for the answer, and none for the request. The rest is for pings, timers and contended locks.
        assert!(woken <= counts.statements * 7 / 4 + periodic);
        node.stop();
    });
}

/// Callers that each deposit into one wallet, far from the server, and repeat a failed call with its ID.
struct Load<'a> {
    server: &'a Server,
    node: Node,
    proxy: Proxy,
    balances: [AtomicU64; 8],
}

impl Load<'_> {
    /// Runs `test` under load, and then compares the stored balances with the replies.
    fn run(server: &Server, port: u16, test: &(dyn Fn(&Load<'_>) + Sync)) {
        let (node, proxy) = node_behind_proxy(port);
        proxy.delay(DELAY);
        let load = Load {
            server,
            node,
            proxy,
            balances: Default::default(),
        };
        let has_ended = &AtomicBool::new(false);
        thread::scope(|scope| {
            let load = &load;
            for key in 0..load.balances.len() {
                scope.spawn(move || {
                    while !has_ended.load(Relaxed) {
                        load.deposit(key);
                    }
                });
            }
            load.continues();
            let result = scope.spawn(|| test(load)).join();
            has_ended.store(true, Relaxed);
            result.unwrap();
        });
        load.node.stop();
        let stored = "SELECT state::json ->> 'cents' FROM zctor.zctor_states ORDER BY key";
        let replied = load.balances.map(|it| it.into_inner().to_string());
        assert_eq!(server.sql(stored), replied.join("\n"));
    }

    fn deposit(&self, key: usize) {
        let wallet = self.node.wallets.get(&*key.to_string());
        let id = self.balances[key].load(Relaxed) + 1;
        // Callers in step would all share one commit.
        thread::sleep(Duration::from_millis(key as u64));
        eventually("the deposit succeeds", || {
            let reply = wallet.deposit(1).id(id).timeout(HANG).wait();
            reply.map(|balance| assert_eq!(balance, id)).is_ok()
        });
        self.balances[key].store(id, Relaxed);
    }

    fn continues(&self) {
        let before = self.balances.each_ref().map(|it| it.load(Relaxed));
        for (balance, before) in self.balances.iter().zip(before) {
            eventually("each caller continues", || {
                balance.load(Relaxed) > before + 1
            });
        }
    }

    /// Moves the server away meanwhile, because a slow server gets followers only at a greater distance.
    fn wait_until(&self, what: &str, condition: &dyn Fn() -> bool) {
        let begun = Instant::now();
        eventually(what, || {
            self.proxy.delay(DELAY + begun.elapsed() / 500);
            condition()
        });
    }

    fn fail_a_commit(&self, [begin, end]: [&str; 2]) {
        let before = self.proxy.counts().errors;
        self.server.sql(begin);
        eventually("a commit fails", || self.proxy.counts().errors > before);
        self.server.sql(end);
        self.continues();
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn cuts_with_followers_in_flight_leave_balances_exact() {
    within(20, || {
        let server = Server::start();
        Load::run(&server, server.port(), &|load| {
            for cut in [Cut::Late, Cut::Before, Cut::Halfway, Cut::After] {
                load.proxy.cut_next(br#"{"cents":"#, cut);
                load.wait_until("several commits are in flight", &|| load.proxy.has_cut());
                load.continues();
            }
            assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_nodes"), "1");
        });
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refused_and_locked_rows_with_followers_in_flight_leave_balances_exact() {
    within(20, || {
        let server = Server::start_with(&[("max_prepared_transactions", "1")]);
        Load::run(&server, server.port(), &|load| {
            for trouble in [REFUSAL, LOCK] {
                // The trouble may strike the last commit in flight, which must do no harm either.
                loop {
                    load.proxy.take_counts();
                    load.wait_until("commits follow", &|| load.proxy.counts().followers >= 30);
                    load.fail_a_commit(trouble);
                    if load.proxy.counts().followed_errors > 0 {
                        break;
                    }
                }
            }
        });
    });
}

fn assert_nothing_is_named_or_overlapped(load: &Load<'_>) {
    eventually("the connection is warm", || {
        load.proxy.counts().statements > 250
    });
    assert_eq!(load.proxy.counts().errors, 0);
    load.fail_a_commit(REFUSAL);
    let counts = load.proxy.counts();
    assert_eq!((counts.named, counts.followers), (0, 0));
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn behind_pgbouncer_nothing_is_named_or_overlapped() {
    within(20, || {
        let server = Server::start_with(&[("log_statement", "all")]);
        let bouncer = Bouncer::start(&server);
        Load::run(
            &server,
            bouncer.port(),
            &assert_nothing_is_named_or_overlapped,
        );
        assert!(!server.log().contains("pg_prepared_statements"));
    });
}

#[test]
#[ignore = "needs PostgreSQL and Pgpool-II"]
fn behind_pgpool_with_real_process_id_nothing_is_named_or_overlapped() {
    within(20, || {
        let server = Server::start_with(&[("log_statement", "all")]);
        let standby = server.replica(Replication::Asynchronous);
        // It announces the process on its last server, and finds out by itself which is the primary.
        let pgpool = Pgpool::start(&standby, &server);
        Load::run(
            &server,
            pgpool.port(),
            &assert_nothing_is_named_or_overlapped,
        );
        assert!(server.log().contains("DEALLOCATE ALL"));
    });
}
