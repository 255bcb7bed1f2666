//! A look at the active keyed actors, which may be too many for a snapshot.

use std::fmt;
use std::sync::Arc;

use zctor_runtime::internals::AnyActor;
use zctor_runtime::{ActorId, ActorLabel, System};

use crate::read_actor;

/// A keyed actor that is active: see [`System::visit_keys`](crate::Observe::visit_keys).
pub struct ActiveKey<'a>(&'a Arc<dyn AnyActor>);

impl ActiveKey<'_> {
    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.0.id
    }

    /// Returns the name of the actor's enum.
    #[must_use]
    pub fn protocol(&self) -> &'static str {
        self.0.profile.name
    }

    /// Returns the actor's label. This formats the key, so it costs more than the other methods.
    #[must_use]
    pub fn label(&self) -> ActorLabel {
        self.0.label()
    }

    /// Returns true if the actor only waits for a message: it is running, has no queued message and
    /// no open breaker, and waits for no actor. A running handler is noticed only with metrics on.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        read_actor::is_idle(self.0)
    }
}

impl fmt::Debug for ActiveKey<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ActiveKey({})", self.label())
    }
}

pub(crate) fn visit_keys(
    system: &System,
    after: Option<ActorId>,
    mut visit: impl FnMut(ActiveKey<'_>),
) -> Option<ActorId> {
    let first = after.map_or(Some(0), |after| after.get().checked_add(1))?;
    let registry = &system.inner().registry;
    let next = registry.visit_on_demand(first, &mut |actor| visit(ActiveKey(actor)))?;
    Some(ActorId::new(next - 1))
}
