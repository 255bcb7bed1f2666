//! A look at the active keyed actors, which may be too many for a snapshot.

use std::fmt;
use std::sync::Arc;

use crate::id::{ActorId, ActorLabel};
use crate::observe::read_actor;
use crate::system::System;
use crate::system::registry::AnyActor;

/// A keyed actor that is active: see [`System::visit_keys`].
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

impl System {
    /// Calls `visit` for the next active keyed actors, fewer than 1,000, in the order of their IDs.
    /// Pass `None` to begin, and then the result of the last call, until that is `None` again.
    ///
    /// With this a tool can spread a look at a million keys over time, and pass the few that matter
    /// to [`snapshot_with_keys`](System::snapshot_with_keys). No lock is held during `visit`. A key
    /// that starts or stops meanwhile may be left out. New keys have higher IDs, so a pass may never
    /// end while keys start faster than you visit them.
    ///
    /// ```
    /// # let system = zctor::System::new()?;
    /// let (mut busy, mut after) = (Vec::new(), None);
    /// loop {
    ///     after = system.visit_keys(after, |key| busy.extend((!key.is_idle()).then(|| key.id())));
    ///     if after.is_none() {
    ///         break;
    ///     }
    /// }
    /// println!("{}", system.snapshot_with_keys(&busy));
    /// # Ok::<(), zctor::Failure>(())
    /// ```
    pub fn visit_keys(
        &self,
        after: Option<ActorId>,
        mut visit: impl FnMut(ActiveKey<'_>),
    ) -> Option<ActorId> {
        let first = after.map_or(Some(0), |after| after.get().checked_add(1))?;
        let registry = &self.inner().registry;
        let next = registry.visit_on_demand(first, &mut |actor| visit(ActiveKey(actor)))?;
        Some(ActorId::new(next - 1))
    }
}
