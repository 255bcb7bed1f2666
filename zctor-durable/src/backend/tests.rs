//! One suite that each backend must pass.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use zctor::extend::guard::lock;
use zctor::sim::Sim;

use super::batch::Batch;
use super::memory::{Memory, Tables};
use super::roster::Shards;
use super::rows::{Address, Dead, Lane, Message, Receipt, StateRow, Write};
use super::sqlite::Sqlite;
use super::{
    Answer, Backend, Commit, Cursor, Fence, Found, LATE, Page, Read, SCAN_BYTES, Scan, Session,
    Step,
};

/// A process that has joined.
struct Node<'a> {
    sim: &'a Sim,
    backend: Box<dyn Backend>,
    session: Session,
}

impl Node<'_> {
    fn wait<T, E: std::fmt::Debug>(&self, answer: Answer<T, E>) -> T {
        self.sim.block_on(answer).unwrap().unwrap()
    }

    fn fence(&self) -> Fence {
        self.wait(self.backend.fence(self.session.node))
    }

    fn commit(&self, from: i64, now: i64, writes: &[Write]) -> Commit {
        let (node, to, clock) = (self.session.node, from + 1, self.session.clock + 1_000);
        let batch = Arc::new(Batch::new(writes.iter(), now));
        self.wait(self.backend.commit(
            Step {
                node,
                from,
                to,
                clock,
            },
            batch,
        ))
    }

    fn write(&self, writes: &[Write]) {
        assert_eq!(self.commit(self.fence().number, 0, writes), Commit::Applied);
    }

    fn read(&self, read: Read) -> Found {
        self.wait(self.backend.read(vec![read])).remove(0).unwrap()
    }

    fn keys(&self, after: Option<&str>, limit: usize) -> String {
        self.wait(self.backend.keys("K".into(), after.map(Arc::from), limit))
            .join(",")
    }

    fn scan(&self, after: Cursor, limit: usize) -> Page {
        let kind = "K".into();
        self.wait(self.backend.scan(Scan {
            kind,
            shards: Shards::ALL,
            after,
            limit,
        }))
    }
}

/// Runs `test` on each backend, with a function that lets another process join.
fn on_each(test: impl for<'a> Fn(&dyn Fn() -> Node<'a>)) {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let sim = &Sim::new(0);
    let system = || sim.system().for_services();
    let tables = Arc::<std::sync::Mutex<Tables>>::default();
    test(&|| {
        let (system, tables) = (system(), Arc::clone(&tables));
        let session = lock(&tables).join(0);
        let backend = Box::new(Memory::new(system, tables));
        Node {
            sim,
            backend,
            session,
        }
    });
    let (process, number) = (std::process::id(), NEXT.fetch_add(1, Relaxed));
    let folder = std::env::temp_dir().join(format!("zctor-backend-{process}-{number}"));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir(&folder).unwrap();
    test(&|| {
        // Without its lock file, only the fence protects the store.
        let _ = std::fs::remove_file(folder.join("db-lock"));
        let (sqlite, session) = Sqlite::open(system(), &folder.join("db"), 0).unwrap();
        let backend = Box::new(sqlite);
        Node {
            sim,
            backend,
            session,
        }
    });
    std::fs::remove_dir_all(&folder).unwrap();
}

fn at(kind: &str, key: &str) -> Address {
    let (kind, key) = (kind.into(), key.into());
    Address { kind, key }
}

fn state(kind: &str, key: &str, json: &str) -> Write {
    let (version, json) = (3, json.into());
    Write::State(at(kind, key), Some(StateRow { version, json }))
}

fn tell(kind: &str, key: &str, name: &str, id: i64) -> Message {
    let (to, is_timer, name) = (at(kind, key), false, name.into());
    let (lane, body) = (Lane { to, is_timer, name }, [0, 255].into());
    Message {
        lane,
        id,
        due: 0,
        period: None,
        attempts: 2,
        body,
    }
}

fn timer(kind: &str, key: &str, name: &str, id: i64, due: i64) -> Message {
    let mut timer = tell(kind, key, name, id);
    (timer.lane.is_timer, timer.due, timer.period) = (true, due, Some(7));
    timer
}

