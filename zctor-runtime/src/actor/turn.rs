//! Selects the next message of an actor, and decides when the actor yields or goes idle.
//!
//! An actor's own messages, those of timers first, are handled before its mail, but never two in a
//! row while mail waits. A *single* message finds the actor idle and has no other behind it.

use std::hint::cold_path;
use std::sync::Arc;
use std::task::{Poll, ready};

use crate::actor::batching::{Batched, Collecting, Collects, Origin, Work};
use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::cell::{Cell, Core};
use crate::executor::message_hooks;
use crate::mailbox::Lane;
use crate::mailbox::queue::fill;
use crate::mailbox::receiver::{Inbox, Next};
use crate::mailbox::selective_receive::{Refusals, Source, offer};
use crate::mailbox::stash::Place as At;
use crate::metrics::actor::ActorMeter;
use crate::protocol::variant::used_options;
use crate::protocol::{Kind, Protocol, QueueOf};
use crate::supervision::engine::Engine;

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
    let only_handles = !collects::<P, S>() && !S::RELAYS && P::SUPERVISES.is_none();
    is_unbounded && only_handles && takes_mail_in_order::<P, S>()
}

/// The state of the message loop between two messages.
pub(super) struct Turn<'a, P: Protocol> {
    inbox: Inbox<'a, P::Envelope, QueueOf<P>>,
    /// The actor's meter. The cell's pointer shares a cache line with the senders' counter.
    meter: Option<&'a ActorMeter>,
    /// The batches that are being collected. Boxed twice, so that other actors pay one word.
    batches: Option<Box<Box<dyn Collects<P>>>>,
    /// The kinds that were not ready since the last message.
    refusals: Refusals<P::Kind>,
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
}

