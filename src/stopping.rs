//! Why an actor exited, waiting for its exit, and the shutdown of a system.
//!
//! Begin with [`ExitReason`], which tells a normal stop from a [`Crash`]. To learn of an exit,
//! await [`Stopped`], or call [`Context::monitor`](crate::Context::monitor) in another actor, which
//! then gets an [`Exit`](crate::Exit). An [`AnyHandle`] stops an actor of any enum.
//! [`Shutdown`] stops a whole system within a timeout, for
//! example on SIGTERM. The guide has the [order of a shutdown](crate::guide::lifecycle#shutdown).

pub use zctor_runtime::{
    AnyHandle, Crash, Departure, ExitKind, ExitReason, MonitorKey, Place, Shutdown, ShutdownError,
    ShutdownReason, Stopped,
};
