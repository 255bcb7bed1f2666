//! Mailboxes and what limits or reorders messages: overflow, batches, priorities, readiness, circuit breakers, rate limits and retries.

#[path = "../support/doors.rs"]
mod doors;
#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/mod.rs"]
mod support;

mod batches;
mod batches_combined;
mod circuit_breaker;
mod latest;
mod lock_free;
mod overflow;
mod priority;
mod queues;
mod rate_limit;
mod ready;
mod ready_and_capacity;
mod ready_and_pipes;
mod ready_and_self_sends;
mod retries;
