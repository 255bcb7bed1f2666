//! [`Expiry`]: lets waiting jobs give up at their deadlines, wherever they are in the queue.
//!
//! Giving up runs none of the user's code, so it needs no claim, no slot and no rate: one write replaces the job with
//! its outcome, unless the job has changed. Any node may do that.
//!
//! A *pass* reads the index of deadlines up to the first one that is still ahead. The next pass comes at that
//! deadline, or after further jobs have begun to wait. A worker that keeps up with its jobs makes no pass.

use std::collections::HashSet;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use super::state::{Moment, State};
use super::worker::JobQueue;
use crate::backend::jobs::change::{Action, Condition, JobChange, Verdict, Version};
use crate::backend::jobs::deadline::DeadlineSearch;
use crate::backend::lookup::{Listed, Lookup, SHOWN_BODY, WHOLE_BODY};
use crate::backend::records::{MessageKey, RunningOn, Write};
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::ids::{Epoch, MessageId};
use crate::base::time::{Millis, Uptime, WallTime, millis};
use crate::engine::tenure::Tenure;
use crate::engine::transaction::Chain;

/// The time for which jobs wait before the first pass, and the least time between two passes.
const REST: Millis = 500;

/// The time after its deadline for which a job is left to the worker's free slots. Unlike a pass, a slot decodes
/// the job, so its error can say that the job is unreadable.
const GRACE: Millis = 100;

/// The pauses after passes that have left an overdue job, or could not read the index.
const RETRIES: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(10));

/// The most jobs that give up together.
const PAGE: usize = 256;

/// A waiting job whose deadline has passed. Its pass waits until this is dropped.
pub(crate) struct Overdue {
    /// Has its whole body.
    pub(crate) job: Listed,
    /// Lasts as long as the node's term.
    pub(crate) tenure: Arc<Tenure>,
    queue: Arc<JobQueue>,
    is_gone: oneshot::Sender<()>,
}

impl Overdue {
    /// Returns false if the action is known to be skipped, for example because another node was first.
    pub(crate) async fn commit(self, action: Action) -> bool {
        let message = &self.job.message;
        let seen = Condition::Unchanged(Version::of(message, self.job.failure.as_ref()));
        let change = JobChange::new(message.message_key(), seen, action);
        let chain = Chain::of(&self.tenure.term);
        let writes = vec![Write::Job(Arc::clone(&change))];
        let stored = self.queue.engine.commit(Some(&chain), writes).await;
        if change.verdict.get() == Some(&Verdict::Applied) {
            let _ = self.is_gone.send(());
        }
        stored.is_ok() && change.may_apply()
    }
}

/// The result of a pass.
#[derive(Default)]
struct Passed {
    next_deadline: Option<WallTime>,
    /// False if an overdue job may be left.
    is_complete: bool,
}

#[derive(Default)]
pub(super) struct Expiry {
    pass: Option<Pin<Box<dyn Future<Output = Passed> + Send>>>,
    begun: Uptime,
    /// None while no job waits.
    rests_until: Option<Uptime>,
    next_deadline: Option<WallTime>,
    /// The end and the length of the pause after an incomplete pass.
    retry: Option<(Uptime, Duration)>,
}

impl Expiry {
    /// Begins a pass if one is due. Otherwise returns the time of the next pass, if one is planned.
    pub(super) fn step(
        &mut self,
        queue: &Arc<JobQueue>,
        state: &mut State,
        has_waiting: bool,
        now: Uptime,
    ) -> Option<Uptime> {
        if self.pass.is_some() {
            return None;
        } else if !has_waiting {
            (self.rests_until, state.has_unseen_deadlines) = (None, true);
            return None;
        }
        let rests_until = *self.rests_until.get_or_insert(now + REST);
        let reasons = [
            state.has_unseen_deadlines.then_some(now),
            self.next_deadline
                .map(|at| now + (at + GRACE - queue.engine.now())),
            self.retry.map(|(at, _)| at),
        ];
        let due = reasons.into_iter().flatten().min()?.max(rests_until);
        if now < due {
            return Some(due);
        }
        (state.has_unseen_deadlines, self.begun) = (false, now);
        let queue = Arc::clone(queue);
        self.pass = Some(Box::pin(async move {
            let passed = pass(&queue).await;
            queue.engine.note_scan(passed.as_ref().err());
            passed.unwrap_or_default()
        }));
        None
    }

