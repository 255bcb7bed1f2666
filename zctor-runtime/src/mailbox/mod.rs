//! The mailbox of an actor: a [`MailQueue`] with the messages, and a [`MailboxState`] that counts
//! them and decides which sender wakes the actor.
//!
//! `send_waiters` has the senders that wait for a slot, `stash` the messages that are not ready,
//! `conflate` those of which only the latest counts, and `batch` those that are handled together.
//! Begin with `state.rs`, then read `receiver.rs`, the actor's end.

pub(crate) mod batch;
pub(crate) mod batch_gathered;
pub(crate) mod batch_settings;
pub(crate) mod batch_shared;
pub(crate) mod conflate;
mod held;
pub(crate) mod lock_free;
pub(crate) mod queue;
pub(crate) mod receiver;
pub(crate) mod refused;
pub(crate) mod route_error;
pub(crate) mod selective_receive;
pub(crate) mod send_waiters;
pub(crate) mod stash;
pub(crate) mod state;
pub(crate) mod taken;

use std::sync::OnceLock;

use crate::mailbox::held::AnyHeld;
use crate::mailbox::queue::{MailQueue, RareQueue};
use crate::mailbox::send_waiters::SendWaiters;
pub use crate::mailbox::state::Lane;
use crate::mailbox::state::MailboxState;
use crate::mailbox::taken::Taken;
use crate::util::cold_option::ColdOnce;

/// The fields keep their order, so that a sender reads and writes few cache lines.
#[repr(C)]
#[allow(missing_debug_implementations)]
pub struct Mailbox<T, Q> {
    /// `None` in an unbounded mailbox. In a box, so that an actor without a bound
    /// stays small.
    pub room: Option<Box<SendWaiters>>,
    pub state: MailboxState,
    /// Takes only messages that `state` has counted in.
    #[doc(hidden)]
    pub queue: Q,
    rare: ColdOnce<Box<Rare<T>>>,
}

/// The parts that few mailboxes use.
struct Rare<T> {
    high: RareQueue<T>,
    /// Messages that an incarnation had drained and did not handle. They precede
    /// those in the queue.
    returned: RareQueue<T>,
    held: OnceLock<Box<dyn AnyHeld<T>>>,
}

/// A closure in a method of the mailbox would be compiled again for each enum.
#[inline]
fn capacity_of(room: Option<&SendWaiters>) -> Option<usize> {
    room.map(|room| room.capacity)
}

#[inline]
fn is_all_owed(room: &Option<Box<SendWaiters>>, state: &MailboxState) -> bool {
    room.as_ref().is_some_and(|room| room.is_all_owed(state))
}

impl<T, Q: MailQueue<T>> Mailbox<T, Q> {
    pub(crate) fn new(capacity: Option<usize>) -> Mailbox<T, Q> {
        let room = capacity.and_then(SendWaiters::new).map(Box::new);
        Mailbox {
            state: MailboxState::new(room.is_some()),
            queue: Q::new(capacity_of(room.as_deref())),
            room,
            rare: ColdOnce::new(),
        }
    }

    /// Like `new`, but the queue can take more messages than the capacity, as those from other nodes need.
    pub(crate) fn growing(capacity: Option<usize>) -> Mailbox<T, Q> {
        let room = capacity.and_then(SendWaiters::new).map(Box::new);
        Mailbox {
            state: MailboxState::new(room.is_some()),
            room,
            ..Mailbox::new(None)
        }
    }

    /// Counts out a message that was counted in, and is not pushed after all.
    pub(crate) fn withdraw(&self) {
        self.count_out(Lane::Ordinary);
        self.offer_room();
    }

    /// Pushes a message of high priority that was counted in as an ordinary one.
    pub(crate) fn append_high(&self, item: T) {
        if self.room.is_some() {
            self.state.make_extra();
        }
        self.high().push(item);
        self.offer_room();
    }

    /// Takes the oldest queued message out, and with that its slot. `None` if the
    /// queue was empty for a moment.
    pub(crate) fn evict_oldest(&self) -> Option<T> {
        // A held message was received before all that are queued.
        let oldest = match self.take_held(Lane::Ordinary) {
            Some(held) => held,
            None => self.pop()?,
        };
        self.count_out(Lane::Ordinary);
        Some(oldest)
    }

    /// Hands the queued messages of a lane to `shed`, until that returns one, which keeps its
    /// position. The mailbox must have no [`Inbox`](receiver::Inbox).
    #[doc(hidden)]
    pub fn shed_front(&self, lane: Lane, shed: &mut dyn FnMut(T) -> Option<T>) {
        // Senders may add messages as fast as they are shed.
        for item in std::iter::from_fn(|| self.pop_from(lane)).take(self.counted()) {
            match shed(item) {
                Some(kept) => return self.push_front(lane, kept),
                None => self.count_out(lane),
            }
            self.offer_room();
        }
    }

    /// Takes the messages out for which `is` returns true, and frees their slots. The others keep their order.
    /// The mailbox must be closed, and have no [`Inbox`](receiver::Inbox).
    #[doc(hidden)]
    pub fn take_all(&self, is: fn(&T) -> bool) -> Vec<T> {
        let mut taken = match self.lock_held() {
            Some(held) => self.take_all_held(held, is),
            None => Vec::new(),
        };
        for lane in [Lane::High, Lane::Ordinary] {
            let mut kept = Vec::new();
            while let Some(item) = self.pop_from(lane) {
                if is(&item) {
                    self.count_out(lane);
                    taken.push(item);
                } else {
                    kept.push(item);
                }
            }
            // To the front, because a sender that was counted in before the close may have pushed by now.
            for item in kept.into_iter().rev() {
                self.push_front(lane, item);
            }
        }
        taken
    }

