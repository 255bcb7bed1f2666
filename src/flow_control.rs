//! Circuit breakers, rate limits, retries and batches.
//!
//! A [`CircuitBreaker`] refuses calls to a service that keeps failing, and a [`RateLimiter`] limits
//! the calls in a period. [`Retry`] repeats an ask that is safe to repeat. A [`Batch`] gives a
//! handler many messages in one call. Begin with the guide to [flow
//! control](crate::guide::flow_control), because you can declare most of these with an attribute on
//! a message.

#[cfg(feature = "flow-control")]
pub use zctor_flow::{
    Acquire, BreakerMetrics, CircuitBreaker, GuardedCall, GuardedError, HandleGuards, RateLimiter,
    Retry, Retrying, SystemGuards,
};
pub use zctor_runtime::{
    Batch, BatchPlan, BreakerSettings, CircuitChange, CircuitOpen, CircuitState, FlushError,
    InvalidBatch, InvalidBreaker, InvalidRate, Limited, Rate,
};
