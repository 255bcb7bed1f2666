//! [`JobAttempt`]: decides what follows from one attempt of a job. It is not generic, so it is compiled once.

use std::sync::Arc;
use std::time::Duration;

use super::ending;
use crate::actor::attempts::{FailedAttempt, Remains, StoredAttempt, stored_error};
use crate::actor::shared::KindState;
use crate::actor::staged::Staged;
use crate::actor::unawaited;
use crate::backend::jobs::NodeSet;
use crate::backend::jobs::change::Action;
use crate::backend::lookup::{Listed, Lookup};
use crate::backend::records::{Failure, MessageKey};
use crate::base::time::{Millis, WallTime, millis_up};
use crate::engine::call::traffic::Metered;
use crate::engine::tenure::Tenure;
use crate::work::delivery::shared::Delivery;
use crate::work::delivery::unreadable::Record;
use crate::work::jobs::claim::Claim;
use crate::work::poison::crashes::{self, MAX_CRASHES};

/// Without `retry_for`, a delay that the handler names uses no attempt for so long.
const FREE_DELAYS: Millis = 24 * 60 * 60 * 1_000;

/// The limits of such a delay. It comes from another service, which may name zero or a date.
const MIN_DELAY: Millis = 50;
const MAX_DELAY: Millis = 31 * FREE_DELAYS;

/// Longer pauses have the jitter of all stored messages.
const EARLY_JITTER: Millis = 1_000;
/// The least pause after a failure that uses no attempt. Without attempts, the backoff does not grow.
const FREE_RETRY: Millis = 1_000;

/// A job that this version cannot read is offered again after a quarter of its age, within these limits.
const UNREADABLE: (Millis, Millis) = (250, 30_000);

pub(super) struct Policy {
    pub(super) kind: Arc<KindState>,
    pub(super) retry_for: Option<Millis>,
}

pub(super) struct Failed {
    pub(super) error: String,
    /// From `ctx.retry_after`.
    pub(super) delay: Option<Duration>,
}

impl From<String> for Failed {
    fn from(error: String) -> Failed {
        Failed { error, delay: None }
    }
}

pub(super) struct JobAttempt<'a> {
    policy: &'a Policy,
    job: &'a Listed,
    tenure: &'a Tenure,
    pub(super) claim: Claim,
    pub(super) stored: StoredAttempt<'a>,
    /// None until the job is decoded.
    variant: Option<&'static str>,
    has_succeeded: bool,
}

impl<'a> JobAttempt<'a> {
    pub(super) fn new(
        policy: &'a Policy,
        claim: Claim,
        job: &'a Listed,
        tenure: &'a Arc<Tenure>,
    ) -> Self {
        JobAttempt {
            stored: StoredAttempt::of_job(job, tenure, &policy.kind.parts),
            policy,
            job,
            tenure,
            claim,
            variant: None,
            has_succeeded: false,
        }
    }

    fn now(&self) -> WallTime {
        self.policy.kind.engine.now()
    }

    pub(super) fn staged(&self) -> Staged {
        let to = self.job.message.lane.to.clone();
        let mut staged = Staged::new(Arc::clone(&self.policy.kind), to, Vec::new());
        staged.origin = Some(self.stored.origin());
        staged
    }

    pub(super) fn meter(&self, variant: &'static str) -> Metered {
        let sender = Arc::clone(&self.job.message.lane.name);
        self.policy.kind.traffic.begin(sender, variant, None)
    }

    pub(super) fn give_up_poison(&self) -> Option<Action> {
        let record = self
            .job
            .failure
            .as_ref()
            .filter(|it| it.crashes >= MAX_CRASHES)?;
        let (attempts, error) = crashes::summary(None, record.crashes);
        Some(self.give_up(attempts, error))
    }

    /// Returns what happens instead, if the handler must not begin.
    pub(super) fn check_start(&mut self, variant: &'static str) -> Option<Action> {
        self.variant = Some(variant);
        if self.stored.is_overdue(self.now()) {
            return Some(self.give_up(0, self.stored.expiry()));
        } else if self.claim.is_exempt() {
            let mut record = self.claim.released(self.now());
            record.set_failed_on(NodeSet::default());
            return Some(Action::Record(Some(record)));
        }
        self.policy
            .kind
            .engine
            .is_stopping()
            .then(|| self.release())
    }

    /// Leaves a job that cannot be decoded to another node or a later version, without using an attempt.
    pub(super) fn set_aside(&self, error: &str) -> Action {
        let (now, message) = (self.now(), &self.job.message);
        let delivery = &self.policy.kind.parts.delivery;
        if self.stored.is_overdue(now) {
            delivery.unreadable.clear(&message.lane.to, Record::Message);
            return self.give_up(0, StoredAttempt::unreadable_expiry(error));
        }
        self.claim.note_unreadable();
        let was_reported = delivery.unreadable.has(&message.lane.to, Record::Message);
        delivery.report_unreadable(&message.lane, error);
        if !was_reported && delivery.unreadable.has(&message.lane.to, Record::Message) {
            delivery
                .engine
                .system
                .spawn(clear_when_gone(Arc::clone(delivery), message.message_key()));
        }
        let due = now + ((now - message.id.sent_at()) / 4).clamp(UNREADABLE.0, UNREADABLE.1);
        let deadline = self.stored.body.header.deadline;
        let mut record = self.claim.released(due.min(deadline.unwrap_or(due)));
        self.claim.blame_node(&mut record);
        Action::Record(Some(record))
    }

