//! A session with a mock node that sends false records.

use std::sync::Arc;
use std::task::{Context as TaskContext, Poll, Waker};

use zctor::prelude::*;
use zctor::sim::Sim;

use crate::Node;
use crate::actors::host::{Limits, MAX_STARTS};
use crate::actors::record::{Key, MAX_HANDLES, Order, Record};
use crate::codec::Remote;
use crate::driver::{Conversation, Upper};
use crate::names::directory::{Directory, Title};
use crate::names::kinds::Factory;
use crate::names::sessions::Sessions;

#[actor(remote)]
enum Counter {
    #[reply(u32)]
    Add(u32),
}

struct Tally(u32);

#[handlers]
impl CounterActor for Tally {
    fn add(&mut self, by: u32) -> u32 {
        self.0 = self.0.wrapping_add(by);
        self.0
    }
}

/// Returns a node with a counter under the name "main".
fn node(sim: &Sim) -> (Sessions, CounterHandle) {
    let limits = Limits {
        message: 1_000,
        queue: 1_000,
    };
    let directory = Directory::new(sim.system(), "here", limits);
    let counter = Counter::spawn(sim.system(), Tally(0));
    let lent = directory
        .host
        .export(&counter, Some(&"x".repeat(255)))
        .unwrap();
    directory.add(&Title::name("main"), &lent).unwrap();
    (Sessions(Arc::clone(&directory)), counter)
}

fn payload(records: &[Record<'_>]) -> Vec<u8> {
    let mut bytes = vec![0; 8];
    for record in records {
        let mut body = Vec::new();
        match record {
            Record::Schema => body = Counter::schema().to_bytes(),
            _ => Counter::encode(&Counter::Add(1).seal(), &mut body).unwrap(),
        }
        record.write(&body, &mut bytes);
    }
    bytes
}

fn drain(session: &mut dyn Conversation) {
    let cx = &mut TaskContext::from_waker(Waker::noop());
    while let Poll::Ready(payload) = session.poll_payload(cx) {
        let mut rest = &payload[8..];
        while !rest.is_empty() {
            Record::read(&mut rest).unwrap();
        }
    }
}

const FIND: Record<'_> = Record::Find {
    request: 1,
    is_group: false,
    name: "main",
};
const HANDLE: Record<'_> = Record::Handle {
    key: Key {
        actor: 1,
        proof: [0; 8],
    },
    schema: 0,
    name: "",
    origin: None,
};

#[test]
fn guessed_number_reaches_no_actor() {
    let sim = Sim::new(0);
    let (sessions, counter) = node(&sim);
    let actor = counter.id().get();
    let guesses = payload(&[
        Record::Claim {
            request: 2,
            key: Key {
                actor,
                proof: [0; 8],
            },
        },
        Record::Tell { actor },
        Record::Ask {
            actor,
            request: 3,
            deadline: None,
        },
        Record::Order {
            actor,
            order: Order::Kill,
        },
    ]);
    let mut holder = sessions.joined(Node::new("holder", 1), 1_000);
    holder
        .received(&payload(&[FIND, Record::Tell { actor }]))
        .unwrap();
    sessions
        .joined(Node::new("other", 2), 1_000)
        .received(&guesses)
        .unwrap();
    holder
        .received(&payload(&[Record::Release { actor, count: 1 }]))
        .unwrap();
    holder.received(&guesses).unwrap();
    assert_eq!(counter.add(0).wait().unwrap(), 1);
}

#[test]
fn damaged_payloads_end_the_session_at_most() {
    let sim = Sim::new(0);
    let (sessions, counter) = node(&sim);
    let (actor, holders) = (counter.id().get(), counter.holders());
    let valid = payload(&[
        FIND,
        Record::Schema,
        HANDLE,
        Record::Tell { actor },
        Record::Ask {
            actor,
            request: 2,
            deadline: Some(u64::MAX),
        },
        Record::Lost {
            tells: 1,
            count: u64::MAX,
            reason: "full",
        },
        Record::Named {
            name: "main",
            present: true,
        },
        Record::Spawn {
            request: 3,
            kind: "any",
            is_child: true,
        },
        Record::Release {
            actor,
            count: u64::MAX,
        },
    ]);
    let (mut random, mut refused) = (fastrand::Rng::with_seed(1), 0);
    for round in 0..5_000 {
        let mut bytes = valid.clone();
        for _ in 0..round % 4 {
            bytes[random.usize(..valid.len())] = random.u8(..) >> random.u8(..6);
        }
        bytes.truncate(random.usize(..valid.len() * 3));
        let mut session = sessions.joined(Node::new("other", 1), 1_000);
        refused += u32::from(session.received(&bytes).is_err());
        drain(&mut *session);
    }
    assert!((1_000..4_000).contains(&refused), "{refused}");
    assert_eq!(counter.holders(), holders);
}

#[test]
fn endless_handles_schemas_or_unread_answers_end_the_session() {
    let sim = Sim::new(0);
    let (sessions, _counter) = node(&sim);
    for (record, most, text) in [
        (HANDLE, MAX_HANDLES + 1, "handles"),
        (Record::Schema, 40_000, "schemas"),
        (FIND, 1 << 20, "does not read"),
    ] {
        let mut session = sessions.joined(Node::new("other", 1), 1_000);
        session.received(&payload(&[Record::Schema])).unwrap();
        let bytes = payload(&[record]);
        let error = (0..most).find_map(|_| session.received(&bytes).err());
        assert!(error.unwrap().contains(text));
    }
}

#[test]
fn starts_beyond_the_limit_are_refused_also_in_a_later_session() {
    let sim = Sim::new(0);
    let (sessions, _counter) = node(&sim);
    let never: Factory = Arc::new(|_, _, _| Box::pin(std::future::pending()));
    sessions.0.add_kind("slow", &never).unwrap();
    let spawn = payload(&[Record::Spawn {
        request: 1,
        kind: "slow",
        is_child: false,
    }]);
    for (count, is_refused) in [(MAX_STARTS, false), (1, true)] {
        let mut session = sessions.joined(Node::new("other", 1), 1_000);
        drain(&mut *session);
        for _ in 0..count {
            session.received(&spawn).unwrap();
        }
        let reply = session.poll_payload(&mut TaskContext::from_waker(Waker::noop()));
        assert_eq!(reply.is_ready(), is_refused);
    }
}

#[test]
fn peer_has_its_message_limit_as_soon_as_it_is_known() {
    let sim = Sim::new(0);
    let (sessions, _counter) = node(&sim);
    let _session = sessions.joined(Node::new("other", 1), 10);
    assert_eq!(sessions.0.host.peer("other").unwrap().message_limit(), 10);
}
