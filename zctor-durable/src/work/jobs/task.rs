//! The task of one worker: its searches, its reviews, its deadlines, and the time that a shutdown gives its jobs.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use zctor::extend::guard::plain;
use zctor::extend::{Services, ShutdownHook, ShutdownPhase};

use super::claim::Claim;
use super::expiry::{Expiry, Overdue};
use super::review::review;
use super::search::{DEFERENCE, MIN_WINDOW, Searcher};
use super::shared::Queues;
use super::state::{Moment, State, Taken};
use super::timers;
use super::worker::{JobQueue, PAUSE};
use crate::backend::jobs::change::SharedLimits;
use crate::backend::lookup::Listed;
use crate::backend::records::Message;
use crate::base::time::{Millis, Uptime, WallTime, millis, to_duration};
use crate::engine::queue::{Queue, yield_now};
use crate::engine::tenure::Term;
use crate::work::delivery::event::{Event, NewTells};
use crate::work::delivery::shared::Delivery;
use crate::work::poison::crashes::MAX_CRASHES;

/// A burst is what a queue of jobs is for, so one that moves is reported only after so many milliseconds.
pub(crate) const LONG_QUEUE: Millis = 60_000;

/// On a shared store, a node looks at its running jobs after each `TICK`, and for all else that it may have missed
/// after each `POLL`.
const TICK: Millis = 1_000;
const POLL: Millis = 5_000;

/// The least time between two calls for help, and between two looks at suspects.
const STEP: Millis = 50;

/// A shutdown gives jobs its limit less `RESERVE`, and at least `MIN_GRACE`. Their releases then get `LAST_COMMITS`.
const RESERVE: Duration = Duration::from_secs(8);
const MIN_GRACE: Millis = 2_000;
const LAST_COMMITS: Millis = 1_000;

type Review = Pin<Box<dyn Future<Output = bool> + Send>>;

struct Task {
    queue: Arc<JobQueue>,
    queues: Arc<Queues>,
    events: Arc<Queue<Event>>,
    /// Tells `timers::convert` the start times of new jobs.
    start_times: Arc<Queue<WallTime>>,
    searcher: Searcher,
    expiry: Expiry,
    review: Option<(Review, Uptime)>,
    reviewed_at: Uptime,
    /// Keeps reviews to a small share of the time.
    review_pause: Millis,
    term: Option<Arc<Term>>,
    polled_at: Uptime,
    /// The times of the next and the last search for retries that this node has left to others.
    second_looks: Option<(Uptime, Uptime)>,
    /// True if jobs have arrived of which no other node knows.
    has_arrivals: bool,
    may_call_at: Uptime,
    is_reported: bool,
}

/// Runs a worker's queue until the shutdown. `run` and `give_up` must not block, because the store's tasks call them.
pub(crate) fn spawn(
    queues: &Arc<Queues>,
    delivery: &Arc<Delivery>,
    kind: &Arc<str>,
    concurrency: usize,
    limits: SharedLimits,
    run: Box<dyn Fn(Claim) + Send + Sync>,
    give_up: Box<dyn Fn(Overdue) + Send + Sync>,
) {
    let engine = &delivery.engine;
    let queue = Arc::new(JobQueue {
        engine: Arc::clone(engine),
        delivery: Arc::clone(delivery),
        kind: Arc::clone(kind),
        bell: Queue::default(),
        state: Mutex::new(State::new(concurrency, limits != SharedLimits::default())),
        limits,
        give_up,
        start: Box::new(move |queue, choice, stopped| run(Claim::new(queue, choice, stopped))),
    });
    queues.add(&queue);
    let now = engine.uptime();
    let task = Task {
        queue,
        queues: Arc::clone(queues),
        events: delivery.add(kind),
        start_times: Arc::default(),
        searcher: Searcher::default(),
        expiry: Expiry::default(),
        review: None,
        reviewed_at: now,
        review_pause: 0,
        term: None,
        polled_at: now,
        second_looks: None,
        has_arrivals: false,
        may_call_at: now,
        is_reported: false,
    };
    let system = &engine.system;
    let hook = |phase| system.shutdown_hook(phase, format!("a job of {}", plain(kind)));
    let (begins, ends) = (hook(ShutdownPhase::Actors), hook(ShutdownPhase::Leases));
    ends.needs(to_duration(grace(system).max(MIN_GRACE) + LAST_COMMITS));
    system.spawn(timers::convert(
        Arc::clone(engine),
        Arc::clone(kind),
        Arc::clone(&task.start_times),
    ));
    system.spawn(async move {
        // The queue has the user's state, whose `Drop` may panic or need tokio. So it is dropped with the system's
        // tasks, and not by the writer.
        let _queue = Arc::clone(&task.queue);
        task.run(begins, ends).await;
        std::future::pending::<()>().await;
    });
}

