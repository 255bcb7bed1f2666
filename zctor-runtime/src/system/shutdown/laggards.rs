//! Kills the slow or hung children that would keep the rest of their tree from `on_stop`.
//!
//! A supervisor stops its children one after another, and one slow actor also slows its callers. So their timeouts can
//! add up to more than the shutdown has. After the kills, the supervisors continue in their own order.

use std::iter::successors;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use crate::exit::Place;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::shutdown::sightings::Stage;
use crate::util::ordered_map::OrderedMap;

type Actor = Arc<dyn AnyActor>;

/// Returns the last part of the timeout, which is kept for the children that wait.
fn reserve(limit: Duration) -> Duration {
    Duration::from_secs(1).min(limit / 10)
}

/// Returns the times of the looks around the start of the reserve. They are twice as dense in its second half, where a
/// child that is seen late costs most.
pub(super) fn looks(limit: Duration) -> impl Iterator<Item = Duration> {
    let twentieths = (1..=10).chain((12..=40).step_by(2));
    twentieths.map(move |it| limit - reserve(limit) / 20 * it)
}

/// Kills the children that are due, if a child of the same tree waits for its turn and is not due.
pub(super) fn look(system: &SystemInner, actors: &[Actor]) {
    let (limit, shutdown) = (system.shutdown_limit, &system.shutdown);
    // The caller may have been polled late.
    let now = shutdown.schedule().elapsed();
    if now >= limit {
        return;
    }
    let (mut due, mut trees_that_wait) = (Vec::new(), OrderedMap::new());
    for actor in actors.iter().filter(|it| it.parent().is_some()) {
        let stage = stage(&**actor);
        let seen = stage.zip(shutdown.sightings.note(&**actor, stage, now));
        if seen
            .is_some_and(|(stage, since)| is_due(stage, limit - since, limit - now, reserve(limit)))
        {
            due.push(actor);
        } else if waits_for_on_stop(&**actor) {
            trees_that_wait.insert(root(actor), ());
        }
    }
    due.retain(|it| trees_that_wait.get(&root(it)).is_some());
    for child in due.into_iter().filter(|it| !it.has_ended()) {
        shutdown.has_killed_child.fetch_or(child.is_final(), SeqCst);
        shutdown.add_overdue(child, None);
        // As for a brutal child, so that no restart takes the next message and hangs again.
        child.stop_as_child(false);
        child.kill_as_child();
    }
}

/// A child that is stopping leaves the reserve, or half of `found`, the time that was left when it was first seen. A child
/// that waits for its turn is due only after a long hang, because it has had no time to stop yet.
fn is_due(stage: Stage, found: Duration, left: Duration, reserve: Duration) -> bool {
    let is_suspect = stage == Stage::Stopping || found > reserve * 3;
    is_suspect && left <= reserve.min(found / 2)
}

/// Returns None for an actor that cannot delay others now.
fn stage(actor: &dyn AnyActor) -> Option<Stage> {
    if actor.is_supervisor() || actor.is_killed() || actor.has_ended() {
        return None;
    } else if actor.is_final() {
        return Some(Stage::Stopping);
    }
    // A `Task` runs until it is told to stop, and a pool only waits for its workers.
    let may_hang = actor.is_busy() && actor.place() != Place::Task && actor.supervised().is_none();
    may_hang.then(|| Stage::busy(actor))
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
