//! One pass over the active keyed actors, a piece at a time.

use zctor::observe::ActiveKey;
use zctor::observe::Observe;
use zctor::{ActorId, System};

/// The keys that may start during a pass without ending it early.
const SPARE: usize = 1000;

pub(crate) struct Pass {
    after: Option<ActorId>,
    /// The most keys that are still visited, because new keys may come faster than the pass goes.
    left: usize,
}

impl Pass {
    pub(crate) fn begin(system: &System) -> Pass {
        Pass {
            after: None,
            left: system.actor_count() + SPARE,
        }
    }

    /// Visits the next keys. Returns false if they were the last ones.
    pub(crate) fn step(&mut self, system: &System, mut visit: impl FnMut(ActiveKey<'_>)) -> bool {
        self.after = system.visit_keys(self.after, |key| {
            self.left = self.left.saturating_sub(1);
            visit(key);
        });
        self.after.is_some() && self.left > 0
    }
}

/// Returns true if the actor with this id is keyed and active.
pub(crate) fn is_active(system: &System, id: u64) -> bool {
    let (before, mut is_found) = (id.checked_sub(1).map(ActorId::from_number), false);
    system.visit_keys(before, |key| is_found |= key.id().get() == id);
    is_found
}
