//! Takes the frames of a system, and keeps the last ones.
//!
//! Begin with [`Recorder::take_frame`]. A frame is encoded once for the ring (`pack.rs`). If that
//! leaves actors out, the newest frame is encoded once more in full, when the first client asks.
//! The folder uses `model` and `checks`.

mod actors;
#[cfg(test)]
mod caller_tests;
mod counts;
mod events;
#[cfg(test)]
mod figure_tests;
mod figures;
mod graph;
mod history;
mod incidents;
mod keys;
mod kinds;
mod lists;
mod losses;
mod pack;
mod probe;
pub(crate) mod process;
mod reports;
mod startup;
#[cfg(test)]
mod trouble_tests;
mod unknown_keys;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::time::Instant;

use hyper::body::Bytes;
use zctor::System;
use zctor::observe::Observe;
use zctor::stopping::Crash;

use self::actors::Tick;
pub(crate) use self::actors::reference;
use self::events::EventReader;
use self::figures::Figures;
pub(crate) use self::figures::timing;
use self::graph::Senders;
use self::history::{History, Moment};
use self::keys::KeyReader;
use self::kinds::KindReader;
use self::losses::Losses;
use self::probe::Probe;
use self::process::{Usage, UsageReader};
use self::reports::ReportedEvents;
pub(crate) use self::startup::Startup;
use self::unknown_keys::UnknownKeys;
use crate::checks::{self, Facts, Verdict};
use crate::model::actor::{Actor, ActorRef, position};
use crate::model::encode::seconds;
use crate::model::event::{Event, Kind};
use crate::model::frame::{FRAMES, Frame, Point};
use crate::model::incident::DeadTree;
use crate::model::recurrence::Clock;
use crate::model::track::WINDOW;
use crate::settings::Settings;

pub(crate) struct Recorder {
    /// The newest frame, and its rows by id.
    pub(crate) frame: Frame,
    pub(crate) actors: Vec<Actor>,
    pub(crate) history: History,
    pub(crate) startup: Startup,
    encoded: OnceCell<Bytes>,
    taken_at: Instant,
    /// The time of the first frame.
    began: Option<f64>,
    /// The times of the frames of the window.
    times: VecDeque<f64>,
    figures: Figures,
    losses: Losses,
    keys: KeyReader,
    kinds: KindReader,
    unknown_keys: UnknownKeys,
    dead_trees: Vec<DeadTree>,
    probe: Probe,
    usage: UsageReader,
    problems: checks::Memory,
    events: EventReader,
    reported: ReportedEvents,
    senders: Option<Senders>,
}

impl Recorder {
    /// Takes the first frame.
    pub(crate) fn start(system: &System, settings: &Settings) -> Recorder {
        let mut recorder = Recorder::new(system);
        recorder.take_frame(system, settings);
        recorder
    }

    fn new(system: &System) -> Recorder {
        Recorder {
            frame: Frame::default(),
            actors: Vec::new(),
            history: History::default(),
            startup: Startup::default(),
            encoded: OnceCell::new(),
            taken_at: Instant::now(),
            began: None,
            times: VecDeque::new(),
            figures: Figures::default(),
            losses: Losses::default(),
            keys: KeyReader::default(),
            kinds: KindReader::default(),
            unknown_keys: UnknownKeys::default(),
            dead_trees: Vec::new(),
            probe: Probe::default(),
            usage: UsageReader::default(),
            problems: checks::Memory::default(),
            events: EventReader::new(system),
            reported: ReportedEvents::default(),
            senders: None,
        }
    }

    pub(crate) fn take_frame(&mut self, system: &System, settings: &Settings) {
        self.record(system, settings, process::read());
    }

