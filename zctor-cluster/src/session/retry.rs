//! The attempts to reach an address, or to look up a name.

use std::time::Duration;

use zctor::Backoff;

use super::end::End;
use super::limits::Timing;

const FIRST_BACKOFF: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct Retry {
    pub(super) is_running: bool,
    /// The start of the last attempt.
    began: Duration,
    pub(super) due: Duration,
    pub(super) backoff: Duration,
    /// The reason for which the last attempt, or the last session, has ended.
    pub(super) failure: Option<End>,
    failing_since: Option<Duration>,
}

impl Retry {
    pub(super) fn begin(&mut self, now: Duration) {
        (self.is_running, self.began) = (true, now);
    }

    /// Doubles the backoff, and waits for 50 to 100 % of it, so that nodes do not dial in step.
    pub(super) fn postpone(
        &mut self,
        now: Duration,
        longest: Duration,
        random: &mut fastrand::Rng,
    ) {
        // It doubles the last backoff, and counts no attempts, because `longest` changes between them.
        let from_last = Backoff {
            min: self.backoff.max(FIRST_BACKOFF / 2),
            max: longest,
        };
        self.backoff = from_last.doubled(1);
        self.due = now + from_last.delay(1, random.u64(..));
    }

    /// Records the result of an attempt: its failure, if any.
    pub(super) fn finish(&mut self, failure: Option<&End>) {
        self.is_running = false;
        self.failure = failure.cloned();
        let is_fault = self.has_failed() && failure != Some(&End::Itself);
        self.failing_since = is_fault.then(|| self.failing_since.unwrap_or(self.began));
    }

    /// Plans the first attempt after a session that has ended after `lasted`.
    pub(super) fn resume(
        &mut self,
        now: Duration,
        (lasted, end): (Duration, &End),
        timing: Timing,
        random: &mut fastrand::Rng,
    ) {
        // Sessions that end at once, again and again, are spaced like failed attempts.
        if lasted >= timing.longest_backoff() {
            self.backoff = Duration::ZERO;
        }
        self.postpone(now, timing.longest_backoff(), random);
        self.failure = Some(end.clone());
        self.failing_since = None;
    }

    /// Returns true if an attempt has failed, and not only lost against another lane to that node.
    pub(super) fn has_failed(&self) -> bool {
        self.failure.as_ref().is_some_and(|it| !it.is_duplicate())
    }

    /// Returns true if all attempts have failed for `patience`, or further ones cannot help.
    pub(super) fn is_problem(&self, now: Duration, patience: Duration) -> bool {
        let is_lasting = self.failure.as_ref().is_some_and(End::is_lasting);
        self.failing_since
            .is_some_and(|since| is_lasting || now >= since + patience)
    }
}
