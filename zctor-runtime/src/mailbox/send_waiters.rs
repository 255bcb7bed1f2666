//! Backpressure: senders that wait until a bounded mailbox has capacity.
//!
//! Each freed slot wakes one sender, and is *owed* to it: other senders that can wait leave it alone. The debt ends when
//! the actor finds its mailbox empty, so a woken sender that is never polled does not keep its slot.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Poll, Waker};

use crate::mailbox::refused::Refused;
use crate::mailbox::state::{MOST, MailboxState};
use crate::util::catch_panic::wake;
use crate::util::lock::lock;
use crate::util::shrink;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// The senders that wait, and the capacity of the mailbox.
#[derive(Debug)]
pub struct SendWaiters {
    line: Mutex<Line>,
    /// The number of `waiting` senders, readable without the lock. A sender is counted here before its last
    /// attempt, and the actor frees a slot before it reads this. So either the attempt succeeds,
    /// or the actor wakes the sender.
    count: AtomicU32,
    /// The number of `woken` senders that have not `lapsed`.
    owed: AtomicU32,
    /// The slots that are taken by messages which the target of a relay holds.
    pub(super) held_elsewhere: AtomicU32,
    /// The number of messages that the mailbox takes.
    pub capacity: usize,
}

#[derive(Debug, Default)]
struct Line {
    waiting: WaitQueue,
    /// The senders that were woken for a slot, and have not come back yet. Most come back in this order.
    woken: VecDeque<Ticket>,
    /// The number of the first of those that are owed no slot any more. They still come before the later ones.
    lapsed: usize,
}

impl Line {
    fn forget_wake(&mut self, ticket: Option<Ticket>) {
        if let Some(at) = self.woken.iter().position(|it| Some(*it) == ticket) {
            self.woken.remove(at);
            self.lapsed -= usize::from(at < self.lapsed);
            shrink::trim(&mut self.woken);
        }
    }
}

impl SendWaiters {
    /// Returns None if the capacity is zero, which means no limit.
    pub(crate) fn new(capacity: usize) -> Option<SendWaiters> {
        (capacity > 0).then(|| SendWaiters {
            line: Mutex::default(),
            owed: AtomicU32::new(0),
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

    fn change<T>(&self, change: impl FnOnce(&mut Line) -> T) -> T {
        let mut line = lock(&self.line);
        let result = change(&mut line);
        // In this order, so that a sender which is being woken is always in one of the counts.
        self.owed
            .store((line.woken.len() - line.lapsed) as u32, SeqCst);
        self.count.store(line.waiting.len() as u32, SeqCst);
        result
    }

    /// Registers the waker of a sender under `ticket`. After this the sender has to try once more
    /// before it waits.
    pub(crate) fn wait(&self, ticket: &mut Option<Ticket>, waker: &Waker) {
        let waker = waker.clone();
        drop(self.change(|line| {
            if ticket.is_some() {
                line.forget_wake(*ticket);
            }
            line.waiting.register(ticket, waker)
        }));
    }

    /// Returns true if the free slots are all owed to senders that have waited.
    #[inline]
    pub(crate) fn is_all_owed(&self, mailbox: &MailboxState) -> bool {
        let owed = self.owed.load(SeqCst) as usize;
        owed > 0 && mailbox.is_busy_with(self.slots().saturating_sub(owed))
    }

    /// Like [`poll`](SendWaiters::poll), but makes no attempt while the free slots are owed to other senders.
    pub(crate) fn poll_in_turn(
        &self,
        ticket: &mut Option<Ticket>,
        waker: &Waker,
        mailbox: &MailboxState,
        attempt: &mut dyn FnMut() -> Result<(), Refused>,
    ) -> Poll<Result<(), Refused>> {
        let mut is_woken = ticket.is_some_and(|it| lock(&self.line).woken.contains(&it));
        let mut in_turn = || match std::mem::take(&mut is_woken) || !self.is_all_owed(mailbox) {
            true => attempt(),
            false => Err(Refused::Full),
        };
        self.poll(ticket, waker, &mut in_turn)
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
        let waker = self.change(|line| {
            let waker = line.waiting.leave(ticket);
            if waker.is_none() {
                line.forget_wake(Some(ticket));
            }
            waker
        });
        drop(waker);
        self.offer_spare(mailbox);
    }

    /// Lets the actor go idle, which ends what is owed. Returns false if it has a message.
    pub(super) fn rest(&self, mailbox: &MailboxState) -> bool {
        let is_idle = mailbox.rest(0);
        if is_idle {
            self.end_debt();
            self.offer();
        }
        is_idle
    }

    /// Frees the slots that are owed. Returns true if there were any.
    #[inline]
    pub(super) fn end_debt(&self) -> bool {
        let has_debt = self.owed.load(SeqCst) > 0;
        if has_debt {
            self.let_lapse();
        }
        has_debt
    }

    #[cold]
    fn let_lapse(&self) {
        self.change(|line| line.lapsed = line.woken.len());
    }

    /// Offers a free slot that is not owed. If there is none, the actor offers the next one that it frees.
    pub(super) fn offer_spare(&self, mailbox: &MailboxState) {
        if mailbox.ordinary() < self.slots() && !self.is_all_owed(mailbox) {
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
        let first = self.change(|line| {
            let (ticket, waker) = line.waiting.pop()?;
            line.woken.push_back(ticket);
            Some(waker)
        });
        first.into_iter().for_each(wake);
    }

    /// Wakes all senders, since the mailbox is closed.
    pub fn close(&self) {
        self.change(|line| line.waiting.take_all()).wake();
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
