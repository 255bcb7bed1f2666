//! Circuit breakers, rate limits, backoff and retry policies.
//!
//! Their decisions are pure (`breaker/machine.rs`, `token_bucket`, `line`, `backoff`, `retry`): callers pass
//! the time and random numbers. `breaker` and `rate_limiter` add a lock and the clock of the
//! executor, which with `util` is all that this folder uses. Begin with those two.

pub(crate) mod backoff;
pub(crate) mod breaker;
pub(crate) mod group;
mod line;
pub(crate) mod pass;
pub(crate) mod rate;
pub(crate) mod rate_limiter;
pub(crate) mod retry;
mod token_bucket;
