//! [`Pool`]: the three connections of a node, which are opened when they are needed.
//!
//! When one connection fails, the others may be broken too, or may be all that the node can get,
//! because its password was rotated. So each is checked before its next statement, while logins run
//! in the background. A call takes the first connection that is known to work.

use std::future::pending;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{BoxFuture, Either, join, select};
use tokio::sync::{self, Notify, oneshot, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use zctor::extend::LogEntry;
use zctor::extend::guard::lock;

use super::connection::{CANCEL_WAIT, Connection, given_up};
use super::errors::Fault;
use super::slots::{OpenConnection, PATIENCE, PoolEntries};
use super::{Target, io_thread, poolers};
use crate::base::error::StoreError;

/// A call that waits for a connection looks again after this time, because a login may be due.
const TICK: Duration = Duration::from_millis(100);

/// The least pause after a failed login. Each costs the server a process, and many calls may be failing.
const LOGIN_PAUSE: Duration = Duration::from_millis(100);

/// While logins fail, a call waits at most so long for a connection that another call uses.
const LONGEST_WAIT: Duration = Duration::from_secs(10);

/// A call fails after so many of its logins have succeeded, if none of those connections has lasted until its use.
const MAX_LOGINS: u32 = 2;

/// After a survey that takes longer, surveys stay off a node's last connection for `REST` times as long, because
/// they would delay heartbeats.
const SLOW_SURVEY: Duration = Duration::from_secs(1);
const REST: u32 = 20;
const LONGEST_REST: Duration = Duration::from_secs(60);

/// A read may continue for so long without its caller, because cancelling it may cost the connection.
const GRACE: Duration = Duration::from_secs(1);

/// The use of a connection. Calls with the same purpose take turns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConnectionUse {
    /// Commits, joins, and reads of the fence.
    Write,
    /// Loads of states and messages, and rosters, which must not wait for a sync.
    Load,
    /// Reads that may take long.
    Survey,
}

pub(super) struct Pool {
    pub(super) target: Target,
    turns: [sync::Mutex<Rests>; 3],
    /// Lets only one ordinary call at a time wait for the turn of surveys, so that urgent ones overtake the rest.
    survey_gate: sync::Mutex<()>,
    shared: Arc<Shared>,
}

/// The times until which surveys stay off the node's last connection after a slow one: first for ordinary calls,
/// then for scans of timers. They are separate, so that a slow count does not delay timers.
type Rests = [Option<Instant>; 2];

/// The part of a pool that its logins and checks use.
struct Shared {
    target: Target,
    slots: Mutex<PoolEntries>,
    changed: Notify,
    /// Changes when the pool closes. Each read under way has a receiver.
    closing: watch::Sender<()>,
}

/// The exclusive use of a connection.
pub(super) struct Lease<'a> {
    shared: &'a Arc<Shared>,
    purpose: ConnectionUse,
    is_for_timers: bool,
    /// The time at which the call began to wait for its turn.
    requested: Instant,
    rests: sync::MutexGuard<'a, Rests>,
    /// The connection, its slot, and the time at which it was taken.
    taken: Option<(OpenConnection, usize, Instant)>,
}

impl Pool {
    pub(super) fn new(target: Target) -> Pool {
        let shared = Arc::new(Shared {
            target: target.clone(),
            slots: Mutex::default(),
            changed: Notify::new(),
            closing: watch::channel(()).0,
        });
        Pool {
            target,
            turns: Default::default(),
            survey_gate: sync::Mutex::default(),
            shared,
        }
    }

