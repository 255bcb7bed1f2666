//! Histograms and last messages of a single actor, for as long as they are read.

use std::fmt;
use std::sync::Arc;

use crate::id::ActorId;
use crate::metrics::actor::ActorMeter;
use crate::metrics::watched::Watched;
use crate::system::System;

/// Keeps an actor's histograms and last messages: see [`System::watch`]. It does not keep the
/// actor alive.
#[must_use = "the actor is watched until this is dropped"]
pub struct Watch(Arc<ActorMeter>);

impl System {
    /// Records separate histograms for one actor, and a list of its last messages, until all of its
    /// [`Watch`]es are dropped. Meanwhile each of its messages is timed, as with
    /// [`Metrics::Exact`](crate::Metrics::Exact).
    ///
    /// Returns `None` if there is no such actor, or the system has no metrics.
    #[must_use]
    pub fn watch(&self, actor: ActorId) -> Option<Watch> {
        let meter = self.inner().registry.find(actor)?.meter.clone()?;
        meter.add_watcher();
        Some(Watch(meter))
    }
}

impl Watch {
    /// Returns the metrics since the watch began. They remain readable after the actor has exited.
    #[must_use]
    pub fn read(&self) -> Watched {
        self.0.watched()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.0.remove_watcher();
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watch").finish_non_exhaustive()
    }
}
