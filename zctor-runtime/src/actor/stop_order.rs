//! The order in which an actor that exits stops its children.

use std::sync::Arc;

use crate::children::queue::QueueState;
use crate::children::stop::Next;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// Returns the children to stop: first the spawned ones, then the supervised ones. Supervised
/// children keep their queued messages if the actor `goes_on` after a restart. Otherwise those
/// that wait for a restart end immediately.
pub(super) fn stop_order(
    actor: &Arc<dyn AnyActor>,
    goes_on: bool,
) -> Box<dyn Iterator<Item = Next> + Send> {
    let mut supervised = Vec::new();
    if let Some(table) = actor.child_table() {
        // The engine of a supervisor that was killed or has crashed.
        let engine = lock(&table.engine).take();
        drop(engine);
        // Before the children stop, because one of them may wait for the answer to a command.
        match goes_on {
            true => table.pause(),
            false => table.close(QueueState::Closed),
        }
        if !goes_on {
            table.wake_paused();
        }
        supervised = table.stop_order(goes_on);
    }
    Box::new(spawned(Arc::clone(actor)).chain(supervised))
}

/// Returns the children of `spawn_child`, the last one first. Consecutive children with
/// `stops_concurrently` stop together.
fn spawned(parent: Arc<dyn AnyActor>) -> impl Iterator<Item = Next> {
    let (since, mut follows_concurrent) = (parent.system.events.since_start(), false);
    std::iter::from_fn(move || {
        let entry = lock(&parent.links().children).take_last()?;
        parent.share_stop_limit(entry.child.core(), since);
        // The list keeps exited children for a while, and they must not split a concurrent stop.
        if follows_concurrent && (entry.concurrent || entry.child.has_ended()) {
            return Some(Next::Together(entry));
        }
        follows_concurrent = entry.concurrent;
        Some(Next::Afterwards(entry))
    })
}
