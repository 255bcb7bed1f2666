//! [`Workers`]: the troubles of the workers on this node, for its health report.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::{lock, plain};
use zctor_health::Problem;

use super::health::excerpt;

/// A worker is reported after so many failed attempts in a row, over at least so many milliseconds. A
/// short fault of another service is what attempts are for.
const MIN_FAILURES: u64 = 5;
const MIN_TIME: i64 = 10_000;

/// The milliseconds without an attempt after which failures are forgotten. No retry waits that long.
const QUIET: i64 = 6 * 60 * 1_000;

/// Times are the engine's uptime.
#[derive(Default)]
pub(crate) struct Workers {
    failing: Mutex<BTreeMap<Arc<str>, Streak>>,
    /// The workers with jobs that have long been waiting for a free slot, and the time since which they do.
    saturated: Mutex<BTreeMap<Arc<str>, i64>>,
}

/// The failed attempts since a worker's last reply.
#[derive(Default)]
struct Streak {
    count: u64,
    first: i64,
    last: i64,
    error: String,
}

impl Workers {
    pub(crate) fn succeeded(&self, kind: &str) {
        lock(&self.failing).remove(kind);
    }

    pub(crate) fn failed(&self, kind: &Arc<str>, job: &str, error: &str, now: i64) {
        let mut failing = lock(&self.failing);
        let streak = failing.entry(Arc::clone(kind)).or_default();
        if streak.count == 0 || now - streak.last >= QUIET {
            (streak.count, streak.first) = (0, now);
        }
        (streak.count, streak.last) = (streak.count + 1, now);
        let error = excerpt(error);
        streak.error = format!("`{}`: {error}", plain(job));
    }

    pub(super) fn set_saturated(&self, kind: &Arc<str>, since: Option<i64>) {
        match since {
            Some(since) => lock(&self.saturated).insert(Arc::clone(kind), since),
            None => lock(&self.saturated).remove(kind),
        };
    }

    /// Returns at most one problem for each worker. More slots would not help one that fails.
    pub(super) fn problems(&self, now: i64) -> Vec<Problem> {
        let mut problems = BTreeMap::new();
        for (kind, since) in lock(&self.saturated).iter() {
            let text = format!("the worker {} cannot keep up with its jobs", plain(kind));
            let detail = format!(
                "jobs have been waiting for a free slot for {} s; raise its `concurrency`, or start it on more nodes",
                (now - since) / 1_000
            );
            problems.insert(Arc::clone(kind), Problem::warning(text).detail(detail));
        }
        for (kind, streak) in lock(&self.failing).iter() {
            let Streak {
                count,
                first,
                last,
                error,
            } = streak;
            if *count >= MIN_FAILURES && last - first >= MIN_TIME && now - last < QUIET {
                let text = format!("the jobs of the worker {} keep failing", plain(kind));
                let detail = format!("{count} attempts in a row, the last in {error}");
                problems.insert(Arc::clone(kind), Problem::warning(text).detail(detail));
            }
        }
        problems.into_values().collect()
    }
}
