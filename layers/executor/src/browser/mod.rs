//! The executor of a browser, or of any other host of JavaScript. It has no thread: the host's event loop runs it.
//!
//! Begin with `executor.rs`, which has the tasks and timers of one system. `event_loop.rs` runs all systems within
//! events and in slices of time, and `host.rs` has the calls of JavaScript.

mod event_loop;
mod executor;
pub(crate) mod host;

pub(crate) use self::event_loop::{must_yield, slice_has_expired};
pub use self::executor::start;
