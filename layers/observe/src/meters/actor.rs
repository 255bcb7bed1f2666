//! The meter of an actor, which senders, the message loop and the task call.

use std::any::Any;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};
use std::time::Duration;

use zctor_executor::coarse_clock::{CoarseClock, STOPPED};
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{Core, Details, FailureKind, MessageEnd, Meter};

use crate::meters::failures::LastError;
use crate::meters::handled::HandledCounts;
use crate::meters::protocol::{Countdown, ProtocolMeter};
use crate::meters::sent::Run;
use crate::meters::stamps::{ReadAhead, Stamps};
use crate::meters::watched::{WatchLog, Watched};
use crate::meters::{SAMPLE, is_sample, spread};

/// A handler that takes so many nanoseconds is timed in any case.
const SLOW: u64 = 1_000_000;

/// The timings and queued messages of one actor, in a system with metrics.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ActorMetrics {
    /// The total run time of the actor's handlers. It is an estimate if metrics are sampled.
    pub handling_total: Duration,
    /// The longest measured run time of a handler.
    pub handling_max: Duration,
    /// The number of calls that `handling_total` represents.
    pub handling_count: u64,
    /// The message that the actor is handling now.
    pub in_hand: Option<InHand>,
    /// The variants that wait in the actor's mailbox, each with its number of messages.
    pub mail: Vec<(&'static str, u64)>,
    /// The age of the oldest waiting message. If metrics are sampled, the age may be too low, at
    /// most by the time between two snapshots.
    pub oldest_mail: Option<Duration>,
    /// A key that identifies the oldest waiting message. Compare it between two snapshots to see
    /// whether that message has left the mailbox, which a sampled age does not show.
    pub oldest_mail_key: Option<u64>,
    /// The number of dropped messages, excluding those that a newer one has replaced.
    pub lost: u64,
}

/// The message that an actor is handling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InHand {
    /// The name of the variant.
    pub message: &'static str,
    /// When the handler was called, as the time since the start of the system.
    pub since: Duration,
}

// The start of a measurement is one word: a reading of the coarse clock, or a time with `TIMED`.
const NONE: u64 = 0;
const TIMED: u64 = 1 << 63;
/// Set beside `TIMED` if the measurement is a sample, which is counted `SAMPLE` times.
const SAMPLED: u64 = 1 << 62;
const TIME: u64 = SAMPLED - 1;

fn weight_of(start: u64) -> u32 {
    if start & SAMPLED == 0 { 1 } else { SAMPLE }
}

/// Adds to a counter that one thread at a time writes.
#[inline]
fn add(counter: &AtomicU64, more: u64) -> u64 {
    let sum = counter.load(Relaxed).saturating_add(more);
    counter.store(sum, Relaxed);
    sum
}

/// The fields keep their order: senders read the first four for each message, and the actor writes
/// the last seven, a cache line further.
#[repr(C)]
pub(crate) struct ActorMeter {
    protocol: Arc<ProtocolMeter>,
    /// The protocol's coarse clock, kept here to save a load.
    coarse: Arc<CoarseClock>,
    stamps: Stamps,
    is_watched: AtomicBool,
    is_alive: AtomicBool,
    watch: Mutex<Option<Box<WatchLog>>>,
    lost: AtomicU64,
    handling_max: AtomicU64,
    /// The protocol's counters, kept here to save a load.
    by_workers: HandledCounts,
    handling_total: AtomicU64,
    handling_count: AtomicU64,
    /// The start of the task's wait for a thread.
    scheduled: AtomicU64,
    schedules: AtomicU64,
    /// The start of the current handler, and its variant.
    began: AtomicU64,
    variant: AtomicUsize,
    read_ahead: ReadAhead,
    /// Padding against false sharing: the next allocation is often the queue of the mailbox.
    _end_gap: [u64; 7],
}

/// A hosted task reports each of its wakes, of which only the first before a poll makes it ready.
impl Wake for ActorMeter {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.scheduled.load(Relaxed) == NONE {
            self.scheduled();
        }
    }
}

impl Meter for ActorMeter {
    /// Called by a sender after its message was counted into the mailbox, and before it is pushed.
    fn queued(&self, variant: usize) {
        if let Some(run) = self.current_run(variant) {
            return run.add();
        }
        let clock = &self.protocol.clock;
        let countdown = &self.protocol.variants[variant].waits_to_time;
        match self.times_each(self.coarse.read(), countdown) {
            true => self.queued_timed(variant),
            false => self.stamps.send_sampled(variant, clock),
        }
    }

