//! A condition variable on the virtual clock, without spurious wake-ups.

use std::sync::{LockResult, PoisonError};
use std::time::Duration;

use checker::elapsed as now;
use checker::world::{Event, Wait, step, wait, wake, with};

use crate::locks::MutexGuard;

#[derive(Debug, Default)]
pub struct Condvar {
    /// Gives the value an address that no neighbour has.
    _byte: u8,
}

pub struct WaitTimeoutResult(bool);

impl WaitTimeoutResult {
    pub fn timed_out(&self) -> bool {
        self.0
    }
}

type Waited<'a, T> = LockResult<(MutexGuard<'a, T>, WaitTimeoutResult)>;

impl Condvar {
    pub const fn new() -> Condvar {
        Condvar { _byte: 0 }
    }

    #[track_caller]
    fn wait_until<'a, T>(
        &self,
        guard: MutexGuard<'a, T>,
        until: Option<Duration>,
    ) -> MutexGuard<'a, T> {
        step();
        let mutex = guard.unlock();
        wait(Wait::for_event(Event::change_of(self), until));
        mutex.lock().unwrap_or_else(PoisonError::into_inner)
    }

    #[track_caller]
    pub fn wait<'a, T>(&self, guard: MutexGuard<'a, T>) -> LockResult<MutexGuard<'a, T>> {
        Ok(self.wait_until(guard, None))
    }

    #[track_caller]
    pub fn wait_while<'a, T>(
        &self,
        mut guard: MutexGuard<'a, T>,
        mut waits: impl FnMut(&mut T) -> bool,
    ) -> LockResult<MutexGuard<'a, T>> {
        while waits(&mut guard) {
            guard = self.wait_until(guard, None);
        }
        Ok(guard)
    }

    #[track_caller]
    pub fn wait_timeout<'a, T>(&self, guard: MutexGuard<'a, T>, limit: Duration) -> Waited<'a, T> {
        // A clock that moves after the caller has computed `limit` would make timers late, which is no race.
        let until = with(|world| world.time_read.unwrap_or(world.now)).saturating_add(limit);
        Ok((
            self.wait_until(guard, Some(until)),
            WaitTimeoutResult(now() >= until),
        ))
    }

    #[track_caller]
    pub fn wait_timeout_while<'a, T>(
        &self,
        mut guard: MutexGuard<'a, T>,
        limit: Duration,
        mut waits: impl FnMut(&mut T) -> bool,
    ) -> Waited<'a, T> {
        let until = now().saturating_add(limit);
        while waits(&mut guard) {
            if now() >= until {
                return Ok((guard, WaitTimeoutResult(true)));
            }
            guard = self.wait_until(guard, Some(until));
        }
        Ok((guard, WaitTimeoutResult(false)))
    }

    #[track_caller]
    pub fn notify_one(&self) {
        step();
        wake(Event::change_of(self), 1);
    }

    #[track_caller]
    pub fn notify_all(&self) {
        step();
        wake(Event::change_of(self), usize::MAX);
    }
}
