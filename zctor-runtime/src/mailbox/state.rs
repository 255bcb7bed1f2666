//! The atomic state of a mailbox: its message counts, and the bits `CLOSED`, `BUSY` and `EPOCH`.
//!
//! One word holds all that senders and the actor must agree on. In an
//! unbounded mailbox it has one count, and an epoch that `taken.rs` explains:
//!
//! ```text
//! | EPOCH | CLOSED | how many messages are counted in |
//! ```
//!
//! In a bounded one it has two, of 31 bits each, since extra messages (those
//! of `#[priority(high)]`) are not subject to its capacity:
//!
//! ```text
//! | BUSY | CLOSED | extra messages | ordinary messages |
//! ```
//!
//! **Count, then push.** A sender first counts its message in; if the mailbox is
//! closed it counts the message out again and keeps it. Only then does it
//! push into the queue. So a message is in the queue only if it was counted,
//! and after the mailbox has closed the actor knows how many are still to come.
//! Capacity looks at the ordinary ones only, closing and waking at all.
//!
//! **Waking.** An actor is scheduled once for each time that it goes idle, not
//! once for each message:
//!
//! - into an unbounded mailbox, the sender that moves the count away from zero
//!   schedules the actor, which counts messages out (`Taken::settle`) only
//!   after they were handled;
//! - a bounded one counts a message out when a handler takes it
//!   ([`MailboxState::take`]), since that is what frees a slot. So there `BUSY` says
//!   whether the actor is at work: a sender that counts a message in sets it in the
//!   same step, and schedules the actor if it was not set; [`MailboxState::rest`]
//!   lowers it.
//!
//! **Held messages** were received, and wait until they are ready. An
//! unbounded mailbox counts them out like handled ones. In a bounded one they
//! keep their slots, so its actor goes idle when nothing but those is counted.
//!
//! Races, and why they are harmless:
//!
//! - *Counted, not yet pushed.* The actor finds less than was counted. It must
//!   not go idle (no sender would wake it) but yield and look again.
//! - *Counted into a closed mailbox.* The count is too high until the sender has
//!   counted its message out. An actor that ends looks again until it is zero.
//! - *A sender counts in while the actor goes idle.* `settle` and `rest` are
//!   single atomic steps: either the actor sees the message, or the sender
//!   sees an idle actor and schedules it.
//! - *A sender counts in while the actor works, but was woken by something
//!   else than a message.* `BUSY` is not set, so the actor is scheduled once
//!   more than needed, and finds nothing.
//! - *A sender drops a held message while the actor goes idle* (`drop_oldest`).
//!   The actor calls `rest` under the lock of the held messages, so it never
//!   compares the count with more of them than there are. The sender then counts
//!   its own message in, and schedules the actor if that is idle.

use std::hint::cold_path;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, SeqCst};

use crate::mailbox::refused::Refused;

const CLOSED: u64 = 1 << 62;
/// Only in a bounded mailbox.
const BUSY: u64 = 1 << 63;
/// Replaces `BUSY` in an unbounded mailbox. It is the top bit, so that an addition flips it without a carry.
const EPOCH: u64 = 1 << 63;
/// The one count of an unbounded mailbox.
const COUNT: u64 = CLOSED - 1;
/// The two counts of a bounded one.
const EXTRA_BITS: u32 = 31;
const ORDINARY: u64 = (1 << EXTRA_BITS) - 1;
const ONE_EXTRA: u64 = 1 << EXTRA_BITS;
const EXTRA: u64 = ORDINARY << EXTRA_BITS;

/// The largest capacity.
pub const MOST: usize = ORDINARY as usize;

#[derive(Debug)]
pub struct MailboxState(AtomicU64);

/// A queue of a mailbox. Messages of high priority are served first, and have no
/// part in its capacity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    High,
    Ordinary,
}

/// The message count of a mailbox, and whether it is closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct View {
    pub(crate) counted: usize,
    pub(crate) closed: bool,
}

/// Of an unbounded mailbox.
fn view(word: u64) -> View {
    View {
        counted: number(word & COUNT),
        closed: word & CLOSED != 0,
    }
}

/// The ordinary and the extra ones together.
fn both(word: u64) -> usize {
    number((word & ORDINARY) + ((word & EXTRA) >> EXTRA_BITS))
}

