//! [`Extras`]: the seam between `message_loop.rs` and what only some kinds of actors do.
//!
//! | kind of actor | its extras |
//! |---|---|
//! | with `#[every]` | starts the timers |
//! | with the hook `ready` | reports the messages that it still holds at its stop |
//! | supervisor | runs its engine, which starts, restarts and stops its children |
//! | started on demand | may stop when it is idle |
//! | remote | records each message that a relay has numbered |
//!
//! Each condition is a constant, so the compiler leaves the code out for all other actors. The rules that change
//! which message comes next are in `turn/`. This is the only file of `actor/` that imports `supervision/`.

use std::marker::PhantomData;

use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::events::stopping::report_held;
use crate::cell::Core;
use crate::children::queue::QueueState;
use crate::lifecycle::state::LoopEnd;
use crate::protocol::Protocol;
use crate::supervision::engine::Engine;

pub(super) struct Extras<P, S>(PhantomData<(P, S)>);

impl<P: Protocol, S: Behavior<P>> Extras<P, S> {
    /// Called after `on_start`. A supervisor has started only when its children have, and any other actor now.
    #[inline]
    pub(super) fn after_start(ctx: &mut Context<P>, actor: &Core) {
        if const { !S::WHOLE && !P::EVERY.is_empty() } {
            ctx.start_ticks();
        }
        if const { P::SUPERVISES.is_some() && S::SUPERVISES } {
            return Engine::install(actor);
        }
        if const { P::SUPERVISES.is_some() }
            && let Some(child_table) = actor.child_table()
        {
            // A double or a probe of a supervisor.
            child_table.close(QueueState::Childless);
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
            match Engine::end(ctx.cell()) {
                Some(LoopEnd::Shutdown(why)) => ctx.parts().1.shutdown_reason = Some(why),
                end => return end,
            }
        }
        None
    }

    /// Runs the engine of a supervisor before a message. Returns true if the supervisor is to end.
    pub(super) fn supervise(state: &mut S, ctx: &Context<P>, messages_left: &mut u8) -> bool {
        Engine::run(ctx.cell(), &mut (state, ctx.cell()), messages_left).is_ready()
    }

    /// Returns true while a supervisor whose mailbox is closed must not stop yet.
    pub(super) fn delays_stop(supervisor: &Core) -> bool {
        Engine::restarts_in_order(supervisor)
    }
}
