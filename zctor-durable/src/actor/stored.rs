//! The handling of a stored message: its position in its key's turn, and the count of its attempts.

use std::sync::Arc;

use zctor::Variant;
use zctor_codec::HeldReply;

use super::attempts::{FailedAttempt, StoredAttempt};
use super::entity::Entity;
use super::staged::Refusal;
use super::typed::Typed;
use crate::backend::records::StateRow;
use crate::engine::call::route::Miss;
use crate::format::body::marker;
use crate::ops::admin::letters::retried_timer;
use crate::work::delivery::turn::{Disposition, Ticket, UncountedFailure};

impl Entity {
    /// A ticket that is dropped without a disposition comes again, after a shutdown in the next process.
    pub(super) async fn handle_stored(
        &mut self,
        ticket: Ticket,
        reply: Option<HeldReply>,
        typed: &mut dyn Typed,
    ) {
        let variant = typed.variant();
        let parts = Arc::clone(&self.kind.parts);
        let engine = &parts.engine;
        let tenure = Arc::clone(ticket.tenure());
        // Stored messages do not use up the time that the shutdown has for the queued calls.
        if engine.system.is_shutting_down() || !ticket.prepare(engine.system.now()) {
            return;
        }
        let Ok(_permit) = tenure.enter() else {
            return;
        };
        let mut attempt = StoredAttempt::of(&ticket, &parts);
        // An open transaction may be cancelling this tick's timer, and outdates the ticket only when it is stored.
        self.must_wait |= retried_timer(&ticket.message.lane).is_some();
        let mut prepared = self.prepare(variant, &tenure, None, typed).await;
        // A request must give up even if the state cannot be read. That is the last resort, because
        // it takes a read and a commit for each request, so later ones would expire behind them.
        let needs_no_state =
            matches!(prepared, Err(Miss::Final(..))) && attempt.is_overdue(engine.now());
        if needs_no_state {
            prepared = Box::pin(self.prepare_without_state(&tenure, typed)).await;
        }
        if prepared.is_err()
            || ticket.is_outdated(&engine.holds)
            || !ticket.begin(engine.system.now())
        {
            return;
        }
        attempt.begun = engine.now();
        let timer = &ticket.message;
        let failure = match &ticket.uncounted {
            _ if timer.lane.is_timer && !typed.staged().has_timer(timer) => {
                attempt.forget(typed.staged());
                None
            }
            _ if attempt.is_unwanted_answer(typed.staged()) => {
                attempt.consume(typed.staged());
                None
            }
            Some(UncountedFailure::Poison(_)) => unreachable!("`poisoned.rs` has taken it"),
            Some(UncountedFailure::Refused(error)) => Some(attempt.fail(typed.staged(), error)),
            None if needs_no_state || attempt.is_overdue(attempt.begun) => {
                Some(attempt.expire(typed.staged()))
            }
            None if timer.lane.is_timer && typed.staged().has_timer_before(timer.due) => {
                return ticket.end(Disposition::Deferred);
            }
            None if attempt.earlier.is_some() && self.kind.refused.remove(timer.id, self.row()) => {
                let error = attempt.earlier.map(|row| row.error.to_string());
                Some(self.wait_for_newer(&attempt, error.unwrap_or_default(), typed))
            }
            None => {
                typed.staged().origin = Some(attempt.origin());
                attempt.consume(typed.staged());
                if let Some(request) = attempt.body.header.answers {
                    typed.staged().put_timer(marker(request), None);
                }
                let answer = || attempt.answer(variant, reply);
                match self.transact(typed, answer).await {
                    Ok(answer) => {
                        attempt.send(typed.staged(), answer);
                        None
                    }
                    Err(Refusal::Invalid(error)) => {
                        Some(attempt.fail(typed.staged(), &error.to_string()))
                    }
                    Err(Refusal::NeedsNewer(error)) => {
                        Some(self.wait_for_newer(&attempt, error.to_string(), typed))
                    }
                    Err(Refusal::Backlog(reason) | Refusal::Unavailable(reason)) => {
                        attempt.postpone(typed.staged(), &reason);
                        return self.end_stored(ticket, Disposition::Waits, typed);
                    }
                }
            }
        };
        self.note_attempt(&attempt, variant, failure.as_ref(), typed);
        self.end_stored(
            ticket,
            failure.map_or(Disposition::Gone, |it| it.disposition),
            typed,
        );
    }

    fn row(&self) -> Option<&StateRow> {
        self.loaded.as_ref()?.row.as_ref()
    }

    pub(super) fn wait_for_newer(
        &self,
        attempt: &StoredAttempt<'_>,
        error: String,
        typed: &mut dyn Typed,
    ) -> FailedAttempt {
        self.kind.refused.insert(attempt.message.id, self.row());
        attempt.wait_for_newer(typed.staged(), error)
    }

    /// Counts an attempt for the health report, and logs its failure.
    pub(super) fn note_attempt(
        &self,
        attempt: &StoredAttempt<'_>,
        variant: &Variant,
        failure: Option<&FailedAttempt>,
        typed: &dyn Typed,
    ) {
        attempt.record(variant.name(), failure);
        self.kind.traffic.attempted(failure.is_some());
        if let Some(failure) = failure {
            let (name, verb) = (variant.name(), failure.verb);
            self.report(
                typed,
                format_args!("{verb} the stored `{name}`, which {failure}"),
            );
        }
    }

    fn end_stored(&mut self, ticket: Ticket, disposition: Disposition, typed: &mut dyn Typed) {
        ticket.end(disposition);
        self.submit(typed, move |stored| ticket.settle(stored));
    }
}
