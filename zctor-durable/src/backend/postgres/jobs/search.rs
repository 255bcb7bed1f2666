//! The queries that find jobs and claims. Each calls a function of `search.sql` or `deadlines.sql`.

use std::sync::Arc;

use tokio_postgres::{Error, Row};

use crate::backend::jobs::deadline::{self, DeadlineSearch, Deadlines};
use crate::backend::jobs::search::{Candidates, ClaimRow, JobSearch, PASSED, SMALL_BODY};
use crate::backend::lookup::Listed;
use crate::backend::postgres::connection::Connection;
use crate::backend::postgres::delivery::{bits, failure, waiting};
use crate::backend::postgres::errors::Fault;
use crate::backend::postgres::reads::{attempts, count, text};
use crate::backend::postgres::statement::{Scope, Statement, bigint, escape, unescape};
use crate::backend::records::{Address, Lane};

pub(super) async fn candidates(
    connection: &Connection,
    scope: Scope<'_>,
    search: JobSearch,
) -> Result<Candidates, Fault> {
    let (retries, senders) = (&search.retries, search.senders.as_ref());
    let (retry_shards, shards) = (bits(&retries.shards), bits(&search.shards));
    let mut call = Statement::call(scope, "zctor_candidates_1");
    call.bind(&*search.kind).bind(search.now);
    for limit in [search.limit, PASSED, SMALL_BODY] {
        call.bind(bigint(limit));
    }
    call.bind(&retry_shards[..])
        .bind(retries.own.0)
        .column(&retries.others, |other| other.0)
        .bind(retries.defers_from)
        .bind(&shards[..])
        .bind(escape(&search.from))
        .bind(senders.and_then(|it| it.below.as_deref()).map(escape))
        .bind(senders.map(|it| bigint(it.senders)))
        .bind(senders.map(|it| bigint(it.each)));
    let mut rows = connection.query(&call).await?;
    let mut found = Candidates::default();
    if let Some(last) = rows.pop() {
        found.next_due = last.try_get(2)?;
        found.stopped_at = last.try_get::<_, Option<&str>>(13)?.map(Arc::from);
        found.last_sender = last.try_get::<_, Option<&str>>(14)?.map(unescape);
    }
    for row in &rows {
        let lane = lane(&search.kind, row, 13)?;
        let list = match row.try_get(0)? {
            "retry" => &mut found.retries,
            "oldest" => &mut found.oldest,
            "sender" => &mut found.by_sender,
            _ => {
                found.orphans.push((lane, row.try_get(1)?));
                continue;
            }
        };
        list.push(Listed::waiting(waiting(&lane, row)?, count(row, 15)?));
    }
    Ok(found)
}

pub(super) async fn claims(
    connection: &Connection,
    scope: Scope<'_>,
    kind: Arc<str>,
) -> Result<Vec<ClaimRow>, Fault> {
    let mut call = Statement::call(scope, "zctor_claims_1");
    let rows = connection.query(call.bind(&*kind)).await?;
    let claim = |row: &Row| {
        let has_job = row.try_get::<_, Option<i64>>(4)?.is_some();
        Ok(ClaimRow {
            id: row.try_get(0)?,
            record: failure(lane(&kind, row, 1)?, row, 5)?,
            is_held: row.try_get(3)?,
            attempts: has_job.then(|| attempts(row, 4)).transpose()?,
        })
    };
    rows.iter().map(claim).collect()
}

pub(super) async fn deadlines(
    connection: &Connection,
    scope: Scope<'_>,
    search: DeadlineSearch,
) -> Result<Option<Deadlines>, Fault> {
    let [after, due_by] = [search.after.0, search.due_by].map(|time| time.0.to_be_bytes());
    let mut call = Statement::call(scope, "zctor_deadlines_1");
    call.bind(&*search.kind)
        .bind(&after[..])
        .bind(search.after.1)
        .bind(&due_by[..])
        .bind(bigint(search.limit));
    let mut found = Deadlines::new();
    for row in connection.query(&call).await? {
        let Some(bytes) = row.try_get(0)? else {
            return Ok(None);
        };
        let slot = (lane(&search.kind, &row, 1)?, row.try_get(3)?);
        found.extend(deadline::decode(bytes).map(|at| (at, slot)));
    }
    Ok(Some(found))
}

/// Reads a key and a sender, from the column `first` on.
fn lane(kind: &Arc<str>, row: &Row, first: usize) -> Result<Lane, Error> {
    let to = Address::new(Arc::clone(kind), text(row, first)?);
    Ok(Lane::of_tells(to, unescape(row.try_get(first + 1)?)))
}
