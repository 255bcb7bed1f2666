//! Locks without poisoning.

use std::sync::{Mutex, MutexGuard};

use crossbeam_utils::Backoff;
pub use spin::mutex::{SpinMutex, SpinMutexGuard};

/// Locks a mutex, also if a thread has panicked while it held the lock: the data behind the locks of
/// this crate is consistent between any two statements.
pub fn lock<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.lock() {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}

/// Takes a lock that each message passes, and that is short and seldom contended.
/// It costs a quarter of a [`Mutex`]. A thread that has to wait spins briefly, and then yields.
#[inline]
pub fn spin_lock<T>(mutex: &SpinMutex<T>) -> SpinMutexGuard<'_, T> {
    loop {
        match mutex.try_lock() {
            Some(guard) => return guard,
            None => back_off_while(&|| mutex.is_locked()),
        }
    }
}

#[cold]
fn back_off_while(is_locked: &dyn Fn() -> bool) {
    let backoff = Backoff::new();
    while is_locked() {
        backoff.snooze();
    }
}
