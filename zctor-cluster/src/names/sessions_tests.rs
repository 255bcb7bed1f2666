//! A session with a mock node that sends false records.

use std::sync::Arc;
use std::task::{Context as TaskContext, Waker};

use zctor::extend::Unanswered;
use zctor::extend::remote::ExitOrigin;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_codec::{Remote, encode_value};

use crate::Node;
use crate::actors::host::MAX_STARTS;
use crate::actors::record::{Exited, Key, MAX_HANDLES, Order, Record};
use crate::driver::Upper;
use crate::names::directory::Factory;
use crate::names::fuzz::{Counter, FIND, HANDLE, drain, fuzz_records, node};

fn payload(records: &[Record<'_>]) -> Vec<u8> {
    let mut bytes = vec![0; 8];
    for record in records {
        let mut body = Vec::new();
        match record {
            Record::Schema => body = Counter::schema().to_bytes(),
            Record::Spawn { .. } => encode_value(&(), &mut body).unwrap(),
            _ => Counter::encode(&Counter::Add(1).seal(), &mut body).unwrap(),
        }
        record.write(&body, &mut bytes);
    }
    bytes
}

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
    let actor = node(&Sim::new(0)).1.id().get();
    let exit = || Exited {
        incarnation: 1,
        report: ExitOrigin::Killed.into(),
    };
    let order = |order| Record::Order { actor, order };
    let (request, count, text) = (1, u64::MAX, "Add");
    let records = [
        FIND,
        Record::Schema,
        HANDLE,
        Record::Tell { actor },
        Record::Ask {
            actor,
            request,
            deadline: Some(count),
        },
        Record::Reply { request },
        Record::NoReply {
            request,
            why: Unanswered::Crashed(Some(exit().report)),
        },
        Record::Cancel { request },
        Record::Taken { tells: count },
        Record::Lost {
            tells: 1,
            count,
            reason: text,
        },
        Record::LostBeyond {
            actor: 1,
            label: text,
            tag: text,
            count,
            reason: text,
        },
        Record::Credit { request, actor },
        Record::Status { request, actor },
        Record::Exited {
            actor: 1,
            exit: exit(),
            for_good: true,
        },
        order(Order::Stop),
        order(Order::Link {
            with: 1,
            label: text,
        }),
        order(Order::LinkEnded {
            with: 1,
            exit: exit(),
        }),
        Record::Named {
            name: "main",
            present: true,
        },
        Record::Spawn {
            request,
            kind: "counter",
            is_child: true,
        },
        Record::Release { actor, count },
        Record::Forget { actor },
    ]
    .map(|record| payload(&[record]));
    let (mut random, mut refused) = (fastrand::Rng::with_seed(1), 0);
    for round in 0..2_000 {
        let mut bytes = vec![0; 8];
        for _ in 0..8 {
            bytes.extend(&records[random.usize(..records.len())][8..]);
        }
        let length = bytes.len();
        for _ in 0..round % 4 {
            bytes[random.usize(..length)] = random.u8(..) >> random.u8(..6);
        }
        bytes.truncate(random.usize(..length * 5));
        refused += u32::from(!fuzz_records(&bytes));
    }
    assert!((400..1_600).contains(&refused), "{refused}");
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
