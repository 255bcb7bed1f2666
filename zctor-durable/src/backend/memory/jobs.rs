//! The jobs of the database in memory.

use std::convert::Infallible;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

use zctor::extend::guard::lock;

use super::Memory;
use super::records::Records;
use crate::backend::Answer;
use crate::backend::delivery::Waiting;
use crate::backend::jobs::apply::{JobRows, claimant};
use crate::backend::jobs::deadline::{DeadlineSearch, Deadlines};
use crate::backend::jobs::search::{Candidates, ClaimRow, JobSearch, SMALL_BODY};
use crate::backend::jobs::walk::{JobEntry, JobIndexes, VisitJob, VisitRecord, find_candidates};
use crate::backend::jobs::{CLAIMED, Jobs};
use crate::backend::lookup::{Listed, start_of};
use crate::backend::records::{
    Address, Dead, Failure, Lane, Message, MessageKey, Receipt, RunningOn,
};
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;
use crate::format::body::Body;

type Result<T> = std::result::Result<T, Infallible>;

impl Jobs for Memory {
    fn candidates(&self, search: JobSearch) -> Answer<Candidates> {
        lock(&self.tables).job_reads += 1;
        self.query_on(false, move |rows| {
            let kind = &search.kind;
            let Ok(found) = find_candidates(&Worker { rows, kind }, &search);
            found
        })
    }

    fn deadlines(&self, search: DeadlineSearch) -> Answer<Option<Deadlines>> {
        lock(&self.tables).job_reads += 1;
        self.query_on(false, move |rows| {
            let is_begun =
                |it: &Failure| it.due == CLAIMED && matches!(it.running_on, RunningOn::Begun(_));
            let after = (Arc::clone(&search.kind), search.after.0, search.after.1);
            let mut found = Deadlines::new();
            for ((kind, at, id), lane) in rows.deadlines.range((Excluded(after), Unbounded)) {
                if *kind != search.kind || search.is_complete(&found) {
                    break;
                } else if !rows.failures.get(id).is_some_and(is_begun) {
                    found.push((*at, (lane.clone(), *id)));
                }
            }
            Some(found)
        })
    }

    fn claims(&self, kind: Arc<str>) -> Answer<Vec<ClaimRow>> {
        lock(&self.tables).job_reads += 1;
        self.query_on(false, move |rows| {
            let claims = rows.records_between(&kind, CLAIMED, CLAIMED);
            Vec::from_iter(claims.map(|(id, record)| {
                let Ok(attempts) = rows.attempts(&(record.lane.clone(), id));
                ClaimRow {
                    id,
                    record: record.clone(),
                    is_held: rows.is_held(record),
                    attempts,
                }
            }))
        })
    }
}

impl Records {
    pub(super) fn index_deadline(&mut self, old: Option<&Message>, new: Option<&Message>) {
        let entry = |job: &Message| {
            let deadline = Body::parse(&job.body).header.deadline;
            // SQLite and PostgreSQL index only deadlines that fit into 48 bits, and this database must behave like
            // them.
            let at = deadline.filter(|at| at.0 < 1 << 48)?;
            Some(((job.lane.to.kind.clone(), at, job.id), job.lane.clone()))
        };
        if let Some((key, _)) = old.and_then(entry) {
            self.deadlines.remove(&key);
        }
        self.deadlines.extend(new.and_then(entry));
    }

    fn records_between(
        &self,
        kind: &Arc<str>,
        first: WallTime,
        last: WallTime,
    ) -> impl Iterator<Item = (MessageId, &Failure)> {
        let entries = self.retries.range((kind.clone(), first, MessageId::MIN)..);
        let own = entries.take_while(move |(of, due, _)| of == kind && *due <= last);
        own.map(|(.., id)| (*id, &self.failures[id]))
    }

    fn is_held(&self, record: &Failure) -> bool {
        claimant(record).is_some_and(|node| !self.nodes.fence(node).is_revoked)
    }
}

impl JobRows<Infallible> for Records {
    fn attempts(&self, job: &MessageKey) -> Result<Option<u32>> {
        Ok(self.tells.get(job).map(|job| job.attempts))
    }

    fn record(&self, (_, id): &MessageKey) -> Result<Option<Failure>> {
        Ok(self.failures.get(id).cloned())
    }

