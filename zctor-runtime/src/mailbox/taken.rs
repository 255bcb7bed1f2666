//! The number of messages that have left an unbounded mailbox, and are still in its count.
//!
//! The actor counts messages out in groups, because senders contend for the mailbox's count. So a thread that wants
//! the length of the queue subtracts [`Taken`] from that count.
//!
//! Counting a group out takes two steps: lower the count, then clear `Taken`. Each step also flips an epoch bit in
//! its own word. If the two bits differ, the group is counted out already, and a reader subtracts nothing. So
//! each message is subtracted exactly once, and no reader waits for the actor.

use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicU16, fence};

use crate::mailbox::state::{MailboxState, View};

const EPOCH: u16 = 1;
const ONE: u16 = 2;

/// A count of 15 bits above the epoch bit. Only the actor writes it. For a bounded mailbox it stays zero.
#[derive(Debug, Default)]
pub struct Taken(AtomicU16);

impl Taken {
    #[inline]
    pub fn count(&self) -> u16 {
        self.0.load(Relaxed) / ONE
    }

    /// Adds a message. Returns false, and has no effect, if the count is at its maximum.
    #[inline]
    pub(super) fn try_add(&self) -> bool {
        let Some(word) = self.0.load(Relaxed).checked_add(ONE) else {
            return false;
        };
        self.0.store(word, Relaxed);
        true
    }

    /// Adds a message to a count of zero.
    #[inline]
    pub(super) fn add_first(&self) {
        debug_assert_eq!(self.count(), 0);
        self.0.store(self.0.load(Relaxed) | ONE, Relaxed);
    }

    /// Counts the taken messages out of `state`, and returns what is left there.
    #[inline]
    pub(super) fn settle(&self, state: &MailboxState) -> View {
        let taken = self.count();
        if taken == 0 {
            return state.look();
        }
        let (view, epoch) = state.settle(taken.into());
        self.clear(epoch);
        view
    }

    /// Counts the only taken message out of `state`. Returns false, and has no effect, if another was counted in
    /// or the mailbox is closed.
    #[inline]
    pub(super) fn settle_one(&self, state: &MailboxState) -> bool {
        let epoch = self.0.load(Relaxed) & EPOCH != 0;
        if !state.settle_one(epoch) {
            return false;
        }
        self.clear(!epoch);
        true
    }

    #[inline]
    fn clear(&self, epoch: bool) {
        // A reader that sees this store, or a later one, also sees the mailbox's lower count.
        fence(Release);
        self.0.store(epoch.into(), Relaxed);
    }

    /// Returns the count of `state` without the taken messages. With `keep = 1`, the message in a handler still counts.
    pub(super) fn left_in(&self, state: &MailboxState, keep: u16) -> usize {
        self.subtract_from(state.look().counted, state, keep)
    }

    /// `counted` must be read first. Then a `Taken` with the current epoch has no message that was counted out before
    /// that read, however many epochs have passed since.
    fn subtract_from(&self, counted: usize, state: &MailboxState, keep: u16) -> usize {
        let epoch = state.epoch();
        let word = self.0.load(Acquire);
        let is_current = (word & EPOCH != 0) == epoch;
        let taken = if is_current { word / ONE } else { 0 };
        let left = counted.saturating_sub(taken.saturating_sub(keep).into());
        // `counted` is too high if the actor has counted a group out meanwhile.
        left.min(state.look().counted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mailbox::state::Lane;

    fn send(state: &MailboxState, messages: usize) {
        (0..messages).for_each(|_| assert!(state.enter(Lane::Ordinary, None).is_ok()));
    }

    #[test]
    fn length_is_exact_while_the_actor_is_between_its_two_steps() {
        let (state, taken) = (MailboxState::new(false), Taken::default());
        let queued = || taken.left_in(&state, 0);
        send(&state, 7);
        for _each_epoch in 0..2 {
            (0..7).for_each(|_| assert!(taken.try_add()));
            assert_eq!((queued(), taken.left_in(&state, 1)), (0, 1));
            let (_, epoch) = state.settle(7);
            assert_eq!(queued(), 0);
            send(&state, 7);
            assert_eq!(queued(), 7);
            taken.clear(epoch);
            assert_eq!(queued(), 7);
        }
    }

    #[test]
    fn length_is_exact_if_the_actor_settles_during_the_read() {
        let (state, taken) = (MailboxState::new(false), Taken::default());
        send(&state, 9);
        (0..7).for_each(|_| assert!(taken.try_add()));
        let counted = state.len();
        taken.settle(&state);
        assert_eq!(taken.subtract_from(counted, &state, 0), 2);
    }

    #[test]
    fn single_message_wakes_the_actor_and_is_settled_in_each_epoch() {
        let (state, taken) = (MailboxState::new(false), Taken::default());
        for epoch in [false, true, false] {
            assert_eq!(state.epoch(), epoch);
            assert_eq!(state.enter(Lane::Ordinary, None), Ok(true));
            assert!(state.has_one());
            taken.add_first();
            // A sender that withdraws its message does not begin an epoch.
            send(&state, 1);
            assert!(!taken.settle_one(&state));
            state.remove();
            assert!(taken.settle_one(&state));
            assert_eq!((state.len(), taken.count()), (0, 0));
        }
    }
}
