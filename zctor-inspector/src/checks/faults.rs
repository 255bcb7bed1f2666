//! The checks for actors that fail: crashes and open breakers.

use zctor::observe::FailureKind;

use super::dependencies::{awaited_by, named_in};
use super::facts::Facts;
use super::finding::{Finding, Key, Ties};
use crate::model::actor::{Actor, Circuit};
use crate::model::health::Check;
use crate::model::kind::Kind;
use crate::model::limits::{CRITICAL_SHARE, REPEATED};
use crate::model::text::{counted, grouped, quoted};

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
    let mut detail = format!("its circuit breaker is {state}");
    if actor.track.refused > 0 {
        detail = format!(
            "{detail}; {} just went back",
            counted(actor.track.refused, "message")
        );
    }
    let kind = facts.kinds.get(actor.protocol);
    let requests = kind.and_then(|kind| kind.requests.get(breaker.message));
    let causes = [
        None,
        Some(FailureKind::Crashed),
        Some(FailureKind::TimedOut),
    ];
    let quote = |cause| Some((cause, requests?.quote(cause).0?));
    let (cause, error) = causes.into_iter().find_map(quote).unzip();
    let message = breaker.message;
    let predicates = ["refuses", "refuse"].map(|verb| format!("{verb} the callers of `{message}`"));
    let predicates = predicates.each_ref().map(String::as_str);
    let mut finding = Finding::about(actor, Check::Breaker, since, predicates, detail);
    if let Some(error) = error.map(quoted) {
        finding.text = format!("after {error}, {}", finding.text);
        finding.plural = finding.plural.map(|text| format!("{text} after {error}"));
    }
    finding.ties.is_timeout = cause == Some(Some(FailureKind::TimedOut));
    message.clone_into(&mut finding.key.topic);
    finding.ties.depends_on = named_in(facts, actor.protocol, error);
    finding
        .ties
        .depends_on
        .extend(awaited_by(facts, actor.protocol));
    Some(finding)
}

/// Finds a kind whose actors keep crashing, supervised or not, or have all crashed.
pub(super) fn crashes(facts: &Facts<'_>, protocol: &'static str, kind: &Kind) -> Option<Finding> {
    let (crashes, clock) = (&kind.crashes, facts.clock);
    let (example, cause) = (crashes.example.as_ref()?, crashes.cause.text()?);
    let is_repeated = crashes.recent.total() >= REPEATED && crashes.recent.is_ongoing(clock);
    let since = crashes.recent.first().filter(|_| is_repeated);
    let since = since.or(crashes.wiped_out)?;
    let verb = if example.is_panic { "panic" } else { "fail" };
    let text = format!("{protocol} actors {verb} with {}", quoted(cause));
    let detail = match (crashes.recent.total(), kind.actors.latest()) {
        (0, _) => format!("none is left; they crashed {}", example.place),
        (count, left) => format!(
            "{} {} within a minute, {} alive; for example, {} {}",
            grouped(count),
            if count == 1 { "crash" } else { "crashes" },
            counted(left, "actor"),
            example.who.name,
            example.place
        ),
    };
    let finding = Finding {
        event: example.event,
        last_failure: crashes
            .recent
            .last()
            .filter(|_| crashes.wiped_out.is_none()),
        ties: Ties {
            depends_on: named_in(facts, protocol, Some(cause)),
            is_crash: true,
            is_failed_start: example.is_at_start,
            ..Ties::default()
        },
        ..Finding::new(Key::new(Check::Crashes, protocol, ""), since, text, detail)
    };
    let lately = crashes.recent.lately(clock);
    let is_widespread = lately >= REPEATED && kind.crashed_share(lately) >= CRITICAL_SHARE;
    // Perhaps no actor of the kind is needed now. If one is, failed requests keep this critical.
    let is_fresh_loss = crashes.wiped_out.is_some() && crashes.recent.total() >= REPEATED;
    Some(finding.critical_if(is_widespread || is_fresh_loss))
}
