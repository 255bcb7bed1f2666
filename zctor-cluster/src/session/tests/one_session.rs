//! One session, whose peer is played by the test.

use std::collections::BTreeSet;
use std::iter::from_fn;
use std::time::Duration;

use super::seeds;
use crate::link::MAX_FRAME;
use crate::session::end::{Refusal, Violation};
use crate::session::frame::Frame;
use crate::session::fuzz::{MESSAGE_LIMIT, TIMEOUT, encoded, fuzz_frames, hello};
use crate::session::limits::{MAX_PEERS, PART, PAYLOAD_ROOM};
use crate::session::{Command, End, Event, Hello, RELEASE, Session};

const START: Duration = Duration::ZERO;

/// Returns a session that has admitted its peer, and waits for the answer.
fn offering(peer: &Hello) -> Session {
    let mut session = Session::new(START, &hello("a", 1), Some("b"));
    session.receive(START, &peer.encode());
    session.command(START, Command::Admit(peer.node.clone()));
    assert_eq!(sent(&mut session).len(), 2);
    session
}

/// Returns an established session. The next frame in each direction has the number 2.
fn established() -> Session {
    let mut session = offering(&hello("b", 2));
    session.receive(START, &encoded(1, &Frame::Accept));
    assert!(session.wants_payload());
    session
}

fn sent(session: &mut Session) -> Vec<Vec<u8>> {
    let next = || {
        let frame = session.next_frame()?.to_vec();
        session.frame_sent(START);
        Some(frame)
    };
    from_fn(next).collect()
}

fn end(session: &mut Session) -> Option<End> {
    from_fn(|| session.next_event()).find_map(|event| match event {
        Event::Ended(end) => Some(end),
        _ => None,
    })
}

#[track_caller]
fn assert_violates(mut session: Session, frame: &[u8], violation: Violation) {
    assert_eq!(session.receive(START, frame), None);
    let told = sent(&mut session).pop().unwrap();
    assert_eq!(
        Frame::decode(&told).unwrap().1,
        Frame::Abort(violation.to_string())
    );
    assert_eq!(end(&mut session), Some(End::Violation(violation)));
    assert_eq!(
        session.receive(START, &encoded(2, &Frame::Payload(b"x"))),
        None
    );
}

#[test]
fn payloads_around_the_part_size_arrive_whole() {
    let (mut sender, mut receiver) = (established(), established());
    for length in [
        0,
        1,
        PART - 1,
        PART,
        PART + 1,
        2 * PART,
        MESSAGE_LIMIT + PAYLOAD_ROOM,
    ] {
        let payload: Vec<u8> = (0..length).map(|at| (at % 251) as u8).collect();
        sender.offer(START, Some(payload.clone()));
        let frames = sent(&mut sender);
        assert_eq!(frames.len(), length.div_ceil(PART).max(1));
        let received = frames
            .iter()
            .filter_map(|frame| receiver.receive(START, frame));
        assert!(received.eq([payload]), "{length} bytes");
    }
}

#[test]
fn small_payload_is_not_copied() {
    let (mut sender, mut receiver) = (established(), established());
    let mut payload = Vec::with_capacity(64);
    payload.push(7);
    let place = payload.as_ptr();
    sender.offer(START, Some(payload));
    let received = receiver.receive(START, sender.next_frame().unwrap());
    assert_eq!(received.unwrap().as_ptr(), place);
}

#[test]
fn bad_frame_ends_the_session_and_tells_the_peer() {
    let crowd = vec![hello("c", 3).contact(); MAX_PEERS + 1];
    for (frame, violation) in [
        (vec![], Violation::Truncated),
        (vec![1, 2, 0, 0, 0, 0, 6], Violation::Truncated),
        (vec![1, 2, 0, 0, 0, 0, 2], Violation::Invalid("length")),
        (vec![2, 0, 0, 0, 0, 99], Violation::UnknownKind(99)),
        (vec![0; MAX_FRAME + 1], Violation::LongFrame(MAX_FRAME + 1)),
        (encoded(2, &Frame::Accept), Violation::Unexpected(3)),
        (
            encoded(2, &Frame::Peers(crowd)),
            Violation::Invalid("number of peers"),
        ),
        (
            encoded(1, &Frame::Payload(b"x")),
            Violation::Gap {
                expected: 2,
                found: 1,
            },
        ),
        (
            encoded(3, &Frame::Heartbeat),
            Violation::Gap {
                expected: 2,
                found: 3,
            },
        ),
    ] {
        assert_violates(established(), &frame, violation);
    }
}

