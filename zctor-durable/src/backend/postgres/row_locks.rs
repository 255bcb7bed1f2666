//! [`RowLocks`]: keeps commits from waiting again for rows that another session has locked.
//!
//! A commit that has waited in vain is followed by a *probe*, which finds the locked rows without waiting. For as
//! long as one of them stays locked, a probe precedes each commit, because their holder may have locked others too.
//! A batch that needs a locked row then fails immediately, and the committer repeats it without that row's writers.
//!
//! A probe only saves time, so it may be wrong or fail. It cannot see a row whose insertion is not committed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use serde_json::{Value as Json, json};
use tokio::time::Instant;
use zctor::extend::guard::{lock, plain};

use super::connection::Connection;
use super::errors::Fault;
use super::schema::literal;
use super::statement::{TIMEOUT, escape};
use super::tables::cells::Cell;
use crate::backend::FenceMove;
use crate::backend::batch::Batch;
use crate::backend::jobs::change::Action;
use crate::backend::row_id::RowId;
use crate::backend::table::value::Type;

/// Each probe also looks at the rows that were locked before, so few are kept.
const MAX_KNOWN: usize = 32;

/// A shorter lock is not reported, because it may be from a commit of another node.
const GRACE: Duration = Duration::from_secs(1);

struct Locked {
    row: RowId,
    holder: String,
    since: Instant,
}

/// The rows that the last probe has found locked, with the oldest first.
#[derive(Default)]
pub(super) struct RowLocks(Mutex<Vec<Locked>>);

impl RowLocks {
    pub(super) fn are_known(&self) -> bool {
        !lock(&self.0).is_empty()
    }

    /// Describes the oldest lock, if it has lasted.
    pub(super) fn describe(&self) -> Option<String> {
        let known = lock(&self.0);
        let oldest = known.first().filter(|it| it.since.elapsed() >= GRACE)?;
        Some(explain(&oldest.row, &oldest.holder))
    }

    /// Fails with [`Fault::Locked`] if the batch would wait for a row, or with the fault of a broken connection.
    pub(super) async fn probe(
        &self,
        connection: &Connection,
        schema: &str,
        step: FenceMove,
        batch: &Batch,
    ) -> Result<(), Fault> {
        let mut needed = RowId::of_batch(batch);
        let known = BTreeSet::from_iter(lock(&self.0).iter().map(|it| it.row.clone()));
        let rows = Vec::from_iter(needed.union(&known).cloned());
        let holders = match holders(connection, schema, step, &rows).await {
            Ok(Some(holders)) => holders,
            Ok(None) => return Ok(()),
            Err(fault) if fault.needs_new_connection() => return Err(fault),
            Err(_) => {
                // A user's table may be locked as a whole, or gone, which must not fail all later probes.
                lock(&self.0).retain(|it| !matches!(it.row, RowId::User { .. }));
                return Ok(());
            }
        };
        needed.retain(|row| holders.contains_key(row));
        let withdrawals = batch
            .jobs
            .iter()
            .filter(|it| matches!(it.action, Action::Withdraw { .. }));
        let withdrawn = BTreeSet::from_iter(withdrawals.map(|it| it.slot.1));
        for job in &batch.jobs {
            // Only a withdrawal waits for a locked job. Other changes skip it, and its record too.
            if !withdrawn.contains(&job.slot.1) && needed.remove(&RowId::Message(job.slot.clone()))
            {
                needed.remove(&RowId::Failure(job.slot.1));
            }
        }
        let all = &mut *lock(&self.0);
        all.retain_mut(|it| {
            holders
                .get(&it.row)
                .map(|now| it.holder.clone_from(now))
                .is_some()
        });
        all.extend(needed.difference(&known).map(|row| Locked {
            row: row.clone(),
            holder: holders[row].clone(),
            since: Instant::now(),
        }));
        all.truncate(MAX_KNOWN);
        if needed.is_empty() {
            return Ok(());
        }
        let causes = needed
            .iter()
            .map(|row| (row.clone(), explain(row, &holders[row])));
        Err(Fault::Locked(causes.collect()))
    }
}

fn explain(row: &RowId, holder: &str) -> String {
    format!("{holder} has a lock on {row}; let it finish, or end it")
}