    pub(super) async fn turn(&self, purpose: ConnectionUse) -> Lease<'_> {
        let requested = Instant::now();
        let _gate = match purpose {
            ConnectionUse::Survey => Some(self.survey_gate.lock().await),
            ConnectionUse::Write | ConnectionUse::Load => None,
        };
        self.enqueue(purpose, requested).await
    }

    /// Returns the turn of surveys, ahead of all but one of the ordinary calls that wait for it.
    pub(super) async fn urgent_turn(&self) -> Lease<'_> {
        self.enqueue(ConnectionUse::Survey, Instant::now()).await
    }

    /// Like `urgent_turn`, and regardless of how slow other surveys were.
    pub(super) async fn timers_turn(&self) -> Lease<'_> {
        let mut turn = self.urgent_turn().await;
        turn.is_for_timers = true;
        turn
    }

    async fn enqueue(&self, purpose: ConnectionUse, requested: Instant) -> Lease<'_> {
        Lease {
            shared: &self.shared,
            purpose,
            is_for_timers: false,
            requested,
            rests: self.turns[purpose as usize].lock().await,
            taken: None,
        }
    }

    /// Returns the turn of loads or of surveys, whichever is free first. So the call does not queue behind a
    /// commit, which has the turn of writes.
    pub(super) async fn spare_turn(&self) -> Lease<'_> {
        let turns = (
            self.turn(ConnectionUse::Load),
            self.turn(ConnectionUse::Survey),
        );
        match select(pin!(turns.0), pin!(turns.1)).await {
            Either::Left((turn, _)) | Either::Right((turn, _)) => turn,
        }
    }

    /// Returns the turn of surveys, or the turn of loads if that is free sooner.
    pub(super) async fn prompt_turn(&self) -> Lease<'_> {
        match select(
            pin!(self.urgent_turn()),
            pin!(self.turn(ConnectionUse::Load)),
        )
        .await
        {
            Either::Left((turn, _)) | Either::Right((turn, _)) => turn,
        }
    }

    pub(super) fn login_error(&self) -> Option<StoreError> {
        lock(&self.shared.slots).failure().cloned()
    }

    /// Drops all connections, and makes the next host of the list the first to try. A statement that
    /// is under way finishes first.
    pub(super) fn leave_server(&self) {
        self.shared.change(|slots| {
            if let Some(host) = slots.drop_all() {
                self.target.try_last(host);
            }
        });
    }

    /// Returns a receiver that changes when the pool closes, unless it has. Closing waits briefly for its drop.
    pub(super) fn closing(&self) -> Option<watch::Receiver<()>> {
        let closing = self.shared.closing.subscribe();
        (!lock(&self.shared.slots).is_closed()).then_some(closing)
    }

    /// Fails later calls. Waits for the commit that is under way, and cancels slow reads.
    pub(super) async fn close(&self) {
        self.shared.change(PoolEntries::close);
        self.shared.closing.send_replace(());
        let reads = timeout(GRACE + CANCEL_WAIT, self.shared.closing.closed());
        drop(join(self.turn(ConnectionUse::Write), reads).await);
    }
}

impl Shared {
    fn change<T>(&self, change: impl FnOnce(&mut PoolEntries) -> T) -> T {
        let result = change(&mut lock(&self.slots));
        self.changed.notify_waiters();
        result
    }

    /// Starts the checks and the logins that are due.
    fn tend(self: &Arc<Self>, slots: &mut PoolEntries, own: usize) {
        let generation = slots.generation();
        for (at, open) in slots.begin_checks() {
            io_thread::spawn(Arc::clone(self).check(at, open, generation));
        }
        for at in slots.begin_logins(own) {
            io_thread::spawn(Arc::clone(self).log_in(at, generation));
        }
    }

    async fn log_in(self: Arc<Self>, at: usize, generation: u64) {
        let failed_at = lock(&self.slots).failed_at();
        if let Some(time) = failed_at {
            sleep_until(time + LOGIN_PAUSE).await;
        }
        let opened = Connection::open(&self.target).await;
        if let Ok(connection) = &opened
            && self.target.claims_direct()
        {
            poolers::verify_claim(connection, &self.target).await;
        }
        if self.change(|slots| slots.end_login(at, generation, opened)) {
            let target = &self.target;
            let news = format_args!("the store {target} has all of its connections again");
            target.report(LogEntry::info("durable"), news);
        }
    }

    async fn check(self: Arc<Self>, at: usize, mut open: OpenConnection, generation: u64) {
        // If the network drops all packets, the check gets no answer. So it ends once a new login has succeeded,
        // which frees the slot for a new connection.
        let replaceable = async {
            sleep(PATIENCE).await;
            while !lock(&self.slots).has_logged_in_since(generation) {
                sleep(TICK).await;
            }
        };
        let answer = match select(pin!(open.connection.is_writable()), pin!(replaceable)).await {
            Either::Left((answer, _)) => answer.ok(),
            Either::Right(_) => None,
        };
        match answer {
            Some(true) => open.generation = generation,
            Some(false) => self.target.try_last(open.connection.host()),
            None => open.connection.abort(),
        }
        self.change(|slots| slots.put_back(at, open, answer == Some(true)));
    }

    fn warn_once(&self, slots: &mut PoolEntries) {
        if let Some(error) = slots.unreported_failure() {
            let warning = format_args!(
                "the store continues on the connections that it has, and keeps trying to open \
                 the others: {error}"
            );
            self.target.report(LogEntry::warn("durable"), warning);
        }
    }
}

