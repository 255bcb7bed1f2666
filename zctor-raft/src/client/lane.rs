//! [`Lane`]: the requests for one kind of message, as a pure state machine.
//!
//! After any failure a lane sends again from its oldest unanswered message, which the session makes
//! safe. Earlier requests stay open, as their answers are as good as new ones. A node that has a
//! request open gets no copy of it, so a time limit that is too short costs only a redirect. Only
//! after several timeouts in a row does a follower relay a copy.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use bytes::Bytes;
use serde::Serialize;
use zctor::extend::RouteError;
use zctor::extend::guard::plain;

use super::target::Target;
use super::window::Window;
use crate::machine::format::{Commands, Operation, Request, Response, SessionId, decode, encode};
use crate::network::{Call, CallError};

/// The time without any answer after which a message without a later deadline is given up.
pub(super) const GIVE_UP_AFTER: Duration = Duration::from_secs(30);

/// The number of requests that are pipelined. Further messages gather into a batch.
const PIPELINE: usize = 2;

/// The number of requests that stay open after they were repeated.
const MAX_REPEATED: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Command,
    Query,
    Stale,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Session {
    None,
    Open(SessionId),
    /// The session has expired. The pipelined requests have yet to tell that they applied nothing.
    Expired,
}

/// An open request.
struct OpenRequest {
    numbers: Range<u64>,
    sent: Instant,
    /// The start of the present wait for the answer.
    awaited: Instant,
    node: String,
    /// The leader to which `node` was asked to relay.
    relay: Option<String>,
}

pub(super) struct Lane {
    access: Access,
    protocol: String,
    max_bytes: usize,
    message_limit: usize,
    pub(super) window: Window,
    target: Target,
    session: Session,
    /// The replicas have passed all numbers below this one.
    applied: u64,
    current: BTreeMap<u64, OpenRequest>,
    repeated: BTreeMap<u64, OpenRequest>,
    requests: u64,
    pub(super) answered_at: Instant,
    /// The last answer to the commands that its messages have waited for.
    held_until: Instant,
    /// True once a node has turned out to have a replica.
    pub(super) has_found: bool,
}

impl Lane {
    pub(super) fn new(
        access: Access,
        protocol: &str,
        home: &str,
        max_bytes: usize,
        message_limit: usize,
        now: Instant,
    ) -> Lane {
        Lane {
            access,
            protocol: protocol.to_owned(),
            max_bytes,
            message_limit,
            window: Window::default(),
            target: Target::new(home, now),
            session: Session::None,
            applied: 0,
            current: BTreeMap::new(),
            repeated: BTreeMap::new(),
            requests: 0,
            answered_at: now,
            held_until: now,
            has_found: false,
        }
    }

    fn request(&self, body: impl Serialize) -> Bytes {
        encode(&Request {
            limit: self.message_limit as u64,
            protocol: self.protocol.clone(),
            body,
        })
        .into()
    }

    /// Returns true if the result of a request is still of use.
    pub(super) fn is_open(&self, request: u64) -> bool {
        self.current.contains_key(&request) || self.repeated.contains_key(&request)
    }

    fn silent_at(&self) -> Option<Instant> {
        let (_, oldest) = self.current.first_key_value()?;
        // A watcher needs the state of the local replica. Another one may be behind it.
        let stays = self.access == Access::Stale && self.target.is_home(&oldest.node);
        let silence = if stays {
            GIVE_UP_AFTER
        } else {
            self.target.silence()
        };
        Some(oldest.awaited.max(self.answered_at) + silence)
    }

    fn give_up_at(&self) -> Option<Instant> {
        let (_, since) = self.window.next_due()?;
        Some(since.max(self.answered_at).max(self.held_until) + GIVE_UP_AFTER)
    }

    /// Keeps queries from being given up while the commands before them make progress.
    pub(super) fn wait_behind(&mut self, commands: &Lane) {
        self.has_found |= commands.has_found;
        if let (Some((command, _)), Some((query, _))) =
            (commands.window.oldest(), self.window.oldest())
            && command < query
        {
            self.held_until = commands.answered_at;
        }
    }

