//! Commits a group of transactions, and gives each one its outcome.
//!
//! A commit of unknown outcome may still land, so no read can decide it. The same batch is sent
//! again on the same condition, until the database either applies it or shows a fence that has
//! moved. Meanwhile nothing else is committed.
//!
//! The fence's number is also the node's heartbeat, and a large batch can take long to upload. Such a
//! batch accepts a range of numbers, its *slack*, within which heartbeats on another connection raise
//! the fence. They end with its first attempt, so a node that cannot commit is still taken over.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::lock;

use super::hook::CommitHook;
use super::meters::Activity;
use super::shared::Engine;
use super::tenure::Term;
use super::transaction::{Lost, Transaction};
use crate::backend::batch::Batch;
use crate::backend::records::Write;
use crate::backend::roster::Change;
use crate::backend::{Commit, Failed, Fence, Heads, Step};
use crate::backoff::Backoff;
use crate::error::StoreError;

const BACKOFF: Backoff = Backoff::new(Duration::from_millis(10), Duration::from_secs(1));

/// A batch of several transactions has at most this size.
const MAX_BATCH: usize = 8 << 20;

/// From this size on, a batch has heartbeats beside it, and a timeout is considered its own fault.
const LARGE_BATCH: usize = 256 << 10;

const BEAT: Duration = Duration::from_millis(300);
/// More heartbeats than any attempt has. The bits below it still count the node's commits.
const SLACK: i64 = 1 << 24;

/// A large batch whose attempt got no answer in this time would not get one the next time either.
const OVERLONG: Duration = Duration::from_secs(10);

/// The outcome of a batch.
enum BatchResult {
    Stored(Heads),
    /// One of its rows is refused.
    Refused(StoreError),
    /// It needs too much time or memory.
    Exhausted(StoreError),
    /// The user's table with this name cannot be written.
    Blocked(String, StoreError),
    Lost(Lost),
}

pub(super) struct Committer<'a> {
    engine: Arc<Engine>,
    hooks: &'a [Arc<dyn CommitHook>],
    term: Arc<Term>,
    /// Heartbeats may have raised the fence by so much, or may still do so, until a batch is stored.
    slack: i64,
}

impl<'a> Committer<'a> {
    pub(super) fn new(
        engine: Arc<Engine>,
        term: Arc<Term>,
        hooks: &'a [Arc<dyn CommitHook>],
    ) -> Self {
        Committer {
            engine,
            hooks,
            term,
            slack: 0,
        }
    }

    /// Continues with a new fence.
    pub(super) fn begin(&mut self, term: Arc<Term>) {
        (self.term, self.slack) = (term, 0);
    }

    /// Revokes the fence, which shows the next process that this one has ended cleanly. If that fails,
    /// the next process only takes needless care, so there is one attempt.
    pub(super) async fn leave(&self) {
        let batch = Batch::new([Write::Change(Change::Leave)].iter(), self.engine.now());
        let _ = self
            .engine
            .backend
            .commit(self.step(), Arc::new(batch))
            .await;
    }

    fn step(&self) -> Step {
        let (from, slack) = (self.term.number(), self.slack);
        Step {
            node: self.term.node,
            from,
            slack,
            to: from.raised_by(slack + 1),
            clock: self.engine.ids.clock(),
        }
    }

