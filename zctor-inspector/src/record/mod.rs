//! Takes the frames of a system, and keeps the last ones.
//!
//! Begin with [`Recorder::take_frame`]. A frame is encoded once for the ring (`pack.rs`). If that
//! leaves actors out, the newest frame is encoded once more in full, when the first client asks.
//! The folder uses `model` and `checks`.

mod actors;
mod events;
mod figures;
mod graph;
mod history;
mod lists;
mod losses;
mod pack;
mod startup;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::time::Instant;

use hyper::body::Bytes;
use zctor::{Crash, System};

use self::actors::Tick;
pub(crate) use self::actors::reference;
use self::events::EventReader;
use self::figures::Figures;
pub(crate) use self::figures::timing;
use self::graph::Senders;
use self::history::{History, Moment};
use self::losses::Losses;
pub(crate) use self::startup::Startup;
use crate::checks::{self, Facts};
use crate::model::actor::{Actor, ActorRef, position};
use crate::model::encode::seconds;
use crate::model::event::{Event, Kind};
use crate::model::frame::{FRAMES, Frame};
use crate::model::health::Health;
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
    /// The times of the frames of the window.
    times: VecDeque<f64>,
    figures: Figures,
    losses: Losses,
    events: EventReader,
    senders: Option<Senders>,
}

impl Recorder {
    /// Takes the first frame.
    pub(crate) fn start(system: &System, settings: &Settings) -> Recorder {
        let mut recorder = Recorder {
            frame: Frame::default(),
            actors: Vec::new(),
            history: History::default(),
            startup: Startup::default(),
            encoded: OnceCell::new(),
            taken_at: Instant::now(),
            times: VecDeque::new(),
            figures: Figures::default(),
            losses: Losses::default(),
            events: EventReader::new(system),
            senders: None,
        };
        recorder.take_frame(system, settings);
        recorder
    }

    pub(crate) fn take_frame(&mut self, system: &System, settings: &Settings) {
        let mut metrics = system.metrics();
        let snapshot = system.snapshot();
        let tick = self.tick(seconds(snapshot.uptime));
        let is_starting = self.startup.observe(&snapshot);
        if tick.n == 1 {
            // The baseline of `Losses` must include all losses of the first snapshot.
            metrics = system.metrics();
        }
        let metrics = metrics.map(figures::by_name);
        let changes = actors::update(&mut self.actors, snapshot.actors, tick);
        if let Some(metrics) = &metrics {
            for event in self.losses.read(metrics, &self.actors, &changes, tick) {
                self.events.add(event);
            }
        }
        let (events, crashes) = self.events.read(&mut self.actors, tick);
        let health = self.check(tick.now, metrics.is_some(), settings);

        let (mut frame, mut point) = self.figures.read(metrics, &self.actors, &changes, tick);
        (point.crashes, point.problems) = (crashes, health.problem_count);
        frame.health = health;
        frame.health.starting = is_starting;
        frame.lists = lists::lists(&self.actors, &frame.protocols);
        frame.graph.groups = graph::groups(&self.actors);
        self.senders
            .take_if(|senders| senders.asked_at.elapsed() > settings.lease());
        if let Some(senders) = &mut self.senders {
            senders.draw(&mut frame.graph, &self.actors);
        }

        let (kept, is_whole) = pack::within(&frame, &self.actors, settings.history_bytes / FRAMES);
        // The copy has no spare capacity.
        let kept = Bytes::copy_from_slice(&kept);
        self.encoded = if is_whole {
            kept.clone().into()
        } else {
            OnceCell::new()
        };
        self.frame = frame;
        self.history.push(Moment {
            point,
            frame: kept,
            events,
        });
        if let Some((oldest, _)) = self.events.panics.front() {
            self.history.forget_backtraces_before(*oldest);
        }
    }

    fn tick(&mut self, now: f64) -> Tick {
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
        }
    }

    /// Runs the checks, and marks the actors in trouble.
    fn check(&mut self, now: f64, has_metrics: bool, settings: &Settings) -> Health {
        let facts = Facts {
            now,
            stuck_after: seconds(settings.stuck_after),
            has_metrics,
            actors: &self.actors,
            incidents: &self.events.incidents,
            ended_losses: &self.losses.of_ended,
        };
        let (health, troubles) = checks::run(&facts, &self.frame.health);
        for (id, trouble) in troubles {
            if let Some(index) = position(&self.actors, id) {
                self.actors[index].trouble = self.actors[index].trouble.max(Some(trouble));
            }
        }
        health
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