    /// Called when a message leaves the mailbox to be dropped.
    fn evicted(&self, variant: usize) {
        if let Some(number) = self.stamps.take(variant) {
            self.stamps.remove(variant, number, &self.read_ahead);
        }
    }

    /// Called when an actor with batches takes a message out of its mailbox.
    fn collected(&self, variant: usize) {
        if let Some(number) = self.stamps.take(variant) {
            self.end_wait(variant, number, self.now());
        }
    }

    /// Called before a handler gets one message, which `leaves_mailbox` now or has not been there.
    fn begin(&self, variant: usize, leaves_mailbox: bool) {
        let coarse = self.coarse.read();
        if leaves_mailbox
            && coarse != STOPPED
            && !self.is_watched.load(Relaxed)
            && let Some(handled) = self.by_workers.own(variant)
            && handled.is_next_untimed()
            && self.stamps.take_unstamped(variant)
        {
            handled.add(1);
            self.variant.store(variant, Relaxed);
            self.began.store(coarse, Relaxed);
        } else {
            self.begin_slowly(variant, leaves_mailbox);
        }
    }

    /// Called before a handler gets a batch, unless all of its messages are `skipped`.
    fn begin_batch(&self, variant: usize, messages: u64, skipped: u64) {
        if messages > skipped {
            self.start_handler(variant, messages, None);
        } else {
            self.protocol.count_handled(variant, messages);
        }
    }

    /// Called after [`begin`](Self::begin) if no handler runs.
    fn cancel(&self) {
        self.began.store(NONE, Relaxed);
        self.log(|log| log.waited = None);
    }

    /// Marks the message that began last as failed, in the log of a watched actor.
    fn mark_failed(&self) {
        let in_hand = self.began.load(Relaxed) != NONE;
        self.log(|log| match log.watched.recent.last_mut() {
            _ if in_hand => log.failed = true,
            Some(last) => last.failed = true,
            None => {}
        });
    }

    /// Called after a handler, and at the end of an incarnation, which may have been in one.
    fn end(&self) {
        let start = self.began.load(Relaxed);
        self.began.store(NONE, Relaxed);
        if start != self.coarse.read() {
            self.end_with_clock(start);
        }
    }

    fn message_ended(&self, message: Option<&str>, end: MessageEnd) {
        let outcomes = self.protocol.outcomes(message);
        let mut variants = self.protocol.variants.iter();
        let variant = variants.find(|variant| Some(variant.name) == message);
        let counter = match end {
            MessageEnd::Failed => variant.map(|it| &it.failed),
            MessageEnd::Skipped => Some(&outcomes.skipped),
            MessageEnd::Returned => Some(&self.protocol.returned),
            MessageEnd::Overflowed
            | MessageEnd::Outlived
            | MessageEnd::Abandoned
            | MessageEnd::Lost => {
                self.lost.fetch_add(1, Relaxed);
                let dropped = variant.map_or(&self.protocol.dropped_values, |it| &it.dropped);
                dropped.fetch_add(1, Relaxed);
                matches!(end, MessageEnd::Overflowed).then_some(&outcomes.overflowed)
            }
            MessageEnd::Replaced | MessageEnd::ReplacedOwn => variant.map(|it| &it.replaced),
            MessageEnd::Unwanted | MessageEnd::HandedBack => None,
        };
        if let Some(counter) = counter {
            counter.fetch_add(1, Relaxed);
        }
    }

    fn failed(
        &self,
        message: Option<&str>,
        kind: Option<FailureKind>,
        count: u64,
        details: Details<'_>,
    ) {
        let outcomes = self.protocol.outcomes(message);
        // The text comes first, so that a reader who sees the first failure also finds a text.
        if let Some(describe) = details.describe.filter(|_| message.is_some())
            && let now = self.now()
            && outcomes.wants_text(kind, now)
            && let Some((actor, text)) = describe()
        {
            let at = Duration::from_nanos(now);
            outcomes.keep(LastError {
                kind,
                actor,
                text,
                at,
            });
        }
        match kind {
            Some(kind) => outcomes.add_failures(kind, count, details.has_exited),
            None => _ = outcomes.errors.fetch_add(count, Relaxed),
        }
    }

    fn forwarded(&self, message: &str) {
        self.protocol
            .outcomes(Some(message))
            .forwarded
            .fetch_add(1, Relaxed);
    }

