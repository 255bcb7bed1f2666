//! The life of an actor as others see it: its state, the signals and notices that it gets, the
//! event log of a system, counters of messages.
//!
//! Begin with `state.rs`. The folder uses `util`, `id`, `exit`, `deadlock` and `gate`.

pub(crate) mod event;
pub(crate) mod event_kinds;
pub(crate) mod event_log;
pub(crate) mod event_queue;
pub mod made;
pub(crate) mod signals;
pub(crate) mod state;
pub(crate) mod stats;
