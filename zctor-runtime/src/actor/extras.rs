//! [`Extras`]: the seam between the message loop, with its `turn/`, and what only some kinds of actors do.
//!
//! | kind of actor | its extras |
//! |---|---|
//! | with `#[every]` | starts the timers |
//! | with the hook `ready` | reports the messages that it still holds at its stop |
//! | supervisor | starts, restarts and stops its `Children` |
//! | started on demand | may stop when it is idle |
//! | remote | records each message that a relay has numbered |
//! | relay | passes its messages on to a remote child, as far as it has credit |
//!
//! Each condition is a constant, so the compiler leaves the code out for all other actors. `turn/` tests
//! [`IN_TURN`](Extras::IN_TURN) before its calls, because even an empty function would be compiled for each actor.

use std::marker::PhantomData;
use std::task::Poll;

use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::events::stopping::report_held;
use crate::cell::{Cell, Core};
use crate::lifecycle::state::LoopEnd;
use crate::mailbox::selective_receive::NotReady;
use crate::protocol::Protocol;

pub(super) struct Extras<P, S>(PhantomData<(P, S)>);

impl<P: Protocol, S: Behavior<P>> Extras<P, S> {
    /// True if there are steps before each message, and before the stop.
    pub(super) const IN_TURN: bool = P::SUPERVISES.is_some() || S::RELAYS;
    /// False if the handlers run in another actor.
    pub(super) const HANDLES: bool = !S::RELAYS;
    /// True if [`may_wait`](Self::may_wait) needs the number of messages from the mailbox.
    pub(super) const COUNTS_MESSAGES: bool = S::ON_DEMAND;

    /// Called after `on_start`. A supervisor has started only when its children have, and any other actor now.
    #[inline]
    pub(super) fn after_start(ctx: &mut Context<P>, actor: &Core) {
        if const { !S::WHOLE && !P::EVERY.is_empty() } {
            ctx.start_ticks();
        }
        if const { P::SUPERVISES.is_some() }
            && let Some(children) = actor.supervised()
        {
            return children.start(actor, S::SUPERVISES);
        }
        actor.set_started();
    }

    #[inline]
    pub(super) fn after_message(actor: &Core) {
        if const { P::ZCTOR_NUMBERED } {
            actor.finish_numbered();
        }
    }

    /// Called when there is no message. Returns false if the actor has closed its mailbox instead, which the next turn
    /// finds. `mails` counts the messages since the last call.
    #[inline]
    pub(super) fn may_wait(state: &mut S, mails: &mut u8, ctx: &mut Context<P>) -> bool {
        !(const { S::ON_DEMAND } && state.stops_before_wait(std::mem::take(mails), ctx))
    }

    #[inline]
    pub(super) fn after_wait(state: &mut S, ctx: &mut Context<P>) {
        if const { S::ON_DEMAND } {
            state.after_wait(ctx);
        }
    }

    /// Called after the last message, while `ready` holds `held` others. Returns the end of an incarnation that skips
    /// `on_stop`.
    #[inline]
    pub(super) fn before_stop(held: usize, ctx: &mut Context<P>) -> Option<LoopEnd> {
        if const { S::HOLDS && !S::RELAYS && !S::ON_DEMAND } {
            report_held(ctx.cell(), held);
        }
        if const { P::SUPERVISES.is_some() } {
            match ctx.cell().supervised()?.loop_end(ctx.cell()) {
                Some(LoopEnd::Shutdown(why)) => ctx.parts().1.shutdown_reason = Some(why),
                end => return end,
            }
        }
        None
    }

    /// Called before each message, before the actor acts on its flags. Returns true if it is to end.
    #[inline]
    pub(super) fn before_flags(state: &mut S, ctx: &Context<P>, messages_left: &mut u8) -> bool {
        if const { P::SUPERVISES.is_some() }
            && let Some(children) = ctx.cell().supervised()
        {
            return children
                .poll(ctx.cell(), &mut (state, ctx.cell()), messages_left)
                .is_ready();
        }
        false
    }

    /// Called before the next message is chosen. Pending if the actor must not take one yet.
    #[inline]
    pub(super) fn before_choice(
        state: &mut S,
        cell: &Cell<P>,
        not_ready: &mut NotReady<P::Kind>,
    ) -> Poll<()> {
        if const { P::SUPERVISES.is_some() }
            && cell.supervised().is_some_and(|it| it.starts_before_stop())
        {
            // The supervisor must start all its children first. A look at a closed mailbox would stop it before that.
            return Poll::Pending;
        }
        if const { S::RELAYS } {
            state.update_credit(cell);
            not_ready.forget();
        }
        Poll::Ready(())
    }

    /// Called when the actor is about to stop because its last handle is gone.
    pub(super) fn after_last_handle(actor: &Core) {
        if const { P::SUPERVISES.is_some() }
            && let Some(children) = actor.supervised()
        {
            children.last_handle_dropped(actor);
        }
    }

    /// Called when the mailbox is closed, and has only `held` messages that are not ready. Returns whether the actor
    /// stops now, or None to leave that to the rules for all actors.
    pub(super) fn decide_stop(state: &mut S, cell: &Cell<P>, held: usize) -> Option<Poll<()>> {
        if const { P::SUPERVISES.is_some() }
            && cell.supervised().is_some_and(|it| it.delays_stop(cell))
        {
            Some(Poll::Pending)
        } else if const { S::RELAYS } && held > 0 {
            Some(state.poll_stalled(cell))
        } else {
            None
        }
    }
}
