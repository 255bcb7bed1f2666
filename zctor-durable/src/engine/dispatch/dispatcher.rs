//! The task that reads the stored messages of one enum, and gives its keys their turns.

use std::collections::{HashMap, VecDeque};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::Poll;
use std::time::Duration;

use super::event::Event;
use super::finder::Finder;
use super::floors::Floors;
use super::keys::{Class, Keys, Listed};
use super::load::{Load, Weight};
use super::plan::{Part, Plan};
use super::suspects::{Parked, REFRESH, Suspect, Trial};
use super::turn::{Ended, Fate, Ticket, Turn};
use crate::backend::Answer;
use crate::backend::delivery::{Index, LanePage, LaneRange, LaneRead, Rest};
use crate::backend::rows::{Address, Failure, Lane, Write};
use crate::engine::call::Inbox;
use crate::engine::queue::Queue;
use crate::engine::shared::Engine;
use crate::engine::tenure::Tenure;
use crate::engine::transaction::{Chain, Transaction};
use crate::error::StoreError;
use crate::json::shard_of;

/// The most keys of one read. Loads of states wait for it.
const KEYS_OF_A_READ: usize = 256;

/// The milliseconds for which a key rests after a turn that has failed. The rest grows with the time
/// for which the key has been stuck.
const MIN_REST: i64 = 250;
const MAX_REST: i64 = 5_000;

/// The least rest of a key whose next timer is still on its way to the dispatcher.
const SHORT_REST: i64 = 4;

/// The limits of one enum.
pub(crate) struct Limits {
    pub(crate) timer_rate: u32,
    pub(crate) max_active: usize,
}

/// A key whose lanes are being read, each with the ID behind which it begins.
struct Requested {
    key: Arc<str>,
    tenure: Arc<Tenure>,
    lanes: Vec<(Listed, i64)>,
}

/// A turn that is with its actor.
struct Running {
    turn: Weak<Turn>,
    tenure: Arc<Tenure>,
    parts: Vec<Part>,
    weight: Weight,
    is_brisk: bool,
    trial: Option<(Arc<Trial>, i64, Failure)>,
    /// The time of its next review.
    review_at: i64,
}

/// Times are the engine's uptime.
struct Dispatcher {
    engine: Arc<Engine>,
    kind: Arc<str>,
    inbox: Arc<dyn Inbox>,
    events: Arc<Queue<Event>>,
    started: i64,
    finder: Finder,
    keys: Keys,
    floors: Floors,
    load: Load,
    reading: Option<(Vec<Requested>, bool, Answer<Vec<LanePage>>)>,
    running: HashMap<Arc<str>, Running>,
    /// The keys whose turns are looked at if they still run then, in the order of the times.
    reviews: VecDeque<(i64, Arc<str>)>,
    /// The errors of refused commits, by the IDs of their messages, until the attempt is counted.
    refusals: HashMap<i64, Arc<str>>,
    parked: Parked,
}

/// Starts the delivery of a kind's messages, which lasts until the system shuts down.
pub(crate) fn spawn(engine: &Arc<Engine>, kind: &Arc<str>, inbox: Arc<dyn Inbox>, limits: &Limits) {
    let dispatcher = Dispatcher {
        engine: Arc::clone(engine),
        kind: Arc::clone(kind),
        inbox,
        events: engine.dispatchers.add(kind),
        started: engine.uptime(),
        finder: Finder::new(Arc::clone(engine), Arc::clone(kind), limits.timer_rate),
        keys: Keys::default(),
        floors: Floors::default(),
        load: Load::new(limits.max_active),
        reading: None,
        running: HashMap::new(),
        reviews: VecDeque::new(),
        refusals: HashMap::new(),
        parked: Parked::default(),
    };
    engine.system.spawn(dispatcher.run());
}

impl Dispatcher {
    async fn run(mut self) {
        while !self.engine.system.is_shutting_down() && self.engine.ended.get().is_none() {
            let now = self.engine.uptime();
            self.keys.end_rests(now);
            let times = [self.review_turns(now), self.release_suspects(now)];
            if self.reading.is_none() {
                self.begin_read();
            }
            let times = times.into_iter().chain([self.keys.first_rest_end()]);
            let waits = times.flatten().map(|time| time - now);
            let wait = waits.chain(self.finder.begin_scans(&self.keys)).min();
            if !self.take_news(wait).await {
                break;
            }
        }
        // Events hold tickets, and tickets refer to the queue.
        drop(self.events.close());
        // Actors without a handle stop, and these must handle their queued calls in the shutdown.
        std::future::pending::<()>().await;
    }

