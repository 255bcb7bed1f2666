//! [`Connection`]: runs statements, and gives up on a server that is silent.
//!
//! It never sends a cancel request, because the server reports a commit as successful even if its
//! wait for a standby was cancelled.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, TryStreamExt};
use tokio::task::AbortHandle;
use tokio::time::timeout;
use tokio_postgres::{Client, Error, Row, SimpleQueryMessage, SimpleQueryRow};

use super::Target;
use super::errors::{Fault, is_about_cancelled_wait};
use super::statement::{Statement, is_writable};
use crate::error::StoreError;

pub(super) struct Connection {
    client: Client,
    task: AbortHandle,
    host: usize,
    /// The server has warned of a cancelled wait during the current statement.
    is_unreplicated: Arc<AtomicBool>,
}

impl Connection {
    pub(super) async fn open(target: &Target) -> Result<Connection, StoreError> {
        let is_unreplicated = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_unreplicated);
        let on_notice = move |notice| _ = flag.fetch_or(is_about_cancelled_wait(&notice), Relaxed);
        let (client, task, host) = target.connect(on_notice).boxed().await?;
        Ok(Connection {
            client,
            task,
            host,
            is_unreplicated,
        })
    }

    pub(super) fn is_closed(&self) -> bool {
        self.client.is_closed()
    }

    /// Returns the position of its server in the list of hosts.
    pub(super) fn host(&self) -> usize {
        self.host
    }

    /// Closes the socket. A drop would wait for the answer to the current statement, maybe forever.
    pub(super) fn abort(&self) {
        self.task.abort();
    }

    /// Repeats the check with which a login ends.
    pub(super) async fn is_writable(&self) -> Result<bool, Fault> {
        Ok(self.query_one(&is_writable()).await?.try_get(0)?)
    }

    async fn within<T>(
        &self,
        limit: Duration,
        step: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Fault> {
        let Ok(result) = timeout(limit, step).await else {
            self.abort();
            return Err(Fault::Silent(limit));
        };
        Ok(result?)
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
        self.is_unreplicated.store(false, Relaxed);
        let (sql, limit) = (statement.sql(), statement.timeout);
        let sent = self.client.query_typed_raw(&sql, statement.parameters());
        let mut stream = pin!(self.within(limit, sent).await?);
        let mut rows = Vec::new();
        while let Some(row) = self.within(limit, stream.try_next()).await? {
            rows.push(row);
        }
        if self.is_unreplicated.load(Relaxed) {
            return Err(Fault::Unreplicated);
        }
        Ok(rows)
    }

    pub(super) async fn query_one(&self, statement: &Statement<'_>) -> Result<Row, Fault> {
        let row = self.query(statement).await?.pop();
        row.ok_or_else(|| {
            Fault::Unfit("a row of its own tables is missing; restore a backup".into())
        })
    }

    /// Runs statements without parameters as one transaction, and returns the last row.
    pub(super) async fn query_script(
        &self,
        sql: &str,
        limit: Duration,
    ) -> Result<Option<SimpleQueryRow>, Fault> {
        self.is_unreplicated.store(false, Relaxed);
        let messages = self.within(limit, self.client.simple_query(sql)).await?;
        if self.is_unreplicated.load(Relaxed) {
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
        self.within(limit, self.client.batch_execute(sql)).await
    }
}
