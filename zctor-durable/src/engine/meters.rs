//! [`Meters`]: how this node's statements fare.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;

use zctor::extend::guard::lock;

use crate::backend::diagnosis::Cause;
use crate::base::error::StoreError;
use crate::base::time::{Millis, Uptime, WallTime};

/// A commit is considered slow from this time on.
pub(crate) const SLOW: Duration = Duration::from_millis(500);

/// A statement without an answer for so many milliseconds is a problem. A lock on PostgreSQL gives an error
/// before, and the inspector would blame the waiting actors after 5 s.
const STALL: Millis = 4_000;

/// Failed loads and slow statements are forgotten after this time, because no further one may follow.
const MEMORY: Millis = 10_000;

/// Two errors that alternate are each logged once in this time.
const REPETITION: Millis = 60_000;

/// One task has at most one statement of each activity under way.
#[derive(Clone, Copy)]
pub(crate) enum Activity {
    Commit,
    Load,
    Survey,
}

#[derive(Default)]
pub(crate) struct Meters(Mutex<Counts>);

#[derive(Clone, Default)]
pub(crate) struct Counts {
    pub(crate) commits: u64,
    pub(crate) time: Duration,
    pub(crate) rows: u64,
    pub(crate) failures: u64,
    /// Moving averages over about the last ten commits.
    pub(crate) recent_seconds: f64,
    pub(crate) recent_rows: f64,
    slow_at: Uptime,
    /// The last error, until a commit succeeds.
    error: Option<StoreError>,
    /// True if a heartbeat has met that error too, so that a heartbeat can end it.
    is_routine: bool,
    /// The time of the first refused transaction since the last commit.
    refused_since: Option<Uptime>,
    /// The last error of a scan, until a scan succeeds.
    scan_error: Option<StoreError>,
    load_error: Option<(StoreError, Uptime)>,
    /// Has the time of the first failure in a row.
    survey_error: Option<(StoreError, Uptime)>,
    /// By activity.
    pub(crate) paces: [StatementPace; 3],
    pub(crate) cause: Option<Cause>,
    /// The errors of the present outage without their digits, and when each was last met.
    logged: HashMap<String, Uptime>,
    /// The time at which this node has found commits missing, until the database has that record.
    loss: Option<WallTime>,
    /// Two earlier readings of `commits`, with their times.
    readings: [(Uptime, u64); 2],
}

#[derive(Clone, Copy, Default)]
pub(crate) struct StatementPace {
    pending_since: Option<Uptime>,
    ended_at: Uptime,
    /// The moving average of a statement's milliseconds, and its lowest value so far.
    pub(crate) recent: f64,
    pub(crate) best: Option<f64>,
}

impl Counts {
    pub(crate) fn error(&self, now: Uptime) -> Option<&StoreError> {
        let of_load = self
            .load_error
            .as_ref()
            .filter(|(_, at)| now - *at < MEMORY);
        (self.error.as_ref())
            .or(self.scan_error.as_ref())
            .or(of_load.map(|(error, _)| error))
    }

    /// Returns for how long the oldest commit or load has had no answer.
    pub(crate) fn wait(&self, now: Uptime) -> Millis {
        let since = self.paces[..Activity::Survey as usize]
            .iter()
            .filter_map(|pace| pace.pending_since);
        now - since.min().unwrap_or(now)
    }

    pub(crate) fn is_failing(&self, now: Uptime) -> bool {
        self.error(now).is_some() || self.wait(now) >= STALL
    }

    pub(crate) fn is_slow(&self, now: Uptime) -> bool {
        // One slow commit must not weigh more in a new process, whose first commits meet cold caches.
        let seconds = self.recent_seconds * self.commits.min(10) as f64 / 10.0;
        // A diagnosed latency counts too. The average shows a slow link only after ten commits, and until then the
        // actors would seem stuck.
        (seconds >= SLOW.as_secs_f64() || self.cause == Some(Cause::Latency))
            && now - self.slow_at < MEMORY
    }

    /// Returns the pace of commits or loads if it is far worse than it has been. Load alone can do that, so this
    /// is only a reason to look for a cause.
    pub(crate) fn sluggish(&self, now: Uptime) -> Option<&StatementPace> {
        self.paces[..Activity::Survey as usize].iter().find(|pace| {
            now - pace.ended_at < MEMORY
                && pace
                    .best
                    .is_some_and(|best| pace.recent >= (10.0 * best).max(50.0))
        })
    }

    /// Returns the reason why the last survey is out of date.
    pub(crate) fn blindness(&self, now: Uptime) -> Option<StoreError> {
        match (
            &self.survey_error,
            self.paces[Activity::Survey as usize].pending_since,
        ) {
            (Some((error, since)), _) if now - *since >= STALL => Some(error.clone()),
            (_, Some(since)) if now - since >= MEMORY => Some(StoreError::unavailable(
                format_args!("the count has been running for {} s", (now - since) / 1_000),
            )),
            _ => None,
        }
    }

    /// Returns true if an error is to be logged.
    fn is_news(&mut self, error: &StoreError, now: Uptime) -> bool {
        if self.error(now).is_none() && self.refused_since.is_none() {
            self.logged.clear();
        }
        self.failures += 1;
        self.logged.retain(|_, at| now - *at < REPETITION);
        let text = error.without_action();
        self.logged
            .insert(
                text.replace(|letter: char| letter.is_ascii_digit(), ""),
                now,
            )
            .is_none()
    }
}

