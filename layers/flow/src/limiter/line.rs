//! [`Line`]: the senders that wait for the permits of a bucket. It is pure: callers pass the time.
//!
//! A waiting sender holds nothing. [`serve`](Line::serve) *grants* each permit when it is due, and the sender
//! *collects* it in its next poll. So a sender that leaves needs no refund, and a new rate moves no permit. No sender
//! waits longer than [`TOLERANCE`] for the poll of another: after that a grant is no longer *recent*, and keeps no slot
//! for its sender. It is not taken back, or a busy machine would let no sender pass.
//!
//! Each actor has a *lane* in the line, and the lanes take turns. A lane is passed over while `burst` of its messages
//! are admitted and not started. Otherwise a stalled actor would collect them, and then call its provider with all
//! together.
//!
//! Senders that are woken together are polled, and so queued, in any order. Their permits keep their order all the
//! same: a sender [hands its grant on](Line::hand_on) to an earlier one that a full mailbox has sent back, unless the
//! mailbox has woken both and the limit admits both. The lane's next grant waits until this one is collected.

use std::collections::VecDeque;
use std::task::Waker;

use zctor_runtime::internals::{Ticket, WaitQueue, shrink};

use crate::limiter::token_bucket::{Bucket, Nanos, TOLERANCE};

/// The lane of the senders to which only the rate applies. It is never passed over.
pub(crate) const OPEN_LANE: usize = 0;

#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) bucket: Bucket,
    lanes: Vec<Lane>,
    /// The indices of the lanes that no actor has any more.
    vacant: Vec<usize>,
    /// The lanes that may have a sender to serve, the next one first.
    turns: VecDeque<usize>,
}

#[derive(Debug, Default)]
struct Lane {
    waiting: WaitQueue,
    /// The messages that were admitted, and whose handlers have not started.
    unstarted: u32,
    /// The recent grants that were not collected yet, with the times at which they expire.
    grants: VecDeque<(Ticket, Nanos)>,
    /// The end of the pause after the actor's mailbox was full. Without it, all senders would be woken in vain.
    paused_until: Option<Nanos>,
    /// The senders that have put back their permits, and wait at that mailbox.
    at_mailbox: WaitQueue,
    /// The last sender to which a grant was handed on.
    handed_to: Option<Ticket>,
    is_in_turns: bool,
}

impl Lane {
    #[inline]
    fn expire_grants(&mut self, now: Nanos) {
        while self
            .grants
            .front()
            .is_some_and(|(_, expiry)| *expiry <= now)
        {
            shrink::pop(&mut self.grants);
        }
    }

    /// Returns true if the lane has a slot that no sender has or was promised.
    #[inline]
    fn has_slot(&mut self, capacity: u32, now: Nanos) -> bool {
        self.expire_grants(now);
        self.unstarted as usize + self.grants.len() < capacity as usize
    }

    /// Returns the expiry of a grant that was handed on, and is to be collected before the next one, or else 0.
    fn grant_ahead(&self) -> Nanos {
        let grant = self.grants.back().filter(|it| Some(it.0) == self.handed_to);
        grant.map_or(0, |(_, expiry)| *expiry)
    }

    /// Removes the earliest sender that has no grant, if it is ahead of `ticket`.
    fn pop_ahead_of(&mut self, ticket: Ticket) -> Option<(Ticket, Waker)> {
        let queues = [&mut self.waiting, &mut self.at_mailbox].into_iter();
        let ahead = queues.filter(|queue| queue.first().is_some_and(|first| first < ticket));
        ahead.min_by_key(|queue| queue.first())?.pop()
    }

    /// Removes a grant. Returns false if it has expired.
    fn remove_grant(&mut self, ticket: Ticket, now: Nanos) -> bool {
        self.expire_grants(now);
        let position = self
            .grants
            .iter()
            .position(|(granted, _)| *granted == ticket);
        position.and_then(|it| self.grants.remove(it)).is_some()
    }
}

impl Line {
    pub(crate) fn new(bucket: Bucket) -> Line {
        Line {
            bucket,
            lanes: vec![Lane::default()],
            vacant: Vec::new(),
            turns: VecDeque::new(),
        }
    }

    pub(crate) fn add_lane(&mut self) -> usize {
        self.vacant.pop().unwrap_or_else(|| {
            self.lanes.push(Lane::default());
            self.lanes.len() - 1
        })
    }

