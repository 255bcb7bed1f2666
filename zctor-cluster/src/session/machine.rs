//! The state machine of one lane.
//!
//! Both nodes send a hello. The node with the lower name then admits the other or refuses it, and
//! the other answers in kind. So one node chooses when both have dialed, and a hello that has
//! waited in a socket starts no session unless its sender still answers.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::time::Duration;

use zctor::extend::guard::plain;

use super::end::{End, Refusal, Violation};
use super::event::{Command, Event};
use super::frame::{Contact, Frame, Hello};
use super::limits::{PAYLOAD_ROOM, SHUTDOWN_PING, Timing};
use super::node::Node;
use super::outgoing::Outgoing;
use super::release;
use crate::link::LinkError;

/// The protocol on one lane. After each input the caller takes all [events](Self::next_event).
pub(crate) struct Session {
    local: Node,
    certified: Option<String>,
    cluster: Option<String>,
    requires_cluster: bool,
    timing: Timing,
    message_limit: usize,
    peer_limit: usize,
    peer_has_release: bool,
    /// A list that has overtaken the payload with the peer's level.
    early_peers: Option<Vec<Contact>>,
    /// The notice of the peer's shutdown has overtaken that payload.
    shuts_down_early: bool,
    state: State,
    /// The time limit of the state. Each frame of an established session moves it.
    expires: Duration,
    last_heard: Duration,
    last_sent: Duration,
    last_tick: Duration,
    /// The number of the last frame of the peer.
    received: u32,
    parts: Vec<u8>,
    leave: Option<Leave>,
    outgoing: Outgoing,
    events: VecDeque<Event>,
}

enum State {
    AwaitHello,
    /// The peer has the lower name, and decides first.
    AwaitOffer,
    /// The membership decides. `offered` is true if the peer has admitted this node.
    Deciding {
        offered: bool,
    },
    AwaitAnswer(Node),
    /// Both nodes have admitted each other, but the peer's hello has no release. No payload is sent or handled before
    /// its first payload has shown its level.
    AwaitLevel(Node),
    Up,
    /// Nothing is sent or handled any more. The end is reported when the peer has stopped too.
    Fenced(End),
    /// The end is reported, and the last frames are on their way.
    Closing,
    Closed,
}

/// The goodbyes of each node. The first follows its queued payloads, and the second its answers
/// to those of the peer.
const GOODBYES: u8 = 2;

/// The exchange of goodbyes.
struct Leave {
    end: End,
    expires: Duration,
    sent: u8,
    received: u8,
}

impl Session {
    /// Starts the handshake on a lane whose peer has proven the name `certified`, if any.
    pub(crate) fn new(now: Duration, local: &Hello, certified: Option<&str>) -> Self {
        Self {
            local: local.node.clone(),
            certified: certified.map(plain),
            cluster: local.cluster.clone(),
            requires_cluster: local.requires_cluster,
            timing: local.timing,
            message_limit: local.message_limit,
            peer_limit: 0,
            peer_has_release: false,
            early_peers: None,
            shuts_down_early: false,
            state: State::AwaitHello,
            expires: now + local.timing.handshake(),
            last_heard: now,
            last_sent: now,
            last_tick: now,
            received: 0,
            parts: Vec::new(),
            leave: None,
            outgoing: Outgoing::new(local),
            events: VecDeque::new(),
        }
    }

    pub(crate) fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Returns false once the lane is to be dropped.
    pub(crate) fn needs_lane(&self) -> bool {
        !matches!(self.state, State::Fenced(_) | State::Closed)
    }

    /// Returns true if the lane is to be closed after the last frame.
    pub(crate) fn is_closing(&self) -> bool {
        matches!(self.state, State::Closing)
    }

    fn is_over(&self) -> bool {
        self.is_closing() || !self.needs_lane()
    }