    /// Settles the transactions in order.
    pub(super) async fn commit(&mut self, transactions: &mut [Transaction]) {
        let (mut rest, mut size) = (transactions, usize::MAX);
        while !rest.is_empty() {
            size = fitting(&rest[..size.min(rest.len())]);
            rest[..size].iter().for_each(Transaction::check_term);
            let (batch, needs_fence) = self.gather(&rest[..size]);
            let outcome = match self.store(&batch, needs_fence).await {
                BatchResult::Stored(heads) => {
                    for hook in self.hooks {
                        hook.stored(&batch, &heads);
                    }
                    Ok(())
                }
                // A batch is split only between transactions, and its first half goes first.
                BatchResult::Refused(_) | BatchResult::Exhausted(_) if size > 1 => {
                    size /= 2;
                    continue;
                }
                // A lock or an overloaded server is the more likely cause.
                BatchResult::Exhausted(error) if batch.bytes() < LARGE_BATCH => {
                    self.engine.note_failure(&error, batch.rows() == 0);
                    Err(Lost::Aborted(error))
                }
                BatchResult::Refused(error) | BatchResult::Exhausted(error) => {
                    if self.engine.meters.refused(&error, self.engine.uptime()) {
                        self.engine.warn(format_args!("{error}"));
                    }
                    Err(Lost::Refused(error))
                }
                BatchResult::Blocked(name, error) => {
                    if self.block(&batch, &name, &error) {
                        rest.iter_mut()
                            .for_each(|transaction| transaction.block(&name, &error));
                        continue;
                    }
                    Err(Lost::Aborted(error))
                }
                BatchResult::Lost(lost) => Err(lost),
            };
            let (done, later) = rest.split_at_mut(size);
            let mut fence = None;
            for transaction in done {
                // A query does not fail with the writes of other keys, for example on a full disk.
                if matches!(outcome, Err(Lost::Aborted(_)))
                    && !batch.is_empty()
                    && transaction.writes.is_empty()
                    && !transaction.is_doomed()
                {
                    if fence.is_none() {
                        fence = Some(self.store(&Arc::default(), true).await);
                    }
                    if matches!(fence, Some(BatchResult::Stored(_))) {
                        transaction.settle(Ok(()));
                        continue;
                    }
                }
                // After an unknown outcome, a later transaction of the same state is as unknown.
                let doom = transaction.doom().filter(|_| outcome.is_ok());
                transaction.settle(doom.map_or_else(|| outcome.clone(), Err));
            }
            (rest, size) = (later, size.saturating_mul(2));
        }
    }

    /// Returns the batch of the transactions that may still be stored, and whether one needs the fence.
    fn gather(&self, transactions: &[Transaction]) -> (Arc<Batch>, bool) {
        let alive = || {
            transactions
                .iter()
                .filter(|transaction| !transaction.is_doomed())
        };
        let writes = alive().flat_map(|transaction| &transaction.writes);
        let mut batch = Batch::new(writes, self.engine.now());
        self.hooks.iter().for_each(|hook| hook.complete(&mut batch));
        (
            Arc::new(batch),
            alive().any(|transaction| transaction.needs_fence),
        )
    }

    /// Blocks the enum of a table. Returns false if the batch would be the same without that table.
    fn block(&self, batch: &Batch, name: &str, error: &StoreError) -> bool {
        let Some(rows) = batch.tables.iter().find(|rows| rows.table.name == name) else {
            self.engine.note_failure(error, false);
            return false;
        };
        for hook in self.hooks {
            hook.blocked(&rows.table, error);
        }
        true
    }

    async fn store(&mut self, batch: &Arc<Batch>, needs_fence: bool) -> BatchResult {
        let engine = Arc::clone(&self.engine);
        if let Some(error) = self.term.end.get() {
            return BatchResult::Lost(Lost::Aborted(error.clone()));
        }
        if batch.is_empty() {
            return if needs_fence {
                engine.timed(Activity::Commit, self.check_fence()).await
            } else {
                BatchResult::Stored(Heads::new())
            };
        }
        let begun = engine.system.now();
        let outcome = engine.timed(Activity::Commit, self.write(batch)).await;
        match &outcome {
            BatchResult::Stored(_) => {
                let took = engine.since(begun);
                if engine.meters.committed(took, batch.rows(), engine.uptime()) {
                    engine.warn(format_args!("the store takes writes again"));
                }
            }
            BatchResult::Lost(Lost::Aborted(error)) => {
                engine.note_failure(error, batch.rows() == 0)
            }
            BatchResult::Refused(_)
            | BatchResult::Exhausted(_)
            | BatchResult::Blocked(..)
            | BatchResult::Lost(_) => {}
        }
        outcome
    }

