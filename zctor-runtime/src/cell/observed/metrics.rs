//! Calls the meter of an actor, and reads its counts. `cell/ends.rs` counts how messages end.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::exit::poll_errors::FailedAsk;
use crate::lifecycle::stats::{Stats, Tally};
use crate::meter::Meter;

impl Core {
    /// Calls the meter, if the system has metrics.
    #[inline]
    pub fn measure(&self, call: impl FnOnce(&(dyn Meter + 'static))) {
        if let Some(meter) = &self.meter {
            call(&**meter);
        }
    }

    #[inline]
    pub fn count_queued(&self, variant: usize) {
        self.measure(|meter| meter.queued(variant));
    }

    pub fn count_evicted(&self, variant: usize) {
        self.measure(|meter| meter.evicted(variant));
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
    /// moves on meanwhile is counted twice rather than not at all. (But it leaves the mailbox
    /// a moment before it is counted elsewhere.)
    pub(crate) fn stats(&self, queued: usize) -> Stats {
        let mut stats = self.stats_without_age(queued);
        stats.age = self.age();
        stats
    }

    #[inline]
    pub(crate) fn stats_without_age(&self, queued: usize) -> Stats {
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
            age: std::time::Duration::ZERO,
        }
    }
}
