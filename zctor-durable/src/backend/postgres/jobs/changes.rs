//! [`JobCalls`]: a batch's changes of jobs, as calls in the statement of its commit.

use std::borrow::Cow;
use std::collections::BTreeSet;

use tokio_postgres::{Error, Row};

use crate::backend::FenceMove;
use crate::backend::batch::Batch;
use crate::backend::jobs::CLAIMED;
use crate::backend::jobs::change::{
    Action, Condition, IfClaimed, JobChange, SharedLimits, Verdict, Version,
};
use crate::backend::jobs::rate::{Quota, Rate};
use crate::backend::postgres::statement::{Scope, Statement, escape};
use crate::backend::records::{Dead, Failure, Message, RunningOn};
use crate::base::time::{Millis, WallTime};
use crate::format::json::shard_of;

/// A batch's changes of jobs, grouped by call. `finished` and `begun` go to the functions of `bulk.sql`, which run
/// first. So these two lists have only changes that may overtake `others`.
pub(in crate::backend::postgres) struct JobCalls<'a> {
    finished: Vec<&'a JobChange>,
    begun: Vec<&'a JobChange>,
    others: Vec<&'a JobChange>,
    step: FenceMove,
    now: WallTime,
}

impl<'a> JobCalls<'a> {
    pub(in crate::backend::postgres) fn new(step: FenceMove, batch: &'a Batch) -> Self {
        let jobs = || batch.jobs.iter().map(|job| &**job);
        let mut ids = Vec::from_iter(jobs().map(|job| job.slot.1));
        ids.sort_unstable();
        let repeated = ids.windows(2).filter(|pair| pair[0] == pair[1]);
        let repeated = BTreeSet::from_iter(repeated.map(|pair| pair[0]));
        let limited =
            jobs().filter(|job| limits(job).is_some_and(|it| *it != SharedLimits::default()));
        let limited = BTreeSet::from_iter(limited.map(kind));
        let is_first = |claim: &Failure| {
            (claim.due, claim.running_on) == (CLAIMED, RunningOn::Begun(step.node))
                && claim.crashes == 0
                && claim.error.is_empty()
        };
        let (mut finished, mut begun, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for job in jobs() {
            match (&job.action, job.condition) {
                _ if job.is_required() => finished.push(job),
                _ if repeated.contains(&job.slot.1) => others.push(job),
                (Action::Finish { dead: None, .. }, Condition::Own) => finished.push(job),
                (
                    Action::Begin(claim, _),
                    Condition::Unchanged(seen) | Condition::UnchangedOrOwn(seen),
                ) if seen.record.is_none() && is_first(claim) && !limited.contains(kind(job)) => {
                    begun.push(job);
                }
                _ => others.push(job),
            }
        }
        // The server reads the limits again whenever the worker changes.
        others.sort_by_key(|job| (own_call(job).is_some(), kind(job)));
        JobCalls {
            finished,
            begun,
            others,
            step,
            now: batch.now,
        }
    }

    /// Returns the changes of each call that follows the two of `bulk.sql`.
    fn other_calls(&self) -> impl DoubleEndedIterator<Item = &[&'a JobChange]> {
        self.others.chunk_by(|a, b| own_call(a) == own_call(b))
    }

    /// Makes the commit wait for the jobs that it withdraws, before it takes locks that their holders may need.
    pub(in crate::backend::postgres) fn precede(&self, call: &mut Statement<'a>, scope: Scope<'_>) {
        let is_withdrawal = |job: &&JobChange| matches!(job.action, Action::Withdraw { .. });
        let withdrawn = Vec::from_iter(self.others.iter().copied().filter(is_withdrawal));
        if !withdrawn.is_empty() {
            slots(call.bind(self.step.node).bind(self.step.from), &withdrawn);
            call.check_with(scope, "zctor_await_jobs_1");
        }
    }

    /// Adds the last columns to the commit's result. The calls are made if that result `c` meets `is_applied`.
    pub(in crate::backend::postgres) fn follow(
        &self,
        call: &mut Statement<'a>,
        scope: Scope<'_>,
        is_applied: &str,
    ) {
        let mut add = |function,
                       jobs: &[&'a JobChange],
                       bind: &dyn Fn(&mut Statement<'a>, &[&'a JobChange])| {
            if !jobs.is_empty() {
                call.follow_with(scope, function, is_applied, |call| {
                    slots(call.bind(self.step.node), jobs);
                    bind(call, jobs);
                });
            }
        };
        add("zctor_finish_jobs_1", &self.finished, &|call, jobs| {
            answers(call, jobs);
            call.sparse(jobs, |job| job.is_required().then_some(true));
        });
        add("zctor_begin_jobs_1", &self.begun, &first_claims);
        for jobs in self.other_calls() {
            let (now, lead) = (self.now, lead(jobs[0]));
            match limits(jobs[0]).map_or(&[][..], |it| &it.quotas) {
                [] => add("zctor_change_jobs_1", jobs, &|call, jobs| {
                    any_changes(call, jobs, now + lead);
                    remains(call, jobs);
                }),
                all => add("zctor_ration_jobs_1", jobs, &|call, jobs| {
                    any_changes(call, jobs, now + lead);
                    quotas(call.bind(lead), all, now);
                }),
            }
        }
    }

    /// Takes the result of a commit that was applied and acknowledged.
    pub(in crate::backend::postgres) fn set_verdicts(&self, row: &Row) -> Result<(), Error> {
        let lists = [&self.finished[..], &self.begun].into_iter();
        let called = lists
            .filter(|jobs| !jobs.is_empty())
            .chain(self.other_calls());
        for (jobs, column) in called.rev().zip((0..row.len()).rev()) {
            for (job, code) in jobs.iter().zip(row.try_get::<_, Vec<i64>>(column)?) {
                let _ = job.verdict.set(match code {
                    0 => Verdict::Applied,
                    -1 => Verdict::Stale,
                    -2 => Verdict::Locked,
                    -3 => Verdict::Claimed,
                    -4 => Verdict::Full,
                    time => Verdict::Early(WallTime(time) - lead(job)),
                });
            }
        }
        Ok(())
    }
}

fn slots<'a>(call: &mut Statement<'a>, jobs: &[&'a JobChange]) {
    call.column(jobs, |job| kind(job))
        .column(jobs, |job| &*job.slot.0.to.key)
        .column(jobs, |job| escape(&job.slot.0.name))
        .column(jobs, |job| job.slot.1);
}

fn first_claims<'a>(call: &mut Statement<'a>, jobs: &[&'a JobChange]) {
    call.sparse(jobs, if_own)
        .sparse(jobs, |job| nonzero(seen(job)?.attempts.into()))
        .sparse(jobs, |job| nonzero(record(job)?.scheduled.0))
        .sparse(jobs, |job| Some(record(job)?.first_attempt.0))
        .sparse(jobs, |job| nonzero(record(job)?.uptime));
}

fn any_changes<'a>(call: &mut Statement<'a>, jobs: &[&'a JobChange], now: WallTime) {
    call.column(jobs, |job| verb(&job.action))
        .sparse(jobs, if_own)
        .sparse(jobs, |job| Some(i64::from(seen(job)?.attempts)))
        .sparse(jobs, |job| seen(job)?.record.map(|(due, _)| due.0))
        .sparse(jobs, |job| seen(job)?.record.map(|(_, on)| on.encode()))
        .sparse(jobs, |job| match job.action {
            Action::Postpone { attempts, .. } => Some(i64::from(attempts)),
            _ => None,
        })
        .sparse(jobs, |job| Some(record(job)?.due.0))
        .sparse(jobs, |job| Some(record(job)?.scheduled.0))
        .sparse(jobs, |job| Some(record(job)?.first_attempt.0))
        .sparse(jobs, |job| Some(i64::from(record(job)?.crashes)))
        .sparse(jobs, |job| Some(record(job)?.running_on.encode()))
        .sparse(jobs, |job| Some(record(job)?.uptime))
        .sparse(jobs, |job| Some(escape(&record(job)?.error)))
        .bind(now.0.saturating_mul(1_000))
        .sparse(jobs, |job| limits(job)?.concurrency.map(i64::from))
        .sparse(jobs, |job| Some(rate(job)?.interval))
        .sparse(jobs, |job| Some(rate(job)?.tolerance));
}

fn quotas(call: &mut Statement<'_>, quotas: &[Quota], now: WallTime) {
    call.column(quotas, |it| Cow::from(it.receipt()))
        .column(quotas, |it| i64::from(it.jobs))
        .column(quotas, |it| it.end(now).0)
        .column(quotas, |it| it.horizon(now).0);
}

/// Binds the answers and the dead letters that replace jobs.
fn remains<'a>(call: &mut Statement<'a>, jobs: &[&'a JobChange]) {
    answers(call, jobs);
    call.sparse(jobs, |job| match &job.action {
        Action::Withdraw { answers, .. } => Some(&*answers.as_ref()?.untouched),
        _ => None,
    });
    messages(call, jobs, |job| Some(&dead(job)?.message));
    call.sparse(jobs, |job| Some(dead(job)?.at.0))
        .sparse(jobs, |job| Some(escape(&dead(job)?.error)));
}

fn answers<'a>(call: &mut Statement<'a>, jobs: &[&'a JobChange]) {
    messages(call, jobs, JobChange::answer);
    call.sparse(jobs, |job| {
        Some(i16::from(shard_of(&job.answer()?.lane.to.key)))
    })
    .sparse(jobs, |job| nonzero(job.answer()?.due.0))
    .sparse(jobs, |job| job.answer()?.period);
}

/// Binds the columns that answers and dead letters share.
fn messages<'a>(
    call: &mut Statement<'a>,
    jobs: &[&'a JobChange],
    of: fn(&JobChange) -> Option<&Message>,
) {
    call.sparse(jobs, |job| Some(&*of(job)?.lane.to.kind))
        .sparse(jobs, |job| of(job)?.lane.is_timer.then_some(true))
        .sparse(jobs, |job| Some(&*of(job)?.lane.to.key))
        .sparse(jobs, |job| Some(escape(&of(job)?.lane.name)))
        .sparse(jobs, |job| Some(of(job)?.id.0))
        .sparse(jobs, |job| nonzero(of(job)?.attempts.into()))
        .sparse(jobs, |job| Some(&*of(job)?.body));
}

/// Saves the parameter of a column that is usually 0.
fn nonzero(number: i64) -> Option<i64> {
    (number != 0).then_some(number)
}

fn verb(action: &Action) -> &'static str {
    match action {
        Action::Withdraw { if_claimed, .. } => match if_claimed {
            IfClaimed::Spare => "spare",
            IfClaimed::Stop => "stop",
            IfClaimed::Abandon => "abandon",
        },
        Action::Finish { .. } => "finish",
        Action::Postpone { .. } => "postpone",
        Action::Record(_) => "record",
        Action::Begin(..) => "begin",
    }
}