fn number(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}

impl MailboxState {
    /// Returns the state of an open, empty mailbox. An actor is scheduled once when it is
    /// spawned, so it counts as busy.
    pub(crate) fn new(bounded: bool) -> MailboxState {
        MailboxState(AtomicU64::new(if bounded { BUSY } else { 0 }))
    }

    /// Returns true if the next sender would have to wake the actor.
    pub(crate) fn is_idle(&self, is_bounded: bool) -> bool {
        self.0.load(SeqCst) & if is_bounded { BUSY } else { COUNT } == 0
    }

    /// Counts a message in, which the caller must push or withdraw at once. Returns true if the actor
    /// was idle: the caller then schedules it.
    #[inline]
    pub(crate) fn enter(&self, lane: Lane, capacity: Option<usize>) -> Result<bool, Refused> {
        match (capacity, lane) {
            (None, _) => self.enter_unbounded(),
            (Some(capacity), Lane::Ordinary) => self.enter_bounded(capacity),
            (Some(_), Lane::High) => self.enter_extra(),
        }
    }

    #[inline]
    fn enter_unbounded(&self) -> Result<bool, Refused> {
        let before = self.0.fetch_add(1, SeqCst);
        if before & CLOSED != 0 {
            cold_path();
            self.0.fetch_sub(1, AcqRel);
            return Err(Refused::Closed);
        }
        Ok(before & !EPOCH == 0)
    }

    /// Counts a message into a bounded mailbox, if fewer ordinary ones than
    /// `capacity` are.
    #[inline]
    fn enter_bounded(&self, capacity: usize) -> Result<bool, Refused> {
        self.enter_if(1, |word| number(word & ORDINARY) < capacity)
    }

    /// Counts an extra message into a bounded mailbox, whatever the capacity.
    fn enter_extra(&self) -> Result<bool, Refused> {
        // More would not fit into memory.
        self.enter_if(ONE_EXTRA, |word| word & EXTRA != EXTRA)
    }

    #[inline]
    fn enter_if(&self, step: u64, room: impl Fn(u64) -> bool) -> Result<bool, Refused> {
        let mut word = self.0.load(SeqCst);
        loop {
            if word & CLOSED != 0 {
                return Err(Refused::Closed);
            }
            if !room(word) {
                return Err(Refused::Full);
            }
            let entered = (word + step) | BUSY;
            match self.0.compare_exchange_weak(word, entered, SeqCst, SeqCst) {
                Ok(_) => return Ok(word & BUSY == 0),
                Err(seen) => word = seen,
            }
        }
    }

    /// Counts a message into a closed mailbox that has room for it, and whose actor is at work.
    pub fn enter_closed(&self, lane: Lane, is_bounded: bool) {
        if is_bounded {
            // Else the next sender would take the actor for idle, and overtake this message.
            self.0.fetch_or(BUSY, SeqCst);
        }
        let is_extra = is_bounded && lane == Lane::High;
        self.0
            .fetch_add(if is_extra { ONE_EXTRA } else { 1 }, SeqCst);
    }

    /// Closes the mailbox of an idle actor. Returns false if a message was counted in.
    pub fn close_if_empty(&self, is_bounded: bool) -> bool {
        let ignored = if is_bounded { 0 } else { EPOCH };
        let close = |word| (word & !ignored == 0).then_some(word | CLOSED);
        self.0.try_update(SeqCst, SeqCst, close).is_ok()
    }

    /// Like [`close_if_empty`](MailboxState::close_if_empty), for an actor that is not idle.
    pub fn close_if_drained(&self) -> bool {
        let close = |word| (word & COUNT == 0).then_some(word | CLOSED);
        self.0.try_update(SeqCst, SeqCst, close).is_ok()
    }

    /// Counts an ordinary message out of a bounded mailbox. Returns how many there were.
    #[inline]
    pub(crate) fn take(&self) -> usize {
        number(self.0.fetch_sub(1, SeqCst) & ORDINARY)
    }

    /// Counts an extra message out of a bounded mailbox.
    pub(crate) fn take_extra(&self) {
        self.0.fetch_sub(ONE_EXTRA, SeqCst);
    }

