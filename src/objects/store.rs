//! The objects of a pool while they are idle, and the closures that make and reset them.
//!
//! It is a stack, since the object that came back last is still in the processor's caches. A queue
//! would use all idle objects in turn, which is slower once they do not all fit there.
//! It has a lock, so that all counts are of one moment, and no memory is reserved for objects that
//! never come. A lock-free queue would also need counters, and with them is no faster.

use std::sync::Mutex;

use zctor_executor::util::catch_panic::{catch, dispose, drop_each};
use zctor_executor::util::lock::lock;

use crate::objects::stats::PoolStats;

pub(crate) type Make<T> = Box<dyn Fn() -> T + Send + Sync>;
pub(crate) type Reset<T> = Box<dyn Fn(&mut T) + Send + Sync>;
pub(crate) type Keep<T> = Box<dyn Fn(&T) -> bool + Send + Sync>;

pub(crate) struct PoolStore<T> {
    pub(crate) capacity: usize,
    pub(crate) make: Make<T>,
    pub(crate) reset: Option<Reset<T>>,
    pub(crate) keep: Option<Keep<T>>,
    /// No code of the user runs under this lock: objects only move in and out.
    pub(crate) state: Mutex<PoolState<T>>,
}

pub(crate) struct PoolState<T> {
    idle: Vec<T>,
    closed: bool,
    /// Without the number of idle objects, which [`PoolStore::stats`] adds.
    counts: PoolStats,
}

impl<T> Default for PoolState<T> {
    fn default() -> Self {
        PoolState {
            idle: Vec::new(),
            closed: false,
            counts: PoolStats::default(),
        }
    }
}

impl<T> PoolStore<T> {
    /// Takes the object that came back last, or makes one. If `make` panics, nothing changes.
    #[inline]
    pub(crate) fn take(&self) -> T {
        let mut state = lock(&self.state);
        if let Some(object) = state.idle.pop() {
            state.counts.taken += 1;
            return object;
        }
        drop(state);
        let object = (self.make)();
        let counts = &mut lock(&self.state).counts;
        counts.made += 1;
        counts.taken += 1;
        object
    }

    /// Resets an object and keeps it, or drops it. This runs in a drop, which may be that of a
    /// panic, so it must not panic itself.
    #[inline]
    pub(crate) fn put_back(&self, mut object: T) {
        let is_fit = self.reset_and_check(&mut object);
        let mut state = lock(&self.state);
        if is_fit && !state.closed && state.idle.len() < self.capacity {
            state.counts.returned += 1;
            state.idle.push(object);
        } else {
            state.counts.dropped += 1;
            drop(state);
            dispose(object);
        }
    }

    /// Returns false if the next holder must not have the object.
    fn reset_and_check(&self, object: &mut T) -> bool {
        if self.reset.is_none() && self.keep.is_none() {
            return true;
        }
        let keeps = catch(|| {
            if let Some(reset) = &self.reset {
                reset(object);
            }
            self.keep.as_ref().is_none_or(|keep| keep(object))
        });
        keeps == Some(true)
    }

    pub(crate) fn count_detached(&self) {
        lock(&self.state).counts.detached += 1;
    }

    /// Drops the idle objects, and from now on every object that comes back.
    pub(crate) fn close(&self) {
        let mut state = lock(&self.state);
        state.closed = true;
        let idle = std::mem::take(&mut state.idle);
        drop(state);
        drop_each(idle);
    }

    pub(crate) fn stats(&self) -> PoolStats {
        let state = lock(&self.state);
        PoolStats {
            idle: state.idle.len() as u64,
            ..state.counts
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A pool of numbers, of which the next one made is 100.
    fn store(capacity: usize) -> PoolStore<u32> {
        PoolStore {
            capacity,
            make: Box::new(|| 100),
            reset: None,
            keep: None,
            state: Mutex::default(),
        }
    }

    #[test]
    fn last_object_back_is_taken_first() {
        let store = store(3);
        (1..=3).for_each(|object| store.put_back(object));
        assert_eq!(store.take(), 3);
        store.put_back(4);
        assert_eq!([store.take(), store.take()], [4, 2]);
    }

    #[test]
    fn full_or_closed_store_drops_objects() {
        let store = store(1);
        store.put_back(1);
        store.put_back(2);
        assert_eq!((store.stats().idle, store.stats().dropped), (1, 1));
        store.close();
        store.put_back(3);
        assert_eq!((store.stats().idle, store.stats().dropped), (0, 2));
        assert_eq!(store.take(), 100);
    }

    #[test]
    fn greatest_capacity_reserves_no_memory() {
        let store = store(usize::MAX);
        store.put_back(1);
        assert_eq!(store.take(), 1);
    }
}
