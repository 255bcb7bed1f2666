//! Notes the events that the checks need, because they leave no trace in a snapshot.

use zctor::observe::FailedRoot;
use zctor::spawning::ActorLabel;
use zctor::stopping::{Place, ShutdownReason};
use zctor::{EventKind, ExitReason};

use super::actors::{Tick, reference};
use crate::model::actor::{Actor, ActorRef, State, find};
use crate::model::encode::seconds;
use crate::model::event::{Event, Kind, Level};
use crate::model::incident::{Crashed, DeadTree, Incident, Mishap};
use crate::model::kind::{self, Crash, Kinds};
use crate::model::recurrence::Offered;
use crate::model::text::{QUOTE_BYTES, TEXT_BYTES, bounded, quoted};
use crate::settings::Declarations;

/// The most incidents that are kept.
const INCIDENTS: usize = 20;

/// An event that adds to an incident.
pub(super) struct Occurrence {
    pub(super) mishap: Mishap,
    protocol: &'static str,
    who: ActorRef,
    others: Vec<ActorRef>,
    /// The actor that crashed, and a clause such as `packer panicked with “…”`.
    cause: Option<(ActorLabel, String)>,
    detail: String,
}

/// Returns the occurrence that an event is, if any.
pub(super) fn occurrence(actors: &[Actor], event: &zctor::Event) -> Option<Occurrence> {
    let label = event.actor()?;
    let who = reference(actors, label);
    let (mishap, others, reason) = match event.kind() {
        EventKind::ChildNotStarted {
            actor,
            reason: reason @ ExitReason::Crashed(_),
            ..
        } => (
            Mishap::NotStarted,
            vec![reference(actors, actor)],
            Some(reason),
        ),
        EventKind::Deadlock { cycle, .. } => {
            let members = cycle.actors().map(|label| reference(actors, label));
            let others = members.filter(|member| member.id != who.id);
            (Mishap::Deadlock, others.collect(), None)
        }
        EventKind::Stopped(reason) | EventKind::Exited(reason) => {
            let last = last_exit(reason)?;
            // A child of `spawn_child` names itself as the child that needed the restarts.
            let is_own = matches!(reason, ExitReason::ShutdownFor(why) if matches!(&**why, ShutdownReason::GaveUp { child, .. } if child.as_str() == label.short().to_string()));
            let mishap = if is_own {
                Mishap::OutOfRestarts
            } else {
                Mishap::GaveUp
            };
            (mishap, Vec::new(), Some(last))
        }
        _ => return None,
    };
    let cause = std::iter::successors(reason, |reason| last_exit(reason)).last();
    Some(Occurrence {
        mishap,
        protocol: label.protocol(),
        who,
        others,
        cause: cause.and_then(|reason| crash_clause(actors, reason)),
        detail: match event.kind() {
            EventKind::Deadlock { cycle, .. } => bounded(cycle, TEXT_BYTES),
            other => bounded(other, TEXT_BYTES),
        },
    })
}

/// Returns the last exit of a child, if `reason` says that its supervisor gave up.
fn last_exit(reason: &ExitReason) -> Option<&ExitReason> {
    match reason {
        ExitReason::ShutdownFor(reason) => match &**reason {
            ShutdownReason::GaveUp { last, .. } => Some(last),
            _ => None,
        },
        _ => None,
    }
}

fn crash_clause(actors: &[Actor], reason: &ExitReason) -> Option<(ActorLabel, String)> {
    let ExitReason::Crashed(crash) = reason else {
        return None;
    };
    let who = reference(actors, crash.actor());
    let verb = if crash.is_panic() {
        "panicked"
    } else {
        "failed"
    };
    let clause = format!("{} {verb} with {}", who.name, quoted(&cause(crash)));
    Some((crash.actor().clone(), clause))
}

/// Looks up the last crash of an actor. One that lived only between two frames has no row, so the
/// last crash of its kind stands for it.
fn crashed(actors: &[Actor], kinds: &Kinds, label: &ActorLabel) -> Crashed {
    let own = find(actors, label.id().get()).and_then(|row| row.track.crash);
    let of_kind = || kinds.get(label.protocol())?.crashes.last;
    Crashed {
        who: reference(actors, label),
        protocol: label.protocol(),
        event: own.or_else(of_kind),
    }
}

/// Returns the error's message, followed by its root cause unless the message quotes that. Both come from a user's
/// `Display`, which `bounded` guards.
pub(super) fn cause(crash: &zctor::stopping::Crash) -> String {
    struct Cause<'a>(&'a zctor::stopping::Crash);
    impl std::fmt::Display for Cause<'_> {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            let text = self.0.cause();
            let source = self.0.failure().and_then(|it| it.as_error().source());
            // A chain of sources may be a cycle.
            let root = std::iter::successors(source, |it| it.source())
                .take(32)
                .last();
            match root
                .map(|it| it.to_string())
                .filter(|it| !text.contains(it))
            {
                Some(root) => write!(f, "{text}: {root}"),
                None => f.write_str(&text),
            }
        }
    }
    bounded(Cause(crash), QUOTE_BYTES)
}

