//! The queries that find jobs and claims.
//!
//! They pass over a row that no change could name after an edit by hand: its key or lane is not UTF-8, or
//! its position is not its ID.

use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension, Result, Row, Rows};

use super::Sqlite;
use super::delivery::{failure, waiting};
use super::job_changes::attempts;
use super::migrations::{has_deadlines, has_senders};
use super::reads::count;
use super::writes::fence;
use crate::backend::Answer;
use crate::backend::jobs::apply::claimant;
use crate::backend::jobs::deadline::{self, DeadlineSearch, Deadlines};
use crate::backend::jobs::search::{Candidates, ClaimRow, JobSearch, SMALL_BODY};
use crate::backend::jobs::walk::{JobEntry, JobIndexes, VisitJob, VisitRecord, find_candidates};
use crate::backend::jobs::{CLAIMED, Jobs};
use crate::backend::lookup::Listed;
use crate::backend::records::{Address, Lane, MessageKey};
use crate::base::time::WallTime;

impl Jobs for Sqlite {
    fn candidates(&self, search: JobSearch) -> Answer<Candidates> {
        self.query(&self.reader, move |connection, _| {
            let file = &connection.unchecked_transaction()?;
            let kind = &search.kind;
            find_candidates(&Worker { file, kind }, &search)
        })
    }

    fn deadlines(&self, search: DeadlineSearch) -> Answer<Option<Deadlines>> {
        self.query(&self.reader, move |file, _| {
            match deadlines(file, &search) {
                Err(_) if !has_deadlines(file)? => Ok(None),
                found => found.map(Some),
            }
        })
    }

    fn claims(&self, kind: Arc<str>) -> Answer<Vec<ClaimRow>> {
        self.query(&self.reader, move |connection, _| {
            let file = &connection.unchecked_transaction()?;
            Worker { file, kind: &kind }.claims()
        })
    }
}

fn deadlines(file: &Connection, search: &DeadlineSearch) -> Result<Deadlines> {
    let mut select = file.prepare_cached(
        "SELECT key, lane, position, substr(body, instr(body, x'a7616e7377657273c0') - 8, 8) AS deadline
         FROM zctor_messages m INDEXED BY zctor_deadlines
         WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-' AND substr(body, 1, 2) = x'0bff'
         AND substr(body, instr(body, x'a7616e7377657273c0') - 9, 3) = x'cf0000'
         AND kind = ? AND deadline >= ? AND +id = +position
         AND NOT EXISTS (SELECT 1 FROM zctor_failures f WHERE f.id = m.id AND f.due = ? AND f.running_on > 0)
         ORDER BY deadline, position",
    )?;
    let from = search.after.0.0.to_be_bytes();
    let mut rows = select.query((&search.kind, &from[..], CLAIMED.0))?;
    let mut found = Deadlines::new();
    while !search.is_complete(&found)
        && let Some(row) = rows.next()?
    {
        let (id, at) = (row.get(2)?, deadline::decode(&row.get::<_, Vec<u8>>(3)?));
        if let Some(((key, sender), at)) = key_and_lane(row)?.zip(at)
            && (at, id) > search.after
        {
            let to = Address::new(Arc::clone(&search.kind), key);
            found.push((at, (Lane::of_tells(to, sender.into()), id)));
        }
    }
    Ok(found)
}

struct Worker<'a> {
    file: &'a Connection,
    kind: &'a Arc<str>,
}

impl Worker<'_> {
    fn claims(&self) -> Result<Vec<ClaimRow>> {
        let mut records = Vec::new();
        self.records(CLAIMED, &mut |id, record| {
            let is_claim = record.due == CLAIMED;
            records.extend(is_claim.then(|| (id, record.clone())));
            is_claim
        })?;
        let claims = records.into_iter().map(|(id, record)| {
            let fence = claimant(&record).map(|node| fence(self.file, node));
            Ok(ClaimRow {
                id,
                is_held: fence.transpose()?.is_some_and(|fence| !fence.is_revoked),
                attempts: attempts(self.file, &(record.lane.clone(), id))?,
                record,
            })
        });
        claims.collect()
    }
}

