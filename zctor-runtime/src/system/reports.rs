//! The reports of the runtime: their kinds, levels and texts. They do not depend on readers of the
//! events. `log.rs` writes them.

use std::any::TypeId;
use std::fmt;
use std::sync::atomic::Ordering::Relaxed;

use crate::exit::crash::Crash;
use crate::failure::Failure;
use crate::id::ActorLabel;
use crate::system::inner::SystemInner;
use crate::system::log_entry::LogEntry;
use crate::util::catch_panic;
use crate::util::lock::lock;

impl SystemInner {
    pub fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>) {
        self.log.report(entry, &text);
    }

    pub(crate) fn report_crash(&self, crash: &Crash) {
        let actor = crash.actor();
        let text = or_else(crash, "with an error that cannot be shown");
        let entry = LogEntry::error("crash").actor(actor);
        self.report(entry, format_args!("actor {actor} crashed {text}"));
    }

    /// Reports the error of a handler with `on_error = resume`.
    pub(crate) fn report_resumed(&self, failed: &Crash) {
        let actor = failed.actor();
        let text = or_else(failed, "with an error that cannot be shown");
        let entry = LogEntry::warn("handler_error").actor(actor);
        self.report(
            entry,
            format_args!("actor {actor} continues after an error {text}"),
        );
    }

    pub fn report_gave_up(&self, role: &str, actor: &ActorLabel, why: &dyn fmt::Display) {
        let (entry, text) = (LogEntry::error("gave_up"), or_else(&why, "gave up"));
        self.report(entry.actor(actor), format_args!("{role} {actor} {text}"));
    }

    /// Returns whether a blocked thread has to be reported: not after the shutdown, whose error
    /// names the actors that are left behind.
    pub(crate) fn must_report(&self) -> bool {
        !self.executor.is_terminated()
    }

    /// Reports a shutdown that failed, and waits until that is written.
    pub fn report_failure(&self, failure: &Failure) {
        // The drops of the runtime and of the system both get the result.
        if !self.shutdown.is_reported.swap(true, Relaxed) {
            self.report(LogEntry::error("shutdown"), format_args!("{failure}"));
        }
        self.log.flush();
    }

    /// Warns if the messages of a protocol may overflow the stack. The abort may follow at once, so
    /// this waits until the warning is written.
    pub(crate) fn check_message_size(&self, id: TypeId, name: &str, bytes: usize, dedicated: bool) {
        if let Some(problem) = self.stacks.check(id, bytes, dedicated) {
            let entry = LogEntry::warn("message_size").name(name);
            self.report(entry, format_args!("each message of `{name}` {problem}"));
            self.log.flush();
        }
    }

    /// Returns true only for the first report about this enum and this variant or type.
    fn is_first_report(&self, actor: &ActorLabel, subject: &'static str) -> bool {
        let (mut reported, key) = (lock(&self.reported_once), (actor.protocol(), subject));
        let is_first = !reported.contains(&key);
        if is_first {
            reported.push(key);
        }
        is_first
    }

    /// Reports a lazy tell that was dropped without a poll, once for each variant.
    pub(crate) fn report_ignored_tell(&self, actor: &ActorLabel, message: &'static str) {
        if !self.is_first_report(actor, message) {
            return;
        }
        self.report(
            LogEntry::warn("ignored_tell").actor(actor),
            format_args!(
                "`{message}` was not sent to {actor}, because its `Tell` was dropped unused; await it, or call \
                 `.or_drop()` to send it only if that needs no wait"
            ),
        );
    }

    /// Reports a subscriber that has stopped for lack of handles. A service may end each of its sessions that way, so
    /// there is one report for each enum and each type that a topic `carries`.
    pub fn report_abandoned_subscriber(
        &self,
        actor: &ActorLabel,
        topic: &dyn fmt::Display,
        carries: &'static str,
    ) {
        if self.is_first_report(actor, carries) {
            self.report(
                LogEntry::warn("subscriber").actor(actor),
                format_args!(
                    "actor {actor} has stopped because its last handle was dropped, although it was subscribed to \
                     {topic}; a subscription does not keep its actor alive, so keep a handle, or call `detach` on it"
                ),
            );
        }
    }

    /// Reports the values of a topic that a subscriber has missed so far.
    pub fn report_missed_values(&self, actor: &ActorLabel, text: fmt::Arguments<'_>) {
        self.report(
            LogEntry {
                is_per_message: true,
                ..LogEntry::warn("subscriber").actor(actor)
            },
            format_args!("actor {actor} {text}"),
        );
    }

    /// Reports work that an actor leaves undone because it stops.
    pub fn report_cut_short(&self, actor: &ActorLabel, text: fmt::Arguments<'_>) {
        self.report(
            LogEntry::warn("stop").actor(actor),
            format_args!("actor {actor} {text}"),
        );
    }

    /// Reports a handler or hook that has returned a refusal while its actor stops.
    pub(crate) fn report_refused(&self, crash: &Crash) {
        let (actor, entry) = (crash.actor(), LogEntry::warn("stop"));
        self.report(
            LogEntry {
                is_per_message: true,
                ..entry.actor(actor)
            },
            format_args!("actor {actor} continues its stop, although it has failed {crash}"),
        );
    }

    /// Reports an aborted future or stream that was not dropped within the grace period.
    pub(crate) fn report_blocked_work(&self, actor: &ActorLabel) {
        if self.must_report() {
            self.report(
                LogEntry::warn("blocked").actor(actor),
                format_args!(
                    "actor {actor} waits no longer for the drop of a future or stream of its last state, which \
                     blocks its thread; move blocking calls into `ctx.spawn_blocking`"
                ),
            );
        }
    }

    /// Reports a forwarded ask whose receiver has stopped before its sender.
    pub(crate) fn report_stopped_forward(&self, receiver: &ActorLabel, message: &str) {
        self.report_cut_short(
            receiver,
            format_args!(
                "has stopped without answering a forwarded `{message}`; a shutdown stops the youngest enum \
                 first, so spawn the receiver before the sender"
            ),
        );
    }

    /// Reports a child that was killed, or did not start or stop.
    #[cold]
    pub fn report_child(&self, line: impl Fn() -> String) {
        let line = fmt::from_fn(|f| f.write_str(&line()));
        self.log.report(LogEntry::warn("child"), &line);
    }
}

/// Displays `value`, or `instead` if that panics: `Display` of an error is the user's code.
fn or_else(value: &impl fmt::Display, instead: &str) -> impl fmt::Display {
    fmt::from_fn(move |f| {
        f.write_str(
            catch_panic::catch(|| value.to_string())
                .as_deref()
                .unwrap_or(instead),
        )
    })
}
