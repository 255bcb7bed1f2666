//! Kills the slow or hung children that would keep the rest of their tree from `on_stop`.
//!
//! A supervisor stops its children one after another, and one slow actor also slows its callers. So their timeouts can
//! add up to more than the shutdown has. After the kills, the supervisors continue in their own order.

use std::iter::successors;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::exit::Place;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

type Actor = Arc<dyn AnyActor>;

/// All callers of a shutdown share one.
#[derive(Default)]
pub(super) struct Laggards {
    /// The children that may be delaying others, by number.
    sightings: Mutex<OrderedMap<u64, Sighting>>,
    has_killed: AtomicBool,
}

#[derive(Clone, Copy)]
struct Sighting {
    stage: Stage,
    /// The time that the shutdown had left when the child was first seen at this stage.
    left: Duration,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Stopping,
    /// It waits for its turn, in a handler or hook. The number counts the messages that it has begun.
    Busy(u64, Place),
}

/// Returns the last part of the timeout, which is kept for the children that wait.
fn reserve(limit: Duration) -> Duration {
    Duration::from_secs(1).min(limit / 10)
}

/// Returns the times of the looks around the start of the reserve.
pub(super) fn looks(limit: Duration) -> impl Iterator<Item = Duration> {
    (1..=20).map(move |it| limit - reserve(limit) / 10 * it)
}

impl Laggards {
    /// Kills the children that are due, if a child of the same tree waits for its turn and is not due.
    pub(super) fn look(&self, system: &SystemInner) {
        let limit = system.shutdown_limit;
        // The caller may have been polled late.
        let left = limit.saturating_sub(system.shutdown.schedule().elapsed());
        if left.is_zero() {
            return;
        }
        let (mut due, mut trees_that_wait) = (Vec::new(), OrderedMap::new());
        for actor in system.registry.of_users() {
            if self
                .note(&*actor, left)
                .is_some_and(|it| it.is_due(left, reserve(limit)))
            {
                due.push(actor);
            } else if waits_for_on_stop(&*actor) {
                trees_that_wait.insert(root(&actor), ());
            }
        }
        due.retain(|it| trees_that_wait.get(&root(it)).is_some());
        for child in due.into_iter().filter(|it| !it.has_ended()) {
            self.has_killed.fetch_or(child.is_final(), SeqCst);
            system.shutdown.add_overdue(&child, None);
            // As for a brutal child, so that no restart takes the next message and hangs again.
            child.stop_as_child(false);
            child.kill_as_child();
        }
    }

    /// Returns true if it has killed a child that was stopping, so that the next child of that tree has its turn.
    pub(super) fn has_killed(&self) -> bool {
        self.has_killed.load(SeqCst)
    }

    fn note(&self, actor: &dyn AnyActor, left: Duration) -> Option<Sighting> {
        let stage = stage(actor);
        let mut all = lock(&self.sightings);
        let earlier = all.remove(&actor.id.get());
        let earlier = earlier.filter(|it| Some(it.stage) == stage);
        let seen = earlier.unwrap_or(Sighting {
            stage: stage?,
            left,
        });
        all.insert(actor.id.get(), seen);
        Some(seen)
    }
}

impl Sighting {
    /// A child that is stopping leaves the reserve, or half of what it has found. A child that waits for its turn is due
    /// only after a long hang, because it has had no time to stop yet.
    fn is_due(self, left: Duration, reserve: Duration) -> bool {
        let is_suspect = self.stage == Stage::Stopping || self.left > reserve * 3;
        is_suspect && left <= reserve.min(self.left / 2)
    }
}

/// Returns None for an actor that cannot delay others now.
fn stage(actor: &dyn AnyActor) -> Option<Stage> {
    if actor.is_supervisor() || actor.is_killed() || actor.has_ended() || actor.parent().is_none() {
        return None;
    } else if actor.is_final() {
        return Some(Stage::Stopping);
    }
    // A `Task` runs until it is told to stop, and a pool only waits for its workers.
    let may_hang = actor.is_busy() && actor.place() != Place::Task && actor.supervised().is_none();
    may_hang.then(|| Stage::Busy(actor.handled.load(Relaxed), actor.place()))
}

/// Returns true for a running child that its supervisor will tell to stop gracefully.
fn waits_for_on_stop(actor: &dyn AnyActor) -> bool {
    let is_running = !actor.is_final() && !actor.is_settled() && !actor.is_killed();
    is_running
        && actor.supervisor().is_some_and(|it| it.is_supervisor())
        && !actor.is_stopped_by_kill()
}

fn root(actor: &Actor) -> u64 {
    let top = successors(actor.parent(), |it| it.parent()).last();
    top.map_or(actor.id, |it| it.id).get()
}