fn put(message: Message) -> Write {
    Write::Message(message.slot(), Some(message))
}

fn ids(page: &Page) -> Vec<i64> {
    page.messages.iter().map(|message| message.id).collect()
}

#[test]
fn batch_that_is_sent_again_is_not_applied() {
    on_each(|join| {
        let node = join();
        assert_eq!(node.commit(0, 0, &[state("K", "a", "1")]), Commit::Applied);
        let (number, is_revoked) = (1, false);
        for from in [0, 2] {
            let commit = node.commit(from, 0, &[state("K", "b", "1")]);
            assert_eq!(commit, Commit::Fenced(Fence { number, is_revoked }));
        }
        assert_eq!(node.keys(None, 9), "a");
    });
}

#[test]
fn join_revokes_the_earlier_fence_and_begins_above_its_clock() {
    on_each(|join| {
        let old = join();
        old.write(&[state("K", "a", "1")]);
        let (new, number, is_revoked) = (join(), 1, true);
        assert_eq!(old.fence(), Fence { number, is_revoked });
        assert_eq!(
            old.commit(1, 0, &[state("K", "b", "1")]),
            Commit::Fenced(old.fence())
        );
        assert!(new.session.clock > old.session.clock + 1_000);
        assert_eq!(new.session.store_id, old.session.store_id);
        assert_eq!(new.commit(0, 0, &[state("K", "c", "1")]), Commit::Applied);
        assert_eq!(new.keys(None, 9), "a,c");
    });
}

#[test]
fn read_finds_the_last_state_and_the_timers_of_one_actor() {
    on_each(|join| {
        let node = join();
        node.write(&[
            state("K", "a", "1"),
            state("K", "a", "2"),
            put(tell("K", "a", "s", 1)),
            put(timer("K", "a", "", 2, 0)),
            put(timer("K", "ab", "t", 3, 0)),
            put(timer("L", "a", "t", 4, 0)),
        ]);
        let Found::Actor(Some(row), timers) = node.read(Read::Actor(at("K", "a"))) else {
            panic!("no state");
        };
        assert_eq!(
            (row.version, &*row.json, timers),
            (3, "2", vec![("".into(), 2)])
        );
        let timer = timer("K", "a", "", 2, 0).slot();
        node.write(&[
            Write::State(at("K", "a"), None),
            Write::Message(timer, None),
        ]);
        let found = node.read(Read::Actor(at("K", "a")));
        assert!(matches!(found, Found::Actor(None, timers) if timers.is_empty()));
    });
}

#[test]
fn scan_of_tells_goes_on_after_each_cursor() {
    on_each(|join| {
        let node = join();
        let tells = [
            ("", "s", 6),
            ("a", "s", 2),
            ("a", "s", 10),
            ("a", "t", 1),
            ("b", "s", 3),
        ];
        let tells = tells.map(|(key, sender, id)| tell("K", key, sender, id));
        node.write(&tells.clone().map(put));
        node.write(
            &[
                tell("J", "z", "s", 7),
                tell("L", "a", "s", 8),
                timer("K", "a", "u", 9, 0),
            ]
            .map(put),
        );
        assert_eq!(node.scan(Cursor::Tells, 9).messages, tells);
        for (cursor, limit, found, has_more) in [
            (Cursor::Tells, 2, &[6, 2][..], true),
            (Cursor::Lane("a".into(), "s".into()), 2, &[1, 3], false),
            (Cursor::Key("a".into()), 2, &[3], false),
            (Cursor::Key("b".into()), 2, &[], false),
        ] {
            let page = node.scan(cursor, limit);
            assert_eq!((&ids(&page)[..], page.has_more), (found, has_more));
        }
    });
}

