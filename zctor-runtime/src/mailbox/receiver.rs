//! The receiving end of a mailbox.

use std::hint::cold_path;

use crate::mailbox::queue::{MailQueue, fill};
use crate::mailbox::stash::Position;
use crate::mailbox::state::View;
use crate::mailbox::taken::Taken;
use crate::mailbox::{Lane, Mailbox};
use crate::util::shrink;

/// The length from which on a queue is taken at once, although it may still be growing.
const MANY: usize = 512;

/// A queue that has grown by fewer messages is taken immediately too: a pair of actors that have a few
/// messages for each other would otherwise wait at each of them, and an ask would wait for a trickle.
const FEW: usize = 4;

/// The number of times in a row that an actor spins while its queue is between [`FEW`] and [`MANY`] and growing. Actor
/// and sender would otherwise contend for the lock every few messages, which costs both of them several times the
/// messages themselves. A yield instead would last a round of all other tasks, in which a steady trickle is growth too.
const PATIENCE: u8 = 16;

/// The spins of one such wait, about a third of a microsecond. In a longer one, callers that ask from another thread
/// would look like a burst, while those that were answered wait for this thread.
const SPINS: u32 = 16;

/// The length from which on a queue is taken with its memory, under one lock instead of one for each message.
const WORTH_DRAINING: usize = 16;

/// The most messages that are handled before they are counted out together.
const SIGHT: u8 = 128;

/// The receiving end, for one incarnation at a time. When it is dropped, the
/// messages that it had drained go back to the mailbox, in order; the message in
/// hand is gone.
#[allow(missing_debug_implementations)]
pub struct Inbox<'a, T, Q: MailQueue<T>> {
    mailbox: &'a Mailbox<T, Q>,
    /// Unbounded: the rest of a long queue that was taken with its memory.
    drained: Option<Box<Q::Drained<'a>>>,
    /// Unbounded: received and not yet counted out, the one in hand included.
    taken: &'a Taken,
    /// Unbounded: how many of the messages that were counted at the last look are to
    /// be received before the next; [`SIGHT`] at most.
    in_sight: u8,
    /// Unbounded: how long the queue was at the last look.
    seen: u16,
    /// Bounded: the greatest length of the queue since its memory was last freed. Two counts of 31 bits fit.
    longest: u32,
}

/// The result of [`Inbox::next`].
#[derive(Debug)]
pub enum Next<T> {
    Item(T),
    /// No message waits. The next sender schedules the actor, unless [`Inbox::rest`] returns false.
    Nothing,
    /// A sender has counted a message and not pushed it yet: the actor yields, and looks again.
    Behind,
    /// The mailbox is closed and empty.
    Closed,
}

impl<T> Next<T> {
    #[inline]
    pub(crate) fn and_then<U>(self, then: impl FnOnce(T) -> Next<U>) -> Next<U> {
        match self {
            Next::Item(item) => then(item),
            Next::Nothing => Next::Nothing,
            Next::Behind => Next::Behind,
            Next::Closed => Next::Closed,
        }
    }
}

/// Returns true if a queue that had `known` messages is worth waiting for.
#[inline]
fn is_growing(view: View, known: usize) -> bool {
    !view.closed && (known + FEW..MANY).contains(&view.counted)
}

fn spin() {
    (0..SPINS).for_each(|_| std::hint::spin_loop());
}

