//! Several nodes on a model of a network, which checks the invariants of sessions as it runs.
//!
//! A state machine runs only after an input or at its deadline, so a wrong deadline shows.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use crate::link::{LinkError, LinkErrorKind};
use crate::session::fuzz::hello;
use crate::session::limits::PART;
use crate::session::{Action, End, Event, Hello, JoinError, LaneId, Membership, Node, Session};

const STEP: Duration = Duration::from_millis(10);
/// The frames that fit into one direction of a lane.
const CAPACITY: usize = 8;

pub struct Network {
    pub seed: u64,
    pub random: fastrand::Rng,
    pub now: Duration,
    pub hosts: Vec<Host>,
    /// The ends of all lanes. The peer of `n` is `n ^ 1`.
    pub sockets: Vec<Socket>,
    /// The pairs of hosts, from and to, between which frames are held back.
    pub blocked: BTreeSet<(usize, usize)>,
    /// The addresses that refuse new connections.
    pub refusing: BTreeSet<String>,
    /// The addresses of dead nodes whose keys the links have dropped.
    pub unknown: BTreeSet<String>,
    /// The addresses at which new connections get no answer.
    pub silent: BTreeSet<String>,
    /// The payloads that were handled after their sender had declared the receiver dead.
    pub stale: usize,
}

/// One start of a process.
pub struct Host {
    pub hello: Hello,
    pub membership: Membership,
    pub alive: bool,
    pub frozen_until: Duration,
    pub joined: Option<Result<(), JoinError>>,
    pub peers: BTreeMap<String, Node>,
    pub left: Vec<End>,
    pub problems: Vec<String>,
    pub dials: usize,
    seen: BTreeSet<Node>,
    lanes: BTreeMap<LaneId, (Session, usize)>,
    backlog: Vec<usize>,
    deadline: Option<Duration>,
}

#[derive(Default)]
pub struct Socket {
    pub host: usize,
    /// Frames and their times of arrival. `None` is the end of the lane.
    pub inbound: VecDeque<(Duration, Option<Vec<u8>>)>,
    pub queued: u32,
    pub received: u32,
    sent: u32,
    peer: Option<Node>,
    closing: bool,
    closed: bool,
    declared_dead: bool,
}

fn payload(socket: usize, number: u32) -> Vec<u8> {
    let text = format!("{socket} {number};").into_bytes();
    text.repeat(if number % 16 == 3 {
        PART / text.len() + 9
    } else {
        1
    })
}

