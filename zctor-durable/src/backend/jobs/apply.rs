//! Applies the changes of jobs in a database that has one writer at a time, where no verdict is `Locked`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::CLAIMED;
use super::change::{
    Action, Answers, Condition, IfClaimed, JobChange, SharedLimits, Verdict, Version,
};
use super::rate::Rate;
use crate::backend::batch::Batch;
use crate::backend::records::{Address, Dead, Failure, Message, MessageKey, Receipt, RunningOn};
use crate::base::error::StoreError;
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;

/// The rows of an open transaction, whose statements fail with `E`.
pub(in crate::backend) trait JobRows<E> {
    /// Returns None if the job is gone.
    fn attempts(&self, job: &MessageKey) -> Result<Option<u32>, E>;
    fn record(&self, job: &MessageKey) -> Result<Option<Failure>, E>;
    fn is_live(&self, node: NodeId) -> Result<bool, E>;
    /// Counts the claims that are held as `Begun`.
    fn running(&self, kind: &Arc<str>) -> Result<u32, E>;
    fn receipt(&self, of: &Address, id: &str) -> Result<Option<Receipt>, E>;
    fn set_tell(&mut self, slot: &MessageKey, tell: Option<&Message>) -> Result<(), E>;
    fn set_attempts(&mut self, job: &MessageKey, attempts: u32, due: WallTime) -> Result<(), E>;
    fn set_record(&mut self, id: MessageId, record: Option<&Failure>) -> Result<(), E>;
    fn set_dead(&mut self, dead: &Dead) -> Result<(), E>;
    fn set_receipt(&mut self, of: &Address, id: &str, receipt: &Receipt) -> Result<(), E>;
}

/// The verdicts of a batch, in its order, while its commit is not answered.
#[derive(Default)]
pub(in crate::backend) struct Verdicts(Vec<Verdict>);

impl Verdicts {
    pub(in crate::backend) fn publish(self, batch: &Batch) {
        for (change, verdict) in batch.jobs.iter().zip(self.0) {
            let _ = change.verdict.set(verdict);
        }
    }
}

/// Returns the node of a claim, which may be abandoned.
pub(in crate::backend) fn claimant(record: &Failure) -> Option<NodeId> {
    match record.running_on {
        RunningOn::Begun(node) | RunningOn::Parked(node) if record.due == CLAIMED => Some(node),
        _ => None,
    }
}

/// Returns the error that refuses the batch, if one of its required changes would be stale.
pub(in crate::backend) fn refusal<E>(
    rows: &dyn JobRows<E>,
    node: NodeId,
    batch: &Batch,
) -> Result<Option<StoreError>, E> {
    for change in batch.jobs.iter().filter(|change| change.is_required()) {
        if batch.messages.contains_key(&change.slot)
            || rows.attempts(&change.slot)?.is_none()
            || rows.record(&change.slot)?.as_ref().and_then(claimant) != Some(node)
        {
            return Ok(Some(StoreError::unavailable(
                "a job was changed while its outcome was handled",
            )));
        }
    }
    Ok(None)
}

pub(in crate::backend) fn change_jobs<E>(
    rows: &mut dyn JobRows<E>,
    node: NodeId,
    batch: &Batch,
) -> Result<Verdicts, E> {
    let mut changes = Changes {
        rows,
        node,
        now: batch.now,
        running: BTreeMap::new(),
    };
    let verdicts = batch.jobs.iter().map(|change| changes.apply(change));
    verdicts.collect::<Result<_, E>>().map(Verdicts)
}

struct Changes<'a, E> {
    rows: &'a mut dyn JobRows<E>,
    node: NodeId,
    now: WallTime,
    /// The workers whose running jobs were counted, because a count for each `Begin` would take quadratic time.
    running: BTreeMap<Arc<str>, u32>,
}

/// A job's record before a change.
struct Before<'a> {
    slot: &'a MessageKey,
    record: Option<Failure>,
    /// Set if the record is a claim that is held.
    holder: Option<NodeId>,
}

impl Before<'_> {
    fn is_running(&self) -> bool {
        let is_begun = |record: &Failure| matches!(record.running_on, RunningOn::Begun(_));
        self.holder.is_some() && self.record.as_ref().is_some_and(is_begun)
    }

    fn meets(&self, condition: Condition, attempts: u32, node: NodeId) -> bool {
        let record = self.record.as_ref().map(|it| (it.due, it.running_on));
        let version = Version { attempts, record };
        let is_own = self.holder == Some(node);
        match condition {
            Condition::Always => true,
            Condition::Own | Condition::OwnOrRefused => is_own,
            Condition::Unchanged(seen) => seen == version,
            Condition::UnchangedOrOwn(seen) => seen == version || is_own,
        }
    }
}

