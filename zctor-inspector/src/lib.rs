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
//! The first line of the page says that all is well, or names the actor that is the cause of a
//! problem. Below are the supervision tree, rates, latencies and events of the last five minutes.
//!
//! [`serve`] listens only on loopback and changes nothing in the system. [`Builder`] adds a token
//! and controls, and [`json`] shows states through serde. The manual is `docs/inspector.md` of
//! zctor, and `docs/inspector-api.md` has the JSON.

#![forbid(unsafe_code)]
#![warn(missing_docs, missing_debug_implementations)]

mod builder;
mod checks;
mod declare;
mod error;
mod export;
mod http;
mod inspector;
mod model;
#[doc(hidden)]
pub mod nodes;
mod page;
mod record;
mod serde_state;
mod settings;

pub use builder::{Builder, serve};
pub use error::ServeError;
#[cfg(feature = "metrics")]
pub use export::{MetricsPublisher, publish_metrics};
pub use export::{prometheus_text, prometheus_text_by_actor};
pub use inspector::Inspector;
pub use serde_state::json;
