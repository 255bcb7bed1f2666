//! The problems, series and panels of a store, for the inspector and Prometheus.
//!
//! `meters.rs`, `traffic.rs`, `retries.rs` and `ages.rs` keep the facts, and `doctor.rs` asks the server for causes.
//! `database.rs` and `kinds.rs` turn them into a report. One trouble is one problem, so while the database fails,
//! its consequences are left out.

pub(super) mod ages;
pub(super) mod database;
pub(super) mod doctor;
pub(super) mod kinds;
pub(crate) mod lateness;
pub(super) mod meters;
pub(crate) mod retries;
pub(crate) mod text;
pub(crate) mod traffic;
mod work;
