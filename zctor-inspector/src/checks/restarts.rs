//! The checks of supervision: repeated restarts, incidents, and trees that are dead.

use super::dependencies::named_in;
use super::facts::Facts;
use super::finding::{Finding, Hurts, Key};
use crate::model::actor::{Actor, ActorRef, State, find};
use crate::model::health::Check;
use crate::model::incident::{Crashed, DeadTree, Incident, Mishap};
use crate::model::limits::{CRITICAL_SHARE, REPEATED};
use crate::model::text::{counted, quoted, span};
use crate::model::track::RECENT;

/// The seconds within which the exits of a child and its supervisor are considered one.
const TOGETHER: f64 = 0.5;
/// The seconds for which a child may wait for its restart.
const LONG_BACKOFF: f64 = 10.0;
const GAVE_UP: &str = "gave up restarting its children";

/// Finds children that keep restarting, wait long for a restart, or have used the last restart of their supervisor.
pub(super) fn restarts(facts: &Facts<'_>, index: usize) -> Option<Finding> {
    let (actor, clock) = (&facts.actors[index], facts.clock);
    let exited_at = own_exit(facts, actor).filter(|_| actor.state != State::Ended)?;
    let parent = supervisor_of(actor).and_then(|id| find(facts.actors, id));
    let budget = parent.and_then(|parent| parent.budget.as_ref());
    let count = actor.track.faults.sum().restarts;
    let since = actor.track.faults.first(|faults| faults.restarts);
    let since = since.unwrap_or(exited_at);

    // During a long backoff nothing happens, but the child is not well.
    let is_ongoing =
        clock.expects_more(since, exited_at, count as usize) || actor.state == State::Restarting;
    let is_last = actor.restarts_left == Some(0)
        && actor.restarts > 0
        && clock.now - exited_at <= budget.map_or(RECENT, |budget| budget.within);
    let is_repeated = count >= REPEATED && is_ongoing;
    let down_for = clock.now - exited_at;
    let is_down = !is_repeated && actor.state == State::Restarting && down_for >= LONG_BACKOFF;
    if !(is_last || is_repeated || is_down) {
        return None;
    }

    let mut detail = match is_down {
        true => format!("it has been down for {}", span(down_for)),
        false => format!("{} within a minute", counted(count, "restart")),
    };
    if let Some(budget) = budget {
        let within = span(budget.within);
        detail = format!(
            "{detail}; its supervisor allows {} within {within}",
            budget.max
        );
    }
    let crashes = facts.kinds.get(actor.protocol).map(|kind| &kind.crashes);
    let crashes = crashes.filter(|_| actor.failed > 0 || actor.track.crash.is_some());
    let crash = crashes.and_then(|crashes| crashes.cause.text().zip(crashes.example.as_ref()));
    let [crashes_with, crash_with] = ["s", ""].map(|ending| match crash {
        Some((cause, example)) => {
            let verb = if example.is_panic { "panic" } else { "fail" };
            format!("{verb}{ending} with {} and ", quoted(cause))
        }
        None => String::new(),
    });
    let singular = match parent {
        Some(parent) if is_last => {
            format!("{crashes_with}ends {} with one more crash", parent.name)
        }
        None if is_last => format!("{crashes_with}exits permanently with one more crash"),
        _ if is_down => format!("{crashes_with}waits for its restart"),
        _ => format!("{crashes_with}restarts again and again"),
    };
    let plural = if is_down {
        format!("{crash_with}wait for their restart")
    } else if is_ongoing {
        format!("{crash_with}restart again and again")
    } else {
        let whose = parent.map_or(
            "their last restart",
            |_| "the last restart of their supervisor",
        );
        format!("have used {whose}")
    };
    let mut finding = Finding::about(actor, Check::Restarts, since, [&singular, &plural], detail);
    finding.key.topic.clear();
    finding.hurts = Hurts::Relatives(index);
    finding.event = actor.track.crash;
    if let Some((cause, _)) = crash {
        finding.ties.depends_on = named_in(facts, actor.protocol, Some(cause));
    }
    Some(finding.critical_if(is_ongoing && (is_last || actor.state == State::Restarting)))
}

/// Returns None for a child of `spawn_child`, which has its own budget.
fn supervisor_of(actor: &Actor) -> Option<u64> {
    actor.parent.filter(|_| actor.child_name.is_some())
}

/// Returns the last time that the actor exited for a reason of its own. The children of a killed
/// supervisor are killed too, which is not their fault.
fn own_exit(facts: &Facts<'_>, actor: &Actor) -> Option<f64> {
    let at = actor.track.exited_at?;
    let parent = actor.parent.and_then(|id| find(facts.actors, id));
    let parent_at = parent.and_then(|parent| parent.track.exited_at);
    let is_own = actor.track.faults.sum().failed > 0
        || parent_at.is_none_or(|other| (other - at).abs() > TOGETHER);
    is_own.then_some(at)
}

/// Returns the siblings and children that restarted for no reason of their own. If no restart is
/// left, it returns all of them and the supervisor.
pub(super) fn relatives(facts: &Facts<'_>, actor: &Actor) -> Vec<ActorRef> {
    let is_hurt = |other: &&Actor| {
        let is_near = other
            .parent
            .is_some_and(|id| id == actor.id || Some(id) == supervisor_of(actor));
        if actor.restarts_left == Some(0) {
            is_near || Some(other.id) == supervisor_of(actor)
        } else {
            is_near
                && other.track.faults.sum().restarts > 0
                && own_exit(facts, other).is_none_or(|at| facts.clock.now - at > RECENT)
        }
    };
    let others = facts.actors.iter().filter(|other| other.id != actor.id);
    others.filter(is_hurt).map(Actor::reference).collect()
}

