//! The checks of what callers experience: failed requests and lost messages.

use zctor::observe::FailureKind;

use super::dependencies::{awaited_by, named_in, source_of_error};
use super::facts::Facts;
use super::finding::{Finding, Key, Ties};
use crate::model::health::Check;
use crate::model::kind::{Kind, Requests};
use crate::model::limits::{CANCELLATIONS, CRITICAL_SHARE};
use crate::model::share::Share;
use crate::model::text::{counted, first_line, percent, quoted, span};

/// Finds a variant with a high share of failed requests.
pub(super) fn failures(
    facts: &Facts<'_>,
    (protocol, message): (&'static str, &'static str),
    requests: &Requests,
) -> Option<Finding> {
    let (share, kind) = (&requests.failures, requests.prevailing?);
    let finding = failed(facts, (protocol, message), requests, share, kind)?;
    Some(finding.critical_if(share.value >= CRITICAL_SHARE))
}

/// Finds a variant whose callers often stop waiting.
pub(super) fn cancellations(
    facts: &Facts<'_>,
    variant: (&'static str, &'static str),
    requests: &Requests,
) -> Option<Finding> {
    let share = &requests.cancellations;
    let mut finding = failed(facts, variant, requests, share, FailureKind::Cancelled)?;
    finding.key.topic = format!("cancellations of {}", variant.1);
    Some(finding.critical_if(share.value >= CANCELLATIONS.share * 2.0))
}

fn failed(
    facts: &Facts<'_>,
    (protocol, message): (&'static str, &'static str),
    requests: &Requests,
    share: &Share,
    kind: FailureKind,
) -> Option<Finding> {
    let since = share.high_since?;
    let (error, who) = requests.quote(Some(kind));
    let is_slow = matches!(kind, FailureKind::TimedOut | FailureKind::Cancelled);
    let mut depends_on = named_in(facts, protocol, error.filter(|_| !is_slow));
    // A kind that waits is slow or has full mailboxes, but does not crash for that reason.
    if depends_on.is_empty() && kind != FailureKind::Crashed {
        depends_on = awaited_by(facts, protocol);
    }
    let (effect, verb) = match kind {
        FailureKind::TimedOut => ("is too slow, and its callers time out", "time out"),
        FailureKind::Cancelled => ("is too slow, and its callers give up", "are cancelled"),
        FailureKind::Refused => ("refuses requests", "fail"),
        FailureKind::Unreachable => ("cannot be reached", "are unreachable"),
        _ => ("has crashed, and its requests fail", "fail"),
    };
    // A kind that spends its time waiting for another one is not the slow one.
    let mut text = match depends_on.last().filter(|_| is_slow) {
        Some(slow) => format!("{slow} is too slow, and requests to {protocol} {verb}"),
        None => format!("{protocol} {effect}"),
    };
    if let Some(error) = error.filter(|_| kind != FailureKind::Cancelled) {
        text = format!("{text}: {}", first_line(error));
    }
    let detail = describe(share, protocol, message, verb);
    let receiver = who.map(|who| who.id);
    let exit = facts.kinds.get(protocol).and_then(|kind| kind.last_exit);
    let exit = exit.filter(|(id, _)| Some(*id) == receiver && facts.live(protocol) == 0);
    let finding = Finding {
        who: who
            .filter(|_| depends_on.is_empty() && facts.live(protocol) <= 1)
            .cloned(),
        last_failure: Some(share.last()),
        event: exit.map(|(_, event)| event),
        ties: Ties {
            receiver,
            depends_on,
            is_unreachable: kind == FailureKind::Unreachable,
            is_timeout: is_slow,
            is_crash: kind == FailureKind::Crashed,
            ..Ties::default()
        },
        ..Finding::new(
            Key::new(Check::Failures, protocol, message),
            since,
            text,
            detail,
        )
    };
    Some(finding)
}

/// Finds a variant that is nearly always answered with its declared error. That is an outage if the
/// variant has worked before. Otherwise it may be the program's ordinary answer.
pub(super) fn errors(
    facts: &Facts<'_>,
    (protocol, message): (&'static str, &'static str),
    requests: &Requests,
) -> Option<Finding> {
    let since = requests.errors.high_since?;
    let (error, who) = requests.quote(None);
    let mut depends_on = named_in(facts, protocol, error);
    depends_on.extend(source_of_error(facts, protocol, requests));
    let answer = error.map_or_else(|| "errors".to_owned(), quoted);
    let key = Key::new(Check::Failures, protocol, &format!("errors of {message}"));
    let text = format!("{protocol} answers `{message}` with {answer}");
    let detail = describe(&requests.errors, protocol, message, "get an error");
    let finding = Finding {
        who: who.filter(|_| facts.live(protocol) <= 1).cloned(),
        last_failure: Some(requests.errors.last()),
        ties: Ties {
            depends_on,
            ..Ties::default()
        },
        ..Finding::new(key, since, text, detail)
    };
    let is_critical = if requests.is_strict {
        requests.errors.value >= CRITICAL_SHARE
    } else {
        requests.has_worked
    };
    Some(finding.critical_if(is_critical))
}

fn describe(share: &Share, protocol: &str, message: &str, verb: &str) -> String {
    format!(
        "{} of the requests {protocol}.{message} {verb} ({} in {})",
        percent(share.value),
        counted(share.failures, "failure"),
        span(share.seconds)
    )
}

/// Finds a kind that keeps losing messages which it has accepted.
pub(super) fn lost(protocol: &'static str, kind: &Kind) -> Option<Finding> {
    let since = kind.losses.high_since?;
    let detail = format!(
        "{} of its messages are accepted and then dropped unhandled ({} in {})",
        percent(kind.losses.value),
        counted(kind.losses.failures, "message"),
        span(kind.losses.seconds)
    );
    let text = format!("{protocol} loses messages");
    let mut finding = Finding::new(Key::new(Check::Lost, protocol, ""), since, text, detail);
    // Crashes drop mailboxes, and a lost node takes the tells that were on their way.
    finding.last_failure = Some(kind.losses.last());
    finding.ties.is_crash = true;
    finding.ties.is_unreachable = kind.actors.latest() == 0 && kind.spawned.latest() == 0;
    Some(finding.critical_if(kind.losses.value >= CRITICAL_SHARE))
}
