//! Lists and retries *failing* jobs by their causes. Such a job has had an error, and has not given up.

use std::collections::HashSet;
use std::sync::Arc;

use super::actions::{Admin, describe};
use super::causes::{self, COUNTED, Tally, cause_of, other_errors_of};
use super::repair::job::due_now;
use super::repair::order::Repair;
use super::report::{DeadLetterCauses, Locator, MessageRole};
use crate::backend::jobs::change::Verdict;
use crate::backend::lookup::{Listed, Lookup, RetryPosition};
use crate::backend::records::{Address, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::Body;

/// The jobs of one read, and of one commit.
const PAGE: usize = 500;

/// The bytes of each job that are read. Its variant comes behind its continuation.
const BODY: usize = 8 << 10;

const START: RetryPosition = (WallTime::MIN, MessageId::MIN);

/// Each worker has its own limit, so that the outage of one provider does not hide another.
pub(crate) async fn read(
    store: &dyn Lookup,
    with_data: bool,
) -> Result<DeadLetterCauses, StoreError> {
    let (mut tally, mut is_truncated) = (Tally::default(), false);
    for kind in kinds(store).await? {
        let slots = store.failing_jobs(kind, START, COUNTED).await?;
        is_truncated |= slots.next.is_some();
        for page in slots.found.chunks(PAGE) {
            let jobs = store.at(page.to_vec(), BODY).await?;
            for job in jobs.iter().filter(|job| is_failing(job)) {
                tally.add(job, with_data);
            }
        }
    }
    Ok(DeadLetterCauses {
        causes: tally.of_jobs(),
        is_truncated,
    })
}

async fn kinds(store: &dyn Lookup) -> Result<Vec<Arc<str>>, StoreError> {
    Ok(store.summary(Address::new("", "")).await?.kinds)
}

fn is_failing(row: &Listed) -> bool {
    MessageRole::of(&row.message) == MessageRole::Job
        && row.failure.as_ref().is_some_and(|it| !it.error.is_empty())
}

impl Admin {
    pub(crate) async fn retry_failing_jobs(&self, cause: &str) -> Result<u64, StoreError> {
        if !cause
            .strip_prefix(causes::OF_JOBS)
            .is_some_and(causes::is_hash)
        {
            return Err(StoreError::invalid_input(
                "the ID is invalid; pass the `id` of a cause from `Store::failing_jobs`",
            ));
        }
        // A job that fails again moves ahead of the search, and must not lose a second attempt.
        let (mut retried, mut listed) = (HashSet::new(), None);
        for kind in kinds(self.lookup()).await? {
            let mut next = Some(START);
            while let Some(from) = next {
                let mut slots = self
                    .lookup()
                    .failing_jobs(Arc::clone(&kind), from, PAGE)
                    .await?;
                slots.found.retain(|(_, id)| !retried.contains(id));
                let mut jobs = self.lookup().at(slots.found, BODY).await?;
                jobs.retain(is_failing);
                let may_be_other = |job: &Listed| {
                    other_errors_of(
                        &job.message.lane.to.kind,
                        Body::parse(&job.message.body).variant(),
                    ) == cause
                };
                if listed.is_none() && jobs.iter().any(may_be_other) {
                    let causes = read(self.lookup(), false).await?.causes;
                    listed = Some(HashSet::<String>::from_iter(
                        causes.into_iter().map(|it| it.id),
                    ));
                }
                jobs.retain(|job| {
                    let own = cause_of(job);
                    own == cause
                        || may_be_other(job) && listed.as_ref().is_some_and(|it| !it.contains(&own))
                });
                retried.extend(jobs.iter().map(|job| job.message.id));
                self.end_waits(jobs).await?;
                next = slots.next;
            }
        }
        Ok(retried.len() as u64)
    }

    /// Makes jobs due now, unless they are due or running.
    async fn end_waits(&self, mut jobs: Vec<Listed>) -> Result<(), StoreError> {
        let now = self.engine.now();
        jobs.retain(|job| job.message.due > now && job.claim().is_none());
        let Some((first, others)) = jobs.split_first() else {
            return Ok(());
        };
        let changes = Vec::from_iter(others.iter().map(|job| due_now(job, now)));
        let writes = changes.iter().cloned().map(Write::Job);
        self.engine.commit(None, writes.collect()).await?;
        let left = others
            .iter()
            .zip(&changes)
            .filter(|(_, change)| change.verdict.get() == Some(&Verdict::Locked));
        // This node may not run the worker. So one job goes through a node that does, which then finds the others.
        let left = Vec::from_iter(left.map(|(job, _)| job).chain([first]));
        for job in left {
            self.on_owner(&job.message.lane.to, Repair::Retry(Locator::of(job)))
                .await?;
        }
        let (number, first) = (jobs.len(), describe(&first.message));
        self.engine.warn(format_args!(
            "an operator has retried failing jobs of one cause: {number}, beginning with {first}"
        ));
        Ok(())
    }
}
