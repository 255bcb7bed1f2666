//! The statements of a commit.

use rusqlite::{Connection, OptionalExtension, Result, params};

use super::reads::read;
use crate::backend::batch::Batch;
use crate::backend::intake::Admitted;
use crate::backend::records::{Address, Dead, Failure, Lane, Message, MessageKey, Receipt};
use crate::backend::{Commit, Fence, FenceMove, Found, Head, Heads, Read};
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;
use crate::format::json::shard_of;

/// Writes the records of a batch in the open transaction, unless the fence is not where `step` begins.
pub(super) fn apply(connection: &Connection, step: FenceMove, batch: &Batch) -> Result<Commit> {
    let mut raise = connection.prepare_cached(
        "UPDATE zctor_nodes SET commit_number = ?, clock = ?
         WHERE id = ? AND commit_number = ? AND revoked = 0",
    )?;
    if raise.execute([step.to.0, step.clock.0, step.node.0, step.from.0])? == 0 {
        return Ok(Commit::Fenced(fence(connection, step.node)?));
    }
    for slot in &batch.handled {
        require_tell(connection, slot)?;
    }
    states(connection, batch)?;
    for (id, message) in &batch.revived {
        if connection.execute("DELETE FROM zctor_dead_letters WHERE id = ?", [id.0])? > 0 {
            messages(connection, [(&message.message_key(), Some(message))])?;
        }
    }
    if !batch.messages.is_empty() {
        let rows = batch.messages.iter();
        messages(connection, rows.map(|(slot, row)| (slot, row.as_ref())))?;
    }
    for admitted in batch.admitted() {
        admit(connection, admitted, batch.now)?;
    }
    if batch.receipts_to_purge() > 0 {
        purge_receipts(connection, batch)?;
        let rows = batch.receipts.iter();
        receipts(connection, rows.map(|((of, id), row)| (of, &**id, row)))?;
    }
    for (Address { kind, key }, id) in &batch.deleted_receipts {
        let mut delete = connection
            .prepare_cached("DELETE FROM zctor_receipts WHERE kind = ? AND key = ? AND id = ?")?;
        delete.execute((kind, key, id))?;
    }
    for (id, dead) in &batch.dead {
        dead_letter(connection, *id, dead.as_ref())?;
    }
    for (id, row) in &batch.failures {
        failure(connection, *id, row.as_ref())?;
    }
    Ok(Commit::Applied)
}

pub(super) fn leave(connection: &Connection, node: NodeId) -> Result<()> {
    connection.execute("UPDATE zctor_nodes SET revoked = 1 WHERE id = ?", [node.0])?;
    Ok(())
}

pub(super) fn heads(connection: &Connection, batch: &Batch) -> Result<Heads> {
    let mut heads = Heads::new();
    for Message { lane, id, .. } in batch.first_tells() {
        let mut earlier = connection.prepare_cached(
            "SELECT 1 FROM zctor_messages
             WHERE kind = ? AND timer = 0 AND key = ? AND lane = ? AND position < ?",
        )?;
        if !earlier.exists((&lane.to.kind, &lane.to.key, &lane.name, id.0))? {
            heads.push(Head::of_whole_lane(*id));
        }
    }
    Ok(heads)
}

/// Fails like a violated constraint unless the tell is stored.
fn require_tell(connection: &Connection, (Lane { to, name, .. }, id): &MessageKey) -> Result<()> {
    let mut select = connection.prepare_cached(
        "SELECT 1 FROM zctor_messages
         WHERE kind = ? AND timer = 0 AND key = ? AND lane = ? AND position = ?",
    )?;
    if select.exists((&to.kind, &to.key, name, id.0))? {
        return Ok(());
    }
    let code = rusqlite::ffi::Error::new(rusqlite::ffi::SQLITE_CONSTRAINT);
    let text = "a tell that was handled is not stored".to_owned();
    Err(rusqlite::Error::SqliteFailure(code, Some(text)))
}

pub(super) fn fence(connection: &Connection, node: NodeId) -> Result<Fence> {
    let mut select =
        connection.prepare_cached("SELECT commit_number, revoked FROM zctor_nodes WHERE id = ?")?;
    let found = select
        .query_row([node.0], |row| row.try_into())
        .optional()?;
    Ok(found.map_or(Fence::MISSING, |(number, is_revoked)| Fence {
        number,
        is_revoked,
    }))
}

fn states(connection: &Connection, batch: &Batch) -> Result<()> {
    let mut put = connection.prepare_cached(
        "INSERT INTO zctor_states (kind, key, version, state) VALUES (?, ?, ?, ?)
         ON CONFLICT DO UPDATE SET version = excluded.version, state = excluded.state",
    )?;
    for (Address { kind, key }, state) in &batch.states {
        match state {
            Some(state) => put.execute((kind, key, state.version, &state.json))?,
            None => connection
                .prepare_cached("DELETE FROM zctor_states WHERE kind = ? AND key = ?")?
                .execute((kind, key))?,
        };
    }
    Ok(())
}

