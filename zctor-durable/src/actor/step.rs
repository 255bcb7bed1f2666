//! The handling of a job's outcome that is not stored: see `work/jobs/handoff.rs`.
//!
//! An operator or another node can make such a *step* fail. So it is the only open transaction of its key, and takes
//! no call with it.

use std::sync::Arc;

use zctor_codec::HeldReply;

use super::attempts::StoredAttempt;
use super::entity::Entity;
use super::staged::Refusal;
use super::typed::Typed;
use crate::backend::records::{Message, Write};
use crate::format::body::marker;
use crate::work::jobs::handoff::Handoff;

impl Entity {
    pub(super) async fn handle_step(
        &mut self,
        outcome: Message,
        handoff: Handoff,
        reply: Option<HeldReply>,
        typed: &mut dyn Typed,
    ) {
        let (parts, tenure) = (Arc::clone(&self.kind.parts), Arc::clone(&handoff.tenure));
        let (variant, marker) = (typed.variant(), marker(handoff.job.1));
        let Ok(_permit) = tenure.enter() else {
            return;
        };
        // An open transaction may be cancelling the job.
        if parts.engine.is_stopping()
            || self.chain.has_open()
            || self.prepare(variant, &tenure, None, typed).await.is_err()
            || !typed.staged().is_set(&marker)
            || !handoff.is_open()
        {
            return;
        }
        let attempt = StoredAttempt::of_step(&outcome, &tenure, &parts);
        typed.staged().origin = Some(attempt.origin());
        typed.staged().put_timer(marker, None);
        let handled = self
            .transact(typed, || attempt.answer(variant, reply))
            .await;
        let handled = handled.map(|remains| attempt.send(typed.staged(), remains));

        let writes = &mut typed.staged().changes.writes;
        // `cancel_job` has found this job in the store, but a job that has finished keeps its outcome.
        writes.retain(|write| !matches!(write, Write::Job(change) if change.slot == handoff.job));
        let settle = match handoff.finish(writes) {
            Ok(settle) => settle,
            Err(_) if handled.is_err() => return,
            Err(stored_by_job) => return self.end_late_step(stored_by_job.await.is_ok(), typed),
        };
        match handled {
            Ok(()) => self.note_attempt(&attempt, variant, None, typed),
            Err(Refusal::Invalid(error)) => {
                let failure = attempt.fail(typed.staged(), &error.to_string());
                self.note_attempt(&attempt, variant, Some(&failure), typed);
            }
            Err(Refusal::NeedsNewer(error)) => {
                let failure = self.wait_for_newer(&attempt, error.to_string(), typed);
                self.note_attempt(&attempt, variant, Some(&failure), typed);
            }
            Err(Refusal::Backlog(reason) | Refusal::Unavailable(reason)) => {
                attempt.postpone(typed.staged(), &reason);
            }
        }
        let (settled, step) = oneshot::async_channel();
        self.step = Some(step);
        self.submit(typed, move |stored| {
            settle(stored);
            drop(settled);
        });
    }

    /// Ends a step whose handler was so slow that the job has stopped waiting. If the job has stored the outcome,
    /// the handler's changes are committed, which saves a second run. They delete the marker of the open request,
    /// so the stored outcome is then dropped.
    fn end_late_step(&mut self, is_stored: bool, typed: &mut dyn Typed) {
        if is_stored {
            self.submit(typed, drop);
        } else {
            typed.staged().roll_back();
            self.unload(typed);
        }
    }
}