    /// An ordinary message of a bounded mailbox turns out to be an extra one.
    pub(crate) fn make_extra(&self) {
        self.0.fetch_add(ONE_EXTRA - 1, SeqCst);
    }

    /// The actor of a bounded mailbox has nothing in hand but the `held`
    /// messages. False if more is counted in, in which case it stays busy.
    #[inline]
    pub(crate) fn rest(&self, held: usize) -> bool {
        let mut word = self.0.load(SeqCst);
        while both(word) == held {
            match self
                .0
                .compare_exchange_weak(word, word & !BUSY, SeqCst, SeqCst)
            {
                Ok(_) => return true,
                Err(seen) => word = seen,
            }
        }
        false
    }

    /// Counts `handled` messages out of an unbounded mailbox. Returns what is left, and the new epoch.
    pub(super) fn settle(&self, handled: usize) -> (View, bool) {
        let step = EPOCH - handled as u64;
        let word = self.0.fetch_add(step, SeqCst).wrapping_add(step);
        (view(word), word & EPOCH != 0)
    }

    /// Counts out a message of an unbounded mailbox that the actor has not taken.
    pub(super) fn remove(&self) {
        self.0.fetch_sub(1, SeqCst);
    }

    #[inline]
    pub(super) fn epoch(&self) -> bool {
        self.0.load(Acquire) & EPOCH != 0
    }

    /// Returns true if an unbounded mailbox is open, and has exactly one message.
    #[inline]
    pub(crate) fn has_one(&self) -> bool {
        // The shift drops `EPOCH` without a constant of 64 bits.
        self.0.load(Acquire) << 1 == 2
    }

    /// Counts out the only message, and ends `epoch`. Returns false if another was counted in, or the mailbox closed.
    #[inline]
    pub(super) fn settle_one(&self, epoch: bool) -> bool {
        let (one, none) = (u64::from(epoch) * EPOCH + 1, u64::from(!epoch) * EPOCH);
        self.0.compare_exchange(one, none, SeqCst, Relaxed).is_ok()
    }

    /// Closes the mailbox. Returns true if it was open.
    pub(crate) fn close(&self) -> bool {
        !self.is_closed() && self.0.fetch_or(CLOSED, SeqCst) & CLOSED == 0
    }

    /// Returns true if a bounded mailbox is open and has at least so many ordinary messages, and its actor is at work.
    pub(crate) fn is_busy_with(&self, least: usize) -> bool {
        let word = self.0.load(SeqCst);
        word & (BUSY | CLOSED) == BUSY && number(word & ORDINARY) >= least
    }

    /// Returns true if a bounded mailbox is full and its actor idle, so all messages are held.
    pub fn is_stalled(&self, capacity: usize) -> bool {
        let word = self.0.load(SeqCst);
        word & BUSY == 0 && number(word & ORDINARY) >= capacity
    }

    pub fn reopen(&self) {
        if self.is_closed() {
            self.0.fetch_and(!CLOSED, SeqCst);
        }
    }

    #[inline]
    pub fn is_closed(&self) -> bool {
        self.0.load(Acquire) & CLOSED != 0
    }

    /// Returns the view of an unbounded mailbox.
    pub(crate) fn look(&self) -> View {
        view(self.0.load(Acquire))
    }

    /// Returns the view of a bounded mailbox.
    #[inline]
    pub(crate) fn look_at_both(&self) -> View {
        let word = self.0.load(Acquire);
        View {
            counted: both(word),
            closed: word & CLOSED != 0,
        }
    }

    /// Returns how many messages are counted into an unbounded mailbox, roughly.
    pub(crate) fn len(&self) -> usize {
        number(self.0.load(Relaxed) & COUNT)
    }

    /// Returns how many messages are counted into a bounded mailbox, roughly.
    pub(crate) fn len_of_both(&self) -> usize {
        both(self.0.load(Relaxed))
    }

    /// Returns the number of occupied slots of a bounded mailbox.
    #[inline]
    pub fn ordinary(&self) -> usize {
        number(self.0.load(SeqCst) & ORDINARY)
    }

