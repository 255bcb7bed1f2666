//! The graph of protocols and pools.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::{Duration, Instant};

use zctor::System;
use zctor::observe::Observe;
use zctor::observe::{FlowCounts, Flows};
use zctor::spawning::ActorLabel;

use super::keys::UnlistedKeys;
use super::lists::{rank, top};
use crate::model::actor::{Actor, Role, State, find};
use crate::model::encode::{rate, rounded};
use crate::model::frame::{Edge, Graph, Group, Protocol};
use crate::model::track::WINDOW;

const EDGES: usize = 2000;

/// Messages by sender, receiver and variant.
type Counts<K> = Vec<((Option<K>, K, &'static str), u64)>;

/// The messages between two frames.
struct Period {
    seconds: f64,
    sampled: bool,
    left_out: u64,
    groups: Counts<Rc<str>>,
    actors: Counts<u64>,
}

/// Counts senders while a client asks for them.
pub(super) struct Senders {
    flows: Flows,
    pub(super) asked_at: Instant,
    taken_at: Instant,
    periods: VecDeque<Period>,
}

impl Senders {
    /// Returns `None` without the feature `tracing`.
    pub(super) fn start(system: &System) -> Option<Senders> {
        let now = Instant::now();
        Some(Senders {
            flows: system.flows()?,
            asked_at: now,
            taken_at: now,
            periods: VecDeque::new(),
        })
    }

    /// Takes the new counts, and adds the edges of the window to the graph.
    pub(super) fn draw(&mut self, graph: &mut Graph, actors: &[Actor]) {
        let length = std::mem::replace(&mut self.taken_at, Instant::now()).elapsed();
        if self.periods.len() == WINDOW {
            self.periods.pop_front();
        }
        self.periods
            .push_back(period(&self.flows.take(), length, actors));
        let periods = || self.periods.iter();
        let window = periods().map(|period| period.seconds).sum();
        graph.counted = true;
        graph.sampled = periods().any(|period| period.sampled);
        graph.left_out = periods().map(|period| period.left_out).sum();
        graph.edges = edges(periods().map(|period| &period.groups), window);
        graph.actor_edges = edges(periods().map(|period| &period.actors), window);

        // Actors that live between two frames have edges, but no row.
        for key in graph
            .edges
            .iter()
            .flat_map(|edge| edge.from.iter().chain([&edge.to]))
        {
            if let Err(place) = graph.groups.binary_search_by(|group| group.key.cmp(key)) {
                graph.groups.insert(place, empty_group(key));
            }
        }
    }
}

/// Returns the groups, ordered by key.
pub(super) fn groups(
    actors: &[Actor],
    unlisted: &UnlistedKeys,
    protocols: &[Protocol],
) -> Vec<Group> {
    let mut groups = BTreeMap::new();
    for actor in actors {
        let group = groups
            .entry(actor.group_key())
            .or_insert_with_key(|key| empty_group(key));
        if actor.role == Role::Pool {
            (group.kind, group.name) = ("pool", Rc::clone(&actor.name));
        } else if actor.state != State::Ended {
            group.actors += 1;
            group.mail += actor.mail;
            group.rate = rounded(group.rate + actor.rate);
        }
    }
    // Most keys have no row, so their group has the figures of their protocol.
    for protocol in protocols.iter().filter(|it| unlisted.contains_key(it.name)) {
        let group = groups
            .entry(protocol.name)
            .or_insert_with_key(|key| empty_group(key));
        (group.actors, group.mail, group.rate) = (protocol.actors, protocol.mail, protocol.rate);
    }
    groups.into_values().collect()
}

fn empty_group(key: &str) -> Group {
    Group {
        key: key.into(),
        kind: "protocol",
        name: key.into(),
        actors: 0,
        mail: 0,
        rate: 0.0,
    }
}

fn period(counts: &FlowCounts, length: Duration, actors: &[Actor]) -> Period {
    let id = |label: &ActorLabel| label.id().get();
    let group =
        |label: &ActorLabel| find(actors, id(label)).map_or(label.protocol(), Actor::group_key);
    let mut groups = BTreeMap::<_, u64>::new();
    for flow in &counts.flows {
        let key = (flow.from.as_ref().map(group), group(&flow.to), flow.message);
        *groups.entry(key).or_default() += flow.count;
    }
    Period {
        seconds: length.as_secs_f64(),
        sampled: counts.sampled,
        left_out: counts.left_out,
        groups: groups
            .into_iter()
            .map(|((from, to, message), count)| ((from.map(Rc::from), to.into(), message), count))
            .collect(),
        actors: top(&counts.flows, EDGES, |flow| flow.count)
            .into_iter()
            .map(|flow| {
                (
                    (flow.from.as_ref().map(id), id(&flow.to), flow.message),
                    flow.count,
                )
            })
            .collect(),
    }
}

fn edges<'a, K: Clone + Ord + 'a>(
    periods: impl Iterator<Item = &'a Counts<K>>,
    window: f64,
) -> Vec<Edge<K>> {
    let mut sums = BTreeMap::<_, u64>::new();
    for (key, count) in periods.flatten() {
        *sums.entry(key.clone()).or_default() += count;
    }
    let edges = sums.into_iter().map(|((from, to, message), count)| Edge {
        from,
        to,
        message,
        rate: rate(count, window),
    });
    top(edges, EDGES, |edge| rank(edge.rate))
}
