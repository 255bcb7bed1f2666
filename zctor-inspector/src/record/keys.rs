//! Chooses the keyed actors that get a row, and counts the others.
//!
//! A system may have a million idle keys. So each frame only glances at a bounded number of keys, in
//! turn, and reads those that have work. Such a key is read again in each frame until it has been
//! idle for a while, which gives the checks its history.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::time::{Duration, Instant};

use zctor::observe::Observe;
use zctor::observe::{ActorSnapshot, ActorState, Snapshot, SystemMetrics};
use zctor::{ActorId, CircuitState, System};

use super::lists::top;
use crate::keys::Pass;
use crate::model::actor::{Actor, State, find};
use crate::model::encode::seconds;
use crate::model::frame::Frame;

/// The most keys that a frame glances at, and the most keys with work that it reads besides its rows.
const GLANCES: usize = 50_000;
const READS: usize = 2_000;
/// The most rows of keys with work, and of keys that other rows wait for.
const ROWS: usize = 500;
/// The frames for which a key keeps its row without work.
const LINGER: u64 = 5;
/// The most keys that have a row because clients asked for them, and the time that they keep it.
const PINS: usize = 200;
const PIN_TIME: Duration = Duration::from_secs(30);
/// The busiest edges of the graph, whose keys get a row so that they have a name.
const EDGES: usize = 50;

/// The active keys without a row, for each protocol that has had keys.
pub(super) type UnlistedKeys = BTreeMap<&'static str, Sums>;

/// Sums over actors of one protocol.
#[derive(Clone, Copy, Default)]
pub(super) struct Sums {
    pub(super) actors: u64,
    pub(super) mail: u64,
    pub(super) unbounded_mail: u64,
}

#[derive(Default)]
pub(super) struct KeyReader {
    pass: Option<Pass>,
    /// The sums of the current pass and of the last whole one. `actors` includes keys with a row.
    counting: UnlistedKeys,
    counted: UnlistedKeys,
    /// The keys that have a row because of their work, with the last frame in which they had any.
    working: BTreeMap<u64, u64>,
    pinned: BTreeMap<u64, Instant>,
}

impl KeyReader {
    /// Gives a key a row in the next frames.
    pub(super) fn pin(&mut self, id: u64) {
        self.pinned.insert(id, Instant::now());
        if self.pinned.len() > PINS
            && let Some((&oldest, _)) = self.pinned.iter().min_by_key(|(_, at)| **at)
        {
            self.pinned.remove(&oldest);
        }
    }

    /// Returns a snapshot with the keys that get a row, and removes the rows of the other keys, so
    /// that those do not seem to have ended. `last` is the frame of `rows`.
    pub(super) fn snapshot(
        &mut self,
        system: &System,
        rows: &mut Vec<Actor>,
        last: &Frame,
    ) -> Snapshot {
        let (found, is_whole) = self.glance(system);
        let needed = self.needed(rows, last);
        let mut wanted = needed.clone();
        wanted.extend(found.iter().chain(self.working.keys()));
        let ids = Vec::from_iter(wanted.iter().copied().map(ActorId::from_number));
        let mut snapshot = system.snapshot_with_keys(&ids);

        self.choose(&snapshot, rows, &found, last.n + 1);
        let mut left_out = BTreeSet::new();
        snapshot.actors.retain(|actor| {
            let id = actor.label.id().get();
            if !wanted.contains(&id) || needed.contains(&id) || self.working.contains_key(&id) {
                return true;
            }
            left_out.insert(id);
            if found.contains(&id) {
                let sums = self.counting.entry(actor.label.protocol()).or_default();
                sums.mail += actor.stats.queued();
                sums.unbounded_mail += actor.capacity.map_or(actor.stats.queued(), |_| 0);
            }
            false
        });
        rows.retain(|row| {
            let is_kept = wanted.contains(&row.id) || row.state == State::Ended;
            !row.is_keyed || (is_kept && !left_out.contains(&row.id))
        });
        if is_whole {
            for (protocol, sums) in &mut self.counted {
                *sums = self.counting.remove(protocol).unwrap_or_default();
            }
        }
        snapshot
    }

