//! The list of the checks, with their titles and rules.

use super::facts::Facts;
use crate::model::health::{Check, Outcome, Severity, Status};
use crate::model::limits::{ERRORS, FAILURES, REPEATED};
use crate::model::text::{percent, span};

const NO_METRICS: &str = "metrics are off: build the system with `.metrics(Metrics::Sampled)`";

/// Returns the outcomes of all checks as if they had found nothing.
pub(super) fn outcomes(facts: &Facts<'_>) -> Vec<Outcome> {
    let limit = span(facts.clock.stuck_after);
    let (failures, errors) = (percent(FAILURES.share), percent(ERRORS.share));
    let own = [
        (
            Check::Blocked,
            "Handlers that block",
            format!(
                "one handler runs for {limit} without waiting for an actor, and is no declared `long_poll`"
            ),
        ),
        (
            Check::OldMail,
            "Old mail",
            format!(
                "a message waits for {limit}, unless it is a tell in a bounded mailbox that moves"
            ),
        ),
        (
            Check::FullMailbox,
            "Full mailboxes",
            format!(
                "a mailbox is full for {limit}, and stands still, refuses messages or makes its callers wait as long"
            ),
        ),
        (
            Check::Circle,
            "Waits in a circle",
            format!("actors wait in a circle for {limit}, or have just had a deadlock"),
        ),
        (
            Check::Breaker,
            "Open breakers",
            "a circuit breaker is open".to_owned(),
        ),
        (
            Check::Restarts,
            "Repeated restarts",
            format!(
                "{REPEATED} restarts within a minute, no restart is left, a child cannot start, or \
                 a supervisor gives up"
            ),
        ),
        (
            Check::Lost,
            "Lost messages",
            format!("{failures} of the accepted messages are lost, and not to a drop policy"),
        ),
        (
            Check::Failures,
            "Failed requests",
            format!("{failures} of the requests of one kind fail, or {errors} get an error"),
        ),
        (
            Check::Crashes,
            "Repeated crashes",
            format!("actors of one kind crash {REPEATED} times within a minute"),
        ),
        (
            Check::Growth,
            "Growth without bound",
            "mailboxes, actors or memory have grown throughout the last 45 s or the last 9 min"
                .to_owned(),
        ),
        (
            Check::Executor,
            "A stuck executor",
            format!("no task and no handler runs for {limit}"),
        ),
    ];
    let added = facts.report.checks.iter();
    let added = added.map(|check| (Check::Added(check.id), check.title, check.rule.to_owned()));
    let outcome = |(check, title, rule)| {
        let needs_metrics = matches!(
            check,
            Check::Blocked | Check::OldMail | Check::Lost | Check::Failures
        );
        let why_not = (needs_metrics && !facts.has_metrics).then_some(NO_METRICS);
        let mut unchecked = facts.report.unchecked.iter();
        let why_not =
            why_not.or(unchecked.find_map(|&(id, why)| (Check::Added(id) == check).then_some(why)));
        Outcome {
            check,
            title,
            status: why_not.map_or(Status::Well, |_| Status::NotChecked),
            severity: Severity::Ok,
            rule,
            why_not,
        }
    };
    own.into_iter().chain(added).map(outcome).collect()
}
