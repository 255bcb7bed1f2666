//! Makes one problem of equal findings, and looks up the actors that it affects.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use super::facts::Facts;
use super::finding::{Finding, Hurts, Key, Ties};
use super::restarts;
use super::waits::{self, Waits};
use crate::model::actor::{ActorRef, State, find};
use crate::model::health::{Check, Problem, Severity};
use crate::model::text::grouped;

/// The most affected actors that a problem names.
pub(super) const HURTS: usize = 8;
/// The most actors that a kind may have had, for a headline to name one of them.
const NAMED: u64 = 8;
/// If fewer than one in this number of a kind's actors are stuck, and no actor waits for them, that is
/// only a warning. One hung connection of thousands is not an outage.
const FEW_OF: u64 = 100;

/// A problem that may still turn out to be a symptom of another one.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) key: Key,
    pub(super) problem: Problem,
    pub(super) ties: Ties,
    pub(super) stride: usize,
    /// True if it was a problem, and not a symptom, in the frame before.
    pub(super) was_shown: bool,
    /// The last time that its condition was certainly true.
    pub(super) seen_at: f64,
    /// The ids of all actors that are its cause, and of all that it affects.
    pub(super) blamed: Vec<u64>,
    pub(super) affected: Vec<u64>,
}

pub(super) fn merge(
    facts: &Facts<'_>,
    waits: &Waits,
    mut findings: Vec<Finding>,
) -> Vec<Candidate> {
    // The first finding of a key speaks for all, so the order must not change by chance.
    findings.sort_by(|a, b| a.since.total_cmp(&b.since));
    findings.sort_by_cached_key(|finding| {
        let waiters = match finding.hurts {
            Hurts::Waiters(cause) => waits.direct_waiters(cause).len(),
            _ => 0,
        };
        (
            finding.key.check,
            Reverse(finding.severity),
            Reverse(waiters),
        )
    });
    // One blocked actor also has old mail and fills mailboxes: that is one problem.
    let mut causes = HashSet::new();
    findings.retain(|finding| match finding.hurts {
        Hurts::Waiters(cause) => causes.insert(cause),
        _ => true,
    });
    let mut groups = BTreeMap::<Key, Vec<Finding>>::new();
    for finding in findings {
        groups.entry(finding.key.clone()).or_default().push(finding);
    }
    let groups = groups.into_values();
    groups.map(|equal| candidate(facts, waits, equal)).collect()
}

fn candidate(facts: &Facts<'_>, waits: &Waits, mut equal: Vec<Finding>) -> Candidate {
    let count = equal.len();
    let since = equal
        .iter()
        .map(|finding| finding.since)
        .fold(f64::MAX, f64::min);
    let blamed = equal.iter().filter_map(|finding| finding.who.as_ref());
    let blamed = blamed.map(|who| who.id).collect();
    let awaited = equal.iter().filter_map(|finding| match finding.hurts {
        Hurts::Waiters(cause) => Some(cause),
        _ => None,
    });
    let awaited: Vec<usize> = awaited.collect();
    let mut first = equal.swap_remove(0);
    for other in equal {
        first.ties.explains.extend(other.ties.explains);
        first.ties.explains_unreachable |= other.ties.explains_unreachable;
    }

    let (mut hurts, mut chain) = (Vec::new(), Vec::new());
    match first.hurts {
        Hurts::Known(known) => hurts = known,
        Hurts::Relatives(index) => hurts = restarts::relatives(facts, &facts.actors[index]),
        Hurts::Waiters(_) => {
            let (all, path) = waits.behind(&awaited);
            hurts.extend(all.iter().map(|index| facts.actors[*index].reference()));
            first.ties.delays = all
                .iter()
                .map(|index| facts.actors[*index].protocol)
                .collect();
            chain = waits::chain(facts.actors, &path);
            if let (Some(who), Some(names)) = (&first.who, names(facts, &hurts, first.key.protocol))
                && count == 1
                && first.key.check != Check::Circle
            {
                let is_paused =
                    find(facts.actors, who.id).is_some_and(|row| row.state == State::Paused);
                let paused = if is_paused { " is paused, and" } else { "" };
                first.text = format!("{}{paused} holds up {names}", who.name);
            }
            let kind = first
                .key
                .protocol
                .map_or(0, |protocol| facts.live(protocol));
            if hurts.is_empty() && count as u64 * FEW_OF < kind {
                first.severity = Severity::Warning;
            }
        }
    }
    if let Some(plural) = first.plural.filter(|_| count > 1) {
        let example = first.who.as_ref().map_or(&*first.text, |who| &who.name);
        first.detail = format!("for example, {example}: {}", first.detail);
        first.text = format!("{} {plural}", grouped(count as u64));
    }

    let affected = hurts.iter().map(|actor| actor.id).collect();
    let hurt_count = hurts.len();
    hurts.truncate(HURTS);
    Candidate {
        problem: Problem {
            check: first.key.check,
            severity: first.severity,
            count,
            protocol: first.key.protocol,
            who: first.who,
            text: first.text.replace(char::is_control, " "),
            detail: first.detail.replace(char::is_control, " "),
            rule: String::new(),
            since,
            hurts,
            hurt_count,
            chain,
            event: first.event,
        },
        key: first.key,
        ties: first.ties,
        stride: first.stride,
        was_shown: false,
        seen_at: first.last_failure.unwrap_or(facts.clock.now),
        blamed,
        affected,
    }
}

/// Names the actors that wait. Those of a numerous kind come and go, so only their kind is named.
fn names(facts: &Facts<'_>, actors: &[ActorRef], cause: Option<&str>) -> Option<String> {
    let protocol = find(facts.actors, actors.first()?.id)?.protocol;
    let spawned = facts
        .kinds
        .get(protocol)
        .map_or(0, |kind| kind.spawned.latest());
    if Some(protocol) != cause && spawned.max(facts.live(protocol)) > NAMED {
        return Some(format!("the {protocol} actors"));
    }
    Some(match actors {
        [] => return None,
        [only] => only.name.to_string(),
        [first, second] => format!("{} and {}", first.name, second.name),
        [first, rest @ ..] => format!("{} and {} more", first.name, rest.len()),
    })
}
