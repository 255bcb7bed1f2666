//! The turn of an actor with `#[batch]`: collects messages until a batch is full or due.
//!
//! `actor/options/batching.rs` stores the batches. This file feeds them, and closes them early when the
//! actor cannot wait for more messages.

use std::task::{Poll, ready};

use super::{TURN, Turn, is_ready_for, must_end};
use crate::actor::behavior::Behavior;
use crate::actor::context::Context;
use crate::actor::events::local_events::Source;
use crate::actor::extras::Extras;
use crate::actor::options::batching::{Collecting, Origin, Work};
use crate::protocol::{Kind, Protocol};

impl<P: Protocol> Turn<'_, P> {
    /// Returns the next batch, or the next message that is not batched. Ready with `None` if the
    /// actor is to stop.
    pub(super) fn next_batched<S>(
        &mut self,
        batches: &mut Collecting<P>,
        state: &mut S,
        ctx: &mut Context<P>,
    ) -> Poll<Option<Work<P>>>
    where
        S: Behavior<P>,
    {
        batches.time_has_passed();
        let mut collected: usize = 0;
        loop {
            // Before anything else, as in `next_message`.
            if const { Extras::<P, S>::IN_TURN } && Extras::before_flags(state, ctx, &mut self.left)
            {
                return Poll::Ready(None);
            }
            if ctx.cell().is_interrupted() && ready!(must_end(state, ctx.cell())) {
                // The collected messages are kept for the next state, or dropped.
                return Poll::Ready(None);
            }
            let (inbox, refusals) = (&self.inbox, &mut self.refusals);
            let is_ready = |kind| !S::HOLDS || is_ready_for(refusals, kind, &*state, ctx.cell());
            let mut work = None;
            if !batches.only_collects() {
                work = batches.ready(|| inbox.ahead(), is_ready);
            }
            // Also of a batch that is skipped, since all its asks are withdrawn.
            if let Some(counts) = batches.handed_over() {
                ctx.count_mail(counts.mail);
                ctx.cell().at_batch(counts.kind, counts.all, counts.skipped);
                if let Some(tap) = ctx.cell().tap() {
                    tap.begins_batch(&**ctx.cell(), counts.kind, counts.all, counts.skipped);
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
                            self.mails = self.mails.saturating_add(1);
                            let kind = P::kind(&envelope);
                            ctx.cell().measure(|meter| meter.collected(kind.index()));
                        }
                        // A batch is one message of the turn, as for tokio's `recv_many`. Collecting counts a
                        // little, because a batch may be of any size.
                        collected += 1;
                        self.left += u8::from(!collected.is_multiple_of(TURN.into()));
                        let source = match self.from {
                            Origin::Local => ctx.source(),
                            Origin::Mail | Origin::High => Source::Work,
                        };
                        let envelope = state.collects(envelope, ctx);
                        work = batches.take_in(envelope, self.from, source);
                    }
                    // What is not ready now never will be.
                    Poll::Ready(None) if ctx.cell().is_over() || !batches.is_open() => {
                        return Poll::Ready(None);
                    }
                    Poll::Ready(None) => batches.close(),
                    // The last handle is gone, so no sender could fill the batch.
                    Poll::Pending if std::mem::take(&mut self.alone) => batches.close(),
                    Poll::Pending => {
                        let rested = std::mem::take(&mut self.rested);
                        if rested {
                            batches.trim();
                        }
                        if rested && batches.is_open() && ctx.has_notices() {
                            // A notice waits for the messages that were sent before it, and some
                            // of them may be in the batch.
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
                self.left = self.left.saturating_sub(1);
                self.handling::<S>();
                ctx.set_source(batches.source());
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
}
