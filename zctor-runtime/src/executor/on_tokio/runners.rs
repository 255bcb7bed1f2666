//! Runners, as other threads see them. A runner is a tokio task that polls the tasks of a system.
//!
//! A runner either has a task in its hand, or polls one, or is idle in the list of one thread. Only
//! that thread gives it the next task. Any thread may take the task out of its hand, and then has
//! to retire it, because no list has it.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Waker;

use crossbeam_utils::atomic::AtomicCell;

use crate::executor::task::Runnable;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

pub(super) struct Runner {
    pub(super) number: u64,
    pub(super) hand: AtomicCell<Option<Runnable>>,
    /// Set in the first poll.
    waker: OnceLock<Waker>,
    is_retired: AtomicBool,
}

impl Runner {
    /// Stores the waker, in the first poll.
    pub(super) fn begin(&self, waker: &Waker) {
        if self.waker.get().is_none() {
            self.waker.get_or_init(|| waker.clone());
            // Either `retire` finds the waker, or this poll finds the runner retired.
            fence(SeqCst);
        }
    }

    #[inline]
    pub(super) fn wake(&self) {
        if let Some(waker) = self.waker.get() {
            waker.wake_by_ref();
        }
    }

    /// Ends the tokio task, without a task of ours.
    pub(super) fn retire(&self) {
        self.is_retired.store(true, SeqCst);
        fence(SeqCst);
        self.wake();
    }

    pub(super) fn is_retired(&self) -> bool {
        self.is_retired.load(SeqCst)
    }
}

/// All runners of a system.
#[derive(Default)]
pub(super) struct Runners(Mutex<(OrderedMap<u64, Arc<Runner>>, u64)>);

impl Runners {
    /// Adds a runner with a task in its hand.
    pub(super) fn add(&self, task: Runnable) -> Arc<Runner> {
        let (all, made) = &mut *lock(&self.0);
        *made += 1;
        let runner = Arc::new(Runner {
            number: *made,
            hand: AtomicCell::new(Some(task)),
            waker: OnceLock::new(),
            is_retired: AtomicBool::new(false),
        });
        all.insert(*made, Arc::clone(&runner));
        runner
    }

    pub(super) fn remove(&self, runner: &Runner) {
        lock(&self.0).0.remove(&runner.number);
    }

    /// Takes the task of a runner that tokio has not polled yet.
    pub(super) fn rob(&self, number: u64) -> Option<Runnable> {
        let runner = lock(&self.0).0.get(&number).cloned()?;
        let task = runner.hand.take()?;
        runner.retire();
        Some(task)
    }

    pub(super) fn take_all(&self) -> Vec<(u64, Arc<Runner>)> {
        lock(&self.0).0.take_all()
    }
}
