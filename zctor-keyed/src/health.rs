//! The row, the series and the checks of a kind in the inspector. Nothing here looks at all keys.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor_health::{Check, Panel, Problem, Report, Series, Severity};

use crate::common::{AnyKind, Common};

/// A problem is reported for so long after its last occurrence.
const RECENT: Duration = Duration::from_secs(10);
/// A key may wait for a seat for so long without a report.
const PATIENCE: Duration = Duration::from_secs(2);

const STARTS: Check = Check::new(
    "keyed_starts",
    "Keys that cannot start",
    "the factory or `on_start` of a keyed actor has failed in the last 10 s",
);
const LIMIT: Check = Check::new(
    "keyed_limit",
    "Keys above max_active",
    "a key has waited 2 s for another one to stop, or was refused in the last 10 s",
);

const KINDS: Panel = Panel::new(
    "Keyed actors",
    &[
        "Actor",
        "Active keys",
        "Starts",
        "Idle stops",
        "Evictions",
        "Busiest keys",
    ],
);

const ACTIVE: Series = Series::gauge(
    "zctor_keyed_active",
    "Keys that have a state, or are starting.",
);
const WAITING: Series = Series::gauge(
    "zctor_keyed_waiting",
    "Keys that wait because of max_active.",
);
const STARTED: Series = Series::counter(
    "zctor_keyed_starts_total",
    "States that the factory has made.",
);
const STOPPED: Series = Series::counter(
    "zctor_keyed_stops_total",
    "Keys that have stopped, by reason: idle, evicted, crashed or failed_start.",
);
const REFUSED: Series = Series::counter(
    "zctor_keyed_refused_total",
    "Messages that were refused because too many keys were waiting, or in a gridlock.",
);

pub(crate) fn register(kind: Arc<AnyKind>, name: &'static str) {
    let weak = Arc::downgrade(&kind);
    let registration = zctor_health::register(&kind.system, move |report| {
        if let Some(kind) = weak.upgrade() {
            describe(&kind, name, report);
        }
    });
    kind.health.get_or_init(|| registration);
}

fn describe(kind: &Common, name: &'static str, report: &mut Report) {
    let counts = &kind.counts;
    let now = kind.now();
    let age = |at: u64| Duration::from_nanos(now.saturating_sub(at));
    let read = |count: &AtomicU64| count.load(Relaxed);
    let (waiting, since) = kind.residents.line();
    let active = counts.contenders().saturating_sub(waiting);

    let protocol = ("protocol", name);
    report.sample(ACTIVE, &[protocol], active as f64);
    report.sample(WAITING, &[protocol], waiting as f64);
    report.sample(STARTED, &[protocol], read(&counts.starts) as f64);
    report.sample(REFUSED, &[protocol], read(&counts.refusals) as f64);
    for (reason, count) in [
        ("idle", &counts.idle_stops),
        ("evicted", &counts.evictions),
        ("crashed", &counts.crashes),
        ("failed_start", &counts.failed_starts),
    ] {
        report.sample(STOPPED, &[protocol, ("reason", reason)], read(count) as f64);
    }

    let mut severity = Severity::Ok;
    report.check(STARTS);
    let [fault, failure] = [&kind.starts.last_fault, &kind.starts.last_failure]
        .map(|last| lock(last).clone().filter(|(at, _)| age(*at) < RECENT));
    if fault.is_some() {
        report.broken_factories.push(name);
    }
    if let Some((_, error)) = fault.or(failure) {
        let problem = Problem::warning(format!("keys of {name} fail to start"));
        report.problem(STARTS, problem.detail(error).explains(name));
        severity = Severity::Warning;
    }
    report.check(LIMIT);
    let has_refused = read(&counts.refusals) > 0 && age(read(&counts.refused_at)) < RECENT;
    if has_refused || since.is_some_and(|since| age(since) >= PATIENCE) {
        let problem = Problem::warning(format!("{name} has more busy keys than `max_active`"));
        let detail = format!("{active} keys are active, and {waiting} wait to start");
        report.problem(LIMIT, problem.detail(detail).explains(name));
        severity = Severity::Warning;
    }

    let busiest = kind.busiest.read(Duration::from_nanos(now));
    let busiest = busiest
        .iter()
        .map(|(key, rate)| format!("{key} {rate:.1}/s"));
    let cells = [
        name.to_owned(),
        match kind.settings.max_active {
            Some(max) => format!("{active} of {max}"),
            None => active.to_string(),
        },
        read(&counts.starts).to_string(),
        read(&counts.idle_stops).to_string(),
        read(&counts.evictions).to_string(),
        Vec::from_iter(busiest).join(", "),
    ];
    report.row(KINDS, severity, cells);
}
