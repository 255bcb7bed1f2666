//! Selects the next message of an actor, and decides when the actor yields or goes idle.
//!
//! An actor's own messages, those of timers first, are handled before its mail, but never two in a
//! row while mail waits. A *single* message finds the actor idle and has no other behind it.
//!
//! This file has the state of a turn, the fast path of a single message, and the decision to yield.
//! Begin with `Turn::next`, which leaves the other cases to these files:
//!
//! - `select.rs` chooses between the actor's own messages and its mailbox, or goes idle.
//! - `batches.rs` collects the chosen messages, for a protocol with `#[batch]`.
//! - `held.rs` holds back mail for which the hook `ready` returns false.

mod batches;
mod held;
mod select;

use std::sync::Arc;
use std::task::{Poll, ready};

use zctor_executor::budget;
use zctor_executor::ticker::Ticker;

use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::extras::Extras;
use crate::actor::options::batching::{Batched, Collecting, Collects, Origin, Work};
use crate::cell::start::{Start, needs_start};
use crate::cell::work::Doing;
use crate::cell::{Cell, Core};
use crate::deadlock::tracker;
use crate::mailbox::receiver::Inbox;
use crate::mailbox::selective_receive::NotReady;
use crate::meter::Meter;
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol, QueueOf};

/// The most messages that an actor handles before it yields. A tick ends its turn earlier.
const TURN: u8 = 128;

/// Returns true if messages are collected into batches.
const fn collects<P: Protocol, S: Behavior<P>>() -> bool {
    !S::WHOLE && used_options(P::VARIANTS).batch
}

/// Returns true if no message overtakes or replaces another.
const fn takes_mail_in_order<P: Protocol, S: Behavior<P>>() -> bool {
    !S::HOLDS && !used_options(P::VARIANTS).high && !used_options(P::VARIANTS).latest
}

/// Returns true if a single message takes the fast path, past the checks of
/// [`next_message`](Turn::next_message).
const fn takes_singles<P: Protocol, S: Behavior<P>>() -> bool {
    let is_unbounded = P::MAILBOX.capacity().is_none();
    let only_handles = !collects::<P, S>() && !Extras::<P, S>::IN_TURN;
    is_unbounded && only_handles && takes_mail_in_order::<P, S>()
}

/// The state of the message loop between two messages.
pub(super) struct Turn<'a, P: Protocol> {
    inbox: Inbox<'a, P::Envelope, QueueOf<P>>,
    /// The actor's meter. The cell's pointer shares a cache line with the senders' counter.
    meter: Option<&'a Arc<dyn Meter>>,
    /// The system's ticker. The cell's pointer to the system is in that cache line too.
    ticker: &'a Ticker,
    /// The batches that are being collected. Boxed twice, so that other actors pay one word.
    batches: Option<Box<Box<dyn Collects<P>>>>,
    /// The kinds that were not ready since the last message.
    refusals: NotReady<P::Kind>,
    /// Messages until other actors have a turn.
    left: u8,
    /// True while the actor is idle, or handles a single message.
    rested: bool,
    /// There is a batch that is not handed over yet.
    collecting: bool,
    /// The source of the message that was taken last.
    from: Origin,
    /// All handles are dropped; only the collected batch is left to handle.
    alone: bool,
    /// The mails that an on-demand actor has taken since its activator was last told.
    pub(super) mails: u8,
}

