//! The body of the fuzz target `frames`, which the tests also run on seeded input.

use std::time::Duration;

use super::event::{Action, Event};
use super::frame::{Frame, Hello, Stamp};
use super::limits::{PAYLOAD_ROOM, Timing};
use super::machine::Session;
use super::membership::Membership;
use super::node::Node;
use super::release::RELEASE;

pub(super) const TIMEOUT: Duration = Duration::from_millis(800);
pub(super) const MESSAGE_LIMIT: usize = 1000;

pub(super) fn hello(name: &str, instance: u64) -> Hello {
    Hello {
        node: Node::new(name, instance),
        address: format!("{name}:1"),
        timing: Timing(TIMEOUT),
        message_limit: MESSAGE_LIMIT,
        cluster: None,
        release: Some(RELEASE.to_owned()),
        requires_cluster: false,
    }
}

pub(super) fn encoded(number: u32, frame: &Frame<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame.encode(Stamp { number, silence: 0 }, &mut bytes);
    bytes
}

/// Plays `input` as the frames of a peer, and returns the reason for which the session ends.
///
/// The first byte selects a valid start of the handshake. Steps follow: an operation, a length,
/// and so many bytes. Most operations add a valid trailer, so that the input gets past that check.
///
/// # Panics
///
/// Panics if the session breaks one of its invariants.
pub fn fuzz_frames(mut input: &[u8]) -> String {
    check_decoder(input);
    let start = input.split_off_first().copied().unwrap_or(0);
    let mut victim = Victim::new();
    if start & 7 > 0 {
        let mut peer = hello(if start & 8 > 0 { "a" } else { "z" }, 2);
        peer.release.take_if(|_| start & 16 > 0);
        victim.receive(&peer.encode());
    }
    if start & 7 > 1 {
        victim.receive(&encoded(1, &Frame::Accept));
    }
    while let Some((&[operation, length], rest)) = input.split_first_chunk() {
        let (body, rest) = rest.split_at(rest.len().min(length.into()));
        input = rest;
        let number = victim.frames.to_le_bytes();
        match operation % 16 {
            kind @ 0..=10 => victim.receive(&[body, &number, &[operation & 0xf0, kind]].concat()),
            11 if victim.end.is_none() => {
                victim.receive(&encoded(victim.frames, &Frame::Part(&body.repeat(1100))));
            }
            12 => victim.receive(&[b"zctor\x01\x00", body].concat()),
            13 => victim.now += TIMEOUT * length.into() / 128,
            14 => victim.membership.leave(),
            _ => victim.receive(body),
        }
        victim.settle();
    }
    for _ in 0..32 {
        victim.now = victim.session.deadline().unwrap_or(victim.now);
        victim.settle();
    }
    assert_eq!(victim.session.deadline(), None, "a silent lane stays open");
    victim.end.expect("each session reports its end")
}

/// Checks that decoded frames survive encoding.
fn check_decoder(bytes: &[u8]) {
    if let Ok(hello) = Hello::decode(bytes) {
        assert!(bytes.starts_with(&hello.encode()));
    }
    if let Ok((stamp, frame)) = Frame::decode(bytes) {
        let mut again = Vec::new();
        frame.encode(stamp, &mut again);
        assert_eq!(Frame::decode(&again), Ok((stamp, frame)));
    }
}

/// A node with one accepted lane.
struct Victim {
    session: Session,
    membership: Membership,
    now: Duration,
    frames: u32,
    is_up: bool,
    end: Option<String>,
}

impl Victim {
    fn new() -> Self {
        let (local, now) = (hello("m", 1), Duration::ZERO);
        let session = Session::new(now, &local, None);
        let mut membership = Membership::new(local, &[], now);
        assert_eq!(membership.accepted("peer"), Some(1));
        Self {
            session,
            membership,
            now,
            frames: 0,
            is_up: false,
            end: None,
        }
    }

    fn receive(&mut self, frame: &[u8]) {
        check_decoder(frame);
        self.frames += 1;
        if let Some(payload) = self.session.receive(self.now, frame) {
            self.report_events();
            assert!(
                self.is_up && self.end.is_none(),
                "a payload outside of a session"
            );
            assert!(payload.len() <= MESSAGE_LIMIT + PAYLOAD_ROOM);
        }
        self.settle();
    }

    fn report_events(&mut self) {
        while let Some(event) = self.session.next_event() {
            assert_eq!(self.end, None, "{event:?} after the end");
            match &event {
                Event::Up { .. } => assert!(!std::mem::replace(&mut self.is_up, true)),
                Event::Ended(end) => self.end = Some(harmless(end.to_string())),
                _ => {}
            }
            self.membership.event(self.now, 1, event);
        }
    }

    fn settle(&mut self) {
        let now = self.now;
        self.session.tick(now);
        self.membership.tick(now);
        loop {
            if self.session.wants_payload() {
                self.session.offer(now, None);
            }
            self.report_events();
            if let Some(action) = self.membership.next_action() {
                match action {
                    Action::Command(1, command) => self.session.command(now, command),
                    Action::Problem(text) | Action::Dial(_, text) => _ = harmless(text),
                    _ => {}
                }
            } else if let Some(frame) = self.session.next_frame() {
                assert!(Frame::decode(frame).is_ok() || Hello::decode(frame).is_ok());
                self.session.frame_sent(now);
            } else {
                return;
            }
        }
    }
}

fn harmless(text: String) -> String {
    assert!(
        text.len() < 4096 && !text.contains(char::is_control),
        "{text:?}"
    );
    text
}
