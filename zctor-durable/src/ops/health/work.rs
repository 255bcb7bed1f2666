//! [`KindFacts`]: the facts about one enum or worker, and the choice of the problem that explains them.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::plain;
use zctor_health::{Check, Problem};

use super::text::{age, duration};
use crate::backend::records::Address;
use crate::backend::{KindSurvey, Survey};
use crate::base::time::{Millis, to_duration};
use crate::engine::call::traffic::{Oldest, Reading, Traffic};
use crate::ops::parts::Parts;
use crate::work::delivery::retries::excerpt;
use crate::work::jobs::slots::Limit;
use crate::work::jobs::task::LONG_QUEUE;

pub(super) const BACKLOG: Check = Check::new(
    "store_backlog",
    "Waiting tells",
    "stored messages or jobs keep failing, have waited for 10 s, or end the process, or an actor has reached its `max_backlog`",
);
pub(super) const TIMERS: Check = Check::new(
    "store_timers",
    "Late timers",
    "a stored timer is more than 5 s late; after a move of shards, timers get 10 s to catch up",
);
pub(super) const ROWS: Check = Check::new(
    "store_rows",
    "Stored rows",
    "a row cannot be read, no enum claims its kind, or a sampled key or view does not fit this program",
);
pub(super) const CALLS: Check = Check::new(
    "store_calls",
    "Waiting callers",
    "several calls to one key have waited for 5 s, or one has used a third of its timeout",
);

/// Stored work is old from this age on. A takeover is shorter.
const OLD: Duration = Duration::from_secs(10);

const LONG_WAIT: Duration = Duration::from_secs(5);

pub(super) struct KindFacts<'a> {
    pub(super) parts: &'a Parts,
    pub(super) survey: &'a Survey,
    pub(super) kind: &'a Arc<str>,
    pub(super) stored: Option<&'a KindSurvey>,
    /// See `Ages::of`.
    pub(super) ages: Option<(Millis, Millis)>,
    /// None if this node neither runs nor calls it.
    pub(super) traffic: Option<(&'a Traffic, Reading)>,
}

