//! The calls for those who look after a store. They take the connection of surveys, so they delay no load.

use std::sync::Arc;

use futures_util::FutureExt;
use zctor::System;
use zctor::extend::guard::lock;

use super::calls::Via;
use super::pool::ConnectionUse;
use super::{Postgres, Target, diagnosis, lookup, opening, rights};
use crate::backend::Answer;
use crate::backend::diagnosis::{Cause, Diagnosis};
use crate::backend::lookup::{
    LetterSearch, Listed, Lookup, Matches, RetryPosition, SentJobs, Summary,
};
use crate::backend::records::{Address, MessageKey};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;

impl Postgres {
    /// Connects to a store that exists, without writing to it.
    pub(crate) async fn for_lookups(
        system: &System,
        target: Target,
    ) -> Result<Postgres, StoreError> {
        let postgres = Postgres::new(system, target).await?;
        let checked = postgres.query(ConnectionUse::Survey, |connection, shared| {
            opening::require_lookups(connection, shared.pool.target.schema()).boxed()
        });
        checked.await.map(|()| postgres)
    }
}

impl Lookup for Postgres {
    fn summary(&self, of: Address) -> Answer<Summary> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            lookup::summary(connection, shared.scope(), of).boxed()
        })
    }

    fn messages(
        &self,
        from: Vec<MessageKey>,
        limit: usize,
        max_body: usize,
    ) -> Answer<Vec<Listed>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            lookup::messages(connection, shared.scope(), from, limit, max_body).boxed()
        })
    }

    fn sent(
        &self,
        sender: Arc<str>,
        from: MessageKey,
        limit: usize,
    ) -> Answer<Matches<MessageKey, MessageKey>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            lookup::sent(connection, shared.scope(), sender, from, limit).boxed()
        })
    }

    fn jobs(&self, search: SentJobs) -> Answer<Matches<Listed, Arc<str>>> {
        let via = if search.is_urgent {
            Via::Prompt
        } else {
            ConnectionUse::Survey.into()
        };
        self.query(via, move |connection, shared| {
            lookup::jobs(connection, shared.scope(), search).boxed()
        })
    }

    fn failing_jobs(
        &self,
        kind: Arc<str>,
        from: RetryPosition,
        limit: usize,
    ) -> Answer<Matches<MessageKey, RetryPosition>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            lookup::failing_jobs(connection, shared.scope(), kind, from, limit).boxed()
        })
    }

    fn letters(&self, search: LetterSearch) -> Answer<Matches<Listed, MessageId>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            lookup::letters(connection, shared.scope(), search).boxed()
        })
    }
}

impl Diagnosis for Postgres {
    fn cause(&self) -> Answer<Option<Cause>> {
        self.query(Via::Spare, |connection, shared| {
            diagnosis::cause(connection, shared.pool.target.schema()).boxed()
        })
    }

    fn missing_grants(&self) -> Answer<Option<String>> {
        self.query(Via::Spare, |connection, shared| {
            let schema = shared.pool.target.schema();
            rights::missing_grants(connection, schema, rights::TO_RUN_KEYS).boxed()
        })
    }

    fn connection(&self) -> &'static str {
        lock(&self.shared.reach).unwrap_or("not known yet")
    }

    fn locked_row(&self) -> Option<String> {
        self.shared.row_locks.describe()
    }

    fn login_error(&self) -> Option<StoreError> {
        self.shared.pool.login_error()
    }

    fn why_server_unchecked(&self) -> Option<&'static str> {
        self.shared.lineage.why_unchecked()
    }

    fn record_loss(&self, at: Option<WallTime>) -> Answer<()> {
        self.ask(
            ConnectionUse::Survey,
            "write to",
            move |connection, shared| {
                diagnosis::record_loss(connection, &shared.schema, at).boxed()
            },
        )
    }
}
