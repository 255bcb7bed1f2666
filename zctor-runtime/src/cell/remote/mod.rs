//! Cells that stand for an actor elsewhere, or serve a supervisor elsewhere. Begin with `role.rs`.
//!
//! Without the feature `extend` there are none, and the files `*_off.rs` let the kernel compile unchanged.

#[cfg(feature = "extend")]
pub(crate) mod credit_window;
#[cfg(feature = "extend")]
mod exit_report;
#[cfg(feature = "extend")]
pub(crate) mod feed;
#[cfg(feature = "extend")]
pub(crate) mod hosted;
#[cfg(feature = "extend")]
mod journal;
#[cfg_attr(not(feature = "extend"), path = "numbered_off.rs")]
mod numbered;
#[cfg(feature = "extend")]
pub(crate) mod role;
#[cfg_attr(not(feature = "extend"), path = "route_off.rs")]
pub(crate) mod route;
#[cfg_attr(not(feature = "extend"), allow(dead_code, unreachable_pub))]
pub(crate) mod route_calls;