    /// Called before the task goes to the run queue.
    fn scheduled(&self) {
        let start = if self.coarse.read() == STOPPED {
            TIMED
        } else if is_sample(add(&self.schedules, 1)) {
            TIMED | SAMPLED
        } else {
            return;
        };
        self.scheduled.store(start | self.now(), Relaxed);
    }

    fn waker(self: Arc<Self>) -> Waker {
        Waker::from(self)
    }

    /// Called before the task is polled.
    fn polled(&self) {
        let start = self.scheduled.load(Relaxed);
        if start != NONE {
            self.scheduled.store(NONE, Relaxed);
            let waited = self.now().saturating_sub(start & TIME);
            self.protocol.ready_wait.record(waited, weight_of(start));
        }
    }

    /// Called after a poll of a hosted task. If it was woken meanwhile, its wait for a worker begins only now.
    fn after_poll(&self) {
        let start = self.scheduled.load(Relaxed);
        if start != NONE {
            self.scheduled.store(start & !TIME | self.now(), Relaxed);
        }
    }

    fn spawned(&self) {
        self.protocol.spawned.fetch_add(1, Relaxed);
        self.protocol.actors.fetch_add(1, Relaxed);
        self.is_alive.store(true, Relaxed);
    }

    fn restarted(&self) {
        self.protocol.restarts.fetch_add(1, Relaxed);
    }

    /// Called at the exit of the actor, perhaps twice, and even if it was never spawned.
    fn ended(&self) {
        if self.is_alive.swap(false, Relaxed) {
            self.protocol.actors.fetch_sub(1, Relaxed);
        }
    }
}

impl ActorMeter {
    /// Returns the meter of an actor, if its system has metrics.
    pub(crate) fn of(actor: &Core) -> Option<&ActorMeter> {
        (actor.meter.as_deref()? as &dyn Any).downcast_ref()
    }

    /// Returns the meter of the actor with this number. With `evicts`, senders drop its oldest mail.
    pub(crate) fn new(protocol: Arc<ProtocolMeter>, number: u64, evicts: bool) -> ActorMeter {
        ActorMeter {
            stamps: Stamps::new(protocol.variants.len(), spread(number), evicts),
            coarse: Arc::clone(&protocol.clock.coarse),
            by_workers: protocol.by_workers.clone(),
            protocol,
            is_watched: AtomicBool::new(false),
            is_alive: AtomicBool::new(false),
            watch: Mutex::default(),
            lost: AtomicU64::new(0),
            handling_max: AtomicU64::new(0),
            handling_total: AtomicU64::new(0),
            handling_count: AtomicU64::new(0),
            scheduled: AtomicU64::new(NONE),
            schedules: AtomicU64::new(number),
            began: AtomicU64::new(NONE),
            variant: AtomicUsize::new(0),
            read_ahead: ReadAhead::default(),
            _end_gap: [0; 7],
        }
    }

    fn now(&self) -> u64 {
        self.protocol.clock.now().min(TIME)
    }

    /// Returns true if messages are timed one by one, and not sampled.
    #[inline]
    fn times_each(&self, coarse: u64, countdown: &Countdown) -> bool {
        coarse == STOPPED || countdown.is_running() || self.is_watched.load(Relaxed)
    }

