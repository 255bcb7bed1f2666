//! The queue of jobs, which needs the optional migration `0005_jobs`. Quotas and the search for deadlines need
//! `0008_job_limits`.

pub(super) mod changes;
mod search;

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::FutureExt;

use super::migrations::FOR_QUOTAS;
use super::statement::Statement;
use super::{Postgres, Via, opening, schema};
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
                // Another worker may have had its turn meanwhile.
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
        // It may pass over many deleted rows, so it must not delay loads.
        self.query(Via::Urgent, |connection, shared| {
            Box::pin(async {
                // An administrator may apply the migration at any time, and a restore may undo it.
                if !shared.has_deadlines.load(Relaxed) {
                    let exists = schema::has(shared.pool.target.schema(), "zctor_deadlines_1");
                    let select = Statement::new(format!("SELECT {exists}"));
                    if !connection.query_one(&select).await?.try_get::<_, bool>(0)? {
                        return Ok(None);
                    }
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
