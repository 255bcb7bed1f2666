//! The state machine of a node: its lanes, and the one lane that holds each name.
//!
//! A name passes to another lane only after the holder has reported its end. If another instance
//! asks for a name, the holder is probed: an answer refuses the newcomer, and an end admits it.

mod namesakes;
mod notice;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use zctor::extend::guard::plain;

use super::departures::Departures;
use super::end::{End, Refusal, Violation};
use super::event::{Action, Command, Event, LaneId};
use super::frame::{Contact, Hello};
use super::joining::Joining;
use super::limits::{MAX_PEERS, MAX_UNFINISHED, SHUTDOWN_PING, is_address, is_name};
use super::node::{Incarnations, Node};
use super::problems::{Problem, Problems};
use super::release::Outdated;
use super::seeds::Seeds;
use super::targets::Targets;
use crate::link::LinkError;

/// The membership as one node sees it. After each input the caller calls [`tick`](Self::tick), and
/// takes all [actions](Self::next_action).
pub(crate) struct Membership {
    local: Hello,
    lanes: BTreeMap<LaneId, LaneRecord>,
    holders: BTreeMap<String, LaneId>,
    /// The lanes that can be evicted: accepted ones before their admission, and closing ones.
    unfinished: BTreeSet<LaneId>,
    last_lane: LaneId,
    last_probe: u64,
    seeds: Seeds,
    targets: Targets,
    incarnations: Incarnations,
    departures: Departures,
    outdated: Outdated,
    joining: Option<Joining>,
    leaving: bool,
    /// The lanes whose peers have not confirmed the notice of the shutdown. None before a shutdown.
    unaware: Option<BTreeSet<LaneId>>,
    next_gossip: Duration,
    gossip_turn: usize,
    problems: Problems,
    namesake: namesakes::Namesake,
    actions: VecDeque<Action>,
}

struct LaneRecord {
    /// The address that was dialed, or the one from which the lane was accepted.
    address: String,
    origin: Origin,
    peer: Option<(Node, Contact)>,
    /// True if the peer is not the node that was dialed.
    is_stranger: bool,
    /// True if one of the two nodes leaves.
    is_closing: bool,
    /// True if the peer has announced its shutdown.
    shuts_down: bool,
    phase: Phase,
}

#[derive(PartialEq, Eq)]
enum Origin {
    Accepted,
    /// A dial of an address of this seed, at which any node may answer.
    Seed(String),
    /// A dial of a known node.
    Target,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Handshake,
    /// The name is held by another instance, which has to answer this probe.
    Waiting {
        holder: LaneId,
        probe: u64,
    },
    Up {
        since: Duration,
    },
    Ended,
}

impl Membership {
    pub(crate) fn new(local: Hello, seeds: &[String], join_deadline: Duration) -> Self {
        Self {
            lanes: BTreeMap::new(),
            holders: BTreeMap::new(),
            unfinished: BTreeSet::new(),
            last_lane: 0,
            last_probe: 0,
            seeds: Seeds::new(&local, seeds),
            targets: Targets::new(&local),
            incarnations: Incarnations::default(),
            departures: Departures::default(),
            outdated: Outdated::default(),
            joining: Some(Joining::new(join_deadline)),
            leaving: false,
            unaware: None,
            next_gossip: local.timing.0,
            gossip_turn: 0,
            problems: Problems::default(),
            namesake: Default::default(),
            actions: VecDeque::new(),
            local,
        }
    }

    /// Makes the join look for another node at this node's address.
    pub(crate) fn look_for_namesake(&mut self) {
        self.seeds.dial_own();
    }

    /// Makes each [dial](Action::Dial) of a known node carry its name instead of its address.
    pub(crate) fn dial_by_name(&mut self) {
        self.targets.dials_by_name = true;
    }

    /// Marks a seed as a name, whose addresses the driver [looks up](Action::LookUp).
    pub(crate) fn look_up(&mut self, seed: &str) {
        self.seeds.look_up(seed);
    }

    pub(crate) fn looked_up(&mut self, now: Duration, seed: &str, found: Result<Vec<String>, End>) {
        let is_linked = |name: &str| self.holders.contains_key(name);
        let problem = self.seeds.looked_up(now, seed, found, &is_linked);
        self.seed_problem(now, problem);
    }