impl<'a, P: Protocol> Turn<'a, P> {
    #[inline]
    pub(super) fn new<S: Behavior<P>>(cell: &'a Arc<Cell<P>>) -> Turn<'a, P> {
        Turn {
            inbox: Inbox::new(&cell.mailbox),
            meter: cell.meter.as_deref(),
            refusals: Refusals::new(),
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
        // Most messages between actors find their receiver idle, and leave it idle.
        if const { takes_singles::<P, S>() } && self.rested {
            if has_only_mail(ctx) && self.inbox.next_single(message) {
                return Poll::Ready(None);
            }
            self.rested = false;
        }
        let cell = ctx.cell();
        if self.left == 0 || !cell.system.ticker.poll_is_in_time() && is_overdue(cell, self.left) {
            return self.yield_now(ctx);
        }
        if const { collects::<P, S>() }
            && let Some(mut batches) = self.batches.take()
        {
            let next = self.next_batched(batches.all(), state, ctx);
            self.batches = Some(batches);
            match ready!(next) {
                Some(Work::One(envelope)) => *message = Some(envelope),
                Some(Work::Batch(batch)) => {
                    if message_hooks::is_on() {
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
        self.rested = self.left > 0
            && has_only_mail(ctx)
            && self.inbox.rest_after_single()
            && ctx.cell().is_held();
        self.rested
    }

    /// Records that the handler of a message begins.
    #[inline]
    pub(super) fn begin<S: Behavior<P>>(&mut self, envelope: &P::Envelope, cell: &Cell<P>) {
        let kind = P::kind(envelope);
        cell.at_message(kind);
        if let Some(meter) = self.meter {
            let own = self.from == Origin::Local;
            meter.begin(kind.index(), !own && !const { collects::<P, S>() });
            if message_hooks::is_on() {
                // Others may come between any two messages.
                self.left = 0;
                cell.observe_message(envelope, own);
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

    /// Schedules the task behind all others.
    #[cold]
    fn yield_now<T>(&mut self, ctx: &Context<P>) -> Poll<T> {
        self.left = TURN;
        ctx.cell().wake();
        Poll::Pending
    }

    fn next_batched<S>(
        &mut self,
        batches: &mut Collecting<P>,
        state: &mut S,
        ctx: &mut Context<P>,
    ) -> Poll<Option<Work<P>>>
    where
        S: Behavior<P>,
    {
        batches.time_has_passed();
        loop {
            // Before anything else, as in `next_message`.
            if const { P::SUPERVISES.is_some() }
                && Engine::run(ctx.cell(), &mut (&mut *state, ctx.cell()), &mut self.left)
                    .is_ready()
            {
                return Poll::Ready(None);
            }
            if ctx.cell().is_interrupted() && ready!(must_end(state, ctx.cell())) {
                // The collected messages are kept for the next state, or dropped.
                return Poll::Ready(None);
            }
            let (inbox, refusals) = (&self.inbox, &mut self.refusals);
            let is_ready = |kind| !S::HOLDS || ask(refusals, kind, &*state, ctx.cell());
            let mut work = batches.ready(|| inbox.ahead(), is_ready);
            // Also of a batch that is skipped, since its callers have stopped waiting.
            if let Some(counts) = batches.handed_over() {
                ctx.count_mail(counts.mail);
                ctx.cell().at_batch(counts.kind, counts.all, counts.skipped);
                if message_hooks::is_on() {
                    let (all, skipped) = (counts.all, counts.skipped);
                    ctx.cell().observe_batch(counts.kind, all, skipped);
                }
            }
            if work.is_none() {
                if self.left == 0 {
                    return self.yield_now(ctx);
                }
                self.collecting = batches.is_open();
                let mut message = None;
                match self
                    .next_message(state, ctx, &mut message)
                    .map(|()| message)
                {
                    Poll::Ready(Some(envelope)) => {
                        if self.from != Origin::Local {
                            let kind = P::kind(&envelope);
                            ctx.cell().measure(|meter| meter.collected(kind.index()));
                        }
                        let envelope = state.collects(envelope, ctx);
                        work = batches.take_in(envelope, self.from);
                    }
                    // What is not ready now never will be.
                    Poll::Ready(None) if ctx.cell().is_over() || !batches.is_open() => {
                        return Poll::Ready(None);
                    }
                    Poll::Ready(None) => batches.close(),
                    Poll::Pending if std::mem::take(&mut self.alone) => batches.close(),
                    Poll::Pending => {
                        let rested = std::mem::take(&mut self.rested);
                        if rested {
                            batches.trim();
                        }
                        if rested && batches.is_open() && ctx.has_notices() {
                            batches.close();
                        } else if !rested
                            || batches
                                .poll_due(&mut ctx.cell().task_context())
                                .is_pending()
                        {
                            return Poll::Pending;
                        }
                    }
                }
            }
            if work.is_some() {
                self.handling::<S>();
            }
            if let Some(Work::One(_)) = &work
                && batches.from() != Origin::Local
            {
                ctx.count_mail(1);
            }
            if work.is_some() {
                return Poll::Ready(work);
            }
        }
    }

    /// Puts the next message into `message`: the actor's own, or from the mailbox. Ready without one
    /// if the actor is to stop.
    #[inline]
    fn next_message<S>(
        &mut self,
        state: &mut S,
        ctx: &mut Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Poll<()>
    where
        S: Behavior<P>,
    {
        if const { P::SUPERVISES.is_some() }
            && Engine::run(ctx.cell(), &mut (&mut *state, ctx.cell()), &mut self.left).is_ready()
        {
            return Poll::Ready(());
        }
        if ctx.cell().is_interrupted() && ready!(must_end(state, ctx.cell())) {
            return Poll::Ready(());
        }
        if const { P::SUPERVISES.is_some() } && ctx.cell().starts_before_stop() {
            // It is too early to look whether it is to stop.
            return Poll::Pending;
        }
        if const { S::RELAYS } {
            state.update_credit(ctx.cell());
            self.refusals.forget();
        }
        self.left -= 1;
        // In a burst, most messages take this short way.
        if const { takes_mail_in_order::<P, S>() } && !ctx.has_own() && self.inbox.has_drained() {
            self.from = Origin::Mail;
            fill(message, self.inbox.next_drained());
            return Poll::Ready(());
        }
        // After a message of the actor's own the mailbox has a turn: an actor that keeps itself
        // busy cannot starve it.
        if ctx.has_own() && self.from != Origin::Local && fill(message, self.own(state, ctx, false))
        {
            return Poll::Ready(());
        }
        let mut was_held = true;
        loop {
            match self.mail(state, ctx, message) {
                Next::Item(()) => {
                    // What is collected is counted when it is handed over.
                    if !const { collects::<P, S>() } && ctx.has_own() {
                        ctx.count_mail(1);
                    }
                    if const { used_options(P::VARIANTS).latest } {
                        *message = message.take().map(|mail| ctx.cell().newest(mail));
                    }
                    return Poll::Ready(());
                }
                Next::Closed => return self.after_last_mail(state, ctx, message),
                Next::Behind => {
                    cold_path();
                    if self.inbox.take_back_off() {
                        ctx.cell().executor().back_off();
                    }
                    return self.yield_now(ctx);
                }
                Next::Nothing => {}
            }
            if ctx.has_own() && fill(message, self.own(state, ctx, true)) {
                return Poll::Ready(());
            }
            if !ctx.cell().is_held() {
                // The last handle may have sent a message since the look above, whose handler may
                // make a new one.
                if std::mem::take(&mut was_held) {
                    continue;
                }
                if self.collecting {
                    self.alone = true;
                    return Poll::Pending;
                }
                // The last handle is gone, and only this task could make a
                // new one.
                if const { P::SUPERVISES.is_some() }
                    && let Some(child_table) = ctx.cell().child_table()
                {
                    child_table.set_dropped_supervisor(&ctx.cell().label());
                }
                ctx.cell().mailbox.close();
            } else if self.rest::<S>() {
                self.left = TURN;
                self.rested = true;
                return Poll::Pending;
            }
        }
    }

    /// Like [`next_message`](Turn::next_message), once the mailbox is closed and empty.
    #[cold]
    fn after_last_mail<S>(
        &mut self,
        state: &mut S,
        ctx: &mut Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Poll<()>
    where
        S: Behavior<P>,
    {
        if ctx.cell().is_killed() {
            // The kill has closed the mailbox since the actor looked at its flags.
            Poll::Pending
        } else if const { S::RELAYS } && self.inbox.ahead() > 0 {
            state.poll_stalled(ctx.cell())
        } else {
            fill(message, self.own(state, ctx, true));
            Poll::Ready(())
        }
    }

    /// Returns the next message that does not come from the mailbox. `no_mail`: the mailbox has none
    /// that is ready.
    #[inline]
    fn own<S>(&mut self, state: &S, ctx: &mut Context<P>, no_mail: bool) -> Option<P::Envelope>
    where
        S: Behavior<P>,
    {
        // Most actors send nothing to themselves.
        if ctx.has_own() {
            // What was collected is mail that is not handled yet.
            self.next_own(state, ctx, no_mail && !self.collecting)
        } else {
            None
        }
    }

    #[inline(never)]
    fn next_own<S>(&mut self, state: &S, ctx: &mut Context<P>, no_mail: bool) -> Option<P::Envelope>
    where
        S: Behavior<P>,
    {
        // What comes after a stop is refused, also from outside.
        let outside = !ctx.cell().mailbox.is_closed();
        let envelope = if S::HOLDS {
            let cell = Arc::clone(ctx.cell());
            let refusals = &mut self.refusals;
            let mut ready = |kind| ask(refusals, kind, state, &cell);
            ctx.next_own(outside, no_mail, Some(&mut ready))?
        } else {
            ctx.next_own(outside, no_mail, None)?
        };
        self.from = Origin::Local;
        self.handling::<S>();
        Some(envelope)
    }

    /// Takes the next message from the mailbox: of those that are ready, one of high priority
    /// first.
    #[inline]
    fn mail<S>(
        &mut self,
        state: &S,
        ctx: &Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Next<()>
    where
        S: Behavior<P>,
    {
        let keep = |mail| {
            fill(message, Some(mail));
            Next::Item(())
        };
        if const { used_options(P::VARIANTS).high } {
            self.from = Origin::High;
            let next = if S::HOLDS {
                self.ready_mail(Lane::High, state, ctx)
            } else {
                self.inbox.next_high().map_or(Next::Nothing, Next::Item)
            };
            match next {
                Next::Nothing => {}
                next => return next.and_then(keep),
            }
        }
        self.from = Origin::Mail;
        if S::HOLDS {
            self.ready_mail(Lane::Ordinary, state, ctx).and_then(keep)
        } else {
            self.inbox.next_into(message)
        }
    }

    fn ready_mail<S>(&mut self, lane: Lane, state: &S, ctx: &Context<P>) -> Next<P::Envelope>
    where
        S: Behavior<P>,
    {
        let inbox = &mut self.inbox;
        let left = TURN;
        let mut mail = Mail::<P> { inbox, lane, left };
        let refusals = &mut self.refusals;
        let next = offer(&mut mail, |kind| ask(refusals, kind, state, ctx.cell()));
        if let Next::Item(_) = next {
            self.handling::<S>();
        }
        next
    }

    /// A message is about to be handled, which may change what is ready.
    fn handling<S>(&mut self)
    where
        S: Behavior<P>,
    {
        if S::HOLDS {
            self.refusals.forget();
        }
    }

    fn rest<S>(&mut self) -> bool
    where
        S: Behavior<P>,
    {
        if S::HOLDS {
            self.inbox.rest_holding()
        } else {
            self.inbox.rest()
        }
    }
}

/// Returns true if a tick has ended the turn of an actor that has `left` messages to go.
#[cold]
fn is_overdue(core: &Core, left: u8) -> bool {
    let (ticker, handled) = (&core.system.ticker, TURN.saturating_sub(left));
    if core.is_dedicated() {
        // No other actor waits for its thread.
        return false;
    }
    // A single message is no backlog, and not worth waking the monitor thread for.
    if handled > 1 {
        ticker.demand();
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
    if cell.is_over() {
        // A kill has woken the task, which ends the incarnation in its next poll.
        return match cell.is_killed() {
            true => Poll::Pending,
            false => Poll::Ready(true),
        };
    }
    let on_hold = cell.serve_inspection(&|text| state.inspect(text));
    match on_hold && cell.is_held() && !cell.mailbox.is_closed() {
        true => Poll::Pending,
        false => Poll::Ready(false),
    }
}

/// Asks the state whether messages of this kind are ready, if it was not asked
/// since the last message.
fn ask<P, S>(refusals: &mut Refusals<P::Kind>, kind: P::Kind, state: &S, cell: &Cell<P>) -> bool
where
    P: Protocol,
    S: Behavior<P>,
{
    refusals.ask(kind, || {
        cell.at_ready(kind);
        state.ready(kind)
    })
}

/// A lane of the mailbox, as `offer` sees it.
struct Mail<'a, 'b, P: Protocol> {
    inbox: &'a mut Inbox<'b, P::Envelope, QueueOf<P>>,
    lane: Lane,
    /// Messages to look at until other actors have a turn.
    left: u8,
}

impl<P: Protocol> Source<P::Kind, P::Envelope> for Mail<'_, '_, P> {
    fn held_after(&self, place: Option<At>) -> Option<(At, P::Kind)> {
        self.inbox.held_after(self.lane, place, P::kind)
    }

    fn release(&mut self, kind: P::Kind) -> Option<P::Envelope> {
        self.inbox.release(self.lane, kind.index())
    }

    fn fetch(&mut self) -> Next<P::Kind> {
        if self.left == 0 {
            return Next::Behind;
        }
        self.left -= 1;
        self.inbox.fetch(self.lane).and_then(|envelope| {
            let kind = P::kind(&envelope);
            self.inbox.hold(self.lane, kind.index(), envelope);
            Next::Item(kind)
        })
    }
}
