//! Timers, timeouts, background work and blocking work.
//!
//! Methods of [`Context`](crate::Context) and [`System`](crate::System) return the types in this
//! module. In a handler, begin with [`Context::send_after`](crate::Context::send_after) for a timer
//! and [`Context::pipe`](crate::Context::pipe) for a future that runs in the background. Their
//! keys, [`TimerKey`] and [`PipeKey`], cancel them. [`Sleep`] and [`Timeout`] follow the system's
//! clock, so they also work in a simulation. The guide has a [table of these
//! methods](crate::guide::timers).

pub use zctor_runtime::{
    Blocking, BlockingError, NamedTimer, PipeKey, Sleep, Stream, TimedOut, Timeout, TimerKey,
    TimerName,
};
