//! The problems of stored rows that do not fit this program, from failed loads and from the samples.

use zctor_health::{Problem, Report};

use super::work::ROWS;
use crate::backend::records::Address;
use crate::delivery::unreadable::Record;
use crate::sample::findings::Finding;
use crate::sample::record::Cause;

/// The unreadable states of an enum are one problem: the sample's, if it knows keys that have not failed yet.
pub(super) fn describe(
    unreadable: &[(Address, Record, String)],
    findings: &[Finding],
    report: &mut Report,
) {
    let has_failed = |key: &Address| unreadable.iter().any(|(of, ..)| of == key);
    let mut named = Vec::new();
    for finding in findings {
        if finding.cause == Cause::State {
            if finding.keys.iter().all(has_failed) {
                continue;
            }
            named.push(&finding.kind);
        }
        report.problem(ROWS, finding.problem.clone());
    }
    let other = unreadable
        .iter()
        .find(|(of, record, _)| *record != Record::State || !named.contains(&&of.kind));
    if let Some((.., error)) = other {
        report.problem(
            ROWS,
            Problem::warning("stored rows cannot be read").detail(error),
        );
    }
}
