//! Tests of the machine, with an application that lists its commands.

use std::io::{self, Cursor, Write};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use futures_util::FutureExt;

use super::application::{Application, Decoders, Input, Saver, Stamp};
use super::format::{
    Commands, Message, Operation, Outcome, Request, Response, SessionId, decode, encode,
};
use super::sessions::MAX_SESSIONS;
use super::{HaltKind, Machine};

type Applied = Arc<Mutex<Vec<(Bytes, Stamp)>>>;

static LARGE: [u8; 1 << 20] = [0; 1 << 20];

/// Replies with the message itself.
struct Echo(Applied);

impl Application for Echo {
    fn loader(&self) -> super::application::Loader<Box<dyn Application>> {
        Box::new(|input| {
            let mut copy = Echo(Applied::default());
            copy.load(input)?;
            Ok(Box::new(copy))
        })
    }

    fn command(&mut self, message: &[u8], stamp: Stamp) -> Result<Outcome, (HaltKind, String)> {
        if message == b"panic" {
            return Err((HaltKind::Panicked, "it panicked".to_owned()));
        }
        self.0
            .lock()
            .unwrap()
            .push((Bytes::copy_from_slice(message), stamp));
        Ok(self.query(message, stamp))
    }

    fn query(&mut self, message: &[u8], _: Stamp) -> Outcome {
        Outcome::Reply(match message {
            b"large" => Bytes::from_static(&LARGE),
            _ => Bytes::copy_from_slice(message),
        })
    }

    fn save(&self) -> io::Result<Saver> {
        Ok(Box::new(|out: &mut dyn Write| {
            out.write_all(b"echo").map(|()| Vec::new())
        }))
    }

    fn load(&mut self, input: &mut dyn Input) -> io::Result<()> {
        input.read_exact(&mut [0; 4])
    }
}

/// A group of one machine, without a log.
pub(crate) struct Group {
    pub(crate) machine: Machine,
    applied: Applied,
    index: u64,
    pub(crate) time: SystemTime,
}

impl Group {
    pub(crate) fn new() -> Group {
        let applied = Applied::default();
        let decoders = Decoders {
            vocabulary: Default::default,
            protocol: "Echo".to_owned(),
            message: |bytes| {
                (bytes != b"new")
                    .then_some(())
                    .ok_or_else(|| "unknown".to_owned())
            },
            state: |input| input.read_exact(&mut [0; 4]),
        };
        Group {
            machine: Machine::new(Box::new(Echo(applied.clone())), decoders),
            applied,
            index: 0,
            time: SystemTime::UNIX_EPOCH,
        }
    }

    pub(crate) fn propose(&mut self, request: &[u8]) -> Bytes {
        self.index += 1;
        let entry = self
            .machine
            .gate()
            .stamp(request, self.time, 7, &|_| Ok(()))
            .unwrap();
        self.machine.apply(self.index, &entry).unwrap().into()
    }

    pub(crate) fn applied(&self) -> Vec<Bytes> {
        self.applied
            .lock()
            .unwrap()
            .iter()
            .map(|it| it.0.clone())
            .collect()
    }

    fn run(&mut self, operation: Operation) -> Response {
        decode(&self.propose(&request(operation))).unwrap()
    }

    pub(crate) fn open(&mut self) -> SessionId {
        match self.run(Operation::Open) {
            Response::Opened(id) => id,
            other => panic!("{other:?}"),
        }
    }

    fn snapshot(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.machine.capture().unwrap().write(&mut bytes).unwrap();
        bytes
    }
}

fn request(body: Operation) -> Vec<u8> {
    encode(&Request {
        limit: u64::MAX,
        protocol: "Echo".to_owned(),
        body,
    })
}

