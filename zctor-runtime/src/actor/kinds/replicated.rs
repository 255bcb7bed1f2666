//! The context of a replicated actor: most of its methods are refused.

/// Fails the build if a method of the context is called for a replicated protocol `P`.
#[doc(hidden)]
#[macro_export]
macro_rules! not_replicated {
    ($method:literal, clock) => {
        not_replicated!($method, "each replica has its own clock. Use `ctx.time()`, which comes from the log entry")
    };
    ($method:literal, timer) => {
        not_replicated!($method, "a timer is not in the log. Store a deadline from `ctx.time()`, and let a client send a command when it is due")
    };
    ($method:literal, effect) => {
        not_replicated!($method, "its effect would happen on each replica, and again when the log is replayed. Return what is to be done, and let the caller do it")
    };
    ($method:literal, local) => {
        not_replicated!($method, "it belongs to one node, and replicas must agree. Use only the state, the message, `ctx.time()`, `ctx.random()` and `ctx.name()`")
    };
    ($method:literal, end) => {
        not_replicated!($method, "it would end all replicas, and again at each start. Return an `Err`, or call `Replica::stop` outside of the handler")
    };
    ($method:literal, $reason:literal) => {
        const {
            assert!(
                !P::ZCTOR_REPLICATED,
                concat!("a replicated actor cannot call `ctx.", $method, "`: ", $reason)
            )
        }
    };
}
pub(crate) use not_replicated;
