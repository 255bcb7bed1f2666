//! [`Engine`]: the clock, the shards and the database of one store, with the verbs to commit and to read.

use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use zctor::System;
use zctor::extend::{LogEntry, Services};

use super::clock::Clock;
use super::holds::Holds;
use super::ids::Ids;
use super::meters::{Activity, Meters};
use super::queue::Queue;
use super::tenure::{OwnedShards, Term};
use super::traces::Traces;
use super::transaction::{Chain, Lost, Transaction};
use crate::backend::records::Write;
use crate::backend::{Answer, Backend, Found, Read, Session};
use crate::base::error::StoreError;
use crate::base::ids::{IdClock, MessageId};
use crate::base::time::{Uptime, WallTime, millis, millis_up};

/// An actor waits for a commit when so many bytes are queued.
const MAX_QUEUED: usize = 32 << 20;

/// The work of the writer's task.
pub(super) enum Work {
    Commit(Transaction),
    Begin(Arc<Term>),
    Close,
}

/// The reads of one caller.
type Reads = (Vec<Read>, oneshot::Sender<Vec<Result<Found, StoreError>>>);

pub(crate) struct Engine {
    /// The system for services.
    pub(crate) system: System,
    pub(crate) backend: Box<dyn Backend>,
    pub(crate) store_id: String,
    pub(crate) owned: OwnedShards,
    pub(crate) holds: Arc<Holds>,
    pub(crate) clock: Clock,
    pub(crate) ids: Ids,
    pub(crate) meters: Meters,
    pub(crate) traces: Traces,
    opened: Instant,
    work: Queue<Work>,
    reads: Queue<Reads>,
    failure: OnceLock<StoreError>,
}

impl Engine {
    pub(crate) fn new(
        system: &System,
        backend: Box<dyn Backend>,
        session: &Session,
        owned: OwnedShards,
        clock: Clock,
    ) -> Engine {
        let ids = Ids::default();
        ids.begin(session);
        Engine {
            system: system.for_services(),
            backend,
            store_id: session.store_id.clone(),
            owned,
            holds: Arc::default(),
            clock,
            ids,
            meters: Meters::default(),
            traces: Traces::default(),
            opened: system.for_services().now(),
            work: Queue::default(),
            reads: Queue::default(),
            failure: OnceLock::new(),
        }
    }

    /// Returns true if other processes may use the store too.
    pub(crate) fn is_shared(&self) -> bool {
        self.owned.sole.is_none()
    }

    /// Returns the time on which the nodes of the store agree.
    pub(crate) fn now(&self) -> WallTime {
        WallTime(millis(self.clock.since_1970(&self.system)))
    }

    pub(crate) fn since(&self, earlier: Instant) -> Duration {
        self.system.now().saturating_duration_since(earlier)
    }

    pub(crate) fn uptime(&self) -> Uptime {
        Uptime::START + millis(self.since(self.opened))
    }

    /// Returns the time at which a delay expires, rounded up so that no timer fires early.
    pub(crate) fn due_after(&self, delay: Duration) -> WallTime {
        WallTime(millis_up(
            self.clock.since_1970(&self.system).saturating_add(delay),
        ))
    }

    /// Returns the ID of a new tell, from which a survey can tell its age.
    pub(crate) fn tell_id(&self) -> MessageId {
        self.ids.pass(IdClock::at(self.now()));
        self.ids.next()
    }

    /// Queues a transaction. Returns false if the queue is full now, so that the caller should wait
    /// for the [`barrier`](Engine::barrier) before it queues another one.
    pub(crate) fn submit(&self, transaction: Transaction) -> bool {
        let bytes = transaction.bytes();
        match self.work.try_push(Work::Commit(transaction), bytes) {
            Ok(queued) => return queued < MAX_QUEUED,
            Err(Work::Commit(mut refused)) => refused.settle(Err(Lost::Aborted(self.end()))),
            Err(_) => {}
        }
        true
    }