impl<'a, P: Protocol> Turn<'a, P> {
    #[inline]
    pub(super) fn new<S: Behavior<P>>(cell: &'a Arc<Cell<P>>) -> Turn<'a, P> {
        Turn {
            inbox: Inbox::new(&cell.mailbox, &cell.taken),
            meter: cell.meter.as_ref(),
            ticker: &cell.system.ticker,
            refusals: NotReady::new(),
            batches: if const { collects::<P, S>() } {
                Some(Box::new(Box::new(Collecting::new(cell))))
            } else {
                None
            },
            left: TURN,
            rested: false,
            collecting: false,
            from: Origin::Mail,
            alone: false,
            mails: 0,
        }
    }

    /// Puts the next message into `message`, or returns the next batch. Neither if the actor is to stop
    /// and has handled everything. Pending when the task is to wait until it is woken.
    #[inline]
    pub(super) fn next<S>(
        &mut self,
        state: &mut S,
        ctx: &mut Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Poll<Option<Batched<P>>>
    where
        S: Behavior<P>,
    {
        if const { !needs_start::<P>() } {
            return self.take(state, ctx, message);
        }
        loop {
            let batch = ready!(self.take(state, ctx, message));
            let Some(envelope) = message.take() else {
                return Poll::Ready(batch);
            };
            let start = Start::Alone {
                is_queued: self.from != Origin::Local && !const { collects::<P, S>() },
                is_relay: !Extras::<P, S>::HANDLES,
            };
            *message = ctx.cell().start(envelope, start);
            if message.is_some() {
                return Poll::Ready(None);
            }
            // The mailbox still counts the refused message, so the next message must not take the fast path of a
            // single message.
            self.rested = false;
        }
    }

    /// Like [`next`](Turn::next), before the guards of a message are checked.
    #[inline]
    fn take<S>(
        &mut self,
        state: &mut S,
        ctx: &mut Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Poll<Option<Batched<P>>>
    where
        S: Behavior<P>,
    {
        // Most messages between actors find their receiver idle, and leave it idle.
        if const { takes_singles::<P, S>() } && self.rested {
            if has_only_mail(ctx) && self.inbox.next_single(message) {
                return Poll::Ready(None);
            }
            self.rested = false;
        }
        let cell = ctx.cell();
        let is_over = self.left == 0
            || !self.ticker.poll_is_in_time() && is_overdue(cell, self.left)
            || budget::is_used_up();
        // After `ctx.fail` the actor crashes in this poll, which has the callers of the replies that were dropped.
        if is_over && !cell.has_failed() {
            return self.yield_now(ctx);
        }
        if const { collects::<P, S>() }
            && let Some(mut batches) = self.batches.take()
        {
            // The batches are taken out of `self` for this call, which borrows both mutably.
            let next = self.next_batched(batches.all(), state, ctx);
            self.batches = Some(batches);
            match ready!(next) {
                Some(Work::One(envelope)) => *message = Some(envelope),
                Some(Work::Batch(batch)) => {
                    if ctx.cell().tap().is_some() {
                        self.left = 0;
                    }
                    return Poll::Ready(Some(batch));
                }
                None => {}
            }
            return Poll::Ready(None);
        }
        self.next_message(state, ctx, message).map(|()| None)
    }

    /// Goes idle after a single message. Returns false if there was none, or more is to be done.
    #[inline]
    pub(super) fn rest_after_single<S: Behavior<P>>(&mut self, ctx: &Context<P>) -> bool {
        if !const { takes_singles::<P, S>() } || !self.rested {
            return false;
        }
        // If any check fails, the loop calls `next`, whose slow path yields, acts on the flags, or
        // stops an actor without handles.
        // Only a simulation ends the turn in a single message.
        let rests = (const { P::TAP.is_none() } || self.left > 0)
            && has_only_mail(ctx)
            && self.inbox.rest_after_single()
            && ctx.cell().has_holders();
        if rests {
            ctx.cell().set_doing(Doing::Nothing);
        } else {
            self.rested = false;
        }
        rests
    }

    /// Records that the handler of a message begins.
    #[inline]
    pub(super) fn begin<S: Behavior<P>>(&mut self, envelope: &P::Envelope, cell: &Cell<P>) {
        let kind = P::kind(envelope);
        if const { Extras::<P, S>::HANDLES } {
            cell.at_message(kind);
        } else {
            cell.at_forward(kind);
        }
        if const { Extras::<P, S>::COUNTS_MESSAGES && !collects::<P, S>() }
            && self.from != Origin::Local
        {
            self.mails = self.mails.saturating_add(1);
        }
        if let Some(meter) = self.meter {
            let own = self.from == Origin::Local;
            if const { Extras::<P, S>::HANDLES } {
                meter.begin(kind.index(), !own && !const { collects::<P, S>() });
            }
            if let Some(tap) = cell.tap() {
                // In a simulation each message ends the turn, so that other actors can run between any two
                // messages.
                self.left = 0;
                tap.begins(cell, envelope, own);
            }
        }
    }

    /// Records that a handler has ended.
    #[inline]
    pub(super) fn end(&self) {
        if let Some(meter) = self.meter {
            meter.end();
        }
    }

    /// Puts back the messages that were taken and not handled. Returns the number that `ready` holds.
    #[inline]
    pub(super) fn finish<S: Behavior<P>>(self) -> usize {
        if const { S::HOLDS } { self.held() } else { 0 }
    }

    /// Schedules the task behind all others.
    #[cold]
    fn yield_now<T>(&mut self, ctx: &Context<P>) -> Poll<T> {
        yield_turn(ctx.cell(), &mut self.left);
        Poll::Pending
    }
}

#[inline(never)]
fn yield_turn(core: &Core, left: &mut u8) {
    *left = TURN;
    core.before_wake();
    core.executor().end_turn(core.task_context().waker());
}

/// Yields to the senders of an actor. Its turn continues afterwards, or steady senders would keep it from ever
/// being used up.
#[cold]
#[inline(never)]
fn yield_to_senders(core: &Core, left: &mut u8) {
    // No message was taken.
    *left += 1;
    core.executor().back_off();
    core.wake();
}

/// Returns true if a tick or a dropped reply has ended the turn of an actor that has `left` messages to go.
#[cold]
fn is_overdue(core: &Core, left: u8) -> bool {
    // While the driver thread does not tick, each message comes here. So the usual case needs no stack frame.
    let is_short = left >= TURN - 1 && !core.system.ticker.poll_has_expired();
    (!is_short || tracker::may_have_callers()) && is_really_overdue(core, left)
}

#[inline(never)]
fn is_really_overdue(core: &Core, left: u8) -> bool {
    let (ticker, handled) = (&core.system.ticker, TURN.saturating_sub(left));
    if tracker::has_callers() {
        return true;
    }
    if core.is_dedicated() {
        // No other actor waits for its thread.
        return false;
    }
    // A single message is no backlog, and not worth waking the driver thread for.
    if handled > 1 {
        ticker.want_ticks();
    }
    handled > 0 && ticker.poll_has_expired()
}

/// Returns true if the actor has neither events of its own, nor a flag to act on.
#[inline]
fn has_only_mail<P: Protocol>(ctx: &Context<P>) -> bool {
    !ctx.has_own() && !ctx.cell().is_interrupted()
}

/// Acts on the flags of an interrupted actor. Ready with true if its incarnation is over, and with
/// false if it takes the next message.
#[cold]
fn must_end<P: Protocol, S: Behavior<P>>(state: &S, cell: &Cell<P>) -> Poll<bool> {
    if !cell.has_failed() {
        cell.end_request();
    }
    if cell.is_over() {
        // A kill has woken the task, which ends the incarnation in its next poll.
        return if cell.is_killed() {
            Poll::Pending
        } else {
            Poll::Ready(true)
        };
    }
    let is_halted = cell.serve_inspection(&|text| state.write_state(text));
    // A halt ends with a stop or with the last handle, or the actor could never exit.
    if is_halted && cell.has_holders() && !cell.mailbox.is_closed() {
        cell.set_doing(Doing::Nothing);
        Poll::Pending
    } else {
        Poll::Ready(false)
    }
}

/// Returns true if the state is ready for messages of this kind. Its hook is called at most once between two messages.
fn is_ready_for<P, S>(
    refusals: &mut NotReady<P::Kind>,
    kind: P::Kind,
    state: &S,
    cell: &Cell<P>,
) -> bool
where
    P: Protocol,
    S: Behavior<P>,
{
    refusals.ask(kind, || {
        cell.at_ready(kind);
        state.ready(kind)
    })
}
