//! [`Connection`]: runs statements, and gives up on a server that is silent.
//!
//! The server does not notice a closed socket during a statement, so a read that is given up gets a cancel
//! request. A write never does, because that would end its wait for a standby, and show an unreplicated commit.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{BoxFuture, Either, select};
use futures_util::{FutureExt, TryStreamExt};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, Row, RowStream, SimpleQueryMessage, SimpleQueryRow};
use zctor::extend::guard::lock;

use super::endpoint::Canceller;
use super::errors::{Fault, is_about_cancelled_wait};
use super::prepared::Prepared;
use super::statement::{Statement, TIMEOUT, is_writable};
use super::{Target, io_thread, poolers};
use crate::base::error::StoreError;

/// The time for which a cancel request delays the next call. It is short, because the server may be gone.
pub(super) const CANCEL_WAIT: Duration = Duration::from_secs(1);

/// The time for which the request continues in the background.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(10);

/// A cancel request keeps its session open, because a pooler would give the server's process to another client.
struct Session {
    client: Client,
    task: AbortHandle,
    canceller: Box<Canceller>,
    is_cancelled: AtomicBool,
}

impl Drop for Session {
    fn drop(&mut self) {
        if self.is_cancelled.load(Relaxed) {
            self.task.abort();
        }
    }
}

pub(super) struct Connection {
    session: Arc<Session>,
    /// The current call writes nothing.
    is_reading: AtomicBool,
    host: usize,
    /// Counts the server's warnings about a cancelled wait for a standby.
    cancelled_waits: Arc<AtomicU64>,
    heard_at: Mutex<Instant>,
    reach: Mutex<Reach>,
    prepared: Mutex<Prepared>,
}

/// The way to the server. It is found out when the first statement is worth preparing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Unknown,
    /// Like `Unknown`, but the connection is known to have a dedicated session. So the check for a pooler does not
    /// compare process IDs, because a proxy may announce a made-up ID at the login.
    OwnSession,
    Direct,
    /// Each statement may go to another session, so none is prepared, and each waits for the one before.
    Pooled,
}

impl Connection {
    pub(super) async fn open(target: &Target) -> Result<Connection, StoreError> {
        let cancelled_waits = Arc::new(AtomicU64::new(0));
        let count = Arc::clone(&cancelled_waits);
        let on_notice =
            move |notice| _ = count.fetch_add(is_about_cancelled_wait(&notice).into(), Relaxed);
        let (client, task, host, canceller) = target.connect(on_notice).boxed().await?;
        Ok(Connection {
            session: Arc::new(Session {
                client,
                task,
                canceller,
                is_cancelled: AtomicBool::new(false),
            }),
            is_reading: AtomicBool::new(false),
            host,
            cancelled_waits,
            heard_at: Mutex::new(Instant::now()),
            reach: Mutex::new(Reach::Unknown),
            prepared: Mutex::default(),
        })
    }

    pub(super) fn is_closed(&self) -> bool {
        self.session.client.is_closed()
    }

    /// Returns the position of its server in the list of hosts.
    pub(super) fn host(&self) -> usize {
        self.host
    }

    /// Returns the address of its server, or None for a Unix socket.
    pub(super) fn server(&self) -> Option<SocketAddr> {
        self.session.canceller.address()
    }

    /// Closes the socket. A drop would wait for the answer to the current statement, maybe forever.
    pub(super) fn abort(&self) {
        self.session.task.abort();
    }

    /// Returns true if it must not be used again, because a cancel request could hit the next statement.
    pub(super) fn is_cancelled(&self) -> bool {
        self.session.is_cancelled.load(Relaxed)
    }

