//! Failed requests as text.

use std::cmp::Reverse;

use crate::api::Failing;
use crate::text::{count, percent};

/// Returns the share of the requests that fail now, or a dash if that is not measured.
pub fn share(failing: &Failing) -> String {
    failing
        .failure_share
        .map_or_else(|| "-".to_owned(), percent)
}

/// Returns the failures since the start, the most frequent kind first, if there are any.
pub fn kinds(failing: &Failing, skipped: u64) -> Option<String> {
    let failures = failing.failures.as_ref()?;
    let mut kinds = [
        (failures.timed_out, "timed out"),
        (failures.cancelled, "cancelled"),
        (failures.refused, "refused"),
        (failures.crashed, "crashed"),
        (failures.unreachable, "unreachable"),
        (failing.errors, "answered with an error"),
    ];
    kinds.sort_by_key(|(number, _)| Reverse(*number));
    let parts: Vec<String> = kinds
        .into_iter()
        .chain([(skipped, "skipped")])
        .filter(|(number, _)| *number > 0)
        .map(|(number, label)| format!("{} {label}", count(number)))
        .collect();
    (!parts.is_empty()).then(|| format!("since the start: {}", parts.join(", ")))
}