/// Returns the time that running jobs get in a shutdown.
fn grace(system: &zctor::System) -> Millis {
    millis(system.shutdown_limit().saturating_sub(RESERVE))
}

impl Task {
    async fn run(mut self, mut begins: ShutdownHook, mut ends: ShutdownHook) {
        let queue = Arc::clone(&self.queue);
        let engine = &queue.engine;
        while !engine.is_stopping() && !engine.is_closed() {
            let wait = self.step();
            self.wait(wait, Some(&mut begins)).await;
        }
        let (begun, mut cut_at) = (engine.uptime(), None);
        while !queue.state().taken.is_empty() && !engine.is_closed() && !engine.system.has_ended() {
            let now = engine.uptime();
            if cut_at.is_none() && poll_fn(|cx| Poll::Ready(ends.poll_due(cx).is_ready())).await {
                // Slow actors or a short limit leave less time, and a claim that is not released looks like a crash.
                let left = millis(engine.system.shutdown_limit()) - (now - begun);
                cut_at =
                    Some((begun + grace(&engine.system)).max(now + (left / 2).clamp(0, MIN_GRACE)));
            }
            match cut_at.map(|at| now - at) {
                Some(late) if late >= LAST_COMMITS / 2 => break,
                Some(0..) => queue.state().taken.values_mut().for_each(Taken::stop),
                _ => {}
            }
            self.step();
            self.wait(Some(STEP), cut_at.is_none().then_some(&mut ends))
                .await;
        }
        // A handler that blocks its thread cannot release its claim, which would then count as a crash.
        let is_unfinished = {
            let state = &mut *queue.state();
            !std::mem::take(&mut state.taken).is_empty() || state.needs_review
        };
        if let Some(term) = self
            .term
            .clone()
            .filter(|_| is_unfinished || self.review.is_some())
        {
            let last = review(Arc::clone(&queue), term);
            let _ = engine
                .system
                .timeout(to_duration(LAST_COMMITS / 2), last)
                .await;
        }
        if queue.state().has_released && engine.is_shared() {
            self.queues.calls_for_help.push(Arc::clone(&queue.kind));
        }
        drop((
            self.events.close(),
            queue.bell.close(),
            self.start_times.close(),
        ));
    }

    /// Does what is due. Returns the milliseconds until more is, unless something happens before.
    fn step(&mut self) -> Option<Millis> {
        let queue = Arc::clone(&self.queue);
        let engine = &queue.engine;
        let (now, at) = (engine.uptime(), queue.moment());
        self.drop_lost_jobs(&mut queue.state());
        if let Some(at) = &at {
            self.term = Some(Arc::clone(&at.term));
            queue.fill(at);
        }
        let state = &mut *queue.state();
        let may_take = at.is_some();
        let times = [
            at.and_then(|at| self.search(state, at)),
            self.second_looks.filter(|_| may_take).map(|(next, _)| next),
            self.begin_review(state, now),
            self.call_for_help(state, may_take, now),
            self.note_waiting(state, now),
            self.expire(state, may_take, now),
            Some(state.slots.paused_until).filter(|at| *at > now),
            (!state.suspects.is_empty()).then_some(now + STEP),
            engine.is_shared().then_some(now + TICK / 2),
        ];
        let retry = state.next_retry.filter(|_| may_take);
        let retry = retry.map(|due| due.saturating_since(engine.now()));
        times
            .into_iter()
            .flatten()
            .map(|at| at - now)
            .chain(retry)
            .min()
    }

