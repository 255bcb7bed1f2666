//! The queue of jobs, which needs the optional migration `0005_jobs`. Quotas and the search for deadlines need
//! `0008_job_limits`.

pub(super) mod changes;
mod search;

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::FutureExt;

use super::calls::Via;
use super::migrations::FOR_QUOTAS;
use super::{Postgres, opening};
use crate::backend::Answer;
use crate::backend::jobs::Jobs;
use crate::backend::jobs::deadline::{DeadlineSearch, Deadlines};
use crate::backend::jobs::search::{Candidates, ClaimRow, JobSearch};

impl Jobs for Postgres {
    fn prepare_jobs(&self) -> Answer<()> {
        if self.shared.has_jobs.load(Relaxed) {
            return Box::pin(ready(Ok(())));
        }
        self.ask(Via::Urgent, "prepare jobs in", |connection, shared| {
            Box::pin(async {
                // Another worker may have prepared the store while this call waited for the connection.
                if !shared.has_jobs.load(Relaxed) {
                    opening::prepare_jobs(connection, &shared.pool.target).await?;
                    shared.has_jobs.store(true, Relaxed);
                }
                Ok(())
            })
        })
    }

    fn prepare_quotas(&self) -> Answer<()> {
        self.ask(Via::Urgent, "prepare jobs in", |connection, shared| {
            opening::require(&FOR_QUOTAS, connection, &shared.pool.target).boxed()
        })
    }

    fn deadlines(&self, search: DeadlineSearch) -> Answer<Option<Deadlines>> {
        // The search may pass over many deleted rows, so it stays off the connection that loads states.
        self.query(Via::Urgent, |connection, shared| {
            Box::pin(async {
                let schema = shared.pool.target.schema();
                if !shared.has_deadlines.load(Relaxed)
                    && !opening::has_function(connection, schema, "zctor_deadlines_1").await?
                {
                    return Ok(None);
                }
                let found = search::deadlines(connection, shared.scope(), search).await;
                shared.has_deadlines.store(found.is_ok(), Relaxed);
                found
            })
        })
    }

    fn candidates(&self, search: JobSearch) -> Answer<Candidates> {
        // A search from the start may pass over many deleted rows.
        let via = if search.from.is_empty() {
            Via::Urgent
        } else {
            Via::Prompt
        };
        self.query(via, move |connection, shared| {
            search::candidates(connection, shared.scope(), search).boxed()
        })
    }

    fn claims(&self, kind: Arc<str>) -> Answer<Vec<ClaimRow>> {
        self.query(Via::Prompt, move |connection, shared| {
            search::claims(connection, shared.scope(), kind).boxed()
        })
    }
}