    /// Dials a node that the program has found.
    pub(crate) fn connect(&mut self, now: Duration, name: &str, address: &str) {
        if is_name(name) && is_address(address) && name != self.local.node.name() {
            self.targets.list(now, name, address, None);
        }
    }

    pub(crate) fn next_action(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// Returns true if the node has left, and all its lanes are gone.
    pub(crate) fn has_left(&self) -> bool {
        self.leaving && self.lanes.is_empty()
    }

    /// Returns the time of the next [`tick`](Self::tick).
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let is_linked = |name: &str| self.holders.contains_key(name);
        let seed = self.seeds.next(&is_linked).map(|step| step.due);
        let target = self.targets.next(&is_linked).map(|(due, _)| due);
        let dial = seed
            .into_iter()
            .chain(target)
            .min()
            .filter(|_| !self.is_departing());
        let join = self.joining.as_ref().and_then(Joining::deadline);
        let gossip = (self.holders.len() > 1).then_some(self.next_gossip);
        [dial, join, gossip].into_iter().flatten().min()
    }

    pub(crate) fn tick(&mut self, now: Duration) {
        if let Some(joining) = &mut self.joining
            && let Some(result) =
                joining.decide(now, &self.local, &self.seeds.outcomes(), &self.targets)
        {
            self.joining = None;
            if result.is_err() {
                self.leave();
            }
            self.actions.push_back(Action::Joined(result));
        }
        while !self.is_departing() && (self.dial_target(now) || self.try_seed(now)) {}
        if self.holders.len() > 1 && now >= self.next_gossip {
            // One peer after another hears the list again, in case that it has given up on a node.
            self.next_gossip = now + self.local.timing.0;
            self.gossip_turn = (self.gossip_turn + 1) % self.holders.len();
            if let Some(&lane) = self.holders.values().nth(self.gossip_turn) {
                self.introduce(lane);
            }
        }
    }

    /// Registers a lane that a peer has opened. None if the lane is to be dropped.
    pub(crate) fn accepted(&mut self, address: &str) -> Option<LaneId> {
        (!self.is_departing()).then(|| {
            let lane = self.add_lane(address, Origin::Accepted);
            self.add_unfinished(lane);
            lane
        })
    }

    pub(crate) fn event(&mut self, now: Duration, lane: LaneId, event: Event) {
        let Some(record) = self.lanes.get_mut(&lane) else {
            return;
        };
        match event {
            Event::Greeted(hello) => {
                let contact = hello.contact();
                if let Origin::Seed(seed) = &record.origin {
                    self.seeds.answered(seed, &record.address, &contact);
                }
                record.is_stranger = record.origin == Origin::Target
                    && !self.targets.expects(now, &record.address, &hello);
                let node = contact.name.clone();
                let is_outdated = self.outdated.greeted(&node, contact.instance);
                record.peer = Some((hello.node, contact));
                if record.is_stranger {
                    self.command(lane, Command::Refuse(Refusal::WrongNode));
                } else if is_outdated {
                    // After an admission the peer would report a join and a loss for each attempt. Now its handshake
                    // fails instead, so it backs off, limits its reports, and has the reason in the error of its join.
                    self.command(lane, Command::Abort(Violation::Outdated { node }));
                }
            }
            Event::Candidate => self.decide(lane),
            Event::Up { .. } => {
                record.phase = Phase::Up { since: now };
                match &record.origin {
                    Origin::Accepted => {}
                    Origin::Seed(seed) => {
                        let is_linked = |name: &str| self.holders.contains_key(name);
                        (self.seeds).dialed(now, (seed, &record.address), None, &is_linked);
                    }
                    Origin::Target => self.targets.succeeded(&record.address),
                }
                if let Some((_, contact)) = &record.peer {
                    self.seeds.connected(contact);
                    self.targets.connected(contact);
                    self.departures.joined(now, &contact.name);
                }
                self.announce_on(lane);
                self.introduce(lane);
                // A session ignores probes during its handshake.
                self.decide_again(lane);
            }
            Event::Peers(contacts) => {
                if let (Some(joining), Some((_, peer))) = (&mut self.joining, &record.peer) {
                    joining.welcomed_by.insert(peer.name.clone());
                }
                for contact in contacts
                    .iter()
                    .filter(|it| it.name != self.local.node.name())
                {
                    self.targets.learn(now, contact);
                }
                self.compare_names(now, &contacts);
            }
            Event::Alive(SHUTDOWN_PING) => self.stop_announcing_on(lane),
            Event::Alive(probe) => {
                for newcomer in self.take_waiting(lane, probe) {
                    self.command(newcomer, Command::Refuse(Refusal::NameTaken));
                }
            }
            Event::Closing => record.is_closing = true,
            Event::ShutsDown => record.shuts_down = true,
            Event::Ended(end) => self.ended(now, lane, &end),
        }
    }

