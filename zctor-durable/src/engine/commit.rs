//! [`Committer`]: gathers transactions into batches, and gives each transaction its outcome, in order.
//!
//! Several batches can be in flight, each on top of the one before. If one fails, the transactions of its
//! followers wait again, as if they had never been sent.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};

use super::fencing::{BatchResult, Fencing, LARGE_BATCH};
use super::flight::Flight;
use super::hook::CommitHook;
use super::meters::Activity;
use super::shared::Engine;
use super::tenure::Term;
use super::transaction::{Lost, Transaction};
use crate::backend::batch::Batch;
use crate::base::error::StoreError;

/// A batch of several transactions has at most this size.
const MAX_BATCH: usize = 8 << 20;

/// The batch of some consecutive transactions.
struct Group {
    flight: Flight,
    size: usize,
    must_be_alone: bool,
}

pub(super) struct Committer<'a> {
    engine: Arc<Engine>,
    hooks: &'a [Arc<dyn CommitHook>],
    fencing: Fencing,
    /// All transactions that have no outcome yet. The first ones are in flight in `groups`, and the others wait.
    transactions: VecDeque<Transaction>,
    groups: VecDeque<Group>,
    /// The most transactions of the next batch, during the search for one that is refused.
    limit: Option<usize>,
}

impl<'a> Committer<'a> {
    pub(super) fn new(
        engine: Arc<Engine>,
        term: Arc<Term>,
        hooks: &'a [Arc<dyn CommitHook>],
    ) -> Self {
        Committer {
            fencing: Fencing::new(Arc::clone(&engine), term),
            engine,
            hooks,
            transactions: VecDeque::new(),
            groups: VecDeque::new(),
            limit: None,
        }
    }

    /// Continues with a new fence.
    pub(super) async fn begin(&mut self, term: Arc<Term>) {
        self.land_all().await;
        self.fencing = Fencing::new(Arc::clone(&self.engine), term);
    }

    /// Settles the batches in flight. The only process of a store then gives up its fence.
    pub(super) async fn end(mut self) {
        self.land_all().await;
        if !self.engine.is_shared() {
            self.fencing.leave().await;
        }
    }

    pub(super) fn add(&mut self, transaction: Transaction) {
        self.transactions.push_back(transaction);
    }

    pub(super) fn is_idle(&self) -> bool {
        self.transactions.is_empty()
    }

    /// Returns true if new transactions could be sent immediately.
    pub(super) fn wants_more(&self) -> bool {
        self.in_flight() == self.transactions.len() && self.has_room()
    }

    fn in_flight(&self) -> usize {
        self.groups.iter().map(|group| group.size).sum()
    }

    fn has_room(&self) -> bool {
        self.groups.back().is_none_or(|last| {
            !last.must_be_alone
                && last.flight.can_be_followed()
                && self.fencing.takes_followers()
                && self.groups.len() < self.engine.backend.window()
        })
    }

    /// Sends the waiting transactions, as far as there is room.
    pub(super) fn send(&mut self) {
        while self.in_flight() < self.transactions.len() && self.has_room() {
            let (start, follows) = (self.in_flight(), !self.groups.is_empty());
            let waiting = self.transactions.range(start..);
            let size = fitting(waiting.clone().take(self.limit.unwrap_or(usize::MAX)));
            let must_be_alone =
                self.limit.is_some() || waiting.take(size).any(Transaction::must_be_alone);
            if follows && must_be_alone {
                break;
            }
            let mut flight = self.gather(start..start + size);
            self.fencing.send(&mut flight, follows);
            self.groups.push_back(Group {
                flight,
                size,
                must_be_alone,
            });
        }
    }

    /// Returns the batch of the transactions that may still be stored.
    fn gather(&mut self, range: std::ops::Range<usize>) -> Flight {
        self.transactions
            .range_mut(range.clone())
            .for_each(Transaction::check_chain);
        let mut alive = self.transactions.range(range).filter(|it| !it.is_doomed());
        let mut batch = Batch::new(alive.clone().flat_map(|it| &it.writes), self.engine.now());
        self.hooks.iter().for_each(|hook| hook.complete(&mut batch));
        if batch.new_messages().next().is_some() {
            // Other nodes look for new tells when they see the clock rise.
            self.engine.ids.next();
        }
        batch.clock = self.engine.ids.clock();
        Flight::new(&self.engine, batch, alive.any(|it| it.needs_fence))
    }

    /// Is ready when the oldest batch can [`land`](Self::land).
    pub(super) fn poll_oldest(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let mut flights = self.groups.iter_mut().map(|group| &mut group.flight);
        let Some(oldest) = flights.next() else {
            return Poll::Pending;
        };
        let answered = oldest.poll(cx);
        if answered.is_pending() {
            self.engine.meters.begin(Activity::Commit, oldest.begun.1);
        }
        flights.for_each(|flight| _ = flight.poll(cx));
        answered
    }

    async fn land_all(&mut self) {
        while !self.groups.is_empty() {
            poll_fn(|cx| self.poll_oldest(cx)).await;
            self.land().await;
        }
    }

