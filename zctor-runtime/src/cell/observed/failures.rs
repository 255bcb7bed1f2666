//! Counts the requests to an actor that have failed: see `metrics/failures.rs`.

use std::any::Any;
use std::fmt;
use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::coarse_clock::nanos;

use crate::cell::core::Core;
use crate::cell::ends::MessageEnd;
use crate::exit::crash::truncate;
use crate::exit::poll_errors::AnyError;
use crate::exit::{Crash, ExitReason};
use crate::mailbox::refused::Refused;
use crate::metrics::actor::ActorMeter;
use crate::metrics::failures::{FailureKind, LastError, Outcomes};
use crate::protocol::Variant;
use crate::util::catch_panic;
use crate::util::in_full::in_full;

impl Core {
    /// Returns the counters of a variant, or else those of values that never became a message. None
    /// without metrics.
    pub(super) fn outcomes(&self, message: Option<&str>) -> Option<&Outcomes> {
        Some(self.meter.as_ref()?.protocol().outcomes(message))
    }

    /// Counts failed requests. `error` is formatted only if a new text is due.
    #[cold]
    pub fn count_failures(
        &self,
        message: Option<&str>,
        kind: FailureKind,
        count: u64,
        error: &dyn fmt::Display,
    ) {
        let Some(outcomes) = self.outcomes(message) else {
            return;
        };
        // The text comes first, so that a reader who sees the first failure also finds a text.
        if message.is_some() {
            self.keep_text(outcomes, Some(kind), &|| Some(in_full(|| truncate(error))));
        }
        outcomes.add_failures(kind, count, self.is_ending());
    }

    /// Counts the current ask as answered with its declared `error`.
    #[cold]
    pub(crate) fn count_error(&self, error: &dyn Any) {
        self.measure(ActorMeter::mark_failed);
        self.note_failed(self.handled.load(Relaxed));
        self.fail_numbered_in_hand(1);
        self.count_error_of(self.variant_in_hand(), error);
    }

    /// Counts an ask of this variant as answered with its declared `error`.
    pub(crate) fn count_error_of(&self, variant: Option<&'static Variant>, error: &dyn Any) {
        self.count_end(variant.map(Variant::name), MessageEnd::Failed);
        if let Some(variant) = variant
            && let Some(outcomes) = self.outcomes(Some(variant.name()))
        {
            self.keep_text(outcomes, None, &|| {
                let text_of = variant.error_text()?;
                // The error's `Display` is the user's code.
                let text = || Some(text_of(AnyError::Declared(error))?.to_string());
                let text = catch_panic::catch(|| in_full(text))??;
                Some(truncate(&text))
            });
            outcomes.errors.fetch_add(1, Relaxed);
        }
    }

    /// Counts a declared error that the caller of a proxy has received, if the reply was deferred.
    pub(crate) fn count_deferred_error(&self, message: &str) {
        let is_deferred = |variant: &Variant| variant.name() == message && variant.is_deferred();
        if let Some(outcomes) = self.outcomes(Some(message))
            && self.is_proxy()
            && self.variants().iter().any(is_deferred)
        {
            outcomes.errors.fetch_add(1, Relaxed);
        }
    }

    /// Counts the crash of the current handler. The caller of an ask counts that failure itself.
    pub(crate) fn count_crash(&self, crash: &Crash) {
        self.measure(ActorMeter::mark_failed);
        let unfailed = self.unfailed_in_hand();
        self.fail_numbered_in_hand(unfailed);
        for _ in 0..unfailed {
            self.count_end(self.place_name(), MessageEnd::Failed);
        }
        if let Some(tell) = self.variant_in_hand().filter(|variant| !variant.is_ask()) {
            let count = crash.batch().unwrap_or(1) as u64;
            let (kind, verb) = match crash.is_resumed() {
                true => (FailureKind::Refused, "failed"),
                false => (FailureKind::Crashed, "crashed"),
            };
            self.count_failures(
                Some(tell.name()),
                kind,
                count,
                &format_args!("the actor {} {verb} {crash}", crash.actor()),
            );
        }
    }

    /// Counts a message that a proxy has passed to its route.
    pub fn count_forwarded(&self, message: &str) {
        if let Some(outcomes) = self.outcomes(Some(message)) {
            outcomes.forwarded.fetch_add(1, Relaxed);
        }
    }

    fn keep_text(
        &self,
        outcomes: &Outcomes,
        kind: Option<FailureKind>,
        text: &dyn Fn() -> Option<String>,
    ) {
        let at = self.system.events.since_start();
        if outcomes.wants_text(kind, nanos(at))
            && let Some(text) = text()
        {
            outcomes.keep(LastError {
                kind,
                actor: self.label(),
                text,
                at,
            });
        }
    }
}

impl FailureKind {
    /// Returns the kind for a request to an actor that has exited for this reason.
    #[doc(hidden)]
    pub fn of_exit(reason: Option<&ExitReason>) -> FailureKind {
        match reason {
            Some(ExitReason::NodeLeft(_)) => FailureKind::Unreachable,
            _ => FailureKind::Refused,
        }
    }

    /// Returns the kind for a refusal by an actor that has `ended`, or has not.
    pub(crate) fn of_refusal(refused: &Refused, ended: Option<&ExitReason>) -> FailureKind {
        match refused {
            #[cfg(feature = "extend")]
            Refused::Remote(problem) => problem.failure_kind(),
            _ => FailureKind::of_exit(ended),
        }
    }
}