    /// Forgets a lane that was dropped.
    pub(crate) fn closed(&mut self, now: Duration, lane: LaneId) {
        self.ended(now, lane, &End::Dropped);
        self.lanes.remove(&lane);
        self.unfinished.remove(&lane);
    }

    pub(crate) fn leave(&mut self) {
        if !std::mem::replace(&mut self.leaving, true) {
            self.joining = None;
            let leave = |lane: &LaneId| Action::Command(*lane, Command::Leave);
            self.actions.extend(self.lanes.keys().map(leave));
        }
    }

    /// Takes an error that the endpoint has returned in place of a lane.
    pub(crate) fn accept_failed(&mut self, now: Duration, error: &LinkError) {
        self.problem(now, Problem::of_accept(error));
    }

    /// Reports a problem, within the rate limit.
    fn problem(&mut self, now: Duration, problem: Option<Problem>) {
        if let Some(problem) =
            problem.filter(|it| !self.is_departing() && self.problems.admit(now, it))
        {
            let text = format!("node `{}` {}", self.local.node, problem.text);
            self.actions.push_back(Action::Problem(text));
        }
    }

    /// During the join, the failure of a seed is part of its result.
    fn seed_problem(&mut self, now: Duration, problem: Option<Problem>) {
        self.problem(now, problem.filter(|_| self.joining.is_none()));
    }

    fn command(&mut self, lane: LaneId, command: Command) {
        self.actions.push_back(Action::Command(lane, command));
    }

    /// Dials a known node. Returns false if none is due.
    fn dial_target(&mut self, now: Duration) -> bool {
        let next = self.targets.next(&|name| self.holders.contains_key(name));
        let Some((_, address)) = next.filter(|(due, _)| *due <= now) else {
            return false;
        };
        let address = address.to_owned();
        self.targets.begin(now, &address);
        let lane = self.add_lane(&address, Origin::Target);
        self.actions.push_back(Action::Dial(lane, address));
        true
    }

    /// Dials a seed, or looks it up. Returns false if none is due.
    fn try_seed(&mut self, now: Duration) -> bool {
        let next = self.seeds.next(&|name| self.holders.contains_key(name));
        let Some(step) = next.filter(|step| step.due <= now) else {
            return false;
        };
        let (seed, address) = (step.seed.to_owned(), step.address.map(str::to_owned));
        self.seeds.begin(now, &seed, address.as_deref());
        let action = match address {
            Some(address) => Action::Dial(self.add_lane(&address, Origin::Seed(seed)), address),
            None => Action::LookUp(seed),
        };
        self.actions.push_back(action);
        true
    }

    fn add_lane(&mut self, address: &str, origin: Origin) -> LaneId {
        self.last_lane += 1;
        let address = plain(address);
        let record = LaneRecord {
            address,
            origin,
            peer: None,
            is_stranger: false,
            is_closing: false,
            shuts_down: false,
            phase: Phase::Handshake,
        };
        self.lanes.insert(self.last_lane, record);
        self.last_lane
    }

    /// Evicts the oldest lane at the limit, so that idle connections cannot keep a node out.
    fn add_unfinished(&mut self, lane: LaneId) {
        self.unfinished.insert(lane);
        if self.unfinished.len() > MAX_UNFINISHED
            && let Some(oldest) = self.unfinished.pop_first()
        {
            self.command(oldest, Command::Evict);
        }
    }

    /// Admits a candidate, refuses it, or lets it wait for the holder of its name.
    fn decide(&mut self, lane: LaneId) {
        let record = &self.lanes[&lane];
        let Some((node, Contact { name, .. })) = &record.peer else {
            return;
        };
        let holder = self.holders.get(name).copied();
        let holding = holder.and_then(|holder| self.lanes[&holder].peer.as_ref());
        let command = if self.is_departing() {
            Command::Refuse(Refusal::Leaving)
        } else if record.is_stranger {
            Command::Refuse(Refusal::WrongNode)
        } else if holding.is_some_and(|(holding, _)| holding == node) {
            Command::Refuse(Refusal::Duplicate)
        } else if let Some(holder) = holder {
            self.last_probe += 1;
            let probe = self.last_probe;
            let wait = |record: &mut LaneRecord| record.phase = Phase::Waiting { holder, probe };
            self.lanes.entry(lane).and_modify(wait);
            return self.command(holder, Command::Probe(probe));
        } else if self.holders.len() >= MAX_PEERS {
            Command::Refuse(Refusal::Full)
        } else {
            self.holders.insert(name.clone(), lane);
            self.unfinished.remove(&lane);
            Command::Admit(self.incarnations.next(node))
        };
        self.command(lane, command);
    }

