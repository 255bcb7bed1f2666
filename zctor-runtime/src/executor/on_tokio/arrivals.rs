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
pub(super) struct Arrivals(Mutex<Option<List>>);

#[derive(Default)]
struct List {
    tasks: VecDeque<Runnable>,
    /// A second runner was sent for the list, and no runner has taken tasks since.
    has_second_runner: bool,
}

impl Arrivals {
    /// Adds a task, or returns it if it is the first. The caller must then give it a new runner, which
    /// calls [`take`](Arrivals::take) until none is left, even if it is dropped.
    pub(super) fn add(&self, task: Runnable) -> Option<Runnable> {
        let mut arrivals = lock(&self.0);
        let Some(list) = &mut *arrivals else {
            *arrivals = Some(List::default());
            return Some(task);
        };
        list.tasks.push_back(task);
        None
    }

    /// Takes up to `most` tasks, the oldest first. Also returns whether any are left.
    pub(super) fn take(&self, most: usize) -> (VecDeque<Runnable>, bool) {
        let mut arrivals = lock(&self.0);
        match &mut *arrivals {
            Some(list) if list.tasks.len() > most => {
                list.has_second_runner = false;
                (list.tasks.drain(..most).collect(), true)
            }
            _ => (arrivals.take().unwrap_or_default().tasks, false),
        }
    }

    /// Returns the oldest task for a second runner, because the first may wait for a blocked worker. No third
    /// is sent, since each lengthens the global queue. So the list waits if both are behind blocked workers.
    pub(super) fn take_for_second_runner(&self) -> Option<Runnable> {
        let mut arrivals = lock(&self.0);
        let list = arrivals.as_mut().filter(|it| !it.has_second_runner)?;
        let oldest = list.tasks.pop_front()?;
        list.has_second_runner = true;
        Some(oldest)
    }
}
