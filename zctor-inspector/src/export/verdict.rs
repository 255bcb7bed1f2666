//! The metrics that have the results of the checks. They need a running inspector.

use zctor_health::Severity;

use super::family::Kind::Gauge;
use super::family::Value::Count;
use super::family::{Family, Labels, Series};
use super::reading::Reading;
use crate::health::Health;

pub(super) const VERDICT: &[Family] = &[
    Family::new(
        Gauge,
        "zctor_health_severity",
        "The worst result of all checks: 0 well, 1 warning, 2 critical. Needs a running inspector.",
        |reading| of_health(reading, |health| level(health.severity)),
    )
    .optional()
    .when_gone(level(Severity::Critical) as f64),
    Family::new(
        Gauge,
        "zctor_health_check",
        "The result of a check: 0 well, 1 warning, 2 critical. Needs a running inspector.",
        checks,
    )
    .optional()
    .when_gone(f64::NAN),
    Family::new(
        Gauge,
        "zctor_health_live",
        "1 unless a restart of the process would help. Needs a running inspector.",
        |reading| of_health(reading, |health| health.is_live().into()),
    )
    .optional(),
    Family::new(
        Gauge,
        "zctor_health_ready",
        "1 if the system is live, and neither starts nor shuts down. Needs a running inspector.",
        |reading| of_health(reading, |health| health.is_ready().into()),
    )
    .optional(),
];

const fn level(severity: Severity) -> u64 {
    match severity {
        Severity::Ok => 0,
        Severity::Warning => 1,
        Severity::Critical => 2,
    }
}

fn of_health(reading: &Reading, value: fn(&Health) -> u64) -> Series {
    let health = reading.health.iter();
    health
        .map(|health| (Labels::new(), Count(value(health))))
        .collect()
}

fn checks(reading: &Reading) -> Series {
    // Another crate may use the id of a built-in check. Their levels must not be added up.
    let mut checks: Vec<_> = reading
        .health
        .iter()
        .flat_map(|health| &health.checks)
        .collect();
    checks.sort_by(|first, second| second.cmp(first));
    checks.dedup_by_key(|(id, _)| *id);
    checks
        .into_iter()
        .map(|&(id, severity)| (vec![("check", id.to_owned())], Count(level(severity))))
        .collect()
}
