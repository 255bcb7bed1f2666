//! The workers of a system, as other threads see them.
//!
//! A worker that is blocked stays in the list, so that others can steal its tasks, and a spare
//! worker is started in its place. When the blocked worker is back, there is one too many, and the
//! next spare worker to notice ends. So the initial workers stay, and no more threads run tasks
//! than the system was given.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};

use crossbeam_deque::{Stealer, Worker as Deque};
use crossbeam_utils::CachePadded;
use crossbeam_utils::atomic::AtomicCell;
use crossbeam_utils::sync::{Parker, Unparker};

use crate::load::{Load, WorkerMetrics};
use crate::task::Runnable;
use crate::threads::scheduler::MAX_SPARES;
use crate::threads::stall_detector::Progress;
use crate::threads::stealing::steal_backoff::MessageRate;
use crate::util::lock::lock;
use crate::util::platform::Instant;

pub(crate) type WorkerRef = Arc<CachePadded<Worker>>;

/// A worker, as other threads see it.
pub(crate) struct Worker {
    pub(crate) index: usize,
    /// Steals from the worker's own queue.
    pub(crate) stealer: Stealer<Runnable>,
    /// The task that the worker's current task scheduled last. It runs next, while its data is in
    /// the cache. Other workers do not steal it, but the driver thread takes it from a worker
    /// that makes no progress.
    pub(crate) slot: AtomicCell<Option<Runnable>>,
    pub(crate) progress: Progress,
    pub(crate) rate: MessageRate,
    pub(crate) load: Mutex<Load>,
    pub(crate) unparker: Unparker,
}

/// The parts of a worker that only its own thread uses, with the worker.
pub(crate) type OwnParts = (WorkerRef, Deque<Runnable>, Parker);

fn new_worker(index: usize) -> OwnParts {
    let (deque, parker) = (Deque::new_fifo(), Parker::new());
    let worker = Worker {
        index,
        stealer: deque.stealer(),
        slot: AtomicCell::new(None),
        progress: Progress::default(),
        rate: MessageRate::default(),
        load: Mutex::default(),
        unparker: parker.unparker().clone(),
    };
    (Arc::new(CachePadded::new(worker)), deque, parker)
}

#[derive(Default)]
pub(crate) struct Workers {
    initial: Vec<WorkerRef>,
    spares: Mutex<Vec<WorkerRef>>,
    /// The length of that list, which is locked only if it is not empty.
    spare_count: AtomicUsize,
    /// Spare workers that have to end.
    surplus: AtomicUsize,
    blocked: AtomicUsize,
}

impl Workers {
    pub(crate) fn new(count: usize) -> (Workers, Vec<OwnParts>) {
        let (mut workers, mut parts) = (Workers::default(), Vec::new());
        for index in 0..count {
            let own = new_worker(index);
            workers.initial.push(Arc::clone(&own.0));
            parts.push(own);
        }
        (workers, parts)
    }

    /// Adds a spare worker, with the first free index. None if there are too many.
    pub(crate) fn add_spare(&self) -> Option<OwnParts> {
        let mut spares = lock(&self.spares);
        if spares.len() >= MAX_SPARES {
            return None;
        }
        let mut index = self.initial.len();
        while spares.iter().any(|spare| spare.index == index) {
            index += 1;
        }
        let own = new_worker(index);
        spares.push(Arc::clone(&own.0));
        self.spare_count.store(spares.len(), SeqCst);
        Some(own)
    }

    pub(crate) fn is_spare(&self, worker: &Worker) -> bool {
        worker.index >= self.initial.len()
    }

    pub(crate) fn remove_spare(&self, worker: &Worker) {
        let mut spares = lock(&self.spares);
        spares.retain(|spare| spare.index != worker.index);
        self.spare_count.store(spares.len(), SeqCst);
    }

    /// Calls `look` for one worker after another, from `first` on, until it returns a value.
    pub(crate) fn find_map<T>(
        &self,
        first: usize,
        mut look: impl FnMut(&Worker) -> Option<T>,
    ) -> Option<T> {
        let (before, after) = self.initial.split_at(first.min(self.initial.len()));
        let found = after.iter().chain(before).find_map(|worker| look(worker));
        found.or_else(|| self.spares().into_iter().find_map(|worker| look(&worker)))
    }

    pub(crate) fn for_each(&self, mut act: impl FnMut(&Worker)) {
        self.find_map(0, |worker| {
            act(worker);
            None::<()>
        });
    }

    fn spares(&self) -> Vec<WorkerRef> {
        if self.spare_count.load(SeqCst) == 0 {
            return Vec::new();
        }
        lock(&self.spares).clone()
    }

    pub(crate) fn blocked(&self) -> usize {
        self.blocked.load(SeqCst)
    }

    pub(crate) fn loads(&self) -> Vec<WorkerMetrics> {
        let read = |worker: &WorkerRef| lock(&worker.load).read(worker.index, Instant::now());
        self.initial.iter().map(read).collect()
    }

    pub(crate) fn worker_blocked(&self) {
        self.blocked.fetch_add(1, SeqCst);
    }

    /// Ends one spare worker, as a blocked worker is back.
    pub(crate) fn worker_back(&self) {
        self.blocked.fetch_sub(1, SeqCst);
        self.surplus.fetch_add(1, SeqCst);
        // Any of them may be the one that ends, asleep or not.
        self.spares()
            .iter()
            .for_each(|spare| spare.unparker.unpark());
    }

    /// Returns true to one caller for each worker that is back. That caller ends, or does not
    /// start.
    pub(crate) fn take_surplus(&self) -> bool {
        let less = |surplus: usize| surplus.checked_sub(1);
        self.surplus.load(SeqCst) > 0 && self.surplus.try_update(SeqCst, SeqCst, less).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_spare_ends_for_each_worker_that_is_back() {
        let (workers, _parts) = Workers::new(3);
        workers.worker_blocked();
        workers.worker_blocked();
        assert!(!workers.take_surplus());
        workers.worker_back();
        assert!(workers.take_surplus() && !workers.take_surplus());
        assert_eq!(workers.blocked(), 1);
    }

    #[test]
    fn index_of_an_ended_spare_is_used_again() {
        let (workers, _parts) = Workers::new(2);
        let add = || workers.add_spare().unwrap().0;
        let (first, second) = (add(), add());
        assert_eq!((first.index, second.index), (2, 3));
        workers.remove_spare(&first);
        let mut found = Vec::new();
        workers.for_each(|worker| found.push(worker.index));
        assert_eq!(found, [0, 1, 3]);
        assert_eq!(add().index, 2);
    }
}
