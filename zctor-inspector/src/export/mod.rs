//! Metrics for other tools: Prometheus text, and the `metrics` facade.
//!
//! `reading` reads a system once. `table` and `verdict` define each metric as a function of that
//! reading, `family` turns a metric into samples, and `added` has the metrics of other crates.
//! `text` and `facade` only write the list of `all`, so both have the same names and values.

mod added;
mod all;
#[cfg(feature = "metrics")]
mod facade;
mod family;
mod reading;
mod table;
mod text;
mod verdict;

#[cfg(feature = "metrics")]
pub use facade::{MetricsPublisher, publish_metrics};
pub use text::{prometheus_text, prometheus_text_by_actor};
