//! [`Engine`]: the state that the actors and the tasks of one store share.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use zctor::System;
use zctor::extend::LogEntry;
use zctor::extend::guard::{lock, plain};
use zctor_health::Problem;

use super::clock::{Clock, millis, millis_up};
use super::dispatch::event::{Dispatchers, NewTells};
use super::dispatch::suspects::Trials;
use super::health::meters::{Activity, Meters};
use super::health::traffic::AllTraffic;
use super::holds::Holds;
use super::ids::Ids;
use super::queue::Queue;
use super::survey::Findings;
use super::tables::OpenTables;
use super::tenure::{OwnedShards, Term};
use super::traces::Traces;
use super::transaction::{Chain, Lost, Transaction};
use crate::backend::rows::{Address, Lane, Message, Write};
use crate::backend::{Backend, Found, Read, Session, clock_at};
use crate::body::Body;
use crate::error::StoreError;

/// An actor waits for a commit when so many bytes are queued.
const MAX_QUEUED: usize = 32 << 20;

/// The work of the writer's task.
pub(crate) enum Work {
    Commit(Transaction),
    /// This process has joined again, and all transactions of its last term are lost.
    Begin(Arc<Term>),
    /// The store has failed to open.
    Close,
}

/// The tells that one commit has stored for other nodes.
pub(crate) struct Posted {
    pub(crate) tells: Vec<NewTells>,
    /// At least this commit's clock. Each later commit with a tell has a higher clock.
    pub(crate) clock: i64,
}

/// The reads of one caller.
type Request = (Vec<Read>, oneshot::Sender<Vec<Result<Found, StoreError>>>);

