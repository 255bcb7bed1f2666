//! Shows a running zctor system in the browser, as JSON and to Prometheus.
//!
//! ```
//! # use zctor::{Metrics, System};
//! # fn main() -> zctor::Result<()> {
//! let system = System::builder().metrics(Metrics::Sampled).build()?;
//! println!("{}", zctor_inspector::serve(&system, "127.0.0.1:0")?.url());
//! # system.shutdown().wait() }
//! ```
//!
//! The first line of the page says that all is well, or names the cause of a problem. Below it are
//! the supervision tree, and the rates, latencies and events of the last five minutes.
//!
//! | to | use |
//! |---|---|
//! | look at a system on your own machine | [`serve`], which listens only on loopback |
//! | listen on another address, or let clients stop actors | [`Builder`] |
//! | mount the page in your own router, behind your authentication | [`InspectorService`] |
//! | act on the result of the checks | [`Inspector::health`], or `/api/health` |
//! | answer the probes of Kubernetes | `/healthz` and `/readyz` |
//! | export to Prometheus | `/metrics`, or [`prometheus_text`] |
//! | show the state of an actor through serde | [`json`] |
//!
//! The [`guide`] begins with [the inspector](guide::inspector), and has pages on
//! [probes and alerts](guide::inspector_checks) and on [metrics](guide::metrics).

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations)]

mod builder;
mod checks;
mod declare;
mod error;
mod export;
#[cfg(any(doc, doctest))]
pub mod guide;
mod health;
mod http;
mod inspector;
mod keys;
mod model;
pub mod nodes;
mod page;
mod record;
mod serde_state;
mod settings;
mod verdict;

pub use builder::{Builder, serve};
pub use error::ServeError;
#[cfg(feature = "metrics")]
pub use export::{MetricsPublisher, publish_metrics};
pub use export::{prometheus_text, prometheus_text_by_actor};
pub use health::{Health, HealthProblem};
pub use http::InspectorService;
pub use inspector::Inspector;
pub use serde_state::json;
pub use zctor_health::Severity;
