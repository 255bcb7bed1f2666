//! The feature `tracing`: spans of handlers, counts of messages between actors, and followed
//! messages.
//!
//! While a handler is polled, its scope is in a thread-local. A message that enters a
//! mailbox takes a [`Trace`] from there, and the scope of its own handler is made from that trace
//! (`cell/observed/traces.rs`). The trace is a null pointer unless there is a span or a followed message.
//!
//! Begin with `cause.rs` and `scope.rs`. Only `spans.rs` calls the crate `tracing`. The folder uses
//! `util`, `id`, `failure` and the clock of `lifecycle`.

#[cfg(feature = "tracing")]
pub(crate) mod cause;
#[cfg(feature = "tracing")]
pub(crate) mod flow_tables;
#[cfg(feature = "tracing")]
pub(crate) mod follow_logs;
pub(crate) mod records;
#[cfg(feature = "tracing")]
pub(crate) mod sampler;
#[cfg(feature = "tracing")]
pub(crate) mod scope;
#[cfg(feature = "tracing")]
pub(crate) mod spans;

#[cfg(feature = "tracing")]
pub use crate::trace::cause::Trace;

/// An empty field of envelopes. Cargo builds the macros once for a program and its build scripts,
/// so the macros may have the feature `tracing` while this runtime does not.
#[cfg(not(feature = "tracing"))]
#[derive(Debug, Clone)]
pub struct Trace;

#[cfg(not(feature = "tracing"))]
impl Trace {
    /// The trace of a new envelope.
    pub const NONE: Trace = Trace;
}

/// Runs a future in a scope. Without the feature, the scope is not compiled.
#[cfg(feature = "tracing")]
#[doc(hidden)]
#[macro_export]
macro_rules! __scoped {
    ($scope:expr, $future:expr) => {
        $scope.around($future)
    };
}

#[cfg(not(feature = "tracing"))]
#[doc(hidden)]
#[macro_export]
macro_rules! __scoped {
    ($scope:expr, $future:expr) => {
        $future
    };
}

/// Calls a hook, and runs its future, with the actor of a context as the sender.
#[cfg(feature = "tracing")]
macro_rules! scoped_hook {
    ($ctx:expr, $call:expr) => {
        $ctx.cell()
            .scope_with($crate::trace::Trace::NONE)
            .call(|| $call)
    };
}

#[cfg(not(feature = "tracing"))]
macro_rules! scoped_hook {
    ($ctx:expr, $call:expr) => {
        $call
    };
}

pub use __scoped as scoped;
pub(crate) use scoped_hook;
