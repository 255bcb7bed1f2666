//! The messages of a mailbox that the hook `ready` holds back.
//!
//! An ask whose caller has left may never become ready, and would keep its slot permanently. So a caller that
//! leaves counts a *withdrawal* here and wakes the actor, which then searches for such asks.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Mutex, MutexGuard};

use crate::mailbox::queue::MailQueue;
use crate::mailbox::stash::Stash;
use crate::mailbox::{Lane, Mailbox};
use crate::util::lock::lock;

/// A search reads all held messages. So it waits until one in this many is withdrawn, or the mailbox is full.
const SEARCH_SHARE: usize = 64;

/// Type-erased, so that [`Stash`] is compiled only for states with the hook `ready`.
pub(super) trait AnyHeld<T>: Send + Sync {
    fn all(&self) -> &Mutex<Held<T>>;
    fn len(&self) -> usize;
    fn take_oldest(&self, lane: Lane) -> Option<T>;
}

impl<T: Send> AnyHeld<T> for Mutex<Held<T>> {
    fn all(&self) -> &Mutex<Held<T>> {
        self
    }

    fn len(&self) -> usize {
        lock(self).len()
    }

    fn take_oldest(&self, lane: Lane) -> Option<T> {
        lock(self).lane(lane).take_oldest()
    }
}

/// Messages that were not ready, lane by lane.
pub(crate) struct Held<T> {
    high: Stash<T>,
    ordinary: Stash<T>,
    /// The callers that have left since the last search. Their asks need not be among the held messages.
    withdrawals: usize,
}

impl<T> Held<T> {
    pub(crate) fn len(&self) -> usize {
        self.high.len() + self.ordinary.len()
    }

    fn is_search_due(&self, capacity: Option<usize>) -> bool {
        let is_full = capacity.is_some_and(|capacity| self.ordinary.len() >= capacity);
        self.withdrawals > 0 && (is_full || self.withdrawals >= self.len() / SEARCH_SHARE)
    }

    pub(crate) fn lane(&mut self, lane: Lane) -> &mut Stash<T> {
        match lane {
            Lane::High => &mut self.high,
            Lane::Ordinary => &mut self.ordinary,
        }
    }
}

impl<T, Q: MailQueue<T>> Mailbox<T, Q> {
    fn any_held(&self) -> Option<&dyn AnyHeld<T>> {
        Some(&**self.rare.get()?.held.get()?)
    }

    /// Locks the held messages, if there have been any.
    pub(super) fn lock_held(&self) -> Option<MutexGuard<'_, Held<T>>> {
        Some(lock(self.any_held()?.all()))
    }

    /// Returns how many messages are held.
    pub(crate) fn held(&self) -> usize {
        match self.any_held() {
            Some(held) => held.len(),
            None => 0,
        }
    }

    /// Takes the message that has been held longest.
    pub(super) fn take_held(&self, lane: Lane) -> Option<T> {
        self.any_held()?.take_oldest(lane)
    }

    fn lock_or_make_held(&self) -> MutexGuard<'_, Held<T>>
    where
        T: Send + 'static,
    {
        let held = self.rare().held.get_or_init(|| {
            Box::new(Mutex::new(Held {
                high: Stash::new(),
                ordinary: Stash::new(),
                withdrawals: 0,
            }))
        });
        lock(held.all())
    }

    /// Holds `items` before all other messages, whatever the capacity. They are not counted in yet. Called by the
    /// actor's task, between two incarnations.
    pub fn hold_first(&self, items: Vec<(Lane, T)>, kind: fn(&T) -> usize)
    where
        T: Send + 'static,
    {
        if items.is_empty() {
            return;
        }
        let mut held = self.lock_or_make_held();
        // Any of them may be an ask whose caller has left.
        held.withdrawals += 1;
        for (lane, item) in items.into_iter().rev() {
            if self.room.is_some() {
                self.state.enter_closed(lane, true);
            }
            held.lane(lane).put_first(kind(&item), item);
        }
    }

    /// Takes `count` slots of a bounded mailbox for messages that another actor holds, and frees those of the last call.
    pub fn set_held_elsewhere(&self, count: usize) {
        let count = u32::try_from(count).unwrap_or(u32::MAX);
        if let Some(room) = &self.room
            && room.held_elsewhere.swap(count, SeqCst) > count
        {
            room.offer();
        }
    }

    pub(super) fn hold(&self, lane: Lane, kind: usize, item: T, has_left: fn(&T) -> bool)
    where
        T: Send + 'static,
    {
        let mut held = self.lock_or_make_held();
        if held.len() == 0 {
            // Pairs with the fence of `note_withdrawal`.
            fence(SeqCst);
        }
        held.withdrawals += usize::from(has_left(&item));
        held.lane(lane).put(kind, item);
    }

    /// Called after a caller has closed its reply channel. Returns true if the actor must be woken.
    pub(crate) fn note_withdrawal(&self) -> bool {
        // Either this finds the held messages, or the first `hold` finds the channel closed.
        fence(SeqCst);
        match self.lock_held() {
            Some(mut held) if held.len() > 0 => {
                held.withdrawals += 1;
                held.is_search_due(self.capacity())
            }
            _ => false,
        }
    }

    /// Takes the held asks out whose callers have left, and frees their slots.
    pub(crate) fn take_withdrawn(&self, has_left: fn(&T) -> bool) -> Vec<T> {
        let Some(mut held) = self
            .lock_held()
            .filter(|held| held.is_search_due(self.capacity()))
        else {
            return Vec::new();
        };
        held.withdrawals = 0;
        self.take_all_held(held, has_left)
    }

    /// Takes the held messages out for which `is` returns true, and frees their slots.
    pub(super) fn take_all_held(
        &self,
        mut held: MutexGuard<'_, Held<T>>,
        is: fn(&T) -> bool,
    ) -> Vec<T> {
        let (mut taken, mut ordinary) = (held.high.take_all(is), held.ordinary.take_all(is));
        drop(held);
        // An unbounded mailbox has counted them out when they were held.
        if self.room.is_some() {
            taken.iter().for_each(|_| self.count_out(Lane::High));
            ordinary.iter().for_each(|_| self.withdraw());
        }
        taken.append(&mut ordinary);
        taken
    }

    /// Returns true if `is` returns true for a held message.
    pub(crate) fn holds_any(&self, is: fn(&T) -> bool) -> bool {
        self.lock_held()
            .is_some_and(|held| held.high.any(is) || held.ordinary.any(is))
    }
}
