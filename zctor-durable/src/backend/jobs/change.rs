//! [`JobChange`]: a write that is skipped, without failing its batch, if another node has changed the job first.
//!
//! A batch applies its changes of jobs after its messages and dead letters, each under a lock on the job's row.

use std::sync::{Arc, OnceLock};

use super::rate::{Quota, Rate};
use crate::backend::records::{Dead, Failure, Message, MessageKey, RunningOn};
use crate::base::time::WallTime;

#[derive(Debug)]
pub(crate) struct JobChange {
    /// Never a timer's slot. If it has no message, the verdict is `Stale`. Then any action but `Withdraw` deletes
    /// the job's record, unless that is a claim that another node holds.
    pub(crate) slot: MessageKey,
    pub(crate) condition: Condition,
    pub(crate) action: Action,
    /// The database sets it when it answers `Commit::Applied`. So it stays empty if that answer is lost.
    pub(crate) verdict: OnceLock<Verdict>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    Always,
    /// The committing node has the claim, as `Begun` or as `Parked`.
    Own,
    /// Like `Own`, but the database refuses the batch instead of skipping the change. Only for a `Finish` without a
    /// dead letter.
    OwnOrRefused,
    Unchanged(Version),
    /// Lets a node repeat a claim whose verdict was lost.
    UnchangedOrOwn(Version),
}

/// The columns of a job that a read has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    pub(crate) attempts: u32,
    /// The `due` and the `running_on` of its record.
    pub(crate) record: Option<(WallTime, RunningOn)>,
}

impl Version {
    /// A version that matches no stored job. With it, a node deletes a record of attempts whose job is gone, but
    /// changes nothing if the job has been stored again.
    pub(crate) const GONE: Version = Version {
        attempts: u32::MAX,
        record: None,
    };

    pub(crate) fn of(message: &Message, record: Option<&Failure>) -> Version {
        Version {
            attempts: message.attempts,
            record: record.map(|row| (row.due, row.running_on)),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    /// Deletes the job and its record for its sender or an operator. Only this action waits for the lock.
    Withdraw {
        if_claimed: IfClaimed,
        answers: Option<Box<Answers>>,
    },
    /// Deletes the job and its record.
    Finish {
        answer: Option<Message>,
        dead: Option<Box<Dead>>,
    },
    /// Stores the record, and gives the message these attempts and the record's `due`.
    Postpone { attempts: u32, record: Failure },
    /// Stores or deletes the record.
    Record(Option<Failure>),
    /// Stores a claim with `Begun`, if the limits allow it. They do if the node has that claim as `Begun` already.
    Begin(Failure, SharedLimits),
}

impl Action {
    pub(crate) fn answer(&self) -> Option<&Message> {
        match self {
            Action::Withdraw { answers, .. } => answers.as_ref().map(|it| &it.begun),
            Action::Finish { answer, .. } => answer.as_ref(),
            _ => None,
        }
    }
}

/// The effect of a withdrawal on a job whose claim is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IfClaimed {
    /// Changes nothing, with the verdict `Claimed`.
    Spare,
    /// Leaves the claim without its job, which makes its node cancel the attempt. It counts for the limits until then.
    Stop,
    /// Like `Stop`, but erases the sender and the error in the claim, and the attempt continues.
    Abandon,
}

/// Two answers that differ only in their bodies. A withdrawal stores one of them.
#[derive(Clone, Debug)]
pub(crate) struct Answers {
    /// For a job with attempts, or with a record that [`has_begun`](Failure::has_begun).
    pub(crate) begun: Message,
    pub(crate) untouched: Arc<[u8]>,
}

/// The limits of one worker on all nodes. They are checked under a lock for that worker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SharedLimits {
    /// The most claims that are held as `Begun`.
    pub(crate) concurrency: Option<u32>,
    pub(crate) rate: Option<Rate>,
    /// Empty without a rate.
    pub(crate) quotas: Vec<Quota>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Applied,
    /// The job is gone, or the condition does not hold.
    Stale,
    /// Another transaction has locked the job, or the worker's limits.
    Locked,
    /// See [`IfClaimed::Spare`].
    Claimed,
    /// The limit of concurrency is reached.
    Full,
    /// The rate or a quota allows no start before this time.
    Early(WallTime),
}

impl JobChange {
    pub(crate) fn new(slot: MessageKey, condition: Condition, action: Action) -> Arc<JobChange> {
        Arc::new(JobChange {
            slot,
            condition,
            action,
            verdict: OnceLock::new(),
        })
    }

    /// Returns the key by which a batch sorts its changes. So withdrawals wait for their locks before the batch
    /// locks further jobs, and jobs finish before a `Begin` counts the running ones.
    pub(crate) fn phase(&self) -> u8 {
        match self.action {
            // These go first, so that no other change of their batch can fail them.
            _ if self.is_required() => 0,
            Action::Withdraw { .. } => 1,
            Action::Finish { .. } => 2,
            Action::Postpone { .. } | Action::Record(_) => 3,
            Action::Begin(..) => 4,
        }
    }

    pub(crate) fn is_required(&self) -> bool {
        self.condition == Condition::OwnOrRefused
    }

    /// Returns false if it is known to have been skipped.
    pub(crate) fn may_apply(&self) -> bool {
        self.verdict.get().is_none_or(|it| *it == Verdict::Applied)
    }

    /// Returns the answer that it stores if it applies. A withdrawal may store another body.
    pub(crate) fn answer(&self) -> Option<&Message> {
        self.action.answer()
    }

    pub(crate) fn bytes(&self) -> usize {
        let answer = self.answer().map_or(0, |it| it.body.len());
        match &self.action {
            Action::Withdraw { .. } => 2 * answer,
            Action::Finish { dead, .. } => {
                let letter = dead.as_ref();
                answer + letter.map_or(0, |it| it.message.body.len() + it.error.len())
            }
            Action::Postpone { record, .. }
            | Action::Record(Some(record))
            | Action::Begin(record, _) => record.error.len(),
            Action::Record(None) => 0,
        }
    }
}
