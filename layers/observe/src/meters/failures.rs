//! Counts the failed requests of a variant, and keeps the text of the latest error of each kind.
//!
//! The sender counts a failure, because only the sender knows of a timeout or a cancellation, and a
//! stuck actor counts nothing. The exception is a tell whose handler crashes, which its sender never
//! learns of.

use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor_executor::util::lock::lock;
use zctor_runtime::ActorLabel;
use zctor_runtime::internals::FailureKind;

const KINDS: usize = FailureKind::ALL.len();
/// The counts of the kinds, and then the count of [`Failures::after_exit`].
const COUNTS: usize = KINDS + 1;

/// The nanoseconds between two texts of one variant and kind. An outage fails every request, and
/// formatting each error would add to the load.
const TEXT_INTERVAL: u64 = 1_000_000_000;

/// The number of failed requests of each [`FailureKind`]. A request is counted at most once.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Counter { #[reply(i64)] Get }
/// # struct CounterState(i64);
/// # #[handlers] impl CounterActor for CounterState { fn get(&self) -> i64 { self.0 } }
/// use zctor::observe::FailureKind;
///
/// let system = System::builder().metrics(zctor::Metrics::Sampled).build()?;
/// let counter = Counter::spawn(&system, CounterState(0));
/// counter.stop();
/// assert!(counter.get().wait().is_err());
///
/// let metrics = system.metrics().unwrap();
/// let failures = metrics.message("Counter", "Get").unwrap().failures;
/// assert_eq!((failures.of(FailureKind::Refused), failures.total()), (1, 1));
/// # Ok::<(), Failure>(())
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failures([u64; COUNTS]);

impl Failures {
    /// Returns the number of requests that failed in this way.
    #[must_use]
    pub fn of(&self, kind: FailureKind) -> u64 {
        self.0[kind as usize]
    }

    /// Returns the number of failed requests of all kinds.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.0[..KINDS].iter().sum()
    }

    /// Returns the number of `Refused` requests whose actor had exited, or was exiting. Some of
    /// these are ordinary if actors come and go, because a sender learns of an exit in this way.
    #[must_use]
    pub fn after_exit(&self) -> u64 {
        self.0[KINDS]
    }

    /// Adds the counts of `other`, to sum up several variants.
    pub fn merge(&mut self, other: &Failures) {
        for (sum, count) in self.0.iter_mut().zip(other.0) {
            *sum += count;
        }
    }
}

/// A recent error of a variant: see
/// [`MessageMetrics::last_errors`](crate::MessageMetrics::last_errors).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct LastError {
    /// The way in which the request failed. None for the handler's declared error.
    pub kind: Option<FailureKind>,
    /// The actor that the request was sent to.
    pub actor: ActorLabel,
    /// The error's message. The middle of a long message is cut out, so that it has at most 500
    /// bytes.
    pub text: String,
    /// The time of the error, since the start of the system.
    pub at: Duration,
}

/// The counters of a variant that a message does not touch if a local actor handles it well.
#[derive(Default)]
pub(crate) struct Outcomes {
    failures: [AtomicU64; COUNTS],
    pub(crate) skipped: AtomicU64,
    pub(crate) errors: AtomicU64,
    pub(crate) overflowed: AtomicU64,
    pub(crate) forwarded: AtomicU64,
    /// The time from which the next text is wanted: for each kind, and last for the declared error.
    next_text: [AtomicU64; KINDS + 1],
    /// Sorted by kind.
    last_errors: Mutex<Vec<LastError>>,
}

impl Outcomes {
    pub(crate) fn add_failures(&self, kind: FailureKind, count: u64, has_exited: bool) {
        self.failures[kind as usize].fetch_add(count, Relaxed);
        if has_exited && kind == FailureKind::Refused {
            self.failures[KINDS].fetch_add(count, Relaxed);
        }
    }

    /// Returns true for one caller a second, which then calls [`keep`](Outcomes::keep).
    pub(crate) fn wants_text(&self, kind: Option<FailureKind>, now: u64) -> bool {
        let next = &self.next_text[kind.map_or(KINDS, |kind| kind as usize)];
        let advance = |due| (due <= now).then_some(now.saturating_add(TEXT_INTERVAL));
        next.try_update(Relaxed, Relaxed, advance).is_ok()
    }

    pub(crate) fn keep(&self, error: LastError) {
        let mut errors = lock(&self.last_errors);
        match errors.binary_search_by_key(&error.kind, |kept| kept.kind) {
            Ok(index) => errors[index] = error,
            Err(index) => errors.insert(index, error),
        }
    }

    pub(super) fn failures(&self) -> Failures {
        Failures(self.failures.each_ref().map(|count| count.load(Relaxed)))
    }

    pub(super) fn last_errors(&self) -> Vec<LastError> {
        lock(&self.last_errors).clone()
    }
}
