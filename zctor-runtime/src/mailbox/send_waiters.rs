//! Backpressure: senders that wait until a bounded mailbox has capacity.

use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Poll, Waker};

use crate::mailbox::refused::Refused;
use crate::mailbox::state::{MOST, MailboxState};
use crate::util::catch_panic::wake;
use crate::util::lock::lock;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// The senders that wait, and the capacity of the mailbox.
#[derive(Debug)]
pub struct SendWaiters {
    waiters: Mutex<WaitQueue>,
    /// `waiters.len()`, readable without the lock. A sender is counted here before its last
    /// attempt, and the actor frees a slot before it reads this. So either the attempt succeeds,
    /// or the actor wakes the sender.
    count: AtomicU32,
    /// The slots that are taken by messages which the target of a relay holds.
    pub(super) held_elsewhere: AtomicU32,
    /// The number of messages that the mailbox takes.
    pub capacity: usize,
}

impl SendWaiters {
    /// Returns None if the capacity is zero, which means no limit.
    pub(crate) fn new(capacity: usize) -> Option<SendWaiters> {
        (capacity > 0).then(|| SendWaiters {
            waiters: Mutex::default(),
            count: AtomicU32::new(0),
            held_elsewhere: AtomicU32::new(0),
            capacity: capacity.min(MOST),
        })
    }

    /// Returns the number of messages that the mailbox of a relay takes now.
    #[inline]
    pub fn slots(&self) -> usize {
        let taken = self.held_elsewhere.load(SeqCst);
        self.capacity.saturating_sub(taken as usize)
    }

    pub fn count(&self) -> u32 {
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
    pub fn poll(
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

    /// Removes a sender. If a slot is free, the next sender is woken.
    ///
    /// Even a sender whose message is queued may have used up the wake of another. It stays in the queue until it
    /// leaves, and the actor may free the same slot again before that. Or its message has needed no slot.
    pub fn leave(&self, ticket: Ticket, mailbox: &MailboxState) {
        let mut waiters = lock(&self.waiters);
        let waker = waiters.leave(ticket);
        self.count.store(waiters.len() as u32, SeqCst);
        drop(waiters);
        drop(waker);
        // If the mailbox is full now, the actor offers the next slot that it frees.
        if mailbox.ordinary() < self.slots() {
            self.offer();
        }
    }

    /// Wakes the first sender, since a slot is free.
    #[inline]
    pub fn offer(&self) {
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
        if let Some((_, waker)) = first {
            wake(waker);
        }
    }

    /// Wakes all senders, since the mailbox is closed.
    pub fn close(&self) {
        let mut waiters = lock(&self.waiters);
        let all = waiters.take_all();
        self.count.store(0, SeqCst);
        drop(waiters);
        all.wake();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mailbox::Lane;

    /// Returns the number of senders that still wait, after the first of two was woken, queued its message and left.
    fn waiting_after_a_hand_over(is_taken_before_it_leaves: bool) -> u32 {
        let (room, mailbox) = (SendWaiters::new(1).unwrap(), MailboxState::new(true));
        let (mut first, mut second) = (None, None);
        room.wait(&mut first, Waker::noop());
        room.wait(&mut second, Waker::noop());
        mailbox.enter(Lane::Ordinary, Some(1)).unwrap();
        if is_taken_before_it_leaves {
            mailbox.take();
        }
        room.offer();
        room.leave(first.unwrap(), &mailbox);
        room.count()
    }

    #[test]
    fn sender_that_leaves_wakes_the_next_only_for_a_free_slot() {
        assert_eq!(waiting_after_a_hand_over(true), 0);
        assert_eq!(waiting_after_a_hand_over(false), 1);
    }
}