    pub(super) fn poll(&mut self, queue: &JobQueue, cx: &mut Context<'_>) -> Poll<()> {
        let Some(pass) = &mut self.pass else {
            return Poll::Pending;
        };
        let passed = ready!(pass.as_mut().poll(cx));
        let now = queue.engine.uptime();
        let pause = RETRIES.after(self.retry.map(|(_, last)| last));
        *self = Expiry {
            pass: None,
            begun: now,
            // While an old snapshot is open, each pass reads the deadlines of all jobs that have ended since.
            rests_until: Some(now + (4 * (now - self.begun)).clamp(REST, 4 * REST)),
            next_deadline: passed.next_deadline,
            retry: (!passed.is_complete).then(|| (now + millis(pause), pause)),
        };
        Poll::Ready(())
    }
}

async fn pass(queue: &Arc<JobQueue>) -> Result<Passed, StoreError> {
    let mut search = DeadlineSearch {
        kind: Arc::clone(&queue.kind),
        after: (WallTime(0), MessageId::MIN),
        due_by: queue.engine.now() - GRACE,
        limit: PAGE,
    };
    let mut is_complete = true;
    while let Some(mut page) = queue.engine.backend.deadlines(search.clone()).await?
        && let Some(at) = queue.moment()
    {
        let ahead = page.pop_if(|(deadline, _)| *deadline > search.due_by);
        let is_last = page.len() < PAGE;
        if let Some((deadline, (_, id))) = page.last() {
            search.after = (*deadline, *id);
            let slots = page.into_iter().map(|(_, slot)| slot).collect();
            is_complete &= expire(queue, slots, &at).await?;
        }
        if is_last {
            return Ok(Passed {
                next_deadline: ahead.map(|(deadline, _)| deadline),
                is_complete,
            });
        }
    }
    Ok(Passed::default())
}

/// Returns true if all these jobs have given up here.
async fn expire(
    queue: &Arc<JobQueue>,
    slots: Vec<MessageKey>,
    at: &Moment,
) -> Result<bool, StoreError> {
    let count = slots.len();
    let lookup: &dyn Lookup = &*queue.engine.backend;
    let jobs = lookup.at(slots, SHOWN_BODY).await?;
    let (whole, large): (Vec<_>, Vec<_>) = jobs.into_iter().partition(Listed::is_whole);
    let mut gone = give_up(queue, whole, at).await;
    // One at a time, because a page of them could take gigabytes.
    for job in large {
        let job = lookup
            .at(vec![job.message.message_key()], WHOLE_BODY)
            .await?;
        gone += give_up(queue, job, at).await;
    }
    Ok(gone == count)
}

/// Returns the number of jobs that are gone.
async fn give_up(queue: &Arc<JobQueue>, mut jobs: Vec<Listed>, at: &Moment) -> usize {
    // Since the index was read, a job may have been claimed, or have come back from the dead letters.
    jobs.retain(|job| at.is_too_late_for(job) && !matches!(job.claim(), Some(RunningOn::Begun(_))));
    let results = Vec::from_iter(jobs.into_iter().map(|job| {
        let (id, (is_gone, result)) = (job.message.id, oneshot::async_channel());
        (queue.give_up)(Overdue {
            job,
            tenure: Tenure::new(&at.term, Epoch::default(), Uptime::START, None),
            queue: Arc::clone(queue),
            is_gone,
        });
        (id, result)
    }));
    let mut gone = HashSet::new();
    for (id, result) in results {
        gone.extend(result.await.ok().map(|()| id));
    }
    queue.state().forget(&gone);
    gone.len()
}