    /// Sends a cancel request. The future returns true once the server has handled the request.
    fn cancel(&self) -> BoxFuture<'static, bool> {
        self.session.is_cancelled.store(true, Relaxed);
        let session = Arc::clone(&self.session);
        let (sending, sent) = oneshot::channel::<()>();
        io_thread::spawn(async move {
            if let Ok(Some(())) = timeout(CANCEL_TIMEOUT, session.canceller.send()).await {
                let _ = sending.send(());
            }
        });
        sent.map(|sent| sent.is_ok()).boxed()
    }

    /// Runs statements that change no row, and cancels them at their timeout or when they are `abandoned`.
    /// With `may_reuse`, the connection stays usable if the request has ended the abandoned statement.
    pub(super) async fn read<T>(
        &self,
        work: BoxFuture<'_, Result<T, Fault>>,
        abandoned: impl Future<Output = ()>,
        may_reuse: bool,
    ) -> Result<T, Fault> {
        self.is_reading.store(true, Relaxed);
        let result = match select(work, pin!(abandoned)).await {
            Either::Left((result, _)) => result,
            // The call keeps its turn until the statement has ended, so that sessions do not pile up.
            Either::Right(((), work)) => {
                let handled = self.cancel();
                let result = work.await;
                if !(may_reuse && result.as_ref().is_err_and(Fault::is_statement_timeout)) {
                    let _ = timeout(CANCEL_WAIT, handled).await;
                } else if handled.await {
                    self.session.is_cancelled.store(false, Relaxed);
                }
                result
            }
        };
        self.is_reading.store(false, Relaxed);
        result
    }

    /// Repeats the check with which a login ends.
    pub(super) async fn is_writable(&self) -> Result<bool, Fault> {
        Ok(self.query_one(&is_writable()).await?.try_get(0)?)
    }

    pub(super) fn client(&self) -> &Client {
        &self.session.client
    }

    /// Waits for a step of the client, until the server has been silent for `limit`.
    pub(super) async fn within<T>(
        &self,
        limit: Duration,
        step: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Fault> {
        let (mut step, mut deadline) = (pin!(step), Instant::now() + limit);
        loop {
            if let Ok(result) = timeout_at(deadline, &mut step).await {
                *lock(&self.heard_at) = Instant::now();
                return Ok(result?);
            }
            // The server may have been answering the statements ahead of this one.
            let extended = *lock(&self.heard_at) + limit;
            if extended <= std::mem::replace(&mut deadline, extended) {
                break;
            }
        }
        if self.is_reading.load(Relaxed) {
            let _ = timeout(CANCEL_WAIT, self.cancel()).await;
        } else {
            self.abort();
        }
        Err(Fault::Silent(limit))
    }

    /// Runs a statement as one transaction. The rows arrive before its commit, so this waits until
    /// the server is ready for the next one.
    pub(super) fn query<'a>(
        &'a self,
        statement: &'a Statement<'_>,
    ) -> BoxFuture<'a, Result<Vec<Row>, Fault>> {
        // In a box, because the drop of the driver's futures is long, and each caller would get a copy.
        self.fetch(statement).boxed()
    }

    async fn fetch(&self, statement: &Statement<'_>) -> Result<Vec<Row>, Fault> {
        if self.is_cancelled() {
            return Err(given_up());
        }
        let (client, limit) = (&self.session.client, statement.timeout);
        let (sql, parameters) = (statement.sql(), statement.parameters());
        let types = || parameters.iter().map(|(_, of)| of);
        let may_prepare = statement.is_frequent && *lock(&self.reach) != Reach::Pooled;
        if let Some(prepared) = may_prepare
            .then(|| lock(&self.prepared).get(&sql, types()))
            .flatten()
        {
            let values = Vec::from_iter(parameters.iter().map(|(value, _)| *value));
            match self
                .rows(limit, client.query_raw(&prepared, values).boxed())
                .await
            {
                Err(fault) if fault.is_from_another_session() => *lock(&self.reach) = Reach::Pooled,
                rows => return rows,
            }
        }
        let rows = self
            .rows(
                limit,
                client.query_typed_raw(&sql, parameters.clone()).boxed(),
            )
            .await?;
        // The statement is prepared only after it has run. Preparing it first would take a round trip, in which
        // later statements could overtake it.
        if may_prepare && lock(&self.prepared).count(&sql) {
            let types = Vec::from_iter(types().cloned());
            if self
                .prepare(sql, &types)
                .boxed()
                .await
                .is_err_and(|it| it.is_from_another_session())
            {
                *lock(&self.reach) = Reach::Pooled;
            }
        }
        Ok(rows)
    }

    async fn rows(
        &self,
        limit: Duration,
        send: BoxFuture<'_, Result<RowStream, Error>>,
    ) -> Result<Vec<Row>, Fault> {
        let warnings = self.cancelled_waits.load(Relaxed);
        let mut stream = pin!(self.within(limit, send).await?);
        let mut rows = Vec::new();
        while let Some(row) = self.within(limit, stream.try_next()).await? {
            rows.push(row);
        }
        // The warning may be about another statement in flight, which only costs a second attempt.
        if self.cancelled_waits.load(Relaxed) != warnings {
            return Err(Fault::Unreplicated);
        }
        Ok(rows)
    }

    async fn prepare(&self, sql: String, types: &[Type]) -> Result<(), Fault> {
        let client = &self.session.client;
        let before = *lock(&self.reach);
        if matches!(before, Reach::Unknown | Reach::OwnSession) {
            // If the check fails, the connection stays on the safe side, and does not repeat the error.
            *lock(&self.reach) = Reach::Pooled;
            if poolers::is_direct(self, before == Reach::OwnSession).await? {
                *lock(&self.reach) = Reach::Direct;
            }
        }
        if self.is_direct() {
            let prepared = self
                .within(TIMEOUT, client.prepare_typed(&sql, types))
                .await?;
            lock(&self.prepared).add(sql, prepared);
        }
        Ok(())
    }

    /// Returns true if it is known to have one server process to itself.
    pub(super) fn is_direct(&self) -> bool {
        *lock(&self.reach) == Reach::Direct
    }

    pub(super) fn note_own_session(&self) {
        *lock(&self.reach) = Reach::OwnSession;
    }

    /// Names the way to the server, once that is known.
    pub(super) fn reach(&self) -> Option<&'static str> {
        match *lock(&self.reach) {
            Reach::Unknown | Reach::OwnSession => None,
            Reach::Direct => Some("direct"),
            Reach::Pooled => Some("pooled"),
        }
    }

    /// Makes a round trip that gives the server no work.
    pub(super) async fn ping(&self) -> Result<(), Fault> {
        self.within(TIMEOUT, self.session.client.check_connection())
            .await
    }

    pub(super) async fn query_one(&self, statement: &Statement<'_>) -> Result<Row, Fault> {
        let row = self.query(statement).await?.pop();
        row.ok_or_else(|| {
            Fault::Unfit("a row of its own tables is missing; restore a backup".into())
        })
    }

    /// Runs statements without parameters as one transaction, and returns the last row. The server
    /// applies the timeout too, unless its own is shorter. That never ends a wait for a standby.
    pub(super) async fn query_script(
        &self,
        sql: &str,
        limit: Duration,
    ) -> Result<Option<SimpleQueryRow>, Fault> {
        let warnings = self.cancelled_waits.load(Relaxed);
        let millis = limit.as_millis();
        let sql = Statement::new(format!(
            "SELECT WHERE CASE WHEN current_setting('statement_timeout')::interval NOT BETWEEN '1ms' AND '{millis}ms'
                THEN set_config('statement_timeout', '{millis}', true) IS NULL END; {sql}"
        )).sql();
        let messages = self
            .within(limit, self.session.client.simple_query(&sql))
            .await?;
        if self.cancelled_waits.load(Relaxed) != warnings {
            return Err(Fault::Unreplicated);
        }
        Ok(messages
            .into_iter()
            .rev()
            .find_map(|message| match message {
                SimpleQueryMessage::Row(row) => Some(row),
                _ => None,
            }))
    }

    pub(super) async fn run_script(&self, sql: &str, limit: Duration) -> Result<(), Fault> {
        self.within(limit, self.session.client.batch_execute(sql))
            .await
    }
}

pub(super) fn given_up() -> Fault {
    Fault::Busy("the call was given up".into())
}
