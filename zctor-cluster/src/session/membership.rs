//! The state machine of a node: its lanes, and the one lane that holds each name.
//!
//! A name passes to another lane only after the holder has reported its end. If another instance
//! asks for a name, the holder is probed: an answer refuses the newcomer, and an end admits it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::end::{End, Refusal};
use super::event::{Action, Command, Event, LaneId};
use super::frame::{Contact, Hello};
use super::joining::{Joining, has_failed};
use super::limits::{MAX_PEERS, MAX_UNFINISHED};
use super::node::{Incarnations, Node};
use super::problems::Problems;
use super::targets::Targets;
use crate::guard::plain;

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
    targets: Targets,
    incarnations: Incarnations,
    joining: Option<Joining>,
    leaving: bool,
    next_gossip: Duration,
    gossip_turn: usize,
    problems: Problems,
    actions: VecDeque<Action>,
}

struct LaneRecord {
    /// The address that was dialed, or the one from which the lane was accepted.
    address: String,
    dialed: bool,
    peer: Option<(Node, Contact)>,
    phase: Phase,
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
            targets: Targets::new(&local, seeds),
            incarnations: Incarnations::default(),
            joining: Some(Joining::new(join_deadline)),
            leaving: false,
            next_gossip: local.timing.0,
            gossip_turn: 0,
            problems: Problems::default(),
            actions: VecDeque::new(),
            local,
        }
    }

    /// Makes the join look for another node at this node's address.
    pub(crate) fn look_for_namesake(&mut self) {
        self.targets.dial_own(&self.local.address);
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
        let dial = self.next_dial().map(|(due, _)| due);
        let join = self.joining.as_ref().map(|joining| joining.deadline);
        let gossip = (self.holders.len() > 1).then_some(self.next_gossip);
        [dial, join, gossip].into_iter().flatten().min()
    }

    pub(crate) fn tick(&mut self, now: Duration) {
        if let Some(joining) = &mut self.joining
            && let Some(result) = joining.decide(now, &self.local, &self.targets)
        {
            self.joining = None;
            if result.is_err() {
                self.leave();
            }
            self.actions.push_back(Action::Joined(result));
        }
        while let Some((_, address)) = self.next_dial().filter(|(due, _)| *due <= now) {
            let address = address.clone();
            self.targets.set_dialing(&address, true);
            let lane = self.add_lane(&address, true);
            self.actions.push_back(Action::Dial(lane, address));
        }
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
        (!self.leaving).then(|| {
            let lane = self.add_lane(address, false);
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
                if record.dialed {
                    self.targets.answered(&record.address, hello.node.name());
                }
                record.peer = Some((hello.node.clone(), hello.contact()));
            }
            Event::Candidate => self.decide(lane),
            Event::Up { .. } => {
                record.phase = Phase::Up { since: now };
                if record.dialed {
                    self.targets.set_dialing(&record.address, false);
                }
                if let Some((_, contact)) = &record.peer {
                    self.targets.connected(contact);
                }
                self.introduce(lane);
                // A session ignores probes during its handshake.
                self.decide_again(lane);
            }
            Event::Peers(contacts) => {
                if let (Some(joining), Some((_, peer))) = (&mut self.joining, &record.peer) {
                    joining.welcomed_by.insert(peer.name.clone());
                }
                contacts.iter().for_each(|contact| self.learn(now, contact));
            }
            Event::Alive(probe) => {
                for newcomer in self.take_waiting(lane, probe) {
                    self.command(newcomer, Command::Refuse(Refusal::NameTaken));
                }
            }
            Event::Closing => {}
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

    /// Reports a problem, within the rate limit.
    pub(crate) fn problem(&mut self, now: Duration, text: &str) {
        if self.problems.admit(now, text) {
            let text = format!("node `{}` {text}", self.local.node);
            self.actions.push_back(Action::Problem(text));
        }
    }

    fn command(&mut self, lane: LaneId, command: Command) {
        self.actions.push_back(Action::Command(lane, command));
    }

    fn next_dial(&self) -> Option<(Duration, &String)> {
        (!self.leaving).then(|| self.targets.next(|name| self.holders.contains_key(name)))?
    }

    fn add_lane(&mut self, address: &str, dialed: bool) -> LaneId {
        self.last_lane += 1;
        let address = plain(address);
        let record = LaneRecord {
            address,
            dialed,
            peer: None,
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
        let target = self.targets.get(&record.address);
        let expected = target.is_some_and(|it| it.is_seed || it.name.as_ref() == Some(name));
        let holder = self.holders.get(name).copied();
        let holding = holder.and_then(|holder| self.lanes[&holder].peer.as_ref());
        let command = if self.leaving {
            Command::Refuse(Refusal::Leaving)
        } else if record.dialed && !expected {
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

    /// Sends the list of all other peers on an established lane.
    fn introduce(&mut self, lane: LaneId) {
        let is_up = |id: &LaneId| matches!(self.lanes[id].phase, Phase::Up { .. });
        if is_up(&lane) {
            let others = self.holders.values().filter(|id| **id != lane && is_up(id));
            let contacts = others.filter_map(|id| Some(self.lanes[id].peer.as_ref()?.1.clone()));
            self.command(lane, Command::Introduce(contacts.collect()));
        }
    }

    fn learn(&mut self, now: Duration, contact: &Contact) {
        let Contact { name, address } = contact;
        if name != self.local.node.name()
            && let Some(target) = self.targets.learn(now, contact)
            && let Some(end) = &target.failure
            && has_failed(target)
            && !target.was_connected
            && !target.is_seed
            && !self.holders.contains_key(name)
        {
            let text = format!("cannot reach node `{name}` at {address}, as others do: {end}");
            self.problem(now, &text);
        }
    }

    fn ended(&mut self, now: Duration, lane: LaneId, end: &End) {
        let Some(record) = self.lanes.get_mut(&lane) else {
            return;
        };
        match (
            std::mem::replace(&mut record.phase, Phase::Ended),
            &record.peer,
        ) {
            (Phase::Ended, _) => return,
            (Phase::Up { since }, Some((node, contact))) => {
                self.incarnations.record_departure(node);
                self.targets
                    .disconnected(now, contact, now.saturating_sub(since), end);
            }
            _ => self.handshake_failed(now, lane, end),
        }
        self.holders.retain(|_, holder| *holder != lane);
        if *end != End::Evicted && !self.leaving {
            self.add_unfinished(lane);
        }
        self.decide_again(lane);
    }

    fn handshake_failed(&mut self, now: Duration, lane: LaneId, end: &End) {
        let LaneRecord {
            address,
            dialed,
            peer,
            ..
        } = &self.lanes[&lane];
        if *dialed {
            self.targets.failed(now, address, end);
        }
        let seed = self.targets.get(address).filter(|it| *dialed && it.is_seed);
        let address = peer
            .as_ref()
            .map_or(address, |(_, contact)| &contact.address);
        if let Some(joining) = &mut self.joining {
            let seed_has_name = seed.is_some() && *end == End::SameName;
            if seed_has_name || *end == End::RefusedThere(Refusal::NameTaken) {
                joining.name_refused_by = Some(address.clone());
            }
            return;
        }
        let is_dead_seed = peer.is_none() && seed.is_some_and(|seed| !seed.was_connected);
        let text = match peer {
            _ if *end == End::Evicted => format!("has dropped a connection: {end}"),
            _ if self.leaving || !(end.is_lasting() || is_dead_seed) => return,
            Some((node, _)) => format!("has no link with node `{node}` at {address}: {end}"),
            None if seed.is_some() => format!("has no link with seed {address}: {end}"),
            None => format!("has no link with {address}: {end}"),
        };
        self.problem(now, &text);
    }
}