    /// Settles the transactions of the oldest batch, or lets them wait for another.
    pub(super) async fn land(&mut self) {
        let Some(Group {
            flight, mut size, ..
        }) = self.groups.pop_front()
        else {
            return;
        };
        let (batch, needs_fence) = (Arc::clone(&flight.batch), flight.needs_fence);
        let result = self.fencing.land(flight).await;
        if !matches!(result, BatchResult::Stored(_)) {
            // An empty batch only checks the fence for its queries, so the batches behind it can be stored although
            // it has failed. The next batch checks the fence too, and takes these queries over. That needs a later
            // batch with writes, or in an outage a stream of queries would be passed on forever, and never fail.
            if batch.is_empty()
                && self.groups.iter().any(|it| !it.flight.batch.is_empty())
                && let Some(next) = self.groups.front_mut()
            {
                next.size += size;
                next.flight.needs_fence |= needs_fence;
                return;
            }
            if matches!(result, BatchResult::Lost(Lost::Unknown(_))) {
                size += self.in_flight();
            }
            self.groups.clear();
            self.hooks.iter().for_each(|hook| hook.failed());
        }
        if let Some(outcome) = self.outcome(result, &batch, size) {
            self.settle(size, outcome, !batch.is_empty()).await;
            self.hooks.iter().for_each(|hook| hook.settled());
            self.limit = self
                .limit
                .filter(|_| !self.is_idle())
                .map(|_| size.saturating_mul(2));
        }
    }

    /// Returns the outcome of a batch's transactions, or None if they must be gathered again.
    fn outcome(
        &mut self,
        result: BatchResult,
        batch: &Batch,
        size: usize,
    ) -> Option<Result<(), Lost>> {
        Some(match result {
            BatchResult::Stored(heads) => {
                for hook in self.hooks {
                    hook.stored(batch, &heads);
                }
                Ok(())
            }
            // A batch is split only between transactions, and its first half goes first.
            BatchResult::Refused(_) | BatchResult::Exhausted(_) if size > 1 => {
                self.limit = Some(size / 2);
                return None;
            }
            // A lock or an overloaded server is the more likely cause.
            BatchResult::Exhausted(error) if batch.bytes() < LARGE_BATCH => {
                self.engine.note_failure(&error, batch.rows() == 0);
                Err(Lost::Aborted(error))
            }
            BatchResult::Refused(error) | BatchResult::Exhausted(error) => {
                // A *step* handles a job's outcome in the commit that ends the job. Its refusal needs no warning:
                // the job then stores the outcome as a message, whose handler meets any lasting cause again.
                let is_step = batch.jobs.iter().any(|change| change.is_required());
                if !is_step && self.engine.meters.refused(&error, self.engine.uptime()) {
                    self.engine.warn(format_args!("{error}"));
                }
                Err(Lost::Refused(error))
            }
            BatchResult::Blocked(name, error) => {
                if self.block(batch, &name, &error) {
                    self.transactions
                        .iter_mut()
                        .for_each(|transaction| transaction.block(&name, &error));
                    return None;
                }
                Err(Lost::Aborted(error))
            }
            BatchResult::Locked(rows, error) => {
                // Only a batch that has lost a transaction is repeated, so the repetitions end.
                let mut has_shrunk = false;
                for transaction in self.transactions.range_mut(..size) {
                    has_shrunk |= !transaction.is_doomed() && transaction.block_rows(&rows);
                }
                if has_shrunk {
                    return None;
                }
                self.engine.note_failure(&error, false);
                Err(Lost::Aborted(error))
            }
            BatchResult::Lost(lost) => Err(lost),
        })
    }

    async fn settle(&mut self, size: usize, outcome: Result<(), Lost>, has_writes: bool) {
        let mut fence = None;
        for mut transaction in self.transactions.drain(..size) {
            // A query does not fail with the writes of other keys, for example on a full disk.
            if matches!(outcome, Err(Lost::Aborted(_)))
                && has_writes
                && transaction.writes.is_empty()
            {
                transaction.check_chain();
                if !transaction.is_doomed() {
                    if fence.is_none() {
                        let check = Flight::new(&self.engine, Batch::default(), true);
                        fence = Some(self.fencing.land(check).await);
                    }
                    if matches!(fence, Some(BatchResult::Stored(_))) {
                        transaction.settle(Ok(()));
                        continue;
                    }
                }
            }
            // After an unknown outcome, a later transaction of the same state is as unknown.
            let doom = transaction.doom().filter(|_| outcome.is_ok());
            transaction.settle(doom.map_or_else(|| outcome.clone(), Err));
        }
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
}

/// Returns how many of the first transactions fit into one batch, and at least 1.
fn fitting<'a>(transactions: impl Iterator<Item = &'a Transaction>) -> usize {
    let mut bytes = 0;
    let fits = |transaction: &&Transaction| {
        bytes += transaction.bytes();
        bytes <= MAX_BATCH
    };
    transactions.take_while(fits).count().max(1)
}