#[test]
fn bad_hello_ends_the_session() {
    let new = || Session::new(START, &hello("a", 1), Some("b"));
    let whole = hello("b", 2).encode();
    let start = &whole[..whole.len() - RELEASE.len() - 2];
    for length in (5..start.len()).chain(start.len() + 2..whole.len()) {
        assert_violates(new(), &whole[..length], Violation::Truncated);
    }
    let node = "b".to_owned();
    assert_violates(new(), start, Violation::Outdated { node });
    let ending = |end: &[u8]| [start, end].concat();
    assert_violates(new(), &ending(b"\x05shop"), Violation::Truncated);
    assert_violates(
        new(),
        &ending(b"\x01\n"),
        Violation::Invalid("cluster name"),
    );
    assert_violates(new(), &ending(b"\x00\x01\n"), Violation::Invalid("release"));
    assert_violates(new(), b"GET / HTTP/1.1", Violation::NoHello);
    assert_violates(new(), b"zctor\x02\x00", Violation::Version(2));
    assert_violates(
        new(),
        &hello("\x1b[2J", 2).encode(),
        Violation::Invalid("node name"),
    );
    let (claimed, certified) = ("c".to_owned(), "b".to_owned());
    assert_violates(
        new(),
        &hello("c", 2).encode(),
        Violation::Uncertified { claimed, certified },
    );
}

#[test]
fn fields_after_the_release_are_ignored() {
    let bytes = [&hello("b", 2).encode()[..], b"\xff later"].concat();
    assert_eq!(Hello::decode(&bytes), Ok(hello("b", 2)));
}

/// Returns a session with a peer whose hello has no release, and whose list has overtaken its first payload.
fn awaiting_level() -> Session {
    let mut peer = hello("b", 2);
    peer.release = None;
    let mut session = offering(&peer);
    while session.next_event().is_some() {}
    session.receive(START, &encoded(1, &Frame::Accept));
    session.receive(START, &encoded(2, &Frame::Peers(Vec::new())));
    session.receive(START, &encoded(3, &Frame::Heartbeat));
    assert_eq!(session.next_event(), None);
    assert!(!session.wants_payload());
    session
}

#[test]
fn peer_without_a_release_joins_with_its_level() {
    let first = b"12345678\x05\x00\x01\x03";
    for frame in [Frame::Payload(first), Frame::Part(first)] {
        let mut session = awaiting_level();
        let bytes = encoded(4, &frame);
        let is_whole = session.receive(START, &bytes).is_some();
        assert_eq!(is_whole, frame == Frame::Payload(first));
        assert!(matches!(session.next_event(), Some(Event::Up { .. })));
        assert_eq!(session.next_event(), Some(Event::Peers(Vec::new())));
    }
}

#[test]
fn notice_of_a_shutdown_that_overtakes_the_level_follows_the_join() {
    let mut session = awaiting_level();
    session.receive(START, &encoded(4, &Frame::Ping(0)));
    assert_eq!(session.next_event(), None);
    session.receive(
        START,
        &encoded(5, &Frame::Payload(b"12345678\x05\x00\x01\x03")),
    );
    assert!(matches!(session.next_event(), Some(Event::Up { .. })));
    assert_eq!(session.next_event(), Some(Event::Peers(Vec::new())));
    assert_eq!(session.next_event(), Some(Event::ShutsDown));
}

#[test]
fn peer_without_a_release_or_a_level_ends_the_handshake() {
    let node = "b".to_owned();
    let short = encoded(4, &Frame::Payload(b"1234"));
    assert_violates(awaiting_level(), &short, Violation::Outdated { node });
    let mut session = awaiting_level();
    session.tick(TIMEOUT);
    assert_eq!(end(&mut session), Some(End::NoAnswer));
}

