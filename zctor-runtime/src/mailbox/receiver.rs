//! The receiving end of a mailbox.

use flume::Drain;

use crate::mailbox::queue::{MailQueue, fill};
use crate::mailbox::stash::Place;
use crate::mailbox::state::View;
use crate::mailbox::{Lane, Mailbox};
use crate::util::shrink;

/// The length from which on a queue is taken at once, although it may still be growing.
const MANY: usize = 512;

/// The length below which a queue is taken at once as well: a pair of actors that have a few
/// messages for each other would otherwise wait at each of them.
const FEW: usize = 4;

/// The number of times in a row that an actor yields while its queue is between [`FEW`] and
/// [`MANY`] and growing. Actor and sender would otherwise contend for the lock every
/// few messages, which costs both of them several times the messages themselves.
const PATIENCE: u8 = 16;

/// The most messages that are handled before they are counted out together. Until then, the length
/// that others see is too high by as many.
const SIGHT: u8 = 128;

/// The receiving end, for one incarnation at a time. When it is dropped, the
/// messages that it had drained go back to the mailbox, in order; the message in
/// hand is gone.
#[derive(Debug)]
pub(crate) struct Inbox<'a, T, Q: MailQueue<T>> {
    mailbox: &'a Mailbox<T, Q>,
    /// Unbounded: the rest of a long queue that was taken with its memory.
    drained: Option<Box<Drain<'a, T>>>,
    /// Unbounded: received and not yet counted out, the one in hand included.
    unsettled: usize,
    /// Unbounded: how many of the messages that were counted at the last look are to
    /// be received before the next; [`SIGHT`] at most.
    in_sight: u8,
    /// Unbounded: how long the queue was when the actor last yielded to let it grow,
    /// and how many more times it may.
    seen: u16,
    patience: u8,
    /// Unbounded: the actor yields to a queue that grew while it was idle.
    woke_to_queue: bool,
    /// Bounded: the greatest length of the queue since its memory was last freed.
    longest: usize,
}