    fn pop_from(&self, lane: Lane) -> Option<T> {
        match lane {
            Lane::High => self.pop_high(),
            Lane::Ordinary => self.pop(),
        }
    }

    fn push_front(&self, lane: Lane, item: T) {
        match lane {
            Lane::High => self.high().push_front(item),
            Lane::Ordinary => self.rare().returned.push_front(item),
        }
    }

    /// Returns true if the free slots are all owed to senders that have waited.
    #[inline]
    pub(crate) fn is_all_owed(&self) -> bool {
        is_all_owed(&self.room, &self.state)
    }

    /// Wakes the first sender that waits for room.
    pub(crate) fn offer_room(&self) {
        if let Some(room) = &self.room {
            room.offer();
        }
    }

    /// Closes the mailbox: queued messages stay, new ones are refused.
    pub fn close(&self) {
        if self.state.close()
            && let Some(room) = &self.room
        {
            room.close();
        }
    }

    pub fn is_closed(&self) -> bool {
        self.state.is_closed()
    }

    /// Returns how many messages wait, roughly.
    pub(crate) fn len(&self) -> usize {
        match &self.room {
            None => self.state.len() + self.held(),
            Some(_) => self.state.len_of_both(),
        }
    }

    /// Like [`len`](Mailbox::len), without the taken messages, except for up to `keep` of them.
    pub(crate) fn len_without(&self, taken: &Taken, keep: u16) -> usize {
        match &self.room {
            None => taken.left_in(&self.state, keep) + self.held(),
            Some(_) => self.state.look_at_both().counted,
        }
    }

    /// Like [`len`](Mailbox::len), but counts the message that is being handled as well.
    pub fn load(&self) -> usize {
        match &self.room {
            // The length of an unbounded mailbox already includes the message that is being handled.
            None => self.len(),
            Some(_) => self.state.len_of_both() + usize::from(self.state.is_busy()),
        }
    }

    /// Like [`load`](Mailbox::load), without the messages that are handled and not counted out yet.
    pub(crate) fn load_without(&self, taken: &Taken) -> usize {
        match &self.room {
            None => self.len_without(taken, 1),
            Some(_) => self.load(),
        }
    }

    #[doc(hidden)]
    pub fn capacity(&self) -> Option<usize> {
        capacity_of(self.room.as_deref())
    }

    // ---- the rare parts

    fn rare(&self) -> &Rare<T> {
        self.rare.get_or_init(|| {
            Box::new(Rare {
                high: RareQueue::default(),
                returned: RareQueue::default(),
                held: OnceLock::new(),
            })
        })
    }

    /// Returns the queue of the messages with high priority.
    #[doc(hidden)]
    pub fn high(&self) -> &RareQueue<T> {
        &self.rare().high
    }

    /// Takes the next message of high priority, which is still counted in.
    fn pop_high(&self) -> Option<T> {
        self.rare.get()?.high.pop()
    }

    // ---- the end

    /// Hands every message that is in the queue just now to `each`, and frees the queue's memory.
    pub(crate) fn clear(&self, each: &mut dyn FnMut(T)) {
        while self.drop_next(each) {}
        // A queue frees its memory only when it is drained, and handles keep the mailbox of an ended
        // actor alive. A sender may have pushed since the last pop.
        if let Some(late) = self.queue.drain() {
            for item in late {
                each(item);
                self.count_out(Lane::Ordinary);
            }
        }
    }

    /// Closes the mailbox, and hands every message that was counted in to `each`.
    #[doc(hidden)]
    pub fn empty(&self, each: &mut dyn FnMut(T)) {
        self.close();
        // Most mailboxes are empty by now. A message that `counted` omits, such as a held one, can only be in
        // `rare`.
        if self.rare.get().is_none() && self.counted() == 0 {
            return;
        }
        loop {
            self.clear(each);
            if self.counted() == 0 {
                return;
            }
            // A sender has counted its message in and is about to push it.
            std::thread::yield_now();
        }
    }

    /// Hands the next message to `each`, and then counts it out.
    fn drop_next(&self, each: &mut dyn FnMut(T)) -> bool {
        let (item, lane, was_held) = if let Some(item) = self.pop_high() {
            (item, Lane::High, false)
        } else if let Some(item) = self.take_held(Lane::High) {
            (item, Lane::High, true)
        } else if let Some(item) = self.take_held(Lane::Ordinary) {
            (item, Lane::Ordinary, true)
        } else if let Some(item) = self.pop() {
            (item, Lane::Ordinary, false)
        } else {
            return false;
        };
        each(item);
        // An unbounded mailbox counted it out when it was held.
        if self.room.is_some() || !was_held {
            self.count_out(lane);
        }
        true
    }

    fn counted(&self) -> usize {
        match &self.room {
            None => self.state.look().counted,
            Some(_) => self.state.look_at_both().counted,
        }
    }

    fn count_out(&self, lane: Lane) {
        match (&self.room, lane) {
            (None, _) => self.state.remove(),
            (Some(_), Lane::High) => self.state.take_extra(),
            (Some(_), Lane::Ordinary) => {
                self.state.take();
            }
        }
    }
}
