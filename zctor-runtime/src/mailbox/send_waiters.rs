//! Backpressure: senders that wait until a bounded mailbox has capacity.

use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Poll, Waker};

use crate::mailbox::refused::Refused;
use crate::mailbox::state::MOST;
use crate::util::catch_panic::wake;
use crate::util::lock::lock;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// The senders that wait, and the capacity of the mailbox.
#[derive(Debug)]
pub(crate) struct SendWaiters {
    waiters: Mutex<WaitQueue>,
    /// `waiters.len()`, readable without the lock. A sender is counted here before its last
    /// attempt, and the actor frees a place before it reads this. So either the attempt succeeds,
    /// or the actor wakes the sender.
    count: AtomicU32,
    /// The number of messages that the mailbox takes.
    pub(crate) capacity: usize,
}

impl SendWaiters {
    /// Returns None if the capacity is zero, which means no limit.
    pub(crate) fn new(capacity: usize) -> Option<SendWaiters> {
        (capacity > 0).then(|| SendWaiters {
            waiters: Mutex::default(),
            count: AtomicU32::new(0),
            capacity: capacity.min(MOST),
        })
    }

    pub(crate) fn count(&self) -> u32 {
        self.count.load(SeqCst)
    }

    /// Registers the waker of a sender under `ticket`. After this the sender has to try once more
    /// before it waits.
    pub(crate) fn wait(&self, ticket: &mut Option<Ticket>, waker: &Waker) {
        let waker = waker.clone();
        let mut waiters = lock(&self.waiters);
        let replaced = waiters.register(ticket, waker);
        self.count.store(waiters.len() as u32, SeqCst);
        drop(waiters);
        drop(replaced);
    }

    /// Calls `attempt`, which queues the message. If the mailbox is full, this registers the waker
    /// under `ticket`, which the caller must pass to [`leave`](SendWaiters::leave).
    pub(crate) fn poll(
        &self,
        ticket: &mut Option<Ticket>,
        waker: &Waker,
        attempt: &mut dyn FnMut() -> Result<(), Refused>,
    ) -> Poll<Result<(), Refused>> {
        match attempt() {
            Err(Refused::Full) => self.wait(ticket, waker),
            outcome => return Poll::Ready(outcome),
        }
        // There may have been room before the waker was registered.
        match attempt() {
            Err(Refused::Full) => Poll::Pending,
            outcome => Poll::Ready(outcome),
        }
    }

    /// Removes a sender. If it was woken for a free place and did not use it (`got_in` is false),
    /// the next sender is woken.
    pub(crate) fn leave(&self, ticket: Ticket, got_in: bool) {
        let mut waiters = lock(&self.waiters);
        let waker = waiters.leave(ticket);
        self.count.store(waiters.len() as u32, SeqCst);
        drop(waiters);
        if waker.is_none() && !got_in {
            self.offer();
        }
    }

    /// Wakes the first sender, since a place is free.
    #[inline]
    pub(crate) fn offer(&self) {
        if self.count.load(SeqCst) > 0 {
            self.wake_first();
        }
    }

    #[cold]
    fn wake_first(&self) {
        let mut waiters = lock(&self.waiters);
        let first = waiters.pop();
        self.count.store(waiters.len() as u32, SeqCst);
        drop(waiters);
        if let Some(waker) = first {
            wake(waker);
        }
    }

    /// Wakes all senders, since the mailbox is closed.
    pub(crate) fn close(&self) {
        let mut waiters = lock(&self.waiters);
        let all = waiters.take_all();
        self.count.store(0, SeqCst);
        drop(waiters);
        all.wake();
    }
}