impl<'a, T, Q: MailQueue<T>> Inbox<'a, T, Q> {
    pub fn new(mailbox: &'a Mailbox<T, Q>, taken: &'a Taken) -> Inbox<'a, T, Q> {
        let longest = match mailbox.room {
            None => 0,
            Some(_) => mailbox.state.len_of_both() as u32,
        };
        Inbox {
            mailbox,
            drained: None,
            taken,
            seen: 0,
            in_sight: 0,
            longest,
        }
    }

    /// Returns the next ordinary message, for a handler.
    #[expect(
        clippy::should_implement_trait,
        reason = "it returns more than a message"
    )]
    pub fn next(&mut self) -> Next<T> {
        let mut item = None;
        let next = self.next_into(&mut item);
        next.and_then(|()| item.map_or(Next::Behind, Next::Item))
    }

    /// Like [`next`](Inbox::next), with the message in an empty `slot`. Each enum that a message is
    /// returned in costs a copy, which waits for the one before.
    #[inline]
    pub(crate) fn next_into(&mut self, slot: &mut Option<T>) -> Next<()> {
        if let Some(room) = &self.mailbox.room {
            return match self.pop_bounded(slot) {
                true => {
                    let counted = self.mailbox.state.take();
                    self.longest = self.longest.max(counted as u32);
                    if counted <= self.longest as usize / shrink::SPARSE {
                        self.free_memory(counted);
                    }
                    room.offer();
                    Next::Item(())
                }
                false => match self.mailbox.state.look_at_both() {
                    View { counted: 0, closed } => nothing(View { counted: 0, closed }),
                    _ => Next::Behind,
                },
            };
        }
        if let Some(drained) = &mut self.drained {
            if fill(slot, drained.next()) {
                self.count_taken();
                return Next::Item(());
            }
            self.drained = None;
        }
        let handled = self.taken.count();
        if handled >= u16::from(self.in_sight) {
            let mut view = self.look();
            if view.counted == 0 {
                return nothing(view);
            }
            // A queue to which the actor wakes shows no sender that is still at work, and a caller may be waiting in it.
            if handled > 0 && is_growing(view, self.seen.saturating_sub(handled).into()) {
                view = self.let_grow(view);
            }
            self.seen = view.counted.min(u16::MAX.into()) as u16;
            let mut in_sight = view.counted;
            if view.counted >= WORTH_DRAINING || shrink::is_large::<T>(view.counted) {
                match self.mailbox.drain() {
                    Some(drained) => return self.receive_all(drained, slot),
                    // The queue is drained after the messages that stand before it.
                    None if self.mailbox.returned() > 0 => in_sight = self.mailbox.returned(),
                    None => {}
                }
            }
            self.in_sight = in_sight.min(SIGHT.into()) as u8;
        }
        match self.mailbox.pop_into(slot) {
            true => {
                self.count_taken();
                Next::Item(())
            }
            // Some are counted and not pushed yet, or were taken from outside.
            false => {
                self.in_sight = 0;
                Next::Behind
            }
        }
    }

    /// Like [`next_into`](Inbox::next_into) right after a rest, but only takes a message that is
    /// alone in an unbounded mailbox.
    #[inline]
    pub(crate) fn next_single(&mut self, slot: &mut Option<T>) -> bool {
        let mailbox = self.mailbox;
        let is_single = mailbox.room.is_none() && mailbox.state.has_one();
        if is_single && mailbox.pop_into(slot) {
            self.taken.add_first();
        }
        slot.is_some()
    }

    /// Goes idle after [`next_single`](Inbox::next_single). Returns false, and has no effect, if a
    /// message came meanwhile or the mailbox was closed.
    #[inline]
    pub(crate) fn rest_after_single(&mut self) -> bool {
        self.taken.settle_one(&self.mailbox.state)
    }

    /// Like [`next`](Inbox::next), but only for messages that have left the queue already.
    #[inline]
    pub(crate) fn next_drained(&mut self) -> Option<T> {
        let next = self.drained.as_mut()?.next();
        if next.is_some() {
            self.count_taken();
        }
        next
    }

    /// Notes that a message has left an unbounded mailbox, which still counts it.
    #[inline]
    fn count_taken(&mut self) {
        if !self.taken.try_add() {
            self.count_out_earlier();
        }
    }

    #[cold]
    fn count_out_earlier(&mut self) {
        self.look();
        self.taken.add_first();
    }

    /// Returns the next message of high priority, for a handler.
    #[inline]
    pub fn next_high(&mut self) -> Option<T> {
        let item = self.mailbox.pop_high()?;
        match &self.mailbox.room {
            None => self.count_taken(),
            Some(_) => self.mailbox.state.take_extra(),
        }
        Some(item)
    }

    /// Returns how many messages were pushed and are not taken yet, held ones included.
    pub(crate) fn ahead(&self) -> usize {
        let drained = self.drained.as_ref().map_or(0, |drained| drained.len());
        drained + self.mailbox.waiting()
    }

    /// Counts handled messages out, and returns how many are left.
    fn look(&mut self) -> View {
        self.in_sight = 0;
        self.taken.settle(&self.mailbox.state)
    }

    /// Waits while a sender on another thread lengthens the queue quickly. Returns the last look.
    #[cold]
    fn let_grow(&mut self, mut view: View) -> View {
        for _ in 0..PATIENCE {
            spin();
            let before = std::mem::replace(&mut view, self.look());
            if !is_growing(view, before.counted) {
                break;
            }
        }
        view
    }

    fn receive_all(&mut self, drained: Q::Drained<'a>, slot: &mut Option<T>) -> Next<()> {
        match fill(slot, self.drained.insert(Box::new(drained)).next()) {
            true => {
                self.count_taken();
                Next::Item(())
            }
            false => Next::Behind,
        }
    }

    /// Takes a message out of the queue of a bounded mailbox, if there is one. It is still counted.
    #[inline]
    fn pop_bounded(&mut self, slot: &mut Option<T>) -> bool {
        // The count is cheaper to read than the queue.
        let popped = self.mailbox.state.ordinary() > 0 && self.mailbox.pop_into(slot);
        if !popped && shrink::is_large::<T>(self.longest as usize) {
            self.free_memory(0);
        }
        popped
    }

    /// Frees the memory of a bounded queue that was long, and has `left` messages now. They go back
    /// to their position.
    #[cold]
    fn free_memory(&mut self, left: usize) {
        let longest = std::mem::replace(&mut self.longest, left as u32) as usize;
        if shrink::is_large::<T>(longest)
            && let Some(drained) = self.mailbox.drain()
        {
            self.mailbox.put_back(drained);
        }
    }

    /// Goes idle after [`Next::Nothing`]. Returns false if a message came meanwhile.
    pub(crate) fn rest(&mut self) -> bool {
        match &self.mailbox.room {
            None => true,
            Some(room) => room.rest(&self.mailbox.state),
        }
    }

    /// Called after [`Next::Nothing`] by an actor that does not go idle, because it has a message of its own.
    pub(crate) fn end_debt(&self) {
        if let Some(room) = self.mailbox.room.as_ref().filter(|room| room.end_debt()) {
            room.offer_spare(&self.mailbox.state);
        }
    }

    // ---- for an actor that holds messages until they are ready

    /// Returns the next message of a lane, to be held.
    pub(crate) fn fetch(&mut self, lane: Lane) -> Next<T> {
        match (lane, &self.mailbox.room) {
            (Lane::High, room) => match self.mailbox.pop_high() {
                Some(item) => {
                    if room.is_none() {
                        self.count_taken();
                    }
                    Next::Item(item)
                }
                None => Next::Nothing,
            },
            (Lane::Ordinary, None) => self.next(),
            (Lane::Ordinary, Some(_)) => {
                let mut item = None;
                self.pop_bounded(&mut item);
                match item {
                    Some(item) => {
                        self.longest = self.longest.max(self.mailbox.state.len_of_both() as u32);
                        Next::Item(item)
                    }
                    // A sender that takes the slot of a held message does it under
                    // the same lock, before it pushes its own.
                    None => {
                        let held = self.mailbox.lock_held();
                        let view = self.mailbox.state.look_at_both();
                        match view.counted == held.map_or(0, |held| held.len()) {
                            true => nothing(view),
                            false => Next::Behind,
                        }
                    }
                }
            }
        }
    }

    /// Holds a message back. `has_left` tells if it is an ask whose caller has left.
    pub(crate) fn hold(&mut self, lane: Lane, kind: usize, item: T, has_left: fn(&T) -> bool)
    where
        T: Send + 'static,
    {
        self.mailbox.hold(lane, kind, item, has_left);
    }

    /// Finds the first held message that came after `position` and is the first of its kind. Returns
    /// its position, and the result of `look`.
    pub(crate) fn held_after<R>(
        &self,
        lane: Lane,
        position: Option<Position>,
        look: impl FnOnce(&T) -> R,
    ) -> Option<(Position, R)> {
        let mut held = self.mailbox.lock_held()?;
        let (position, item) = held.lane(lane).front_after(position)?;
        Some((position, look(item)))
    }

    /// Returns the first held message of a kind, for a handler.
    pub(crate) fn release(&mut self, lane: Lane, kind: usize) -> Option<T> {
        let item = self.mailbox.lock_held()?.lane(lane).take(kind)?;
        if self.mailbox.room.is_some() {
            match lane {
                Lane::High => self.mailbox.state.take_extra(),
                Lane::Ordinary => {
                    self.mailbox.state.take();
                    self.mailbox.offer_room();
                }
            }
        }
        Some(item)
    }

    /// Like [`rest`](Inbox::rest), for an actor that holds messages.
    pub(crate) fn rest_holding(&mut self) -> bool {
        let Some(room) = &self.mailbox.room else {
            return true;
        };
        let (held, state) = (self.mailbox.lock_held(), &self.mailbox.state);
        let is_idle = state.rest(held.as_ref().map_or(0, |held| held.len()));
        // A waker is foreign code.
        drop(held);
        room.end_debt();
        room.offer_spare(state);
        is_idle
    }
}

