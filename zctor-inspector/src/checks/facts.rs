//! The input and the output of a check.

use std::collections::BTreeMap;

use crate::model::actor::{Actor, ActorRef};
use crate::model::health::Check;
use crate::model::track::RecentFaults;

/// The input of the checks.
pub(crate) struct Facts<'a> {
    pub(crate) now: f64,
    /// The seconds after which a handler, a message or a mailbox counts as stuck.
    pub(crate) stuck_after: f64,
    pub(crate) has_metrics: bool,
    /// The actors, by id.
    pub(crate) actors: &'a [Actor],
    pub(crate) incidents: &'a [Incident],
    /// The losses of actors that have ended, by protocol.
    pub(crate) ended_losses: &'a BTreeMap<&'static str, RecentFaults>,
}

/// A recent event that leaves no trace in a snapshot: a broken deadlock, a factory that panicked,
/// or a supervisor that gave up.
pub(crate) struct Incident {
    pub(crate) check: Check,
    pub(crate) predicate: &'static str,
    pub(crate) at: f64,
    pub(crate) who: ActorRef,
    pub(crate) others: Vec<ActorRef>,
    pub(crate) detail: String,
    pub(crate) event: Option<u64>,
}

/// A violation of a rule.
pub(super) struct Finding {
    pub(super) check: Check,
    pub(super) who: Option<ActorRef>,
    /// The sentence after the name.
    pub(super) predicate: String,
    pub(super) detail: String,
    pub(super) since: f64,
    pub(super) hurts: Hurts,
    pub(super) event: Option<u64>,
}

/// The actors that a finding hurts. They are looked up only for the findings that are shown.
pub(super) enum Hurts {
    /// The actors that wait, directly or not, for the actor at this index.
    Waiters(usize),
    /// The actors that restart, or would end, with the actor at this index.
    Relatives(usize),
    Known(Vec<ActorRef>),
}

impl Facts<'_> {
    pub(super) fn is_long_ago(&self, at: f64) -> bool {
        self.now - at >= self.stuck_after
    }

    /// Returns true if the actor has had work for long, and has finished none.
    pub(super) fn is_stalled(&self, actor: &Actor) -> bool {
        self.is_long_ago(actor.track.progress_at)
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

    pub(super) fn incident_findings(&self) -> impl Iterator<Item = Finding> {
        self.incidents.iter().map(|incident| Finding {
            check: incident.check,
            who: Some(incident.who.clone()),
            predicate: incident.predicate.to_owned(),
            detail: incident.detail.clone(),
            since: incident.at,
            hurts: Hurts::Known(incident.others.clone()),
            event: incident.event,
        })
    }
}
