//! The [`Executor`](crate::executor::Executor) of `System::on_tokio`: actors run on the workers of
//! the program's tokio runtime, the *host*.
//!
//! An actor is not a task of tokio. It has the same task as on our own workers, and when that task
//! is ready, a *runner* polls it: a tokio task that is used again and again. This has three reasons:
//!
//! - An actor that wakes another one has it polled next by the same runner. Tokio would move such
//!   a pair between its workers after every third message, which takes several times as long.
//! - A runtime that is dropped drops its runners, but no actor, so no message is lost.
//! - An idle actor needs no more memory than on our own workers.
//!
//! Everything else runs on a [`ThreadExecutor`](crate::executor::threads::ThreadExecutor) of ours:
//! timers, services, dedicated threads, blocking work, and the actors once they have left the host.
//!
//! Begin with `runners.rs`. `host.rs` decides where a task goes, `sharing.rs` whether other workers
//! get any, `seat.rs` has the state of one thread of the host, and `arrivals.rs` the tasks that other
//! threads have woken.

mod arrivals;
mod clock;
mod executor;
mod host;
mod runners;
mod seat;
mod sharing;

pub(crate) use self::executor::start;
pub(crate) use self::seat::{is_in_runner, would_stall_a_host};
