//! A queue of wakers, for futures that wait for a condition.

use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::task::Waker;

use crate::util::cold_option::ColdOption;
use crate::util::{catch_panic, shrink};

/// Wakers in the order of their tickets. A future keeps its ticket across polls, so it keeps its turn
/// if it was woken in vain.
///
/// The queue is small until a future waits. It is a deque and not a map, since a deque keeps its
/// memory: a future that waits for a short time, such as an ask, allocates nothing.
#[derive(Debug, Default)]
pub struct WaitQueue(ColdOption<Box<Entries>>);

#[derive(Debug, Default)]
struct Entries {
    /// The number of tickets that were given.
    given: u64,
    /// The only waker, which then needs no deque. If it is set, `waiting` is empty.
    first: Option<(Ticket, Waker)>,
    waiting: VecDeque<(Ticket, Waker)>,
}

/// All wakers of a queue.
#[derive(Debug, Default)]
#[must_use = "the futures are not woken yet"]
pub struct Wakers {
    first: Option<Waker>,
    rest: Option<VecDeque<(Ticket, Waker)>>,
}

impl Wakers {
    /// Wakes them. Called without the lock that guards the queue.
    #[inline]
    pub fn wake(self) {
        if let Some(waker) = self.first {
            catch_panic::wake(waker);
        }
        if let Some(rest) = self.rest {
            wake_each(rest);
        }
    }
}

#[cold]
fn wake_each(wakers: VecDeque<(Ticket, Waker)>) {
    for (_, waker) in wakers {
        catch_panic::wake(waker);
    }
}

/// A position in a [`WaitQueue`]. Never zero, so that an `Option` of it is one word.
pub type Ticket = NonZeroU64;

impl WaitQueue {
    /// Adds `waker` at the position of `ticket`, or at the end if there is none yet. Returns the waker
    /// that was there, for the caller to drop: wakers are foreign code, so they are cloned, woken and
    /// dropped without the lock that guards this queue.
    #[must_use]
    pub fn register(&mut self, ticket: &mut Option<Ticket>, waker: Waker) -> Option<Waker> {
        let ticket = self.give_ticket(ticket);
        let entries = self.0.get_or_insert_default();
        if entries.waiting.is_empty() && entries.first.as_ref().is_none_or(|it| it.0 == ticket) {
            return entries.first.replace((ticket, waker)).map(|(_, old)| old);
        }
        if let Some(first) = entries.first.take() {
            entries.waiting.push_front(first);
        }
        match entries.find(ticket) {
            Ok(position) => {
                let (_, old) = entries.waiting.get_mut(position)?;
                Some(std::mem::replace(old, waker))
            }
            Err(position) => {
                if position == entries.waiting.len() {
                    entries.waiting.push_back((ticket, waker));
                } else {
                    entries.waiting.insert(position, (ticket, waker));
                }
                None
            }
        }
    }

    /// Fills an empty `ticket` with the next one, and returns it.
    pub fn give_ticket(&mut self, ticket: &mut Option<Ticket>) -> Ticket {
        *ticket.get_or_insert_with(|| {
            let entries = self.0.get_or_insert_default();
            let ticket = Ticket::MIN.saturating_add(entries.given);
            entries.given = ticket.get();
            ticket
        })
    }

    /// Returns the waker of `ticket`. None if it was woken.
    pub fn waker_mut(&mut self, ticket: Ticket) -> Option<&mut Waker> {
        let entries = self.0.as_mut()?;
        let position = entries.find(ticket).ok();
        let first = entries.first.as_mut().filter(|first| first.0 == ticket);
        let (_, waker) = first.or_else(|| entries.waiting.get_mut(position?))?;
        Some(waker)
    }

    /// Moves all wakers to `taken`. Their tickets stay in the queue, until their futures leave new wakers.
    pub fn take_wakers(&mut self, taken: &mut Vec<Waker>) {
        if let Some(Entries { first, waiting, .. }) = self.0.as_deref_mut() {
            for (_, waker) in first.iter_mut().chain(waiting) {
                taken.push(std::mem::replace(waker, Waker::noop().clone()));
            }
        }
    }

