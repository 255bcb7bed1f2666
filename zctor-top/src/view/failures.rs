//! Failed requests as text.

use std::cmp::Reverse;

use crate::api::{Failing, Frame, Message, Protocol};
use crate::text::{count, percent, rate};

/// Returns the share of the requests that fail now, or a dash if that is not measured.
pub fn share(failing: &Failing) -> String {
    failing
        .failure_share
        .map_or_else(|| "-".to_owned(), percent)
}

/// Returns the variants whose requests fail now, each with its failures a second, the worst first.
pub fn ranked(frame: &Frame) -> Vec<(f64, &Protocol, &Message)> {
    let mut failing = Vec::new();
    for protocol in &frame.protocols {
        for message in &protocol.messages {
            if let Some(failed) = message.failing.failure_rate.filter(|failed| *failed > 0.0) {
                failing.push((failed, protocol, message));
            }
        }
    }
    let harm = |(rate, _, it): &(f64, _, &Message)| rate * it.failing.failure_share.unwrap_or(0.0);
    failing.sort_by(|a, b| harm(b).total_cmp(&harm(a)));
    failing
}

/// Returns all failures a second, with the share of the worst variant.
pub fn total(frame: &Frame) -> Option<String> {
    let mut text = format!("{} failed/s", rate(frame.totals.failing.failure_rate?));
    let mut failing = ranked(frame).into_iter();
    if let Some((_, kind, worst)) = failing.find(|(_, kind, _)| !frame.is_internal(&kind.name)) {
        text += &format!(
            " ({} of {}.{})",
            share(&worst.failing),
            kind.name,
            worst.name
        );
    }
    Some(text)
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