    /// Gives the job back without using an attempt.
    pub(super) fn release(&self) -> Action {
        Action::Record(Some(self.claim.released(self.now())))
    }

    /// Like [`release`](Self::release), for a failure in a shutdown. Until the supervision trees have stopped, this node
    /// claims jobs, so it would repeat this one immediately.
    pub(super) fn release_after_failure(&self) -> Action {
        if self.policy.kind.engine.is_stopping() {
            return self.release();
        }
        let due = self.now() + self.backoff().max(FREE_RETRY);
        Action::Record(Some(self.claim.released(due)))
    }

    pub(super) fn succeed(&mut self, remains: Option<Remains>) -> Action {
        self.has_succeeded = true;
        self.claim.note_attempt(true);
        self.report(None);
        if let (Some(Remains::Letter(letter)), Some(job)) = (&remains, self.variant) {
            let (kind, error) = (&self.policy.kind, &letter.error);
            let name = kind.traffic.protocol;
            let text = format!("worker {name} has made the job `{job}` a dead letter: {error}");
            unawaited::report(&kind.engine, &text);
        }
        ending::finish(&self.stored, remains)
    }

    pub(super) fn fail(
        &self,
        Failed {
            error,
            delay: named,
        }: Failed,
    ) -> Action {
        let (kind, now) = (&self.policy.kind, self.now());
        let mut record = self.claim.released(now);
        let age = now.saturating_since(record.first_attempt);
        let left = self.policy.retry_for.map(|limit| limit.saturating_sub(age));
        let is_free = named.is_some() && (left.is_some() || age < FREE_DELAYS);
        let attempts = self.job.message.attempts.saturating_add((!is_free).into());
        let delay = if let Some(named) = named {
            let least = millis_up(named).clamp(MIN_DELAY, MAX_DELAY);
            // The clock is rounded down, and the jobs of one refusal should not all return together.
            least + 1 + (kind.engine.system.random() % (least / 10).unsigned_abs()).cast_signed()
        } else {
            self.claim.note_attempt(false);
            self.claim.blame_node(&mut record);
            // The last attempt comes at the end of `retry_for`.
            self.backoff().min(left.unwrap_or(Millis::MAX)).max(1)
        };
        if !is_free && attempts >= kind.settings.max_attempts
            || left.is_some_and(|left| delay > left)
            || self.stored.is_overdue(now + delay)
        {
            let note = if is_free {
                " (earlier attempts with `retry_after` are not counted)"
            } else {
                ""
            };
            return self.give_up(1, error + note);
        }
        let record = Failure {
            due: now + delay,
            crashes: 0,
            uptime: 0,
            error: stored_error(&error).into(),
            ..record
        };
        self.report(Some(&FailedAttempt::waits(delay, error)));
        Action::Postpone { attempts, record }
    }

    /// Jobs often share one provider, so even their first pauses have jitter.
    fn backoff(&self) -> Millis {
        let pause = self.stored.delay();
        let most = (pause / 4).min(EARLY_JITTER);
        let jitter = self.policy.kind.engine.system.random() % (2 * most + 1).unsigned_abs();
        pause - most + jitter.cast_signed()
    }

    fn give_up(&self, attempts: u32, error: String) -> Action {
        let (action, failure) =
            ending::conclude(self.job, self.tenure, &self.stored, attempts, error);
        self.report(Some(&failure));
        action
    }

    fn report(&self, failure: Option<&FailedAttempt>) {
        ending::report(&self.policy.kind, &self.stored, self.variant, failure);
    }

    /// Returns the tenure of the asker's shard, if the asker may commit this result.
    pub(super) fn reserve_asker(&self, action: &Action) -> Option<Arc<Tenure>> {
        self.claim
            .reserve_asker(action.answer().filter(|_| self.has_succeeded)?)
    }

    /// Like [`commit`](Self::commit), but in the asker's transaction if possible.
    pub(super) async fn hand_off(&mut self, action: Action, tenure: Arc<Tenure>) {
        if let Some(outcome) = action.answer()
            && let Some(askers) = self.policy.kind.parts.queues.askers(&outcome.lane.to.kind)
            && self.claim.hand_off(outcome.clone(), askers, tenure).await
        {
            return;
        }
        self.commit(action).await;
    }

    /// A result that the database refuses is a failed attempt.
    pub(super) async fn commit(&mut self, action: Action) {
        if let Err(error) = self.claim.end(action).await {
            let failure = self.fail(error.to_string().into());
            if self.claim.end(failure).await.is_err() {
                let record = self.claim.released(self.now() + self.backoff());
                drop(self.claim.end(Action::Record(Some(record))).await);
            }
        }
    }
}

/// Ends the report of an unreadable job once another node has run it, or its sender has cancelled it.
async fn clear_when_gone(delivery: Arc<Delivery>, slot: MessageKey) {
    let engine = &delivery.engine;
    let lookup: &dyn Lookup = &*engine.backend;
    while !engine.is_stopping() {
        engine.system.sleep(Duration::from_secs(5)).await;
        if lookup
            .at(vec![slot.clone()], 0)
            .await
            .is_ok_and(|found| found.is_empty())
        {
            return delivery.unreadable.clear(&slot.0.to, Record::Message);
        }
    }
}
