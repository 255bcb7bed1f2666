//! The methods of the context and the functions of `Spawn` that a durable actor refuses.

/// Fails the build if a method of the context is called for a durable protocol `P`.
macro_rules! not_durable {
    ($method:literal, task) => {
        not_durable!($method, "background work is not stored. Await it in an `async fn` handler, which `ctx.send` can start after the commit")
    };
    ($method:literal, stream) => {
        not_durable!($method, "a stream is not stored. Attach it to an ordinary actor, which calls the durable one for each item")
    };
    ($method:literal, child) => {
        not_durable!($method, "a child is not stored. Use `ctx.tell(key, message)` for another durable actor, and `ctx.resource()` for the handle of an ordinary one")
    };
    ($method:literal, watch) => {
        not_durable!($method, "monitors and links are not stored. Let an ordinary actor watch, and call the durable one")
    };
    ($method:literal, idle) => {
        not_durable!($method, "a receive timeout is not stored. Set `ctx.timer(name).after(…)` again in each handler")
    };
    ($method:literal, fail) => {
        not_durable!($method, "a failure ends a transaction, not the actor. Return an `Err` that `#[reply]` does not declare, which rolls the message back")
    };
    ($method:literal, end) => {
        not_durable!($method, "the next message would start it again. Use `ctx.stop()` to free its memory, or `ctx.delete()` to delete its state")
    };
    ($method:literal, $reason:literal) => {
        const {
            assert!(
                !P::ZCTOR_DURABLE,
                concat!("a durable actor cannot call `ctx.", $method, "`: ", $reason)
            )
        }
    };
}
pub(crate) use not_durable;

/// Fails the build if a function of `Spawn` is called for a durable protocol `Self`.
macro_rules! needs_no_store {
    ($function:literal) => {
        const {
            assert!(
                !Self::ZCTOR_DURABLE,
                concat!(
                    "a durable actor cannot be started with `", $function, "`: it needs a store. ",
                    "Call `durable(&store, factory)` on its enum, or `worker(&store, state)` on a worker, in tests with `Store::memory(&system)`"
                )
            )
        }
    };
}
pub(crate) use needs_no_store;
