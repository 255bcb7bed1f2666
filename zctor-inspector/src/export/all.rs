//! The metrics of all sources, in the order in which they are exported.

use super::added;
use super::family::{Family, Metric};
use super::reading::Reading;
use super::table::GENERAL;
use super::verdict::VERDICT;

/// Returns the general metrics, the families in `more`, and the metrics of other crates.
pub(super) fn metrics(reading: &Reading, more: &'static [Family]) -> impl Iterator<Item = Metric> {
    let own = GENERAL.iter().chain(VERDICT).chain(more);
    own.map(|family| family.metric(reading))
        .chain(added::metrics(&reading.report.samples))
}