    /// Takes a frame with the given usage of the process, which a simulation makes up.
    fn record(&mut self, system: &System, settings: &Settings, usage: Option<Usage>) {
        let mut metrics = system.metrics();
        let snapshot = self.keys.snapshot(system, &mut self.actors, &self.frame);
        let tick = self.tick(seconds(snapshot.uptime), settings);
        let is_starting = self.startup.observe(&snapshot);
        if tick.n == 1 {
            // The baseline of `Losses` must include all losses of the first snapshot.
            metrics = system.metrics();
        }
        let mut report = zctor_health::collect(system);
        // A program's own `Gateway` must not go unchecked because a store has an enum of that name.
        report
            .internal
            .retain(|name| !figures::is_ambiguous(metrics.as_ref(), name));
        let metrics = metrics.map(figures::by_name);
        self.unknown_keys
            .read(&mut report, metrics.as_ref(), &settings.declared, tick);
        let changes = actors::update(&mut self.actors, snapshot.actors, &settings.declared, tick);
        let unlisted = self.keys.unlisted(&self.actors, metrics.as_ref());
        self.kinds
            .read_rows(&self.actors, &unlisted, &settings.declared, tick);
        if let Some(metrics) = &metrics {
            self.kinds.read_totals(metrics, &self.unknown_keys, tick);
            self.kinds
                .read_requests(metrics, &report, &self.actors, &settings.declared, tick);
            for event in self
                .losses
                .read(metrics, &self.actors, &unlisted, &changes, tick)
            {
                self.events.add(event);
            }
        }
        let (events, crashes) = self.events.read(
            &mut self.actors,
            &mut self.kinds.kinds,
            &mut self.unknown_keys,
            tick,
        );
        self.kinds.read_crashes(tick);
        incidents::update_dead_trees(
            &mut self.dead_trees,
            &snapshot.failed_roots,
            &self.actors,
            &self.kinds.kinds,
            &settings.declared,
        );
        for event in incidents::stopped_children(&self.actors, &self.kinds.kinds, tick) {
            self.events.add(event);
        }
        let process = usage.map(|usage| self.usage.read(usage, tick));

        let facts = Facts {
            clock: tick.clock,
            has_metrics: metrics.is_some(),
            is_starting: is_starting || report.is_starting,
            actors: &self.actors,
            kinds: &self.kinds.kinds,
            incidents: &self.events.incidents,
            dead_trees: &self.dead_trees,
            executor_stuck_since: self.probe.check(system, tick.clock, changes.has_progress),
            memory: &self.usage.memory,
            memory_limit: usage.and_then(|usage| usage.memory_limit),
            report: &report,
        };
        let verdict = checks::run(&facts, &mut self.problems);
        self.mark(&verdict);
        let mut reported = reports::events(&self.frame.health, &verdict.health, tick.now);
        reported.extend(self.reported.read(&report, tick.now));
        for event in reported {
            self.events.add(event);
        }

        let (mut frame, point) =
            self.figures
                .read(metrics, &report, &self.actors, &unlisted, &changes, tick);
        let point = Point {
            crashes,
            problems: verdict.health.problem_count,
            severity: verdict.health.severity,
            memory: process.as_ref().map(|process| process.memory),
            cpu: process.as_ref().map(|process| process.cpu),
            ..point
        };
        frame.health = verdict.health;
        (frame.process, frame.panels) = (process, reports::panels(&report));
        frame.internal_protocols.clone_from(&report.internal);
        self.kinds.describe(&mut frame, tick);
        frame.lists = lists::lists(&self.actors, &frame.protocols);
        frame.graph.groups = graph::groups(&self.actors, &unlisted, &frame.protocols);
        self.senders
            .take_if(|senders| senders.asked_at.elapsed() > settings.lease());
        if let Some(senders) = &mut self.senders {
            senders.draw(&mut frame.graph, &self.actors);
        }

        self.keep(frame, point, events, settings);
    }

