//! Chooses the source of the next message: the actor's own messages, high-priority mail, or
//! ordinary mail. Without a message the actor goes idle, or stops if its last handle is gone.

use std::sync::Arc;
use std::task::{Poll, ready};

use super::{TURN, Turn, collects, is_ready_for, must_end, takes_mail_in_order, yield_to_senders};
use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::events::local_events::SignalFilter;
use crate::actor::extras::Extras;
use crate::actor::options::batching::Origin;
use crate::cell::Cell;
use crate::cell::work::Doing;
use crate::mailbox::Lane;
use crate::mailbox::queue::fill;
use crate::mailbox::receiver::Next;
use crate::protocol::variant::used_options;
use crate::protocol::{Protocol, caller_waits};

impl<P: Protocol> Turn<'_, P> {
    /// Puts the next message into `message`: the actor's own, or from the mailbox. Ready without one
    /// if the actor is to stop.
    #[inline]
    pub(super) fn next_message<S>(
        &mut self,
        state: &mut S,
        ctx: &mut Context<P>,
        message: &mut Option<P::Envelope>,
    ) -> Poll<()>
    where
        S: Behavior<P>,
    {
        if const { Extras::<P, S>::IN_TURN } && Extras::before_flags(state, ctx, &mut self.left) {
            return Poll::Ready(());
        }
        if ctx.cell().is_interrupted() && ready!(must_end(state, ctx.cell())) {
            return Poll::Ready(());
        }
        if const { Extras::<P, S>::IN_TURN } {
            ready!(Extras::before_choice(state, ctx.cell(), &mut self.refusals));
        }
        self.left -= 1;
        // In a burst, most messages take this short way.
        if const { takes_mail_in_order::<P, S>() }
            && !ctx.has_own()
            && fill(message, self.inbox.next_drained())
        {
            self.from = Origin::Mail;
            return Poll::Ready(());
        }
        // After a message of the actor's own the mailbox has a turn: an actor that keeps itself
        // busy cannot starve it.
        if ctx.has_own() && self.from != Origin::Local && fill(message, self.own(state, ctx, false))
        {
            return Poll::Ready(());
        }
        let mut had_holders = true;
        loop {
            match self.mail(state, ctx, message) {
                Next::Item(()) => {
                    // With batches, a message is counted only when a handler gets it. Otherwise the notice of an
                    // exit could overtake a message that waits in a batch.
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
                    yield_to_senders(ctx.cell(), &mut self.left);
                    return Poll::Pending;
                }
                Next::Nothing if const { S::HOLDS } => Self::skip_withdrawn(ctx),
                Next::Nothing => {}
            }
            if ctx.has_own() && fill(message, self.own(state, ctx, true)) {
                self.inbox.end_debt();
                return Poll::Ready(());
            }
            if !ctx.cell().has_holders() {
                // The last handle may have sent a message since the look above, whose handler may
                // make a new one.
                if std::mem::take(&mut had_holders) {
                    continue;
                }
                if self.collecting {
                    // The handler of the open batch may make a new handle too, so the mailbox stays
                    // open until `next_batched` has handed the batch over.
                    self.alone = true;
                    return Poll::Pending;
                }
                // The last handle is gone, and only this task could make a
                // new one.
                if const { Extras::<P, S>::IN_TURN } {
                    Extras::<P, S>::after_last_handle(ctx.cell());
                }
                ctx.cell().exit_without_handles();
                ctx.cell().mailbox.close();
            } else if self.rest::<S>() {
                let has_work = self.collecting
                    || ctx.has_own() && ctx.has_work_in_background()
                    || const { !Extras::<P, S>::HANDLES } && ctx.cell().load() > 0;
                ctx.cell().set_doing(Doing::at_rest(has_work));
                self.left = TURN;
                self.rested = true;
                return Poll::Pending;
            }
            // The mailbox was just closed, or a message arrived before the actor could go idle.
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
        } else if const { Extras::<P, S>::IN_TURN }
            && let Some(stop) = Extras::decide_stop(state, ctx.cell(), self.inbox.ahead())
        {
            stop
        } else {
            let is_awaited = ctx.has_own() && Self::is_awaited::<S>(ctx.cell());
            let may_wait = ctx.has_own() && ctx.may_wait_for_work(is_awaited);
            // An open batch is handed over first.
            match !fill(message, self.own(state, ctx, true))
                && !self.collecting
                && (may_wait && ctx.expects_work(is_awaited)
                    || const { used_options(P::VARIANTS).start } && ctx.waits_for_forwards())
            {
                true => Poll::Pending,
                false => Poll::Ready(()),
            }
        }
    }

    /// Returns true if a caller waits for a deferred reply, or for an ask that `ready` holds back. Background
    /// work may answer the one, and release the other.
    fn is_awaited<S: Behavior<P>>(cell: &Cell<P>) -> bool {
        let waits = |ask: &P::Envelope| caller_waits::<P>(ask) == Some(true);
        cell.open_replies() > 0
            || const { S::HOLDS && Extras::<P, S>::HANDLES } && cell.mailbox.holds_any(waits)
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
            // The messages in an open batch are not handled yet, so notices of exits must still wait for them.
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
        let outside = match ctx.cell().mailbox.is_closed() {
            false if ctx.cell().has_holders() => SignalFilter::All,
            false => SignalFilter::WithoutHandles,
            true => SignalFilter::Stopping {
                is_awaited: Self::is_awaited::<S>(ctx.cell()),
            },
        };
        let envelope = if S::HOLDS {
            let cell = Arc::clone(ctx.cell());
            let refusals = &mut self.refusals;
            let mut ready = |kind| is_ready_for(refusals, kind, state, &cell);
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
