//! The meter that all actors of a protocol share.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};

use crossbeam_utils::CachePadded;

use crate::meters::SAMPLE;
use crate::meters::clock::MeterClock;
use crate::meters::failures::{Failures, LastError, Outcomes};
use crate::meters::handled::HandledCounts;
use crate::meters::times::{SharedTimes, Times};

/// The totals of all actors of a protocol, live or exited.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProtocolMetrics {
    /// The name of the enum. Two protocols may have the same name.
    pub name: &'static str,
    /// The number of live actors.
    pub actors: u64,
    /// The number of actors that were spawned.
    pub spawned: u64,
    /// The number of restarts.
    pub restarts: u64,
    /// The number of dropped messages: the messages of all variants, and values of topics and
    /// recipients that were dropped before a message was made of them.
    pub dropped: u64,
    /// The number of messages that were refused, and returned to their senders, including those
    /// that `or_drop` then discarded.
    pub returned: u64,
    /// The failed requests of all variants, and the values that a [`Recipient`](zctor_runtime::Recipient)
    /// returned before a message was made of them.
    pub failures: Failures,
    /// One entry for each variant, in the order of the enum.
    pub messages: Vec<MessageMetrics>,
}

/// The totals of one variant of a protocol.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MessageMetrics {
    /// The name of the variant.
    pub name: &'static str,
    /// The number of messages that the actor has processed: see
    /// [`Stats::handled`](zctor_runtime::Stats::handled).
    pub handled: u64,
    /// The number of handlers that crashed, or answered with their declared error.
    pub failed: u64,
    /// The number of messages that were accepted and dropped: by an overflow policy, or because
    /// their actor exited. The stream items that an actor drops by its own `ctx.stop()` do not count.
    pub dropped: u64,
    /// The number of `#[latest]` messages that a newer one has replaced.
    pub replaced: u64,
    /// The requests that failed for their callers in this system. A declared error is an answer, and
    /// is counted in `errors` instead.
    ///
    /// A returned tell is counted when its error is dropped or taken apart, because until then
    /// [`or_drop`](zctor_runtime::OrDrop::or_drop) can declare that its loss is not a failure.
    pub failures: Failures,
    /// The part of `handled` that were asks whose handler was not called, because the caller had
    /// gone.
    pub skipped: u64,
    /// The part of `failed` that were asks answered with their declared error.
    pub errors: u64,
    /// The part of `dropped` that an overflow policy dropped.
    pub overflowed: u64,
    /// The number of messages that a handle passed to another node or to a replica group. They are
    /// not part of `handled` in this system.
    pub forwarded: u64,
    /// The latest error of each kind that has occurred, sorted by kind. An error replaces the one
    /// before it only if that one is at least a second old.
    pub last_errors: Vec<LastError>,
    /// The time from the call of a handler until it returns, including everything that it awaits. A
    /// batch is one call.
    pub handling: Times,
    /// The time that messages waited in the mailbox. It is not measured for messages from timers,
    /// pipes and monitors. A `#[latest]` message inherits the time of the first message that it
    /// replaced.
    pub waiting: Times,
}

pub(crate) struct ProtocolMeter {
    name: &'static str,
    pub(super) clock: MeterClock,
    pub(super) ready_wait: Arc<SharedTimes>,
    pub(super) variants: Vec<VariantMeter>,
    /// One for each variant, and a last one for values that never became a message.
    outcomes: Vec<Outcomes>,
    pub(super) by_workers: HandledCounts,
    pub(super) actors: AtomicU64,
    pub(super) spawned: AtomicU64,
    pub(super) restarts: AtomicU64,
    pub(super) dropped_values: AtomicU64,
    pub(super) returned: AtomicU64,
}

pub(super) struct VariantMeter {
    pub(super) name: &'static str,
    /// The messages that threads without a row in `by_workers` have handled.
    by_other_threads: Box<CachePadded<AtomicU64>>,
    pub(super) handlers_to_time: Countdown,
    pub(super) waits_to_time: Countdown,
    pub(super) failed: AtomicU64,
    pub(super) dropped: AtomicU64,
    pub(super) replaced: AtomicU64,
    pub(super) handling: SharedTimes,
    pub(super) waiting: SharedTimes,
}

/// The number of messages that are timed one by one before sampling begins.
pub(super) struct Countdown(AtomicU32);

