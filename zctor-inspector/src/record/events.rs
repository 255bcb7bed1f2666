//! Reads the events of the system, and notes those that the checks need.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};

use zctor::observe::{Backtraces, EventKinds};
use zctor::{Crash, EventKind, Events, ExitReason, ShutdownReason, System};

use super::actors::{Tick, reference};
use super::lists::top;
use crate::checks::Incident;
use crate::model::actor::{Actor, ActorRef, position};
use crate::model::encode::seconds;
use crate::model::event::{Event, Kind, Level};
use crate::model::health::Check;
use crate::model::text::{TEXT_BYTES, bounded, counted};
use crate::model::track::RECENT;

/// The most events of a frame that are read, and that are kept.
const READ: usize = 2048;
const KEPT: usize = 100;
const BACKTRACES: usize = 64;
const INCIDENTS: usize = 20;

pub(super) struct EventReader {
    events: Events,
    _backtraces: Backtraces,
    pub(super) last_number: u64,
    /// The inspector's own events for the next frame.
    pending: Vec<Event>,
    missed: u64,
    /// The last panics with a backtrace, by the number of their event. Errors are not kept: they
    /// may own handles, which would keep actors running.
    pub(super) panics: VecDeque<(u64, Crash)>,
    pub(super) incidents: Vec<Incident>,
}

