//! The check for a bounded mailbox that moves, but too slowly for its callers.

use zctor::observe::FailureKind;

use super::facts::Facts;
use super::finding::{Finding, Key};
use super::stalls::{BEHIND, FULL, blame, waiting};
use super::steady::Memory;
use super::waits::Waits;
use crate::model::health::{Check, Severity};
use crate::model::text::span;

/// Finds callers that wait long. An ask waits for a slot and then for its turn, but the sender of a
/// tell waits only for a slot, so old tells alone are backpressure at work.
pub(super) fn slow_mailbox(
    facts: &Facts<'_>,
    waits: &Waits,
    memory: &Memory,
    index: usize,
) -> Option<Finding> {
    let actor = &facts.actors[index];
    let track = &actor.track;
    let [asks, senders] = [track.asks_since, track.senders_since]
        .map(|since| since.filter(|since| facts.is_long_ago(*since)));
    let wait = asks.map_or(0.0, |_| actor.oldest_mail) + senders.map_or(0.0, |_| track.slot_wait);
    if actor.capacity.is_none() || wait < facts.clock.stuck_after || facts.mail_stands_still(actor)
    {
        return None;
    }
    let detail = format!(
        "a new caller waits about {}; {}",
        span(wait),
        waiting(actor)
    );
    let (check, predicates) = match track.full_since.or(senders) {
        Some(_) => (Check::FullMailbox, FULL),
        None => (Check::OldMail, BEHIND),
    };
    let since = (facts.clock.now - wait).max(asks.or(senders)?);
    let mut finding = blame(facts, waits, index, check, since, predicates, detail)?;
    // A batch import looks the same. The problem becomes critical when it explains many failed requests.
    finding.severity = Severity::Warning;
    // Callers with a short timeout leave before they have waited long, and are reported as that.
    let is_reported = [Check::FullMailbox, Check::OldMail].iter().any(|check| {
        memory
            .reported(&Key::new(*check, finding.key.protocol, ""))
            .is_some()
    });
    (is_reported || !callers_leave(facts, actor.protocol)).then_some(finding)
}

fn callers_leave(facts: &Facts<'_>, protocol: &str) -> bool {
    let kind = facts.kinds.get(protocol);
    kind.iter()
        .flat_map(|kind| kind.requests.values())
        .any(|requests| {
            let time_out = requests.prevailing == Some(FailureKind::TimedOut);
            requests.cancellations.high_since.is_some()
                || (time_out && requests.failures.high_since.is_some())
        })
}
