//! Adds checks, Prometheus series and panels to the inspector of a zctor system.
//!
//! [`register`] a function that describes the present state of your component. The inspector calls
//! the function once a second, and shows a problem for as long as the function reports it. This
//! crate depends only on `zctor`, so a library can report its health without compiling the
//! inspector's HTTP server.
//!
//! ```
//! use std::sync::Arc;
//! use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
//! use zctor_health::{Check, Problem, Series};
//!
//! const POOL: Check = Check::new("pool", "Database pool", "no connection is open");
//! const OPEN: Series = Series::gauge("shop_connections", "Open database connections.");
//!
//! # fn main() -> zctor::Result<()> {
//! let system = zctor::System::new()?;
//! let connections = Arc::new(AtomicU32::new(0));
//! let _registration = zctor_health::register(&system, move |report| {
//!     let open = connections.load(Relaxed);
//!     report.check(POOL);
//!     report.sample(OPEN, &[("database", "orders")], open.into());
//!     if open == 0 {
//!         report.problem(POOL, Problem::critical("the database cannot be reached"));
//!     }
//! });
//!
//! let report = zctor_health::collect(&system);
//! assert_eq!(report.problems[0].1.text, "the database cannot be reached");
//! # system.shutdown().wait() }
//! ```

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![warn(missing_docs, missing_debug_implementations)]

mod problem;
mod registry;
mod report;
mod series;
#[doc(hidden)]
pub mod stores;

pub use problem::{Check, Problem, Severity};
pub use registry::{Registration, collect, register};
pub use report::{Panel, Report, Row};
pub use series::{Sample, Series};