    /// Returns the time at which the lane must be run again.
    pub(super) fn wake_at(&self, now: Instant) -> Option<Instant> {
        let pause = self.window.oldest().map(|_| self.target.ready_at());
        let times = [
            self.silent_at(),
            self.give_up_at(),
            pause.filter(|at| *at > now),
        ];
        times.into_iter().flatten().min()
    }

    /// Applies the time limits. It must be called before [`next`](Lane::next).
    pub(super) fn tick(&mut self, now: Instant) {
        if self.silent_at().is_some_and(|at| at <= now) {
            self.has_found = true;
            self.target.timed_out(self.access != Access::Stale, now);
            self.rewind();
        }
        while self.give_up_at().is_some_and(|at| at <= now) {
            let reason = match self.has_found {
                true => format!(
                    "no answer for {GIVE_UP_AFTER:?}; check that a majority of the voters can reach one another"
                ),
                false => format!(
                    "no replica was reached for {GIVE_UP_AFTER:?}; check the name of the group, and its quorum"
                ),
            };
            self.window.give_up_next(&reason);
        }
        if self.session == Session::Expired && self.current.is_empty() {
            (self.session, self.applied) = (Session::None, 0);
            self.repeated.clear();
            self.window.renumber();
        }
        if self.window.oldest().is_none() {
            self.repeated.clear();
        }
    }

    fn rewind(&mut self) {
        self.window.rewind();
        self.repeated.append(&mut self.current);
        while self.repeated.len() > MAX_REPEATED {
            self.repeated.pop_first();
        }
    }

    /// Returns the next request with its number and its node. Only ids below `before` are sent.
    pub(super) fn next(
        &mut self,
        before: u64,
        now: Instant,
        nodes: &dyn Fn() -> Vec<String>,
    ) -> Option<(u64, &str, Call)> {
        self.window.oldest()?;
        let depth = if self.target.has_failed() {
            1
        } else {
            PIPELINE
        };
        if self.current.len() >= depth || now < self.target.ready_at() {
            return None;
        }
        if self.access == Access::Stale {
            self.target.prefer_home();
        }
        self.target.choose(nodes, now);
        self.window.advance(self.applied);
        if self.await_again(now) {
            return self.next(before, now, nodes);
        }
        let (numbers, call) = self.next_call(before)?;
        let node = self.target.node();
        let open = OpenRequest {
            numbers,
            sent: now,
            awaited: now,
            node: node.to_owned(),
            relay: self.target.relay().map(str::to_owned),
        };
        self.requests += 1;
        self.current.insert(self.requests, open);
        Some((self.requests, node, self.routed(call)))
    }

    fn routed(&self, call: Call) -> Call {
        match self.target.relay() {
            Some(leader) => call.relayed_to(leader),
            None => call,
        }
    }

    /// Returns true if the target still works on the next message, and waits for that request.
    /// A very old one is repeated all the same, in case its answer never comes.
    fn await_again(&mut self, now: Instant) -> bool {
        let mut is_next = |it: &OpenRequest| {
            it.node == self.target.node()
                && it.relay.as_deref() == self.target.relay()
                && now < it.sent + GIVE_UP_AFTER / 2
                && self.window.skip(&it.numbers)
        };
        let next = self
            .repeated
            .iter()
            .find(|(_, open)| is_next(open))
            .map(|(request, _)| *request);
        let Some((request, mut open)) = next.and_then(|it| self.repeated.remove_entry(&it)) else {
            return false;
        };
        open.awaited = now;
        self.current.insert(request, open);
        true
    }

    fn next_call(&mut self, before: u64) -> Option<(Range<u64>, Call)> {
        if let (Access::Command, Session::None | Session::Expired) = (self.access, self.session) {
            let may_open = self.session == Session::None && self.current.is_empty();
            return may_open.then(|| (0..0, Call::Propose(self.request(Operation::Open))));
        }
        let (numbers, messages) = self.window.batch(before, self.max_bytes);
        let call = match self.session {
            _ if messages.is_empty() => return None,
            Session::Open(session) => {
                self.window.doubt(numbers.clone(), 1);
                let commands = Commands {
                    session,
                    first: numbers.start,
                    received: self.window.first(),
                    messages,
                };
                Call::Propose(self.request(Operation::Commands(commands)))
            }
            _ if self.access == Access::Stale => Call::StaleQuery(self.request(messages)),
            _ => Call::Query(self.request(messages)),
        };
        Some((numbers, call))
    }