/// The result of [`Inbox::next`].
#[derive(Debug)]
pub(crate) enum Next<T> {
    Item(T),
    /// No message waits. The next sender schedules the actor, unless [`Inbox::rest`] returns false.
    Nothing,
    /// A sender has counted a message and not pushed it yet, or the queue should grow: the actor
    /// yields, and looks again.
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

impl<'a, T, Q: MailQueue<T>> Inbox<'a, T, Q> {
    pub(crate) fn new(mailbox: &'a Mailbox<T, Q>) -> Inbox<'a, T, Q> {
        let longest = match mailbox.room {
            None => 0,
            Some(_) => mailbox.state.len_of_both(),
        };
        Inbox {
            mailbox,
            drained: None,
            unsettled: 0,
            seen: 0,
            patience: PATIENCE,
            woke_to_queue: false,
            in_sight: 0,
            longest,
        }
    }

    /// Returns the next ordinary message, for a handler.
    pub(crate) fn next(&mut self) -> Next<T> {
        let mut item = None;
        let next = self.next_into(&mut item);
        next.and_then(|()| item.map_or(Next::Behind, Next::Item))
    }

    /// Like [`next`](Inbox::next), with the message in an empty `place`. Each enum that a message is
    /// returned in costs a copy, which waits for the one before.
    #[inline]
    pub(crate) fn next_into(&mut self, place: &mut Option<T>) -> Next<()> {
        if let Some(room) = &self.mailbox.room {
            return match self.pop_bounded(place) {
                true => {
                    let counted = self.mailbox.state.take();
                    self.longest = self.longest.max(counted);
                    if counted <= self.longest / shrink::SPARSE {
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
            if fill(place, drained.next()) {
                return Next::Item(());
            }
            self.drained = None;
        }
        if self.unsettled >= usize::from(self.in_sight) {
            let handled = self.unsettled;
            let view = self.look();
            if view.counted == 0 {
                return nothing(view);
            }
            let mut in_sight = view.counted;
            if Q::DRAINS && view.counted >= FEW {
                if self.lets_grow(view) {
                    let is_first_yield = self.patience == PATIENCE - 1;
                    self.woke_to_queue = handled == 0 && is_first_yield;
                    return Next::Behind;
                }
                if shrink::is_large::<T>(view.counted) {
                    match self.mailbox.drain() {
                        Some(drained) => return self.receive_all(drained, place),
                        // The queue is drained after the messages that stand before it.
                        None => in_sight = self.mailbox.returned(),
                    }
                }
            }
            self.in_sight = in_sight.min(SIGHT.into()) as u8;
        }
        match self.mailbox.pop_into(place) {
            true => {
                self.unsettled += 1;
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
    pub(crate) fn next_single(&mut self, place: &mut Option<T>) -> bool {
        let mailbox = self.mailbox;
        let is_single = mailbox.room.is_none() && mailbox.state.has_one();
        if is_single && mailbox.pop_into(place) {
            self.unsettled = 1;
        }
        place.is_some()
    }

    /// Goes idle after [`next_single`](Inbox::next_single). Returns false, and has no effect, if a
    /// message came meanwhile or the mailbox was closed.
    #[inline]
    pub(crate) fn rest_after_single(&mut self) -> bool {
        // With a branch: Rust 1.95 miscompiles `unsettled = usize::from(!rests); rests` if the caller
        // branches on the result (the MIR pass `SimplifyComparisonIntegral` drops the comparison).
        if !self.mailbox.state.settle_one() {
            return false;
        }
        self.unsettled = 0;
        true
    }

    /// Called once after [`Next::Behind`]. Returns true if a sender seems to be at work right now.
    pub(crate) fn take_back_off(&mut self) -> bool {
        !std::mem::take(&mut self.woke_to_queue)
    }

    /// Returns true if [`next_drained`](Inbox::next_drained) has a message.
    #[inline]
    pub(crate) fn has_drained(&self) -> bool {
        self.drained.as_ref().is_some_and(|it| it.len() > 0)
    }

    /// Like [`next`](Inbox::next), but only for messages that have left the queue already.
    #[inline]
    pub(crate) fn next_drained(&mut self) -> Option<T> {
        self.drained.as_mut()?.next()
    }

    /// Returns the next message of high priority, for a handler.
    #[inline]
    pub(crate) fn next_high(&mut self) -> Option<T> {
        let item = self.mailbox.pop_high()?;
        match &self.mailbox.room {
            None => self.unsettled += 1,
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
        match std::mem::take(&mut self.unsettled) {
            0 => self.mailbox.state.look(),
            unsettled => self.mailbox.state.settle(unsettled),
        }
    }

    /// Returns true if the queue is growing, and the actor should yield before it takes it.
    fn lets_grow(&mut self, view: View) -> bool {
        let grows = view.counted < MANY && view.counted > usize::from(self.seen);
        let yields = grows && self.patience > 0 && !view.closed;
        (self.seen, self.patience) = match yields {
            true => (view.counted as u16, self.patience - 1),
            false => (0, PATIENCE),
        };
        yields
    }

    fn receive_all(&mut self, drained: Drain<'a, T>, place: &mut Option<T>) -> Next<()> {
        self.unsettled += drained.len();
        match fill(place, self.drained.insert(Box::new(drained)).next()) {
            true => Next::Item(()),
            false => Next::Behind,
        }
    }

    /// Takes a message out of the queue of a bounded mailbox, if there is one. It is still counted.
    #[inline]
    fn pop_bounded(&mut self, place: &mut Option<T>) -> bool {
        let popped = self.mailbox.pop_into(place);
        if !popped && shrink::is_large::<T>(self.longest) {
            self.free_memory(0);
        }
        popped
    }

    /// Frees the memory of a bounded queue that was long, and has `left` messages now. They go back
    /// to their place.
    #[cold]
    fn free_memory(&mut self, left: usize) {
        let longest = std::mem::replace(&mut self.longest, left);
        if shrink::is_large::<T>(longest)
            && let Some(drained) = self.mailbox.drain()
        {
            self.mailbox.put_back(drained);
        }
    }

    /// Goes idle after [`Next::Nothing`]. Returns false if a message came meanwhile.
    pub(crate) fn rest(&mut self) -> bool {
        self.mailbox.room.is_none() || self.mailbox.state.rest(0)
    }

    // ---- for an actor that holds messages until they are ready

    /// Returns the next message of a lane, to be held.
    pub(crate) fn fetch(&mut self, lane: Lane) -> Next<T> {
        match (lane, &self.mailbox.room) {
            (Lane::High, room) => match self.mailbox.pop_high() {
                Some(item) => {
                    if room.is_none() {
                        self.unsettled += 1;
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
                        self.longest = self.longest.max(self.mailbox.state.len_of_both());
                        Next::Item(item)
                    }
                    // A sender that takes the place of a held message does it under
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

    pub(crate) fn hold(&mut self, lane: Lane, kind: usize, item: T)
    where
        T: Send + 'static,
    {
        self.mailbox.hold(lane, kind, item);
    }

    /// Finds the first held message that came after `place` and is the first of its kind. Returns
    /// its place, and the result of `look`.
    pub(crate) fn held_after<R>(
        &self,
        lane: Lane,
        place: Option<Place>,
        look: impl FnOnce(&T) -> R,
    ) -> Option<(Place, R)> {
        let mut held = self.mailbox.lock_held()?;
        let (place, item) = held.lane(lane).front_after(place)?;
        Some((place, look(item)))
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
        if self.mailbox.room.is_none() {
            return true;
        }
        let held = self.mailbox.lock_held();
        self.mailbox
            .state
            .rest(held.as_ref().map_or(0, |held| held.len()))
    }
}

impl<T, Q: MailQueue<T>> Mailbox<T, Q> {
    /// Takes the next message out of the queue. It is still counted in.
    pub(super) fn pop(&self) -> Option<T> {
        let mut item = None;
        self.pop_into(&mut item);
        item
    }

    /// Like [`pop`](Mailbox::pop). Returns true if `place` has a message now.
    // Each message passes here, and the compiler would not inline it by itself.
    #[inline(always)]
    fn pop_into(&self, place: &mut Option<T>) -> bool {
        if let Some(rare) = self.rare.get()
            && fill(place, rare.returned.pop())
        {
            return true;
        }
        self.queue.pop_into(place);
        place.is_some()
    }

    /// Takes all messages out of the queue, with its memory. `None` if they have to
    /// be taken one by one. They are still counted in.
    fn drain(&self) -> Option<Drain<'_, T>> {
        if self.returned() > 0 {
            return None;
        }
        self.queue.drain()
    }

    /// Puts drained messages back before all others in the queue.
    fn put_back(&self, drained: Drain<'_, T>) {
        if drained.len() > 0 {
            let returned = &self.rare().returned;
            drained.for_each(|item| returned.push(item));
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
        std::hint::cold_path();
        Next::Closed
    } else {
        Next::Nothing
    }
}

impl<T, Q: MailQueue<T>> Drop for Inbox<'_, T, Q> {
    fn drop(&mut self) {
        let unhandled = self.drained.take();
        if self.mailbox.room.is_none() && self.unsettled > 0 {
            let left = unhandled.as_ref().map_or(0, |drained| drained.len());
            self.mailbox.state.settle(self.unsettled - left);
        }
        if let Some(unhandled) = unhandled {
            self.mailbox.put_back(*unhandled);
        }
        // The next incarnation does not know how long the queue was.
        let left = self.mailbox.state.len_of_both();
        let is_short = left <= self.longest / shrink::SPARSE || !shrink::is_large::<T>(left);
        if self.mailbox.room.is_some() && is_short {
            self.free_memory(left);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mailbox::queue::{FlumeQueue, LockFreeQueue};
    use crate::mailbox::refused::Refused;

    /// Runs each test with both queues.
    macro_rules! with_both_queues {
        ($($test:ident,)*) => {
            mod flume {
                $(#[test]
                fn $test() {
                    super::$test::<super::FlumeQueue<usize>>();
                })*
            }
            mod lock_free {
                $(#[test]
                fn $test() {
                    super::$test::<super::LockFreeQueue<usize>>();
                })*
            }
        };
    }
    with_both_queues! {
        short_queue_is_taken_at_once,
        withdrawn_message_is_not_waited_for,
        drained_messages_go_back_in_order,
        emptied_mailbox_returns_drained_and_queued_messages,
        held_messages_stay_for_the_next_inbox,
        actor_with_held_messages_goes_idle,
        high_priority_messages_are_counted,
        taken_message_frees_its_place,
        single_message_is_counted_out_by_its_rest,
        message_behind_a_single_one_prevents_the_rest,
    }

    /// The two steps of a sender.
    impl<Q: MailQueue<usize>> Mailbox<usize, Q> {
        fn push(&self, item: usize) -> Result<bool, Refused> {
            let entered = self.state.enter(Lane::Ordinary, self.capacity());
            entered.inspect(|_| self.queue.push(item))
        }

        fn push_high(&self, item: usize) -> Result<bool, Refused> {
            let entered = self.state.enter(Lane::High, self.capacity());
            entered.inspect(|_| self.high().push(item))
        }
    }

    fn take<Q: MailQueue<usize>>(inbox: &mut Inbox<'_, usize, Q>) -> Option<usize> {
        loop {
            match inbox.next() {
                Next::Item(item) => return Some(item),
                Next::Behind => {}
                Next::Nothing | Next::Closed => return None,
            }
        }
    }

    #[test]
    fn actor_yields_while_the_queue_grows() {
        let mailbox = Mailbox::<_, FlumeQueue<_>>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        let mut left_alone = 0;
        (0..FEW).for_each(|_| drop(mailbox.push(0)));
        let first = loop {
            let _ = mailbox.push(left_alone);
            let _ = mailbox.push(left_alone);
            match inbox.next() {
                Next::Item(item) => break item,
                _ => left_alone += 1,
            }
        };
        assert_eq!((first, left_alone), (0, usize::from(PATIENCE)));
        assert!(
            matches!(inbox.next(), Next::Item(0)),
            "and then taken as it is"
        );
    }

    /// There is no lock to fight for, and nothing to gain.
    #[test]
    fn lock_free_queue_is_taken_while_it_grows() {
        let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        for n in 0..1000 {
            (0..2).for_each(|_| drop(mailbox.push(n)));
            assert!(matches!(inbox.next(), Next::Item(_)));
        }
    }

    /// One that is handled is counted out with the others that were seen.
    #[test]
    fn lock_free_messages_are_counted_out_together() {
        let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        (0..3).for_each(|n| drop(mailbox.push(n)));
        assert!(matches!(inbox.next(), Next::Item(0)));
        assert!(matches!(mailbox.push(3), Ok(false)), "it is at work");
        assert!(matches!(inbox.next(), Next::Item(1)));
        assert!(matches!(inbox.next(), Next::Item(2)));
        assert_eq!(mailbox.len(), 4);
        assert!(matches!(inbox.next(), Next::Item(3)));
        assert_eq!(mailbox.len(), 1, "the one in hand");
        assert!(matches!(inbox.next(), Next::Nothing));
        assert!(matches!(mailbox.push(4), Ok(true)), "it had gone idle");
    }

    /// Other threads see a long queue become shorter.
    #[test]
    fn long_lock_free_queue_is_counted_out_in_parts() {
        let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        (0..10 * usize::from(SIGHT)).for_each(|n| drop(mailbox.push(n)));
        for left in (0..10 * usize::from(SIGHT)).rev() {
            assert!(matches!(inbox.next(), Next::Item(_)));
            assert!((left..=left + usize::from(SIGHT)).contains(&mailbox.len()));
        }
        assert!(matches!(inbox.next(), Next::Nothing));
        assert_eq!(mailbox.len(), 0);
    }

    /// As when an actor is given up, whose task then comes back.
    #[test]
    fn lock_free_messages_may_be_evicted_after_the_look() {
        let mailbox = Mailbox::<_, LockFreeQueue<_>>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        (0..9).for_each(|n| drop(mailbox.push(n)));
        assert!(matches!(inbox.next(), Next::Item(0)));
        mailbox.close();
        mailbox.clear(&mut drop);
        assert!(matches!(inbox.next(), Next::Behind));
        assert!(matches!(inbox.next(), Next::Closed));
    }

    /// An actor that has a few messages is not made to wait for more.
    fn short_queue_is_taken_at_once<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        (0..FEW - 1).for_each(|n| drop(mailbox.push(n)));
        assert!(matches!(inbox.next(), Next::Item(0)));
    }

    fn single_message_is_counted_out_by_its_rest<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        for n in 0..3 {
            let mut place = None;
            assert!(!inbox.next_single(&mut place));
            assert!(matches!(mailbox.push(n), Ok(true)), "it was idle");
            assert!(inbox.next_single(&mut place) && place == Some(n));
            assert!(inbox.rest_after_single());
        }
        drop(inbox);
        assert_eq!(mailbox.len(), 0);
    }

    fn message_behind_a_single_one_prevents_the_rest<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        let _ = mailbox.push(0);
        assert!(inbox.next_single(&mut None));
        assert!(matches!(mailbox.push(1), Ok(false)), "it is at work");
        assert!(!inbox.rest_after_single());
        assert!(matches!(inbox.next(), Next::Item(1)));
        assert!(matches!(inbox.next(), Next::Nothing));
        let _ = mailbox.push(2);
        assert!(inbox.next_single(&mut None));
        mailbox.close();
        assert!(!inbox.rest_after_single());
        assert!(matches!(inbox.next(), Next::Closed));
    }

    fn withdrawn_message_is_not_waited_for<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        let mut inbox = Inbox::new(&mailbox);
        let _ = mailbox.push(1);
        // As it looks while a sender at a closed door is half-way.
        let _ = mailbox.state.enter(Lane::Ordinary, None);
        mailbox.close();
        assert!(matches!(inbox.next(), Next::Item(1)));
        assert!(matches!(inbox.next(), Next::Behind));
        assert!(matches!(inbox.next(), Next::Behind));
        mailbox.state.settle(1);
        assert!(matches!(inbox.next(), Next::Closed));
    }

    fn drained_messages_go_back_in_order<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        for n in 0..MANY {
            assert_eq!(mailbox.push(n).ok(), Some(n == 0));
        }
        let mut first = Inbox::new(&mailbox);
        assert_eq!((take(&mut first), take(&mut first)), (Some(0), Some(1)));
        drop(first);
        assert_eq!(mailbox.len(), MANY - 2);
        let _ = mailbox.push(MANY);
        let mut second = Inbox::new(&mailbox);
        let rest: Vec<_> = std::iter::from_fn(|| take(&mut second)).collect();
        assert_eq!(rest, (2..=MANY).collect::<Vec<_>>());
        drop(second);
        assert_eq!(mailbox.len(), 0);
    }

    fn emptied_mailbox_returns_drained_and_queued_messages<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(None);
        for n in 0..=MANY {
            let _ = mailbox.push(n);
        }
        let mut inbox = Inbox::new(&mailbox);
        assert_eq!(take(&mut inbox), Some(0));
        drop(inbox);
        let mut rest = Vec::new();
        mailbox.empty(&mut |n| rest.push(n));
        assert_eq!(rest, (1..=MANY).collect::<Vec<_>>());
        assert!(matches!(mailbox.push(9), Err(Refused::Closed)));
    }

    fn hold_next<Q: MailQueue<usize>>(inbox: &mut Inbox<'_, usize, Q>) {
        let item = loop {
            match inbox.fetch(Lane::Ordinary) {
                Next::Item(item) => break item,
                Next::Behind => {}
                other => panic!("{other:?}"),
            }
        };
        inbox.hold(Lane::Ordinary, item % 2, item);
    }

    /// A crash loses nothing: the next incarnation is offered what was held,
    /// then what was drained, then the queue.
    fn held_messages_stay_for_the_next_inbox<Q: MailQueue<usize>>() {
        for capacity in [None, Some(MANY)] {
            let mailbox = Mailbox::<_, Q>::new(capacity);
            for n in 0..MANY {
                let _ = mailbox.push(n);
            }
            let mut first = Inbox::new(&mailbox);
            (0..10).for_each(|_| hold_next(&mut first));
            assert_eq!(first.release(Lane::Ordinary, 1), Some(1));
            drop(first);
            assert_eq!(mailbox.len(), MANY - 1);
            let mut second = Inbox::new(&mailbox);
            let held = |inbox: &Inbox<'_, usize, Q>, after| {
                inbox.held_after(Lane::Ordinary, after, |item| *item)
            };
            assert_eq!(held(&second, None), Some((0, 0)));
            assert_eq!(held(&second, Some(0)), Some((3, 3)));
            assert_eq!(held(&second, Some(3)), None);
            hold_next(&mut second);
            assert_eq!(second.release(Lane::Ordinary, 1), Some(3));
            let mut rest = Vec::new();
            drop(second);
            mailbox.empty(&mut |n| rest.push(n));
            let expected: Vec<_> = [0, 2].into_iter().chain(4..MANY).collect();
            assert_eq!(rest, expected, "in the order of arrival");
            assert_eq!(mailbox.len(), 0);
        }
    }

    /// It does not look again and again, and is woken by the next message.
    fn actor_with_held_messages_goes_idle<Q: MailQueue<usize>>() {
        for capacity in [None, Some(3)] {
            let mailbox = Mailbox::<_, Q>::new(capacity);
            let _ = mailbox.push(0);
            let _ = mailbox.push_high(1);
            let mut inbox = Inbox::new(&mailbox);
            match inbox.fetch(Lane::High) {
                Next::Item(item) => inbox.hold(Lane::High, 1, item),
                other => panic!("{other:?}"),
            }
            hold_next(&mut inbox);
            assert!(!matches!(inbox.fetch(Lane::Ordinary), Next::Item(_)));
            assert!(matches!(inbox.fetch(Lane::Ordinary), Next::Nothing));
            assert!(inbox.rest_holding());
            assert_eq!(mailbox.len(), 2);
            assert!(matches!(mailbox.push(2), Ok(true)), "woken");
            assert!(capacity.is_none() || !inbox.rest_holding());
            hold_next(&mut inbox);
            assert!(matches!(inbox.fetch(Lane::Ordinary), Next::Nothing));
            assert!(inbox.rest_holding());
            assert!(matches!(mailbox.push_high(3), Ok(true)), "woken");
            mailbox.close();
            assert!(matches!(inbox.fetch(Lane::High), Next::Item(3)));
        }
    }

    fn high_priority_messages_are_counted<Q: MailQueue<usize>>() {
        for capacity in [None, Some(2)] {
            let mailbox = Mailbox::<_, Q>::new(capacity);
            let mut inbox = Inbox::new(&mailbox);
            for n in 0..4 {
                assert!(mailbox.push_high(n).is_ok());
            }
            assert!(mailbox.push(4).is_ok() && mailbox.push(5).is_ok());
            assert_eq!(mailbox.push(6).is_ok(), capacity.is_none());
            let high: Vec<_> = std::iter::from_fn(|| inbox.next_high()).collect();
            assert_eq!(high, [0, 1, 2, 3]);
            assert_eq!(take(&mut inbox), Some(4));
            drop(inbox);
            assert!(mailbox.push_high(7).is_ok());
            let mut rest = Vec::new();
            mailbox.empty(&mut |n| rest.push(n));
            assert_eq!(rest.len(), if capacity.is_none() { 3 } else { 2 });
            assert_eq!(rest[0], 7);
            assert_eq!(mailbox.len(), 0);
        }
    }

    fn taken_message_frees_its_place<Q: MailQueue<usize>>() {
        let mailbox = Mailbox::<_, Q>::new(Some(2));
        let mut inbox = Inbox::new(&mailbox);
        assert!(
            matches!(mailbox.push(1), Ok(false)),
            "a new actor is scheduled already"
        );
        assert!(mailbox.push(2).is_ok());
        assert!(matches!(mailbox.push(3), Err(Refused::Full)));
        assert_eq!(take(&mut inbox), Some(1));
        assert!(mailbox.push(3).is_ok());
        assert_eq!(mailbox.evict_oldest(), Some(2));
        assert!(mailbox.push(4).is_ok());
        assert_eq!((take(&mut inbox), take(&mut inbox)), (Some(3), Some(4)));
        assert!(matches!(inbox.next(), Next::Nothing));
        assert!(inbox.rest());
        assert!(
            matches!(mailbox.push(5), Ok(true)),
            "a resting actor is woken"
        );
    }
}
