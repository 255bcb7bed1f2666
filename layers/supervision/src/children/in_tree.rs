//! [`InTree`]: the link and the table of an actor, which the runtime holds as a `Parent` and as `Children`.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};

use zctor_runtime::internals::{AnyActor, Core, NotRegistered, SUSPENDED, Waiter};

use crate::children::parent_link::{ParentLink, StartPhase};
use crate::children::spec::Supervision;
use crate::children::table::ChildTable;

/// The `Children` of a supervisor: see `supervision/children.rs`.
pub(crate) struct Supervised(pub(crate) Arc<ChildTable>);

/// The place of an actor in a tree.
pub trait InTree {
    /// Returns the link to its supervisor.
    fn parent_link(&self) -> Option<&ParentLink>;

    /// Returns the table of a supervisor or a pool.
    fn child_table(&self) -> Option<&Arc<ChildTable>>;
}

impl InTree for Core {
    #[inline]
    fn parent_link(&self) -> Option<&ParentLink> {
        (self.supervised_by()? as &dyn Any).downcast_ref()
    }

    #[inline]
    fn child_table(&self) -> Option<&Arc<ChildTable>> {
        let Supervised(table) = (self.supervised()? as &dyn Any).downcast_ref()?;
        Some(table)
    }
}

/// Registers the actor before it begins, so that it can begin while its system shuts down.
pub(crate) fn register_early(actor: &Arc<dyn AnyActor>) -> Result<(), NotRegistered> {
    actor.register()?;
    if let Some(link) = actor.parent_link() {
        link.is_registered.store(true, Release);
    }
    Ok(())
}

/// Registers the actor, if it is not registered yet, and makes it ready for its first
/// incarnation. Other signals that came before still hold: a child that was stopped handles its
/// mail and stops.
pub(crate) fn prepare(actor: &Arc<dyn AnyActor>) -> Result<(), NotRegistered> {
    if !actor
        .parent_link()
        .is_some_and(|link| link.is_registered.load(Acquire))
    {
        actor.register()?;
    }
    // If the supervisor was restarted before it had started this child, the child is still marked as stopping
    // for that restart, which would end its first incarnation.
    actor.flags.fetch_and(!SUSPENDED, AcqRel);
    Ok(())
}

/// Returns the capacity of the mailbox, or for a pool that of the mailboxes of its workers.
pub(crate) fn capacity_of(actor: &dyn AnyActor) -> Option<usize> {
    let supervision = actor.child_table().map(|table| table.supervision());
    match supervision.filter(Supervision::is_of_a_pool) {
        Some(supervision) => supervision.capacity,
        None => actor.room().map(|room| room.capacity),
    }
}

/// Returns the actor or plan that the start with this number waits for, unless that start
/// is over.
pub(crate) fn starting(actor: Arc<dyn AnyActor>, start: u64) -> Option<Arc<dyn Waiter>> {
    let starting = actor.parent_link()?.phase(start) == Some(StartPhase::Starting);
    starting.then(|| match actor.supervised() {
        Some(children) => children.plan(),
        None => actor,
    })
}
