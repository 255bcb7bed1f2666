//! The task that reads the stored messages of one enum, for the keys whose turn it is.

mod turns;

use std::collections::{BTreeSet, HashMap};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use zctor::System;

use self::turns::{MIN_REST, Running};
use super::event::Event;
use super::finder::Finder;
use super::floors::Floors;
use super::keys::{Class, First, Keys, ListedLane};
use super::lag::Lag;
use super::load::Load;
use super::offers::ReadMarks;
use super::shared::Delivery;
use super::turn::TicketSink;
use crate::backend::Answer;
use crate::backend::delivery::{LanePage, LaneRange, LaneRead, ScanIndex};
use crate::backend::records::{Address, Lane};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime, WallTime, to_duration};
use crate::engine::queue::{Queue, yield_now};
use crate::engine::shared::Engine;
use crate::engine::tenure::Tenure;
use crate::format::json::shard_of;
use crate::work::poison::isolation::{Parked, Suspect};

/// The most keys of one read. Loads of states wait for it.
const KEYS_OF_A_READ: usize = 256;

/// The limits of one enum.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    timer_rate: u32,
    max_turns: usize,
}

impl Limits {
    /// A quarter of the active keys is left to calls.
    pub(crate) fn of_actors(timer_rate: u32, max_active: usize) -> Limits {
        Limits {
            timer_rate: timer_rate.max(1),
            max_turns: (max_active - max_active / 4).max(1),
        }
    }
}

/// A key whose lanes are being read, each with the ID behind which it begins.
struct Requested {
    key: Arc<str>,
    tenure: Arc<Tenure>,
    /// From before the read: see `holds.rs`.
    edition: u32,
    lanes: Vec<(ListedLane, MessageId)>,
    is_backlog: bool,
}

struct Dispatcher {
    engine: Arc<Engine>,
    delivery: Arc<Delivery>,
    kind: Arc<str>,
    inbox: Arc<dyn TicketSink>,
    events: Arc<Queue<Event>>,
    started: Uptime,
    finder: Finder,
    keys: Keys,
    floors: Floors,
    marks: ReadMarks,
    load: Load,
    lag: Lag,
    reading: Option<(Vec<Requested>, bool, Answer<Vec<LanePage>>)>,
    running: HashMap<Arc<str>, Running>,
    /// The keys whose turns are looked at if they still run then.
    reviews: BTreeSet<(Uptime, Arc<str>)>,
    /// The errors of refused commits, by the IDs of their messages, until the attempt is counted.
    refusals: HashMap<MessageId, Arc<str>>,
    parked: Parked,
}

/// Starts the delivery of a kind's messages, which lasts until the system of its `actors` shuts down.
pub(crate) fn spawn(
    delivery: &Arc<Delivery>,
    kind: &Arc<str>,
    actors: System,
    inbox: Arc<dyn TicketSink>,
    limits: Limits,
) {
    let engine = &delivery.engine;
    let dispatcher = Dispatcher {
        engine: Arc::clone(engine),
        delivery: Arc::clone(delivery),
        kind: Arc::clone(kind),
        inbox,
        events: delivery.add(kind),
        started: engine.uptime(),
        finder: Finder::new(Arc::clone(delivery), Arc::clone(kind), limits.timer_rate),
        keys: Keys::default(),
        floors: Floors::default(),
        marks: ReadMarks::default(),
        load: Load::new(limits.max_turns),
        lag: Lag::new(actors),
        reading: None,
        running: HashMap::new(),
        reviews: BTreeSet::new(),
        refusals: HashMap::new(),
        parked: Parked::new(kind),
    };
    engine.system.spawn(dispatcher.run());
}

impl Dispatcher {
    async fn run(mut self) {
        while !self.engine.is_stopping() {
            let now = self.engine.uptime();
            self.keys.end_rests(now);
            if let Some(due) = self.keys.take_skipped_timers() {
                self.finder.expect(ScanIndex::Timers, due);
            }
            self.review_turns(now);
            self.release_suspects(now);
            while self.reading.is_none() && self.begin_turns() {}
            let next_review = self.reviews.first().map(|(at, _)| *at);
            let times = [
                next_review,
                self.parked.next_release(),
                self.keys.first_rest_end(),
            ]
            .into_iter();
            let waits = times.flatten().map(|time| time - now);
            let wait = waits.chain(self.finder.begin_scans(&self.keys)).min();
            if !self.take_news(wait).await {
                break;
            }
        }
        // Events hold tickets, and tickets refer to the queue.
        drop(self.events.close());
        // The task stays, because it keeps the enum's actors alive. They must still handle their queued calls in
        // the shutdown.
        std::future::pending::<()>().await;
    }