/// An event, with the parts that are kept under its number.
struct Draft {
    event: Event,
    panic: Option<Crash>,
    /// The check, the predicate and the actors that are hurt.
    incident: Option<(Check, &'static str, Vec<ActorRef>)>,
}

impl From<Event> for Draft {
    fn from(event: Event) -> Draft {
        Draft {
            event,
            panic: None,
            incident: None,
        }
    }
}

impl EventReader {
    pub(super) fn new(system: &System) -> EventReader {
        let kinds = EventKinds::CRASHES
            | EventKinds::RESTARTS
            | EventKinds::KILLS
            | EventKinds::CIRCUITS
            | EventKinds::BLOCKED
            | EventKinds::DEADLOCKS;
        EventReader {
            events: system.events_of(kinds).capacity(READ),
            _backtraces: system.capture_backtraces(),
            last_number: 0,
            pending: Vec::new(),
            missed: 0,
            panics: VecDeque::new(),
            incidents: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, event: Event) {
        if self.pending.len() < KEPT {
            self.pending.push(event);
        } else {
            self.missed += 1;
        }
    }

    /// Returns the events of a frame, and the number of crashes.
    pub(super) fn read(&mut self, actors: &mut [Actor], tick: Tick) -> (Vec<Event>, u64) {
        for actor in self.pending.iter_mut().flat_map(|event| &mut event.actor) {
            if let Some(index) = position(actors, actor.id) {
                *actor = actors[index].reference();
            }
        }
        let mut drafts: Vec<_> = self.pending.drain(..).map(Draft::from).collect();
        for event in self.events.try_iter().take(READ + 1) {
            if let EventKind::Missed(count) = event.kind() {
                self.missed += count;
                continue;
            }
            note_exit(actors, &event);
            drafts.extend(draft(actors, &event));
            // This may drop a user's error.
            let _ = catch_unwind(AssertUnwindSafe(move || drop(event)));
        }
        let crashes = drafts
            .iter()
            .filter(|draft| draft.event.kind == Kind::Crashed)
            .count();
        if drafts.len() >= KEPT {
            self.missed += (drafts.len() - (KEPT - 1)) as u64;
            drafts = top(drafts, KEPT - 1, |draft| {
                let is_rare = draft.incident.is_some() || draft.event.kind == Kind::Control;
                (is_rare, draft.panic.is_some(), draft.event.level)
            });
        }
        drafts.sort_by(|a, b| a.event.at.total_cmp(&b.event.at));
        if self.missed > 0 {
            let text = format!(
                "{} left out",
                counted(std::mem::take(&mut self.missed), "more event")
            );
            drafts.push(Event::new(tick.now, Kind::Missed, None, text).into());
        }
        self.incidents
            .retain(|incident| tick.now - incident.at <= RECENT);
        let mut events: Vec<_> = drafts
            .into_iter()
            .map(|draft| self.number(draft, actors, tick))
            .collect();
        events.shrink_to_fit();
        (events, crashes as u64)
    }

    fn number(&mut self, draft: Draft, actors: &mut [Actor], tick: Tick) -> Event {
        self.last_number += 1;
        let event = Event {
            n: self.last_number,
            frame: tick.n,
            ..draft.event
        };
        if let Some(panic) = draft.panic {
            if self.panics.len() == BACKTRACES {
                self.panics.pop_front();
            }
            self.panics.push_back((event.n, panic));
        }
        let Some(who) = &event.actor else {
            return event;
        };
        if let (Kind::Crashed, Some(index)) = (event.kind, position(actors, who.id)) {
            // Not every panic has a backtrace: an earlier one with it tells more.
            let crash = &mut actors[index].track.crash;
            if event.has_backtrace || !self.panics.iter().any(|(n, _)| Some(*n) == *crash) {
                *crash = Some(event.n);
            }
        }
        if let Some((check, predicate, mut others)) = draft.incident {
            if check == Check::Restarts && others.is_empty() {
                let children = actors.iter().filter(|actor| actor.parent == Some(who.id));
                others.extend(children.map(Actor::reference));
            }
            self.incidents
                .retain(|old| (old.check, old.who.id) != (check, who.id));
            if self.incidents.len() == INCIDENTS {
                self.incidents.remove(0);
            }
            self.incidents.push(Incident {
                check,
                predicate,
                at: event.at,
                who: who.clone(),
                others,
                detail: event.text.clone(),
                event: Some(event.n),
            });
        }
        event
    }
}

/// Notes in its row that an actor has ended for a reason of its own.
fn note_exit(actors: &mut [Actor], event: &zctor::Event) {
    if let EventKind::Exited(reason) = event.kind()
        && !matches!(reason, ExitReason::Shutdown)
        && let Some(index) = event
            .actor()
            .and_then(|label| position(actors, label.id().get()))
    {
        actors[index].track.exited_at = Some(seconds(event.since_start()));
    }
}

/// Describes an event, unless another one says the same.
fn draft(actors: &[Actor], source: &zctor::Event) -> Option<Draft> {
    let at = seconds(source.since_start());
    let kind = match source.kind() {
        EventKind::ChildStarted { actor, .. } => {
            let child = Some(reference(actors, actor));
            return Some(Event::new(at, Kind::Restarted, child, "restarted".to_owned()).into());
        }
        EventKind::Started
        | EventKind::ChildExited { .. }
        | EventKind::Stopped(ExitReason::Crashed(_))
        | EventKind::Exited(ExitReason::Crashed(_) | ExitReason::Shutdown) => return None,
        EventKind::Exited(_) | EventKind::Stopped(_) => Kind::Exited,
        EventKind::Crashed(_) => Kind::Crashed,
        EventKind::ChildNotStarted { .. } => Kind::NotStarted,
        EventKind::Circuit { .. } => Kind::Circuit,
        EventKind::Blocked { .. } => Kind::Blocked,
        EventKind::GivenUp { .. } => Kind::GivenUp,
        EventKind::Deadlock { .. } => Kind::Deadlock,
        _ => Kind::Other,
    };
    let actor = source.actor().map(|label| reference(actors, label));
    let id = actor.as_ref().map(|actor| actor.id);
    let mut draft = Draft::from(Event::new(
        at,
        kind,
        actor,
        bounded(source.kind(), TEXT_BYTES),
    ));
    match source.kind() {
        EventKind::Crashed(crash) => {
            draft.event.location = crash
                .location()
                .map(|location| bounded(location, TEXT_BYTES));
            draft.event.has_backtrace = crash.is_panic() && crash.backtrace().is_some();
            draft.panic = draft.event.has_backtrace.then(|| crash.clone());
        }
        EventKind::ChildNotStarted {
            actor,
            reason: ExitReason::Crashed(_),
            ..
        } => {
            let child = vec![reference(actors, actor)];
            draft.incident = Some((Check::Restarts, "could not start a child", child));
        }
        EventKind::Deadlock { cycle, .. } => {
            let members = cycle.actors().map(|label| reference(actors, label));
            let others = members.filter(|member| Some(member.id) != id);
            draft.incident = Some((Check::Circle, "was in a deadlock", others.collect()));
        }
        EventKind::Stopped(ExitReason::ShutdownFor(reason))
        | EventKind::Exited(ExitReason::ShutdownFor(reason))
            if matches!(**reason, ShutdownReason::GaveUp { .. }) =>
        {
            draft.event.level = Level::Error;
            draft.incident = Some((
                Check::Restarts,
                "gave up restarting its children",
                Vec::new(),
            ));
        }
        _ => {}
    }
    Some(draft)
}
