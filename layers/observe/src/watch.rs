//! Histograms and last messages of a single actor, for as long as they are read.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use zctor_runtime::{ActorId, System};

use crate::meters::actor::ActorMeter;
use crate::meters::watched::Watched;

/// Keeps an actor's histograms and last messages: see [`System::watch`](crate::Observe::watch). It does not keep the
/// actor alive.
#[must_use = "the actor is watched until this is dropped"]
pub struct Watch(Arc<ActorMeter>);

pub(crate) fn watch(system: &System, actor: ActorId) -> Option<Watch> {
    let meter: Arc<dyn Any + Send + Sync> = system.inner().registry.find(actor)?.meter.clone()?;
    let meter = meter.downcast::<ActorMeter>().ok()?;
    meter.add_watcher();
    Some(Watch(meter))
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
