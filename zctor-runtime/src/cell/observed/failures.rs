//! Counts the requests to an actor that have failed, for its meter.

use std::any::Any;
use std::fmt;
use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::exit::crash::truncate;
use crate::exit::poll_errors::AnyError;
use crate::exit::{Crash, ExitReason};
use crate::mailbox::refused::Refused;
use crate::meter::{Details, FailureKind, MessageEnd, Meter};
use crate::protocol::Variant;
use crate::util::catch_panic;
use crate::util::in_full::in_full;

impl Core {
    /// Counts failed requests. `error` is formatted only if a new text is due.
    #[cold]
    pub fn count_failures(
        &self,
        message: Option<&str>,
        kind: FailureKind,
        count: u64,
        error: &dyn fmt::Display,
    ) {
        self.measure(|meter| {
            let details = Details {
                has_exited: self.is_ending(),
                describe: Some(&|| Some((self.label(), in_full(|| truncate(error))))),
            };
            meter.failed(message, Some(kind), count, details);
        });
    }

    /// Counts the current ask as answered with its declared `error`.
    #[cold]
    pub(crate) fn count_error(&self, error: &dyn Any) {
        self.measure(Meter::mark_failed);
        self.note_failed(self.handled.load(Relaxed));
        self.fail_numbered_in_hand(1);
        self.count_error_of(self.variant_in_hand(), error);
    }

    /// Counts an ask of this variant as answered with its declared `error`.
    pub(crate) fn count_error_of(&self, variant: Option<&'static Variant>, error: &dyn Any) {
        self.count_end(variant.map(Variant::name), MessageEnd::Failed);
        let (Some(variant), Some(meter)) = (variant, &self.meter) else {
            return;
        };
        let describe = || {
            let text_of = variant.error_text()?;
            // The error's `Display` is the user's code.
            let text = || Some(text_of(AnyError::Declared(error))?.to_string());
            let text = catch_panic::catch(|| in_full(text))??;
            Some((self.label(), truncate(&text)))
        };
        let details = Details {
            has_exited: false,
            describe: Some(&describe),
        };
        meter.failed(Some(variant.name()), None, 1, details);
    }

    /// Counts a declared error that the caller of a proxy has received, if the reply was deferred.
    pub(crate) fn count_deferred_error(&self, message: &str) {
        let is_deferred = |variant: &Variant| variant.name() == message && variant.is_deferred();
        if let Some(meter) = &self.meter
            && self.is_proxy()
            && self.variants().iter().any(is_deferred)
        {
            meter.failed(Some(message), None, 1, Details::default());
        }
    }

    /// Counts the crash of the current handler. The caller of an ask counts that failure itself.
    pub(crate) fn count_crash(&self, crash: &Crash) {
        self.measure(Meter::mark_failed);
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
        self.measure(|meter| meter.forwarded(message));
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
            Refused::Remote(problem) => problem.failure_kind(),
            _ => FailureKind::of_exit(ended),
        }
    }
}