    /// Stops the attempts from before a takeover of this node, because another node runs their jobs already. Also
    /// forgets the stopped jobs that wait for an isolated attempt, whose claims the next review releases.
    fn drop_lost_jobs(&mut self, state: &mut State) {
        if self.term.take_if(|term| term.has_ended()).is_some() {
            let taken = state.taken.values_mut();
            taken.filter(|it| it.term.has_ended()).for_each(Taken::stop);
        }
        let is_stopping = self.queue.engine.is_stopping();
        let mut counts = [0; MAX_CRASHES as usize];
        for (choice, since) in std::mem::take(&mut state.suspects) {
            let id = choice.job.message.id;
            if is_stopping || state.taken.get(&id).is_none_or(|it| it.is_stopped) {
                state.let_go(id);
                state.needs_review = true;
            } else {
                counts[choice.record.crashes as usize] += 1;
                state.suspects.push((choice, since));
            }
        }
        self.queue
            .delivery
            .isolation
            .set_parked(&self.queue.kind, counts);
    }

    fn search(&mut self, state: &mut State, at: Moment) -> Option<Uptime> {
        let now = at.now;
        // Even a full node looks, because others may have taken the jobs that it reports as waiting.
        let polls = self.queue.engine.is_shared()
            && now - self.polled_at >= POLL
            && !self.searcher.is_running();
        let is_due = state.next_retry.take_if(|due| *due <= at.time).is_some();
        let looks_again = self.looks_again(is_due && state.hosts.rivals().next().is_some(), now);
        state.has_unseen_deadlines |= is_due;
        if is_due || looks_again || polls {
            self.sweep(state);
        }
        let next = self.searcher.next(state, now);
        if polls {
            self.polled_at = now;
        } else if next.is_none_or(|time| time > now) {
            return next;
        }
        self.searcher.begin(&self.queue, state, at);
        None
    }

    /// Returns true if retries that were left to other nodes may be this node's by now.
    fn looks_again(&mut self, has_left_one: bool, now: Uptime) -> bool {
        // The search that follows may begin late, and pass over further retries.
        let later = now + DEFERENCE + DEFERENCE / 4;
        let over = self.second_looks.take_if(|(next, _)| *next <= now);
        if let Some((_, last)) = over.filter(|(_, last)| now < *last) {
            self.second_looks = Some((last, last));
        }
        if has_left_one {
            self.second_looks.get_or_insert((later, later)).1 = later;
        }
        over.is_some()
    }

    fn sweep(&mut self, state: &mut State) {
        state.search_from(Uptime::START);
        for cursor in &mut self.searcher.cursors {
            cursor.wants_rewind = true;
        }
    }

    fn begin_review(&mut self, state: &mut State, now: Uptime) -> Option<Uptime> {
        let term = self.term.as_ref().filter(|_| self.review.is_none())?;
        let pause = match state.needs_review {
            true => self.review_pause.min(PAUSE),
            false if !self.queue.engine.is_shared() => return None,
            false if state.taken.is_empty() => POLL,
            false => self.review_pause.clamp(TICK, POLL),
        };
        if now < self.reviewed_at + pause {
            return Some(self.reviewed_at + pause);
        }
        state.needs_review = false;
        self.review = Some((
            Box::pin(review(Arc::clone(&self.queue), Arc::clone(term))),
            now,
        ));
        None
    }

    fn has_work(&self, state: &State, now: Uptime) -> bool {
        state.has_waiting()
            || self.searcher.is_running()
            || state.search_at.is_some_and(|at| at <= now)
    }

    fn expire(&mut self, state: &mut State, may_take: bool, now: Uptime) -> Option<Uptime> {
        let has_waiting = state.waiting_since.is_some()
            || state.next_retry.is_some()
            || !state.suspects.is_empty()
            || self.second_looks.is_some()
            || self.has_work(state, now);
        self.expiry
            .step(&self.queue, state, may_take && has_waiting, now)
    }

    /// Wakes the other nodes if jobs have arrived that cannot start here, or that should start elsewhere.
    fn call_for_help(&mut self, state: &mut State, may_take: bool, now: Uptime) -> Option<Uptime> {
        self.has_arrivals &= self.has_work(state, now);
        let is_blocked = !may_take || state.slots.is_full() || state.slots.limit.is_some();
        if !(state.has_released || self.has_arrivals && is_blocked) {
            return None;
        } else if state.hosts.rivals().next().is_some() {
            if now < self.may_call_at {
                return Some(self.may_call_at);
            }
            self.queues
                .calls_for_help
                .push(Arc::clone(&self.queue.kind));
        }
        (state.has_released, self.has_arrivals, self.may_call_at) = (false, false, now + STEP);
        None
    }

