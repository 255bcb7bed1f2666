//! The three checks for work that fails.

use super::facts::{Facts, Finding, Hurts};
use crate::model::actor::{Actor, ActorRef, Circuit, State, find};
use crate::model::health::Check;
use crate::model::text::{counted, span};
use crate::model::track::{RECENT, RecentFaults};

/// The number of restarts within a minute that is reported.
pub(super) const REPEATED: u64 = 3;
/// The seconds within which the ends of a child and its supervisor count as one.
const TOGETHER: f64 = 0.5;

/// Finds open breakers. One that is half open counts for a while, as its trials may fail.
pub(super) fn breaker(facts: &Facts<'_>, actor: &Actor) -> Option<Finding> {
    let (since, _) = actor
        .track
        .open
        .filter(|(_, last)| !facts.is_long_ago(*last))?;
    let breaker = actor.breakers.iter().max_by_key(|breaker| breaker.state)?;
    let state = if breaker.state == Circuit::Open {
        "open"
    } else {
        "half open"
    };
    Some(Finding {
        check: Check::Breaker,
        who: Some(actor.reference()),
        predicate: format!("refuses the callers of `{}`", breaker.message),
        detail: format!(
            "its circuit breaker is {state}; {} just went back",
            counted(actor.track.refused, "message")
        ),
        since,
        hurts: Hurts::Known(Vec::new()),
        event: None,
    })
}

/// Finds children that restart often, or have used the last restart of their supervisor.
pub(super) fn restarts(facts: &Facts<'_>, index: usize) -> Option<Finding> {
    let actor = &facts.actors[index];
    let since = actor.track.faults.first(|faults| faults.restarts)?;
    let count = actor.track.faults.sum().restarts;
    let is_last = actor.restarts_left == Some(0);
    if actor.state == State::Ended || !has_exited(facts, actor) || (count < REPEATED && !is_last) {
        return None;
    }
    let parent = actor.parent.and_then(|id| find(facts.actors, id));
    let mut detail = format!("{} within a minute", counted(count, "restart"));
    if let Some(budget) = parent.and_then(|parent| parent.budget.as_ref()) {
        detail = format!(
            "{detail}; {} allowed in {}",
            budget.max,
            span(budget.within)
        );
    }
    Some(Finding {
        check: Check::Restarts,
        who: Some(actor.reference()),
        predicate: match parent {
            Some(parent) if is_last => format!("ends {} with one more crash", parent.name),
            _ => "restarts again and again".to_owned(),
        },
        detail,
        since,
        hurts: Hurts::Relatives(index),
        event: actor.track.crash,
    })
}

/// Returns true if the actor has recently ended for a reason of its own. The children of a killed
/// supervisor are killed too, which is not their fault.
fn has_exited(facts: &Facts<'_>, actor: &Actor) -> bool {
    let Some(at) = actor.track.exited_at.filter(|at| facts.now - at <= RECENT) else {
        return false;
    };
    let parent_at = actor
        .parent
        .and_then(|id| find(facts.actors, id)?.track.exited_at);
    actor.track.faults.sum().failed > 0
        || parent_at.is_none_or(|other| (other - at).abs() > TOGETHER)
}

/// Returns the siblings and children that restarted for no reason of their own; with no restart
/// left, all of them and the supervisor.
pub(super) fn relatives(facts: &Facts<'_>, actor: &Actor) -> Vec<ActorRef> {
    let is_hurt = |other: &&Actor| {
        let is_near = other
            .parent
            .is_some_and(|id| id == actor.id || Some(id) == actor.parent);
        if actor.restarts_left == Some(0) {
            is_near || Some(other.id) == actor.parent
        } else {
            is_near && other.track.faults.sum().restarts > 0 && !has_exited(facts, other)
        }
    };
    let others = facts.actors.iter().filter(|other| other.id != actor.id);
    others.filter(is_hurt).map(Actor::reference).collect()
}

/// Finds messages that an actor has accepted and dropped.
pub(super) fn lost(actor: &Actor) -> Option<Finding> {
    let mut finding = loss(&actor.track.faults)?;
    finding.who = Some(actor.reference());
    Some(finding)
}

/// Like [`lost`], for the actors of a protocol that have ended.
pub(super) fn lost_at_end(protocol: &str, faults: &RecentFaults) -> Option<Finding> {
    let mut finding = loss(faults)?;
    finding.predicate = format!("{protocol} actors that ended {}", finding.predicate);
    Some(finding)
}

fn loss(faults: &RecentFaults) -> Option<Finding> {
    let since = faults.first(|faults| faults.lost)?;
    Some(Finding {
        check: Check::Lost,
        who: None,
        predicate: format!("lost {}", counted(faults.sum().lost, "message")),
        detail: "accepted from senders, then dropped unhandled".to_owned(),
        since,
        hurts: Hurts::Known(Vec::new()),
        event: None,
    })
}