/// Reports deadlocks, failed starts and supervisors that give up, while they keep happening.
pub(super) fn incident(facts: &Facts<'_>, incident: &Incident) -> Option<Finding> {
    let since = incident.recent.first();
    // A child without restarts stays dead, so its one event stands for as long as it is remembered.
    let lasts = incident.mishap == Mishap::OutOfRestarts;
    let since = since.filter(|_| lasts || incident.recent.is_ongoing(facts.clock))?;
    let (check, predicate) = match incident.mishap {
        Mishap::Deadlock => (Check::Circle, "was in a deadlock"),
        Mishap::NotStarted => (Check::Restarts, "could not start a child"),
        Mishap::GaveUp => (Check::Restarts, GAVE_UP),
        Mishap::OutOfRestarts => (Check::Restarts, "used up its restarts, and has exited"),
    };
    // A dead tree is the same problem, and lasts.
    let is_dead = |tree: &DeadTree| tree.protocol == incident.protocol;
    if check == Check::Restarts && facts.dead_trees.iter().any(is_dead) {
        return None;
    }
    let text = match incident.cause.text().unwrap_or_default() {
        "" => format!("{} {predicate}", incident.who.name),
        cause => format!("{cause}, so {} {predicate}", incident.who.name),
    };
    let key = Key::new(check, incident.protocol, predicate);
    let mut finding = Finding::new(key, since, text, incident.detail.clone());
    if incident.recent.total() > 1 {
        let times = counted(incident.recent.total(), "time");
        finding.detail = format!("{times} within a minute; for example: {}", finding.detail);
    }
    let crashed = incident.crashed.as_ref();
    // A child that could not start may never have existed.
    let cause = crashed.filter(|_| incident.mishap != Mishap::NotStarted);
    blame_crash(&mut finding, &incident.who, &incident.others, cause);
    finding.event = finding.event.or(incident.event);
    if check == Check::Restarts {
        finding.ties.explains = crashed.iter().map(|it| it.protocol).collect();
        finding.ties.explains.push(incident.protocol);
    }
    // One connection's supervisor among thousands, or one deadlock, is not an outage.
    let is_alive = find(facts.actors, incident.who.id).is_some_and(|row| row.state != State::Ended);
    let is_only_one = check == Check::Restarts && facts.live(incident.protocol) <= is_alive.into();
    let lately = incident.recent.lately(facts.clock);
    let share = facts
        .kinds
        .get(incident.protocol)
        .map_or(1.0, |kind| kind.crashed_share(lately));
    Some(finding.critical_if(is_only_one || (lately >= REPEATED && share >= CRITICAL_SHARE)))
}

/// Makes the crashed actor the cause, if there is one. Its supervisor is then only hurt.
fn blame_crash(
    finding: &mut Finding,
    supervisor: &ActorRef,
    others: &[ActorRef],
    crashed: Option<&Crashed>,
) {
    let who = crashed.map_or(supervisor, |crashed| &crashed.who);
    let all = std::iter::once(supervisor).chain(others);
    finding.hurts = Hurts::Known(all.filter(|it| it.id != who.id).cloned().collect());
    finding.who = Some(who.clone());
    finding.event = crashed.and_then(|crashed| crashed.event);
}

/// Reports a root supervisor that has failed, until the program starts it again.
pub(super) fn dead_tree(facts: &Facts<'_>, tree: &DeadTree) -> Finding {
    let predicate = if tree.gave_up {
        GAVE_UP
    } else {
        "has failed permanently"
    };
    let verb = if tree.is_panic { "panicked" } else { "failed" };
    let (name, cause) = (&tree.who.name, quoted(&tree.cause));
    let text = match &tree.crashed {
        Some(Crashed { who, .. }) if who.id != tree.who.id => {
            format!("{} {verb} with {cause}, so {name} {predicate}", who.name)
        }
        _ => format!("after {cause}, {name} {predicate}"),
    };
    let effect = if tree.is_optional {
        ""
    } else {
        ", so `/healthz` fails"
    };
    let detail = format!("the whole tree has stopped and no supervisor restarts it{effect}");
    let key = Key::new(Check::Restarts, tree.protocol, GAVE_UP);
    let mut finding = Finding::new(key, tree.at, text, detail).critical_if(!tree.is_optional);
    blame_crash(&mut finding, &tree.who, &[], tree.crashed.as_ref());
    finding.plural = Some(format!("{} trees have failed permanently", tree.protocol));

    // The kinds of the tree, without those that also live elsewhere.
    let mut kinds = vec![tree.protocol];
    let mut next = 0;
    while let Some(kind) = kinds.get(next).map(|protocol| facts.kinds.get(protocol)) {
        for child in kind.iter().flat_map(|kind| &kind.children) {
            if !kinds.contains(child) {
                kinds.push(child);
            }
        }
        next += 1;
    }
    kinds.retain(|protocol| facts.live(protocol) == 0);
    kinds.extend(tree.crashed.iter().map(|crashed| crashed.protocol));
    finding.ties.explains = kinds;
    finding
}
