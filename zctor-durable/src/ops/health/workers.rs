//! The workers of this node, and what each waits for.

use zctor::extend::guard::plain;
use zctor_health::{Panel, Report, Severity};

use super::text::age;
use super::work::obstacle;
use crate::ops::parts::Parts;

const WORKERS: Panel = Panel::new(
    "Workers on this node",
    &["Name", "Running jobs", "Waits for"],
)
.on_first_page();

pub(super) fn describe(parts: &Parts, kind: &str, severity: Severity, report: &mut Report) {
    let Some(status) = parts.queues.status(kind) else {
        return;
    };
    let waits_for = match (status.waiting_since, status.next_retry) {
        (Some(_), _) => obstacle(status.limit).to_owned(),
        _ if status.suspects > 0 => "the end of a pause after crashes".to_owned(),
        (_, Some(due)) => format!(
            "a retry in {}",
            age(due.saturating_since(parts.engine.now()).max(0))
        ),
        (None, None) => "new jobs".to_owned(),
    };
    let running = format!("{} of {}", status.running, status.concurrency);
    report.row(WORKERS, severity, [plain(kind), running, waits_for]);
}