#[test]
fn scan_of_timers_is_in_the_order_of_time_and_names_the_next_one() {
    on_each(|join| {
        let node = join();
        node.write(
            &[
                timer("K", "a", "t", 9, 1),
                timer("L", "a", "t", 8, 1),
                tell("K", "a", "s", 7),
            ]
            .map(put),
        );
        let timers = [
            ("b", "t", 1, 10),
            ("a", "t", 2, 20),
            ("a", "u", 3, 20),
            ("a", "v", 4, 21),
        ];
        let timers = timers.map(|(key, name, id, due)| timer("K", key, name, id, due));
        node.write(&timers.clone().map(put));
        let scan = |until, after, limit| {
            let page = node.scan(Cursor::Timers { until, after }, limit);
            (page.messages, page.has_more, page.next_due)
        };
        assert_eq!(scan(9, None, 2), (vec![], false, Some(10)));
        assert_eq!(scan(20, None, 2), (timers[..2].to_vec(), true, None));
        let after = Some((20, "a".into(), "t".into()));
        assert_eq!(scan(20, after, 2), (timers[2..3].to_vec(), false, Some(21)));
        assert_eq!(scan(21, None, 9), (timers.to_vec(), false, None));
    });
}

#[test]
fn scan_stops_after_a_large_message() {
    on_each(|join| {
        let (node, mut large) = (join(), tell("K", "a", "s", 1));
        large.body = vec![0; SCAN_BYTES].into();
        node.write(&[large, tell("K", "a", "s", 2)].map(put));
        let page = node.scan(Cursor::Tells, 9);
        assert_eq!((ids(&page), page.has_more), (vec![1], true));
    });
}

#[test]
fn commit_with_a_receipt_purges_some_expired_ones_and_no_other() {
    on_each(|join| {
        let node = join();
        let put = |id: i64, expires| {
            let (digest, reply) = (-1, [].into());
            Write::Receipt(
                at("K", "a"),
                id.to_string().into(),
                Receipt {
                    digest,
                    reply,
                    expires,
                },
            )
        };
        let first = || {
            let read = |id: &i64| node.read(Read::Receipt(at("K", "a"), id.to_string().into()));
            Vec::from_iter((1..=30).filter(|id| matches!(read(id), Found::Receipt(Some(_)))))
        };
        node.write(&Vec::from_iter((1..=30).map(|id| put(id, id))));
        node.write(&[put(1, 1_000)]);
        node.commit(2, 25, &[put(100, 1_000)]);
        assert_eq!(first(), Vec::from_iter([1].into_iter().chain(20..=30)));
        node.commit(3, 25, &[put(101, 1_000)]);
        assert_eq!(first(), [1, 26, 27, 28, 29, 30]);
    });
}

#[test]
fn keys_and_dead_letters_come_in_pages() {
    on_each(|join| {
        let node = join();
        node.write(&["é", "b", "B", ""].map(|key| state("K", key, "1")));
        node.write(&["J", "L"].map(|kind| state(kind, "c", "1")));
        assert_eq!([node.keys(None, 2), node.keys(Some("B"), 9)], [",B", "b,é"]);
        let letters = [1, 2, 3].map(|id| Dead {
            message: tell("K", "a", "s", id),
            error: "why".to_owned(),
            at: 5,
        });
        node.write(
            &letters
                .clone()
                .map(|dead| Write::Dead(dead.message.id, Some(dead))),
        );
        assert_eq!(node.wait(node.backend.dead_letters(2, 1)), letters[1..2]);
        node.write(&[Write::Dead(1, None)]);
        assert_eq!(node.wait(node.backend.dead_letters(0, 9)), letters[1..]);
        assert_eq!(node.wait(node.backend.survey(0, 1)).dead_letters, 2);
    });
}

#[test]
fn survey_counts_each_kind_and_lists_crowded_actors() {
    on_each(|join| {
        let node = join();
        node.write(&[state("J", "a", "1")]);
        node.write(
            &[
                tell("K", "a", "s", 1),
                tell("K", "a", "t", 2),
                tell("K", "b", "s", 3),
            ]
            .map(put),
        );
        node.write(&[timer("L", "a", "t", 4, 10), timer("L", "a", "u", 5, 11)].map(put));
        let survey = node.wait(node.backend.survey(10 + LATE, 2));
        let kinds = survey
            .kinds
            .iter()
            .map(|kind| (&*kind.kind, kind.tells, kind.late_timers));
        assert_eq!(
            Vec::from_iter(kinds),
            [("J", 0, 0), ("K", 3, 0), ("L", 0, 1)]
        );
        assert_eq!(survey.crowded, [(at("K", "a"), 2)]);
    });
}