/// Returns the locked ones among the sorted `rows`, with their holders. Returns None if the fence is locked or has
/// moved: the holder may then be an earlier attempt of this commit, and the commit would not get to its rows.
async fn holders<'a>(
    connection: &Connection,
    schema: &str,
    step: FenceMove,
    rows: &'a [RowId],
) -> Result<Option<BTreeMap<&'a RowId, String>>, Fault> {
    if rows.is_empty() {
        return Ok(None);
    }
    let (mut searches, mut offset) = (Vec::new(), 0);
    for of_table in rows.chunk_by(|one, next| one.table() == next.table()) {
        searches.push(search(schema, of_table, offset));
        offset += of_table.len();
    }
    // A script, because a statement cannot limit its own wait for a table. Its locks need no sync or standby.
    let script = format!(
        "SET LOCAL lock_timeout = '10ms'; SET LOCAL synchronous_commit = off;
        SET LOCAL enable_seqscan = off; SET LOCAL jit = off;
        SELECT (
            SELECT coalesce(json_object_agg(l.place, coalesce(
                (SELECT format('the session %s (%sas %s)', a.pid, nullif(a.application_name, '') || ', ', a.usename)
                    FROM pg_stat_activity a WHERE a.backend_xid = l.holder LIMIT 1),
                (SELECT format('the prepared transaction %L', p.gid)
                    FROM pg_prepared_xacts p WHERE p.transaction = l.holder),
                'another session'
            )), '{{}}') FROM ({}) l(place, holder)
        ) WHERE EXISTS (
            SELECT FROM {schema}.zctor_nodes WHERE id = {} AND commit_number BETWEEN {} AND {} AND NOT revoked
            FOR NO KEY UPDATE SKIP LOCKED
        )",
        searches.join(" UNION ALL "),
        step.node.0,
        step.from.0,
        step.from.raised_by(step.slack).0,
    );
    let answer = connection.query_script(&script, TIMEOUT).await?;
    Ok(answer.and_then(|answer| {
        let found: BTreeMap<usize, String> = serde_json::from_str(answer.get(0)?).ok()?;
        let with_row = |(place, holder): (usize, String)| Some((rows.get(place)?, plain(&holder)));
        found.into_iter().map(with_row).collect()
    }))
}

/// Returns a query for the rows of one table that exist and cannot be locked. It numbers them from `offset`.
fn search(schema: &str, rows: &[RowId], offset: usize) -> String {
    let table = format!("{schema}.\"{}\"", rows[0].table());
    let keys = Vec::from_iter(rows.iter().map(key_columns));
    let columns = keys[0].as_object().into_iter().flat_map(|it| it.keys());
    let matches = String::from_iter(columns.map(|name| format!("t.{name} = u.{name} AND ")));
    format!(
        "SELECT e.place - 1 + {offset}, r.holder
        FROM json_array_elements({}) WITH ORDINALITY e(item, place), json_populate_record(NULL::{table}, e.item) u,
        LATERAL (
            SELECT t.xmax FROM {table} t WHERE {matches} NOT EXISTS (
                SELECT FROM {table} f WHERE f.tableoid = t.tableoid AND f.ctid = t.ctid FOR UPDATE SKIP LOCKED
            ) LIMIT 1
        ) r(holder)",
        literal(&Json::Array(keys).to_string())
    )
}

fn key_columns(row: &RowId) -> Json {
    match row {
        RowId::State(of) => json!({ "kind": *of.kind, "key": *of.key }),
        RowId::Message((lane, position)) => json!({
            "kind": *lane.to.kind, "timer": lane.is_timer, "key": *lane.to.key,
            "lane": escape(&lane.name), "position": position.0,
        }),
        RowId::Receipt(of, id) => json!({ "kind": *of.kind, "key": *of.key, "id": escape(id) }),
        RowId::Failure(id) | RowId::Dead(id) => json!({ "id": id.0 }),
        RowId::User { key, seq, .. } => match (Cell(Type::Text, key).text(), seq) {
            (key, Some(seq)) => json!({ "key": key, "seq": seq }),
            (key, None) => json!({ "key": key }),
        },
    }
}
