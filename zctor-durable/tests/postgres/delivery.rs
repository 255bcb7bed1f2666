//! Stored messages on a real server: refused commits, and large transactions.

use std::sync::Arc;
use std::time::Duration;

use zctor_durable::prelude::*;

use crate::notebook::Step::{self, *};
use crate::notebook::{Notebook, NotebookState, World, tell, timer};
use crate::postgres::Server;
use crate::postgres::proxy::Proxy;
use crate::rig::{Node, has};
use crate::support::{HANG, eventually, within};

pub struct Host {
    pub node: Node,
    world: Arc<World>,
    notebooks: Durable<Notebook>,
}

impl Host {
    pub fn start(url: &str) -> Host {
        let (node, world) = (Node::start(url), Arc::<World>::default());
        let builder = Notebook::durable_builder()
            .max_attempts(2)
            .resource(Arc::clone(&world));
        let notebooks = builder.build(&node.store, |_| NotebookState::default());
        Host {
            notebooks: notebooks.wait().unwrap(),
            node,
            world,
        }
    }

    pub fn run(&self, key: &str, steps: &[Step]) -> Vec<u32> {
        let call = self.notebooks.get(key).run(steps.to_vec());
        call.timeout(HANG).wait().unwrap()
    }
}

pub fn wait_for_two_owners(server: &Server) {
    let even = "SELECT count(*) = 2 AND min(n) = 128 FROM (
        SELECT count(*) n FROM zctor.zctor_shards WHERE kind = 'Notebook' AND node <> 0 GROUP BY node
    ) owners";
    eventually("both nodes have shards", || server.sql(even) == "t");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn refusal_of_its_own_rows_is_an_attempt_and_a_fault_of_the_store_is_none() {
    within(10, || {
        let server = Server::start();
        let host = Host::start(&server.url());
        server.sql(
            "CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$
             BEGIN RAISE 'not %', new.key USING ERRCODE = split_part(new.key, '/', 1); END $$;
             CREATE TRIGGER fail BEFORE INSERT ON zctor.zctor_states
             FOR EACH ROW WHEN (new.key LIKE '%/') EXECUTE FUNCTION fail()",
        );
        let large = Broadcast {
            keys: 1,
            bytes: 1 << 20,
        };
        let letters = || host.node.store.dead_letters(None, 9).wait().unwrap();
        for (code, step) in [
            ("check_violation/", NoteId),
            ("raise_exception/", NoteId),
            ("query_canceled/", large),
        ] {
            host.run("a", &[tell(code, &[step])]);
            eventually("it is a dead letter", || {
                letters().last().is_some_and(|last| last.key == code)
            });
            has(&letters().pop().unwrap().error, &["not", code]);
        }
        assert_eq!(host.world.take().len(), 4);
        for code in [
            "disk_full",
            "lock_not_available",
            "insufficient_privilege",
            "query_canceled",
        ] {
            let (key, mut runs) = (format!("{code}/small/"), 0);
            host.run("a", &[tell(&key, &[NoteId])]);
            eventually("it is tried more often than `max_attempts`", || {
                runs += host.world.take().len();
                runs > 2
            });
            server.sql("ALTER TABLE zctor.zctor_states DISABLE TRIGGER fail");
            eventually("it is handled", || {
                server.sql("SELECT count(*) FROM zctor.zctor_messages") == "0"
            });
            server.sql("ALTER TABLE zctor.zctor_states ENABLE TRIGGER fail");
            host.world.take();
        }
        assert_eq!(letters().len(), 3);
        host.node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn heartbeats_continue_while_a_large_transaction_is_uploaded() {
    within(10, || {
        let server = Server::start();
        let proxy = Proxy::to(server.port());
        let url = server.url().replace(
            &format!(":{}", server.port()),
            &format!(":{}", proxy.port()),
        );
        let host = Host::start(&format!("{url}?sslmode=disable"));
        host.run("a", &[]);
        // The upload would take 1,000 s, so each change of the number is a heartbeat beside it.
        proxy.limit_uploads(20_000);
        host.run(
            "a",
            &[timer(
                "t",
                Duration::ZERO,
                &[
                    NoteId,
                    Broadcast {
                        keys: 200,
                        bytes: 100_000,
                    },
                ],
            )],
        );
        eventually("the handler has run", || !host.world.take().is_empty());
        let number = || -> i64 {
            server
                .sql("SELECT commit_number FROM zctor.zctor_nodes")
                .parse()
                .unwrap()
        };
        let before = number();
        eventually("the fence moves", || number() >= before + 10);
        assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_states"), "1");
        let sessions = "SELECT count(*) <= 3 FROM pg_stat_activity
            WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()";
        assert_eq!(server.sql(sessions), "t");
        proxy.heal();
        eventually("all tells arrive", || {
            server.sql("SELECT count(*) FROM zctor.zctor_states") == "201"
        });
        assert_eq!(
            server.sql("SELECT count(*) FROM zctor.zctor_nodes"),
            "1",
            "it has not joined again"
        );
        host.node.stop();
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_tell_waits_behind_a_retried_dead_letter_that_fails_again() {
    for is_moved in [false, true] {
        within(20, move || {
            let server = Server::start();
            let host = Host::start(&server.url());
            let count = |table| server.sql(&format!("SELECT count(*) FROM zctor.zctor_{table}"));
            // Of so many pairs, some keep their sender on the first node and move their receiver.
            let pairs = Vec::from_iter((0..16).map(|n| (format!("a{n}"), format!("b{n}"))));
            let tell_all = |steps: &[Step]| {
                for (from, to) in &pairs {
                    host.run(from, &[tell(to, steps)]);
                }
            };
            host.world.set_broken(true);
            for steps in [&[FailIfBroken][..], &[Write(1)]] {
                tell_all(steps);
                eventually("they are gone", || count("messages") == "0");
            }
            // The next attempt after a failure is decades away.
            server.sql(
                "CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql AS $$
                 BEGIN new.due := new.due * 2; RETURN new; END $$;
                 CREATE TRIGGER later BEFORE UPDATE ON zctor.zctor_messages FOR EACH ROW EXECUTE FUNCTION later()",
            );
            for letter in host.node.store.dead_letters(None, 99).wait().unwrap() {
                assert!(host.node.store.retry_dead_letter(letter.id).wait().unwrap());
            }
            eventually("they have failed again", || count("failures") == "16");
            let other = is_moved.then(|| Host::start(&server.url()));
            other.iter().for_each(|_| wait_for_two_owners(&server));
            tell_all(&[Write(2)]);
            for (_, to) in &pairs {
                host.run("c", &[tell(to, &[Write(3)])]);
                eventually("the other tell arrives", || host.run(to, &[]).contains(&3));
                assert_eq!(host.run(to, &[]), [1, 3], "moved: {is_moved}");
            }
            other
                .into_iter()
                .chain([host])
                .for_each(|host| host.node.stop());
        });
    }
}
