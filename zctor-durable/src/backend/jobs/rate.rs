//! The rate limits of a worker. The one with the shortest period is its [`Rate`], and each other one a [`Quota`].
//!
//! Their states are receipts of the worker with an empty key, so they need no table, and are purged when they no
//! longer matter. PostgreSQL has the same rules in `zctor_change_jobs_1` and `zctor_ration_jobs_1`.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::backend::records::Receipt;
use crate::base::time::{Millis, WallTime, millis_up};

/// The margin by which a stored time may be further ahead than its limit can explain. A time beyond the margin is
/// from another limit or a wrong clock, and must not stop the worker.
const FAR: Millis = 60_000;

/// Spreads starts evenly. It is the generic cell rate algorithm, in microseconds.
///
/// Its state is the time at which the next start is expected, in the `digest` of the receipt [`Rate::RECEIPT`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rate {
    pub(crate) interval: i64,
    /// A start may be so much earlier than expected.
    pub(crate) tolerance: i64,
    /// The state counts by a clock that is so far ahead. The lead and the tolerance add up to 2% of the period, so
    /// the stored time does not depend on `MAX_TOLERANCE`. This is a stored format.
    pub(crate) lead: Millis,
}

impl Rate {
    pub(crate) const RECEIPT: &str = "#rate";

    /// The most that `tolerance` can be. It lets a commit start the jobs that became due during the previous
    /// commit. A larger value would only allow bursts.
    const MAX_TOLERANCE: Millis = 100;

    /// Returns a rate that allows at most so many starts in any period that is 2% longer than `per`, or None for
    /// zero.
    pub(crate) fn new(jobs: u32, per: Duration) -> Option<Rate> {
        let micros = per.as_micros().min(1 << 55) as i64;
        let margin = micros / 50;
        let interval = (micros + 2 * margin).checked_div(jobs.into())? + 1;
        let lead = (margin / 1_000 - Rate::MAX_TOLERANCE).max(0);
        (!per.is_zero()).then_some(Rate {
            interval,
            tolerance: margin - lead * 1_000,
            lead,
        })
    }

    /// Returns the state after a start at the batch's time, or the time from which a start is allowed.
    pub(crate) fn admit(self, state: Option<&Receipt>, now: WallTime) -> Result<Receipt, WallTime> {
        let now = (now.0 + self.lead) * 1_000;
        let plausible = now..=now + self.interval + self.tolerance + FAR * 1_000;
        let expected = state
            .map(|it| it.digest)
            .filter(|it| plausible.contains(it));
        let expected = expected.unwrap_or(now);
        match expected - self.tolerance {
            from if from <= now => Ok(Receipt {
                digest: expected + self.interval,
                reply: Default::default(),
                expires: Rate::expiry(expected + self.interval),
            }),
            from => Err(WallTime((from + 999) / 1_000 - self.lead)),
        }
    }

    /// Returns the expiry of the receipt. It is indexed, so it changes only once in a minute.
    pub(crate) fn expiry(expected: i64) -> WallTime {
        WallTime((expected / 60_000_000 + 2) * 60_000)
    }
}

/// Allows so many starts in any period, at any pace. A token bucket would allow twice as many after a pause.
///
/// Its state is a sliding window in the receipt's `reply`: pairs of a time, and the number of starts that count
/// until then, as big-endian `i64`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Quota {
    pub(crate) jobs: u32,
    period: Millis,
}

impl Quota {
    /// Returns None for zero.
    pub(crate) fn new(jobs: u32, per: Duration) -> Option<Quota> {
        let period = millis_up(per).min(1 << 45);
        (jobs > 0 && period > 0).then_some(Quota { jobs, period })
    }

    /// Returns the ID of its receipt. It lacks the number of jobs, so a changed limit keeps its count.
    pub(crate) fn receipt(self) -> String {
        format!("{}-{}", Rate::RECEIPT, self.period)
    }

    /// Returns the time until which a start counts. It is rounded up, so that the state has about 100 pairs at most.
    pub(crate) fn end(self, start: WallTime) -> WallTime {
        // Requests take varying times to reach the service that has the quota. Without a margin, that service could
        // count too many in one period.
        let margin = (self.period / 50).min(10_000);
        let step = (self.period + 99) / 100;
        WallTime(((start.0 + self.period + margin) / step + 1) * step)
    }

    /// Returns the latest plausible result of `end`. Without this bound, starts that were stored while a clock was
    /// years ahead would stop the worker for years.
    pub(crate) fn horizon(self, now: WallTime) -> WallTime {
        self.end(now) + self.period + FAR
    }

    /// Returns the state after a start at the batch's time, or a time before which no start is allowed.
    pub(crate) fn admit(self, state: Option<&Receipt>, now: WallTime) -> Result<Receipt, WallTime> {
        let (numbers, _) = state.map_or(&[][..], |it| &it.reply).as_chunks();
        let pairs = numbers.as_chunks().0.iter().map(|[end, starts]| {
            (
                WallTime(i64::from_be_bytes(*end)),
                i64::from_be_bytes(*starts),
            )
        });
        let counting = now + 1..=self.horizon(now);
        let mut window = BTreeMap::from_iter(pairs.filter(|(end, _)| counting.contains(end)));
        if let Some(first) = window.keys().next()
            && window.values().copied().fold(0, i64::saturating_add) >= self.jobs.into()
        {
            return Err(*first);
        }
        *window.entry(self.end(now)).or_default() += 1;
        let numbers = window.iter().flat_map(|(end, starts)| [end.0, *starts]);
        Ok(Receipt {
            digest: 0,
            reply: numbers.flat_map(i64::to_be_bytes).collect(),
            expires: window.keys().copied().fold(now, WallTime::max),
        })
    }
}