fn kind(job: &JobChange) -> &str {
    &job.slot.0.to.kind
}

fn if_own(job: &JobChange) -> Option<bool> {
    matches!(job.condition, Condition::Own | Condition::UnchangedOrOwn(_)).then_some(true)
}

fn seen(job: &JobChange) -> Option<Version> {
    match job.condition {
        Condition::Unchanged(version) | Condition::UnchangedOrOwn(version) => Some(version),
        Condition::Always | Condition::Own | Condition::OwnOrRefused => None,
    }
}

fn record(job: &JobChange) -> Option<&Failure> {
    match &job.action {
        Action::Postpone { record, .. } | Action::Begin(record, _) => Some(record),
        Action::Record(record) => record.as_ref(),
        Action::Withdraw { .. } | Action::Finish { .. } => None,
    }
}

fn limits(job: &JobChange) -> Option<&SharedLimits> {
    match &job.action {
        Action::Begin(_, limits) => Some(limits),
        _ => None,
    }
}

fn rate(job: &JobChange) -> Option<Rate> {
    limits(job)?.rate
}

fn lead(job: &JobChange) -> Millis {
    rate(job).map_or(0, |rate| rate.lead)
}

/// Returns the worker and the limits of a claim that has quotas, or a rate with a lead. It can share a call only
/// with claims of the same worker and limits, because a call has one time and one list of quotas.
fn own_call(job: &JobChange) -> Option<(&str, &SharedLimits)> {
    let limits = limits(job).filter(|it| lead(job) > 0 || !it.quotas.is_empty())?;
    Some((kind(job), limits))
}

fn dead(job: &JobChange) -> Option<&Dead> {
    match &job.action {
        Action::Finish { dead, .. } => dead.as_deref(),
        _ => None,
    }
}