    fn is_live(&self, node: NodeId) -> Result<bool> {
        Ok(!self.nodes.fence(node).is_revoked)
    }

    fn running(&self, kind: &Arc<str>) -> Result<u32> {
        let claims = self.records_between(kind, CLAIMED, CLAIMED);
        let begun = claims.filter(|(_, claim)| matches!(claim.running_on, RunningOn::Begun(_)));
        Ok(begun.filter(|(_, claim)| self.is_held(claim)).count() as u32)
    }

    fn receipt(&self, of: &Address, id: &str) -> Result<Option<Receipt>> {
        Ok(self.receipts.get(&(of.clone(), id.into())).cloned())
    }

    fn set_tell(&mut self, slot: &MessageKey, tell: Option<&Message>) -> Result<()> {
        self.put_tell(slot, tell);
        Ok(())
    }

    fn set_attempts(&mut self, job: &MessageKey, attempts: u32, due: WallTime) -> Result<()> {
        if let Some(job) = self.tells.get_mut(job) {
            job.attempts = attempts;
            job.due = due;
        }
        Ok(())
    }

    fn set_record(&mut self, id: MessageId, record: Option<&Failure>) -> Result<()> {
        self.put_failure(id, record);
        Ok(())
    }

    fn set_dead(&mut self, dead: &Dead) -> Result<()> {
        self.dead.insert(dead.message.id, dead.clone());
        Ok(())
    }

    fn set_receipt(&mut self, of: &Address, id: &str, receipt: &Receipt) -> Result<()> {
        self.put_receipt(&(of.clone(), id.into()), receipt);
        Ok(())
    }
}

struct Worker<'a> {
    rows: &'a Records,
    kind: &'a Arc<str>,
}

impl Worker<'_> {
    fn entry<'a>(&self, job: &'a Message) -> JobEntry<'a> {
        JobEntry {
            key: &job.lane.to.key,
            sender: &job.lane.name,
            id: job.id,
            due: job.due,
            has_record: self.rows.failures.contains_key(&job.id),
        }
    }
}

impl JobIndexes<Infallible> for Worker<'_> {
    fn records(&self, from: WallTime, visit: VisitRecord<'_>) -> Result<()> {
        let mut records = self.rows.records_between(self.kind, from, WallTime::MAX);
        let _ = records.all(|(id, record)| visit(id, record));
        Ok(())
    }

    fn jobs(&self, from: &str, visit: VisitJob<'_>) -> Result<()> {
        let first = start_of(&Address::new(Arc::clone(self.kind), from), false, "");
        let mut tells = self.rows.tells.range(first..);
        let _ = tells.all(|(_, job)| job.lane.to.kind == *self.kind && visit(self.entry(job)));
        Ok(())
    }

    fn jobs_of(&self, sender: &str, from: &str, visit: VisitJob<'_>) -> Result<()> {
        let Some(index) = self.rows.senders.get(self.kind) else {
            return Ok(());
        };
        for (name, key, id) in index.range((sender.into(), from.into(), MessageId::MIN)..) {
            let to = Address::new(Arc::clone(self.kind), Arc::clone(key));
            let slot = (Lane::of_tells(to, Arc::clone(name)), *id);
            if **name != *sender || !visit(self.entry(&self.rows.tells[&slot])) {
                break;
            }
        }
        Ok(())
    }

    fn sender(&self, below: Option<&str>) -> Result<Option<Arc<str>>> {
        let index = self.rows.senders.get(self.kind);
        let entry = index.and_then(|index| match below {
            Some(lane) => index
                .range(..(lane.into(), "".into(), MessageId::MIN))
                .next_back(),
            None => index.last(),
        });
        Ok(entry.map(|(sender, ..)| Arc::clone(sender)))
    }

    fn candidate(&self, slot: &MessageKey) -> Result<Option<Listed>> {
        Ok(self.rows.tells.get(slot).map(|job| {
            let mut message = job.clone();
            if message.body.len() > SMALL_BODY {
                message.body = Arc::default();
            }
            let failure = self.rows.failures.get(&job.id).cloned();
            Listed::waiting(Waiting { message, failure }, job.body.len() as u64)
        }))
    }
}
