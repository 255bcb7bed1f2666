//! Runs the statements of a call on the I/O thread, when the connection for that kind of call is free.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Either, select};
use tokio::sync::oneshot;

use super::connection::{Connection, given_up};
use super::errors::Fault;
use super::pool::ConnectionUse;
use super::{Postgres, Shared};
use crate::backend::Answer;
use crate::backend::erased::Erased;

/// The connection that a call takes.
pub(super) enum Via {
    Own(ConnectionUse),
    /// Any that is free while a commit has its own.
    Spare,
    /// The connection of surveys, ahead of the calls that wait for it.
    Urgent,
    /// Like `Urgent`, for a scan of timers.
    Timers,
    /// Like `Urgent`, but the connection of loads during a survey.
    Prompt,
    Tables,
}

impl From<ConnectionUse> for Via {
    fn from(purpose: ConnectionUse) -> Via {
        Via::Own(purpose)
    }
}

/// The statements of one call.
pub(super) type Work<'a, T> = BoxFuture<'a, Result<T, Fault>>;

pub(super) type Call =
    Box<dyn for<'a> FnOnce(&'a Connection, &'a Shared) -> Work<'a, Erased> + Send>;

pub(super) fn erase<T: Send + 'static>(
    work: impl for<'a> FnOnce(&'a Connection, &'a Shared) -> Work<'a, T> + Send + 'static,
) -> Call {
    Box::new(|connection, shared| {
        let work = work(connection, shared);
        Box::pin(async { work.await.map(Erased::new) })
    })
}

impl Postgres {
    /// Runs `work` on the thread, when its connection is free. The outer error is a panic.
    pub(super) fn run(&self, via: Via, is_read: bool, work: Call) -> Answer<Result<Erased, Fault>> {
        // The caller may have the last handle, and its read must still be cancelled.
        let thread = is_read.then(|| self.thread.clone());
        let shared = Arc::clone(&self.shared);
        // Commits may borrow the other connections, which must not risk a late cancel request.
        let may_reuse = matches!(via, Via::Tables);
        let (mut wanted, caller) = oneshot::channel::<()>();
        let done = self.thread.run(async move {
            // While the server is away, calls that were given up must not pile up.
            let mut turn = {
                let turn = match via {
                    Via::Own(purpose) => shared.pool.turn(purpose).boxed(),
                    Via::Spare => shared.pool.spare_turn().boxed(),
                    Via::Urgent => shared.pool.urgent_turn().boxed(),
                    Via::Timers => shared.pool.timers_turn().boxed(),
                    Via::Prompt => shared.pool.prompt_turn().boxed(),
                    Via::Tables => shared.table_pool.spare_turn().boxed(),
                };
                match select(wanted.closed().boxed(), turn).await {
                    Either::Left(_) => return Err(given_up()),
                    Either::Right((turn, _)) => turn,
                }
            };
            let result = if is_read {
                turn.read(&mut wanted, may_reuse, |connection| {
                    work(connection, &shared)
                })
                .await
            } else {
                match turn.connection().await {
                    Ok(connection) => work(connection, &shared).await,
                    Err(fault) => Err(fault),
                }
            };
            turn.end(result.as_ref().err());
            drop(thread);
            result
        });
        done.inspect(move |_| drop(caller)).boxed()
    }

    /// Runs a read, and cancels it if it is given up. So `work` must write nothing.
    pub(super) fn query<T: Send + 'static>(
        &self,
        via: impl Into<Via>,
        work: impl for<'a> FnOnce(&'a Connection, &'a Shared) -> Work<'a, T> + Send + 'static,
    ) -> Answer<T> {
        let done = self.explained("read", self.run(via.into(), true, erase(work)));
        Box::pin(async { done.await.map(Erased::restore) })
    }

    /// Runs `work`, and never cancels it. The verb is for the error message.
    pub(super) fn ask<T: Send + 'static>(
        &self,
        via: impl Into<Via>,
        verb: &'static str,
        work: impl for<'a> FnOnce(&'a Connection, &'a Shared) -> Work<'a, T> + Send + 'static,
    ) -> Answer<T> {
        let done = self.explained(verb, self.run(via.into(), false, erase(work)));
        Box::pin(async { done.await.map(Erased::restore) })
    }

    pub(super) fn explained(
        &self,
        verb: &'static str,
        done: Answer<Result<Erased, Fault>>,
    ) -> Answer<Erased> {
        let shared = Arc::clone(&self.shared);
        Box::pin(async move {
            let result = done.await?;
            result.map_err(|fault| fault.explain(verb, &shared.pool.target))
        })
    }
}