    /// Removes a lane that has no senders and no unstarted messages.
    pub(crate) fn remove_lane(&mut self, index: usize) {
        let lane = &mut self.lanes[index];
        *lane = Lane {
            is_in_turns: lane.is_in_turns,
            ..Lane::default()
        };
        self.vacant.push(index);
    }

    fn capacity(&self, index: usize) -> u32 {
        if index == OPEN_LANE {
            u32::MAX
        } else {
            self.bucket.burst()
        }
    }

    /// Returns true if [`serve`](Line::serve) may have something to do.
    #[inline]
    pub(crate) fn has_turns(&self) -> bool {
        !self.turns.is_empty()
    }

    /// Returns true if senders of this lane wait at its actor's mailbox.
    #[inline]
    pub(crate) fn has_senders_at_mailbox(&self, index: usize) -> bool {
        self.lanes[index].at_mailbox.len() > 0
    }

    /// Takes a permit for a sender that has not waited. Serve the line first, so that this overtakes no other lane.
    /// With `takes_slot` the message counts as unstarted. The error estimates the time until there is a permit.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take(&mut self, index: usize, takes_slot: bool, now: Nanos) -> Result<(), Nanos> {
        let (capacity, lane) = (self.capacity(index), &mut self.lanes[index]);
        if lane.waiting.len() == 0 && lane.has_slot(capacity, now) && self.bucket.take(now) {
            lane.unstarted += u32::from(takes_slot);
            return Ok(());
        }
        Err(self.estimate_wait(index, now))
    }

    #[cold]
    fn estimate_wait(&self, index: usize, now: Nanos) -> Nanos {
        let waiting = self.lanes[index].waiting.len() as u64;
        let ahead = self.bucket.interval().saturating_mul(waiting);
        let wait = self.bucket.due().saturating_sub(now).saturating_add(ahead);
        if wait == 0 {
            self.bucket.interval()
        } else {
            wait
        }
    }

    /// Puts a sender into a lane. One that has a ticket already gets its former position.
    pub(crate) fn join(&mut self, index: usize, ticket: &mut Option<Ticket>) {
        let lane = &mut self.lanes[index];
        // The sender leaves its own waker only if it has to wait.
        let _ = lane.waiting.register(ticket, Waker::noop().clone());
        self.give_turn(index);
    }

    /// Puts a sender that waits at the mailbox into its lane again. Returns its waker for the caller to drop, or None if
    /// it is not at the mailbox.
    pub(crate) fn come_back(&mut self, index: usize, ticket: Ticket) -> Option<Waker> {
        let lane = &mut self.lanes[index];
        let waker = lane.at_mailbox.leave(ticket)?;
        lane.paused_until = None;
        self.join(index, &mut Some(ticket));
        Some(waker)
    }

    /// Returns true if there are permits and slots for all senders of a lane, and for those at the mailbox that its
    /// `room` can take.
    pub(crate) fn admits_all_woken(&self, index: usize, room: usize, now: Nanos) -> bool {
        let lane = &self.lanes[index];
        let senders = lane.waiting.len() + lane.at_mailbox.len().min(room);
        let taken = lane.unstarted as usize + lane.grants.len();
        taken + senders <= self.capacity(index) as usize && self.bucket.has(senders, now)
    }

    /// Swaps `waker` with the one that a waiting sender has left. Returns false if the sender has its grant.
    pub(crate) fn is_waiting(&mut self, index: usize, ticket: Ticket, waker: &mut Waker) -> bool {
        let stored = self.lanes[index].waiting.waker_mut(ticket);
        stored.map(|stored| std::mem::swap(stored, waker)).is_some()
    }

    /// Gives a recent grant to an earlier sender that has none, so that the mailbox's free slot goes to the earlier one.
    /// Returns its waker, or None if the grant stays with `ticket`.
    pub(crate) fn hand_on(&mut self, index: usize, ticket: Ticket, now: Nanos) -> Option<Waker> {
        let lane = &mut self.lanes[index];
        lane.expire_grants(now);
        let position = lane.grants.iter().position(|it| it.0 == ticket)?;
        let (ahead, waker) = lane.pop_ahead_of(ticket)?;
        lane.grants.remove(position);
        lane.grants.push_back((ahead, now + TOLERANCE));
        lane.handed_to = Some(ahead);
        Some(waker)
    }

    /// Collects a grant. Returns false if its slot has gone to another sender meanwhile.
    pub(crate) fn collect(
        &mut self,
        index: usize,
        ticket: Ticket,
        takes_slot: bool,
        now: Nanos,
    ) -> bool {
        let (capacity, lane) = (self.capacity(index), &mut self.lanes[index]);
        let (is_recent, has_slot) = (lane.remove_grant(ticket, now), lane.unstarted < capacity);
        if has_slot {
            lane.unstarted += u32::from(takes_slot);
        } else if is_recent {
            self.bucket.put_back();
        }
        has_slot
    }

    /// Removes a sender, with its grant if it has one. Returns its waker for the caller to drop.
    pub(crate) fn leave(&mut self, index: usize, ticket: Ticket, now: Nanos) -> Option<Waker> {
        let lane = &mut self.lanes[index];
        let waker = (lane.waiting.leave(ticket)).or_else(|| lane.at_mailbox.leave(ticket));
        if waker.is_none() && lane.remove_grant(ticket, now) {
            self.bucket.put_back();
        }
        waker
    }

    /// Pauses a lane, because its actor's mailbox is full. The sender that has found that gets a ticket if it has
    /// none. It has a `waker` if it waits for the mailbox, and then stays ahead of later senders until it
    /// [comes back](Line::come_back) or leaves. The open lane takes no waker.
    pub(crate) fn pause(
        &mut self,
        index: usize,
        ticket: &mut Option<Ticket>,
        waker: Option<Waker>,
        now: Nanos,
    ) {
        let lane = &mut self.lanes[index];
        lane.waiting.give_ticket(ticket);
        if index != OPEN_LANE {
            lane.paused_until = Some(now + TOLERANCE);
        }
        if let Some(waker) = waker {
            let _ = lane.at_mailbox.register(ticket, waker);
        }
    }

    /// Frees the slot of a message whose handler starts, or that is dropped.
    #[inline]
    pub(crate) fn free_slot(&mut self, index: usize) {
        self.lanes[index].unstarted -= 1;
        self.give_turn(index);
    }

    /// Gives each lane a turn, because the burst may have grown.
    pub(crate) fn give_turns(&mut self) {
        (0..self.lanes.len()).for_each(|index| self.give_turn(index));
    }

    #[inline]
    fn give_turn(&mut self, index: usize) {
        let lane = &mut self.lanes[index];
        if lane.waiting.len() > 0 && !std::mem::replace(&mut lane.is_in_turns, true) {
            self.turns.push_back(index);
        }
    }

    /// Grants the permits that are due, and adds their senders to `woken`. Returns the time of the next call.
    pub(crate) fn serve(&mut self, now: Nanos, woken: &mut Vec<Waker>) -> Option<Nanos> {
        let (mut passed_over, mut next) = (Vec::new(), Nanos::MAX);
        while let Some(&index) = self.turns.front() {
            let (capacity, lane) = (self.capacity(index), &mut self.lanes[index]);
            let has_slot = lane.has_slot(capacity, now);
            let promised_until = match has_slot {
                true => lane.grant_ahead(),
                false => lane.grants.front().map_or(0, |(_, expiry)| *expiry),
            };
            let blocked_until = promised_until.max(lane.paused_until.unwrap_or(0));
            if lane.waiting.len() == 0 || lane.unstarted >= capacity {
                // The next sender or the next free slot gives it a turn again.
                lane.is_in_turns = false;
            } else if now < blocked_until {
                next = next.min(blocked_until);
                passed_over.push(index);
            } else if self.bucket.take(now) {
                if let Some((ticket, waker)) = lane.waiting.pop() {
                    lane.grants.push_back((ticket, now + TOLERANCE));
                    woken.push(waker);
                }
                self.turns.push_back(index);
            } else {
                self.bucket.fall_behind();
                next = self.bucket.due();
                break;
            }
            self.turns.pop_front();
        }
        // They have not had their turn.
        for index in passed_over.into_iter().rev() {
            self.turns.push_front(index);
        }
        self.has_turns().then_some(next)
    }

    /// Adds the senders of one lane, or of all, to `woken`. They keep their positions.
    pub(crate) fn interrupt(&mut self, only: Option<usize>, woken: &mut Vec<Waker>) {
        let lanes = only.map_or(0..self.lanes.len(), |index| index..index + 1);
        for lane in &mut self.lanes[lanes] {
            lane.waiting.take_wakers(woken);
        }
    }
}

#[cfg(test)]
#[path = "line_tests.rs"]
mod tests;
