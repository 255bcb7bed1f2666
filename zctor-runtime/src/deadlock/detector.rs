//! Searches for cycles of waits, confirms and reports them: see `deadlock/mod.rs`.

use std::borrow::Borrow;
use std::sync::Arc;

use crate::deadlock::cycle::{Awaited, WaitCycle, WaitStep, knot};
use crate::deadlock::grace::has_stood;
use crate::deadlock::{Member, Suspicion, Verdict, Wait, Waiter, ids};

/// Confirms the cycles that `actor`, which has just come to rest, may be on. If there is none,
/// searches for one.
pub(crate) fn examine(actor: Arc<dyn Waiter>) {
    let waits = actor.waits();
    let Some(suspicions) = waits.while_resting(|waiting| std::mem::take(&mut waiting.suspicions))
    else {
        return;
    };
    let (mut reported, mut unsure) = (false, Vec::new());
    for suspicion in suspicions {
        match confirm(&suspicion) {
            Finding::Deadlock => {
                report(&suspicion);
                reported = true;
            }
            Finding::Unsure => unsure.push(suspicion),
            Finding::Over => {}
        }
    }
    if !unsure.is_empty() {
        waits.while_resting(|waiting| waiting.suspicions.append(&mut unsure));
    } else if !reported {
        search(actor);
    }
}

/// Searches for a cycle from `start`, or from an actor that is being stopped and that `start`
/// waits for. Returns true if it has found one.
pub fn search(start: Arc<dyn Waiter>) -> bool {
    let mut stopping = Vec::new();
    suspect(start, &mut stopping)
        || stopping
            .into_iter()
            .any(|other| suspect(other, &mut Vec::new()))
}

/// Returns whether there is a cycle from `start` to itself, and has its members confirm it. Adds
/// the actors on the way that are being stopped to `stopping`.
fn suspect(start: Arc<dyn Waiter>, stopping: &mut Vec<Arc<dyn Waiter>>) -> bool {
    let home = Arc::clone(&start);
    let edges = |waiter: &Arc<dyn Waiter>| {
        let mut edges = Vec::new();
        for wait in closed_waits(&**waiter, &home, stopping) {
            let target = Arc::clone(&wait.target);
            edges.push((wait, target));
        }
        edges
    };
    let Some(knot) = knot(start, |waiter| waiter.key(), edges) else {
        return false;
    };
    let (mut members, mut subtasks) = (Vec::new(), Vec::new());
    for (waiter, waits) in knot.members {
        let by_state = waits.iter().any(Wait::is_by_state);
        let rests = waiter.waits().while_resting(|waiting| waiting.rests);
        if !by_state && rests.is_none() {
            // It is polled just now, and will search itself when it rests.
            return true;
        }
        members.push(Member {
            waits: ids(&waits),
            rests: rests.filter(|_| !by_state),
            polls: polls(&waits),
            waiter,
        });
        subtasks.extend(waits.into_iter().filter(|wait| wait.subtask.is_some()));
    }
    let path = knot.path;
    let suspicion = Arc::new(Suspicion { members, path });
    for member in &suspicion.members {
        let waits = member.waiter.waits();
        let suspicion = Arc::clone(&suspicion);
        waits.while_resting(|waiting| waiting.suspicions.push(suspicion));
    }
    for member in &suspicion.members {
        if member.rests.is_some() {
            member.waiter.waits().wake(&*member.waiter);
        }
    }
    subtasks.iter().for_each(Wait::wake);
    true
}

/// Returns all waits of `waiter`, in a handler or by its state; none if it may go on although they
/// do not end.
fn closed_waits(
    waiter: &dyn Waiter,
    home: &Arc<dyn Waiter>,
    stopping: &mut Vec<Arc<dyn Waiter>>,
) -> Vec<Wait> {
    let mut all = waiter.waits().list();
    if all.is_empty() {
        all = waiter.by_state(home);
    }
    let mut closed = Vec::new();
    for wait in all {
        if wait.is_open() {
            return Vec::new();
        }
        if wait.what == Awaited::Shutdown {
            // It waits for itself, gets the error, and goes on: no other actor is on that cycle.
            if waiter.key() != home.key() {
                return Vec::new();
            }
            let target = Arc::clone(home);
            closed.push(Wait { target, ..wait });
            continue;
        }
        if !wait.ends_by_kill() || wait.target.key() == home.key() {
            closed.push(wait);
            continue;
        }
        let by_state = wait.is_by_state();
        stopping.push(wait.target);
        // A plan waits for the end of all that it stops, a handler perhaps only for
        // the first of several events.
        if !by_state {
            return Vec::new();
        }
    }
    closed
}

enum Finding {
    Deadlock,
    /// Not all members have come to rest again; the last one will look.
    Unsure,
    /// A member has other waits now, or none. If it is only polled just now, it will search.
    Over,
}