    fn note_waiting(&mut self, state: &mut State, now: Uptime) -> Option<Uptime> {
        let is_bidding = state.slots.limit.is_some() && state.slots.has_pending();
        if state.has_waiting() {
            state.waiting_since.get_or_insert(now);
        } else if !self.has_work(state, now) && !is_bidding {
            (state.waiting_since, state.slots.limit, self.is_reported) = (None, None, false);
        }
        let is_news = !self.is_reported && state.slots.limit.is_none();
        let report_at = state.waiting_since.filter(|_| is_news)? + LONG_QUEUE;
        if now < report_at {
            return Some(report_at);
        }
        self.is_reported = true;
        self.queue.engine.warn(format_args!(
            "jobs of the worker {} have been waiting for a free slot for a minute; none is lost, but \
             if that continues, raise its `concurrency` or start it on more nodes",
            plain(&self.queue.kind)
        ));
        None
    }

    async fn wait(&mut self, wait: Option<Millis>, mut hook: Option<&mut ShutdownHook>) {
        let queue = Arc::clone(&self.queue);
        let engine = &queue.engine;
        let mut sleep = None;
        yield_now().await;
        poll_fn(|cx| {
            let mut has_news = queue.bell.poll_all(cx).is_ready();
            has_news |= hook.as_mut().is_some_and(|it| it.poll_due(cx).is_ready());
            has_news |= self.searcher.poll(&queue, cx).is_ready();
            has_news |= self.expiry.poll(&queue, cx).is_ready();
            if let Some((review, begun)) = &mut self.review
                && let Poll::Ready(is_complete) = review.as_mut().poll(cx)
            {
                self.reviewed_at = engine.uptime();
                self.review_pause = PAUSE.max(20 * (self.reviewed_at - *begun));
                queue.state().needs_review |= !is_complete;
                (self.review, has_news) = (None, true);
            }
            if let Poll::Ready(events) = self.events.poll_all(cx) {
                let state = &mut *queue.state();
                events.into_iter().for_each(|event| self.take(event, state));
                has_news = true;
            }
            let is_over = |wait| {
                let wait = to_duration(wait).min(engine.backend.longest_sleep());
                Pin::new(sleep.get_or_insert_with(|| engine.system.sleep(wait)))
                    .poll(cx)
                    .is_ready()
            };
            if has_news || wait.is_some_and(is_over) {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        })
        .await;
    }

    fn take(&mut self, event: Event, state: &mut State) {
        state.has_unseen_deadlines = true;
        match event {
            Event::Stored(stored) => {
                let due = stored.due_timers.first().map(|(_, due)| *due);
                if let Some(time) = due.or(stored.next_timer) {
                    self.start_times.push(time);
                }
                stored
                    .tells
                    .into_iter()
                    .for_each(|new| self.arrive(new, state));
                stored
                    .next_retry
                    .into_iter()
                    .for_each(|due| state.expect_retry(due));
            }
            Event::Gained => {
                for cursor in &mut self.searcher.cursors {
                    cursor.note(&Arc::default());
                }
                state.search_from(Uptime::START);
                state.needs_review = true;
            }
            _ => self.sweep(state),
        }
    }

    /// A job that comes with its notice needs no search, unless it would overtake others.
    fn arrive(&mut self, NewTells { lane, offer, .. }: NewTells, state: &mut State) {
        let now = self.queue.engine.uptime();
        self.has_arrivals = true;
        for cursor in &mut self.searcher.cursors {
            cursor.note(&lane.to.key);
        }
        let knows_all = state.refill_at.is_none()
            && state.search_at.is_none_or(|at| at > now)
            && !self.searcher.is_running();
        let has_room = state.window.len() < MIN_WINDOW.max(state.slots.total);
        let Some(offer) = offer.filter(|_| knows_all && has_room) else {
            return state.search_from(now);
        };
        if state.window.is_empty() {
            state.read_at = now;
        }
        for (id, body) in offer.tells {
            // A dead letter that is retried has the same ID.
            state.ended.remove(&id);
            state
                .window
                .push(Listed::new(Message::new(lane.clone(), id, body)));
        }
    }
}