    /// Waits for events and for answers of the database, but at most for `wait`. Returns false if the
    /// store has closed.
    async fn take_news(&mut self, wait: Option<Millis>) -> bool {
        let wait = wait.map(to_duration);
        let mut sleep = None;
        yield_now().await;
        let (events, scans, read) = poll_fn(|cx| {
            let events = self.events.poll_all(cx);
            let scans = self.finder.poll_scans(cx);
            let reading = self.reading.as_mut();
            let read = reading.map_or(Poll::Pending, |(.., answer)| answer.as_mut().poll(cx));
            let has_news = events.is_ready() || !scans.is_empty() || read.is_ready();
            let mut is_over = |wait: Duration| {
                let wait = wait.min(self.engine.backend.longest_sleep());
                let sleep = sleep.get_or_insert_with(|| self.engine.system.sleep(wait));
                Pin::new(sleep).poll(cx).is_ready()
            };
            if has_news || wait.is_some_and(&mut is_over) {
                return Poll::Ready((events, scans, read));
            }
            Poll::Pending
        })
        .await;
        for scanned in scans {
            self.finder.scanned(scanned, &mut self.keys);
        }
        if let Poll::Ready(result) = read {
            self.end_read(result);
        }
        let Poll::Ready(events) = events else {
            return true;
        };
        let is_open = !events.is_empty();
        for event in events {
            match event {
                Event::Stored(stored) => self.finder.stored(stored, &mut self.keys),
                Event::Sweep => self.finder.expect(ScanIndex::Tells, WallTime::MIN),
                Event::SweepAt(time) => self.finder.expect(ScanIndex::Tells, time),
                Event::Gained => self.finder.start_again(),
                Event::Recorded(tickets) => Arc::clone(&self.inbox).deliver(tickets),
                Event::Ended(ended) => self.end_turn(ended),
            }
        }
        is_open
    }

    fn lane(&self, key: &Arc<str>, listed: &ListedLane) -> Lane {
        Lane {
            to: Address::new(Arc::clone(&self.kind), Arc::clone(key)),
            is_timer: listed.is_timer(),
            name: Arc::clone(&listed.name),
        }
    }

    /// Begins the turns of the keys that are next, or the read of their lanes. Returns false if no key
    /// may have a turn now.
    fn begin_turns(&mut self) -> bool {
        let mut free_backlog = self.load.free_backlog_turns();
        let turns = self.keys.ready(free_backlog).min(self.load.free_turns());
        let turns = turns.min(KEYS_OF_A_READ);
        if turns == 0 {
            return false;
        }
        let owned = self.engine.owned.of(&self.kind);
        let share = self.load.share(turns);
        let (mut requested, mut ranges) = (Vec::new(), Vec::new());
        let mut begun = 0;
        while begun < turns
            && let Some((key, is_backlog)) = self.keys.next_ready(free_backlog > 0)
        {
            free_backlog -= usize::from(is_backlog);
            let (lanes, limit) = self.keys.begin_turn(&key, share);
            let tenure = owned.tenure(shard_of(&key));
            let Some(tenure) = tenure.filter(|tenure| tenure.enter().is_ok()).cloned() else {
                self.keys.forget(&key);
                continue;
            };
            begun += 1;
            let edition = self.engine.holds.edition(&key);
            let removed = self.engine.holds.last_removed();
            let (mut own, mut pages) = (Vec::new(), Vec::new());
            let lanes = Vec::from_iter(lanes.into_iter().map(|mut listed| {
                let lane = self.lane(&key, &listed);
                let (after, offer) = match listed.first {
                    First::Timer(_) => (MessageId::MIN, None),
                    First::Tell(id) => (
                        self.floors.of(&lane, &tenure, id),
                        listed.offer.take().filter(|_| id > removed),
                    ),
                };
                let range = LaneRange { lane, after, limit };
                let offer = offer.filter(|offer| self.marks.accepts(offer, &tenure, &range));
                pages.extend(offer.map(|offer| offer.into_page(&range.lane)));
                own.push(range);
                (listed, after)
            }));
            let request = Requested {
                key,
                tenure,
                edition,
                lanes,
                is_backlog,
            };
            if pages.len() == own.len() {
                self.begin_turn(request, &mut pages.into_iter(), false);
            } else {
                ranges.append(&mut own);
                requested.push(request);
            }
        }
        if !requested.is_empty() {
            let max_body = self.load.max_body();
            let answer = self.engine.backend.lanes(LaneRead {
                kind: Arc::clone(&self.kind),
                lanes: ranges,
                now: self.engine.now(),
                max_body,
            });
            self.reading = Some((requested, max_body < usize::MAX, answer));
        }
        begun > 0
    }

    fn end_read(&mut self, result: Result<Vec<LanePage>, StoreError>) {
        let Some((requested, is_restricted, _)) = self.reading.take() else {
            return;
        };
        self.engine.note_scan(result.as_ref().err());
        self.marks.note(result.as_deref().unwrap_or_default());
        let mut pages = result.ok().map(Vec::into_iter);
        for request in requested {
            let Some(pages) = &mut pages else {
                let lanes = request.lanes.into_iter().map(|(listed, _)| listed);
                self.keys
                    .put_back(&request.key, lanes.collect(), Vec::new());
                self.rest(&request.key, MIN_REST);
                continue;
            };
            self.begin_turn(request, pages, is_restricted);
        }
    }

    /// Lists the suspects whose probes may begin.
    fn release_suspects(&mut self, now: Uptime) {
        for Suspect { lane, id, due, .. } in self.parked.release(&self.delivery.isolation, now) {
            if lane.is_timer {
                self.keys.list_timer(&lane, due);
            } else {
                self.finder
                    .list_tell(&mut self.keys, &lane, id, Class::Tell, None);
            }
        }
    }
}