    /// Waits for events and for answers of the database, but at most for `wait`. Returns false if the
    /// store has closed.
    async fn take_news(&mut self, wait: Option<i64>) -> bool {
        let wait = wait.map(|millis| Duration::from_millis(millis.max(0).unsigned_abs()));
        let (mut sleep, mut has_yielded) = (None, false);
        let (events, scans, read) = poll_fn(|cx| {
            // Other services get a turn, even if the database answers at once.
            if !std::mem::replace(&mut has_yielded, true) {
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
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
                Event::Sweep => self.finder.expect(Index::Tells, i64::MIN),
                Event::Gained => self.finder.start_again(),
                Event::Recorded(tickets) => Arc::clone(&self.inbox).deliver(tickets),
                Event::Ended(ended) => self.end_turn(ended),
            }
        }
        is_open
    }

    fn lane(&self, key: &Arc<str>, listed: &Listed) -> Lane {
        let (kind, key) = (Arc::clone(&self.kind), Arc::clone(key));
        Lane {
            to: Address { kind, key },
            is_timer: listed.is_timer,
            name: Arc::clone(&listed.name),
        }
    }

    /// Reads the lanes of the keys that are next.
    fn begin_read(&mut self) {
        let turns = self.keys.ready().min(self.load.free_turns());
        let turns = turns.min(KEYS_OF_A_READ);
        if turns == 0 {
            return;
        }
        let (owned, share) = (self.engine.owned.of(&self.kind), self.load.share(turns));
        let (mut requested, mut ranges) = (Vec::new(), Vec::new());
        while requested.len() < turns
            && let Some((key, lanes, limit)) = self.keys.begin_turn(share)
        {
            let tenure = owned.tenure(shard_of(&key));
            let Some(tenure) = tenure.filter(|tenure| tenure.enter().is_ok()).cloned() else {
                self.keys.forget(&key);
                continue;
            };
            let lanes = Vec::from_iter(lanes.into_iter().map(|listed| {
                let lane = self.lane(&key, &listed);
                let after = self.floors.of(&lane, &tenure, listed.first);
                ranges.push(LaneRange { lane, after, limit });
                (listed, after)
            }));
            requested.push(Requested { key, tenure, lanes });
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
    }

    fn end_read(&mut self, result: Result<Vec<LanePage>, StoreError>) {
        let Some((requested, is_restricted, _)) = self.reading.take() else {
            return;
        };
        self.engine.note_scan(result.as_ref().err());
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

    fn begin_turn(
        &mut self,
        Requested { key, tenure, lanes }: Requested,
        pages: &mut impl Iterator<Item = LanePage>,
        is_restricted: bool,
    ) {
        let engine = Arc::clone(&self.engine);
        let mut plan = Plan::new(&engine, &tenure, self.started.max(tenure.since));
        for (lane, page) in lanes.into_iter().zip(pages) {
            if let Rest::Later { due, is_indexed } = page.rest {
                let index = match (lane.0.is_timer, is_indexed) {
                    (true, _) => Index::Timers,
                    (false, true) => Index::Retries,
                    (false, false) => Index::Tells,
                };
                self.finder.expect(index, due);
            }
            plan.add(lane, page, |id| self.refusals.get(&id).cloned());
        }
        plan.sort_timers();
        plan.parked
            .into_iter()
            .for_each(|suspect| self.parked.add(suspect));

        let messages = plan.lanes.iter().map(|(part, _)| part.ids.len()).sum();
        let mut weight = Weight { messages, bytes: 0 };
        let events = Arc::clone(&self.events);
        let at_end = move |ended| drop(events.push(Event::Ended(ended), 0));
        let turn = Turn::new(&key, &tenure, messages, at_end);
        let (mut tickets, mut parts) = (Vec::with_capacity(messages), Vec::new());
        for (part, deliveries) in plan.lanes {
            let lane_end = tickets.len() + deliveries.len();
            for (waiting, verdict) in deliveries {
                weight.bytes += waiting.message.body.len();
                tickets.push(Ticket {
                    message: waiting.message,
                    failure: waiting.failure.map(Box::new),
                    verdict,
                    turn: Arc::clone(&turn),
                    position: tickets.len(),
                    lane_end,
                });
            }
            parts.push(part);
        }
        // The next read would leave the same large message out again.
        if is_restricted && messages == 0 && parts.iter().any(|part| part.has_more) {
            let lanes = parts.drain(..).filter(|part| part.has_more);
            self.keys
                .put_back(&key, Vec::new(), lanes.map(|part| part.listed).collect());
            self.rest(&key, MIN_REST);
            return;
        }

        let review_at = engine.uptime() + REFRESH;
        let running = Running {
            turn: Arc::downgrade(&turn),
            tenure: Arc::clone(&tenure),
            parts,
            weight,
            is_brisk: true,
            trial: plan.trial,
            review_at,
        };
        self.load.begin(weight);
        self.running.insert(Arc::clone(&key), running);
        self.reviews.push_back((review_at, key));
        if plan.records.is_empty() {
            return Arc::clone(&self.inbox).deliver(tickets);
        }
        let events = Arc::clone(&self.events);
        self.record(&tenure, plan.records, move || {
            drop(events.push(Event::Recorded(tickets), 0));
        });
    }

    /// Commits rows of failures, and then calls `then`. After a failure, `then` is dropped.
    fn record(&self, tenure: &Tenure, rows: Vec<Write>, then: impl FnOnce() + Send + 'static) {
        // They must precede the release of the shard, or they could overwrite the next owner's rows.
        if let Ok(_stay) = tenure.enter() {
            let then = |stored: Result<(), _>| drop(stored.map(|()| then()));
            let chain = Chain::of(&tenure.term);
            self.engine
                .submit(Transaction::new(Some(&chain), rows, then));
        }
    }

    fn end_turn(&mut self, Ended { key, fates }: Ended) {
        let Some(running) = self.running.remove(&key) else {
            return;
        };
        if running.is_brisk {
            self.load.end_brisk(running.weight);
        }
        self.load.end(running.weight);
        if running.trial.is_some() {
            self.parked.wake();
        }
        let (mut unserved, mut served, mut rest) = (Vec::new(), Vec::new(), &fates[..]);
        for mut part in running.parts {
            let own;
            (own, rest) = rest.split_at(part.ids.len());
            for (id, fate) in part.ids.iter().zip(own) {
                match fate {
                    Fate::Refused(error) => drop(self.refusals.insert(*id, Arc::clone(error))),
                    Fate::Gone | Fate::Waits => drop(self.refusals.remove(id)),
                    _ => {}
                }
            }
            let (gone, has_more) = part.outcome(own);
            let floor = gone.unwrap_or(part.after);
            if !part.listed.is_timer && floor > i64::MIN && self.engine.owned.sole.is_none() {
                let lane = self.lane(&key, &part.listed);
                self.floors.set(lane, &running.tenure, floor);
                part.listed.first = i64::MAX;
            }
            match (has_more, gone) {
                (false, _) => {}
                (true, None) => unserved.push(part.listed),
                (true, Some(_)) => served.push(part.listed),
            }
        }
        self.keys.put_back(&key, unserved, served);

        let has = |wanted: Fate| fates.contains(&wanted);
        let is_decided =
            |fate: &&Fate| ![Fate::Untouched, Fate::Deferred, Fate::Lost].contains(fate);
        let handled = fates.iter().filter(is_decided).count();
        let is_refused = fates.iter().any(|fate| matches!(fate, Fate::Refused(_)));
        if has(Fate::Lost) && !is_refused || handled == 0 && has(Fate::Untouched) {
            self.rest(&key, MIN_REST);
        } else if handled == 0 && has(Fate::Deferred) {
            self.rest(&key, SHORT_REST);
        } else {
            self.keys.end_turn(&key, handled, has(Fate::Untouched));
        }
    }

    /// Lets a key rest. The time is random, so that keys whose common commit has failed because of one
    /// of them do not meet again.
    fn rest(&mut self, key: &Arc<str>, least: i64) {
        let random = self.engine.system.random();
        self.keys.rest(key, self.engine.uptime(), |stuck| {
            let pause = (stuck / 2).clamp(least, MAX_REST);
            pause - (random % (pause / 2).unsigned_abs()).cast_signed()
        });
    }

    /// Finds the turns that have become slow, and refreshes the records of trials. Returns the time of
    /// the next review.
    fn review_turns(&mut self, now: i64) -> Option<i64> {
        loop {
            let (at, key) = self.reviews.front()?.clone();
            let running = self.running.get_mut(&key);
            let running = running.filter(|running| running.review_at == at);
            if running.is_some() && at > now {
                return Some(at);
            }
            self.reviews.pop_front();
            let Some((turn, running)) = running.and_then(|run| Some((run.turn.upgrade()?, run)))
            else {
                continue;
            };
            if running.is_brisk && !turn.waits_for_store() {
                running.is_brisk = false;
                self.load.end_brisk(running.weight);
            }
            if running.is_brisk || running.trial.is_some() {
                running.review_at = now + REFRESH;
                self.reviews.push_back((running.review_at, key));
            }
            if let Some((_, id, row)) = &running.trial {
                let (tenure, id, mut row) = (Arc::clone(&running.tenure), *id, row.clone());
                row.uptime = now - self.started.max(tenure.since);
                let rows = vec![Write::Failure(id, Some(row))];
                turn.before_first_fate(|| self.record(&tenure, rows, || {}));
            }
        }
    }

    /// Lists the suspects whose trials may begin. Returns the time of the next look.
    fn release_suspects(&mut self, now: i64) -> Option<i64> {
        for Suspect { lane, id, due, .. } in self.parked.release(&self.engine.trials, now) {
            if lane.is_timer {
                self.keys.list_timer(&lane, due);
            } else {
                self.finder
                    .list_tell(&mut self.keys, &lane, id, Class::Tell);
            }
        }
        self.parked.next_release()
    }
}
