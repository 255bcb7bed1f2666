//! The queries of one key. Most call a function of `support.sql`.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use tokio_postgres::{Error, Row};

use super::chores::seen;
use super::connection::Connection;
use super::delivery::waiting;
use super::errors::Fault;
use super::reads::{count, dead_letter, text};
use super::schema::literal;
use super::statement::{Scope, Statement, TIMEOUT, bigint, escape, unescape};
use crate::backend::lookup::{
    LetterSearch, Listed, Matches, RetryPosition, SEARCHED, SHOWN_ERROR, SHOWN_STATE, SentJobs,
    Summary,
};
use crate::backend::records::{Address, Lane, MessageKey};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::json::shard_of;

/// The condition of the index of senders.
const IS_JOB: &str = "NOT timer AND key LIKE '_____________-________________'";

pub(super) async fn summary(
    connection: &Connection,
    scope: Scope<'_>,
    of: Address,
) -> Result<Summary, Fault> {
    let mut call = Statement::call(scope, "zctor_summary_1");
    call.bind(&*of.kind)
        .bind(&*of.key)
        .bind(i16::from(shard_of(&of.key)))
        .bind(bigint(SHOWN_STATE));
    let row = connection.query_one(&call).await?;
    let state = match row.try_get(0)? {
        Some(version) => Some((version, count(&row, 1)?, row.try_get(2)?)),
        None => None,
    };
    let kinds: Vec<&str> = row.try_get(4)?;
    Ok(Summary {
        state,
        owner: row.try_get(3)?,
        kinds: kinds.into_iter().map(Arc::from).collect(),
    })
}

pub(super) async fn messages(
    connection: &Connection,
    scope: Scope<'_>,
    from: Vec<MessageKey>,
    limit: usize,
    max_body: usize,
) -> Result<Vec<Listed>, Fault> {
    let from = Vec::from_iter(&from);
    let mut call = Statement::call(scope, "zctor_messages_1");
    call.column(&from, |(lane, _)| &*lane.to.kind)
        .column(&from, |(lane, _)| lane.is_timer)
        .column(&from, |(lane, _)| &*lane.to.key)
        .column(&from, |(lane, _)| escape(&lane.name))
        .column(&from, |(_, position)| *position);
    let rows = connection
        .query(call.bind(bigint(limit)).bind(bigint(max_body)))
        .await?;
    let listed = |row: &Row| {
        let changed = || Fault::Unfit("its function `zctor_messages_1` was changed".into());
        let (first, _) = from.get(count(row, 0)? as usize).ok_or_else(changed)?;
        let lane = Lane {
            name: unescape(row.try_get(13)?),
            ..first.clone()
        };
        Ok(Listed::waiting(waiting(&lane, row)?, count(row, 14)?))
    };
    rows.iter().map(listed).collect()
}

pub(super) async fn sent(
    connection: &Connection,
    scope: Scope<'_>,
    sender: Arc<str>,
    (first, position): MessageKey,
    limit: usize,
) -> Result<Matches<MessageKey, MessageKey>, Fault> {
    let mut call = Statement::call(scope, "zctor_sent_1");
    call.bind(escape(&sender))
        .bind(&*first.to.kind)
        .bind(&*first.to.key)
        .bind(escape(&first.name))
        .bind(position);
    let rows = connection
        .query(call.bind(bigint(limit)).bind(bigint(SEARCHED)))
        .await?;
    let slot = |row: &Row| {
        let mut lane = first.clone();
        (lane.to.key, lane.name) = (text(row, 0)?, unescape(row.try_get(1)?));
        Ok((lane, row.try_get(2)?))
    };
    Ok(matches(rows, slot, slot)?)
}

/// This is plain SQL, because the store may lack the functions of this release. The lane is a range, so that only
/// the index of senders has the order. With `=`, stale statistics could make the server pass over all jobs.
pub(super) async fn jobs(
    connection: &Connection,
    scope: Scope<'_>,
    search: SentJobs,
) -> Result<Matches<Listed, Arc<str>>, Fault> {
    let condition = format!(
        "kind = {kind} AND lane BETWEEN {sender} AND {sender} AND key > {after} AND {IS_JOB}
         AND position(decode('{text}', 'hex') IN substr(body, 1, {max_body})) > 0",
        kind = literal(&search.kind),
        sender = literal(&escape(&search.sender)),
        after = literal(&search.after),
        text = hex::encode(search.containing.as_bytes()),
        max_body = search.max_body,
    );
    let select = format!(
        "SELECT json_build_array(key, id, encode(substr(body, 1, {max_body}), 'hex'), octet_length(body), is_dead) FROM (
             (SELECT key, id, body, false AS is_dead FROM {schema}.zctor_messages
              WHERE {condition} ORDER BY lane, key LIMIT {limit})
             UNION ALL
             (SELECT key, id, body, true FROM {schema}.zctor_dead_letters
              WHERE {with_letters} AND {condition} ORDER BY lane, key LIMIT {limit})
         ) jobs",
        schema = scope.schema,
        with_letters = search.with_letters,
        max_body = search.max_body,
        limit = search.limit,
    );
    let rows: Vec<(String, MessageId, String, u64, bool)> =
        json_rows(connection, scope, "zctor_messages", &select).await?;
    let found = rows.into_iter().map(|(key, id, body, bytes, is_dead)| {
        let body = hex::decode(&body).unwrap_or_default();
        search.row(key.into(), id, body.into(), bytes, is_dead)
    });
    Ok(search.page(found.collect()))
}

