//! Threads: workers, blocking handlers, dedicated threads, and other executors beside them, tokio among them.

#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/mod.rs"]
mod support;

mod backlog;
mod blocked_threads;
mod dedicated_threads;
mod fairness;
mod foreign_executors;
mod large_messages;
#[cfg(feature = "tokio")]
mod on_tokio;
#[cfg(all(unix, feature = "signals"))]
mod signals;
mod spawn_blocking;
mod stack_size;
#[cfg(feature = "tokio")]
mod tokio_context;
#[cfg(feature = "tokio")]
mod tokio_current_thread;
mod tokio_missing;
mod wait;