impl Meters {
    pub(crate) fn counts(&self) -> Counts {
        lock(&self.0).clone()
    }

    pub(crate) fn begin(&self, activity: Activity, now: Uptime) {
        lock(&self.0).paces[activity as usize].pending_since = Some(now);
    }

    pub(crate) fn end(&self, activity: Activity, now: Uptime) {
        let pace = &mut lock(&self.0).paces[activity as usize];
        let took = (now - pace.pending_since.take().unwrap_or(now)) as f64;
        pace.recent += (took - pace.recent) * if pace.best.is_some() { 0.1 } else { 1.0 };
        (pace.ended_at, pace.best) = (now, Some(pace.recent.min(pace.best.unwrap_or(took))));
    }

    /// Returns true if this ends a failure.
    pub(crate) fn committed(&self, took: Duration, rows: usize, now: Uptime) -> bool {
        let counts = &mut *lock(&self.0);
        if rows == 0 {
            return counts.error.take_if(|_| counts.is_routine).is_some();
        }
        counts.refused_since = None;
        counts.commits += 1;
        counts.time += took;
        counts.rows += rows as u64;
        let weight = 1.0 / counts.commits.min(10) as f64;
        counts.recent_seconds += (took.as_secs_f64() - counts.recent_seconds) * weight;
        counts.recent_rows += (rows as f64 - counts.recent_rows) * weight;
        if took >= SLOW {
            counts.slow_at = now;
        }
        counts.error.take().is_some()
    }

    /// Notes a failed commit. Like the next three, it returns true if the error is to be logged.
    pub(crate) fn failed(&self, error: &StoreError, is_routine: bool, now: Uptime) -> bool {
        let counts = &mut *lock(&self.0);
        let is_news = counts.is_news(error, now);
        (counts.error, counts.is_routine) = (Some(error.clone()), is_routine);
        is_news
    }

    /// Notes a transaction whose own rows are refused. The store fails only if no other one passes.
    pub(crate) fn refused(&self, error: &StoreError, now: Uptime) -> bool {
        let counts = &mut *lock(&self.0);
        let is_news = counts.is_news(error, now);
        if now - *counts.refused_since.get_or_insert(now) >= STALL {
            (counts.error, counts.is_routine) = (Some(error.clone()), false);
        }
        is_news
    }

    pub(crate) fn scanned(&self, error: Option<&StoreError>, now: Uptime) -> bool {
        let counts = &mut *lock(&self.0);
        let is_news = error.is_some_and(|error| counts.is_news(error, now));
        counts.scan_error = error.cloned();
        is_news
    }

    pub(crate) fn loaded(&self, error: Option<&StoreError>, now: Uptime) -> bool {
        let counts = &mut *lock(&self.0);
        let is_news = error.is_some_and(|error| counts.is_news(error, now));
        counts.load_error = error.map(|error| (error.clone(), now));
        is_news
    }

    pub(crate) fn surveyed(&self, error: Option<&StoreError>, now: Uptime) {
        let known = &mut lock(&self.0).survey_error;
        let since = known.as_ref().map_or(now, |(_, since)| *since);
        *known = error.map(|error| (error.clone(), since));
    }

    /// Returns the error with which commits fail now.
    pub(crate) fn error(&self) -> Option<StoreError> {
        lock(&self.0).error.clone()
    }

    /// Returns true if statements fail or hang, which explains any other trouble.
    pub(crate) fn is_failing(&self, now: Uptime) -> bool {
        lock(&self.0).is_failing(now)
    }

    pub(crate) fn set_cause(&self, cause: Option<Cause>) {
        lock(&self.0).cause = cause;
    }

    pub(crate) fn loss(&self) -> Option<WallTime> {
        lock(&self.0).loss
    }

    pub(crate) fn set_loss(&self, at: Option<WallTime>) {
        lock(&self.0).loss = at;
    }

    /// Returns the commits per second, over the last 5 to 10 s if it is called that often.
    pub(crate) fn commit_rate(&self, now: Uptime) -> f64 {
        let Counts {
            readings, commits, ..
        } = &mut *lock(&self.0);
        if now - readings[1].0 >= 5_000 {
            *readings = [readings[1], (now, *commits)];
        }
        (*commits - readings[0].1) as f64 * 1e3 / (now - readings[0].0).max(1_000) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_sluggish(best: Millis, recent: Millis) -> bool {
        let meters = Meters::default();
        let mut now = Uptime::START;
        for millis in [best].into_iter().chain([recent; 50]) {
            meters.begin(Activity::Commit, now);
            now = now + millis;
            meters.end(Activity::Commit, now);
        }
        meters.counts().sluggish(now).is_some()
    }

    #[test]
    fn new_process_is_slow_after_several_slow_commits_and_not_after_its_first() {
        let meters = Meters::default();
        let verdicts = [(); 3].map(|()| {
            meters.committed(4 * SLOW, 1, Uptime::START);
            meters.counts().is_slow(Uptime::START)
        });
        assert_eq!(verdicts, [false, false, true]);
    }

    #[test]
    fn commits_are_sluggish_at_ten_times_their_best_and_at_least_50_ms() {
        assert!(is_sluggish(30, 310) && !is_sluggish(30, 290));
        assert!(is_sluggish(1, 55) && !is_sluggish(1, 45));
    }
}
