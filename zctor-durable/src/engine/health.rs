//! The figures and checks of a store, for the inspector and Prometheus.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::extend::guard::{lock, plain};
use zctor_health::{Check, Panel, Problem, Report, Series, Severity};

use crate::backend::Survey;
use crate::error::StoreError;

/// A commit counts as slow from this time on.
const SLOW: Duration = Duration::from_millis(500);
/// The write-ahead log is normally reset at 16 MiB.
const LARGE_LOG: u64 = 512 << 20;

const WRITES: Check = Check::new(
    "store_writes",
    "Durable store",
    "commits fail, or recently took 0.5 s on average",
);
const BACKLOG: Check = Check::new(
    "store_backlog",
    "Waiting tells",
    "an actor has reached its `max_backlog`, a worker keeps failing or cannot keep up, or messages wait because the process has ended during them",
);
const TIMERS: Check = Check::new(
    "store_timers",
    "Late timers",
    "a stored timer is more than 5 s late",
);
const DEAD: Check = Check::new(
    "store_dead_letters",
    "Dead letters",
    "a stored message has failed too often",
);
const ROWS: Check = Check::new(
    "store_rows",
    "Stored rows",
    "a row cannot be read, or no enum claims its kind",
);

const STORE: Panel = Panel::new(
    "Durable store",
    &[
        "Commits",
        "Commit time",
        "Rows per commit",
        "Dead letters",
        "Log",
    ],
);
const KINDS: Panel = Panel::new("Durable actors", &["Kind", "Waiting tells", "Late timers"]);

const COMMITS: Series = Series::counter(
    "zctor_durable_commits_total",
    "Batches that were committed.",
);
const SECONDS: Series = Series::counter(
    "zctor_durable_commit_seconds_total",
    "The time that those commits took.",
);
const WRITTEN: Series = Series::counter(
    "zctor_durable_rows_total",
    "The rows that those commits wrote or deleted.",
);
const FAILURES: Series = Series::counter(
    "zctor_durable_failures_total",
    "Commits and scans that failed.",
);
const TELLS: Series = Series::gauge(
    "zctor_durable_waiting_tells",
    "Stored tells that are not handled yet.",
);
const LATE: Series = Series::gauge(
    "zctor_durable_late_timers",
    "Timers that are more than 5 s late, up to 100,000.",
);
const LETTERS: Series = Series::gauge(
    "zctor_durable_dead_letters",
    "Stored messages that have failed too often.",
);
const LOG: Series = Series::gauge(
    "zctor_durable_log_bytes",
    "The size of SQLite's write-ahead log.",
);

#[derive(Default)]
pub(crate) struct Meters(Mutex<Counts>);

#[derive(Clone, Default)]
struct Counts {
    commits: u64,
    time: Duration,
    rows: u64,
    failures: u64,
    /// Moving averages over about the last ten commits.
    recent_seconds: f64,
    recent_rows: f64,
    /// The last error, until a commit succeeds.
    error: Option<StoreError>,
    /// True if a heartbeat has met that error too, so that a heartbeat can end it.
    is_routine: bool,
    /// The last error of a scan, until a scan succeeds.
    scan_error: Option<StoreError>,
}

impl Meters {
    /// Returns true if this ends a failure.
    pub(super) fn committed(&self, took: Duration, rows: usize) -> bool {
        let counts = &mut *lock(&self.0);
        if rows == 0 {
            return counts.error.take_if(|_| counts.is_routine).is_some();
        }
        counts.commits += 1;
        counts.time += took;
        counts.rows += rows as u64;
        let weight = 1.0 / counts.commits.min(10) as f64;
        counts.recent_seconds += (took.as_secs_f64() - counts.recent_seconds) * weight;
        counts.recent_rows += (rows as f64 - counts.recent_rows) * weight;
        counts.error.take().is_some()
    }

    /// Returns true if this begins a failure.
    pub(super) fn failed(&self, error: &StoreError, is_routine: bool) -> bool {
        let counts = &mut *lock(&self.0);
        counts.failures += 1;
        counts.is_routine = is_routine;
        counts.error.replace(error.clone()).is_none()
    }

    /// Returns the error of the present outage.
    pub(crate) fn error(&self) -> Option<StoreError> {
        lock(&self.0).error.clone()
    }

    /// Notes the end of a scan. Returns true if this begins a failure.
    pub(super) fn scanned(&self, error: Option<&StoreError>) -> bool {
        let counts = &mut *lock(&self.0);
        counts.failures += u64::from(error.is_some());
        let before = std::mem::replace(&mut counts.scan_error, error.cloned());
        error.is_some() && before.is_none() && counts.error.is_none()
    }
}

pub(super) struct Status<'a> {
    pub(super) meters: &'a Meters,
    pub(super) survey: &'a Survey,
    /// The kinds that run here, with their limits of waiting tells.
    pub(super) kinds: &'a BTreeMap<Arc<str>, u64>,
    /// The kinds that run on any node of a shared store.
    pub(super) hosted: &'a BTreeSet<Arc<str>>,
    /// True while the program may still start enums.
    pub(super) is_starting: bool,
    /// The kinds with messages that several exits have interrupted, and the number of those.
    pub(super) suspects: Vec<(Arc<str>, usize)>,
    pub(super) workers: Vec<Problem>,
    pub(super) retries: Vec<Problem>,
    pub(super) unreadable: Vec<String>,
    pub(super) ended: Option<&'a StoreError>,
}