    /// Returns the request that closes the session, and its node.
    pub(super) fn close(&self) -> Option<(&str, Call)> {
        let Session::Open(session) = self.session else {
            return None;
        };
        Some((
            self.target.node(),
            self.routed(Call::Propose(self.request(Operation::Close(session)))),
        ))
    }

    /// Takes the result of a request.
    pub(super) fn receive(&mut self, request: u64, result: Result<Bytes, CallError>, now: Instant) {
        let current = self.current.remove(&request);
        let is_current = current.is_some();
        let Some(open) = current.or_else(|| self.repeated.remove(&request)) else {
            return;
        };
        self.has_found |= !matches!(result, Err(CallError::NotSent));
        let step = match result {
            Ok(bytes) | Err(CallError::Refused(bytes)) => self.respond(&open, &bytes, now),
            Err(CallError::Unknown) => Step::Bypass,
            Err(CallError::NotSent) => {
                self.refused(&open, None);
                Step::Bypass
            }
            Err(CallError::NotLeader(leader)) => self.refused(&open, leader),
            Err(CallError::DiskFull) => {
                let step = self.refused(&open, Some(self.target.node().to_owned()));
                // Commands fail early, since queries wait for them. But a pipelined request gets
                // one more round trip to be refused too, or its outcome would be unknown.
                if is_current && self.current.is_empty() {
                    self.window
                        .fail_all(RouteError::Unavailable, "the disk of the leader is full");
                }
                step
            }
        };
        match step {
            Step::Repeat if is_current => self.rewind(),
            Step::Move(leader) if is_current => {
                self.target.failed(leader, now);
                self.rewind();
            }
            Step::Bypass if is_current => {
                self.target.not_reached(self.access != Access::Stale, now);
                self.rewind();
            }
            _ => {}
        }
    }

    /// Notes that a request has applied nothing.
    fn refused(&mut self, open: &OpenRequest, leader: Option<String>) -> Step {
        self.window.doubt(open.numbers.clone(), -1);
        Step::Move(leader)
    }

    fn answered(&mut self, open: &OpenRequest, now: Instant) {
        self.answered_at = now;
        if open.relay.is_none() {
            self.target.reached(&open.node);
        }
        self.target
            .answered(now.saturating_duration_since(open.sent));
    }

    fn respond(&mut self, open: &OpenRequest, bytes: &[u8], now: Instant) -> Step {
        match decode(bytes) {
            Ok(Response::Opened(id)) => {
                if self.session == Session::None {
                    self.session = Session::Open(id);
                    self.answered(open, now);
                }
                Step::Continue
            }
            Ok(Response::Outcomes(outcomes)) => {
                self.answered(open, now);
                let end = self.window.answer(open.numbers.start, outcomes);
                self.applied = self.applied.max(end);
                if end < open.numbers.end {
                    Step::Repeat
                } else {
                    Step::Continue
                }
            }
            Ok(Response::Gap) => self.refused(open, Some(self.target.node().to_owned())),
            Ok(Response::Expired) => {
                self.refused(open, None);
                self.session = Session::Expired;
                Step::Continue
            }
            Ok(Response::Invalid(reason)) => {
                let step = self.refused(open, None);
                self.window
                    .fail_all(RouteError::MessageEncoding, &plain(&reason));
                step
            }
            Ok(Response::Halted | Response::Closed) | Err(_) => Step::Move(None),
        }
    }
}

/// The consequence of a result for the requests that follow.
enum Step {
    Continue,
    /// Send the unanswered messages again.
    Repeat,
    /// Send them to this node, or search for one.
    Move(Option<String>),
    /// Search for another node, as this one was not reached.
    Bypass,
}
