//! Stands in for tokio, with as much of its interface as the runtime uses.
//!
//! It models what the multi-thread scheduler does to its tasks, and not how: see `scheduler.rs`. There is no
//! current-thread runtime and no I/O.

#![forbid(unsafe_code)]

mod context;
pub mod runtime;
mod scheduler;
pub mod task;
pub mod time;
