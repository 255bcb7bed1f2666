//! Actors that belong to a service, such as the endpoint of a replica.

use zctor_runtime::internals::{Cell, Plain, boxed, start};
use zctor_runtime::{Handle, HandledBy, Protocol, System};

/// Spawns an actor that runs with the tasks of [services](crate::Services::for_services). A shutdown does
/// not stop it with the users' actors, so stop it when your [`ShutdownHook`](super::ShutdownHook)
/// is due. Otherwise it is killed after the last phase.
pub fn spawn_service<P, S>(system: &System, state: S) -> Handle<P>
where
    P: Protocol + HandledBy<S>,
    S: Send + 'static,
{
    let cell = Cell::<P>::new(system.inner().clone(), None, P::MAILBOX);
    cell.set_service();
    if let Some(simulator) = &cell.system.simulator {
        simulator.on_service(cell.id);
    }
    start(cell, |cell| boxed(cell, Plain(state)))
}
