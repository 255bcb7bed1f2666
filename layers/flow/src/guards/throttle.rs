//! [`Throttle`]: the rate limit that a sender passes before it queues its message.
//!
//! A permit is spent only on a message that gets in. So a sender takes its permit and tries the mailbox in one poll, and
//! puts the permit back if that fails. While it waits for capacity it has no permit, and afterwards it needs a new one.

use std::task::{Context, Poll, Waker};

use zctor_executor::util::cold_option::ColdOption;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{AnyActor, AnyDelivery, Awaited, Note, Refused, Waiting};
use zctor_runtime::{Limited, Overflow};

use crate::guards::of_actor::Limit;
use crate::limiter::Waiter;

/// One message at its rate limit.
pub(crate) struct Throttle {
    may_wait: bool,
    /// Made when the sender first has to wait.
    wait: ColdOption<Box<Wait>>,
}

struct Wait {
    waiter: Waiter,
    /// Set while the sender waits for a permit.
    counted: Option<Waiting>,
    note: Note,
}

impl Wait {
    fn new(limit: &Limit) -> Box<Wait> {
        Box::new(Wait {
            waiter: Waiter::new(&limit.member.guard, limit.lane.as_ref()),
            counted: None,
            note: Note::default(),
        })
    }

    #[cold]
    fn poll(
        &mut self,
        now: Instant,
        takes_slot: bool,
        delivery: &dyn AnyDelivery,
        message: &'static str,
        cx: &Context<'_>,
    ) -> Poll<Result<bool, Limited>> {
        let actor = delivery.actor();
        // The actor can start no message while it waits for this sender, so only the rate applies.
        if actor.is_current() || self.note.verdict().is_some() {
            self.waiter.move_to_open_lane();
        }
        let room = match self.waiter.is_in_open_lane() {
            true => 0,
            false => free_slots(actor),
        };
        let polled = self.waiter.poll(takes_slot, room, now, cx);
        self.counted = polled
            .is_pending()
            .then(|| self.counted.take().unwrap_or_else(|| actor.wait_outside()));
        // A handler that forwards an ask polls it without a waker, and does not wait for it.
        if polled.is_pending() && !self.waiter.is_in_open_lane() && !cx.waker().data().is_null() {
            self.note
                .pending(cx, &|| delivery.shared(), message, Awaited::Permit);
        } else {
            self.note.clear();
        }
        polled
    }
}

impl Throttle {
    #[inline]
    pub(crate) fn new(may_wait: bool) -> Throttle {
        let wait = ColdOption::NONE;
        Throttle { may_wait, wait }
    }

    /// Returns true if the message may wait for a permit.
    pub(crate) fn may_wait(&self) -> bool {
        self.may_wait
    }

    /// Returns true while the message waits for a permit.
    pub(crate) fn is_waiting(&self) -> bool {
        self.wait.as_ref().is_some_and(|it| it.counted.is_some())
    }

    /// Takes a permit, and with `cx` waits for one if that is the option. Returns true if it has taken a slot too.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn poll(
        &mut self,
        limit: &Limit,
        message: &'static str,
        takes_slot: bool,
        now: Instant,
        delivery: &dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<bool, Refused>> {
        let (limiter, lane) = (&limit.member.guard, limit.lane.as_ref());
        let polled = match cx.filter(|_| self.may_wait) {
            None => {
                self.leave();
                Poll::Ready(limiter.take(lane, takes_slot, now))
            }
            // Most senders find a free permit, and need no `Wait`.
            Some(_)
                if self.wait.is_none()
                    && !delivery.actor().is_current()
                    && let Ok(has_slot) = limiter.take_in_turn(lane, takes_slot, now) =>
            {
                Poll::Ready(Ok(has_slot))
            }
            Some(cx) => {
                let wait = self.wait.get_or_insert_with(|| Wait::new(limit));
                wait.poll(now, takes_slot, delivery, message, cx)
            }
        };
        let refused = match polled {
            Poll::Ready(Ok(has_slot)) => return Poll::Ready(Ok(has_slot)),
            // The sender has joined the line before this check, so it is interrupted if the actor stops later.
            _ if refuses_senders(delivery.actor()) => Refused::Closed,
            Poll::Ready(Err(limited)) => Refused::Limited(limited),
            Poll::Pending => return Poll::Pending,
        };
        self.leave();
        Poll::Ready(Err(refused))
    }

    /// Leaves the line of the senders that wait.
    #[inline]
    pub(crate) fn leave(&mut self) {
        self.wait.clear();
    }

    /// Returns the permit of a message that the mailbox has not taken. A sender has a `waker` if it waits for the mailbox,
    /// and then keeps its position in the line.
    pub(crate) fn put_back(&mut self, limit: &Limit, waker: Option<&Waker>) {
        if !self.may_wait {
            return limit.member.guard.put_back();
        }
        let wait = self.wait.get_or_insert_with(|| Wait::new(limit));
        wait.waiter.put_back(waker);
    }
}

/// Returns true if the actor would refuse a message as stopped, so that a wait for a permit is useless.
fn refuses_senders(actor: &dyn AnyActor) -> bool {
    // The mailbox of a proxy is always closed, and so is the mailbox of a key without a state.
    let is_stopping = !actor.is_proxy() && (!actor.is_on_demand() || actor.refuses_starts());
    actor.stage.has_ended() || is_stopping && actor.mailbox_state().is_closed()
}

/// Returns true if the mailbox is full, and would drop a new message of this variant.
#[inline]
pub(crate) fn would_drop(actor: &dyn AnyActor, variant: usize) -> bool {
    actor.overflow == Overflow::DropNewest && {
        let (variant, state) = (&actor.variants()[variant], actor.mailbox_state());
        let is_full = actor
            .room()
            .is_some_and(|room| state.ordinary() >= room.capacity);
        is_full && !state.is_closed() && !variant.is_high() && !variant.is_latest()
    }
}

/// Returns the number of messages that a bounded mailbox would take now, or 0 for an unbounded one.
fn free_slots(actor: &dyn AnyActor) -> usize {
    let state = actor.mailbox_state();
    let room = actor.room().filter(|_| !state.is_closed());
    room.map_or(0, |room| room.slots().saturating_sub(state.ordinary()))
}
