//! [`Fencing`]: numbers the batches, sends them, and decides their outcomes by the fence.
//!
//! A commit of unknown outcome may still land, so no read can decide it. The same batch is sent
//! again on the same condition, until the database either applies it or shows a fence that has
//! moved. Meanwhile no new batch is sent.
//!
//! A batch may *follow* one that has no outcome yet. Its condition is the number that the earlier batch
//! gives the fence, so that number is a token, and must never be reached in another way. If the earlier batch
//! fails, the next one therefore jumps over the numbers of all followers, which then can never land.
//!
//! The fence's number is also the node's heartbeat, and a large batch can take long to upload. Such a
//! batch accepts a range of numbers, its *slack*, within which heartbeats on another connection raise
//! the fence. They end with its first attempt, so a node that cannot commit is still taken over.
//! Heartbeats could reach a token, so they begin only when the fence is past all of them.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::lock;

use super::flight::{CommitAnswer, FirstAttempt, Flight};
use super::meters::Activity;
use super::shared::Engine;
use super::tenure::Term;
use super::transaction::Lost;
use crate::backend::batch::Batch;
use crate::backend::records::Write;
use crate::backend::roster::Change;
use crate::backend::row_id::RowId;
use crate::backend::{Commit, Failed, Fence, FenceMove, Heads};
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::base::ids::CommitNumber;

const BACKOFF: Backoff = Backoff::new(Duration::from_millis(10), Duration::from_secs(1));

/// From this size on, a batch has heartbeats beside it, and a timeout is considered its own fault.
pub(super) const LARGE_BATCH: usize = 256 << 10;

const BEAT: Duration = Duration::from_millis(300);
/// The slack of a large batch, which exceeds the heartbeats of any attempt. It is a power of two, so that the lower
/// bits of the fence's number still count the node's commits.
const SLACK: i64 = 1 << 24;

/// A large batch whose attempt got no answer in this time would not get one the next time either.
const OVERLONG: Duration = Duration::from_secs(10);

/// The outcome of a batch.
pub(super) enum BatchResult {
    Stored(Heads),
    /// One of its rows is refused.
    Refused(StoreError),
    /// It needs too much time or memory.
    Exhausted(StoreError),
    /// The user's table with this name cannot be written.
    Blocked(String, StoreError),
    /// Other sessions have locked these rows.
    Locked(BTreeMap<RowId, StoreError>, StoreError),
    Lost(Lost),
}

pub(super) struct Fencing {
    engine: Arc<Engine>,
    term: Arc<Term>,
    /// Heartbeats may have raised the fence by so much, or may still do so, until a batch is stored.
    slack: i64,
    /// The fence's number if all batches in flight land.
    tip: CommitNumber,
    /// The highest number that a follower would give the fence. New batches move the fence beyond it, so that the
    /// followers of a failed batch can never land.
    spent: CommitNumber,
    /// A batch has needed a second attempt, so its followers have probably failed for the same reason.
    is_recovering: bool,
    /// This node has revoked its own fence, so a batch that comes later fails without a warning.
    has_left: bool,
}

impl Fencing {
    pub(super) fn new(engine: Arc<Engine>, term: Arc<Term>) -> Fencing {
        Fencing {
            slack: 0,
            tip: term.number(),
            spent: term.number(),
            is_recovering: false,
            has_left: false,
            engine,
            term,
        }
    }

    /// Revokes the fence, which shows the next process that this one has ended cleanly. If that fails,
    /// the next process only takes needless care, so there is one attempt.
    pub(super) async fn leave(&self) {
        let mut batch = Batch::new([Write::Change(Change::Leave)].iter(), self.engine.now());
        batch.clock = self.engine.ids.clock();
        let step = self.step(self.term.number(), &batch);
        let _ = self.engine.backend.commit(step, Arc::new(batch)).await;
    }

    fn step(&self, from: CommitNumber, batch: &Batch) -> FenceMove {
        FenceMove {
            node: self.term.node,
            from,
            slack: self.slack,
            to: from.raised_by(self.slack).max(self.spent).raised_by(1),
            clock: batch.clock,
            follows: false,
        }
    }

    pub(super) fn takes_followers(&self) -> bool {
        self.slack == 0 && !self.is_recovering
    }