impl JobIndexes<rusqlite::Error> for Worker<'_> {
    fn records(&self, from: WallTime, visit: VisitRecord<'_>) -> Result<()> {
        let mut select = self.file.prepare_cached(
            "SELECT key, lane, timer, id, due, scheduled, first_attempt, crashes, running_on, uptime, error
             FROM zctor_failures WHERE kind = ? AND due >= ? ORDER BY due, id",
        )?;
        let mut rows = select.query((self.kind, from.0))?;
        while let Some(row) = rows.next()? {
            let Some((key, name)) = key_and_lane(row)? else {
                continue;
            };
            let lane = Lane {
                to: Address::new(Arc::clone(self.kind), key),
                is_timer: row.get(2)?,
                name: name.into(),
            };
            if !visit(row.get(3)?, &failure(lane, row, 4)?) {
                break;
            }
        }
        Ok(())
    }

    fn jobs(&self, from: &str, visit: VisitJob<'_>) -> Result<()> {
        let mut select = self.file.prepare_cached(
            "SELECT key, lane, id, due, EXISTS (SELECT 1 FROM zctor_failures f WHERE f.id = m.id)
             FROM zctor_messages m WHERE kind = ? AND timer = 0 AND key >= ? AND id = position
             ORDER BY key, lane, position",
        )?;
        walk(select.query((self.kind, from))?, visit)
    }

    fn jobs_of(&self, sender: &str, from: &str, visit: VisitJob<'_>) -> Result<()> {
        let mut select = self.file.prepare_cached(
            "SELECT key, lane, id, due, EXISTS (SELECT 1 FROM zctor_failures f WHERE f.id = m.id)
             FROM zctor_messages m INDEXED BY zctor_senders
             WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
             AND kind = ? AND lane = ? AND key >= ? AND id = position ORDER BY key",
        )?;
        walk(select.query((self.kind, sender, from))?, visit)
    }

    fn sender(&self, below: Option<&str>) -> Result<Option<Arc<str>>> {
        // SQLite sorts the blob `x''` behind all strings, so without `below` the search has no upper bound.
        let select = self.file.prepare_cached(
            "SELECT lane FROM zctor_messages INDEXED BY zctor_senders
             WHERE timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
             AND kind = ? AND lane < coalesce(?, x'') ORDER BY lane DESC",
        );
        let sender = select.and_then(|mut select| {
            let mut rows = select.query((self.kind, below))?;
            while let Some(row) = rows.next()? {
                if let Some(lane) = intact(row, 0)? {
                    return Ok(Some(lane.into()));
                }
            }
            Ok(None)
        });
        match sender {
            Err(_) if !has_senders(self.file)? => Ok(None),
            sender => sender,
        }
    }

    fn candidate(&self, (lane, id): &MessageKey) -> Result<Option<Listed>> {
        let mut select = self.file.prepare_cached(
            "SELECT m.id, m.due, m.period, m.attempts,
             CASE WHEN length(m.body) <= ? THEN m.body ELSE x'' END, m.position,
             f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error, length(m.body) AS size
             FROM zctor_messages m LEFT JOIN zctor_failures f ON f.id = m.id
             WHERE m.kind = ? AND m.timer = 0 AND m.key = ? AND m.lane = ? AND m.position = ? AND m.id = m.position",
        )?;
        let parameters = (SMALL_BODY as i64, self.kind, &lane.to.key, &lane.name, id.0);
        let listed = |row: &Row<'_>| Ok(Listed::waiting(waiting(lane, row)?, count(row, 13)?));
        select.query_row(parameters, listed).optional()
    }
}

fn walk(mut rows: Rows<'_>, visit: VisitJob<'_>) -> Result<()> {
    while let Some(row) = rows.next()? {
        let Some((key, sender)) = key_and_lane(row)? else {
            continue;
        };
        let entry = JobEntry {
            key,
            sender,
            id: row.get(2)?,
            due: row.get(3)?,
            has_record: row.get(4)?,
        };
        if !visit(entry) {
            break;
        }
    }
    Ok(())
}

fn key_and_lane<'a>(row: &'a Row<'_>) -> Result<Option<(&'a str, &'a str)>> {
    Ok(intact(row, 0)?.zip(intact(row, 1)?))
}

fn intact<'a>(row: &'a Row<'_>, column: usize) -> Result<Option<&'a str>> {
    Ok(row.get_ref(column)?.as_str().ok())
}