pub(super) async fn failing_jobs(
    connection: &Connection,
    scope: Scope<'_>,
    kind: Arc<str>,
    (WallTime(due), MessageId(id)): RetryPosition,
    limit: usize,
) -> Result<Matches<MessageKey, RetryPosition>, Fault> {
    // A row beyond either limit shows where the search continues.
    let select = format!(
        "SELECT json_build_array(due, id, key, lane, number) FROM (
             SELECT due, id, key, lane, error <> '' AND {IS_JOB} AS is_match,
                 row_number() OVER (ORDER BY due, id ROWS UNBOUNDED PRECEDING) AS number
             FROM {schema}.zctor_failures WHERE kind = {kind} AND shard >= 0 AND (due, id) >= ('{due}', '{id}')
             ORDER BY due, id LIMIT {SEARCHED} + 1
         ) records WHERE is_match OR number > {SEARCHED} ORDER BY due, id LIMIT {limit} + 1",
        schema = scope.schema,
        kind = literal(&kind),
    );
    let mut rows: Vec<(WallTime, MessageId, String, String, usize)> =
        json_rows(connection, scope, "zctor_failures", &select).await?;
    let is_full = rows.len() > limit;
    let beyond = rows.pop_if(|(.., number)| is_full || *number > SEARCHED);
    let found = rows.into_iter().map(|(_, id, key, lane, _)| {
        let to = Address::new(Arc::clone(&kind), key);
        (Lane::of_tells(to, unescape(&lane)), id)
    });
    Ok(Matches {
        found: found.collect(),
        next: beyond.map(|(due, id, ..)| (due, id)),
    })
}

/// Runs a query of `table` whose one column is JSON, with the settings and the check of the stored functions.
async fn json_rows<T: DeserializeOwned>(
    connection: &Connection,
    scope: Scope<'_>,
    table: &str,
    select: &str,
) -> Result<Vec<T>, Fault> {
    let script = format!(
        "SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL enable_sort = off;
         SET LOCAL jit = off; SELECT {schema}.zctor_check_1({seen});
         SELECT coalesce(json_agg(item), '[]') FROM ({select}) page(item)",
        schema = scope.schema,
        seen = seen(scope),
    );
    let row = connection.query_script(&script, TIMEOUT).await?;
    row.and_then(|row| serde_json::from_str(row.get(0)?).ok())
        .ok_or_else(|| Fault::Unfit(format!("its table `{table}` was changed")))
}

pub(super) async fn letters(
    connection: &Connection,
    scope: Scope<'_>,
    search: LetterSearch,
) -> Result<Matches<Listed, MessageId>, Fault> {
    let of = search.of.as_ref();
    let sender = of.map(Address::as_sender);
    let mut call = Statement::call(scope, "zctor_letters_1");
    call.bind(search.from)
        .bind(of.map(|of| &*of.kind))
        .bind(of.map(|of| &*of.key))
        .bind(sender.as_deref().map(escape));
    for limit in [search.limit, SEARCHED, search.max_body, SHOWN_ERROR] {
        call.bind(bigint(limit));
    }
    let listed = |row: &Row| Ok(Listed::dead(dead_letter(row)?, count(row, 9)?));
    Ok(matches(connection.query(&call).await?, listed, |row| {
        row.try_get(0)
    })?)
}

fn matches<T, P>(
    mut rows: Vec<Row>,
    value: impl Fn(&Row) -> Result<T, Error>,
    position: impl Fn(&Row) -> Result<P, Error>,
) -> Result<Matches<T, P>, Error> {
    let beyond = rows.pop_if(|row| matches!(row.try_get("beyond"), Ok(true)));
    Ok(Matches {
        found: rows.iter().map(value).collect::<Result<_, _>>()?,
        next: beyond.as_ref().map(position).transpose()?,
    })
}