    fn decide_again(&mut self, holder: LaneId) {
        for newcomer in self.take_waiting(holder, u64::MAX) {
            self.decide(newcomer);
        }
    }

    /// Ends the wait of the lanes that have probed `lane`, up to the probe `last`.
    fn take_waiting(&mut self, lane: LaneId, last: u64) -> Vec<LaneId> {
        let mut waiting = Vec::new();
        for (id, record) in &mut self.lanes {
            if let Phase::Waiting { holder, probe } = record.phase
                && holder == lane
                && probe <= last
            {
                record.phase = Phase::Handshake;
                waiting.push(*id);
            }
        }
        waiting
    }

    /// Sends the list of the other peers that stay on an established lane.
    fn introduce(&mut self, lane: LaneId) {
        if self.is_up(lane) {
            self.command(lane, Command::Introduce(self.contacts_for(lane)));
        }
    }

    fn contacts_for(&self, lane: LaneId) -> Vec<Contact> {
        let stays = |id: &LaneId| self.is_up(*id) && !self.lanes[id].is_closing;
        let others = self.holders.values().filter(|id| **id != lane && stays(id));
        others
            .filter_map(|id| Some(self.lanes[id].peer.as_ref()?.1.clone()))
            .collect()
    }

    fn ended(&mut self, now: Duration, lane: LaneId, end: &End) {
        let Some(record) = self.lanes.get_mut(&lane) else {
            return;
        };
        let phase = std::mem::replace(&mut record.phase, Phase::Ended);
        self.holders.retain(|_, holder| *holder != lane);
        match (phase, &record.peer) {
            (Phase::Ended, _) => return,
            (Phase::Up { since }, Some((node, contact))) => {
                let session = (now.saturating_sub(since), end);
                let (manner, reason) = record.departure(end);
                self.departures.departed(now, &contact.name, manner, reason);
                self.incarnations.record_departure(node);
                self.seeds.disconnected(now, &contact.name, session);
                self.targets.disconnected(now, contact, session);
            }
            _ => self.handshake_failed(now, lane, end),
        }
        if *end == End::RefusedThere(Refusal::NameTaken) {
            self.refused_for_name(now);
        }
        self.stop_announcing_on(lane);
        if *end != End::Evicted && !self.leaving {
            self.add_unfinished(lane);
        }
        self.decide_again(lane);
    }

    fn handshake_failed(&mut self, now: Duration, lane: LaneId, end: &End) {
        let record = &self.lanes[&lane];
        let (address, peer) = (&record.address, record.peer.as_ref().map(|it| &it.1));
        if let End::Violation(Violation::Outdated { node }) = end {
            self.outdated.add(now, node, peer.map(|it| it.instance));
        }
        let stranger = peer.filter(|_| record.is_stranger && *end != End::Itself);
        let stranger = stranger.map(|peer| End::Stranger(peer.name.clone()));
        let end = stranger.as_ref().unwrap_or(end);
        if let Some(joining) = &mut self.joining {
            let seed_has_name = matches!(record.origin, Origin::Seed(_)) && *end == End::SameName;
            if seed_has_name || *end == End::RefusedThere(Refusal::NameTaken) {
                joining.name_refused_by = Some(peer.map_or(address, |it| &it.address).clone());
            }
        }
        let is_linked = |name: &str| self.holders.contains_key(name);
        match &record.origin {
            Origin::Accepted => self.problem(now, Problem::of_caller(address, peer, end)),
            Origin::Seed(seed) => {
                let problem = (self.seeds).dialed(now, (seed, address), Some(end), &is_linked);
                self.seed_problem(now, problem);
            }
            Origin::Target => {
                let problem = self
                    .targets
                    .failed(now, address, end, &is_linked, &self.departures);
                self.problem(now, problem);
            }
        }
    }
}
