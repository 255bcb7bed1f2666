//! Shows a running zctor system in the browser, as JSON and to Prometheus.

#![forbid(unsafe_code)]
#![warn(missing_docs)]