pub(super) fn messages<'a>(
    connection: &Connection,
    messages: impl IntoIterator<Item = (&'a MessageKey, Option<&'a Message>)>,
) -> Result<()> {
    let mut put = connection.prepare_cached(
        "INSERT OR REPLACE INTO zctor_messages
         (kind, timer, key, lane, position, shard, id, due, period, attempts, body)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
    )?;
    let mut delete = connection.prepare_cached(
        "DELETE FROM zctor_messages
         WHERE kind = ? AND timer = ? AND key = ? AND lane = ? AND position = ?",
    )?;
    for ((Lane { to, is_timer, name }, position), message) in messages {
        let Some(message) = message else {
            delete.execute((&to.kind, is_timer, &to.key, name, position.0))?;
            continue;
        };
        put.execute(params![
            to.kind,
            is_timer,
            to.key,
            name,
            position.0,
            shard_of(&to.key),
            message.id.0,
            message.due.0,
            message.period,
            message.attempts,
            &*message.body,
        ])?;
    }
    Ok(())
}

fn admit(
    connection: &Connection,
    Admitted { message, once }: &Admitted,
    now: WallTime,
) -> Result<()> {
    if let Some(once) = once {
        let known = read(connection, &Read::Receipt(once.of.clone(), once.id.clone()))?;
        let is_known = matches!(known, Found::Receipt(Some(it)) if it.expires > now);
        once.set_verdict(!is_known);
        if is_known {
            return Ok(());
        }
        receipts(connection, [(&once.of, &*once.id, &once.receipt(message))])?;
    }
    messages(connection, [(&message.message_key(), Some(message))])
}

fn purge_receipts(connection: &Connection, batch: &Batch) -> Result<()> {
    // One row at a time, because for `IN` some versions of SQLite read all receipts.
    let mut purge = connection.prepare_cached(
        "DELETE FROM zctor_receipts WHERE (kind, key, id) =
         (SELECT kind, key, id FROM zctor_receipts WHERE expires <= ? ORDER BY expires LIMIT 1)",
    )?;
    for _ in 0..batch.receipts_to_purge() {
        if purge.execute([batch.now.0])? == 0 {
            break;
        }
    }
    Ok(())
}

pub(super) fn receipts<'a>(
    connection: &Connection,
    receipts: impl IntoIterator<Item = (&'a Address, &'a str, &'a Receipt)>,
) -> Result<()> {
    let mut put = connection.prepare_cached(
        "INSERT OR REPLACE INTO zctor_receipts (kind, key, id, digest, expires, reply)
         VALUES (?, ?, ?, ?, ?, ?)",
    )?;
    for (Address { kind, key }, id, receipt) in receipts {
        put.execute((
            kind,
            key,
            id,
            receipt.digest,
            receipt.expires.0,
            &*receipt.reply,
        ))?;
    }
    Ok(())
}

pub(super) fn failure(
    connection: &Connection,
    id: MessageId,
    failure: Option<&Failure>,
) -> Result<()> {
    let Some(failure) = failure else {
        let mut delete = connection.prepare_cached("DELETE FROM zctor_failures WHERE id = ?")?;
        return delete.execute([id.0]).map(drop);
    };
    let Lane { to, is_timer, name } = &failure.lane;
    let mut put = connection.prepare_cached(
        "INSERT OR REPLACE INTO zctor_failures (id, kind, timer, key, lane, shard, due, scheduled,
         first_attempt, crashes, running_on, uptime, error)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
    )?;
    put.execute(params![
        id.0,
        to.kind,
        is_timer,
        to.key,
        name,
        shard_of(&to.key),
        failure.due.0,
        failure.scheduled.0,
        failure.first_attempt.0,
        failure.crashes,
        failure.running_on.encode(),
        failure.uptime,
        failure.error,
    ])?;
    Ok(())
}

pub(super) fn dead_letter(
    connection: &Connection,
    id: MessageId,
    dead: Option<&Dead>,
) -> Result<()> {
    let Some(Dead { message, error, at }) = dead else {
        return connection
            .execute("DELETE FROM zctor_dead_letters WHERE id = ?", [id.0])
            .map(drop);
    };
    let Lane { to, is_timer, name } = &message.lane;
    let mut put = connection.prepare_cached(
        "INSERT OR REPLACE INTO zctor_dead_letters
         (id, kind, timer, key, lane, attempts, failed_at, error, body)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
    )?;
    let body = &*message.body;
    put.execute((
        id.0,
        &to.kind,
        is_timer,
        &to.key,
        name,
        message.attempts,
        at.0,
        error,
        body,
    ))?;
    Ok(())
}
