//! The scheduler of `System::new`: workers that steal tasks from one another.
//!
//! Begin with `run_queue.rs` and `worker.rs`: what happens from the wake of a task until it is polled.

mod run_queue;
mod search;
mod steal_backoff;
mod worker;
mod workers;

pub(super) use self::run_queue::RunQueue;
pub(super) use self::worker::start_worker;