impl<T, Q: MailQueue<T>> Mailbox<T, Q> {
    /// Takes the next message out of the queue. It is still counted in.
    pub(super) fn pop(&self) -> Option<T> {
        let mut item = None;
        self.pop_into(&mut item);
        item
    }

    /// Like [`pop`](Mailbox::pop). Returns true if `slot` has a message now.
    // Each message passes here, and the compiler would not inline it by itself.
    #[inline(always)]
    fn pop_into(&self, slot: &mut Option<T>) -> bool {
        if let Some(rare) = self.rare.get()
            && fill(slot, rare.returned.pop())
        {
            return true;
        }
        fill(slot, self.queue.pop())
    }

    /// Takes many messages out of the queue, with their memory. `None` if they have to
    /// be taken one by one. They are still counted in.
    fn drain(&self) -> Option<Q::Drained<'_>> {
        if self.returned() > 0 {
            return None;
        }
        self.queue.drain()
    }

    /// Puts drained messages back before all others in the queue.
    fn put_back(&self, drained: Q::Drained<'_>) {
        for item in drained {
            self.rare().returned.push(item);
        }
    }

    /// Returns how many messages were put back and are not taken again.
    fn returned(&self) -> usize {
        self.rare.get().map_or(0, |rare| rare.returned.len())
    }

    /// Returns how many messages were pushed and are not taken, held ones included.
    fn waiting(&self) -> usize {
        self.queue.len() + self.returned() + self.held()
    }
}

fn nothing<T>(view: View) -> Next<T> {
    if view.closed {
        cold_path();
        Next::Closed
    } else {
        Next::Nothing
    }
}

impl<T, Q: MailQueue<T>> Drop for Inbox<'_, T, Q> {
    fn drop(&mut self) {
        let unhandled = self.drained.take();
        if self.taken.count() > 0 {
            self.look();
        }
        if let Some(unhandled) = unhandled {
            self.mailbox.put_back(*unhandled);
        }
        // The next incarnation does not know how long the queue was.
        let left = self.mailbox.state.len_of_both();
        let is_short =
            left <= self.longest as usize / shrink::SPARSE || !shrink::is_large::<T>(left);
        if self.mailbox.room.is_some() && is_short {
            self.free_memory(left);
        }
    }
}

#[cfg(test)]
#[path = "receiver_tests.rs"]
mod tests;
