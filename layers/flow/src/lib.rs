//! Circuit breakers, rate limits and retries of zctor, which re-exports them.
//!
//! The runtime knows this layer only as the `Gate` of a message and the `Guards` of an actor, which `guards/`
//! implements. The decisions are pure (`breaker/machine.rs`, `limiter/token_bucket.rs`, `limiter/line.rs`,
//! `retry/policy.rs`): callers pass the time and random numbers. `breaker` and `limiter` add a lock and the clock.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_debug_implementations, unreachable_pub)]
// Rustdoc does not see `internals`, so it demands documentation only of what users see.
#![cfg_attr(doc, warn(missing_docs))]

mod breaker;
mod configure;
mod guards;
mod limiter;
mod retry;

pub use crate::breaker::state::{BreakerMetrics, GuardedError};
pub use crate::breaker::{CircuitBreaker, GuardedCall};
pub use crate::configure::{HandleGuards, SystemGuards};
pub use crate::limiter::{Acquire, RateLimiter};
pub use crate::retry::ask::{IdempotentAsk, Retrying};
pub use crate::retry::policy::Retry;

/// The names that generated code uses, as a part of `zctor::__private`.
#[doc(hidden)]
pub mod private {
    pub use crate::guards::gate::Guard;
    pub use crate::guards::{guard, guard_strictly};
    pub use crate::retry::ask::{IdempotentAsk, idempotent};
}

/// The names that the layers above this one need.
#[cfg(not(doc))]
#[doc(hidden)]
pub mod internals {
    pub use crate::breaker::OpenWatch;
    pub use crate::guards::of_actor::breaker;
}
