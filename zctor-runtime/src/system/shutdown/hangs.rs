//! Finds out whether the order of a shutdown waits only for hung actors, and then lets the others go ahead.
//!
//! A slow server or a backlog is no hang, and must not cost any actor its flush to an older one.

use std::sync::Arc;
use std::time::Duration;

use crate::exit::Place;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::shutdown::sightings::Stage;
use crate::system::shutdown::turns;

/// Lets the trees stop after a third of the time, and all others after two thirds. `now` is the time of this look.
pub(super) fn look(system: &SystemInner, actors: &[Arc<dyn AnyActor>], now: Duration) {
    let schedule = system.shutdown.schedule();
    let (mut hung, mut progresses, mut has_trees) = (Vec::new(), false, false);
    for actor in actors {
        has_trees |= actor.is_root_of_tree();
        // The actors of a tree have their own timeouts.
        if actor.is_supervisor() || actor.parent().is_some() {
            continue;
        }
        let stage = actor.place_of_own_work().map(|_| Stage::busy(&**actor));
        let since = system.shutdown.sightings.note(&**actor, stage, now);
        if actor.is_stopping_by_turn() && actor.is_busy() {
            match since.is_some_and(|it| now.saturating_sub(it) >= schedule.twelfths(3)) {
                true => hung.push(actor.place()),
                false => progresses = true,
            }
        }
    }
    if hung.is_empty() || progresses {
        return;
    }
    let is_late = now >= schedule.twelfths(8);
    if is_late && !has_trees {
        turns::close(system);
    } else if is_late || !hung.contains(&Place::Stop) {
        // Until then, a long `on_stop` may still flush to the store of a tree.
        turns::free_trees(system);
    }
}
