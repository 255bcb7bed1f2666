//! The executor runs the tasks of a system, and is its only source of time, timers, threads and
//! random numbers.
//!
//! Four types implement the trait [`Executor`]: `threads::executor` with worker threads and the
//! monotonic clock, `on_tokio::executor` with the tasks and the clock of a tokio runtime,
//! `browser::executor` with the event loop of JavaScript, and zctor's simulation with a single
//! thread, virtual time and a schedule drawn from a seed.
//!
//! A simulation reproduces a run only if everything that could differ between two runs goes through
//! this trait. So outside of these four and of `block_on` no code reads a clock, draws a random
//! number, or starts, parks or blocks a thread, and no code iterates a `HashMap` where the order
//! could be observed. (One exception: while a sender is between counting its message and pushing
//! it, an actor that ends or a sender that evicts yields its thread.)
//!
//! Actors have no priorities; their messages have one, `#[priority(high)]`. The tasks that keep a
//! system alive go before all actors: see [`Executor::for_services`].
//!
//! Begin with the trait, then read `on_tokio/mod.rs` or `threads/mod.rs`.
//!
//! Programs depend on `zctor`. The names here are for its other crates, and may change in any release.

#![forbid(unsafe_code)]
#![warn(unreachable_pub)]

pub mod background;
pub mod block_on;
#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub mod browser;
pub mod budget;
pub mod coarse_clock;
pub mod deadline;
pub mod hosted;
pub mod load;
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub mod on_tokio;
pub mod task;
#[cfg(feature = "test")]
pub mod test_waits;
pub mod threads;
pub mod ticker;
pub mod timer_queue;
pub mod tokio_context;
pub mod util;

use std::io;
use std::sync::{Arc, LazyLock, Weak};
use std::task::Waker;
use std::time::{Duration, SystemTime};

use crate::coarse_clock::CoarseClock;
use crate::hosted::Host;
use crate::load::WorkerMetrics;
use crate::task::Owner;
use crate::task::{Runnable, TaskTag};
use crate::ticker::Ticker;
use crate::timer_queue::{TimerAction, TimerId};
use crate::tokio_context::TokioContext;
use crate::util::platform::Instant;

/// Runs the tasks of one system.
pub trait Executor: Send + Sync {
    /// Returns the current time.
    fn now(&self) -> Instant;

    /// Returns the time of day.
    fn time(&self) -> SystemTime;

    /// Returns a random number.
    fn random(&self) -> u64;

    /// Returns the program's runtime, if that polls this task. Such a task is never [scheduled](Executor::schedule).
    fn host(&self, _task: TaskTag) -> Option<&dyn Host> {
        None
    }

    /// Queues a task that is ready to run. A task that was woken while it ran has `yielded`, and
    /// goes behind all others.
    fn schedule(&self, task: Runnable, yielded: bool);

    /// Starts a timer that fires once at `at`, unless it is cancelled before.
    fn set_timer(&self, at: Instant, action: TimerAction) -> TimerId;

    /// Cancels a timer. A timer that is about to fire may still do so.
    fn cancel_timer(&self, id: TimerId);

    /// Runs a job that may block, on a thread that runs no actors.
    fn run_blocking(&self, job: Job);

    /// Starts a dedicated thread for the tasks of an actor. An executor with a single thread runs
    /// them like all others.
    fn start_dedicated(&self, _actor: Owner, _name: &str) -> io::Result<()> {
        Ok(())
    }

    /// Ends the dedicated thread of an actor that has ended.
    fn end_dedicated(&self, _actor: Owner) {}

    /// Ends all threads, and drops the tasks that are still queued. With `join` it returns when
    /// the threads have ended, unless one of them is the caller.
    fn terminate(&self, join: bool);

    /// Returns true from the moment that [`terminate`](Executor::terminate) is called.
    fn is_terminated(&self) -> bool;

    /// Waits during a shutdown until `done` returns true, since no actor blocks a thread any more,
    /// or until the grace period is over.
    fn await_release(&self, _done: &mut dyn FnMut() -> bool) {}

    /// Registers the system to be asked about killed actors, and told of blocked threads. An
    /// executor with a single thread has no other thread that could notice.
    fn set_stall_handler(&self, _stall_handler: Weak<dyn StallHandler>) {}

    /// Wakes the driver thread after a kill, so that it checks whether the actor blocks its
    /// thread.
    fn check_killed(&self) {}

    /// Returns the executor for *services*: heartbeats, elections, leases and the shutdown. Their
    /// tasks never wait behind a backlog of messages. None in a simulation, where no task takes time.
    fn for_services(&self) -> Option<Arc<dyn Executor>> {
        None
    }

    /// Returns the ticker that ends long turns.
    fn ticker(&self) -> Arc<Ticker> {
        Arc::new(Ticker::new(None))
    }