impl Network {
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            random: fastrand::Rng::with_seed(seed),
            now: Duration::ZERO,
            hosts: Vec::new(),
            sockets: Vec::new(),
            blocked: BTreeSet::new(),
            refusing: BTreeSet::new(),
            unknown: BTreeSet::new(),
            silent: BTreeSet::new(),
            stale: 0,
        }
    }

    /// Starts a node, and returns the index of its host.
    pub fn start(&mut self, name: &str, address: &str, seeds: &[&str]) -> usize {
        self.start_with(name, address, seeds, |_| {})
    }

    pub fn start_with(
        &mut self,
        name: &str,
        address: &str,
        seeds: &[&str],
        change: impl FnOnce(&mut Hello),
    ) -> usize {
        let mut hello = hello(name, self.random.u64(..));
        hello.address = address.to_owned();
        change(&mut hello);
        let seeds: Vec<_> = seeds.iter().map(|seed| seed.to_string()).collect();
        let deadline = self.now + Duration::from_secs(10);
        self.hosts.push(Host {
            membership: Membership::new(hello.clone(), &seeds, deadline),
            hello,
            alive: true,
            frozen_until: self.now,
            joined: None,
            peers: BTreeMap::new(),
            left: Vec::new(),
            problems: Vec::new(),
            dials: 0,
            seen: BTreeSet::new(),
            lanes: BTreeMap::new(),
            backlog: Vec::new(),
            deadline: Some(self.now),
        });
        self.hosts.len() - 1
    }

    /// Ends a process and closes its sockets. A loss of power only clears `alive`.
    pub fn kill(&mut self, host: usize) {
        self.hosts[host].alive = false;
        self.reset(host);
    }

    /// Closes the sockets of a host. Its peers notice first.
    pub fn reset(&mut self, host: usize) {
        for socket in 0..self.sockets.len() {
            if self.sockets[socket].host == host {
                self.transmit(socket, None);
            }
        }
    }

    /// Queues payloads on all open sessions.
    pub fn talk(&mut self, most: u32) {
        for socket in self
            .sockets
            .iter_mut()
            .filter(|it| it.peer.is_some() && !it.closing)
        {
            socket.queued += self.random.u32(..=most);
        }
    }

    pub fn run(&mut self, time: Duration) {
        let until = self.now + time;
        while self.now < until {
            self.now += STEP;
            for host in 0..self.hosts.len() {
                if self.hosts[host].alive && self.now >= self.hosts[host].frozen_until {
                    self.step(host);
                }
            }
        }
    }

    /// Checks that all living nodes know one another, and no others, over one lane each.
    #[track_caller]
    pub fn assert_full_mesh(&self) {
        let alive = || self.hosts.iter().filter(|host| host.alive);
        let all: BTreeSet<_> = alive().map(|host| host.hello.node.instance()).collect();
        for host in alive() {
            let known = host.peers.values().chain([&host.hello.node]);
            assert_eq!(known.map(Node::instance).collect::<BTreeSet<_>>(), all);
            assert_eq!(host.joined, Some(Ok(())));
            let answered = |(_, socket): &&(_, usize)| self.sockets[socket ^ 1].host != usize::MAX;
            assert_eq!(
                host.lanes.values().filter(answered).count(),
                host.peers.len()
            );
        }
    }

    fn step(&mut self, at: usize) {
        let now = self.now;
        let host = &mut self.hosts[at];
        for socket in std::mem::take(&mut host.backlog) {
            if let Some(lane) = host.membership.accepted("somewhere") {
                host.lanes
                    .insert(lane, (Session::new(now, &host.hello, None), socket));
            }
        }
        if host.deadline.is_some_and(|deadline| now >= deadline) {
            host.membership.tick(now);
            host.deadline = host.membership.deadline();
        }
        while let Some(action) = self.hosts[at].membership.next_action() {
            self.act(at, action);
        }
        let mut lanes = std::mem::take(&mut self.hosts[at].lanes);
        lanes.retain(|lane, (session, socket)| self.run_lane(*lane, session, *socket));
        self.hosts[at].lanes = lanes;
        if self.hosts[at].membership.has_left() {
            self.kill(at);
        }
    }

    fn act(&mut self, at: usize, action: Action) {
        let host = &mut self.hosts[at];
        match action {
            Action::Command(lane, command) => {
                if let Some((session, _)) = host.lanes.get_mut(&lane) {
                    session.command(self.now, command);
                }
            }
            Action::LookUp(seed) => unreachable!("{seed} is no name"),
            Action::Problem(text) => host.problems.push(text),
            Action::Joined(result) => assert_eq!(host.joined.replace(result), None),
            Action::Dial(lane, address) => {
                host.dials += 1;
                let socket = self.sockets.len();
                let session = Session::new(self.now, &host.hello, None);
                let listens = |host: &Host| host.alive && host.hello.address == address;
                let listener = self.hosts.iter().position(listens);
                if self.silent.contains(&address) {
                    self.sockets.extend([at, usize::MAX].map(|host| Socket {
                        host,
                        ..Socket::default()
                    }));
                    self.hosts[at].lanes.insert(lane, (session, socket));
                } else if let Some(to) = listener.filter(|_| !self.refusing.contains(&address)) {
                    self.sockets.extend([at, to].map(|host| Socket {
                        host,
                        ..Socket::default()
                    }));
                    self.hosts[at].lanes.insert(lane, (session, socket));
                    self.hosts[to].backlog.push(socket ^ 1);
                } else {
                    let mut error = LinkError::new(LinkErrorKind::Unreachable, "refused");
                    error.is_peer_unknown = self.unknown.contains(&address);
                    let end = End::Link(error);
                    let host = &mut self.hosts[at];
                    host.membership.event(self.now, lane, Event::Ended(end));
                    host.membership.closed(self.now, lane);
                    host.deadline = Some(self.now);
                }
            }
        }
    }

    /// Returns false when the session is finished.
    fn run_lane(&mut self, lane: LaneId, session: &mut Session, socket: usize) -> bool {
        let (now, at) = (self.now, self.sockets[socket].host);
        self.report(lane, session, socket);
        while !self.blocked.contains(&(self.sockets[socket ^ 1].host, at))
            && self.sockets[socket]
                .inbound
                .front()
                .is_some_and(|it| it.0 <= now)
            && let Some((_, frame)) = self.sockets[socket].inbound.pop_front()
        {
            match frame.as_deref().map(|frame| session.receive(now, frame)) {
                None => session.link_ended(now, LinkError::new(LinkErrorKind::Closed, "closed")),
                Some(Some(bytes)) => self.deliver(socket, &bytes),
                Some(None) => {}
            }
            self.report(lane, session, socket);
        }
        if session.deadline().is_some_and(|deadline| now >= deadline) {
            session.tick(now);
        }
        self.write(session, socket);
        self.report(lane, session, socket);
        let Some(deadline) = session.deadline() else {
            self.hosts[at].membership.closed(now, lane);
            return false;
        };
        assert!(deadline > now, "the driver would spin");
        true
    }

    fn deliver(&mut self, socket: usize, bytes: &[u8]) {
        self.stale += usize::from(self.sockets[socket ^ 1].declared_dead);
        let own = &mut self.sockets[socket];
        assert!(own.peer.is_some(), "a payload outside of a session");
        assert!(
            bytes == payload(socket ^ 1, own.received),
            "a payload out of order"
        );
        own.received += 1;
    }

    fn write(&mut self, session: &mut Session, socket: usize) {
        while self.sockets[socket ^ 1].inbound.len() < CAPACITY {
            if session.wants_payload() {
                let own = &mut self.sockets[socket];
                let next = (own.sent < own.queued).then(|| payload(socket, own.sent));
                own.sent += u32::from(next.is_some());
                session.offer(self.now, next);
            }
            let Some(frame) = session.next_frame() else {
                break;
            };
            self.transmit(socket, Some(frame.to_vec()));
            session.frame_sent(self.now);
        }
        if !session.needs_lane() || session.is_closing() && session.next_frame().is_none() {
            self.transmit(socket, None);
        }
    }

    fn transmit(&mut self, from: usize, frame: Option<Vec<u8>>) {
        if !self.sockets[from].closed {
            self.sockets[from].closed = frame.is_none();
            let arrival = self.now + STEP * self.random.u32(..4);
            self.sockets[from ^ 1].inbound.push_back((arrival, frame));
        }
    }

    fn report(&mut self, lane: LaneId, session: &mut Session, socket: usize) {
        let socket = &mut self.sockets[socket];
        let host = &mut self.hosts[socket.host];
        while let Some(event) = session.next_event() {
            match &event {
                Event::Up { peer, .. } => {
                    assert!(host.seen.insert(peer.clone()), "{peer:?} has joined before");
                    assert_eq!(host.peers.insert(peer.to_string(), peer.clone()), None);
                    socket.peer = Some(peer.clone());
                }
                Event::Closing => socket.closing = true,
                Event::Ended(end) => {
                    if let Some(peer) = socket.peer.take() {
                        assert_eq!(host.peers.remove(peer.name()), Some(peer));
                        host.left.push(end.clone());
                        socket.declared_dead = matches!(end, End::Silent(_) | End::Paused(_));
                    }
                }
                _ => {}
            }
            host.membership.event(self.now, lane, event);
            host.deadline = Some(self.now);
        }
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("seed {} at {:?}", self.seed, self.now);
        }
    }
}