#[test]
fn part_before_the_end_of_the_handshake_is_not_stored() {
    let part = encoded(1, &Frame::Part(b"x"));
    assert_violates(offering(&hello("b", 2)), &part, Violation::Unexpected(1));
}

#[test]
fn part_beyond_the_message_limit_ends_the_session() {
    let mut session = established();
    session.receive(
        START,
        &encoded(2, &Frame::Part(&vec![0; MESSAGE_LIMIT + PAYLOAD_ROOM])),
    );
    let violation = Violation::LongPayload {
        limit: MESSAGE_LIMIT,
    };
    assert_violates(session, &encoded(3, &Frame::Part(b"x")), violation);
}

#[test]
fn pings_of_a_peer_that_does_not_read_queue_one_pong() {
    let mut session = established();
    for number in 2..=1000 {
        session.receive(START, &encoded(number, &Frame::Ping(number.into())));
    }
    assert_eq!(sent(&mut session), [encoded(2, &Frame::Pong(1000))]);
}

#[test]
fn silent_peer_leaves_after_the_shorter_timeout() {
    let mut peer = hello("b", 2);
    peer.timing.0 = TIMEOUT / 2;
    let mut session = offering(&peer);
    session.receive(START, &encoded(1, &Frame::Accept));
    let ticks = from_fn(|| session.deadline().inspect(|now| session.tick(*now)));
    assert_eq!(ticks.take(100).last(), Some(TIMEOUT / 2));
    assert_eq!(end(&mut session), Some(End::Silent(TIMEOUT / 2)));
}

#[test]
fn frames_after_a_freeze_are_not_handled() {
    let mut session = established();
    assert_eq!(
        session.receive(TIMEOUT, &encoded(2, &Frame::Payload(b"x"))),
        None
    );
    assert_eq!(end(&mut session), Some(End::Paused(TIMEOUT)));

    let mut session = offering(&hello("b", 2));
    session.receive(TIMEOUT, &encoded(1, &Frame::Accept));
    assert_eq!(end(&mut session), Some(End::NoAnswer));
}

#[test]
fn leave_without_an_answer_ends_at_its_time_limit() {
    let mut session = established();
    session.command(START, Command::Leave);
    session.offer(START, None);
    for beat in 1..=8 {
        assert_eq!(end(&mut session), None);
        session.receive(TIMEOUT * beat / 2, &encoded(beat + 1, &Frame::Heartbeat));
    }
    assert_eq!(end(&mut session), Some(End::Left));
}

#[test]
fn fuzz_target_holds_on_seeded_input() {
    let greeting = hello("b", 2).encode();
    let bodies: [&[u8]; 7] = [
        b"",
        b"\x01",
        b"12345678",
        b"\x01c\x03c:112345678",
        b"12345678\x05\x00\x01\x03",
        &greeting,
        &[0; 200],
    ];
    let mut ends = BTreeSet::new();
    for seed in seeds(100_000) {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut input = vec![random.u8(..)];
        for _ in 0..random.u8(..8) {
            let body = random.choice(bodies).unwrap();
            input.extend([random.u8(..), body.len() as u8]);
            input.extend(body);
        }
        for _ in 0..random.u8(..4) {
            *random.choice(&mut input).unwrap() = random.u8(..);
        }
        ends.insert(fuzz_frames(&input));
    }
    for word in [
        "truncated",
        "unknown kind",
        "message_limit",
        "version",
        "older than",
        "silent",
        "has left",
    ] {
        assert!(
            ends.iter().any(|end| end.contains(word)),
            "no input reaches {word:?}"
        );
    }
}

#[test]
fn peer_that_leaves_at_the_end_of_the_handshake_is_not_lost() {
    let mut session = established();
    session.receive(START, &encoded(2, &Frame::Refuse(Refusal::Leaving)));
    assert_eq!(end(&mut session), Some(End::PeerLeft));
}
