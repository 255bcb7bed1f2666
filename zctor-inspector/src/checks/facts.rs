//! The input of the checks.

use zctor_health::Report;

use crate::model::actor::Actor;
use crate::model::incident::{DeadTree, Incident};
use crate::model::kind::Kinds;
use crate::model::recurrence::Clock;
use crate::model::trend::Trend;

/// The input of the checks.
pub(crate) struct Facts<'a> {
    pub(crate) clock: Clock,
    pub(crate) has_metrics: bool,
    pub(crate) is_starting: bool,
    /// The actors, by id.
    pub(crate) actors: &'a [Actor],
    pub(crate) kinds: &'a Kinds,
    pub(crate) incidents: &'a [Incident],
    pub(crate) dead_trees: &'a [DeadTree],
    pub(crate) executor_stuck_since: Option<f64>,
    /// The resident memory of the process and its limit, in bytes.
    pub(crate) memory: &'a Trend,
    pub(crate) memory_limit: Option<u64>,
    /// The checks of other crates.
    pub(crate) report: &'a Report,
}

impl Facts<'_> {
    pub(super) fn is_long_ago(&self, at: f64) -> bool {
        self.clock.now - at >= self.clock.stuck_after
    }

    /// Returns true if the actor has had work for long, and has finished none.
    pub(super) fn is_stalled(&self, actor: &Actor) -> bool {
        self.is_long_ago(actor.track.progress_at)
    }

    /// Returns true if the actor is in a declared long poll, or has just been in one.
    pub(super) fn is_polling(&self, actor: &Actor) -> bool {
        let polled_at = actor.track.polled_at;
        polled_at.is_some_and(|at| !self.is_long_ago(at))
    }

    /// Returns true if the oldest message stays, whatever else the actor handles meanwhile.
    pub(super) fn mail_stands_still(&self, actor: &Actor) -> bool {
        let oldest = actor.track.oldest;
        self.is_stalled(actor) || oldest.is_some_and(|(_, since)| self.is_long_ago(since))
    }

    /// Returns true if waits take most of the actor's time: it waited in four of the last five
    /// frames, or in the last two while it is stalled. One snapshot may catch a short wait.
    pub(super) fn mostly_waits(&self, actor: &Actor) -> bool {
        let frames = actor.track.waited_in;
        (frames & 0b1_1111).count_ones() >= 4
            || (frames.trailing_ones() >= 2 && self.is_stalled(actor))
    }

    /// Returns the number of live actors of a protocol.
    pub(super) fn live(&self, protocol: &str) -> u64 {
        let kind = self.kinds.get(protocol);
        kind.map_or(0, |kind| kind.actors.latest())
    }
}