    /// Begins the first attempt of a batch, unless it must be alone. It `follows` if others are in flight.
    pub(super) fn send(&mut self, flight: &mut Flight, follows: bool) {
        if !follows {
            (self.tip, self.is_recovering) = (self.term.number(), false);
        }
        let (backend, batch) = (&self.engine.backend, &flight.batch);
        if self.term.has_ended() || !flight.needs_database() || batch.bytes() >= LARGE_BATCH {
            return;
        }
        flight.first = FirstAttempt::Open(if batch.is_empty() {
            let fence = backend.fence(self.term.node);
            Box::pin(async { FirstAttempt::Checked(fence.await) })
        } else {
            let step = FenceMove {
                follows,
                ..self.step(self.tip, batch)
            };
            self.tip = step.to;
            if follows {
                self.spent = step.to;
            }
            let answer = backend.commit(step, Arc::clone(batch));
            Box::pin(async move { FirstAttempt::Committed(step, answer.await) })
        });
    }

    /// Returns the outcome of the oldest batch, whose first attempt is unsent or answered. If it has rows, and
    /// is neither stored nor of unknown outcome, no follower has landed or ever will.
    pub(super) async fn land(&mut self, flight: Flight) -> BatchResult {
        let engine = Arc::clone(&self.engine);
        if let (FirstAttempt::Unsent, Some(error)) = (&flight.first, self.term.end.get()) {
            return BatchResult::Lost(Lost::Aborted(error.clone()));
        } else if !flight.needs_database() {
            return BatchResult::Stored(Heads::new());
        }
        let Flight {
            batch,
            first,
            begun,
            ..
        } = flight;
        engine.meters.begin(Activity::Commit, begun.1);
        let outcome = match first {
            FirstAttempt::Open(_) => unreachable!("the committer waits for the answer"),
            FirstAttempt::Committed(step, answer) => self.write(step, &batch, Some(answer)).await,
            FirstAttempt::Checked(Ok(fence)) if self.is_own(fence) => {
                BatchResult::Stored(Heads::new())
            }
            FirstAttempt::Checked(Err(error)) if !self.is_recovering => {
                BatchResult::Lost(Lost::Aborted(error))
            }
            // The first read may have overtaken an earlier batch.
            _ if batch.is_empty() => self.check_fence().await,
            _ => self.write_large(&batch).await,
        };
        engine.meters.end(Activity::Commit, engine.uptime());
        match &outcome {
            _ if batch.is_empty() => {}
            BatchResult::Stored(_) => {
                let took = engine.since(begun.0);
                if engine.meters.committed(took, batch.rows(), engine.uptime()) {
                    engine.warn(format_args!("the store takes writes again"));
                }
            }
            BatchResult::Lost(Lost::Aborted(error)) if !self.has_left => {
                engine.note_failure(error, batch.rows() == 0)
            }
            BatchResult::Refused(_)
            | BatchResult::Exhausted(_)
            | BatchResult::Blocked(..)
            | BatchResult::Locked(..)
            | BatchResult::Lost(_) => {}
        }
        outcome
    }

    /// A process that was replaced has old states in memory. If the fence is still ours after a
    /// query has run, no other process had written before it.
    async fn check_fence(&mut self) -> BatchResult {
        if let Some(error) = self.term.end.get() {
            return BatchResult::Lost(Lost::Aborted(error.clone()));
        }
        match self.engine.backend.fence(self.term.node).await {
            Ok(fence) if self.is_own(fence) => BatchResult::Stored(Heads::new()),
            Ok(fence) => BatchResult::Lost(Lost::Aborted(self.give_up(fence))),
            Err(error) => BatchResult::Lost(Lost::Aborted(error)),
        }
    }

    /// Returns true if the fence has all batches that are stored, and at most those in flight besides.
    fn is_own(&self, fence: Fence) -> bool {
        let stored = self.term.number();
        !fence.is_revoked
            && (stored..=self.tip.max(stored.raised_by(self.slack))).contains(&fence.number)
    }

