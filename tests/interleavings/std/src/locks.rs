//! The real locks, which are only ever tried, so that the real thread never blocks. None is poisoned.

use std::ops::{Deref, DerefMut};
use std::sync as real;
use std::sync::{LockResult, PoisonError, TryLockError, TryLockResult};

use checker::buffers;
use checker::world::{Event, Wait, step, wait, wake};

/// A real guard. Its fields are dropped in order, so the waiting threads are woken after the lock is free.
pub struct Guard<'a, G, L: ?Sized> {
    real: G,
    release: Release<'a, L>,
}

struct Release<'a, L: ?Sized>(&'a L);

pub type MutexGuard<'a, T> = Guard<'a, real::MutexGuard<'a, T>, Mutex<T>>;
pub type RwLockReadGuard<'a, T> = Guard<'a, real::RwLockReadGuard<'a, T>, RwLock<T>>;
pub type RwLockWriteGuard<'a, T> = Guard<'a, real::RwLockWriteGuard<'a, T>, RwLock<T>>;

impl<L: ?Sized> Drop for Release<'_, L> {
    fn drop(&mut self) {
        wake(Event::change_of(self.0), usize::MAX);
    }
}

impl<'a, G, L: ?Sized> Guard<'a, G, L> {
    /// Releases the lock, and returns it.
    pub(crate) fn unlock(self) -> &'a L {
        self.release.0
    }
}

impl<G: Deref, L: ?Sized> Deref for Guard<'_, G, L> {
    type Target = G::Target;

    fn deref(&self) -> &G::Target {
        &self.real
    }
}

impl<G: DerefMut, L: ?Sized> DerefMut for Guard<'_, G, L> {
    fn deref_mut(&mut self) -> &mut G::Target {
        &mut self.real
    }
}

impl<G: std::fmt::Debug, L: ?Sized> std::fmt::Debug for Guard<'_, G, L> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.real.fmt(f)
    }
}

fn guard<G, L: ?Sized>(lock: &L, tried: TryLockResult<G>) -> Option<Guard<'_, G, L>> {
    let real = match tried {
        Ok(real) => real,
        Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
        Err(TryLockError::WouldBlock) => return None,
    };
    Some(Guard {
        real,
        release: Release(lock),
    })
}

#[track_caller]
fn take<G, L: ?Sized>(lock: &L, attempt: impl Fn() -> TryLockResult<G>) -> Guard<'_, G, L> {
    step();
    buffers::flush();
    loop {
        match guard(lock, attempt()) {
            Some(guard) => return guard,
            None => wait(Wait::for_event(Event::change_of(lock), None)),
        }
    }
}

#[derive(Debug, Default)]
pub struct Mutex<T: ?Sized>(real::Mutex<T>);

impl<T> Mutex<T> {
    pub const fn new(value: T) -> Self {
        Mutex(real::Mutex::new(value))
    }

    pub fn into_inner(self) -> LockResult<T> {
        Ok(self.0.into_inner().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<T: ?Sized> Mutex<T> {
    #[track_caller]
    pub fn lock(&self) -> LockResult<MutexGuard<'_, T>> {
        Ok(take(self, || self.0.try_lock()))
    }

    #[track_caller]
    pub fn try_lock(&self) -> TryLockResult<MutexGuard<'_, T>> {
        step();
        guard(self, self.0.try_lock()).ok_or(TryLockError::WouldBlock)
    }

    pub fn get_mut(&mut self) -> LockResult<&mut T> {
        Ok(self.0.get_mut().unwrap_or_else(PoisonError::into_inner))
    }
}

#[derive(Debug, Default)]
pub struct RwLock<T: ?Sized>(real::RwLock<T>);

impl<T> RwLock<T> {
    pub const fn new(value: T) -> Self {
        RwLock(real::RwLock::new(value))
    }

    #[track_caller]
    pub fn read(&self) -> LockResult<RwLockReadGuard<'_, T>> {
        Ok(take(self, || self.0.try_read()))
    }

    #[track_caller]
    pub fn write(&self) -> LockResult<RwLockWriteGuard<'_, T>> {
        Ok(take(self, || self.0.try_write()))
    }
}
