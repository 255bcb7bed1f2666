//! Counts the messages of an actor.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::exit::Place;
use crate::exit::poll_errors::FailedAsk;
use crate::lifecycle::event::{DropReason, EventKind};
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::stats::{Stats, Tally};
use crate::metrics::actor::{ActorMeter, ActorMetrics};
use crate::protocol::{Fault, Variant};

impl Core {
    pub(crate) fn tally(&self) -> &Tally {
        &self.rare().tally
    }

    /// Calls the meter, if the system has metrics.
    #[inline]
    pub(crate) fn measure(&self, call: impl FnOnce(&ActorMeter)) {
        if let Some(meter) = &self.meter {
            call(meter);
        }
    }

    #[inline]
    pub(crate) fn count_queued(&self, variant: usize) {
        self.measure(|meter| meter.queued(variant));
    }

    pub(crate) fn count_evicted(&self, variant: usize) {
        self.measure(|meter| meter.evicted(variant));
    }

    pub(crate) fn metrics(&self) -> Option<ActorMetrics> {
        self.meter.as_deref().map(ActorMeter::read)
    }

    /// Counts a dropped message, or a value that was to become one.
    pub(crate) fn count_dropped(&self, message: Option<&str>) {
        self.tally().dropped.fetch_add(1, Relaxed);
        self.measure(|meter| meter.dropped(message));
    }

    /// Counts a `#[latest]` message that a newer one has replaced.
    pub(crate) fn count_replaced(&self, variant: usize) {
        self.tally().dropped.fetch_add(1, Relaxed);
        self.measure(|meter| meter.replaced(variant));
    }

    /// Counts the current message as crashed, or answered with an error.
    pub(super) fn count_failed(&self) {
        self.tally().failed.fetch_add(1, Relaxed);
        self.measure(|meter| meter.failed(self.place.load(Relaxed) as usize));
    }

    /// Counts a message that was not accepted, and given back to its sender.
    pub(crate) fn count_returned(&self) {
        self.tally().returned.fetch_add(1, Relaxed);
        self.measure(ActorMeter::returned);
    }

    /// Counts a returned message as dropped instead: its sender ignores the error. In the metrics
    /// it stays returned, as it was never accepted.
    pub(crate) fn count_returned_as_dropped(&self) {
        self.tally().dropped.fetch_add(1, Relaxed);
        self.tally().returned.fetch_sub(1, Relaxed);
    }

    /// Counts and records that the current ask is skipped, as its caller has gone.
    #[inline(never)]
    pub(crate) fn count_skipped(&self) {
        self.tally().skipped.fetch_add(1, Relaxed);
        if let Some(outcomes) = self.outcomes(self.variant_in_hand().map(Variant::name)) {
            outcomes.skipped.fetch_add(1, Relaxed);
        }
        self.record(EventKinds::DROPS, || EventKind::Skipped {
            message: match self.place() {
                Place::Message(name) => name,
                _ => "?",
            },
            count: 1,
        });
    }

    /// Counts and records a dropped message.
    pub(crate) fn record_dropped(&self, message: &'static str, fault: Fault) {
        self.measure(|meter| meter.dropped(Some(message)));
        if matches!(fault, Fault::Full)
            && let Some(outcomes) = self.outcomes(Some(message))
        {
            outcomes.overflowed.fetch_add(1, Relaxed);
        }
        self.record_unwanted(message, fault);
    }

    /// Counts and records a dropped message that is no loss for the metrics.
    pub(crate) fn record_unwanted(&self, message: &'static str, fault: Fault) {
        self.tally().dropped.fetch_add(1, Relaxed);
        self.record(EventKinds::DROPS, || EventKind::Dropped {
            message,
            reason: match fault {
                Fault::Full => DropReason::Overflow,
                Fault::Stopped | Fault::Crashed => DropReason::Ended,
            },
            count: 1,
        });
    }

    /// Returns an ask that this actor has answered with an error, for the report of a handler that
    /// ends by it.
    pub(crate) fn failed_ask(&self, message: &'static str) -> Option<FailedAsk> {
        let mut variants = self.variants().iter();
        let variant = variants.find(|variant| variant.name() == message)?;
        Some(FailedAsk {
            actor: self.label(),
            message,
            text: variant.error_text()?,
        })
    }

    /// Returns the message counts. The caller has counted `queued` just before: a message that
    /// moves on meanwhile is counted twice rather than not at all. (But it leaves a bounded mailbox
    /// a moment before it is counted elsewhere.)
    pub(crate) fn stats(&self, queued: usize) -> Stats {
        // In the order in which messages move on, and without an allocation of the tally.
        let of = |count: fn(&Tally) -> &AtomicU64| {
            self.rare
                .get()
                .map_or(0, |rare| count(&rare.tally).load(Relaxed))
        };
        let (dropped, skipped) = (of(|all| &all.dropped), of(|all| &all.skipped));
        let (failed, returned) = (of(|all| &all.failed), of(|all| &all.returned));
        Stats {
            queued: queued as u64,
            handled: self.handled.load(Relaxed),
            failed,
            dropped,
            skipped,
            returned,
            age: self.age(),
        }
    }
}
