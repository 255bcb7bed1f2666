//! Reads the events of the system, and notes those that the checks need.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};

use zctor::observe::Observe;
use zctor::observe::{Backtraces, EventKinds};
use zctor::stopping::Crash;
use zctor::{EventKind, Events, ExitReason, System};

use super::actors::{Tick, reference};
use super::history::History;
use super::incidents::{self, Occurrence};
use super::lists::top;
use super::unknown_keys::UnknownKeys;
use crate::model::actor::{Actor, position};
use crate::model::encode::seconds;
use crate::model::event::{Event, Kind, Level};
use crate::model::health::Health;
use crate::model::incident::{Incident, Mishap};
use crate::model::kind::Kinds;
use crate::model::text::{TEXT_BYTES, bounded, counted};

/// The most events of a frame that are read, and that are kept.
const READ: usize = 2048;
const KEPT: usize = 100;
const BACKTRACES: usize = 64;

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
    /// The protocol, if this is a crash that is counted for it.
    crash_of: Option<&'static str>,
    /// True if the crash is like the one that is quoted for its protocol.
    is_example: bool,
    incident: Option<Occurrence>,
}

impl From<Event> for Draft {
    fn from(event: Event) -> Draft {
        Draft {
            event,
            panic: None,
            crash_of: None,
            is_example: false,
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

    /// Returns true if the backtrace of event `n` is kept.
    pub(super) fn has_backtrace(&self, n: u64) -> bool {
        self.panics.binary_search_by_key(&n, |(n, _)| *n).is_ok()
    }

    /// Returns true if the backtrace of event `n` is kept, and is from the location of `event`.
    fn has_backtrace_for(&self, n: u64, event: &Event) -> bool {
        let kept = self.panics.iter().find(|(number, _)| *number == n);
        let location = kept.and_then(|(_, panic)| panic.location());
        location.is_some_and(|it| event.location == Some(bounded(it, TEXT_BYTES)))
    }

    /// Keeps the last panics of the frames in `history`, and the ones that `health` cites.
    pub(super) fn drop_old_panics(&mut self, history: &History, health: &Health) {
        let oldest = history.since(0).find_map(|moment| moment.events.first());
        let mut later = self.panics.len();
        self.panics.retain(|(n, _)| {
            later -= 1;
            (later < BACKTRACES && oldest.is_some_and(|event| event.n <= *n)) || health.cites(*n)
        });
    }

    /// Returns the events of a frame, and the number of crashes.
    pub(super) fn read(
        &mut self,
        actors: &mut [Actor],
        kinds: &mut Kinds,
        unknown_keys: &mut UnknownKeys,
        tick: Tick,
    ) -> (Vec<Event>, u64) {
        for actor in self.pending.iter_mut().flat_map(|event| &mut event.actor) {
            if let Some(index) = position(actors, actor.id) {
                *actor = actors[index].reference();
            }
        }
        let mut drafts: Vec<_> = self.pending.drain(..).map(Draft::from).collect();
        let (mut read, mut missed) = (0, 0);
        for event in self.events.try_iter().take(READ + 1) {
            if let EventKind::Missed(count) = event.kind() {
                missed += count;
                continue;
            }
            read += 1;
            note_exit(actors, &event);
            let mut draft = draft(actors, &event);
            if let (Some(draft), EventKind::Crashed(crash)) = (&mut draft, event.kind()) {
                if unknown_keys.excuse(crash, tick) {
                    draft.event.level = Level::Info;
                    // Its callers have their answers, although it has handled nothing.
                    if let Some(index) = position(actors, crash.actor().id().get()) {
                        actors[index].track.progress_at = tick.now;
                    }
                } else {
                    draft.crash_of = Some(crash.actor().protocol());
                    draft.is_example = incidents::count_crash(kinds, actors, crash, tick);
                }
            }
            drafts.extend(draft);
            // This may drop a user's error.
            let _ = catch_unwind(AssertUnwindSafe(move || drop(event)));
        }
        incidents::count_missed_crashes(kinds, missed, read, tick);
        self.missed += missed;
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
        self.incidents.retain_mut(|incident| {
            incident.recent.note(tick.clock, 0);
            incident.recent.first().is_some()
        });
        let mut events: Vec<_> = drafts
            .into_iter()
            .map(|draft| self.number(draft, actors, kinds, tick))
            .collect();
        events.shrink_to_fit();
        (events, crashes as u64)
    }

    fn number(
        &mut self,
        draft: Draft,
        actors: &mut [Actor],
        kinds: &mut Kinds,
        tick: Tick,
    ) -> Event {
        self.last_number += 1;
        let event = Event {
            n: self.last_number,
            frame: tick.n,
            ..draft.event
        };
        self.panics.extend(draft.panic.map(|it| (event.n, it)));
        let Some(who) = &event.actor else {
            return event;
        };
        // Not every panic has a backtrace: an earlier one of the same location tells more.
        let remember = |crash: &mut Option<u64>| {
            if event.has_backtrace || !crash.is_some_and(|n| self.has_backtrace_for(n, &event)) {
                *crash = Some(event.n);
            }
        };
        if let Some(actor) = position(actors, who.id).map(|index| &mut actors[index]) {
            match (event.kind, kinds.get_mut(actor.protocol)) {
                (Kind::Crashed, _) => remember(&mut actor.track.crash),
                (Kind::Exited, Some(kind)) => kind.last_exit = Some((actor.id, event.n)),
                _ => {}
            }
        }
        if let Some(kind) = draft.crash_of.and_then(|protocol| kinds.get_mut(protocol)) {
            remember(&mut kind.crashes.last);
            if let Some(example) = kind.crashes.example.as_mut().filter(|_| draft.is_example) {
                remember(&mut example.event);
            }
        }
        if let Some(occurrence) = draft.incident {
            let incidents = &mut self.incidents;
            incidents::add(incidents, occurrence, actors, kinds, event.n, tick);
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
    let mut draft = Draft::from(Event::new(
        at,
        kind,
        actor,
        bounded(source.kind(), TEXT_BYTES),
    ));
    if let EventKind::Crashed(crash) = source.kind() {
        let location = crash.location();
        draft.event.location = location.map(|location| bounded(location, TEXT_BYTES));
        draft.event.has_backtrace = crash.is_panic() && crash.backtrace().is_some();
        draft.panic = draft.event.has_backtrace.then(|| crash.clone());
    }
    draft.incident = incidents::occurrence(actors, source);
    if draft
        .incident
        .as_ref()
        .is_some_and(|incident| matches!(incident.mishap, Mishap::GaveUp | Mishap::OutOfRestarts))
    {
        draft.event.level = Level::Error;
    }
    Some(draft)
}