fn ended_early(target: &Target) -> StoreError {
    StoreError::unavailable(format_args!(
        "cannot connect to the store {target}: each connection is closed right after its login"
    ))
    .with_remedy("check the log of the server, and of any proxy or pooler in front of it")
}

impl Lease<'_> {
    pub(super) async fn connection(&mut self) -> Result<&Connection, Fault> {
        let (shared, own, begun) = (self.shared, self.purpose as usize, Instant::now());
        let rest = self.rests[usize::from(self.is_for_timers)];
        let is_slow = self.purpose == ConnectionUse::Survey && rest.is_some_and(|end| begun < end);
        let (mut has_tried, mut logins) = (false, 0);
        loop {
            let changed = shared.changed.notified();
            {
                let mut slots = lock(&shared.slots);
                if slots.is_closed() {
                    let cause = "it is closed, because its system has shut down";
                    return Err(Fault::Busy(cause.into()));
                }
                slots.remove_ended();
                // A restart of the server can end one new connection before this call gets it, but not each.
                if logins >= MAX_LOGINS && slots.is_empty(own) && slots.failure().is_none() {
                    slots.note_failure(ended_early(&shared.target));
                }
                // The calls that have waited behind a failed login share its error, instead of pausing one by one.
                has_tried |= slots.failed_at() > Some(self.requested);
                let has_failed = has_tried && slots.count() == 0 && !slots.is_opening(own);
                if !has_failed || slots.failure().is_none() {
                    let was_opening = slots.is_opening(own);
                    shared.tend(&mut slots, own);
                    logins += u32::from(!was_opening && slots.is_opening(own));
                }
                has_tried |= slots.is_opening(own);
                // A pool that only reads, as for `Store::check`, has no heartbeats, and may never open a
                // second connection.
                let has_commits = slots.is_used(ConnectionUse::Write as usize);
                let must_yield = is_slow && has_commits && slots.count() == 1;
                if !must_yield && let Some((open, at)) = slots.take(own) {
                    shared.warn_once(&mut slots);
                    return Ok(&self.taken.insert((open, at, Instant::now())).0.connection);
                }
                let is_hopeless = has_failed || must_yield || begun.elapsed() > LONGEST_WAIT;
                if let Some(error) = slots.failure().filter(|_| is_hopeless) {
                    return Err(Fault::Unsent(error.clone()));
                }
            }
            let _ = timeout(TICK, changed).await;
        }
    }

    /// Runs statements that write nothing, until the receiver of `wanted` is dropped or the pool closes.
    pub(super) async fn read<'a, T>(
        &'a mut self,
        wanted: &mut oneshot::Sender<()>,
        may_reuse: bool,
        work: impl FnOnce(&'a Connection) -> BoxFuture<'a, Result<T, Fault>>,
    ) -> Result<T, Fault> {
        let shared = self.shared;
        let mut closing = shared.closing.subscribe();
        let connection = match select(pin!(wanted.closed()), pin!(self.connection())).await {
            Either::Left(_) => return Err(given_up()),
            Either::Right((connection, _)) => connection?,
        };
        let abandoned = async {
            select(pin!(wanted.closed()), pin!(closing.changed())).await;
            sleep(GRACE).await;
            // While logins fail, the connection cannot be replaced, so the read has until its timeout.
            if lock(&shared.slots).failure().is_some() {
                pending::<()>().await;
            }
        };
        connection
            .read(work(connection), abandoned, may_reuse)
            .await
    }

    /// Ends the turn, with the fault of its statements.
    pub(super) fn end(mut self, fault: Option<&Fault>) {
        let Some((open, at, since)) = self.taken.take() else {
            return;
        };
        let took = since.elapsed();
        self.rests[usize::from(self.is_for_timers)] =
            (took > SLOW_SURVEY).then(|| Instant::now() + (REST * took).min(LONGEST_REST));
        let is_wrong_server = fault.is_some_and(Fault::is_from_wrong_server);
        if is_wrong_server {
            self.shared.target.try_last(open.connection.host());
        }
        let works =
            !fault.is_some_and(Fault::needs_new_connection) && !open.connection.is_cancelled();
        self.shared.change(|slots| slots.put_back(at, open, works));
    }
}

impl Drop for Lease<'_> {
    /// After a panic, the connection may be in the middle of a statement.
    fn drop(&mut self) {
        if let Some((open, at, _)) = self.taken.take() {
            open.connection.abort();
            self.shared.change(|slots| slots.put_back(at, open, false));
        }
    }
}