    /// Returns true if the actor of a bounded mailbox is handling a message, roughly.
    pub(crate) fn is_busy(&self) -> bool {
        self.0.load(Relaxed) & BUSY != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(counted: usize) -> View {
        View {
            counted,
            closed: false,
        }
    }

    #[test]
    fn first_message_schedules_the_actor() {
        let state = MailboxState::new(false);
        assert_eq!(state.enter_unbounded(), Ok(true));
        assert_eq!(state.enter_unbounded(), Ok(false));
        assert_eq!(state.settle(1), (open(1), true));
        assert_eq!(state.enter_unbounded(), Ok(false));
        assert_eq!(state.settle(2), (open(0), false));
        assert_eq!(state.enter_unbounded(), Ok(true));
    }

    #[test]
    fn taken_message_frees_its_place_and_busy_actor_is_not_scheduled() {
        let state = MailboxState::new(true);
        assert!(state.rest(0));
        assert_eq!(state.enter_bounded(1), Ok(true));
        assert_eq!(state.enter_bounded(1), Err(Refused::Full));
        state.take();
        assert_eq!(state.enter_bounded(1), Ok(false));
        assert_eq!(state.enter_bounded(1), Err(Refused::Full));
        assert!(!state.rest(0), "a message waits");
        state.take();
        assert!(state.rest(0));
        assert_eq!(state.enter_bounded(1), Ok(true));
    }

    #[test]
    fn extra_message_takes_no_place_and_schedules_the_actor() {
        let state = MailboxState::new(true);
        assert!(state.rest(0));
        assert_eq!(state.enter_extra(), Ok(true));
        assert_eq!(state.enter_extra(), Ok(false));
        assert_eq!(state.enter_bounded(1), Ok(false));
        assert_eq!(state.enter_bounded(1), Err(Refused::Full));
        assert_eq!(state.look_at_both(), open(3));
        state.take();
        assert_eq!(state.enter_bounded(1), Ok(false));
        state.take();
        assert!(!state.rest(0), "extra messages wait");
        state.take_extra();
        state.take_extra();
        assert!(state.rest(0));
    }

    #[test]
    fn actor_with_held_messages_only_goes_idle() {
        let state = MailboxState::new(true);
        let _ = state.enter_bounded(2);
        let _ = state.enter_bounded(2);
        assert!(!state.rest(1));
        assert!(state.rest(2));
        assert_eq!(state.enter_bounded(2), Err(Refused::Full));
        assert_eq!(state.enter_bounded(3), Ok(true));
        assert!(state.rest(3));
    }

    #[test]
    fn extra_messages_never_fill_the_mailbox() {
        let state = MailboxState(AtomicU64::new(EXTRA | BUSY));
        assert_eq!(state.enter_extra(), Err(Refused::Full));
        assert_eq!(state.enter_bounded(MOST), Ok(false));
        assert_eq!(state.look_at_both(), open(MOST + 1));
    }

    #[test]
    fn closed_mailbox_refuses_messages_and_keeps_the_count() {
        let closed = View {
            counted: 1,
            closed: true,
        };
        let state = MailboxState::new(false);
        let _ = state.enter_unbounded();
        assert!(state.close());
        assert_eq!(state.enter_unbounded(), Err(Refused::Closed));
        assert_eq!(state.look(), closed);
        let state = MailboxState::new(true);
        let _ = state.enter_bounded(1);
        assert!(state.close());
        assert!(!state.close());
        assert_eq!(state.enter_bounded(9), Err(Refused::Closed));
        assert_eq!(state.enter_extra(), Err(Refused::Closed));
        assert_eq!(state.look_at_both(), closed);
    }

    #[test]
    fn empty_mailbox_closes_in_each_epoch_but_not_while_busy() {
        let state = MailboxState::new(false);
        for _each_epoch in 0..2 {
            assert_eq!(state.enter_unbounded(), Ok(true));
            assert!(!state.close_if_empty(false));
            let (_, epoch) = state.settle(1);
            assert!(state.close_if_empty(false));
            state.reopen();
            assert!(state.close_if_drained());
            state.reopen();
            assert_eq!(state.epoch(), epoch);
        }
        assert!(!MailboxState::new(true).close_if_empty(true));
    }

    #[test]
    fn actor_of_closed_mailbox_goes_idle() {
        let state = MailboxState::new(true);
        state.close();
        assert!(state.rest(0));
        assert!(state.look_at_both().closed);
    }
}
