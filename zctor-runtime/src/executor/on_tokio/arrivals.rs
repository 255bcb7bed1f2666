//! The *arrivals*: tasks that threads outside the runtime have woken, such as the thread of our timers.
//!
//! Such a thread can reach the workers only through tokio's global queue, from which a busy worker takes
//! one task in dozens of polls. So only the first task gets a runner there. The others wait in this list,
//! and that runner takes them all to its worker.

use std::collections::VecDeque;
use std::sync::Mutex;

use crate::executor::task::Runnable;
use crate::util::lock::lock;

/// None while no runner is on its way to take the list.
#[derive(Default)]
pub(super) struct Arrivals(Mutex<Option<VecDeque<Runnable>>>);

impl Arrivals {
    /// Adds a task, or returns it if it is the first. The caller must then give it a new runner, which
    /// calls [`take`](Arrivals::take) until none is left, also if it is dropped.
    pub(super) fn add(&self, task: Runnable) -> Option<Runnable> {
        let mut arrivals = lock(&self.0);
        let Some(behind_first) = &mut *arrivals else {
            *arrivals = Some(VecDeque::new());
            return Some(task);
        };
        behind_first.push_back(task);
        None
    }

    /// Takes up to `most` tasks, the oldest first. Also returns whether any are left.
    pub(super) fn take(&self, most: usize) -> (VecDeque<Runnable>, bool) {
        let mut arrivals = lock(&self.0);
        match &mut *arrivals {
            Some(tasks) if tasks.len() > most => (tasks.drain(..most).collect(), true),
            _ => (arrivals.take().unwrap_or_default(), false),
        }
    }
}
