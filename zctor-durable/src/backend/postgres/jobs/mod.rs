//! The queue of jobs.

pub(super) mod changes;
mod search;

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::FutureExt;

use super::calls::Via;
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

    fn deadlines(&self, search: DeadlineSearch) -> Answer<Option<Deadlines>> {
        // The search may pass over many deleted rows, so it stays off the connection that loads states.
        self.query(Via::Urgent, |connection, shared| {
            search::deadlines(connection, shared.scope(), search).boxed()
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