    async fn write_large(&mut self, batch: &Arc<Batch>) -> BatchResult {
        if self.spent > self.term.number() {
            let jump = Arc::default();
            match self
                .write(self.step(self.term.number(), &jump), &jump, None)
                .await
            {
                BatchResult::Stored(_) => {}
                BatchResult::Lost(lost) => return BatchResult::Lost(Lost::Aborted(lost.into())),
                BatchResult::Refused(error)
                | BatchResult::Exhausted(error)
                | BatchResult::Blocked(_, error)
                | BatchResult::Locked(_, error) => {
                    return BatchResult::Lost(Lost::Aborted(error));
                }
            }
        }
        if self.engine.is_shared() {
            self.slack = SLACK;
        }
        self.write(self.step(self.term.number(), batch), batch, None)
            .await
    }

    /// Sends a batch until its outcome is known. `first` is the answer to an attempt that was already made.
    async fn write(
        &mut self,
        planned: FenceMove,
        batch: &Arc<Batch>,
        mut first: Option<CommitAnswer>,
    ) -> BatchResult {
        let (is_large, is_routine) = (batch.bytes() >= LARGE_BATCH, batch.rows() == 0);
        let leaves = batch.changes.contains(&Change::Leave);
        let needs_beats = is_large && self.engine.is_shared();
        let (mut batch, mut pause) = (Arc::clone(batch), None);
        let (mut step, mut refusal) = (
            FenceMove {
                follows: false,
                ..planned
            },
            None,
        );
        let barrier = planned.to.max(self.spent).raised_by(1);
        match &first {
            // It may have arrived before the batch that it follows.
            Some(Ok((Commit::Fenced(_), _))) if planned.follows => first = None,
            // An earlier batch has probably met the same outage, and has reported and outlasted it. So this batch
            // is sent again.
            Some(Err(Failed::Unavailable(_))) if self.is_recovering => first = None,
            Some(Err(Failed::Unknown(_))) if self.is_recovering => {
                (first, pause) = (None, Some(BACKOFF.after(None)))
            }
            _ => {}
        }
        loop {
            let is_in_doubt = pause.is_some();
            let begun = self.engine.system.now();
            let result = if let Some(answer) = first.take() {
                answer
            } else if !is_in_doubt && let Some(error) = self.term.end.get() {
                // A former primary would still accept the batch.
                return BatchResult::Lost(Lost::Aborted(error.clone()));
            } else {
                self.is_recovering = true;
                self.attempt(step, &batch, needs_beats && !is_in_doubt)
                    .await
            };
            let took = self.engine.since(begun);
            let (fence, heads) = match result {
                Ok((Commit::Applied, heads)) => {
                    let (number, is_revoked) = (step.to, false);
                    (Fence { number, is_revoked }, heads)
                }
                Ok((Commit::Fenced(fence), _)) if is_in_doubt => (fence, Heads::new()),
                Ok((Commit::Fenced(fence), _)) => {
                    return BatchResult::Lost(Lost::Aborted(self.give_up(fence)));
                }
                Err(Failed::Unavailable(error)) if !is_in_doubt => {
                    return BatchResult::Lost(Lost::Aborted(error));
                }
                Err(Failed::Refused(error)) if !is_in_doubt => return BatchResult::Refused(error),
                Err(Failed::Exhausted(error)) if !is_in_doubt => {
                    return BatchResult::Exhausted(error);
                }
                Err(Failed::Table(name, error)) if !is_in_doubt => {
                    return BatchResult::Blocked(name, error);
                }
                Err(Failed::Locked(rows, error)) if !is_in_doubt => {
                    return BatchResult::Locked(rows, error);
                }
                // This batch may never pass, but an earlier attempt might still land. An empty batch
                // with another number either shuts that attempt out, or finds it.
                Err(Failed::Refused(error)) if refusal.is_none() => {
                    (batch, step.to) = (Arc::default(), barrier);
                    refusal = Some(BatchResult::Refused(error));
                    continue;
                }
                Err(Failed::Table(name, error)) if refusal.is_none() => {
                    (batch, step.to) = (Arc::default(), barrier);
                    refusal = Some(BatchResult::Blocked(name, error));
                    continue;
                }
                Err(Failed::Locked(rows, error)) if refusal.is_none() => {
                    (batch, step.to) = (Arc::default(), barrier);
                    refusal = Some(BatchResult::Locked(rows, error));
                    continue;
                }
                Err(failed @ (Failed::Exhausted(_) | Failed::Unknown(_)))
                    if refusal.is_none()
                        && (matches!(failed, Failed::Exhausted(_))
                            || is_large && took >= OVERLONG) =>
                {
                    (batch, step.to) = (Arc::default(), barrier);
                    refusal = Some(BatchResult::Exhausted(failed.into_error()));
                    pause.get_or_insert(BACKOFF.after(None));
                    continue;
                }
                Err(failed) => {
                    let error = failed.into_error();
                    self.engine.note_failure(&error, is_routine);
                    let wait = BACKOFF.after(pause);
                    self.engine.system.sleep(*pause.insert(wait)).await;
                    if self.engine.system.has_ended() {
                        return BatchResult::Lost(Lost::Unknown(error));
                    }
                    continue;
                }
            };
            self.has_left |= leaves && fence.number == planned.to;
            return self.conclude(planned, fence, heads, refusal);
        }
    }

