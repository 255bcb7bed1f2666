//! [`Sightings`]: since when each actor has been doing the same thing, as far as the looks of a shutdown can tell.

use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use crate::exit::Place;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stage {
    /// A child was told to stop.
    Stopping,
    /// One run of a handler or hook. The number counts the messages that the actor has begun.
    Busy(u64, Place),
}

impl Stage {
    pub(super) fn busy(actor: &dyn AnyActor) -> Stage {
        Stage::Busy(actor.handled.load(Relaxed), actor.place())
    }
}

/// The last stage of each actor, by number, with the first look that has found it. All callers of a shutdown share them.
#[derive(Default)]
pub(super) struct Sightings(Mutex<OrderedMap<u64, (Stage, Duration)>>);

impl Sightings {
    /// Returns the time of the first look that has found the actor at this stage. Without a stage, it forgets the actor.
    pub(super) fn note(
        &self,
        actor: &dyn AnyActor,
        stage: Option<Stage>,
        now: Duration,
    ) -> Option<Duration> {
        let mut all = lock(&self.0);
        let earlier = all.remove(&actor.id.get()).filter(|it| Some(it.0) == stage);
        let seen = earlier.unwrap_or((stage?, now));
        all.insert(actor.id.get(), seen);
        Some(seen.1)
    }
}
