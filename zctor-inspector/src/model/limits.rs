//! The thresholds that both the recorder and the checks use. docs/inspector.md states them.

/// The share of failed or lost requests that is a problem, and the share that is critical.
pub(crate) const FAILURE_SHARE: f64 = 0.05;
pub(crate) const CRITICAL_SHARE: f64 = 0.25;
/// The share of answers with a declared error that is a problem. It is high, because such errors
/// are often ordinary answers, like "not found".
pub(crate) const ERROR_SHARE: f64 = 0.8;
/// The number of restarts or crashes within a minute that is a problem.
pub(crate) const REPEATED: u64 = 3;