fn commands(session: SessionId, first: u64, received: u64, texts: &[&'static str]) -> Operation {
    let messages = texts
        .iter()
        .map(|it| Message::Encoded((*it).into()))
        .collect();
    Operation::Commands(Commands {
        session,
        first,
        received,
        messages,
    })
}

fn replies(texts: &[&'static str]) -> Response {
    Response::Outcomes(
        texts
            .iter()
            .map(|it| Outcome::Reply((*it).into()))
            .collect(),
    )
}

#[test]
fn overlapping_batches_apply_each_command_once() {
    let mut group = Group::new();
    let id = group.open();
    group.run(commands(id, 0, 0, &["a", "b"]));
    assert_eq!(group.run(commands(id, 3, 0, &["d"])), Response::Gap);
    assert_eq!(
        group.run(commands(id, 1, 1, &["b", "c"])),
        replies(&["b", "c"])
    );
    assert_eq!(
        group.run(commands(id, 0, 0, &["a"])),
        Response::Outcomes(vec![Outcome::Forgotten])
    );
    assert_eq!(group.applied(), ["a", "b", "c"]);
}

#[test]
fn unknown_command_uses_its_number_and_is_not_applied() {
    let mut group = Group::new();
    let id = group.open();
    let response = group.run(commands(id, 0, 0, &["new", "b"]));
    assert!(
        matches!(response, Response::Outcomes(all) if matches!(all[..], [Outcome::Encoding(_), Outcome::Reply(_)]))
    );
    assert_eq!(group.applied(), ["b"]);
}

#[test]
fn leader_with_earlier_clock_does_not_turn_time_back() {
    let mut group = Group::new();
    let late = group.time + Duration::from_secs(9);
    group.time = late;
    let id = group.open();
    group.time = SystemTime::UNIX_EPOCH;
    group.run(commands(id, 0, 0, &["a", "b"]));
    let stamps: Vec<_> = group
        .applied
        .lock()
        .unwrap()
        .iter()
        .map(|(_, it)| (it.time, it.seed))
        .collect();
    assert_eq!(stamps, [(late, 7), (late, 8)]);
}

#[test]
fn too_many_sessions_expire_the_least_recently_used() {
    let mut group = Group::new();
    let (used, idle) = (group.open(), group.open());
    group.run(commands(used, 0, 0, &["a"]));
    for _ in 1..MAX_SESSIONS {
        group.open();
    }
    assert_eq!(group.run(commands(idle, 0, 0, &["b"])), Response::Expired);
    assert_eq!(group.run(commands(used, 1, 1, &["c"])), replies(&["c"]));
}

#[test]
fn too_many_unconfirmed_replies_are_forgotten_and_not_applied_again() {
    let mut group = Group::new();
    let (old, greedy) = (group.open(), group.open());
    group.run(commands(old, 0, 0, &["a"]));
    group.run(commands(greedy, 0, 0, &["large"; 70]));
    assert_eq!(
        group.run(commands(old, 0, 0, &["a"])),
        Response::Outcomes(vec![Outcome::Forgotten])
    );
    assert_eq!(group.applied().len(), 71);
}

#[test]
fn closed_foreign_or_rolled_back_session_is_expired() {
    let mut group = Group::new();
    let (id, closed) = (group.open(), group.open());
    group.run(Operation::Close(closed));
    for (session, number) in [(closed, 0), (SessionId(id.0, 99), 0), (id, 5)] {
        assert_eq!(
            group.run(commands(session, number, number, &["a"])),
            Response::Expired
        );
    }
}

#[test]
fn entries_and_snapshot_of_format_1_stay_readable() {
    let mut group = Group::new();
    group.machine.apply(1, b"\x01\x05\x07\x00").unwrap();
    group
        .machine
        .apply(2, b"\x01\x06\x08\x02\x01\x07\x00\x00\x01\x00\x01a")
        .unwrap();
    let stored = b"\x12\0\0\0\0\0\0\0\x01\x04Echo\x06\x02\x01\x01\x07\x01\x02\x06\x01\x01\x01aecho";
    assert_eq!(group.snapshot(), stored);

    let mut other = Group {
        index: 2,
        ..Group::new()
    };
    for cut in 0..stored.len() {
        assert!(
            other
                .machine
                .gate()
                .verify(&mut Cursor::new(&stored[..cut]))
                .is_err()
        );
    }
    other.machine.restore(&mut Cursor::new(stored)).unwrap();
    assert_eq!(
        other.run(commands(SessionId(1, 7), 0, 0, &["a", "b"])),
        replies(&["a", "b"])
    );
    assert_eq!(other.applied(), ["b"]);
}

#[test]
fn entry_of_newer_format_halts_with_its_index() {
    let halt = Group::new()
        .machine
        .apply(4, b"\x02\x05\x07\x00")
        .unwrap_err();
    assert_eq!((halt.index(), halt.kind()), (4, HaltKind::Undecodable));
}

#[test]
fn halted_machine_is_neither_read_nor_saved() {
    let mut group = Group::new();
    let bad = request(commands(group.open(), 0, 0, &["panic"]));
    let entry = group
        .machine
        .gate()
        .stamp(&bad, group.time, 0, &|_| Ok(()))
        .unwrap();
    let halt = group.machine.apply(2, &entry).unwrap_err();
    assert_eq!(group.machine.apply(3, b"\x01\x05\x07\x00"), Err(halt));
    assert_eq!(
        decode(&group.machine.query(&[], group.time, 0)),
        Ok(Response::Halted)
    );
    assert!(group.machine.capture().is_err());
}

#[test]
fn changes_report_new_commands_and_the_end() {
    let mut group = Group::new();
    let mut changes = group.machine.changes();
    let id = group.open();
    assert_eq!(changes.next().now_or_never(), None);
    group.run(commands(id, 0, 0, &["a"]));
    group.run(commands(id, 0, 0, &["a"]));
    drop(group);
    assert_eq!(changes.next().now_or_never(), Some(Some(2)));
    assert_eq!(changes.next().now_or_never(), Some(None));
}
