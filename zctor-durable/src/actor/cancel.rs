//! `ctx.cancel_job`: withdraws the jobs of a key that have a name, in the transaction of its handler.
//!
//! A key does not remember its jobs, so they are read from the store after the handler has returned. That includes
//! the jobs that are dead letters, which a retry would otherwise bring back.

use std::collections::BTreeMap;
use std::sync::Arc;

use zctor::extend::DirectCall;
use zctor::extend::guard::lock;

use super::outgoing::Outgoing;
use super::staged::{Refusal, Staged};
use crate::backend::jobs::change::{Answers, IfClaimed};
use crate::backend::lookup::{SHOWN_BODY, SentJobs};
use crate::backend::records::{Message, Write};
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::engine::transaction::Chain;
use crate::format::body::Body;
use crate::ops::admin::withdrawal::{answer, answerable, delete_letter, forget, gave_up, withdraw};

const UNTOUCHED: &str = "it was cancelled before its first attempt";
const BEGUN: &str = "it was cancelled, and an attempt may have begun";

/// The jobs of one read.
const PAGE: usize = 256;

/// Each cancelled name, with the number of writes that the handler had staged at its last cancellation.
type Names = BTreeMap<String, usize>;

/// By the kind of the worker.
pub(super) type Cancellations = BTreeMap<&'static str, Names>;

/// The record of `ctx.cancel_job` in a handler that a test has called directly.
pub(crate) struct Cancelled {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
}

pub(crate) fn record(call: &DirectCall, kind: &'static str, name: &str) {
    let is_cancelled = |job: &Outgoing| *job.kind == *kind && job.name.as_deref() == Some(name);
    let mut records = lock(&call.records);
    records.retain(|record| !record.downcast_ref().is_some_and(is_cancelled));
    let name = name.to_owned();
    records.push(Box::new(Cancelled { kind, name }));
}

impl Staged {
    pub(crate) fn cancel_job(&mut self, kind: &'static str, name: &str) {
        let names = self.changes.cancellations.entry(kind).or_default();
        names.insert(name.to_owned(), self.changes.writes.len());
    }

    /// Turns the handler's cancellations into writes, or fails its transaction.
    pub(super) async fn withdraw_cancelled(&mut self, chain: &Chain) {
        let cancellations = std::mem::take(&mut self.changes.cancellations);
        self.withdraw_staged(&cancellations);
        // An earlier transaction of this key may have a job that is not committed yet, which the read would miss.
        if chain.has_open() {
            self.kind.engine.barrier().await;
        }
        for (kind, names) in &cancellations {
            if let Err(error) = self.withdraw_stored(kind, names).await {
                let reason = format!("the jobs that it cancels cannot be read: {error}");
                self.changes.refusal = Some(Refusal::Unavailable(reason));
                return;
            }
        }
    }

    /// Replaces the cancelled jobs of this handler with their answers.
    fn withdraw_staged(&mut self, cancellations: &Cancellations) {
        for (at, write) in std::mem::take(&mut self.changes.writes)
            .into_iter()
            .enumerate()
        {
            if let Write::Message(_, Some(job)) = &write
                && let Some(names) = cancellations.get(&*job.lane.to.kind)
                && self.cancelled_at(job, names).is_some_and(|end| at < end)
            {
                self.changes
                    .writes
                    .extend(gave_up(&self.kind.engine, job, UNTOUCHED));
            } else {
                self.changes.writes.push(write);
            }
        }
    }

    async fn withdraw_stored(&mut self, kind: &str, names: &Names) -> Result<(), StoreError> {
        let parts = Arc::clone(&self.kind.parts);
        let engine = &parts.engine;
        let only = names.keys().next().filter(|_| names.len() == 1);
        let mut search = SentJobs {
            containing: only.map_or("", String::as_str).into(),
            is_urgent: true,
            with_letters: true,
            ..SentJobs::new(&self.address, kind.into(), PAGE, SHOWN_BODY)
        };
        while self.changes.refusal.is_none() {
            let mut page = engine.backend.jobs(search.clone()).await?;
            page.found
                .retain(|row| self.cancelled_at(&row.message, names).is_some());
            for row in &page.found {
                let job = answerable(engine, row).await?;
                forget(&parts, &job);
                self.changes.writes.extend(delete_letter(&job));
                let change = withdraw(&job, IfClaimed::Stop, answers(engine, &job));
                self.write(Write::Job(change));
            }
            let Some(key) = page.next else { break };
            search.after = key;
        }
        Ok(())
    }

    fn cancelled_at(&self, job: &Message, names: &Names) -> Option<usize> {
        let header = Body::parse(&job.body).header;
        // With a slash in a tag, two enums can share the name of a lane.
        let is_own = header
            .asker
            .is_none_or(|asker| *asker.kind == *self.address.kind);
        names.get(&header.name?).copied().filter(|_| is_own)
    }
}

fn answers(engine: &Engine, job: &Message) -> Option<Answers> {
    let begun = answer(engine, job, BEGUN)?;
    let untouched = if Body::parse(&job.body).header.is_tracked {
        answer(engine, job, UNTOUCHED)?.body
    } else {
        Arc::clone(&begun.body)
    };
    Some(Answers { begun, untouched })
}
