//! The queries of one key.

use std::sync::Arc;

use rusqlite::{Connection, OptionalExtension, Result, Row};

use super::delivery::waiting;
use super::migrations::has_senders;
use super::reads::{blob, count, dead_letter, kinds, lossy};
use crate::backend::lookup::{
    LetterSearch, Listed, Matches, RetryPosition, SHOWN_ERROR, SHOWN_STATE, SentJobs, Summary,
};
use crate::backend::records::{Address, Lane, MessageKey};
use crate::base::ids::MessageId;

pub(super) fn summary(connection: &Connection, of: &Address) -> Result<Summary> {
    let mut select = connection
        .prepare_cached("SELECT version, state FROM zctor_states WHERE kind = ? AND key = ?")?;
    let state = select.query_row((&of.kind, &of.key), |row| {
        let json = row.get_ref(1)?.as_bytes()?;
        let shown = (json.len() <= SHOWN_STATE).then(|| String::from_utf8_lossy(json).into());
        Ok((row.get(0)?, json.len() as u64, shown))
    });
    Ok(Summary {
        state: state.optional()?,
        owner: None,
        kinds: kinds(connection)?,
    })
}

pub(super) fn messages(
    connection: &Connection,
    from: &[MessageKey],
    limit: usize,
    max_body: usize,
) -> Result<Vec<Listed>> {
    let mut select = connection.prepare_cached(
        "SELECT m.id, m.due, m.period, m.attempts, coalesce(substr(m.body, 1, ?), x''), m.position,
         f.due, f.scheduled, f.first_attempt, f.crashes, f.running_on, f.uptime, f.error, m.lane, length(m.body)
         FROM zctor_messages m LEFT JOIN zctor_failures f ON f.id = m.id
         WHERE m.kind = ? AND m.timer = ? AND m.key = ? AND (m.lane, m.position) >= (?, ?)
         ORDER BY m.lane, m.position",
    )?;
    let mut found = Vec::new();
    for (first @ Lane { to, is_timer, name }, position) in from {
        let rows = select.query_map(
            (
                max_body as i64,
                &to.kind,
                is_timer,
                &to.key,
                name,
                position.0,
            ),
            |row| {
                let lane = Lane {
                    name: lossy(row, 13)?,
                    ..first.clone()
                };
                Ok(Listed::waiting(waiting(&lane, row)?, count(row, 14)?))
            },
        )?;
        found.extend(rows.take(limit).collect::<Result<Vec<_>>>()?);
    }
    Ok(found)
}

pub(super) fn sent(
    connection: &Connection,
    sender: &str,
    (first, position): &MessageKey,
    limit: usize,
) -> Result<Matches<MessageKey, MessageKey>> {
    let mut select = connection.prepare_cached(
        "SELECT key, lane, position FROM zctor_messages
         WHERE kind = ? AND timer = 0 AND (key, lane, position) >= (?, ?, ?) ORDER BY key, lane, position",
    )?;
    let rows = select.query_map(
        (&first.to.kind, &first.to.key, &first.name, position.0),
        |row| {
            let mut slot = (first.clone(), row.get(2)?);
            (slot.0.to.key, slot.0.name) = (lossy(row, 0)?, lossy(row, 1)?);
            let found = (*slot.0.name == *sender).then(|| slot.clone());
            Ok((slot, found))
        },
    )?;
    Matches::of(rows, limit)
}