    /// Returns the counter for a message that needs nothing else of [`queued`](Self::queued).
    /// Runs begin only while the coarse clock ticks, so never in exact mode or in a simulation.
    #[inline]
    fn current_run(&self, variant: usize) -> Option<Run<'_>> {
        let run = self.stamps.sent.run(variant)?;
        (!self.is_watched.load(Relaxed)).then_some(run)
    }

    #[cold]
    #[inline(never)]
    fn queued_timed(&self, variant: usize) {
        self.protocol.variants[variant].waits_to_time.step();
        self.stamps.send_timed(variant, self.now());
    }

    fn end_wait(&self, variant: usize, number: u32, now: u64) -> Option<u64> {
        let stamp = self.stamps.remove(variant, number, &self.read_ahead)?;
        let waited = now.saturating_sub(stamp.time);
        let waiting = &self.protocol.variants[variant].waiting;
        waiting.record(waited, stamp.weight);
        self.log(|log| log.watched.waiting.record(waited, stamp.weight));
        Some(waited)
    }

    #[cold]
    #[inline(never)]
    fn begin_slowly(&self, variant: usize, leaves_mailbox: bool) {
        let stamped = match leaves_mailbox {
            true => self.stamps.take(variant),
            false => None,
        };
        self.start_handler(variant, 1, stamped);
    }

    fn start_handler(&self, variant: usize, messages: u64, stamped: Option<u32>) {
        let count = self.protocol.count_handled(variant, messages);
        let countdown = &self.protocol.variants[variant].handlers_to_time;
        let coarse = self.coarse.read();
        self.variant.store(variant, Relaxed);
        let start = if self.times_each(coarse, countdown) {
            TIMED
        } else if is_sample(count) {
            TIMED | SAMPLED
        } else if stamped.is_some() {
            coarse
        } else {
            return self.began.store(coarse, Relaxed);
        };
        self.start_with_clock(start, stamped);
    }

    #[cold]
    fn start_with_clock(&self, mut start: u64, stamped: Option<u32>) {
        let (variant, now) = (self.variant.load(Relaxed), self.now());
        if let Some(number) = stamped {
            let waited = self.end_wait(variant, number, now);
            self.log(|log| log.waited = waited);
        }
        if start & TIMED != 0 {
            self.protocol.variants[variant].handlers_to_time.step();
            start |= now;
        }
        self.began.store(start, Relaxed);
    }

    #[cold]
    fn end_with_clock(&self, start: u64) {
        let Some(began) = self.time_of(start) else {
            return;
        };
        let took = self.now().saturating_sub(began);
        let variant = &self.protocol.variants[self.variant.load(Relaxed)];
        let weight = if took >= SLOW {
            self.protocol.restart_countdowns(self.variant.load(Relaxed));
            1
        } else if start & TIMED != 0 {
            weight_of(start)
        } else {
            return;
        };
        variant.handling.record(took, weight);
        add(&self.handling_total, took * u64::from(weight));
        add(&self.handling_count, weight.into());
        if took > self.handling_max.load(Relaxed) {
            self.handling_max.store(took, Relaxed);
        }
        self.log(|log| log.add(variant.name, began, took));
    }

    fn time_of(&self, start: u64) -> Option<u64> {
        match start {
            NONE => None,
            TIMED.. => Some(start & TIME),
            reading => Some(self.protocol.clock.time_of(reading)),
        }
    }

    pub(crate) fn read(&self) -> ActorMetrics {
        let ProtocolMeter {
            variants, clock, ..
        } = &*self.protocol;
        let (mut mail, mut oldest) = (Vec::new(), None);
        for (index, variant) in variants.iter().enumerate() {
            if let Some((count, number, since)) = self.stamps.waiting(index, clock) {
                mail.push((variant.name, count.into()));
                let first = (since, (index as u64) << 32 | u64::from(number));
                oldest = Some(first.min(oldest.unwrap_or(first)));
            }
        }
        let age = |since| Duration::from_nanos(clock.now().saturating_sub(since));
        ActorMetrics {
            handling_total: Duration::from_nanos(self.handling_total.load(Relaxed)),
            handling_max: Duration::from_nanos(self.handling_max.load(Relaxed)),
            handling_count: self.handling_count.load(Relaxed),
            in_hand: self.time_of(self.began.load(Relaxed)).map(|since| InHand {
                message: variants[self.variant.load(Relaxed)].name,
                since: Duration::from_nanos(since),
            }),
            mail,
            oldest_mail: oldest.map(|(since, _)| age(since)),
            oldest_mail_key: oldest.map(|(_, key)| key),
            lost: self.lost.load(Relaxed),
        }
    }

    /// Returns the count of a variant's messages that have left the mailbox. It wraps.
    pub(crate) fn dequeued(&self, variant: usize) -> u32 {
        self.stamps.dequeued(variant)
    }

    fn log(&self, write: impl FnOnce(&mut WatchLog)) {
        if self.is_watched.load(Relaxed)
            && let Some(log) = &mut *lock(&self.watch)
        {
            write(log);
        }
    }

    pub(crate) fn add_watcher(&self) {
        let mut log = lock(&self.watch);
        log.get_or_insert_default().watchers += 1;
        self.is_watched.store(true, Relaxed);
    }

    pub(crate) fn remove_watcher(&self) {
        let mut log = lock(&self.watch);
        log.take_if(|log| {
            log.watchers -= 1;
            log.watchers == 0
        });
        self.is_watched.store(log.is_some(), Relaxed);
    }

    pub(crate) fn watched(&self) -> Watched {
        let log = lock(&self.watch);
        log.as_ref()
            .map(|it| it.watched.clone())
            .unwrap_or_default()
    }
}