    /// Returns the time of the next [`tick`](Self::tick), or none if the session is finished.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        match self.state {
            State::Closed => None,
            State::Up => {
                let leave = self.leave.as_ref().map(|leave| leave.expires);
                // A session that cannot send ticks too, to tell its own pause from the peer's.
                let since = match self.outgoing.is_empty() {
                    true => self.last_sent,
                    false => self.last_sent.max(self.last_tick),
                };
                let next = self.expires.min(since + self.timing.heartbeat());
                Some(leave.map_or(next, |leave| leave.min(next)))
            }
            _ => Some(self.expires),
        }
    }

    pub(crate) fn tick(&mut self, now: Duration) {
        let pause = now.saturating_sub(std::mem::replace(&mut self.last_tick, now));
        if matches!(self.state, State::Up) {
            if now >= self.expires {
                self.state = State::Fenced(match pause > self.timing.0 / 2 {
                    true => End::Paused(pause),
                    false => End::Silent(self.timing.0),
                });
                self.expires = self.last_heard + self.timing.0;
            } else if let Some(leave) = self.leave.take_if(|leave| now >= leave.expires) {
                self.end_at_once(leave.end);
            } else if self.outgoing.is_empty() && now >= self.last_sent + self.timing.heartbeat() {
                self.outgoing.push_control(Frame::Heartbeat);
            }
        }
        if now >= self.expires {
            self.end_at_once(match &self.state {
                State::Fenced(end) => end.clone(),
                _ => End::NoAnswer,
            });
        }
    }

    /// Takes a frame, and returns the payload that it completes. The frame's events precede that payload.
    pub(crate) fn receive<'a>(&mut self, now: Duration, bytes: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        // The clock comes first: after a freeze, the frame may be older than this node's death.
        self.tick(now);
        if self.is_over() {
            return None;
        }
        let result = match self.state {
            State::AwaitHello => self.receive_hello(now, bytes).map(|()| None),
            _ => self.receive_frame(now, bytes),
        };
        result
            .map_err(|violation| self.abort(now, violation))
            .ok()?
    }

    fn receive_hello(&mut self, now: Duration, bytes: &[u8]) -> Result<(), Violation> {
        let hello = Hello::decode(bytes)?;
        let peer = hello.node.clone();
        if let Some(certified) = self.certified.take_if(|name| name != peer.name()) {
            let claimed = peer.name().to_owned();
            return Err(Violation::Uncertified { claimed, certified });
        }
        self.check_cluster(&hello)?;
        self.peer_has_release = hello.release.is_some();
        self.timing = self.timing.min(hello.timing);
        self.peer_limit = hello.message_limit;
        self.events.push_back(Event::Greeted(hello));
        if peer == self.local {
            self.end(now, End::Itself);
        } else if peer.name() == self.local.name() {
            self.end(now, End::SameName);
        } else if peer.name() < self.local.name() {
            self.state = State::AwaitOffer;
        } else {
            self.ask_membership(false);
        }
        Ok(())
    }

    /// The refusal is an abort, because only that frame can carry the two names.
    fn check_cluster(&self, hello: &Hello) -> Result<(), Violation> {
        let differs = |ours: &&String| match &hello.cluster {
            Some(theirs) => theirs != *ours,
            None => self.requires_cluster,
        };
        match self.cluster.as_ref().filter(differs) {
            Some(ours) => Err(Violation::OtherCluster {
                node: hello.node.name().to_owned(),
                theirs: hello.cluster.clone(),
                ours: ours.clone(),
            }),
            None => Ok(()),
        }
    }

    fn receive_frame<'a>(
        &mut self,
        now: Duration,
        bytes: &'a [u8],
    ) -> Result<Option<Cow<'a, [u8]>>, Violation> {
        let (stamp, frame) = Frame::decode(bytes)?;
        let (expected, found) = (self.received.wrapping_add(1), stamp.number);
        if found != expected {
            return Err(Violation::Gap { expected, found });
        }
        self.received = found;
        if let (Frame::Payload(first) | Frame::Part(first), State::AwaitLevel(peer)) =
            (&frame, &self.state)
        {
            if !release::has_level(first) {
                let node = peer.name().to_owned();
                return Err(Violation::Outdated { node });
            }
            self.establish(now, peer.clone());
        }
        let up = matches!(self.state, State::Up);
        if up {
            self.last_heard = now;
            self.expires = now + self.timing.fence_after(stamp.silence);
        }
        let open = up && self.leave.as_ref().is_none_or(|it| it.received < GOODBYES);
        match (frame, &self.state) {
            (Frame::Payload(last), _) if open => {
                self.check_length(last)?;
                if self.parts.is_empty() {
                    return Ok(Some(Cow::Borrowed(last)));
                }
                self.parts.extend_from_slice(last);
                return Ok(Some(Cow::Owned(std::mem::take(&mut self.parts))));
            }
            (Frame::Part(part), _) if open => {
                self.check_length(part)?;
                self.parts.extend_from_slice(part);
            }
            (Frame::Goodbye, _) if open && self.parts.is_empty() => {
                self.begin_leave(now, End::PeerLeft).received += 1;
                self.finish_leave(now);
            }
            (Frame::Heartbeat, State::Up | State::AwaitLevel(_)) => {}
            (Frame::Peers(peers), State::Up) => self.events.push_back(Event::Peers(peers)),
            (Frame::Peers(peers), State::AwaitLevel(_)) => self.early_peers = Some(peers),
            (Frame::Ping(probe), State::Up | State::AwaitLevel(_)) => {
                self.outgoing.push_control(Frame::Pong(probe));
                match probe {
                    SHUTDOWN_PING if up => self.events.push_back(Event::ShutsDown),
                    SHUTDOWN_PING => self.shuts_down_early = true,
                    _ => {}
                }
            }
            (Frame::Pong(probe), State::Up) => self.events.push_back(Event::Alive(probe)),
            (Frame::Accept, State::AwaitOffer) => self.ask_membership(true),
            (Frame::Accept, State::AwaitAnswer(peer)) => self.both_admitted(now, peer.clone()),
            // The peer has begun to leave while this node's answer to its offer was on the way.
            (Frame::Refuse(Refusal::Leaving), State::Up) => self.end(now, End::PeerLeft),
            (Frame::Refuse(refusal), _) => self.end(now, End::RefusedThere(refusal)),
            (Frame::Abort(reason), _) => self.end(now, End::Aborted(reason)),
            (frame, _) => return Err(Violation::Unexpected(frame.kind())),
        }
        Ok(None)
    }

    fn check_length(&self, part: &[u8]) -> Result<(), Violation> {
        let limit = self.message_limit;
        if self.parts.len() + part.len() > limit + PAYLOAD_ROOM {
            return Err(Violation::LongPayload { limit });
        }
        Ok(())
    }

    pub(crate) fn command(&mut self, now: Duration, command: Command) {
        self.tick(now);
        match (command, &self.state) {
            (Command::Evict, _) => self.end_at_once(End::Evicted),
            _ if self.is_over() => {}
            (Command::Admit(peer), &State::Deciding { offered }) => {
                self.outgoing.push_control(Frame::Accept);
                if offered {
                    self.both_admitted(now, peer);
                } else {
                    // From now on the peer may count this node as joined, and declare it dead.
                    self.expires = now + self.timing.fence();
                    self.state = State::AwaitAnswer(peer);
                }
            }
            (Command::Refuse(refusal), _) => self.refuse(now, refusal),
            (Command::Abort(violation), _) => self.abort(now, violation),
            (Command::Introduce(peers), State::Up) => {
                self.outgoing.push_control(Frame::Peers(peers));
            }
            (Command::Probe(probe), State::Up) => self.outgoing.push_control(Frame::Ping(probe)),
            (Command::Leave, State::Up) => _ = self.begin_leave(now, End::Left),
            (Command::Leave, _) => self.refuse(now, Refusal::Leaving),
            (Command::Admit(_) | Command::Introduce(_) | Command::Probe(_), _) => {}
        }
    }

    pub(crate) fn link_ended(&mut self, now: Duration, error: LinkError) {
        self.tick(now);
        if self.needs_lane() {
            let leave = self.leave.take();
            self.end_at_once(leave.map_or(End::Link(error), |leave| leave.end));
        }
    }

    /// Ends the session, since the payload that it has just returned cannot be read.
    pub(crate) fn reject_payload(&mut self, now: Duration, reason: &str) {
        self.abort(now, Violation::Payload(plain(reason)));
    }

    /// Returns true if the caller is to [`offer`](Self::offer) a payload.
    pub(crate) fn wants_payload(&self) -> bool {
        let said_goodbye = self.leave.as_ref().is_some_and(|it| it.sent == GOODBYES);
        matches!(self.state, State::Up) && self.outgoing.is_empty() && !said_goodbye
    }

    /// Takes the next payload to send, or learns that none is ready.
    pub(crate) fn offer(&mut self, now: Duration, payload: Option<Vec<u8>>) {
        if let Some(payload) = payload {
            self.outgoing.set_payload(payload);
        } else if let Some(leave) = self.leave.as_mut().filter(|it| it.sent <= it.received) {
            leave.sent += 1;
            self.outgoing.push_control(Frame::Goodbye);
            self.finish_leave(now);
        }
    }

    /// Returns the frame to send, and the same one until [`frame_sent`](Self::frame_sent).
    pub(crate) fn next_frame(&mut self) -> Option<&[u8]> {
        if self.outgoing.is_empty() || !self.needs_lane() {
            return None;
        }
        let silence = self.last_tick.saturating_sub(self.last_heard);
        self.outgoing.peek(self.timing.fraction(silence))
    }

    pub(crate) fn frame_sent(&mut self, now: Duration) {
        self.outgoing.advance();
        self.last_sent = now;
    }

    fn ask_membership(&mut self, offered: bool) {
        self.state = State::Deciding { offered };
        self.events.push_back(Event::Candidate);
    }

    fn both_admitted(&mut self, now: Duration, peer: Node) {
        if self.peer_has_release {
            return self.establish(now, peer);
        }
        self.state = State::AwaitLevel(peer);
        self.last_heard = now;
        self.expires = now + self.timing.fence();
    }

    fn establish(&mut self, now: Duration, peer: Node) {
        self.state = State::Up;
        self.last_heard = now;
        self.expires = now + self.timing.fence();
        let message_limit = self.peer_limit;
        self.events.push_back(Event::Up {
            peer,
            message_limit,
        });
        self.events
            .extend(self.early_peers.take().map(Event::Peers));
        if self.shuts_down_early {
            self.events.push_back(Event::ShutsDown);
        }
    }

    fn begin_leave(&mut self, now: Duration, end: End) -> &mut Leave {
        self.leave.get_or_insert_with(|| {
            self.events.push_back(Event::Closing);
            Leave {
                end,
                expires: now + self.timing.leave(),
                sent: 0,
                received: 0,
            }
        })
    }

    fn finish_leave(&mut self, now: Duration) {
        if let Some(leave) = self
            .leave
            .take_if(|it| it.sent.min(it.received) == GOODBYES)
        {
            self.end(now, leave.end);
        }
    }

    fn refuse(&mut self, now: Duration, refusal: Refusal) {
        let greeted = !matches!(self.state, State::AwaitHello);
        self.outgoing.push_control(Frame::Refuse(refusal));
        self.end(now, End::RefusedHere(refusal));
        if !greeted {
            // A peer that has not even said hello must not delay a node that leaves.
            self.state = State::Closed;
        }
    }

    fn abort(&mut self, now: Duration, violation: Violation) {
        self.outgoing
            .push_control(Frame::Abort(violation.to_string()));
        self.end(now, End::Violation(violation));
    }

    /// Reports the end, and keeps the lane until the peer has read the last frames.
    fn end(&mut self, now: Duration, end: End) {
        self.end_at_once(end);
        self.state = State::Closing;
        self.expires = now + self.timing.handshake();
    }

    fn end_at_once(&mut self, end: End) {
        if !matches!(self.state, State::Closing | State::Closed) {
            self.events.push_back(Event::Ended(end));
        }
        self.state = State::Closed;
        self.parts = Vec::new();
        self.outgoing.drop_payload();
    }
}
