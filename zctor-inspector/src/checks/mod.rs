//! The seven checks behind the first line, as pure functions of [`Facts`].
//!
//! Begin with [`run`]. `stalls.rs` and `faults.rs` have the rules, and `waits.rs` leads from a
//! symptom to its cause. The folder uses only `model`.

mod facts;
mod faults;
mod stalls;
#[cfg(test)]
mod tests;
mod waits;

use std::cmp::Reverse;
use std::collections::HashSet;

pub(crate) use self::facts::{Facts, Incident};
use self::facts::{Finding, Hurts};
use self::waits::Waits;
use crate::model::actor::Trouble;
use crate::model::health::{Check, Health, Outcome, Problem, Severity, Status};
use crate::model::text::span;

const PROBLEMS: usize = 20;
const HURTS: usize = 8;
const CHECKS: [(Check, &str); 7] = [
    (Check::Blocked, "Handlers that block"),
    (Check::OldMail, "Old mail"),
    (Check::FullMailbox, "Full mailboxes"),
    (Check::Circle, "Waits in a circle"),
    (Check::Breaker, "Open breakers"),
    (Check::Restarts, "Repeated restarts"),
    (Check::Lost, "Lost messages"),
];
const NO_METRICS: &str = "metrics are off: build the system with `.metrics(Metrics::Sampled)`";

/// Runs all checks, and returns with their result the ids of the actors in trouble. A problem of
/// `before` that lasts keeps its beginning.
pub(crate) fn run(facts: &Facts<'_>, before: &Health) -> (Health, Vec<(u64, Trouble)>) {
    let waits = Waits::new(facts);
    let mut findings = find(facts, &waits);
    let checks = CHECKS.map(|(check, title)| outcome(facts, &findings, check, title));

    findings.sort_by(|a, b| a.since.total_cmp(&b.since));
    findings.sort_by_cached_key(|finding| match finding.hurts {
        Hurts::Waiters(cause) => (finding.check, Reverse(waits.direct_waiters(cause).len())),
        _ => (finding.check, Reverse(0)),
    });
    // One blocked actor also has old mail and fills mailboxes: that is one problem.
    let mut causes = HashSet::new();
    findings.retain(|finding| match finding.hurts {
        Hurts::Waiters(cause) => causes.insert(cause),
        _ => true,
    });

    let problem_count = findings.len();
    let blamed = findings.iter().filter_map(|finding| finding.who.as_ref());
    let mut troubles: Vec<_> = blamed.map(|who| (who.id, Trouble::Cause)).collect();
    let mut problems = Vec::new();
    for finding in findings.into_iter().take(PROBLEMS) {
        let mut problem = explain(facts, &waits, finding);
        troubles.extend(problem.hurts.iter().map(|hurt| (hurt.id, Trouble::Hurt)));
        problem.hurts.truncate(HURTS);
        let lasts = |old: &&Problem| {
            old.check == problem.check && old.who.is_some() && old.who == problem.who
        };
        if let Some(old) = before.problems.iter().find(lasts) {
            problem.since = problem.since.min(old.since);
        }
        problems.push(problem);
    }

    let checked = checks
        .iter()
        .filter(|check| check.status != Status::NotChecked)
        .count();
    let text = match (problems.as_slice(), CHECKS.len() - checked) {
        ([], 0) => format!("All well: {checked} checks"),
        ([], left) => format!("Nothing found: {checked} checks, {left} not checked"),
        ([only], _) => only.text.clone(),
        ([first, ..], _) => format!("{problem_count} things are wrong: {}", first.text),
    };
    let status = if problems.is_empty() {
        Status::Well
    } else {
        Status::Wrong
    };
    (
        Health {
            status,
            severity: problems
                .iter()
                .map(|problem| problem.severity)
                .max()
                .unwrap_or_default(),
            live: true,
            starting: false,
            text,
            checked,
            problem_count,
            checks: checks.into(),
            problems,
        },
        troubles,
    )
}

fn find(facts: &Facts<'_>, waits: &Waits) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (index, actor) in facts.actors.iter().enumerate() {
        findings.extend(stalls::blocked(facts, waits, index));
        findings.extend(stalls::old_mail(facts, waits, index));
        findings.extend(stalls::full_mailbox(facts, waits, index));
        findings.extend(faults::breaker(facts, actor));
        findings.extend(faults::restarts(facts, index));
        findings.extend(faults::lost(actor));
    }
    for circle in &waits.circles {
        findings.extend(stalls::circle(facts, waits, circle));
    }
    for (protocol, losses) in facts.ended_losses {
        findings.extend(faults::lost_at_end(protocol, losses));
    }
    findings.extend(facts.incident_findings());
    findings
}

fn outcome(facts: &Facts<'_>, findings: &[Finding], check: Check, title: &'static str) -> Outcome {
    let needs_metrics = matches!(check, Check::Blocked | Check::OldMail | Check::Lost);
    let (status, why_not) = if findings.iter().any(|finding| finding.check == check) {
        (Status::Wrong, None)
    } else if needs_metrics && !facts.has_metrics {
        (Status::NotChecked, Some(NO_METRICS))
    } else {
        (Status::Well, None)
    };
    Outcome {
        check,
        title,
        status,
        severity: if status == Status::Wrong {
            Severity::Critical
        } else {
            Severity::Ok
        },
        rule: rule(facts, check),
        why_not,
    }
}

fn rule(facts: &Facts<'_>, check: Check) -> String {
    let limit = span(facts.stuck_after);
    match check {
        Check::Blocked => format!("one handler runs for {limit} without waiting for an actor"),
        Check::OldMail => format!("a message waits for {limit}, unless a bounded mailbox moves"),
        Check::FullMailbox => {
            format!("a mailbox is full for {limit}, and stands still or refuses messages")
        }
        Check::Circle => {
            format!("actors wait in a circle for {limit}, or had a deadlock within a minute")
        }
        Check::Breaker => "a circuit breaker is open".to_owned(),
        Check::Restarts => format!(
            "{} restarts or a panic of a factory within a minute, or no restart is left",
            faults::REPEATED
        ),
        Check::Lost => "an accepted message was dropped within a minute".to_owned(),
        _ => String::new(),
    }
}

/// Looks up the actors that a finding hurts, and writes its sentence.
fn explain(facts: &Facts<'_>, waits: &Waits, finding: Finding) -> Problem {
    let Finding {
        check,
        who,
        mut predicate,
        detail,
        since,
        hurts,
        event,
    } = finding;
    let (hurts, chain) = match hurts {
        Hurts::Known(hurts) => (hurts, Vec::new()),
        Hurts::Relatives(index) => (faults::relatives(facts, &facts.actors[index]), Vec::new()),
        Hurts::Waiters(cause) => {
            let (all, path) = waits.behind(cause);
            let hurts: Vec<_> = all
                .iter()
                .map(|index| facts.actors[*index].reference())
                .collect();
            predicate = match hurts.as_slice() {
                _ if check == Check::Circle => predicate,
                [] => predicate,
                [only] => format!("holds up {}", only.name),
                [first, second] => format!("holds up {} and {}", first.name, second.name),
                [first, rest @ ..] => format!("holds up {} and {} more", first.name, rest.len()),
            };
            (hurts, waits::chain(facts.actors, &path))
        }
    };
    let text = match &who {
        Some(who) => format!("{} {predicate}", who.name),
        None => predicate,
    };
    Problem {
        check,
        severity: Severity::Critical,
        count: 1,
        protocol: None,
        who,
        text,
        detail,
        rule: rule(facts, check),
        since,
        hurt_count: hurts.len(),
        hurts,
        chain,
        event,
    }
}