    /// Continues the pass. Returns the keys with work, and true if the pass is over.
    fn glance(&mut self, system: &System) -> (BTreeSet<u64>, bool) {
        let mut pass = self.pass.take().unwrap_or_else(|| Pass::begin(system));
        let (mut found, mut glances, mut has_more) = (BTreeSet::new(), 0, true);
        while has_more && glances < GLANCES && found.len() < READS {
            has_more = pass.step(system, |key| {
                glances += 1;
                self.counting.entry(key.protocol()).or_default().actors += 1;
                if !key.is_idle() {
                    found.insert(key.id().get());
                }
            });
        }
        for protocol in self.counting.keys() {
            self.counted.entry(protocol).or_default();
        }
        self.pass = has_more.then_some(pass);
        (found, !has_more)
    }

    /// Returns the actors that need a row even if they are idle. Not all of them are keyed.
    fn needed(&mut self, rows: &[Actor], last: &Frame) -> BTreeSet<u64> {
        self.pinned.retain(|_, at| at.elapsed() < PIN_TIME);
        // A key that has deferred a reply is idle, but may be the cause of a problem.
        let waits = rows.iter().flat_map(|row| &row.waits_for);
        let awaited = waits.filter(|wait| self.counted.contains_key(wait.protocol));
        let mut needed = BTreeSet::from_iter(awaited.map(|wait| wait.actor.id).take(ROWS));
        let edges = last.graph.actor_edges.iter().take(EDGES);
        needed.extend(edges.flat_map(|edge| edge.from.into_iter().chain([edge.to])));
        needed.extend(self.pinned.keys());
        needed
    }

    /// Keeps the keys that are most likely in trouble: first those that the checks have named, then
    /// those whose work has stood still for longest, then those with the most mail.
    fn choose(&mut self, snapshot: &Snapshot, rows: &[Actor], found: &BTreeSet<u64>, n: u64) {
        let mut working = take(&mut self.working);
        working.extend(found.iter().map(|id| (*id, n)));
        let now = seconds(snapshot.uptime);
        let ranked = working.iter().filter_map(|(&id, &worked_in)| {
            let actor = snapshot.get(ActorId::from_number(id))?;
            let worked_in = if has_work(actor) { n } else { worked_in };
            let row = find(rows, id);
            let in_hand = actor.metrics.as_ref().and_then(|it| it.in_hand.as_ref());
            let stalled = row.filter(|row| row.track.taken == actor.stats.handled());
            let since = (in_hand.map_or(now, |in_hand| seconds(in_hand.since)))
                .min(stalled.map_or(now, |row| row.track.progress_at));
            let trouble = row.and_then(|row| row.trouble);
            let still = (now - since) as u64;
            let rank = (worked_in, trouble, still, actor.stats.queued(), Reverse(id));
            (n - worked_in <= LINGER).then_some((id, worked_in, rank))
        });
        let chosen = top(ranked, ROWS, |(.., rank)| *rank).into_iter();
        self.working = chosen.map(|(id, worked_in, _)| (id, worked_in)).collect();
    }

    /// Returns the keys without a row. With metrics off their number is that of the last whole pass.
    pub(super) fn unlisted(&self, rows: &[Actor], metrics: Option<&SystemMetrics>) -> UnlistedKeys {
        let mut unlisted = self.counted.clone();
        for protocol in metrics.iter().flat_map(|metrics| &metrics.protocols) {
            if let Some(sums) = unlisted.get_mut(protocol.name) {
                sums.actors = protocol.actors;
            }
        }
        // The metrics also count the actors of the protocol that are not keyed.
        let is_counted = |row: &&Actor| row.is_keyed || metrics.is_some();
        for row in rows.iter().filter(is_counted) {
            if let Some(sums) = unlisted.get_mut(row.protocol) {
                sums.actors = sums
                    .actors
                    .saturating_sub((row.state != State::Ended).into());
            }
        }
        unlisted
    }
}

/// The opposite of `ActiveKey::is_idle`.
fn has_work(actor: &ActorSnapshot) -> bool {
    actor.stats.queued() > 0
        || actor.state != ActorState::Running
        || !actor.waits_for.is_empty()
        || actor
            .metrics
            .as_ref()
            .is_some_and(|it| it.in_hand.is_some())
        || actor
            .breakers
            .iter()
            .any(|(_, state)| *state == CircuitState::Open)
}
