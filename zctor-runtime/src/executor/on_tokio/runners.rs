//! Runners, as other threads see them. A runner is a tokio task that polls the tasks of a system.
//!
//! A runner either has a task in its hand, or polls one, or is idle in the list of one thread. Only
//! that thread gives it the next task. Any thread may take the task out of its hand, and then has
//! to retire it, because no list has it.

use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Waker;

use crossbeam_utils::atomic::AtomicCell;

use crate::executor::task::Runnable;
use crate::util::lock::{SpinMutex, lock, spin_lock};
use crate::util::ordered_map::OrderedMap;

/// The tasks that wait for one runner, because sharing them does not pay: see `sharing.rs`.
#[derive(Default)]
pub(super) struct Backlog(SpinMutex<VecDeque<Runnable>>);

impl Backlog {
    pub(super) fn push(&self, task: Runnable) {
        spin_lock(&self.0).push_back(task);
    }

    pub(super) fn pop(&self) -> Option<Runnable> {
        spin_lock(&self.0).pop_front()
    }

    pub(super) fn take(&self) -> VecDeque<Runnable> {
        std::mem::take(&mut spin_lock(&self.0))
    }

    /// Moves all tasks to another backlog, behind the tasks that it has.
    pub(super) fn move_to(&self, other: &Backlog) {
        let mut tasks = self.take();
        match &mut *spin_lock(&other.0) {
            other if other.is_empty() => *other = tasks,
            other => other.append(&mut tasks),
        }
    }
}

#[derive(Default)]
pub(super) struct Runner {
    pub(super) number: u64,
    pub(super) hand: AtomicCell<Option<Runnable>>,
    /// Filled before the hand when the runner yields. The thread that empties the hand takes it too.
    pub(super) backlog: Backlog,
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

    /// Takes the task in the hand, and the backlog. None if another thread was first.
    pub(super) fn take_tasks(&self) -> Option<impl Iterator<Item = Runnable> + use<>> {
        Some(std::iter::once(self.hand.take()?).chain(self.backlog.take()))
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

/// The idle runners of one thread, as a stack. A woken runner stays above the top: it usually comes
/// back next, and then needs no new reference.
#[derive(Default)]
pub(super) struct IdleRunners {
    stack: Vec<Arc<Runner>>,
    idle: usize,
}

impl IdleRunners {
    /// Further runners end, and are spawned again for the next burst.
    const CAPACITY: usize = 64;

    #[inline]
    pub(super) fn pop(&mut self) -> Option<&Runner> {
        self.idle = self.idle.checked_sub(1)?;
        Some(&self.stack[self.idle])
    }

    /// Adds a runner. Returns false if there are enough.
    #[inline]
    pub(super) fn push(&mut self, runner: &Arc<Runner>) -> bool {
        match self.stack.get_mut(self.idle) {
            Some(woken) if Arc::ptr_eq(woken, runner) => {}
            Some(woken) => *woken = Arc::clone(runner),
            None if self.idle < Self::CAPACITY => self.stack.push(Arc::clone(runner)),
            None => return false,
        }
        self.idle += 1;
        true
    }
}

impl Drop for IdleRunners {
    fn drop(&mut self) {
        self.stack[..self.idle].iter().for_each(|it| it.retire());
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
            ..Runner::default()
        });
        all.insert(*made, Arc::clone(&runner));
        runner
    }

    pub(super) fn remove(&self, runner: &Runner) {
        lock(&self.0).0.remove(&runner.number);
    }

    /// Takes the tasks of a runner that tokio has not polled yet.
    pub(super) fn rob(&self, number: u64) -> Option<impl Iterator<Item = Runnable> + use<>> {
        let runner = lock(&self.0).0.get(&number).cloned()?;
        runner.take_tasks().inspect(|_| runner.retire())
    }

    pub(super) fn take_all(&self) -> Vec<(u64, Arc<Runner>)> {
        lock(&self.0).0.take_all()
    }
}