    /// Returns the coarse clock, if this executor advances one.
    fn coarse_clock(&self) -> Option<Arc<CoarseClock>> {
        None
    }

    /// Returns the load of the workers that it has started with.
    fn workers(&self) -> Vec<WorkerMetrics> {
        Vec::new()
    }

    /// Returns the number of workers that are blocked and replaced.
    fn blocked_workers(&self) -> usize {
        0
    }

    /// Returns the names of its threads that have not ended.
    #[cfg(feature = "test")]
    fn live_threads(&self) -> Vec<String> {
        Vec::new()
    }

    /// Gives another thread a moment before the current task yields, unless other tasks are ready to
    /// fill that time.
    fn back_off(&self) {}

    /// Wakes the current task, which is about to yield after a whole turn of work. The host's sockets and
    /// timers then go before it, and not only the tasks that are ready.
    fn end_turn(&self, task: &Waker) {
        task.wake_by_ref();
    }

    /// Returns true if the caller runs in the task of an actor of this system.
    fn in_actor_task(&self) -> bool {
        true
    }

    /// Returns true if the caller runs a task or a job of this executor. It waits for no lock,
    /// since a panic hook calls it.
    fn runs_this_thread(&self) -> bool;

    /// Returns an executor with the same threads and the monotonic clock, if this one has the
    /// manual clock of a test.
    fn real_time(&self) -> Option<Arc<dyn Executor>> {
        None
    }

    /// Returns true if no test can pause or advance the clock, so that a needless timer has no effect on it.
    /// False in a browser too, because such a timer would keep Node.js from exiting.
    fn has_real_clock(&self) -> bool {
        false
    }

    /// Returns true if the clock is tokio's and paused: it jumps to the next timer whenever the
    /// runtime is idle, although our own threads may be at work.
    fn clock_jumps(&self) -> bool {
        false
    }

    /// Keeps a clock that [jumps](Executor::clock_jumps) from doing so, until the result is dropped.
    fn pin_clock(&self) -> Option<Box<dyn Send>> {
        None
    }

    /// Returns true if handlers may not make progress while the calling thread blocks.
    fn needs_this_thread(&self) -> bool {
        self.context().needs_this_thread()
    }

    /// Runs the actors on our own threads from now on, if they run on those of tokio.
    fn leave_runtime(&self) {}

    /// Returns true if the actors ran on a tokio runtime that was dropped before their system.
    fn has_lost_runtime(&self) -> bool {
        false
    }

    /// Returns the context in which handlers and other user code run.
    fn context(&self) -> &TokioContext {
        static NONE: LazyLock<TokioContext> = LazyLock::new(TokioContext::default);
        &NONE
    }
}

/// Returns the time of day on a virtual clock, which starts on 1 January 2000, 00:00 UTC.
#[cfg(feature = "test")]
pub fn virtual_time(elapsed: Duration) -> SystemTime {
    let start = SystemTime::UNIX_EPOCH + Duration::from_secs(946_684_800);
    start.checked_add(elapsed).unwrap_or(start)
}

/// Writes a line to stderr, or to the console of a browser.
pub fn write_report(line: &str) {
    #[cfg(all(target_family = "wasm", target_os = "unknown"))]
    browser::host::report(line.trim_end());
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    drop(io::Write::write_all(&mut io::stderr(), line.as_bytes()));
}

/// Blocking work.
pub type Job = Box<dyn FnOnce() + Send>;

/// The system, as its executor asks and tells it about actors that cannot make progress.
pub trait StallHandler: Send + Sync {
    fn is_killed(&self, actor: Owner) -> bool;

    /// Counts a killed actor as ended, although it still blocks its thread.
    fn abandon(&self, actor: Owner);

    /// Returns the name of a task's actor and what the task is doing, for an error message.
    fn describe(&self, task: TaskTag) -> Option<String>;

    /// Reports that a task has blocked its worker thread for `so_long`.
    fn thread_blocked(&self, task: TaskTag, so_long: Duration, replacement: &Replacement);

    /// Shuts down, because the tokio runtime on which the actors ran is being dropped.
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    fn runtime_dropped(self: Arc<Self>);
}

/// The outcome of replacing a blocked worker thread.
#[derive(Debug)]
pub enum Replacement {
    /// Another thread has taken its place.
    Replaced,
    /// This many are replaced already, which is the limit.
    NoMore(usize),
    /// The operating system gives no thread.
    Refused(io::Error),
    /// The thread is a worker of tokio.
    NotOurs,
}

/// Returns the executor whose clock limits a wait of a test: the test could not advance a manual
/// clock while it waits.
pub fn in_real_time(executor: &Arc<dyn Executor>) -> Arc<dyn Executor> {
    executor.real_time().unwrap_or_else(|| Arc::clone(executor))
}
