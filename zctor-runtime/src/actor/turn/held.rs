//! Selective receive: the turn of an actor with the hook `ready`, which holds back some of its mail.
//!
//! An ask is skipped if its caller has left while it was held, because such an ask usually waits to take something.
//!
//! The search is `offer` in `mailbox/selective_receive.rs`. This file gives it the actor's mailbox.

use super::{TURN, Turn, is_ready_for};
use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::cell::Cell;
use crate::cell::route::calls::Mark;
use crate::mailbox::Lane;
use crate::mailbox::receiver::{Inbox, Next};
use crate::mailbox::selective_receive::{Source, offer};
use crate::mailbox::stash::Position as At;
use crate::protocol::terms::WITHDRAWN;
use crate::protocol::{Kind, Protocol, QueueOf, caller_waits};

impl<P: Protocol> Turn<'_, P> {
    /// Takes the oldest message of a lane that the state is ready for.
    pub(super) fn ready_mail<S>(
        &mut self,
        lane: Lane,
        state: &S,
        ctx: &Context<P>,
    ) -> Next<P::Envelope>
    where
        S: Behavior<P>,
    {
        let inbox = &mut self.inbox;
        let left = TURN;
        let cell = &**ctx.cell();
        let mut mail = Mail {
            cell,
            inbox,
            lane,
            left,
        };
        let refusals = &mut self.refusals;
        let next = offer(&mut mail, |kind| {
            is_ready_for(refusals, kind, state, ctx.cell())
        });
        if let Next::Item(_) = next {
            self.handling::<S>();
        }
        next
    }

    /// Skips the held asks whose callers have left. Called when the mailbox has nothing that is ready.
    pub(super) fn skip_withdrawn(ctx: &mut Context<P>) {
        let withdrawn = ctx.cell().mailbox.take_withdrawn(has_left::<P>);
        if !withdrawn.is_empty() {
            ctx.count_mail(withdrawn.len() as u64);
            withdrawn.into_iter().for_each(|ask| ctx.cell().skip(ask));
        }
    }

    /// Returns the number of messages that are held.
    pub(super) fn held(&self) -> usize {
        self.inbox.ahead()
    }

    /// A message is about to be handled, which may change what is ready.
    pub(super) fn handling<S>(&mut self)
    where
        S: Behavior<P>,
    {
        if S::HOLDS {
            self.refusals.forget();
        }
    }
}

fn has_left<P: Protocol>(envelope: &P::Envelope) -> bool {
    caller_waits::<P>(envelope) == Some(false)
}

/// A lane of the mailbox, as `offer` sees it.
struct Mail<'a, 'b, P: Protocol> {
    cell: &'a Cell<P>,
    inbox: &'a mut Inbox<'b, P::Envelope, QueueOf<P>>,
    lane: Lane,
    /// Messages to look at until other actors have a turn.
    left: u8,
}

impl<P: Protocol> Source<P::Kind, P::Envelope> for Mail<'_, '_, P> {
    fn held_after(&self, position: Option<At>) -> Option<(At, P::Kind)> {
        self.inbox.held_after(self.lane, position, P::kind)
    }

    fn release(&mut self, kind: P::Kind, was_postponed: bool) -> Option<P::Envelope> {
        let envelope = self.inbox.release(self.lane, kind.index())?;
        if let Some(terms) = P::terms(&envelope).filter(|it| was_postponed && it.is_closed()) {
            terms.add_state(WITHDRAWN);
        }
        Some(envelope)
    }

    fn fetch(&mut self) -> Next<P::Kind> {
        // A long queue of messages that are not ready must not keep other actors waiting.
        if self.left == 0 {
            return Next::Behind;
        }
        self.left -= 1;
        self.inbox.fetch(self.lane).and_then(|mut envelope| {
            if const { P::ZCTOR_NUMBERED } {
                self.cell.mark_numbered(&mut envelope, Mark::Held);
            }
            let kind = P::kind(&envelope);
            self.inbox
                .hold(self.lane, kind.index(), envelope, has_left::<P>);
            Next::Item(kind)
        })
    }
}