pub(super) fn jobs(
    connection: &Connection,
    search: &SentJobs,
) -> Result<Matches<Listed, Arc<str>>> {
    // The two statements must see the same rows.
    let _transaction = connection.unchecked_transaction()?;
    let mut select = connection.prepare_cached(if has_senders(connection)? {
        "SELECT key, position, length(body), coalesce(substr(body, 1, ?5), x'')
         FROM zctor_messages INDEXED BY zctor_senders
         WHERE kind = ?1 AND lane = ?2 AND key > ?3 AND timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
         AND (length(?4) = 0 OR instr(substr(body, 1, ?5), ?4)) ORDER BY key"
    } else {
        "SELECT key, position, length(body), coalesce(substr(body, 1, ?5), x'')
         FROM zctor_messages
         WHERE kind = ?1 AND +lane = ?2 AND key > ?3 AND timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
         AND (length(?4) = 0 OR instr(substr(body, 1, ?5), ?4)) ORDER BY key"
    })?;
    let parameters = (
        &search.kind,
        &search.sender,
        &search.after,
        search.containing.as_bytes(),
        search.max_body as i64,
    );
    let read = |row: &Row<'_>, is_dead| -> Result<Listed> {
        Ok(search.row(
            lossy(row, 0)?,
            row.get(1)?,
            blob(row, 3)?,
            count(row, 2)?,
            is_dead,
        ))
    };
    let jobs = select.query_map(parameters, |row| read(row, false))?;
    let mut found: Vec<_> = jobs.take(search.limit).collect::<Result<_>>()?;
    if search.with_letters {
        let mut select = connection.prepare_cached(
            "SELECT key, id, length(body), coalesce(substr(body, 1, ?5), x'') FROM zctor_dead_letters
             WHERE lane = ?2 AND kind = ?1 AND key > ?3 AND timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
                 AND (length(?4) = 0 OR instr(substr(body, 1, ?5), ?4)) ORDER BY key LIMIT ?6",
        )?;
        let (kind, sender, after, text, max_body) = parameters;
        let parameters = (kind, sender, after, text, max_body, search.limit as i64);
        for letter in select.query_map(parameters, |row| read(row, true))? {
            found.push(letter?);
        }
    }
    Ok(search.page(found))
}

pub(super) fn failing_jobs(
    connection: &Connection,
    kind: &Arc<str>,
    (due, id): RetryPosition,
    limit: usize,
) -> Result<Matches<MessageKey, RetryPosition>> {
    let mut select = connection.prepare_cached(
        "SELECT due, id, key, lane, error <> '' AND timer = 0 AND length(key) = 30 AND substr(key, 14, 1) = '-'
         FROM zctor_failures f WHERE kind = ? AND (f.due, f.id) >= (?, ?) ORDER BY due, id",
    )?;
    let rows = select.query_map((kind, due.0, id.0), |row| {
        let (id, is_match): (MessageId, bool) = (row.get(1)?, row.get(4)?);
        let lane = Lane::of_tells(
            Address::new(Arc::clone(kind), lossy(row, 2)?),
            lossy(row, 3)?,
        );
        Ok(((row.get(0)?, id), is_match.then_some((lane, id))))
    })?;
    Matches::of(rows, limit)
}

pub(super) fn letters(
    connection: &Connection,
    search: &LetterSearch,
) -> Result<Matches<Listed, MessageId>> {
    // The two statements must see the same rows.
    let transaction = connection.unchecked_transaction()?;
    let mut ids = transaction.prepare_cached(
        "SELECT id, ?1 IS NULL OR kind = ?1 AND key = ?2 OR timer = 0 AND lane = ?3
         FROM zctor_dead_letters WHERE id >= ?4 ORDER BY id",
    )?;
    let mut letter = transaction.prepare_cached(
        "SELECT id, kind, timer, key, lane, attempts, failed_at, substr(error, 1, ?),
         coalesce(substr(body, 1, ?), x''), length(body) FROM zctor_dead_letters WHERE id = ?",
    )?;
    let mut read = |id: MessageId| {
        letter.query_row((SHOWN_ERROR as i64, search.max_body as i64, id.0), |row| {
            Ok(Listed::dead(dead_letter(row)?, count(row, 9)?))
        })
    };
    let of = search.of.as_ref();
    let parameters = (
        of.map(|of| &of.kind),
        of.map(|of| &of.key),
        of.map(Address::as_sender),
        search.from.0,
    );
    let rows = ids.query_map(parameters, |row| {
        let (id, is_match): (MessageId, bool) = row.try_into()?;
        Ok((id, is_match.then(|| read(id)).transpose()?))
    })?;
    Matches::of(rows, search.limit)
}