pub(crate) struct Engine {
    /// The system for services.
    pub(crate) system: System,
    pub(crate) backend: Box<dyn Backend>,
    pub(crate) store_id: String,
    pub(crate) owned: OwnedShards,
    pub(crate) clock: Clock,
    pub(super) opened: Instant,
    pub(crate) dispatchers: Dispatchers,
    pub(crate) trials: Trials,
    pub(crate) posted: Queue<Posted>,
    /// The number of watched queries to this node's keys. Unless it is 0, `changes` gets the keys of each
    /// commit.
    pub(crate) watched: AtomicUsize,
    pub(crate) changes: Queue<Vec<Address>>,
    pub(crate) ids: Ids,
    pub(crate) work: Queue<Work>,
    pub(crate) reads: Queue<Request>,
    pub(crate) surveys: Queue<()>,
    /// The actors whose tells are to be counted, and the callers who wait for the numbers.
    pub(crate) counts: Queue<(Address, Option<oneshot::Sender<u64>>)>,
    /// The stored names of the kinds that run here, with their limits of waiting tells.
    pub(crate) kinds: Mutex<BTreeMap<Arc<str>, u64>>,
    pub(crate) tables: OpenTables,
    pub(crate) findings: Findings,
    pub(crate) meters: Meters,
    pub(crate) traffic: AllTraffic,
    pub(crate) traces: Traces,
    pub(crate) holds: Arc<Holds>,
    /// Set when the store takes no more work.
    pub(crate) ended: OnceLock<StoreError>,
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
            clock,
            opened: system.for_services().now(),
            dispatchers: Dispatchers::default(),
            trials: Trials::default(),
            posted: Queue::default(),
            watched: AtomicUsize::new(0),
            changes: Queue::default(),
            counts: Queue::default(),
            ids,
            work: Queue::default(),
            reads: Queue::default(),
            surveys: Queue::default(),
            kinds: Mutex::default(),
            tables: OpenTables::default(),
            findings: Findings::default(),
            meters: Meters::default(),
            traffic: AllTraffic::default(),
            traces: Traces::default(),
            holds: Arc::default(),
            ended: OnceLock::new(),
        }
    }

    /// Returns the time on which the nodes of the store agree.
    pub(crate) fn now(&self) -> i64 {
        millis(self.clock.since_1970(&self.system))
    }

    /// Returns the milliseconds since the store was opened, by a clock that never jumps.
    pub(crate) fn uptime(&self) -> i64 {
        millis(self.system.now().saturating_duration_since(self.opened))
    }

    /// Returns the time at which a delay expires, rounded up so that no timer fires early.
    pub(crate) fn due_after(&self, delay: Duration) -> i64 {
        millis_up(self.clock.since_1970(&self.system).saturating_add(delay))
    }

    /// Returns the ID of a new tell, from which a survey can tell its age.
    pub(crate) fn tell_id(&self) -> i64 {
        self.ids.pass(clock_at(self.now()));
        self.ids.next()
    }

    /// Awaits a call of the database, so that the health sees it while it waits.
    pub(super) async fn timed<T>(&self, activity: Activity, call: impl Future<Output = T>) -> T {
        self.meters.begin(activity, self.uptime());
        let result = call.await;
        self.meters.end(activity, self.uptime());
        result
    }

    /// Declares a problem the cause of the waits and failures of all enums.
    pub(crate) fn explaining(&self, problem: Problem) -> Problem {
        let protocols = self
            .traffic
            .all()
            .into_values()
            .map(|traffic| traffic.protocol);
        protocols.fold(problem, Problem::explains)
    }

    /// Returns the reason why the store takes no more work.
    pub(crate) fn end(&self) -> StoreError {
        let closed = || StoreError::new("the store is closed, because its system has shut down");
        self.ended.get().cloned().unwrap_or_else(closed)
    }

    /// Queues a transaction. Returns false if the queue is full now, so that the caller should wait
    /// for the [`barrier`](Engine::barrier) before it queues another one.
    pub(crate) fn submit(&self, transaction: Transaction) -> bool {
        let bytes = transaction.bytes();
        match self.work.push(Work::Commit(transaction), bytes) {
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
        if self.ended.get().is_some() {
            return ended();
        }
        let (found, wait) = oneshot::async_channel();
        drop(self.reads.push((reads, found), 0));
        wait.await.unwrap_or_else(|_| ended())
    }

    /// Has the waiting work counted again.
    pub(crate) fn request_survey(&self) {
        let _ = self.surveys.push((), 0);
    }

    /// Claims a stored name for one enum. Returns false if it is taken.
    pub(crate) fn claim(&self, kind: &Arc<str>, max_backlog: u64) -> bool {
        let mut kinds = lock(&self.kinds);
        !kinds.contains_key(kind) && kinds.insert(Arc::clone(kind), max_backlog).is_none()
    }

    /// Returns true if an enum with this stored name runs on any node, or its only node may be restarting.
    pub(crate) fn is_claimed(&self, kind: &str) -> bool {
        lock(&self.kinds).contains_key(kind) || self.findings.is_hosted(kind, self.system.now())
    }

    /// Returns the limit of waiting tells for a kind. One that does not run here has the lowest.
    pub(crate) fn max_backlog(&self, kind: &str) -> u64 {
        let own = lock(&self.kinds).get(kind).copied();
        own.unwrap_or_else(|| self.lowest_backlog())
    }

    /// Returns the lowest limit of waiting tells among all kinds.
    pub(crate) fn lowest_backlog(&self) -> u64 {
        lock(&self.kinds)
            .values()
            .copied()
            .min()
            .unwrap_or(u64::MAX >> 1)
    }

    /// Counts a failure, and logs each new cause. `is_routine` is true for a heartbeat and
    /// the like, which can succeed while the actors' writes fail.
    pub(crate) fn note_failure(&self, error: &StoreError, is_routine: bool) {
        if self.meters.failed(error, is_routine, self.uptime()) && self.ended.get().is_none() {
            self.warn(format_args!("{error}"));
        }
    }

    /// Counts a read of stored messages, and logs each new cause of a failure.
    pub(crate) fn note_scan(&self, error: Option<&StoreError>) {
        if self.meters.scanned(error, self.uptime())
            && let Some(error) = error
        {
            self.warn(format_args!("{error}"));
        }
    }

    pub(crate) fn report_unreadable(&self, lane: &Lane, error: &str) {
        let to = &lane.to;
        let text = format!(
            "a stored message to {to} waits for a version that can read it: {error} ({lane})"
        );
        if self.findings.add_unreadable(to, true, &text) {
            self.warn(format_args!("{text}"));
        }
    }

    pub(crate) fn report_suspect(&self, message: &Message, crashes: u32) {
        let name = plain(Body::parse(&message.body).variant());
        let (lane, to) = (&message.lane, &message.lane.to);
        self.warn(format_args!(
            "the process has ended during each of the last {crashes} attempts of the stored `{name}` \
             to {to} ({lane}); it is tried again after a pause, apart from other such messages"
        ));
    }

    pub(crate) fn warn(&self, text: std::fmt::Arguments<'_>) {
        self.system.report(LogEntry::warn("durable"), text);
    }
}