/// Returns as much of a handler's error as a report shows.
pub(super) fn excerpt(error: &str) -> &str {
    const MAX_BYTES: usize = 500;
    &error[..error.floor_char_boundary(MAX_BYTES)]
}

pub(super) fn describe(status: &Status<'_>, report: &mut Report) {
    for check in [WRITES, BACKLOG, TIMERS, DEAD, ROWS] {
        report.check(check);
    }
    if status.ended.is_some() {
        // It will answer no request again, so `/readyz` must fail.
        report.starting();
    }
    describe_store(status, report);
    describe_kinds(status, report);
}

fn describe_store(status: &Status<'_>, report: &mut Report) {
    let (counts, survey) = (lock(&status.meters.0).clone(), status.survey);
    report.sample(COMMITS, &[], counts.commits as f64);
    report.sample(SECONDS, &[], counts.time.as_secs_f64());
    report.sample(WRITTEN, &[], counts.rows as f64);
    report.sample(FAILURES, &[], counts.failures as f64);
    report.sample(LETTERS, &[], survey.dead_letters as f64);
    if let Some(bytes) = survey.log_bytes {
        report.sample(LOG, &[], bytes as f64);
    }
    let commit_time = format!("{:.1} ms", counts.recent_seconds * 1e3);
    let error = counts.error.as_ref().or(counts.scan_error.as_ref());
    let problem = if let Some(error) = status.ended.or(error) {
        Some(
            Problem::critical("the durable store fails")
                .detail(error.to_string())
                .explains_unreachable(),
        )
    } else if counts.recent_seconds >= SLOW.as_secs_f64() {
        Some(
            Problem::warning("commits are slow")
                .detail(format!("the last ones took {commit_time} on average")),
        )
    } else if survey.log_bytes >= Some(LARGE_LOG) {
        let detail = "a program keeps a transaction open on the store's file; close it";
        Some(Problem::warning("the store's write-ahead log keeps growing").detail(detail))
    } else {
        None
    };
    let cells = [
        counts.commits.to_string(),
        commit_time,
        format!("{:.1}", counts.recent_rows),
        survey.dead_letters.to_string(),
        survey
            .log_bytes
            .map_or_else(String::new, |bytes| format!("{} MiB", bytes >> 20)),
    ];
    report.row(
        STORE,
        problem
            .as_ref()
            .map_or(Severity::Ok, |problem| problem.severity),
        cells,
    );
    if let Some(problem) = problem {
        report.problem(WRITES, problem);
    }
    if survey.dead_letters > 0 {
        let detail = format!(
            "{} in all; `Store::dead_letters` lists them",
            survey.dead_letters
        );
        report.problem(
            DEAD,
            Problem::warning("the store has dead letters").detail(detail),
        );
    }
    if let Some(first) = status.unreadable.first() {
        report.problem(
            ROWS,
            Problem::warning("stored rows cannot be read").detail(first),
        );
    }
}

fn describe_kinds(status: &Status<'_>, report: &mut Report) {
    for kind in &status.survey.kinds {
        let name = plain(&kind.kind);
        report.sample(TELLS, &[("kind", &name)], kind.tells as f64);
        report.sample(LATE, &[("kind", &name)], kind.late_timers as f64);
        let mut severity = Severity::Warning;
        let is_claimed =
            status.kinds.contains_key(&kind.kind) || status.hosted.contains(&kind.kind);
        if !is_claimed && !status.is_starting {
            let detail = format!(
                "start its actors or its worker, or give a renamed enum `#[tag({name:?})]`"
            );
            let problem = Problem::warning(format!("no enum claims the stored kind {name}"));
            report.problem(ROWS, problem.detail(detail));
        } else if kind.late_timers > 0 {
            let problem = Problem::warning(format!("timers of {name} are late"));
            report.problem(
                TIMERS,
                problem.detail(format!("{} by more than 5 s", kind.late_timers)),
            );
        } else {
            severity = Severity::Ok;
        }
        report.row(
            KINDS,
            severity,
            [name, kind.tells.to_string(), kind.late_timers.to_string()],
        );
    }
    for (kind, count) in &status.suspects {
        let name = plain(kind);
        let text = format!("the process has ended repeatedly during stored messages of {name}");
        let detail = format!("{count} wait to be tried apart from one another; the log names them");
        report.problem(BACKLOG, Problem::warning(text).detail(detail));
    }
    for problem in status.retries.iter().chain(&status.workers) {
        report.problem(BACKLOG, problem.clone());
    }
    for (actor, tells) in &status.survey.crowded {
        if status
            .kinds
            .get(&actor.kind)
            .is_some_and(|limit| tells >= limit)
        {
            let problem = Problem::warning(format!("{actor} cannot keep up with its tells"));
            let problem = problem.plural("durable actors cannot keep up with their tells");
            report.problem(
                BACKLOG,
                problem.detail(format!("{tells} wait, and further ones are refused")),
            );
        }
    }
}
