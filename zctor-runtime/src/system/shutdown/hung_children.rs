//! The last moments of a shutdown, in which it stops the children that still wait for a sibling.
//!
//! A supervisor stops its children one after another, and one hung actor also hangs its callers. So their timeouts can
//! add up to more than the shutdown has, and healthy children would be killed without their `on_stop`.

use std::collections::BinaryHeap;
use std::iter::successors;
use std::sync::Arc;
use std::task::Context;
use std::time::Duration;

use crate::id::ActorId;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::shutdown::schedule::ready_before;

/// Returns the time since the start of the shutdown at which the last call begins.
pub(super) fn begins_after(limit: Duration) -> Duration {
    limit - Duration::from_secs(1).min(limit / 10)
}

/// Stops the waiting children in their supervisors' order. Each has an equal share of the remaining time, and what
/// those before it have left over. After that it is not killed, but the next child no longer waits for it.
pub(super) async fn stop_waiting_children(system: &SystemInner) {
    let actors = system.registry.of_users().into_iter();
    let mut paths = BinaryHeap::from_iter(actors.filter(is_waiting).map(path_from_root));
    let mut until = begins_after(system.shutdown_limit);
    let share = (system.shutdown_limit - until).div_f64(paths.len().max(1) as f64);
    while let Some(path) = paths.pop() {
        // A supervisor that has not been told to stop would restart the child.
        let actors = Vec::from_iter(path.iter().filter_map(|id| system.registry.find(*id)));
        actors.iter().for_each(|it| it.stop_as_child(false));
        until = until.saturating_add(share);
        if let Some(child) = actors.last().filter(|it| !it.is_supervisor()) {
            let (mut ticket, moment) = (None, system.shutdown.schedule().after(until));
            let ended = |cx: &Context<'_>| child.stage.poll_ended(&mut ticket, cx).map(drop);
            ready_before(ended, moment).await;
        }
    }
}

fn is_waiting(actor: &Arc<dyn AnyActor>) -> bool {
    !actor.is_final() && actor.supervisor().is_some_and(|it| it.is_supervisor())
}

/// A later child has a greater ID, so the greatest path stops first.
fn path_from_root(child: Arc<dyn AnyActor>) -> Vec<ActorId> {
    let mut path = Vec::from_iter(successors(Some(child), |it| it.supervisor()).map(|it| it.id));
    path.reverse();
    path
}
