//! Begin with `cause.rs` and `scope.rs`. Only `spans.rs` and `events.rs` call the crate `tracing`.

mod cause;
mod events;
mod handlers;
mod scope;
mod spans;

pub use self::cause::Trace;
pub use self::events::{event, is_read};
pub use self::handlers::{BatchCauses, HandlerScope, ScopedHandler};
pub use self::scope::{Scope, Scoped, at_trace_depth, mark_failed, may_have_cause, trace_depth};

/// Runs a future in a scope. A call that makes the future may run the user's code, so there are three ways:
///
/// - `polls future` leaves the call outside of the scope.
/// - `calls hook()` makes the call in the scope, immediately.
/// - `awaits handler()` makes the call in the first poll.
///
/// It is a macro, so that a build without the feature has no closure or frame for it.
#[macro_export]
macro_rules! scoped {
    ($scope:expr, polls $future:expr) => {
        $scope.around($future)
    };
    ($scope:expr, calls $future:expr) => {
        $scope.call(|| $future)
    };
    ($scope:expr, awaits $future:expr) => {
        $scope.around(async move { $future.await })
    };
}
