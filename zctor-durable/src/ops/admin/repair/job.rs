//! The repair of a job. Any node may claim or finish it meanwhile, so the database decides, and not the hold.

use std::sync::Arc;

use super::DISCARDED;
use super::edit::Edit;
use super::order::{Repair, Repaired};
use crate::backend::jobs::NodeSet;
use crate::backend::jobs::change::{
    Action, Answers, Condition, IfClaimed, JobChange, Verdict, Version,
};
use crate::backend::lookup::Listed;
use crate::backend::records::{Failure, Write};
use crate::base::error::StoreError;
use crate::base::time::WallTime;
use crate::ops::admin::withdrawal::{answer, forget, withdraw};

pub(super) async fn repair(
    mut edit: Edit<'_>,
    row: &Listed,
    repair: &Repair,
) -> Result<Repaired, StoreError> {
    let job = &row.message;
    let done = |is_running| Repaired {
        is_done: true,
        is_running,
        ..Repaired::default()
    };
    let change = match repair {
        Repair::Retry(_) if row.claim().is_some() => return Ok(done(true)),
        Repair::Retry(_) => due_now(row, edit.engine.now()),
        Repair::Discard(_) => {
            let answers = answer(edit.engine, job, DISCARDED).map(|begun| Answers {
                untouched: Arc::clone(&begun.body),
                begun,
            });
            withdraw(job, IfClaimed::Stop, answers)
        }
        Repair::Withdraw(_) => withdraw(job, IfClaimed::Spare, None),
        Repair::Abandon(_) | Repair::Purge { .. } => withdraw(job, IfClaimed::Abandon, None),
    };
    edit.writes.push(Write::Job(Arc::clone(&change)));
    edit.commit().await?;
    match (change.verdict.get(), repair) {
        (Some(Verdict::Applied) | None, Repair::Retry(_)) => Ok(done(false)),
        (Some(Verdict::Claimed), _) | (None, Repair::Withdraw(_)) => Ok(done(true)),
        (Some(Verdict::Applied), _) | (None, Repair::Discard(_)) => {
            forget(edit.parts, job);
            Ok(done(false))
        }
        (_, Repair::Retry(_)) => Err(StoreError::unavailable(
            "another transaction is changing the job; try again",
        )),
        // The caller then looks among the dead letters.
        _ => Ok(Repaired::default()),
    }
}

/// Returns the change that ends a job's wait, if the job is still as it was read.
pub(crate) fn due_now(
    Listed {
        message, failure, ..
    }: &Listed,
    now: WallTime,
) -> Arc<JobChange> {
    let seen = Condition::Unchanged(Version::of(message, failure.as_ref()));
    let mut record = Failure {
        due: message.due.min(now),
        ..failure
            .clone()
            .unwrap_or_else(|| Failure::first(message, now))
    };
    record.set_failed_on(NodeSet::default());
    let attempts = message.attempts;
    JobChange::new(
        message.message_key(),
        seen,
        Action::Postpone { attempts, record },
    )
}