    /// A process that was replaced has old states in memory. If the fence is still ours after a
    /// query has run, no other process had written before it.
    async fn check_fence(&mut self) -> BatchResult {
        match self.engine.backend.fence(self.term.node).await {
            Ok(fence) if self.step().begins_at(fence) => BatchResult::Stored(Heads::new()),
            Ok(fence) => BatchResult::Lost(Lost::Aborted(self.give_up(fence))),
            Err(error) => BatchResult::Lost(Lost::Aborted(error)),
        }
    }

    async fn write(&mut self, batch: &Arc<Batch>) -> BatchResult {
        let (is_large, is_routine) = (batch.bytes() >= LARGE_BATCH, batch.rows() == 0);
        if batch.new_messages().next().is_some() {
            // Other nodes look for new tells when they see the clock rise.
            self.engine.ids.next();
        }
        let needs_beats = is_large && self.engine.is_shared();
        if needs_beats {
            self.slack = SLACK;
        }
        let mut step = self.step();
        let (mut batch, mut pause) = (Arc::clone(batch), None);
        let mut refusal = None;
        loop {
            let is_in_doubt = pause.is_some();
            let begun = self.engine.system.now();
            let result = self
                .attempt(step, &batch, needs_beats && !is_in_doubt)
                .await;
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
                // This batch may never pass, but an earlier attempt might still land. An empty batch
                // with another number either shuts that attempt out, or finds it.
                Err(Failed::Refused(error)) if refusal.is_none() => {
                    (batch, step.to) = (Arc::default(), step.to.raised_by(1));
                    refusal = Some(BatchResult::Refused(error));
                    continue;
                }
                Err(Failed::Table(name, error)) if refusal.is_none() => {
                    (batch, step.to) = (Arc::default(), step.to.raised_by(1));
                    refusal = Some(BatchResult::Blocked(name, error));
                    continue;
                }
                Err(failed @ (Failed::Exhausted(_) | Failed::Unknown(_)))
                    if refusal.is_none()
                        && (matches!(failed, Failed::Exhausted(_))
                            || is_large && took >= OVERLONG) =>
                {
                    (batch, step.to) = (Arc::default(), step.to.raised_by(1));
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
            return self.conclude(fence, heads, refusal);
        }
    }

    /// Sends a batch once.
    async fn attempt(
        &self,
        step: Step,
        batch: &Arc<Batch>,
        with_beats: bool,
    ) -> Result<(Commit, Heads), Failed> {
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

    /// Decides by the fence the outcome of the batch that was to move it.
    fn conclude(
        &mut self,
        fence: Fence,
        heads: Heads,
        refusal: Option<BatchResult>,
    ) -> BatchResult {
        let slack = std::mem::take(&mut self.slack);
        let outcome = match (fence.number.steps_since(self.term.number()), refusal) {
            (moved, _) if moved == slack + 1 => BatchResult::Stored(heads),
            (moved, Some(refusal)) if moved == slack + 2 => refusal,
            (moved, _) if (0..=slack).contains(&moved) && fence.is_revoked => {
                BatchResult::Lost(Lost::Aborted(self.give_up(fence)))
            }
            _ => BatchResult::Lost(Lost::Unknown(self.give_up(fence))),
        };
        if fence.is_revoked {
            self.give_up(fence);
        }
        self.term.set_number(fence.number);
        outcome
    }

    /// Ends the term, because the states in memory may be out of date. A node of a shared store then
    /// joins again. The only process of a store stops permanently.
    fn give_up(&self, fence: Fence) -> StoreError {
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

/// Returns how many of the first transactions fit into one batch, and at least 1.
fn fitting(transactions: &[Transaction]) -> usize {
    let mut bytes = 0;
    let fits = |transaction: &&Transaction| {
        bytes += transaction.bytes();
        bytes <= MAX_BATCH
    };
    transactions.iter().take_while(fits).count().max(1)
}