/// Adds an occurrence to the incident of its kind of actor.
pub(super) fn add(
    incidents: &mut Vec<Incident>,
    new: Occurrence,
    actors: &[Actor],
    kinds: &Kinds,
    event: u64,
    tick: Tick,
) {
    let is_same = |old: &Incident| (old.mishap, old.protocol) == (new.mishap, new.protocol);
    let old = incidents.iter().position(is_same);
    let mut incident = match old {
        Some(index) => incidents.remove(index),
        None => Incident::new(new.mishap, new.protocol, new.who.clone()),
    };
    incident.recent.note(tick.clock, 1);
    let (label, clause) = new.cause.unzip();
    if incident
        .cause
        .offer(tick.clock, &clause.unwrap_or_default())
        == Offered::Quoted
    {
        (incident.who, incident.others) = (new.who, new.others);
        incident.crashed = label.map(|label| crashed(actors, kinds, &label));
        (incident.detail, incident.event) = (new.detail, Some(event));
        if new.mishap == Mishap::GaveUp {
            let children = actors
                .iter()
                .filter(|actor| actor.parent == Some(incident.who.id));
            incident.others = children.map(Actor::reference).collect();
        }
    }
    if incidents.len() == INCIDENTS {
        incidents.remove(0);
    }
    incidents.push(incident);
}

/// Counts a crash for its kind of actor. Returns true if the crash is like the one that is quoted.
pub(super) fn count_crash(
    kinds: &mut Kinds,
    actors: &[Actor],
    crash: &zctor::stopping::Crash,
    tick: Tick,
) -> bool {
    let crashes = &mut kinds.entry(crash.actor().protocol()).or_default().crashes;
    crashes.recent.note(tick.clock, 1);
    let offered = crashes.cause.offer(tick.clock, &cause(crash));
    if offered == Offered::Quoted {
        let location = crash.location().map(|location| format!(", at {location}"));
        let place = format!("{}{}", crash.place(), location.unwrap_or_default());
        crashes.example = Some(Crash {
            who: reference(actors, crash.actor()),
            is_panic: crash.is_panic(),
            is_at_start: matches!(crash.place(), Place::State | Place::Start | Place::Restart),
            place: bounded(place, TEXT_BYTES),
            event: None,
        });
    }
    offered != Offered::Different
}

/// Counts crashes for `missed` events, as if those had been like the `read` events of this frame.
/// Otherwise a storm of crashes would seem to have spared most actors.
pub(super) fn count_missed_crashes(kinds: &mut Kinds, missed: u64, read: u64, tick: Tick) {
    for kind in kinds.values_mut() {
        let recent = &mut kind.crashes.recent;
        let crashes = recent.in_this_frame(tick.clock);
        recent.note(tick.clock, crashes.saturating_mul(missed) / read.max(1));
    }
}

/// Brings the dead trees up to date. A known one is kept, because the rows with its names are gone.
pub(super) fn update_dead_trees(
    trees: &mut Vec<DeadTree>,
    roots: &[FailedRoot],
    actors: &[Actor],
    kinds: &Kinds,
    declared: &Declarations,
) {
    trees.retain(|tree| {
        roots
            .iter()
            .any(|root| root.label.id().get() == tree.who.id)
    });
    for root in roots {
        if trees
            .iter()
            .all(|tree| tree.who.id != root.label.id().get())
        {
            let label = root.crashed.as_ref();
            trees.push(DeadTree {
                who: reference(actors, &root.label),
                protocol: root.label.protocol(),
                at: seconds(root.at),
                is_optional: declared.optional_roots.contains(root.label.protocol()),
                gave_up: root.gave_up,
                crashed: label.map(|label| crashed(actors, kinds, label)),
                is_panic: root.is_panic,
                cause: bounded(&root.cause, QUOTE_BYTES),
            });
        }
    }
}

/// Returns an event for each child of a running supervisor that has just stopped as the last of its
/// kind. Other ordinary stops are not recorded, but this one explains why requests are refused.
pub(super) fn stopped_children(
    actors: &[Actor],
    kinds: &Kinds,
    tick: Tick,
) -> impl Iterator<Item = Event> {
    let stopped = actors.iter().filter(move |actor| {
        let is_last = |kind: &kind::Kind| kind.actors.latest() == 0;
        // The snapshot is older than the events, so the event of a kill may be a frame ahead.
        let has_event = |at| tick.now - at <= tick.step * 2.5;
        actor.track.seen_in + 1 == tick.n
            && actor.child_name.is_some()
            && !actor.track.exited_at.is_some_and(has_event)
            && kinds.get(actor.protocol).is_some_and(is_last)
            && (actor.parent.and_then(|id| find(actors, id)))
                .is_some_and(|parent| parent.state == State::Running)
    });
    stopped.map(move |actor| {
        let text = "stopped, and its supervisor has not restarted it".to_owned();
        Event {
            level: Level::Info,
            ..Event::new(tick.now, Kind::Exited, Some(actor.reference()), text)
        }
    })
}
