//! The checks behind the first line, as pure functions of [`Facts`]. The folder uses only `model`.
//!
//! Begin with [`run`], which has four steps:
//!
//! 1. The rules make findings: `stalls.rs`, `overload.rs`, `requests.rs`, `faults.rs`, `restarts.rs`,
//!    `growth.rs`, and `added.rs` for other crates. `catalog.rs` lists the checks.
//! 2. `merge.rs` makes one problem of equal findings.
//! 3. `steady.rs` keeps problems from flapping.
//! 4. `causes.rs` folds symptoms into their causes, along the `dependencies.rs` of their kinds.
//!    `stores.rs` has the rules for the problems of durable stores.

mod added;
mod catalog;
mod causes;
mod dependencies;
mod facts;
mod faults;
mod finding;
mod growth;
#[cfg(test)]
mod growth_tests;
mod merge;
mod overload;
mod requests;
mod restarts;
mod rise;
mod stalls;
mod steady;
mod stores;
#[cfg(test)]
mod tests;
mod waits;

use std::collections::BTreeSet;

pub(crate) use self::facts::Facts;
use self::finding::Finding;
pub(crate) use self::steady::Memory;
use self::waits::Waits;
use crate::model::actor::Trouble;
use crate::model::health::{Check, Health, Outcome, Problem, Severity, Status};

/// The most problems of a frame that are shown, and that are compared with one another.
const SHOWN: usize = 20;
const COMPARED: usize = 200;

/// The result of the checks, with the marks of the rows.
pub(crate) struct Verdict {
    pub(crate) health: Health,
    /// The ids of the actors in trouble, and of those that are stuck.
    pub(crate) troubles: Vec<(u64, Trouble)>,
    pub(crate) stuck: Vec<u64>,
}

pub(crate) fn run(facts: &Facts<'_>, memory: &mut Memory) -> Verdict {
    memory.end_pauses(facts);
    let waits = Waits::new(facts);
    let findings = find(facts, &waits, memory);
    let mut checks = catalog::outcomes(facts);
    let failed: BTreeSet<_> = findings.iter().map(|finding| finding.key.check).collect();
    let mut candidates = memory.hold(merge::merge(facts, &waits, findings));
    // Symptoms fail their checks too, although they are not shown as problems.
    for check in failed.into_iter().filter(|_| !candidates.is_empty()) {
        mark(&mut checks, check, Severity::Warning);
    }
    for candidate in &candidates {
        mark(&mut checks, candidate.key.check, candidate.problem.severity);
    }
    let uncompared = candidates.split_off(candidates.len().min(COMPARED));
    let mut candidates = causes::fold(candidates);
    candidates.extend(uncompared);
    memory.note_symptoms(&candidates, facts.clock.now);
    memory.sort(&mut candidates);

    let problem_count = candidates.len();
    let (mut problems, mut troubles) = (Vec::new(), Vec::new());
    for mut candidate in candidates {
        let problem = &mut candidate.problem;
        problem.protocol = problem.protocol.or(candidate.ties.concerns);
        mark(&mut checks, problem.check, problem.severity);
        troubles.extend(candidate.blamed.iter().map(|id| (*id, Trouble::Cause)));
        troubles.extend(candidate.affected.iter().map(|id| (*id, Trouble::Hurt)));
        if let Some(check) = checks.iter().find(|check| check.check == problem.check) {
            problem.rule.clone_from(&check.rule);
        }
        problems.push(candidate.problem);
    }
    problems.truncate(SHOWN);

    let actors = facts.actors.iter().enumerate();
    let stuck = actors.filter(|(index, _)| stalls::is_stuck(facts, &waits, *index));
    Verdict {
        health: health(facts, checks, problems, problem_count),
        troubles,
        stuck: stuck.map(|(_, actor)| actor.id).collect(),
    }
}

fn find(facts: &Facts<'_>, waits: &Waits, memory: &Memory) -> Vec<Finding> {
    let mut findings = growth::findings(facts, memory);
    findings.extend(added::findings(facts));
    findings.extend(stalls::executor(facts));
    for (index, actor) in facts.actors.iter().enumerate() {
        findings.extend(stalls::blocked(facts, waits, index));
        findings.extend(stalls::unanswered(facts, waits, index));
        findings.extend(stalls::old_mail(facts, waits, index));
        findings.extend(stalls::waiting_outside(facts, waits, index));
        findings.extend(stalls::full_mailbox(facts, waits, index));
        findings.extend(overload::slow_mailbox(facts, waits, memory, index));
        findings.extend(faults::breaker(facts, actor));
        findings.extend(restarts::restarts(facts, index));
    }
    for circle in &waits.circles {
        findings.extend(stalls::circle(facts, waits, circle));
    }
    for (protocol, kind) in facts.kinds {
        findings.extend(faults::crashes(facts, protocol, kind));
        if facts.report.covered.contains(protocol) {
            continue;
        }
        findings.extend(requests::lost(protocol, kind));
        for (message, failed) in &kind.requests {
            findings.extend(requests::failures(facts, (protocol, message), failed));
            findings.extend(requests::cancellations(facts, (protocol, message), failed));
            findings.extend(requests::errors(facts, (protocol, message), failed));
        }
    }
    for incident in facts.incidents {
        findings.extend(restarts::incident(facts, incident));
    }
    for tree in facts.dead_trees {
        findings.push(restarts::dead_tree(facts, tree));
    }
    findings
}

fn mark(checks: &mut [Outcome], check: Check, severity: Severity) {
    if let Some(outcome) = checks.iter_mut().find(|outcome| outcome.check == check) {
        outcome.severity = outcome.severity.max(severity);
        (outcome.status, outcome.why_not) = (Status::Wrong, None);
    }
}

fn health(
    facts: &Facts<'_>,
    checks: Vec<Outcome>,
    problems: Vec<Problem>,
    problem_count: usize,
) -> Health {
    let is_checked = |check: &&Outcome| check.status != Status::NotChecked;
    let checked = checks.iter().filter(is_checked).count();
    let text = match (problems.as_slice(), checks.len() - checked) {
        ([], 0) => format!("All well: {checked} checks"),
        ([], left) => format!("Nothing found: {checked} checks, {left} not checked"),
        ([only], _) => only.text.clone(),
        ([first, ..], _) => format!("{problem_count} things are wrong: {}", first.text),
    };
    let worst = problems.first();
    Health {
        status: worst.map_or(Status::Well, |_| Status::Wrong),
        severity: worst.map_or(Severity::Ok, |problem| problem.severity),
        text,
        live: facts.dead_trees.iter().all(|tree| tree.is_optional)
            && facts.executor_stuck_since.is_none(),
        starting: facts.is_starting,
        checked,
        problem_count,
        checks,
        problems,
    }
}
