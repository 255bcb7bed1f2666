//! [`Cursor`]: the key at which the search for the oldest jobs begins.
//!
//! Before it lie jobs that wait for retries, and on PostgreSQL the index entries of finished ones. But a job can
//! appear there without a notice, so the cursor is *rewound* on request, for at most a small share of the time.

use std::sync::Arc;

use crate::backend::jobs::search::Candidates;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime, WallTime};
use crate::format::body::job_key;

/// The pause between two rewinds, as a multiple of the time that searches took to return to the key from before the
/// rewind. The pause is at most `MAX_REST`.
const REST: Millis = 40;
const MAX_REST: Millis = 20_000;

/// A job gets its key before its commit, so a search that has found nothing goes back by this time.
const COMMIT_TIME: Millis = 1_000;

#[derive(Default)]
pub(super) struct Cursor {
    from: Arc<str>,
    /// The lowest key that was announced since the last search began.
    announced: Option<Arc<str>>,
    pub(super) wants_rewind: bool,
    rests_until: Uptime,
    /// The key from before the rewind, and the time that searches have taken since.
    returning: Option<(Arc<str>, Millis)>,
}

impl Cursor {
    pub(super) fn note(&mut self, key: &Arc<str>) {
        if self.announced.as_ref().is_none_or(|lowest| key < lowest) {
            self.announced = Some(Arc::clone(key));
        }
    }

    /// Returns the time from which a search would make the rewind that is wanted.
    pub(super) fn rewind_at(&self) -> Option<Uptime> {
        (self.wants_rewind && self.returning.is_none()).then_some(self.rests_until)
    }

    pub(super) fn begin(&mut self, now: Uptime) -> Arc<str> {
        if self.rewind_at().is_some_and(|at| at <= now) {
            self.wants_rewind = false;
            self.returning = Some((std::mem::take(&mut self.from), 0));
        }
        if let Some(key) = self.announced.take().filter(|key| *key < self.from) {
            self.from = key;
        }
        Arc::clone(&self.from)
    }

    /// It stays at the first job that was found, because that job is not claimed yet.
    pub(super) fn end(&mut self, found: &Candidates, begun: WallTime, took: Millis, now: Uptime) {
        let first = found.oldest.first().map(|job| &job.message.lane.to.key);
        let recent = || job_key(begun - COMMIT_TIME, MessageId(0));
        let stop = found.stopped_at.as_ref();
        self.from = first.or(stop).cloned().unwrap_or_else(recent);
        if let Some((goal, spent)) = &mut self.returning {
            *spent += took;
            if stop.is_none_or(|key| key >= goal) {
                self.rests_until = now + (*spent * REST).min(MAX_REST);
                self.returning = None;
            }
        }
    }
}