impl Countdown {
    #[inline]
    pub(super) fn is_running(&self) -> bool {
        self.0.load(Relaxed) > 0
    }

    /// Counts a message. If two threads do so at once, one message more is timed.
    pub(super) fn step(&self) {
        if let Some(left) = self.0.load(Relaxed).checked_sub(1) {
            self.0.store(left, Relaxed);
        }
    }

    fn restart(&self) {
        self.0.store(SAMPLE, Relaxed);
    }
}

impl ProtocolMeter {
    pub(super) fn new(
        name: &'static str,
        messages: &mut dyn Iterator<Item = &'static str>,
        workers: usize,
        clock: MeterClock,
        ready_wait: Arc<SharedTimes>,
    ) -> ProtocolMeter {
        let mut variants = Vec::new();
        for name in messages {
            variants.push(VariantMeter {
                name,
                by_other_threads: Box::default(),
                handlers_to_time: Countdown(AtomicU32::new(SAMPLE)),
                waits_to_time: Countdown(AtomicU32::new(SAMPLE)),
                failed: AtomicU64::new(0),
                dropped: AtomicU64::new(0),
                replaced: AtomicU64::new(0),
                handling: SharedTimes::new(workers),
                waiting: SharedTimes::new(workers),
            });
        }
        ProtocolMeter {
            name,
            clock,
            ready_wait,
            by_workers: HandledCounts::new(workers, variants.len()),
            outcomes: (0..=variants.len()).map(|_| Outcomes::default()).collect(),
            variants,
            actors: AtomicU64::new(0),
            spawned: AtomicU64::new(0),
            restarts: AtomicU64::new(0),
            dropped_values: AtomicU64::new(0),
            returned: AtomicU64::new(0),
        }
    }

    /// Returns the counters of a variant, or else those of values that never became a message.
    pub(crate) fn outcomes(&self, message: Option<&str>) -> &Outcomes {
        let mut variants = self.variants.iter();
        let index = variants.position(|variant| Some(variant.name) == message);
        &self.outcomes[index.unwrap_or(self.variants.len())]
    }

    /// Counts handled messages. Returns the value of this thread's counter.
    pub(super) fn count_handled(&self, variant: usize, messages: u64) -> u64 {
        let meter = &self.variants[variant];
        let Some(own) = self.by_workers.own(variant) else {
            return meter.by_other_threads.fetch_add(messages, Relaxed) + messages;
        };
        let count = own.add(messages);
        if !meter.handlers_to_time.is_running() {
            own.skip_to_sample();
        }
        count
    }

    /// Times the next 64 messages of a variant one by one.
    pub(super) fn restart_countdowns(&self, variant: usize) {
        self.variants[variant].handlers_to_time.restart();
        self.variants[variant].waits_to_time.restart();
        self.by_workers.stop_skipping(variant);
    }

    pub(super) fn read(&self) -> ProtocolMetrics {
        let mut messages = Vec::with_capacity(self.variants.len());
        for (index, variant) in self.variants.iter().enumerate() {
            let outcomes = &self.outcomes[index];
            messages.push(MessageMetrics {
                name: variant.name,
                // Each part is counted after its whole, and so is read before it.
                failures: outcomes.failures(),
                skipped: outcomes.skipped.load(Relaxed),
                errors: outcomes.errors.load(Relaxed),
                overflowed: outcomes.overflowed.load(Relaxed),
                forwarded: outcomes.forwarded.load(Relaxed),
                last_errors: outcomes.last_errors(),
                failed: variant.failed.load(Relaxed),
                dropped: variant.dropped.load(Relaxed),
                replaced: variant.replaced.load(Relaxed),
                handling: variant.handling.read(),
                waiting: variant.waiting.read(),
                handled: self.by_workers.total(index) + variant.by_other_threads.load(Relaxed),
            });
        }
        let dropped: u64 = messages.iter().map(|message| message.dropped).sum();
        let mut failures = self.outcomes(None).failures();
        for message in &messages {
            failures.merge(&message.failures);
        }
        ProtocolMetrics {
            name: self.name,
            failures,
            actors: self.actors.load(Relaxed),
            spawned: self.spawned.load(Relaxed),
            restarts: self.restarts.load(Relaxed),
            dropped: dropped + self.dropped_values.load(Relaxed),
            returned: self.returned.load(Relaxed),
            messages,
        }
    }
}
