//! Shows a running zctor system in the browser, as JSON and to Prometheus.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod export;

#[cfg(feature = "metrics")]
pub use export::{MetricsPublisher, publish_metrics};
pub use export::{prometheus_text, prometheus_text_by_actor};
