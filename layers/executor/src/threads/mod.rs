//! The [`Executor`](crate::Executor) with real threads: workers that steal tasks from one
//! another, a driver thread, dedicated threads of actors, and a pool for blocking work.
//!
//! Begin with `run_queue` and `worker`: what happens from the wake of a task until it is polled.

mod blocking_pool;
mod cpu_time;
mod dedicated;
mod driver;
mod executor;
mod outlet;
mod pace;
mod run_queue;
mod search;
mod search_budget;
mod service_queue;
mod stall_detector;
mod standby;
mod steal_backoff;
#[cfg_attr(not(feature = "test"), path = "test_clock_off.rs")]
mod test_clock;
mod thread_checks;
mod thread_set;
mod worker;
mod workers;

pub use self::executor::{WorkerThreads, start};
pub use self::outlet::Outlet;
pub use self::stall_detector::StallLimits;
pub use self::test_clock::ManualClock;
#[cfg(feature = "test")]
pub use self::test_clock::{FURTHEST, SETTLE_LIMIT};
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub(crate) use self::{
    executor::ThreadExecutor, stall_detector::Progress, thread_checks::BorrowedThreads,
};

/// Returns the time of each executor that runs in real time, for a caller that has no reference to its executor.
#[inline]
pub(super) fn real_now() -> crate::util::platform::Instant {
    crate::util::platform::Instant::now()
}