fn confirm(suspicion: &Suspicion) -> Finding {
    let mut sure = true;
    for member in &suspicion.members {
        let Some(rests) = member.rests else {
            let (home, _) = &suspicion.path[0];
            let waits = closed_waits(&*member.waiter, home, &mut Vec::new());
            if ids(&waits) != member.waits {
                return Finding::Over;
            }
            continue;
        };
        let again = member.waiter.waits().while_resting(|waiting| {
            let waits = waiting.waits();
            let same = ids(&waits) == member.waits && !waits.iter().any(|wait| wait.is_open());
            let polled = || {
                let polls = polls(&waits);
                polls
                    .iter()
                    .zip(&member.polls)
                    .all(|(now, then)| now > then)
            };
            same.then(|| waiting.rests > rests && polled())
        });
        match again.flatten() {
            None => return Finding::Over,
            Some(again) => sure &= again,
        }
    }
    if sure {
        Finding::Deadlock
    } else {
        Finding::Unsure
    }
}

/// Returns how often the subtasks among `waits` were polled and stayed pending.
fn polls<W: Borrow<Wait>>(waits: &[W]) -> Vec<u64> {
    let mut polls = Vec::new();
    for wait in waits {
        polls.extend(wait.borrow().subtask.as_ref().map(|subtask| subtask.polls));
    }
    polls
}

/// Returns true once for a cycle, which several of its members may confirm at the same time, each
/// beginning with itself.
fn is_first_report(path: &[(Arc<dyn Waiter>, Wait)]) -> bool {
    let fingerprint = path
        .iter()
        .fold(0, |sum, (_, wait)| wait.id.wrapping_add(sum));
    let in_handlers = path.iter().filter(|(_, wait)| !wait.is_by_state());
    let keeper = in_handlers.min_by_key(|(_, wait)| wait.id);
    keeper.is_some_and(|(waiter, _)| waiter.waits().claim_event(fingerprint))
}

/// Returns the position of the wait that a timeout would end first. A timeout around the wait counts as the latest,
/// because its time is not recorded.
fn first_to_time_out(path: &[(Arc<dyn Waiter>, Wait)]) -> Option<usize> {
    let is_limited =
        |waiter: &dyn Waiter| waiter.waits().while_resting(|it| it.limited) == Some(true);
    let timed = path.iter().enumerate().filter(|(_, (waiter, wait))| {
        wait.can_fail() && (wait.deadline.is_some() || is_limited(&**waiter))
    });
    let first = timed.min_by_key(|(_, (_, wait))| (wait.deadline.is_none(), wait.deadline));
    first.map(|(position, _)| position)
}

/// Ends waits of a confirmed cycle with an error, unless the cycle is in its grace.
fn report(suspicion: &Suspicion) {
    let path = &suspicion.path;
    let by_kill = path.iter().any(|(_, wait)| wait.ends_by_kill());
    // A verdict ends the wait for a permit without an error, so such a cycle is no deadlock.
    let permit = path
        .iter()
        .position(|(_, wait)| wait.what == Awaited::Permit);
    let first = path.iter().position(|(_, wait)| wait.can_fail());
    // If a stop timeout will kill an actor of the cycle, that frees the others. So only that actor, the first of
    // the path, gets the error.
    let first = first.filter(|position| *position == 0 || !by_kill);
    // While a stop waits, the child that is to start after it answers no caller. No timeout is worth that outage.
    let delays_restart = by_kill && path.iter().any(|(_, wait)| wait.what == Awaited::Begin);
    let timed = first_to_time_out(path).filter(|_| !delays_restart || first.is_none());
    let Some(first) = permit.or(timed).or(first) else {
        return;
    };
    let is_hopeless = suspicion.members.len() == 1
        || timed.is_none() && path.iter().any(|(_, wait)| wait.is_by_state());
    if permit.is_none() && !is_hopeless && !has_stood(&suspicion.members, search) {
        return;
    }
    let ends_only_first = by_kill || permit.or(timed).is_some();
    let mut steps = Vec::new();
    for (waiter, wait) in path[first..].iter().chain(&path[..first]) {
        // The supervisor and its plan have the same name.
        if wait.what != Awaited::Turn {
            steps.push(WaitStep {
                who: waiter.label(),
                message: wait.message,
                what: wait.what,
            });
        }
    }
    let cycle = WaitCycle::new(steps);
    if permit.is_none() && is_first_report(path) {
        path[first].0.record_deadlock(&cycle);
    }
    for (position, (waiter, wait)) in path.iter().enumerate() {
        if position != first && (ends_only_first || wait.what != Awaited::Capacity) {
            continue;
        }
        let verdict = Verdict {
            wait: wait.id,
            cycle: cycle.clone(),
        };
        // Also for an actor that is polled just now: it may wait for the same again.
        let waits = waiter.waits();
        let replaced = waits.set_verdict(verdict);
        drop(replaced);
        waits.wake(&**waiter);
        wait.wake();
    }
}
