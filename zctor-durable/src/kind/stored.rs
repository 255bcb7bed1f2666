//! The handling of a stored tell or timer: its position in its key's turn, and the count of its attempts.

use std::sync::Arc;

use zctor::extend::{self, Envelope};
use zctor::{Context, HandledBy, Variant};

use super::actor::{DurableActor, DurableState};
use super::entity::{Entity, staged};
use super::input::Unhandled;
use super::outcome::Outcome;
use super::staged::{Origin, Refusal};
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
        let prepared = match ticket.verdict {
            // It may be the state's `Deserialize` or its upgrade that ends the process.
            Some(Verdict::Fatal(_)) => Box::pin(self.prepare_without_state(&tenure, ctx)).await,
            Some(Verdict::Refused(_)) | None => self.prepare(variant, &tenure, None, ctx).await,
        };
        if prepared.is_err() || !ticket.begin(engine.system.now()) {
            return;
        }
        let (outcome, timer) = (Outcome::of(&ticket, engine.now()), &ticket.message);
        let fate = match &ticket.verdict {
            _ if timer.lane.is_timer && !staged(ctx).has_timer(timer) => {
                outcome.forget(staged(ctx));
                Fate::Gone
            }
            Some(Verdict::Fatal(crashes)) => {
                let error = outcome.condemn(staged(ctx), *crashes);
                self.report_failure(variant, &Fate::Gone, &error, ctx);
                Fate::Gone
            }
            Some(Verdict::Refused(error)) => self.fail(variant, &outcome, error, ctx),
            None if timer.lane.is_timer && staged(ctx).has_timer_before(timer.due) => {
                return ticket.end(Fate::Deferred);
            }
            None => {
                staged(ctx).origin = Some(Origin::Stored(ticket.message.id));
                outcome.consume(staged(ctx));
                match self.transact(message.take(), ctx, || Ok(())).await {
                    Ok(()) => Fate::Gone,
                    Err(Refusal::Invalid(error)) => self.fail(variant, &outcome, &error, ctx),
                    Err(Refusal::Backlog(reason)) => {
                        outcome.postpone(staged(ctx), &reason);
                        Fate::Waits
                    }
                }
            }
        };
        ticket.end(fate);
        self.submit(ctx, move |stored| ticket.settle(stored));
    }

    fn fail(
        &self,
        variant: &Variant,
        outcome: &Outcome<'_>,
        error: &str,
        ctx: &mut Context<P>,
    ) -> Fate {
        let fate = outcome.fail(staged(ctx), error);
        self.report_failure(variant, &fate, error, ctx);
        fate
    }

    fn report_failure(&self, variant: &Variant, fate: &Fate, error: &str, ctx: &Context<P>) {
        let name = variant.name();
        let fate = match fate {
            Fate::Gone => "is a dead letter now",
            _ => "will be tried again",
        };
        let text = format_args!("failed in the stored `{name}`, which {fate}: {error}");
        self.report(ctx, text);
    }
}