    /// Queues a transaction immediately, and returns the future of its outcome.
    pub(crate) fn commit(
        &self,
        chain: Option<&Arc<Chain>>,
        writes: Vec<Write>,
    ) -> impl Future<Output = Result<(), Lost>> + use<'_> {
        let (done, outcome) = oneshot::async_channel();
        self.submit(Transaction::new(chain, writes, |stored| {
            drop(done.send(stored))
        }));
        async { outcome.await.map_err(|_| Lost::Aborted(self.end()))? }
    }

    /// Waits until all transactions that are queued now have their outcomes.
    pub(crate) async fn barrier(&self) {
        let (reached, wait) = oneshot::async_channel::<()>();
        self.submit(Transaction::new(None, Vec::new(), |_| drop(reached)));
        let _ = wait.await;
    }

    /// Returns one result for each read. Reads that are called at about the same time share one call of
    /// the database.
    pub(crate) async fn read(&self, reads: Vec<Read>) -> Vec<Result<Found, StoreError>> {
        let count = reads.len();
        let ended = || Vec::from_iter((0..count).map(|_| Err(self.end())));
        if self.failure().is_some() {
            return ended();
        }
        let (found, wait) = oneshot::async_channel();
        self.reads.push((reads, found));
        wait.await.unwrap_or_else(|_| ended())
    }

    /// Commits under a new fence from now on, because this process has joined again. All transactions of
    /// its last term are lost.
    pub(crate) fn begin_term(&self, term: Arc<Term>) {
        self.work.push(Work::Begin(term));
    }

    /// Closes a store that has failed to open.
    pub(crate) fn abandon(&self) {
        self.work.push(Work::Close);
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.work.is_closed()
    }

    /// Returns true if background work should end.
    pub(crate) fn is_stopping(&self) -> bool {
        self.system.is_shutting_down() || self.failure().is_some()
    }

    /// Returns the error that has stopped the store permanently. A shutdown is no such error.
    pub(crate) fn failure(&self) -> Option<&StoreError> {
        self.failure.get()
    }

    /// Returns the reason why the store takes no more work.
    pub(crate) fn end(&self) -> StoreError {
        let closed =
            || StoreError::unavailable("the store is closed, because its system has shut down");
        self.failure().cloned().unwrap_or_else(closed)
    }

    /// Runs work in a task of its own, which continues if the caller stops waiting.
    pub(crate) fn detach<T: Send + 'static>(
        self: Arc<Self>,
        work: impl Future<Output = Result<T, StoreError>> + Send + 'static,
    ) -> Answer<T> {
        let (done, result) = oneshot::async_channel();
        self.system.spawn(async { drop(done.send(work.await)) });
        Box::pin(async move { result.await.map_err(|_| self.end())? })
    }

    /// Awaits a call of the database, so that the health sees it while it waits.
    pub(crate) async fn timed<T>(&self, activity: Activity, call: impl Future<Output = T>) -> T {
        self.meters.begin(activity, self.uptime());
        let result = call.await;
        self.meters.end(activity, self.uptime());
        result
    }

    /// Counts a failure, and logs each new cause. `is_routine` is true for a heartbeat and
    /// the like, which can succeed while the actors' writes fail.
    pub(crate) fn note_failure(&self, error: &StoreError, is_routine: bool) {
        if self.meters.failed(error, is_routine, self.uptime()) && self.failure().is_none() {
            self.warn(format_args!("{error}"));
        }
    }

    /// Counts a read of stored messages, and logs each new cause of a failure.
    pub(crate) fn note_scan(&self, error: Option<&StoreError>) {
        if self.meters.scanned(error, self.uptime()) {
            self.warn_of_read(error);
        }
    }

    /// Like [`note_scan`](Self::note_scan), for a load of states and receipts.
    pub(super) fn note_load(&self, error: Option<&StoreError>) {
        if self.meters.loaded(error, self.uptime()) {
            self.warn_of_read(error);
        }
    }

    /// A shutdown closes the database while reads are under way, and their failure is no trouble.
    fn warn_of_read(&self, error: Option<&StoreError>) {
        if let Some(error) = error.filter(|_| !self.system.is_shutting_down()) {
            self.warn(format_args!("{error}"));
        }
    }

    pub(crate) fn warn(&self, text: std::fmt::Arguments<'_>) {
        self.system.report(LogEntry::warn("durable"), text);
    }
}

/// The other ends of the queues, for the tasks of this folder.
impl Engine {
    pub(super) fn poll_work(&self, cx: &Context<'_>) -> Poll<Vec<Work>> {
        self.work.poll_all(cx)
    }

    /// Returns an empty list when the store has closed.
    pub(super) async fn next_reads(&self) -> Vec<Reads> {
        self.reads.take_all().await
    }

    pub(super) fn fail(&self, error: &StoreError) {
        self.failure.get_or_init(|| error.clone());
    }

    pub(super) fn close(&self) {
        drop(self.work.close());
        drop(self.reads.close());
    }
}
