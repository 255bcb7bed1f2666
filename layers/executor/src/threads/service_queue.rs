//! The ready tasks of services: heartbeats, elections, leases and the shutdown.
//!
//! They have a queue apart from those of the actors, because a node whose heartbeat waits behind a
//! backlog of messages is declared dead. Workers take from it first, and if they are
//! all in long handlers, a standby thread does (`standby.rs`).

use std::collections::VecDeque;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};

use crate::task::Runnable;
use crate::util::lock::{SpinMutex, spin_lock};

#[derive(Default)]
pub(crate) struct ServiceQueue {
    tasks: SpinMutex<VecDeque<Runnable>>,
    /// The length of `tasks`, which workers read before each task without the lock.
    len: AtomicUsize,
    taken: AtomicUsize,
}

impl ServiceQueue {
    /// Queues a task. Returns true if no other task waits.
    pub(crate) fn push(&self, task: Runnable) -> bool {
        let mut tasks = spin_lock(&self.tasks);
        tasks.push_back(task);
        self.len.store(tasks.len(), SeqCst);
        tasks.len() == 1
    }

    pub(crate) fn pop(&self) -> Option<Runnable> {
        if self.len.load(SeqCst) == 0 {
            return None;
        }
        let mut tasks = spin_lock(&self.tasks);
        let task = tasks.pop_front()?;
        self.len.store(tasks.len(), Relaxed);
        self.taken.store(self.taken().wrapping_add(1), Relaxed);
        Some(task)
    }

    #[inline]
    pub(crate) fn has_tasks(&self) -> bool {
        self.len.load(Relaxed) != 0
    }

    /// Returns the number of tasks that were taken so far, which wraps.
    pub(crate) fn taken(&self) -> usize {
        self.taken.load(Relaxed)
    }
}
