//! Message counters of an actor.

use std::fmt;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

/// The message counts of an actor: see [`Handle::stats`](crate::Handle::stats).
///
/// No message is lost silently: whenever the actor is idle, or has exited, and no message is being
/// sent, `sent = handled + dropped + returned + queued`, where `sent` is what its senders count.
///
/// While the actor is busy, a message that is just moving from one count to the next may be in both, or not counted
/// at all.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(mailbox = 2, overflow = reject)]
/// enum Lamp { On, #[reply(())] Wait }
/// struct LampState;
/// #[handlers]
/// impl LampActor for LampState {
///     fn on(&mut self) {}
///     fn wait(&self) {}
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.on()?;
/// lamp.wait().wait()?;
/// lamp.stop();
/// assert!(lamp.on().is_err());
/// lamp.stopped().wait()?;
///
/// let stats = lamp.stats();
/// assert_eq!((stats.handled(), stats.returned(), stats.sent()), (2, 1, 3));
/// assert_eq!(stats.to_string(), "0 queued, 2 handled, 1 returned");
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "ActorMetrics")]
#[doc(alias = "ActorStats")]
#[derive(Clone, Copy, Debug)]
pub struct Stats {
    pub(crate) queued: u64,
    pub(crate) handled: u64,
    pub(crate) failed: u64,
    pub(crate) dropped: u64,
    pub(crate) skipped: u64,
    pub(crate) returned: u64,
    pub(crate) age: Duration,
}

/// Displays as `3 queued, 120 handled`, and the other counts that are not zero.
impl fmt::Display for Stats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} queued, {} handled", self.queued, self.handled)?;
        for (count, what) in [
            (self.failed, "failed"),
            (self.dropped, "dropped"),
            (self.skipped, "skipped"),
            (self.returned, "returned"),
        ] {
            if count > 0 {
                write!(f, ", {count} {what}")?;
            }
        }
        Ok(())
    }
}

impl Stats {
    #[doc(hidden)]
    pub const NONE: Stats = Stats {
        queued: 0,
        handled: 0,
        failed: 0,
        dropped: 0,
        skipped: 0,
        returned: 0,
        age: Duration::ZERO,
    };

    #[doc(hidden)]
    #[must_use]
    pub fn with_age(self, age: Duration) -> Stats {
        Stats { age, ..self }
    }

    /// Adds the counts of another actor, and takes the greater age.
    #[doc(hidden)]
    pub fn add(&mut self, other: &Stats) {
        self.queued += other.queued;
        self.handled += other.handled;
        self.failed += other.failed;
        self.dropped += other.dropped;
        self.skipped += other.skipped;
        self.returned += other.returned;
        self.age = self.age.max(other.age);
    }

    /// Adds the last counts of an actor that has exited. The senders that still wait for its permits are about to be
    /// refused.
    #[doc(hidden)]
    pub fn add_exited(&mut self, other: &Stats) {
        self.add(&Stats {
            queued: 0,
            returned: other.returned + other.queued,
            ..*other
        });
    }

    /// Returns the number of messages that wait: in the mailbox, deferred by `ready`, in a batch that is being
    /// collected, for a permit of a rate limit, as the output of a pipe, or after `ctx.send`. The message in a
    /// handler is not among them, nor is one that the actor has just taken in order to hold it or add it to a batch.
    /// So 0 does not prove that the actor is idle.
    #[must_use]
    pub fn queued(&self) -> u64 {
        self.queued
    }

    /// Returns the number of messages that the actor has processed: their handlers were called, or
    /// they were asks that were [`skipped`](Stats::skipped). A message whose handler failed, or
    /// was killed, counts.
    #[must_use]
    pub fn handled(&self) -> u64 {
        self.handled
    }

    /// Returns the number of handled messages that failed: their handlers panicked or returned
    /// an error that crashed the actor, or they were asks that got the error of
    /// `#[reply(T, error = E)]`, even by a deferred, batched or forwarded reply. Each message of a
    /// crashed batch counts.
    #[must_use]
    pub fn failed(&self) -> u64 {
        self.failed
    }

    /// Returns the number of messages that were accepted and then dropped: by an overflow policy,
    /// or because the actor exited before it handled them. A [`Tell`](crate::Tell) counts too if it is
    /// dropped before its first poll, or while it waits for a permit.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns the number of asks whose handlers were [skipped](crate::Ask#cancel-safety), usually because their timeouts
    /// had expired. They count as handled.
    #[must_use]
    pub fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Returns the number of messages that were refused and returned to their senders: because the
    /// mailbox was full, the actor was stopped, an ask timed out while waiting for a free slot, or
    /// a rate limit or a circuit breaker refused them. An ask that is dropped while it waits for a permit counts
    /// too. A message that is dropped while it waits for a free slot was never sent, and does not count.
    #[must_use]
    pub fn returned(&self) -> u64 {
        self.returned
    }

    /// Returns the number of messages that were sent: handled, dropped, returned or queued.
    #[must_use]
    pub fn sent(&self) -> u64 {
        self.handled + self.dropped + self.returned + self.queued
    }

    /// Returns the time since the spawn, on the system's clock.
    #[must_use]
    pub fn age(&self) -> Duration {
        self.age
    }
}

/// The counts of rare results, allocated with the first of them.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub(crate) failed: AtomicU64,
    pub(crate) dropped: AtomicU64,
    pub(crate) skipped: AtomicU64,
    pub(crate) returned: AtomicU64,
}