    /// Sends a batch once.
    async fn attempt(&self, step: FenceMove, batch: &Arc<Batch>, with_beats: bool) -> CommitAnswer {
        let Engine {
            backend, system, ..
        } = &*self.engine;
        let mut commit = backend.commit(step, Arc::clone(batch));
        if !with_beats {
            return commit.await;
        }
        let mut beats = pin!(async {
            loop {
                system.sleep(BEAT).await;
                if backend.beat(step).await.is_ok() {
                    *lock(&self.term.beaten_at) = Some(system.now());
                }
            }
        });
        poll_fn(|cx| {
            let _: std::task::Poll<()> = beats.as_mut().poll(cx);
            commit.as_mut().poll(cx)
        })
        .await
    }

    /// Decides by the fence the outcome of the batch that was to take this step.
    fn conclude(
        &mut self,
        step: FenceMove,
        fence: Fence,
        heads: Heads,
        refusal: Option<BatchResult>,
    ) -> BatchResult {
        self.slack = 0;
        // The numbers above `step.to` belong to this batch's followers, which land only on top of it. So each of
        // these numbers proves that the batch is stored.
        let last = step.to.max(self.spent);
        let is_stored = (step.to..=last).contains(&fence.number);
        let is_unmoved = (0..=step.slack).contains(&fence.number.steps_since(step.from));
        let outcome = match refusal {
            _ if is_stored => BatchResult::Stored(heads),
            Some(refusal) if fence.number == last.raised_by(1) => refusal,
            _ if is_unmoved && fence.is_revoked => {
                BatchResult::Lost(Lost::Aborted(self.give_up(fence)))
            }
            _ => BatchResult::Lost(Lost::Unknown(self.give_up(fence))),
        };
        if fence.is_revoked {
            self.give_up(fence);
        }
        self.term
            .set_number(if is_stored { step.to } else { fence.number });
        outcome
    }

    /// Ends the term, because the states in memory may be out of date. A node of a shared store then
    /// joins again. The only process of a store stops permanently.
    fn give_up(&self, fence: Fence) -> StoreError {
        if self.has_left {
            let left = "this node has left the store, because it shuts down";
            return (self.term.end.get_or_init(|| StoreError::lost_fence(left))).clone();
        }
        let is_sole = !self.engine.is_shared();
        let error = StoreError::lost_fence(match (is_sole, fence.is_revoked) {
            (true, true) => {
                "another process has taken the store over; this one must be restarted, or stopped"
            }
            (true, false) => {
                "the store was replaced by another copy, such as a backup; restart this process"
            }
            (false, true) if fence.number >= self.term.number() => {
                "other nodes have taken this node's shards over, because it did not commit in time; \
                 it drops its states from memory, and joins again"
            }
            (false, _) => {
                self.engine.meters.set_loss(Some(self.engine.now()));
                "the database has gone back in time, after a restore or a fail-over to a standby that \
                 was behind, so changes that were acknowledged may be lost; this node drops its \
                 states from memory, and joins again"
            }
        });
        if is_sole {
            self.engine.fail(&error);
        }
        if self.term.end.set(error.clone()).is_ok() {
            self.engine.warn(format_args!("{error}"));
        }
        error
    }
}