impl<E> Changes<'_, E> {
    fn apply(&mut self, change: &JobChange) -> Result<Verdict, E> {
        let slot = &change.slot;
        let before = self.read(slot)?;
        let Some(attempts) = self.rows.attempts(slot)? else {
            let is_withdrawal = matches!(change.action, Action::Withdraw { .. });
            if !is_withdrawal && before.holder.is_none_or(|holder| holder == self.node) {
                self.replace(&before, None)?;
            }
            return Ok(Verdict::Stale);
        };
        if !before.meets(change.condition, attempts, self.node) {
            return Ok(Verdict::Stale);
        }
        match &change.action {
            Action::Withdraw {
                if_claimed,
                answers,
            } => return self.withdraw(&before, attempts, *if_claimed, answers.as_deref()),
            Action::Finish { answer, dead } => {
                self.replace(&before, None)?;
                self.rows.set_tell(slot, None)?;
                if let Some(answer) = answer {
                    self.rows.set_tell(&answer.message_key(), Some(answer))?;
                }
                if let Some(dead) = dead {
                    self.rows.set_dead(dead)?;
                }
            }
            Action::Postpone { attempts, record } => {
                self.replace(&before, Some(record))?;
                self.rows.set_attempts(slot, *attempts, record.due)?;
            }
            Action::Record(record) => self.replace(&before, record.as_ref())?,
            Action::Begin(claim, limits) => return self.begin(&before, claim, limits),
        }
        Ok(Verdict::Applied)
    }

    fn read<'s>(&self, slot: &'s MessageKey) -> Result<Before<'s>, E> {
        let record = self.rows.record(slot)?;
        let holder = match record.as_ref().and_then(claimant) {
            Some(node) if node == self.node || self.rows.is_live(node)? => Some(node),
            _ => None,
        };
        Ok(Before {
            slot,
            record,
            holder,
        })
    }

    fn replace(&mut self, before: &Before<'_>, record: Option<&Failure>) -> Result<(), E> {
        let (lane, id) = before.slot;
        if let Some(running) = self.running.get_mut(&lane.to.kind) {
            *running = running.saturating_sub(before.is_running().into());
        }
        self.rows.set_record(*id, record)
    }

    fn withdraw(
        &mut self,
        before: &Before<'_>,
        attempts: u32,
        if_claimed: IfClaimed,
        answers: Option<&Answers>,
    ) -> Result<Verdict, E> {
        match (before.holder, if_claimed) {
            (Some(_), IfClaimed::Spare) => return Ok(Verdict::Claimed),
            (Some(_), IfClaimed::Stop) => {}
            (Some(_), IfClaimed::Abandon) => {
                let anonymous = before.record.clone().map(|mut claim| {
                    (claim.lane.name, claim.error) = Default::default();
                    claim
                });
                self.rows.set_record(before.slot.1, anonymous.as_ref())?;
            }
            (None, _) => self.replace(before, None)?,
        }
        self.rows.set_tell(before.slot, None)?;
        if let Some(Answers { begun, untouched }) = answers {
            let mut answer = begun.clone();
            if attempts == 0 && !before.record.as_ref().is_some_and(Failure::has_begun) {
                answer.body = Arc::clone(untouched);
            }
            self.rows.set_tell(&answer.message_key(), Some(&answer))?;
        }
        Ok(Verdict::Applied)
    }

    fn begin(
        &mut self,
        before: &Before<'_>,
        claim: &Failure,
        limits: &SharedLimits,
    ) -> Result<Verdict, E> {
        let kind = &before.slot.0.to.kind;
        let is_repeated = before.is_running() && before.holder == Some(self.node);
        if !is_repeated && let Some(refusal) = self.admit(kind, limits)? {
            return Ok(refusal);
        }
        self.replace(before, Some(claim))?;
        if let Some(running) = self.running.get_mut(kind) {
            *running += 1;
        }
        Ok(Verdict::Applied)
    }

    /// Charges the rate and the quotas for one start, or returns the verdict that refuses it.
    fn admit(&mut self, kind: &Arc<str>, limits: &SharedLimits) -> Result<Option<Verdict>, E> {
        if let Some(most) = limits.concurrency {
            if !self.running.contains_key(kind) {
                self.running
                    .insert(Arc::clone(kind), self.rows.running(kind)?);
            }
            if self.running[kind] >= most {
                return Ok(Some(Verdict::Full));
            }
        }
        let Some(rate) = limits.rate else {
            return Ok(None);
        };
        let worker = Address::new(Arc::clone(kind), "");
        let state = |id: &str| self.rows.receipt(&worker, id);
        let mut charged = Vec::new();
        for quota in &limits.quotas {
            let id = quota.receipt();
            match quota.admit(state(&id)?.as_ref(), self.now) {
                Ok(receipt) => charged.push((id, receipt)),
                Err(from) => return Ok(Some(Verdict::Early(from))),
            }
        }
        match rate.admit(state(Rate::RECEIPT)?.as_ref(), self.now) {
            Ok(receipt) => self.rows.set_receipt(&worker, Rate::RECEIPT, &receipt)?,
            Err(from) => return Ok(Some(Verdict::Early(from))),
        }
        for (id, receipt) in charged {
            self.rows.set_receipt(&worker, &id, &receipt)?;
        }
        Ok(None)
    }
}
