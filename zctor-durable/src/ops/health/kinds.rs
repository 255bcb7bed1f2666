//! The series and the rows of each enum and worker.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;

use zctor::extend::guard::plain;
use zctor_health::{Panel, Report, Series, Severity};

use super::text::{age, duration, rate};
use super::work::{BACKLOG, CALLS, KindFacts, ROWS, TIMERS};
use super::{rows, workers};
use crate::base::time::Millis;
use crate::engine::meters::Activity;
use crate::ops::parts::Parts;

const KINDS: Panel = Panel::new("Durable actors", &["Kind", "Waiting tells", "Late timers"]);
const OVERVIEW: Panel = Panel::new(
    "Enums and workers",
    &[
        "Name",
        "Type",
        "Per second",
        "Latency (p99)",
        "Failures",
        "Waiting",
        "Oldest",
        "Dead letters",
        "Watches",
    ],
)
.on_first_page();

const TELLS: Series = Series::gauge(
    "zctor_durable_waiting_tells",
    "Stored tells that are not handled yet.",
);
const LATE: Series = Series::gauge(
    "zctor_durable_late_timers",
    "Timers that are more than 5 s late, up to 100,000.",
);
const OLDEST: Series = Series::gauge(
    "zctor_durable_oldest_waiting_seconds",
    "The age of the oldest stored tell, ask or job.",
);
const CALLED: Series = Series::counter(
    "zctor_durable_calls_total",
    "Calls from this node, each counted once.",
);
const ATTEMPTS: Series = Series::counter(
    "zctor_durable_attempts_total",
    "Attempts of stored messages and jobs on this node.",
);
const LATENCY: Series = Series::gauge(
    "zctor_durable_latency_p99_seconds",
    "The 99th percentile of the time of a call or a job, over the last 5 to 10 s.",
);
const OPEN: Series = Series::gauge(
    "zctor_durable_oldest_open_seconds",
    "The age of this node's oldest open call or running job.",
);

pub(super) fn describe(parts: &Parts, report: &mut Report) {
    let engine = &parts.engine;
    for check in [BACKLOG, TIMERS, ROWS] {
        report.check(check);
    }
    if engine.is_shared() {
        report.check(CALLS);
    }
    let counts = engine.meters.counts();
    let now = engine.uptime();
    let survey = parts.surveyor.survey();
    let ages = parts.surveyor.ages();
    let traffic = parts.traffic.all();
    let hosted = parts.surveyor.kinds.hosted();
    let unreadable = parts.delivery.unreadable.all();
    let is_blind = counts.blindness(now).is_some();
    // Only reports request surveys, so after a pause in the reports, the old work may be long done.
    let interval = 2_500 + 10 * counts.paces[Activity::Survey as usize].recent as Millis;
    let is_stale = ages
        .surveyed_at
        .is_none_or(|at| engine.now() - at > interval);
    let is_held_up = counts.is_failing(now) || counts.is_slow(now);
    if let Some(problem) = parts.intake.problem().filter(|_| !is_held_up) {
        report.problem(BACKLOG, problem);
    }
    let findings = parts.samples.report();
    rows::describe(&unreadable, &findings, report);
    let stored = survey
        .kinds
        .iter()
        .map(|kind| &kind.kind)
        .chain(survey.dead_letters.keys());
    for kind in BTreeSet::from_iter(stored.chain(traffic.keys()).chain(&hosted)) {
        let work = KindFacts {
            parts,
            survey: &survey,
            kind,
            stored: survey.kinds.iter().find(|other| other.kind == *kind),
            ages: ages.of(kind),
            traffic: traffic
                .get(kind)
                .map(|traffic| (&**traffic, traffic.read())),
        };
        let is_blocked = parts.tables.is_reported(kind, engine.system.now())
            || parts.surveyor.kinds.is_unreached(kind);
        let has_unreadable = unreadable.iter().any(|(of, ..)| of.kind == *kind);
        let problems = work.problems(is_held_up || is_blocked, has_unreadable || is_stale);
        let has_finding = findings.iter().any(|finding| finding.kind == *kind);
        let is_well = problems.is_empty() && !is_blocked && !has_unreadable && !has_finding;
        let severity = if is_well {
            Severity::Ok
        } else {
            Severity::Warning
        };
        problems
            .into_iter()
            .for_each(|(check, problem)| report.problem(check, problem));
        sample(&work, report);
        report.row(OVERVIEW, severity, cells(&work, is_blind));
        workers::describe(parts, kind, severity, report);
        if let Some(stored) = work.stored {
            report.row(
                KINDS,
                severity,
                [
                    plain(kind),
                    stored.tells.to_string(),
                    stored.late_timers.to_string(),
                ],
            );
        }
    }
    parts.samples.describe_unchecked(report);
}

fn sample(work: &KindFacts<'_>, report: &mut Report) {
    let name = plain(work.kind);
    let kind = ("kind", &*name);
    let (tells, late) = work
        .stored
        .map_or((0, 0), |stored| (stored.tells, stored.late_timers));
    report.sample(TELLS, &[kind], tells as f64);
    report.sample(LATE, &[kind], late as f64);
    report.sample(
        OLDEST,
        &[kind],
        work.ages.map_or(0.0, |(age, _)| age as f64 / 1e3),
    );
    let Some((traffic, reading)) = &work.traffic else {
        return;
    };
    for (at, outcome) in ["ok", "failed"].into_iter().enumerate() {
        let labels = &[kind, ("outcome", outcome)];
        report.sample(ATTEMPTS, labels, reading.totals.attempts[at] as f64);
        if !traffic.is_worker {
            report.sample(CALLED, labels, reading.totals.calls[at] as f64);
        }
    }
    report.sample(
        LATENCY,
        &[kind],
        reading.p99.unwrap_or_default().as_secs_f64(),
    );
    report.sample(
        OPEN,
        &[kind],
        reading
            .oldest
            .first()
            .map_or(0.0, |oldest| oldest.age.as_secs_f64()),
    );
}

fn cells(work: &KindFacts<'_>, is_blind: bool) -> [String; 9] {
    let own = work.traffic.as_ref().map(|(traffic, reading)| {
        [
            if traffic.is_worker { "worker" } else { "enum" }.to_owned(),
            rate(reading.per_second),
            reading.p99.map(duration).unwrap_or_default(),
            reading
                .failed_share
                .map(|share| rate(share * 100.0) + "%")
                .unwrap_or_default(),
            if traffic.is_worker {
                String::new()
            } else {
                traffic.watches.load(Relaxed).to_string()
            },
        ]
    });
    let [role, per_second, latency, failures, watches] = own.unwrap_or_default();
    let [waiting, oldest, dead] = [
        work.stored
            .map_or(0, |stored| stored.tells + stored.late_timers)
            .to_string(),
        work.ages.map(|(waited, _)| age(waited)).unwrap_or_default(),
        work.survey
            .dead_letters
            .get(work.kind)
            .unwrap_or(&0)
            .to_string(),
    ]
    .map(|cell| if is_blind { "unknown".to_owned() } else { cell });
    [
        plain(work.kind),
        role,
        per_second,
        latency,
        failures,
        waiting,
        oldest,
        dead,
        watches,
    ]
}
