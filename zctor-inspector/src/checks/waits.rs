//! The wait-for graph of a frame. Actors are indexes into its rows.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::facts::Facts;
use crate::model::actor::{Actor, Awaited, State, position};
use crate::model::health::Link;

/// The most actors of a chain.
pub(super) const CHAIN: usize = 12;

#[derive(Default)]
pub(super) struct Waits {
    /// The end of the path of each actor that waits. For a path into a circle, its first member.
    causes: HashMap<usize, usize>,
    waiters: HashMap<usize, Vec<usize>>,
    /// Each circle in the order of its waits, from the member with the lowest id.
    pub(super) circles: Vec<Vec<usize>>,
}

impl Waits {
    /// Follows each wait once. Of several awaited actors, a path takes the one that has made no
    /// progress for longest. It ends at an actor that waits only now and then.
    pub(super) fn new(facts: &Facts<'_>) -> Waits {
        let actors = facts.actors;
        let mut waits = Waits::default();
        let mut next = BTreeMap::new();
        let progress = |index: &usize| actors[*index].track.progress_at;
        for (index, actor) in actors.iter().enumerate() {
            let awaited = actor.waits_for.iter().filter_map(|wait| {
                let target = position(actors, wait.actor.id)?;
                // A child of an idle supervisor waits for its own backoff.
                let is_idle = actors[target].in_hand.is_none()
                    && actors[target].waits_for.is_empty()
                    && actors[target].state == State::Running;
                (wait.kind != Awaited::Supervisor || !is_idle).then_some(target)
            });
            for target in awaited.clone() {
                waits.waiters.entry(target).or_default().push(index);
            }
            if facts.mostly_waits(actor)
                && let Some(target) = awaited.min_by(|a, b| progress(a).total_cmp(&progress(b)))
            {
                next.insert(index, target);
            }
        }
        while let Some((start, mut at)) = next.pop_first() {
            let mut path = vec![start];
            while let Some(target) = next.remove(&at) {
                path.push(at);
                at = target;
            }
            if let Some(entry) = path.iter().position(|index| *index == at) {
                let mut circle = path[entry..].to_vec();
                let lowest = (0..circle.len()).min_by_key(|place| circle[*place]);
                circle.rotate_left(lowest.unwrap_or(0));
                at = circle[0];
                waits.circles.push(circle);
            }
            let cause = waits.cause(at);
            waits
                .causes
                .extend(path.into_iter().map(|index| (index, cause)));
        }
        waits
    }

    /// Returns the actor at the end of the waits: the given one if it does not wait.
    pub(super) fn cause(&self, index: usize) -> usize {
        self.causes.get(&index).copied().unwrap_or(index)
    }

    pub(super) fn direct_waiters(&self, index: usize) -> &[usize] {
        self.waiters.get(&index).map_or(&[], Vec::as_slice)
    }

    /// Returns all actors that wait for one of `causes`, the nearest first, and a longest path to a
    /// cause.
    pub(super) fn behind(&self, causes: &[usize]) -> (Vec<usize>, Vec<usize>) {
        // Breadth first. Each entry has the place of the entry that it waits for.
        let mut found: Vec<_> = causes.iter().map(|cause| (*cause, None)).collect();
        let mut seen: HashSet<_> = causes.iter().copied().collect();
        let mut place = 0;
        while let Some(&(index, _)) = found.get(place) {
            let new = self
                .direct_waiters(index)
                .iter()
                .filter(|waiter| seen.insert(**waiter));
            found.extend(new.map(|waiter| (*waiter, Some(place))));
            place += 1;
        }
        let places = std::iter::successors(found.len().checked_sub(1), |place| found[*place].1);
        let path = places.map(|place| found[place].0).collect();
        (
            found[causes.len()..]
                .iter()
                .map(|(index, _)| *index)
                .collect(),
            path,
        )
    }
}

/// Describes the end of a path.
pub(super) fn chain(actors: &[Actor], path: &[usize]) -> Vec<Link> {
    if path.len() < 2 {
        return Vec::new();
    }
    let link = |place: usize| {
        let actor = &actors[path[place]];
        let next = path.get(place + 1).map(|index| actors[*index].id);
        let wait = actor
            .waits_for
            .iter()
            .find(|wait| next.is_none_or(|id| wait.actor.id == id));
        let in_hand = actor.in_hand.as_ref().map(|in_hand| in_hand.message);
        Link {
            actor: actor.reference(),
            waits: wait.map(|wait| wait.kind),
            message: wait.map(|wait| wait.message).or(in_hand),
        }
    };
    (path.len().saturating_sub(CHAIN)..path.len())
        .map(link)
        .collect()
}
