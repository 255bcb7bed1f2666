//! The problems, series and rows of the database.

use std::time::Duration;

use zctor::extend::guard::plain;
use zctor_health::{Check, Panel, Problem, Report, Series, Severity};

use super::text::{age, duration, rate};
use crate::backend::Survey;
use crate::backend::diagnosis::{Cause, Diagnosis};
use crate::base::error::StoreError;
use crate::base::time::Uptime;
use crate::engine::meters::Counts;
use crate::engine::shared::Engine;
use crate::ops::parts::Parts;

/// The write-ahead log is normally reset at 16 MiB.
const LARGE_LOG: u64 = 512 << 20;

const WRITES: Check = Check::new(
    "store_writes",
    "Durable store",
    "statements fail or get no answer for 4 s, a row stays locked, or commits recently took 0.5 s on average",
);
const DEAD: Check = Check::new(
    "store_dead_letters",
    "Dead letters",
    "a stored message has failed too often",
);
const HISTORY: Check = Check::new(
    "store_history",
    "Lost commits",
    "the database has gone back in time, and that is not acknowledged yet",
);
const SERVER: Check = Check::new(
    "store_server",
    "Replaced servers",
    "a node refuses a server that a fail-over or an upgrade has replaced",
);

const STORE: Panel = Panel::new(
    "Durable store",
    &[
        "Commits",
        "Commit time",
        "Rows per commit",
        "Dead letters",
        "Log",
        "Connection",
    ],
);
const DATABASE: Panel = Panel::new(
    "Database",
    &["Server", "Commit time", "Commits per second", "Status"],
)
.on_first_page();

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
    "Commits and reads that failed.",
);
const LETTERS: Series = Series::gauge(
    "zctor_durable_dead_letters",
    "Stored messages that have failed too often.",
);
const LOG: Series = Series::gauge(
    "zctor_durable_log_bytes",
    "The size of SQLite's write-ahead log.",
);

pub(super) fn describe(parts: &Parts, report: &mut Report) {
    let engine = &parts.engine;
    let counts = engine.meters.counts();
    let survey = parts.surveyor.survey();
    let now = engine.uptime();
    let dead_letters = survey.dead_letters.values().sum::<u64>();
    report.sample(COMMITS, &[], counts.commits as f64);
    report.sample(SECONDS, &[], counts.time.as_secs_f64());
    report.sample(WRITTEN, &[], counts.rows as f64);
    report.sample(FAILURES, &[], counts.failures as f64);
    report.sample(LETTERS, &[], dead_letters as f64);
    if let Some(bytes) = survey.log_bytes {
        report.sample(LOG, &[], bytes as f64);
    }
    if engine.failure().is_some() {
        // The store has failed permanently, so `/readyz` must fail, as it does during a start.
        report.starting();
    }
    let problem = outage(engine, &counts, now).or_else(|| slowness(&counts, now));
    // Such a problem is the cause of the waits and failures of all enums.
    let protocols = parts.traffic.all().into_values().map(|it| it.protocol);
    let problem = problem
        .map(|problem| protocols.fold(problem, Problem::explains))
        .or_else(|| locked_rows(engine))
        .or_else(|| risk(engine, &counts, &survey));
    let (severity, status) = problem.as_ref().map_or((Severity::Ok, "well"), |problem| {
        (problem.severity, &problem.text)
    });
    let commit_time = format!("{:.1} ms", counts.recent_seconds * 1e3);
    let log = survey
        .log_bytes
        .map_or_else(String::new, |bytes| format!("{} MiB", bytes >> 20));
    let diagnosis = engine.backend.diagnosis();
    let rows = format!("{:.1}", counts.recent_rows);
    report.row(
        STORE,
        severity,
        [
            counts.commits.to_string(),
            commit_time.clone(),
            rows,
            dead_letters.to_string(),
            log,
            diagnosis.map_or("", Diagnosis::connection).to_owned(),
        ],
    );
    report.row(
        DATABASE,
        severity,
        [
            engine.backend.name(),
            commit_time,
            rate(engine.meters.commit_rate(now)),
            status.to_owned(),
        ],
    );

    if let Some(why) = diagnosis.and_then(Diagnosis::why_server_unchecked) {
        report.check(SERVER);
        report.unchecked.push((SERVER.id, why));
    }
    let mut checks = vec![(WRITES, problem), (DEAD, letters(&survey))];
    checks.extend(engine.is_shared().then(|| (HISTORY, loss(engine, &survey))));
    for (check, problem) in checks {
        report.check(check);
        problem
            .into_iter()
            .for_each(|problem| report.problem(check, problem));
    }
}

