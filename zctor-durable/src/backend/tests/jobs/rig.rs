//! Jobs of the worker `K`, and changes of them.

use std::sync::Arc;

use crate::backend::jobs::change::{
    Action, Condition, IfClaimed, JobChange, SharedLimits, Verdict, Version,
};
use crate::backend::jobs::rate::Rate;
use crate::backend::jobs::search::{Candidates, JobSearch, RetrySearch, SenderSearch};
use crate::backend::jobs::{CLAIMED, NodeSet};
use crate::backend::lookup::{Listed, WHOLE_BODY};
use crate::backend::records::{Failure, Message, RunningOn, Write};
use crate::backend::roster::Shards;
use crate::backend::tests::rig::{Node, failure, put, tell};
use crate::backend::{Backend, Commit};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::job_key;

pub(super) const NOW: i64 = 1_000;

pub(super) const FRESH: Version = Version {
    attempts: 0,
    record: None,
};

pub(super) fn key(id: i64) -> Arc<str> {
    job_key(WallTime(0), MessageId(id))
}

pub(super) fn job_of(sender: &str, id: i64) -> Message {
    Message {
        attempts: 0,
        ..tell("K", &key(id), sender, id)
    }
}

pub(super) fn job(id: i64) -> Message {
    job_of("S/\\é", id)
}

pub(super) fn answer(id: i64) -> Message {
    Message {
        attempts: 0,
        ..tell("S", "a", &format!("K/{id}"), 100_000 + id)
    }
}

pub(super) fn retry(id: i64, due: i64) -> Failure {
    Failure {
        due: WallTime(due),
        running_on: RunningOn::Nowhere,
        ..failure(&job(id))
    }
}

pub(super) fn store(id: i64, record: Failure) -> Write {
    Write::Failure(MessageId(id), Some(record))
}

pub(super) fn change(id: i64, condition: Condition, action: Action) -> Write {
    Write::Job(JobChange::new(job(id).message_key(), condition, action))
}

pub(super) fn finish(id: i64, condition: Condition) -> Write {
    change(
        id,
        condition,
        Action::Finish {
            answer: Some(answer(id)),
            dead: None,
        },
    )
}

pub(super) fn withdraw(id: i64, if_claimed: IfClaimed) -> Write {
    change(
        id,
        Condition::Always,
        Action::Withdraw {
            if_claimed,
            answers: None,
        },
    )
}

pub(super) fn verdict(write: &Write) -> Option<Verdict> {
    match write {
        Write::Job(change) => change.verdict.get().copied(),
        _ => None,
    }
}

pub(super) fn at_most(jobs: u32) -> SharedLimits {
    SharedLimits {
        concurrency: Some(jobs),
        rate: None,
        quotas: Vec::new(),
    }
}

/// Allows a start in each 100 ms.
pub(super) fn paced(burst: i64) -> SharedLimits {
    let rate = Rate {
        interval: 100_000,
        tolerance: (burst - 1) * 100_000,
        lead: 0,
    };
    SharedLimits {
        concurrency: None,
        rate: Some(rate),
        quotas: Vec::new(),
    }
}

pub(super) fn search(limit: usize) -> JobSearch {
    JobSearch {
        kind: "K".into(),
        now: WallTime(NOW),
        limit,
        retries: RetrySearch {
            shards: Shards::ALL,
            own: NodeSet(0b11),
            others: Vec::new(),
            defers_from: WallTime(0),
        },
        shards: Shards::ALL,
        from: "".into(),
        senders: None,
    }
}

pub(super) fn visit(below: Option<&str>, senders: usize, each: usize) -> JobSearch {
    let below = below.map(Arc::from);
    JobSearch {
        senders: Some(SenderSearch {
            below,
            senders,
            each,
        }),
        ..search(99)
    }
}

pub(super) fn ids(jobs: &[Listed]) -> Vec<i64> {
    jobs.iter().map(|job| job.message.id.0).collect()
}

impl<B: Backend + ?Sized> Node<'_, B> {
    /// Prepares the store, and adds fresh jobs with the IDs from 1.
    pub(super) fn with_jobs(self, count: i64) -> Self {
        self.wait(self.backend.prepare_jobs());
        self.write(&Vec::from_iter((1..=count).map(job).map(put)));
        self
    }

    pub(super) fn verdicts_at(&self, now: i64, writes: &[Write]) -> Vec<Verdict> {
        assert_eq!(
            self.commit(self.fence().number.0, now, writes),
            Commit::Applied
        );
        writes.iter().filter_map(verdict).collect()
    }

    pub(super) fn verdicts(&self, writes: &[Write]) -> Vec<Verdict> {
        self.verdicts_at(NOW, writes)
    }

    pub(super) fn begun(&self, id: i64) -> Failure {
        Failure {
            running_on: RunningOn::Begun(self.session.node),
            ..retry(id, CLAIMED.0)
        }
    }

    pub(super) fn parked(&self, id: i64) -> Failure {
        Failure {
            running_on: RunningOn::Parked(self.session.node),
            ..retry(id, CLAIMED.0)
        }
    }

    pub(super) fn begin_within(&self, id: i64, limits: SharedLimits) -> Write {
        change(
            id,
            Condition::UnchangedOrOwn(FRESH),
            Action::Begin(self.begun(id), limits),
        )
    }

    pub(super) fn begin_job(&self, id: i64) -> Write {
        self.begin_within(id, SharedLimits::default())
    }

    /// Returns the stored row of a message, and its record.
    pub(super) fn row_of(&self, message: &Message) -> Option<(Message, Option<Failure>)> {
        let row = self
            .wait(
                self.backend
                    .messages(vec![message.message_key()], 1, WHOLE_BODY),
            )
            .pop()?;
        (row.message.id == message.id).then_some((row.message, row.failure))
    }

    /// Returns each claim's ID, whether it is held, and the attempts of its job.
    pub(super) fn claimed(&self) -> Vec<(i64, bool, Option<u32>)> {
        let claims = self.wait(self.backend.claims("K".into()));
        Vec::from_iter(claims.iter().map(|it| (it.id.0, it.is_held, it.attempts)))
    }

    pub(super) fn find_jobs(&self, search: JobSearch) -> Candidates {
        self.wait(self.backend.candidates(search))
    }
}
