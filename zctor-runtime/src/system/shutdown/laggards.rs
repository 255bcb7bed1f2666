//! Finds the hung children that would keep their healthy siblings from `on_stop`, and kills them.
//!
//! A supervisor stops its children one after another, and one hung actor also hangs its callers. So their timeouts can
//! add up to more than the shutdown has. After the kills, the supervisors continue in their own order.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use crate::exit::Place;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;

/// The children that were in a handler or hook at one moment.
pub(super) struct BusyChildren(Vec<(Arc<dyn AnyActor>, Progress)>);

/// The number of messages that an actor has begun, and its place.
type Progress = (u64, Place);

impl BusyChildren {
    pub(super) fn of(system: &SystemInner) -> BusyChildren {
        let actors = system.registry.of_users().into_iter();
        let with_progress = |actor: Arc<dyn AnyActor>| progress(&*actor).map(|it| (actor, it));
        BusyChildren(actors.filter_map(with_progress).collect())
    }

    /// Kills the children that are still in the same handler or hook, if another child waits for its turn.
    pub(super) fn kill_hung(mut self, system: &SystemInner) {
        self.0.retain(|(it, seen)| progress(&**it) == Some(*seen));
        let waiting = system
            .registry
            .of_users()
            .iter()
            .filter(|it| waits(it))
            .count();
        if waiting > self.0.iter().filter(|(it, _)| waits(it)).count() {
            for (child, _) in self.0 {
                system.shutdown.add_overdue(&*child, None);
                child.kill_all();
            }
        }
    }
}

/// Returns true for a child that its supervisor has not yet told to stop.
fn waits(actor: &Arc<dyn AnyActor>) -> bool {
    actor.supervisor().is_some() && !actor.is_final()
}

/// Returns None for an actor that is no child, or that cannot be hung now.
fn progress(actor: &dyn AnyActor) -> Option<Progress> {
    // A `Task` runs until it is told to stop, and a supervisor or a pool only waits for its children.
    let may_rest =
        actor.place() == Place::Task && !actor.is_final() || actor.supervised().is_some();
    let may_hang = !may_rest && actor.is_busy() && !actor.is_killed() && actor.parent().is_some();
    may_hang.then(|| (actor.handled.load(Relaxed), actor.place()))
}
