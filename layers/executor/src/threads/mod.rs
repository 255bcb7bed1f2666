//! The [`Executor`](crate::Executor) with real threads: workers, a driver thread, dedicated threads of actors, and a pool
//! for blocking work.
//!
//! Begin with `scheduler.rs`. A program links only the scheduler of the systems that it builds.

mod blocking_pool;
mod cpu_time;
mod dedicated;
mod driver;
mod executor;
mod outlet;
mod pace;
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
mod plain_queue;
mod scheduler;
mod search_budget;
mod service_queue;
mod stall_detector;
mod standby;
mod stealing;
#[cfg_attr(not(feature = "test"), path = "test_clock_off.rs")]
mod test_clock;
mod thread_checks;
mod thread_set;

pub use self::executor::{Settings, start};
pub use self::outlet::Outlet;
pub use self::stall_detector::StallLimits;
pub use self::test_clock::ManualClock;
#[cfg(feature = "test")]
pub use self::test_clock::{FURTHEST, SETTLE_LIMIT};
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub(crate) use self::{
    executor::BesideHost, stall_detector::Progress, thread_checks::BorrowedThreads,
};

/// Returns the time of each executor that runs in real time, for a caller that has no reference to its executor.
#[inline]
pub(super) fn real_now() -> crate::util::platform::Instant {
    crate::util::platform::Instant::now()
}
