//! A bounded queue of writes to one destination, such as stderr, and the thread that makes them.
//!
//! The reader of stderr can stall, and a subscriber of `tracing` can block. Neither may stop a
//! worker or a timer, so only this thread writes. It exists only while there is something to write.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use crate::Job;
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::platform::Instant;

/// The most writes that wait.
const CAPACITY: usize = 1024;
/// The period for which `catch_up` has its limit.
const PERIOD: Duration = Duration::from_secs(1);

pub struct Outlet {
    thread_name: String,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    writes: VecDeque<Job>,
    /// The time since which the thread has had writes to make. None if it has ended, or is about to.
    busy_since: Option<Instant>,
    /// The start of the write that the thread is in.
    writing_since: Option<Instant>,
    /// The start of the current period, and the time that callers have waited in it.
    waited: Option<(Instant, Duration)>,
    thread: Option<JoinHandle<()>>,
}

impl Outlet {
    pub fn new(thread_name: String) -> Arc<Outlet> {
        Arc::new(Outlet {
            thread_name,
            state: Mutex::default(),
            changed: Condvar::new(),
        })
    }

    /// Queues a write. Returns false if too many wait.
    pub fn push(self: &Arc<Outlet>, write: Job) -> bool {
        let mut state = lock(&self.state);
        if state.writes.len() >= CAPACITY {
            return false;
        }
        state.writes.push_back(write);
        if state.busy_since.is_none() {
            let outlet = Arc::clone(self);
            let builder = thread::Builder::new().name(self.thread_name.clone());
            // Without a thread the write stays queued, for the next attempt or for `flush`.
            if let Ok(thread) = builder.spawn(move || outlet.write_all()) {
                (state.thread, state.busy_since) = (Some(thread), Some(Instant::now()));
            }
        }
        true
    }

    fn write_all(&self) {
        let mut state = lock(&self.state);
        while let Some(write) = state.writes.pop_front() {
            state.writing_since = Some(Instant::now());
            drop(state);
            catch_panic::catch(write);
            state = lock(&self.state);
            state.writing_since = None;
        }
        state.busy_since = None;
        self.changed.notify_all();
    }

    /// Waits for the queued writes. All calls together wait for `limit` in a period, and none waits
    /// once the thread has been busy for that long, so a slow destination costs its callers little.
    pub fn catch_up(&self, limit: Duration) {
        let state = lock(&self.state);
        let (Some(since), now) = (state.busy_since, Instant::now()) else {
            return;
        };
        let current = state.waited.filter(|(began, _)| now < *began + PERIOD);
        let (began, waited) = current.unwrap_or((now, Duration::ZERO));
        let end = (since + limit).min(now + limit.saturating_sub(waited));
        self.wait_until(state, end).waited = Some((began, waited + now.elapsed()));
    }

    /// Waits for the queued writes, and for the end of the thread, for `limit` at most. The time of
    /// a write that is stalled already counts against it.
    pub fn flush(&self, limit: Duration) {
        let state = lock(&self.state);
        let since = state.writing_since.unwrap_or_else(Instant::now);
        let mut state = self.wait_until(state, since + limit);
        if state.busy_since.is_none() {
            let (thread, unwritten) = (state.thread.take(), std::mem::take(&mut state.writes));
            drop(state);
            // Its result says nothing: every panic is caught.
            let _ = thread.map(JoinHandle::join);
            for write in unwritten {
                catch_panic::catch(write);
            }
        }
    }

    fn wait_until<'a>(&self, state: MutexGuard<'a, State>, end: Instant) -> MutexGuard<'a, State> {
        let limit = end.saturating_duration_since(Instant::now());
        let is_busy = |state: &mut State| state.busy_since.is_some();
        let waited = self.changed.wait_timeout_while(state, limit, is_busy);
        waited.unwrap_or_else(PoisonError::into_inner).0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;

    #[test]
    fn stalled_outlet_is_bounded_and_keeps_the_order() {
        let outlet = Outlet::new("test".to_owned());
        let (began, has_begun) = mpsc::channel();
        let (open, gate) = mpsc::channel::<()>();
        outlet.push(Box::new(move || _ = (began.send(()), gate.recv())));
        has_begun.recv().unwrap();
        let (written, all) = mpsc::channel();
        let push = |n: &usize| {
            let (n, written) = (*n, written.clone());
            outlet.push(Box::new(move || written.send(n).unwrap()))
        };
        assert_eq!((0..2 * CAPACITY).filter(push).count(), CAPACITY);
        outlet.catch_up(Duration::from_millis(1));
        outlet.flush(Duration::from_millis(1));
        assert!(all.try_recv().is_err());
        drop(open);
        outlet.flush(Duration::from_secs(100));
        assert!(all.try_iter().eq(0..CAPACITY));
    }
}
