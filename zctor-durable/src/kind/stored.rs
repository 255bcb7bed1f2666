//! The handling of a stored message: its position in its key's turn, and the count of its attempts.

use std::sync::Arc;

use zctor::extend::{self, Envelope};
use zctor::{Context, HandledBy};

use super::actor::{DurableActor, DurableState};
use super::attempts::StoredAttempt;
use super::entity::{Entity, staged};
use super::input::Unhandled;
use super::ports::TakeReply;
use super::staged::Refusal;
use crate::body::marker;
use crate::engine::call::Miss;
use crate::engine::dispatch::turn::{Fate, Ticket, Verdict};

impl<P, S> Entity<P, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    /// A ticket that is dropped without a fate comes again, after a shutdown in the next process.
    pub(super) async fn handle_stored(
        &mut self,
        ticket: Ticket,
        envelope: Envelope<P>,
        take_reply: Option<TakeReply>,
        ctx: &mut Context<P>,
    ) {
        let variant = extend::variant::<P>(&envelope);
        let mut message = Unhandled(Some(envelope));
        let (engine, tenure) = (Arc::clone(&self.kind.engine), Arc::clone(ticket.tenure()));
        // Stored messages do not use up the time that the shutdown has for the queued calls.
        if engine.system.is_shutting_down() || !ticket.prepare(engine.system.now()) {
            return;
        }
        let Ok(_stay) = tenure.enter() else {
            return;
        };
        let mut attempt = StoredAttempt::of(&ticket, &engine);
        // It may be the state's `Deserialize` or its upgrade that ends the process.
        let mut needs_no_state = matches!(ticket.verdict, Some(Verdict::Fatal(_)));
        let mut prepared = Ok(());
        if !needs_no_state {
            prepared = self.prepare(variant, &tenure, None, ctx).await;
            // A request must give up even if the state cannot be read. That is the last resort, because
            // it takes a read and a commit for each request, so later ones would expire behind them.
            needs_no_state =
                matches!(prepared, Err(Miss::Final(_))) && attempt.is_overdue(engine.now());
        }
        if needs_no_state {
            prepared = Box::pin(self.prepare_without_state(&tenure, ctx)).await;
        }
        if prepared.is_err()
            || ticket.is_outdated(&engine.holds)
            || !ticket.begin(engine.system.now())
        {
            return;
        }
        attempt.begun = engine.now();
        let (timer, marker) = (&ticket.message, attempt.body.header.answers.map(marker));
        let failure = match &ticket.verdict {
            _ if timer.lane.is_timer && !staged(ctx).has_timer(timer) => {
                attempt.forget(staged(ctx));
                None
            }
            // The key was deleted after its ask.
            _ if marker.as_ref().is_some_and(|it| !staged(ctx).is_set(it)) => {
                attempt.consume(staged(ctx));
                None
            }
            Some(Verdict::Fatal(crashes)) => Some(attempt.condemn(staged(ctx), *crashes)),
            Some(Verdict::Refused(error)) => Some(attempt.fail(staged(ctx), error)),
            None if needs_no_state || attempt.is_overdue(attempt.begun) => {
                Some(attempt.expire(staged(ctx)))
            }
            None if timer.lane.is_timer && staged(ctx).has_timer_before(timer.due) => {
                return ticket.end(Fate::Deferred);
            }
            None => {
                staged(ctx).origin = Some(attempt.origin());
                attempt.consume(staged(ctx));
                if let Some(marker) = marker {
                    staged(ctx).put_timer(marker, None);
                }
                let answer = || attempt.answer(take_reply);
                match self.transact(message.take(), ctx, answer).await {
                    Ok(answer) => {
                        attempt.send(staged(ctx), answer);
                        None
                    }
                    Err(Refusal::Invalid(error)) => Some(attempt.fail(staged(ctx), &error)),
                    Err(Refusal::Backlog(reason)) => {
                        attempt.postpone(staged(ctx), &reason);
                        return self.end_stored(ticket, Fate::Waits, ctx);
                    }
                }
            }
        };
        attempt.record(variant.name(), failure.as_ref());
        self.kind.traffic.attempted(failure.is_some());
        if let Some(failure) = &failure {
            let (name, verb) = (variant.name(), failure.verb);
            self.report(
                ctx,
                format_args!("{verb} the stored `{name}`, which {failure}"),
            );
        }
        self.end_stored(ticket, failure.map_or(Fate::Gone, |it| it.fate), ctx);
    }

    fn end_stored(&mut self, ticket: Ticket, fate: Fate, ctx: &mut Context<P>) {
        ticket.end(fate);
        self.submit(ctx, move |stored| ticket.settle(stored));
    }
}
