//! Finds out whether the order of a shutdown waits only for hung actors, and then lets the others go ahead.
//!
//! A slow server or a backlog is no hang, and must not cost any actor its flush to an older one.

use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use crate::exit::Place;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::shutdown::turns;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// One run of a handler or hook. The number counts the messages that the actor has begun.
type Work = (u64, Place);

/// The work of each busy actor, by number, with the first look that has found it. All callers of a shutdown share them.
#[derive(Default)]
pub(super) struct Hangs(Mutex<OrderedMap<u64, (Work, Duration)>>);

impl Hangs {
    /// Lets the trees stop after a third of the time, and all others after two thirds. `now` is the time of this look.
    pub(super) fn look(&self, system: &SystemInner, now: Duration) {
        let schedule = system.shutdown.schedule();
        let (mut hung, mut progresses, mut has_trees) = (Vec::new(), false, false);
        for actor in system.registry.of_users() {
            has_trees |= actor.is_root_of_tree();
            // The actors of a tree have their own timeouts.
            if actor.is_supervisor() || actor.parent().is_some() {
                continue;
            }
            let since = self.note(&*actor, now);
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

    /// Returns the first look that has found the actor's present work.
    fn note(&self, actor: &dyn AnyActor, now: Duration) -> Option<Duration> {
        let work = (actor.handled.load(Relaxed), actor.place_of_own_work()?);
        let mut all = lock(&self.0);
        let earlier = all.remove(&actor.id.get()).filter(|it| it.0 == work);
        let seen = earlier.unwrap_or((work, now));
        all.insert(actor.id.get(), seen);
        Some(seen.1)
    }
}