/// Puts the cause first, because a page may cut the detail.
fn with_cause(cause: Option<&Cause>, symptom: String) -> String {
    match cause {
        Some(cause @ Cause::Unknown(_)) => format!("{symptom}; {cause}"),
        Some(cause) => format!("{cause} ({symptom})"),
        None => symptom,
    }
}

fn error_with_cause(cause: Option<&Cause>, error: &StoreError) -> String {
    // If the search for the cause has failed too, it has met the same error of the database, which is shown only
    // once.
    let is_repeated = error.is_from_database() && matches!(cause, Some(Cause::Unknown(_)));
    with_cause(cause.filter(|_| !is_repeated), error.to_string())
}

fn outage(engine: &Engine, counts: &Counts, now: Uptime) -> Option<Problem> {
    // An old snapshot only keeps vacuum from removing rows, so it is never the cause of an outage.
    let cause = counts
        .cause
        .as_ref()
        .filter(|cause| !matches!(cause, Cause::Snapshot { .. }));
    let (text, detail) = match engine.failure().or(counts.error(now)) {
        Some(error) if error.is_from_connecting() => (
            "the durable store cannot connect to its database",
            error_with_cause(cause, error),
        ),
        Some(error) => ("the durable store fails", error_with_cause(cause, error)),
        None if counts.is_failing(now) => {
            let text = match cause {
                Some(Cause::Standby(_)) => "the durable store waits for a synchronous standby",
                Some(Cause::Lock { .. }) => "the durable store waits for a lock",
                _ => "the durable store gets no answer from its database",
            };
            let symptom = format!(
                "{} has not answered for {}",
                engine.backend.name(),
                age(counts.wait(now))
            );
            (text, with_cause(cause, symptom))
        }
        None => return None,
    };
    Some(
        Problem::critical(text)
            .detail(detail)
            .explains_unreachable(),
    )
}

fn slowness(counts: &Counts, now: Uptime) -> Option<Problem> {
    let cause = counts.cause.as_ref();
    if counts.is_slow(now) {
        let symptom = format!(
            "the last ones took {:.1} ms on average",
            counts.recent_seconds * 1e3
        );
        return Some(Problem::warning("commits are slow").detail(with_cause(cause, symptom)));
    }
    let pace = counts
        .sluggish(now)
        .filter(|_| matches!(cause, Some(Cause::Snapshot { .. })))?;
    let [recent, best] =
        [pace.recent, pace.best?].map(|millis| duration(Duration::from_secs_f64(millis / 1e3)));
    let symptom = format!("statements take {recent} instead of {best}");
    Some(
        Problem::warning("an old snapshot slows the durable store")
            .detail(with_cause(cause, symptom)),
    )
}

fn locked_rows(engine: &Engine) -> Option<Problem> {
    let detail = engine.backend.diagnosis()?.locked_row()?;
    Some(Problem::warning("rows of the store are locked, so their keys wait").detail(detail))
}

/// Returns a problem that no caller feels yet.
fn risk(engine: &Engine, counts: &Counts, survey: &Survey) -> Option<Problem> {
    let (text, detail) = if survey.log_bytes >= Some(LARGE_LOG) {
        (
            "the store's write-ahead log keeps growing",
            "a program keeps a transaction open on the store's file; close it".to_owned(),
        )
    } else if let Some(error) = engine
        .backend
        .diagnosis()
        .and_then(|database| database.login_error())
    {
        (
            "the durable store cannot open further connections",
            format!("{error}; it continues on those that it has"),
        )
    } else {
        (
            "the store's waiting work cannot be checked",
            error_with_cause(counts.cause.as_ref(), &counts.blindness(engine.uptime())?),
        )
    };
    Some(Problem::warning(text).detail(detail))
}

fn letters(survey: &Survey) -> Option<Problem> {
    let (kind, most) = survey
        .dead_letters
        .iter()
        .max_by_key(|(_, count)| **count)?;
    let (all, kind) = (survey.dead_letters.values().sum::<u64>(), plain(kind));
    let detail = format!(
        "{all} in all; `Store::dead_letters` lists them, and so does the inspector's first page; {kind} has {most}"
    );
    Some(Problem::warning("the store has dead letters").detail(detail))
}

fn loss(engine: &Engine, survey: &Survey) -> Option<Problem> {
    let ago = age(engine
        .now()
        .saturating_since(engine.meters.loss().or(survey.loss)?));
    let detail = format!(
        "{ago} ago, the database went back in time, after a restore or a fail-over to a standby that was behind; \
         check the changes from before then, and acknowledge this in the inspector, or empty the table `zctor_losses`"
    );
    Some(Problem::warning("acknowledged commits may have been lost").detail(detail))
}