    /// Makes a frame the newest, and adds it to the ring.
    fn keep(&mut self, frame: Frame, point: Point, events: Vec<Event>, settings: &Settings) {
        let (kept, is_whole) = pack::within(&frame, &self.actors, settings.history_bytes / FRAMES);
        // The copy has no spare capacity.
        let kept = Bytes::copy_from_slice(&kept);
        self.encoded = if is_whole {
            kept.clone().into()
        } else {
            OnceCell::new()
        };
        self.frame = frame;
        let moment = Moment {
            point,
            frame: kept,
            events,
        };
        self.history.push(moment, &self.frame.health);
        self.events
            .drop_old_panics(&self.history, &self.frame.health);
        self.history
            .forget_backtraces(|n| self.events.has_backtrace(n));
    }

    fn tick(&mut self, now: f64, settings: &Settings) -> Tick {
        let since = |at: Option<&f64>| at.map_or(0.0, |at| now - at);
        let (step, window) = (since(self.times.back()), since(self.times.front()));
        if self.times.len() == WINDOW {
            self.times.pop_front();
        }
        self.times.push_back(now);
        self.taken_at = Instant::now();
        Tick {
            n: self.frame.n + 1,
            now,
            step,
            window,
            recorded: now - *self.began.get_or_insert(now),
            clock: Clock {
                now,
                window: (seconds(settings.interval).max(step) * 5.0).max(10.0),
                stuck_after: seconds(settings.stuck_after),
            },
        }
    }

    /// Marks the actors that are in trouble or stuck.
    fn mark(&mut self, verdict: &Verdict) {
        for (id, trouble) in &verdict.troubles {
            if let Some(index) = position(&self.actors, *id) {
                self.actors[index].trouble = self.actors[index].trouble.max(Some(*trouble));
            }
        }
        for id in &verdict.stuck {
            if let Some(index) = position(&self.actors, *id) {
                self.actors[index].stuck = true;
            }
        }
    }

    /// Returns the seconds since the start of the system.
    pub(crate) fn now(&self) -> f64 {
        self.frame.at + seconds(self.taken_at.elapsed())
    }

    /// Returns the newest frame with all its actors. All callers share one buffer.
    pub(crate) fn newest(&self) -> Bytes {
        self.encoded
            .get_or_init(|| pack::whole(&self.frame, &self.actors).into())
            .clone()
    }

    /// Counts senders from now until the lease is over.
    pub(crate) fn count_senders(&mut self, system: &System) {
        match &mut self.senders {
            Some(senders) => senders.asked_at = Instant::now(),
            None => self.senders = Senders::start(system),
        }
    }

    /// Gives a keyed actor a row in the next frames, even if it is idle.
    pub(crate) fn pin_key(&mut self, id: u64) {
        self.keys.pin(id);
    }

    /// Adds the event of a control to the next frame.
    pub(crate) fn note_control(&mut self, at: f64, id: u64, action: &str) {
        // The actor may be newer than the rows: it gets its name with the next frame.
        let actor = Some(ActorRef {
            id,
            name: format!("#{id}").into(),
        });
        let text = format!("got the command `{action}` from the inspector");
        self.events.add(Event::new(at, Kind::Control, actor, text));
    }

    /// Adds the event of a store's control. It names no key, because events go into saved files.
    pub(crate) fn note_store_control(&mut self, action: &str) {
        let text = format!("the store got the command `{action}` from the inspector");
        self.events
            .add(Event::new(self.now(), Kind::Control, None, text));
    }

    /// Returns the number of the newest event.
    pub(crate) fn last_event(&self) -> u64 {
        self.events.last_number
    }

    /// Returns the panics that have a backtrace, with the numbers of their events.
    pub(crate) fn panics(&self) -> impl Iterator<Item = &(u64, Crash)> {
        self.events.panics.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_frame_is_one_buffer_for_ring_and_clients() {
        let recorder = Recorder::start(&System::new().unwrap(), &Settings::default());
        let kept = &recorder.history.since(0).next().unwrap().frame;
        let (first, second) = (recorder.newest(), recorder.newest());
        assert_eq!([first.as_ptr(), second.as_ptr()], [kept.as_ptr(); 2]);
    }
}
