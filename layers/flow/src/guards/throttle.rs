//! [`Throttle`]: the rate limit that a sender passes before it queues its message.
//!
//! A permit is spent only on a message that gets in. So a sender takes its permit and tries the mailbox in one poll, and
//! puts the permit back if that fails. While it waits for capacity it has no permit, and afterwards it needs a new one.

use std::task::{Context, Poll, Waker, ready};

use zctor_executor::util::cold_option::ColdOption;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{AnyActor, AnyDelivery, Awaited, Note, Passage, Refused, Waiting};
use zctor_runtime::{Limited, Overflow};

use crate::guards::admission::Admission;
use crate::guards::of_actor::{Limit, OfMessage, limit};
use crate::limiter::{LimitSlot, Waiter};

/// The rate limit of one message.
pub(crate) struct Throttle {
    /// The index of the variant. The actor has its limiter, which saves a count of references for each message.
    variant: usize,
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
        variant: usize,
        cx: &Context<'_>,
    ) -> Poll<Result<Option<LimitSlot>, Limited>> {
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
            let message = actor.variants()[variant].name();
            self.note
                .pending(cx, &|| delivery.waiter(), message, Awaited::Permit);
        } else {
            self.note.clear();
        }
        polled
    }
}

impl Throttle {
    /// Returns None without a limit.
    #[inline]
    pub(crate) fn new(guards: &OfMessage<'_>) -> Option<Throttle> {
        let may_wait = guards.waits?;
        Some(Throttle {
            variant: guards.variant,
            may_wait,
            wait: ColdOption::NONE,
        })
    }

    /// Returns true if the message may wait for a permit.
    pub(crate) fn may_wait(&self) -> bool {
        self.may_wait
    }

    /// Returns true while the message waits for a permit.
    pub(crate) fn is_waiting(&self) -> bool {
        self.wait.as_ref().is_some_and(|it| it.counted.is_some())
    }

    /// Takes a permit, and with `cx` waits for one if that is the option. A message with an `admission` gets a
    /// slot too, and neither takes nor awaits a permit while its breaker is open.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn poll(
        &mut self,
        now: Instant,
        admission: Option<&Admission>,
        delivery: &mut dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<Option<LimitSlot>, Refused>> {
        let polled = match admission.map_or(Ok(()), Admission::check_breaker) {
            Ok(()) => self.poll_permit(now, admission, delivery, cx.filter(|_| self.may_wait)),
            Err(open) => Poll::Ready(Err(Refused::CircuitOpen(open))),
        };
        let refused = match polled {
            Poll::Ready(Ok(_)) => return polled,
            // The sender has joined the line before this check, so it is interrupted if the actor stops later.
            Poll::Ready(Err(Refused::Limited(_))) | Poll::Pending
                if refuses_senders(delivery.actor()) =>
            {
                Refused::Closed
            }
            Poll::Ready(Err(refused)) => refused,
            Poll::Pending => {
                // It may have been woken for a slot of the mailbox, which it cannot use now.
                delivery.stop_waiting();
                return Poll::Pending;
            }
        };
        self.wait.clear();
        Poll::Ready(Err(refused))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn poll_permit(
        &mut self,
        now: Instant,
        admission: Option<&Admission>,
        delivery: &dyn AnyDelivery,
        cx: Option<&Context<'_>>,
    ) -> Poll<Result<Option<LimitSlot>, Refused>> {
        let actor = delivery.actor();
        let Some(limit) = limit(actor, self.variant) else {
            return Poll::Ready(Ok(None));
        };
        let (limiter, takes_slot) = (&limit.member.guard, admission.is_some());
        let taken = match cx {
            None => {
                self.wait.clear();
                limiter.take(limit.lane.as_ref(), takes_slot, now)
            }
            Some(cx) => {
                // Most senders find a free permit, and need no `Wait`.
                let is_first_try = self.wait.is_none() && !actor.is_current();
                let taken = is_first_try
                    .then(|| limiter.take_in_turn(limit.lane.as_ref(), takes_slot, now));
                match taken {
                    Some(Ok(slot)) => Ok(slot),
                    _ => ready!(self.wait.get_or_insert_with(|| Wait::new(limit)).poll(
                        now,
                        takes_slot,
                        delivery,
                        self.variant,
                        cx
                    )),
                }
            }
        };
        Poll::Ready(taken.map_err(Refused::Limited))
    }

    /// Returns the permit of a message that its breaker has refused.
    #[cold]
    pub(crate) fn put_back(&self, actor: &dyn AnyActor) {
        if let Some(limit) = limit(actor, self.variant) {
            limit.member.guard.put_back();
        }
    }

    /// Returns the permit and the slot of a message that the mailbox has not taken. A sender has a `waker` if it waits
    /// for the mailbox, and then keeps its position in the line.
    #[cold]
    pub(crate) fn bounce(
        &mut self,
        admission: Option<&Admission>,
        actor: &dyn AnyActor,
        waker: Option<&Waker>,
    ) {
        match limit(actor, self.variant).filter(|_| self.may_wait) {
            Some(limit) => self
                .wait
                .get_or_insert_with(|| Wait::new(limit))
                .waiter
                .put_back(waker),
            None => self.put_back(actor),
        }
        admission.into_iter().for_each(Admission::leave_backlog);
    }

    /// Drops a message that has its permit, if `overflow = drop_newest` would. The mailbox does not tell its sender.
    #[inline]
    pub(crate) fn drop_if_full(
        &mut self,
        admission: Option<&Admission>,
        delivery: &mut dyn AnyDelivery,
    ) {
        if would_drop(delivery.actor(), self.variant) {
            self.bounce(admission, delivery.actor(), None);
            delivery.drop_as_newest();
        }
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
fn would_drop(actor: &dyn AnyActor, variant: usize) -> bool {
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