    /// Removes `ticket`, and returns its waker for the caller to drop. None if it was woken already.
    #[must_use]
    pub fn leave(&mut self, ticket: Ticket) -> Option<Waker> {
        let entries = self.0.as_mut()?;
        if let Some((_, waker)) = entries.first.take_if(|first| first.0 == ticket) {
            return Some(waker);
        }
        let position = entries.find(ticket).ok()?;
        let left = entries.waiting.remove(position);
        shrink::trim(&mut entries.waiting);
        left.map(|(_, waker)| waker)
    }

    pub fn first(&self) -> Option<Ticket> {
        let entries = self.0.as_ref()?;
        let (ticket, _) = entries.first.as_ref().or(entries.waiting.front())?;
        Some(*ticket)
    }

    /// Removes the first waker, for the caller to wake.
    pub fn pop(&mut self) -> Option<(Ticket, Waker)> {
        let entries = self.0.as_mut()?;
        let first = entries.first.take();
        first.or_else(|| shrink::pop(&mut entries.waiting))
    }

    /// Removes all wakers, for the caller to wake.
    pub fn take_all(&mut self) -> Wakers {
        let Some(Entries { first, waiting, .. }) = self.0.as_deref_mut() else {
            return Wakers::default();
        };
        Wakers {
            first: first.take().map(|(_, waker)| waker),
            rest: (!waiting.is_empty()).then(|| std::mem::take(waiting)),
        }
    }

    #[expect(clippy::len_without_is_empty, reason = "no caller needs it")]
    pub fn len(&self) -> usize {
        let len = |it: &Entries| usize::from(it.first.is_some()) + it.waiting.len();
        self.0.as_deref().map_or(0, len)
    }
}

impl Entries {
    fn find(&self, ticket: Ticket) -> Result<usize, usize> {
        self.waiting
            .binary_search_by_key(&ticket, |(ticket, _)| *ticket)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(wakers: Wakers) -> usize {
        wakers.first.iter().count() + wakers.rest.map_or(0, |rest| rest.len())
    }

    #[test]
    fn ticket_keeps_its_turn_across_polls() {
        let mut waiters = WaitQueue::default();
        let (mut a, mut b) = (None, None);
        let _ = waiters.register(&mut a, Waker::noop().clone());
        let _ = waiters.register(&mut b, Waker::noop().clone());
        assert!(waiters.pop().is_some());
        let _ = waiters.register(&mut a, Waker::noop().clone());
        assert_eq!(waiters.len(), 2);
        assert!(waiters.pop().is_some());
        assert!(waiters.leave(a.unwrap()).is_none(), "a was first again");
        assert!(waiters.leave(b.unwrap()).is_some());
        assert!(waiters.pop().is_none());
    }

    #[test]
    fn woken_ticket_returns_before_later_ones() {
        let mut waiters = WaitQueue::default();
        let mut tickets = [None; 4];
        for ticket in &mut tickets {
            let _ = waiters.register(ticket, Waker::noop().clone());
        }
        assert!(waiters.pop().is_some() && waiters.pop().is_some());
        let _ = waiters.register(&mut tickets[1], Waker::noop().clone());
        let _ = waiters.register(&mut tickets[0], Waker::noop().clone());
        assert_eq!(waiters.len(), 4);
        for ticket in [tickets[0], tickets[1]] {
            assert!(waiters.pop().is_some());
            assert!(waiters.leave(ticket.unwrap()).is_none(), "it was first");
        }
        assert!(waiters.leave(tickets[3].unwrap()).is_some());
        assert_eq!(count(waiters.take_all()), 1);
        let mut late = None;
        let _ = waiters.register(&mut late, Waker::noop().clone());
        assert!(
            !tickets.contains(&late),
            "one that is out is not used again"
        );
        assert!(waiters.leave(late.unwrap()).is_some());
        assert!(waiters.leave(tickets[2].unwrap()).is_none());
    }

    #[test]
    fn ticket_registered_twice_has_one_position() {
        let mut waiters = WaitQueue::default();
        let mut ticket = None;
        let _ = waiters.register(&mut ticket, Waker::noop().clone());
        let _ = waiters.register(&mut ticket, Waker::noop().clone());
        assert_eq!(count(waiters.take_all()), 1);
        assert_eq!(waiters.len(), 0);
    }
}
