//! Tells causes from symptoms. A symptom is not shown as a problem, but as a part of its cause.
//!
//! `waits.rs` does this for single actors that wait for one another. This file does it for kinds of
//! actors, and across checks: if `Api` times out because it waits for `Db`, and `Db` restarts again
//! and again, the restarts are the one problem.

use std::cmp::Reverse;

use super::dependencies::DEPTH;
use super::merge::Candidate;
use super::stores;
use crate::model::health::{Check, Severity};

/// The most symptoms that the detail of a problem names.
const SYMPTOMS: usize = 2;

/// Removes the symptoms, and adds their severity and their actors to their causes.
pub(super) fn fold(mut all: Vec<Candidate>) -> Vec<Candidate> {
    all.sort_by(|a, b| a.problem.since.total_cmp(&b.problem.since));
    all.sort_by_key(|candidate| (candidate.key.check, !candidate.was_shown));
    let mut symptoms = vec![Vec::new(); all.len()];
    // From the likeliest symptom on. A removed one cannot be a cause, so a cycle leaves one problem.
    for index in (0..all.len()).rev() {
        let causes = all.iter().enumerate().filter(|(other, _)| *other != index);
        let distances = causes.filter_map(|(other, cause)| {
            let distance = distance(cause, &all[index], other < index)?;
            Some((Reverse((cause.problem.severity, distance)), other))
        });
        let Some((_, cause)) = distances.min() else {
            continue;
        };
        let (symptom, theirs) = (all.remove(index), symptoms.remove(index));
        let cause = cause - usize::from(cause > index);
        absorb(&mut all[cause], &mut symptoms[cause], symptom, theirs);
    }
    for (candidate, symptoms) in all.iter_mut().zip(symptoms) {
        let detail = &mut candidate.problem.detail;
        for symptom in symptoms.iter().take(SYMPTOMS) {
            let separator = if detail.is_empty() { "" } else { "; " };
            *detail = format!("{detail}{separator}{symptom}");
        }
    }
    all
}

/// Returns `None` unless `cause` explains `symptom`. Otherwise it returns how far down the symptom's
/// dependencies the cause lies: the farthest cause is the true one.
fn distance(cause: &Candidate, symptom: &Candidate, comes_first: bool) -> Option<usize> {
    let (check, ties) = (symptom.key.check, &symptom.ties);
    if let Some(explains) = stores::explains(cause, symptom) {
        return explains.then_some(DEPTH + 1);
    }
    match check {
        Check::KEYED_STARTS if cause.ties.is_failed_start => {
            return ties.explains.contains(&cause.key.protocol?).then_some(0);
        }
        Check::Executor | Check::Added(_) => return None,
        Check::Blocked | Check::FullMailbox | Check::OldMail | Check::Failures
            if cause.key.check == Check::Executor =>
        {
            return Some(usize::MAX);
        }
        Check::Circle | Check::Blocked => return None,
        Check::Breaker if ties.is_timeout && cause.key.check == Check::Failures => {
            return (cause.ties.is_timeout && cause.key.protocol == symptom.key.protocol)
                .then_some(0);
        }
        Check::Failures if ties.is_timeout && cause.key.check == Check::Breaker => return None,
        _ if ties.is_unreachable && cause.ties.explains_unreachable => return Some(DEPTH + 1),
        _ => {}
    }
    // Another crate knows why requests fail, but a crash has its own error, which tells more.
    let is_crash = ties.is_crash || check == Check::Restarts;
    if is_crash && matches!(cause.key.check, Check::Added(_)) {
        return None;
    }
    // A warning about one connection must not hide that most requests of its kind fail.
    let is_crashing = matches!(cause.key.check, Check::Restarts | Check::Crashes);
    let is_stall = matches!(
        cause.key.check,
        Check::Blocked | Check::FullMailbox | Check::OldMail
    );
    let is_receiver = ties.receiver.is_some_and(|id| cause.blamed.contains(&id));
    let is_enough = cause.problem.severity >= symptom.problem.severity
        || (is_stall && is_receiver && ties.is_timeout)
        || (cause.ties.is_overloaded && (ties.is_timeout || ties.is_unreachable))
        || (is_crashing && (ties.is_crash || check == Check::Breaker));
    // Stalls and restarts are about certain actors, and another actor of the kind is no cause.
    let is_same_actor = !matches!(check, Check::FullMailbox | Check::OldMail | Check::Restarts)
        || symptom.blamed.iter().all(|id| cause.blamed.contains(id))
        || (cause.key.check == Check::Restarts && check != Check::Restarts);
    let kinds = symptom.key.protocol.iter().chain(&ties.depends_on);
    let explained = kinds.enumerate().filter(|&(distance, kind)| {
        let is_cause = distance > 0 || (comes_first && is_same_actor);
        let is_about = cause.key.protocol == Some(kind)
            || (distance > 0
                && cause
                    .ties
                    .absorbed
                    .iter()
                    .any(|key| key.protocol == Some(kind)));
        cause.ties.explains.contains(kind) || (is_about && is_enough && is_cause)
    });
    explained.map(|(distance, _)| distance).last()
}

fn absorb(cause: &mut Candidate, texts: &mut Vec<String>, symptom: Candidate, theirs: Vec<String>) {
    let (problem, other) = (&mut cause.problem, symptom.problem);
    // The worst effect on callers is named first, and mere repetitions of the cause not at all.
    if other.check == Check::Failures {
        let position = if other.severity == Severity::Critical {
            0
        } else {
            texts.len()
        };
        texts.insert(position, other.detail);
    } else if let Check::Added(_) = other.check {
        match symptom.seen_at >= cause.seen_at {
            true if stores::is_fault(other.check) => {
                texts.push(format!("{} ({})", other.text, other.detail))
            }
            true => texts.push(other.text),
            false => {}
        }
    } else if other.protocol != problem.protocol
        && !symptom.ties.is_crash
        && other.check != Check::Restarts
        // Those actors wait for their store, so "stuck in a handler" would mislead.
        && !(other.check == Check::Blocked && other.protocol.is_some_and(|kind| cause.ties.explains.contains(&kind)))
    {
        texts.push(other.text);
    }
    texts.extend(theirs);
    problem.severity = problem.severity.max(other.severity);
    problem.event = problem.event.or(other.event);
    cause.ties.absorbed.push(symptom.key);
    cause.ties.absorbed.extend(symptom.ties.absorbed);
    cause.affected.extend(symptom.blamed);
    cause.affected.extend(symptom.affected);
}
