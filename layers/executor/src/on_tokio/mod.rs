//! The [`Executor`](crate::Executor) of `System::on_tokio`: each actor, and each background future, is a
//! task of the program's tokio runtime.
//!
//! Threads of ours (`threads/plain_queue.rs`) have what must not depend on that runtime.
//! The driver thread reports blocked handlers, ends long turns, and fires overdue timers. The others start when
//! they are needed: for services, dedicated actors, blocking work, and the tasks that have left the runtime.
//!
//! Begin with `task.rs`. `timers.rs` fires the timers by the time of `clock.rs`, and `workers.rs` shows the driver
//! thread what each worker polls.

mod clock;
mod executor;
mod task;
mod timers;
mod workers;

pub use self::executor::start;
pub(crate) use self::workers::{polls_hosted_task, would_stall_a_host};
