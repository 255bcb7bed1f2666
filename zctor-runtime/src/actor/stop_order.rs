//! The order in which an actor that exits stops its children.

use std::sync::Arc;

use crate::children::stop::Next;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// Returns the children to stop: first the spawned ones, then the supervised ones. Supervised
/// children keep their queued messages if the actor `goes_on` after a restart.
pub(super) fn stop_order(
    actor: &Arc<dyn AnyActor>,
    goes_on: bool,
) -> Box<dyn Iterator<Item = Next> + Send> {
    let core = actor.core();
    let mut supervised = None;
    if let Some(table) = core.child_table() {
        // The engine of a supervisor that was killed or has crashed.
        let engine = lock(&table.engine).take();
        drop(engine);
        if goes_on {
            table.pause();
        }
        supervised = Some(Arc::clone(table).stop_order(goes_on));
    }
    let parent = Arc::clone(actor);
    let spawned = std::iter::from_fn(move || lock(&parent.links().children).take_last());
    let order = spawned
        .map(Next::Afterwards)
        .chain(supervised.into_iter().flatten());
    Box::new(order)
}