impl KindFacts<'_> {
    /// `is_held_up` is true if another problem says why all of its work is late. `is_age_explained` is true if
    /// one says why its stored work is old, or if that age is out of date.
    pub(super) fn problems(
        &self,
        is_held_up: bool,
        is_age_explained: bool,
    ) -> Vec<(Check, Problem)> {
        let failing = self
            .parts
            .delivery
            .retries
            .problems(self.kind, self.parts.engine.uptime());
        let backlog = self
            .suspects()
            .into_iter()
            .chain(failing)
            .chain(self.crowded());
        let mut problems = Vec::from_iter(self.unclaimed().map(|problem| (ROWS, problem)));
        if problems.is_empty() && !is_held_up {
            problems.extend(self.late_timers().map(|problem| (TIMERS, problem)));
        }
        let paused = self.parts.errands.problem(self.kind);
        problems.extend(paused.map(|problem| (ROWS, problem)));
        problems.extend(backlog.map(|problem| (BACKLOG, problem)));
        problems.extend(
            self.waiting_callers()
                .filter(|_| !is_held_up)
                .map(|problem| (CALLS, problem)),
        );
        if problems.is_empty() && !is_held_up {
            let old = || self.old_work().filter(|_| !is_age_explained);
            problems.extend(
                self.unusual_job()
                    .or_else(|| self.full_worker())
                    .or_else(old)
                    .map(|problem| (BACKLOG, problem)),
            );
        }
        problems
    }

    fn reading(&self, of_worker: bool) -> Option<&(&Traffic, Reading)> {
        self.traffic
            .as_ref()
            .filter(|(traffic, _)| traffic.is_worker == of_worker)
    }

    fn unclaimed(&self) -> Option<Problem> {
        let surveyor = &self.parts.surveyor;
        let name = plain(self.kind);
        // The start of each enum of a shared store can take a second.
        let is_starting = self.parts.engine.is_shared() && surveyor.is_starting();
        self.stored
            .filter(|_| !surveyor.is_claimed(self.kind) && !is_starting)?;
        let detail = format!(
            "start its actors or its worker, or give a renamed enum `#[tag({name:?})]`; if you have removed \
             it and will not roll back, `store.retire({name:?})` deletes its data permanently"
        );
        Some(Problem::warning(format!("no enum claims the stored kind {name}")).detail(detail))
    }

    fn suspects(&self) -> Option<Problem> {
        let count = self.parts.delivery.isolation.parked(self.kind)?;
        let text = format!(
            "the process has ended repeatedly during stored messages of {}",
            plain(self.kind)
        );
        Some(Problem::warning(text).detail(format!(
            "{count} wait to be tried apart from one another; the log names them"
        )))
    }

    fn crowded(&self) -> impl Iterator<Item = Problem> {
        let kinds = &self.parts.surveyor.kinds;
        let limit = if kinds.runs_here(self.kind) {
            kinds.max_backlog(self.kind)
        } else {
            u64::MAX
        };
        let full = self
            .survey
            .crowded
            .iter()
            .filter(move |(actor, tells)| actor.kind == *self.kind && *tells >= limit);
        let (retries, now) = (&self.parts.delivery.retries, self.parts.engine.uptime());
        full.map(move |(actor, tells)| {
            let count = format!("{tells} wait, and further ones are refused");
            match retries.stuck_at(actor, now) {
                Some((variant, error)) => Problem::warning(format!(
                    "{actor} refuses tells, and its stored `{variant}` does not succeed"
                ))
                .plural("durable actors refuse tells, and have stored messages that do not succeed")
                .detail(format!("{error}; {count}")),
                None => Problem::warning(format!("{actor} cannot keep up with its tells"))
                    .plural("durable actors cannot keep up with their tells")
                    .detail(count),
            }
        })
    }

    fn late_timers(&self) -> Option<Problem> {
        let late = self
            .stored
            .filter(|stored| stored.late_timers > 0)
            .filter(|_| self.parts.surveyor.stays_late(self.kind))?
            .late_timers;
        let problem = Problem::warning(format!("timers of {} are late", plain(self.kind)));
        Some(problem.detail(format!("{late} by more than 5 s")))
    }

    /// In a store with one process, callers wait at the actor's mailbox, where the inspector sees them.
    fn waiting_callers(&self) -> Option<Problem> {
        let (traffic, reading) = self
            .reading(false)
            .filter(|_| self.parts.engine.is_shared())?;
        let is_long = |call: &&Oldest| {
            let is_in_danger = call
                .timeout
                .is_some_and(|limit| call.age >= (limit / 3).max(LONG_WAIT / 2));
            is_in_danger || call.count >= 3 && call.age >= LONG_WAIT
        };
        let Oldest {
            key,
            variant,
            age,
            count,
            ..
        } = reading.oldest.iter().find(is_long)?;
        let to = Address::new(Arc::clone(self.kind), Arc::clone(key));
        let detail = format!(
            "`{variant}` has waited for {}; open calls from this node to the key: {count}",
            duration(*age)
        );
        let problem = Problem::warning(format!("{to} keeps its callers waiting"));
        Some(
            problem
                .plural("durable actors keep their callers waiting")
                .detail(detail)
                .explains(traffic.protocol),
        )
    }

    /// A job may be long by nature, so this needs many short ones before it, or several long ones.
    fn unusual_job(&self) -> Option<Problem> {
        let is_unusual = |job: &&Oldest| match job.successes {
            0 => false,
            1..20 => job.third_age >= overdue(job),
            _ => job.age >= overdue(job),
        };
        let job = self.reading(true)?.1.oldest.iter().find(is_unusual)?;
        let problem = Problem::warning(format!(
            "the job `{}` of {} takes unusually long",
            job.variant,
            plain(self.kind)
        ));
        Some(problem.detail(format!(
            "{}, and no earlier one took over {}",
            running(job),
            duration(job.longest_success)
        )))
    }

    fn full_worker(&self) -> Option<Problem> {
        let (_, reading) = self.reading(true)?;
        let status = self.parts.queues.status(self.kind)?;
        let queued = self.parts.engine.uptime() - status.waiting_since?;
        // The count is the whole store's, so it includes the jobs that run on other nodes.
        let slots = reading
            .oldest
            .iter()
            .map(|job| job.count as u64)
            .sum::<u64>();
        let has_backlog = self.stored.is_some_and(|stored| stored.tells >= 5 * slots);
        let is_stuck =
            |job: &&Oldest| has_backlog && job.age.min(reading.standstill) >= overdue(job);
        let advice = match reading.oldest.first().filter(is_stuck) {
            Some(job) => format!("none is ending, and {}", running(job)),
            None if queued >= LONG_QUEUE && status.limit.is_some() => {
                "raise that limit, or store fewer jobs".to_owned()
            }
            None if queued >= LONG_QUEUE => {
                "raise its `concurrency`, or start it on more nodes".to_owned()
            }
            None => return None,
        };
        let problem = Problem::warning(format!(
            "the worker {} cannot keep up with its jobs",
            plain(self.kind)
        ));
        Some(problem.detail(format!(
            "jobs have been waiting for {} for {}; {advice}",
            obstacle(status.limit),
            age(queued)
        )))
    }

    /// Also finds the problems of other nodes. An old job may simply be a long one, unless it has failed.
    fn old_work(&self) -> Option<Problem> {
        let (stored, (waited, observed)) = (self.stored?, self.ages?);
        let error = stored
            .oldest_error
            .as_deref()
            .filter(|error| !error.is_empty());
        let is_running = |(_, reading): &(_, Reading)| !reading.oldest.is_empty();
        let may_be_long = self.reading(false).is_none()
            && (error.is_none() || self.traffic.as_ref().is_some_and(is_running));
        if to_duration(waited.min(observed)) < OLD || may_be_long {
            return None;
        }
        let mut detail = format!(
            "the oldest of {} has waited for {}",
            stored.tells,
            age(waited)
        );
        if let Some(error) = error {
            detail += &format!(", and has failed: {}", plain(excerpt(error)));
        }
        Some(
            Problem::warning(format!("stored messages to {} wait long", plain(self.kind)))
                .detail(detail),
        )
    }
}

/// Names what keeps the waiting jobs of a worker from starting.
pub(super) fn obstacle(limit: Option<Limit>) -> &'static str {
    match limit {
        None => "a free slot",
        Some(Limit::Concurrency) => "its `total_concurrency`",
        Some(Limit::Rate) => "its `rate_limit`",
    }
}

/// Returns the time from which a job of this variant takes far longer than the earlier ones.
fn overdue(job: &Oldest) -> Duration {
    OLD.max(5 * job.longest_success)
}

fn running(job: &Oldest) -> String {
    let sender =
        Address::of_sender(&job.key).map_or_else(|| plain(&job.key), |sender| sender.to_string());
    format!(
        "`{}` for {sender} has been running for {}",
        job.variant,
        duration(job.age)
    )
}
