//! A commit: its batch as the parameters of one call.
//!
//! Most batches have only states, messages and receipts, and use the short function in `calls.sql`.
//! All others use the one in `commit.sql`.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio_postgres::Row;
use zctor::extend::guard::lock;

use super::connection::Connection;
use super::cursors::{Cursors, Purge};
use super::errors::{Fault, LOCK_REMEDY};
use super::intake;
use super::jobs::changes::JobCalls;
use super::statement::{Scope, Statement, bigint, escape};
use super::tables::statements::{add_to_commit, check_deletions, run_commit};
use crate::backend::batch::Batch;
use crate::backend::jobs::change::Action;
use crate::backend::records::Lane;
use crate::backend::roster::Change;
use crate::backend::seen::Watermark;
use crate::backend::{Commit, Fence, FenceMove, Head, Heads};
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::WallTime;
use crate::format::json::shard_of;

/// The answer to a commit that was sent behind another one, and has not found the fence at the expected number. The
/// engine sends such a commit again without looking at the fence, so a placeholder is enough.
const TOO_EARLY: (Commit, Heads) = (Commit::Fenced(Fence::MISSING), Heads::new());

pub(super) async fn commit(
    connection: &Connection,
    schema: &str,
    step: FenceMove,
    batch: &Batch,
    cursors: &Mutex<Cursors>,
) -> Result<(Commit, Heads), Fault> {
    match attempt(connection, schema, step, batch, cursors).await {
        // If the server is really the wrong one, the next attempt shows that.
        Err(fault) if step.follows && fault.is_from_wrong_server() => Ok(TOO_EARLY),
        answer => answer,
    }
}

/// Returns the commit that the server must have before the call begins.
///
/// The functions that precede a commit do nothing unless the fence is at `from`. If an earlier batch on another
/// connection took the fence there just after them, a follower would be stored without their rows and checks.
fn base(step: FenceMove, batch: &Batch) -> Option<Watermark> {
    let withdraws = || {
        batch
            .jobs
            .iter()
            .any(|job| matches!(job.action, Action::Withdraw { .. }))
    };
    let (node, number) = (step.node, step.from);
    (step.follows && (!is_plain(batch) || withdraws())).then_some(Watermark { node, number })
}

async fn attempt(
    connection: &Connection,
    schema: &str,
    step: FenceMove,
    batch: &Batch,
    cursors: &Mutex<Cursors>,
) -> Result<(Commit, Heads), Fault> {
    check_deletions(connection, schema, batch).await?;
    let seen = base(step, batch);
    let scope = Scope { schema, seen };
    let mut purge = lock(cursors).purge.next(batch);
    let jobs = JobCalls::new(step, batch);
    if step.slack == 0 && is_plain(batch) {
        let firsts = batch.first_tells();
        let floors = {
            let known = &lock(cursors).firsts;
            let floor = |lane| known.get(lane).copied().unwrap_or(MessageId::MIN);
            Vec::from_iter(firsts.iter().map(|tell| (&tell.lane, floor(&tell.lane))))
        };
        let call = plain_call(scope, step, batch, &jobs, purge, &floors);
        let row = send(connection, schema, step, batch, call).await?;
        // The short function returns null if the fence has another number. The full call below then returns that
        // fence.
        if let Some([from, found @ ..]) = row.try_get::<_, Option<Vec<i64>>>(0)?.as_deref() {
            jobs.set_verdicts(&row)?;
            let cursors = &mut *lock(cursors);
            let mut heads = Heads::new();
            purge.from = WallTime(*from);
            cursors.purge.note(purge);
            for ((tell, (_, floor)), first) in firsts.into_iter().zip(floors).zip(found) {
                let id = MessageId(*first);
                cursors.firsts.insert(tell.lane.clone(), id, batch.now);
                let after = floor.previous();
                heads.extend((id == tell.id).then_some(Head { id, after }));
            }
            return Ok((Commit::Applied, heads));
        } else if step.follows {
            return Ok(TOO_EARLY);
        }
    }
    let call = full_call(scope, step, batch, &jobs, purge);
    let row = send(connection, schema, step, batch, call).await?;
    let commit = match (row.try_get(0)?, row.try_get(1)?, row.try_get(2)?) {
        (true, ..) => Commit::Applied,
        (false, Some(number), Some(is_revoked)) => Commit::Fenced(Fence { number, is_revoked }),
        (false, ..) => Commit::Fenced(Fence::MISSING),
    };
    purge.from = row.try_get::<_, Option<WallTime>>(3)?.unwrap_or(purge.from);
    lock(cursors).purge.note(purge);
    if commit == Commit::Applied {
        jobs.set_verdicts(&row)?;
        intake::set_verdicts(batch, &row)?;
    }
    Ok((commit, Heads::new()))
}

/// Returns true if the short function can store the batch. It requires the row of each tell that it deletes.
fn is_plain(batch: &Batch) -> bool {
    let deleted = batch.messages.iter().filter(|(_, row)| row.is_none());
    let deleted_tells = deleted
        .map(|(slot, _)| slot)
        .filter(|(lane, _)| !lane.is_timer);
    batch.failures.is_empty()
        && batch.dead.is_empty()
        && batch.deleted_receipts.is_empty()
        && batch.revived.is_empty()
        && batch.admissions.is_empty()
        && batch.changes.iter().all(|change| *change == Change::Beat)
        && batch.states.values().all(Option::is_some)
        && deleted_tells.eq(&batch.handled)
}

/// `floors` has the lanes whose first tells are wanted, and the IDs at which the searches begin.
fn plain_call<'a>(
    scope: Scope<'_>,
    step: FenceMove,
    batch: &'a Batch,
    jobs: &JobCalls<'a>,
    purge: Purge,
    floors: &[(&'a Lane, MessageId)],
) -> Statement<'a> {
    let mut call = Statement::call(scope, "zctor_commit_2").scalar().frequent();
    jobs.precede(&mut call, scope);
    fence(&mut call, step);
    states(&mut call, batch);
    messages(&mut call, batch);
    receipts(&mut call, batch, purge);
    call.column(floors, |(lane, _)| &*lane.to.kind)
        .column(floors, |(lane, _)| &*lane.to.key)
        .column(floors, |(lane, _)| escape(&lane.name))
        .column(floors, |(_, floor)| *floor);
    add_to_commit(&mut call, scope, "c IS NOT NULL", step.node, batch);
    jobs.follow(&mut call, scope, "c IS NOT NULL");
    call
}

fn full_call<'a>(
    scope: Scope<'_>,
    step: FenceMove,
    batch: &'a Batch,
    jobs: &JobCalls<'a>,
    purge: Purge,
) -> Statement<'a> {
    let call = Statement::call(scope, "zctor_commit_1").frequent();
    let mut call = intake::with_verdicts(call, batch);
    if step.slack > 0 || !batch.failures.is_empty() {
        call.bind(step.node).bind(step.from).bind(step.slack);
        failures(&mut call, batch);
        call.check_with(scope, "zctor_prepare_commit_1");
    }
    jobs.precede(&mut call, scope);
    if !batch.handled.is_empty() {
        let tells = Vec::from_iter(&batch.handled);
        call.bind(step.node)
            .bind(step.from)
            .column(&tells, |(lane, _)| &*lane.to.kind)
            .column(&tells, |(lane, _)| &*lane.to.key)
            .column(&tells, |(lane, _)| escape(&lane.name))
            .column(&tells, |(_, id)| *id)
            .check_with(scope, "zctor_check_tells_1");
    }
    intake::precede(&mut call, scope, step, batch);
    fence(&mut call, step);
    states(&mut call, batch);
    let (_, deleted) = split(&batch.states);
    call.column(&deleted, |address| &*address.kind)
        .column(&deleted, |address| &*address.key)
        .bind(i32::try_from(batch.revived.len()).unwrap_or(i32::MAX));
    messages(&mut call, batch);
    receipts(&mut call, batch, purge);
    dead_letters(&mut call, batch);
    changes(&mut call, &batch.changes);
    if !batch.deleted_receipts.is_empty() {
        let deleted = Vec::from_iter(&batch.deleted_receipts);
        call.follow_with(scope, "zctor_delete_receipts_1", "c.is_applied", |call| {
            call.column(&deleted, |(address, _)| &*address.kind)
                .column(&deleted, |(address, _)| &*address.key)
                .column(&deleted, |(_, id)| escape(id));
        });
    }
    add_to_commit(&mut call, scope, "c.is_applied", step.node, batch);
    jobs.follow(&mut call, scope, "c.is_applied");
    call
}

async fn send(
    connection: &Connection,
    schema: &str,
    step: FenceMove,
    batch: &Batch,
    mut call: Statement<'_>,
) -> Result<Row, Fault> {
    // The server is silent while it receives and writes the rows.
    call.timeout += Duration::from_secs(batch.bytes() as u64 >> 20);
    match run_commit(connection, schema, batch, &call).await {
        Err(fault) if fault.is_lock_timeout() => {
            end_stalled_attempt(connection, schema, step.node).await?;
            Err(fault)
        }
        // A `statement_timeout` that is shorter than the timeout for locks hides a lock.
        Err(fault)
            if fault.is_statement_timeout()
                && (fault.has_waited_for_a_row() || has_locked_table(connection, schema).await) =>
        {
            end_stalled_attempt(connection, schema, step.node).await?;
            Err(Fault::Busy(LOCK_REMEDY.to_owned()))
        }
        row => row,
    }
}

/// Returns true if another session has a lock that keeps writes out of one of the store's tables.
async fn has_locked_table(connection: &Connection, schema: &str) -> bool {
    let select = Statement::new(format!(
        "SELECT EXISTS (
            SELECT FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
            JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
            WHERE l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
                AND l.locktype = 'relation' AND starts_with(c.relname, 'zctor_')
                AND c.relnamespace = (
                    SELECT relnamespace FROM pg_class
                    WHERE oid = (SELECT tableoid FROM {schema}.zctor_store LIMIT 1)
                )
        )"
    ));
    // If even this times out, the transaction was not at fault either.
    let row = connection.query_one(&select).await;
    !row.is_ok_and(|row| row.try_get(0).is_ok_and(|is_locked: bool| !is_locked))
}

/// An earlier attempt, whose connection was lost before its last byte, may hold the fence. The server
/// could take hours to notice that, and a node that is alone has no peer to end the attempt.
async fn end_stalled_attempt(
    connection: &Connection,
    schema: &str,
    node: NodeId,
) -> Result<(), Fault> {
    let mut end = Statement::new(format!(
        "SELECT {schema}.zctor_end_stalled_1(xmax) FROM {schema}.zctor_nodes WHERE id = $1"
    ));
    connection.query(end.bind(node)).await.map(drop)
}

/// Returns the rows to write, and the keys of the rows to delete.
fn split<K, V>(rows: &BTreeMap<K, Option<V>>) -> (Vec<(&K, &V)>, Vec<&K>) {
    let (mut put, mut deleted) = (Vec::new(), Vec::new());
    for (key, row) in rows {
        match row {
            Some(row) => put.push((key, row)),
            None => deleted.push(key),
        }
    }
    (put, deleted)
}

fn fence(call: &mut Statement<'_>, step: FenceMove) {
    call.bind(step.node).bind(step.from).bind(step.to);
    call.bind(step.clock);
}

fn states<'a>(call: &mut Statement<'a>, batch: &'a Batch) {
    let (put, _) = split(&batch.states);
    call.column(&put, |(address, _)| &*address.kind)
        .column(&put, |(address, _)| &*address.key)
        .column(&put, |(_, state)| i64::from(state.version))
        .column(&put, |(_, state)| &*state.json);
}

fn messages<'a>(call: &mut Statement<'a>, batch: &'a Batch) {
    let stored = batch.messages.values().flatten();
    let put = Vec::from_iter(batch.revived.values().chain(stored));
    let handled = batch.messages.iter().filter(|(_, row)| row.is_none());
    let handled = Vec::from_iter(handled.map(|(slot, _)| slot));
    call.column(&put, |message| &*message.lane.to.kind)
        .column(&put, |message| message.lane.is_timer)
        .column(&put, |message| &*message.lane.to.key)
        .column(&put, |message| escape(&message.lane.name))
        .column(&put, |message| message.position())
        .column(&put, |message| i16::from(shard_of(&message.lane.to.key)))
        .column(&put, |message| message.id)
        .column(&put, |message| message.due)
        .column(&put, |message| message.period)
        .column(&put, |message| i64::from(message.attempts))
        .column(&put, |message| &*message.body)
        .column(&handled, |(lane, _)| &*lane.to.kind)
        .column(&handled, |(lane, _)| lane.is_timer)
        .column(&handled, |(lane, _)| &*lane.to.key)
        .column(&handled, |(lane, _)| escape(&lane.name))
        .column(&handled, |(_, position)| *position);
}

fn receipts<'a>(call: &mut Statement<'a>, batch: &'a Batch, purge: Purge) {
    let put = Vec::from_iter(&batch.receipts);
    call.column(&put, |((address, _), _)| &*address.kind)
        .column(&put, |((address, _), _)| &*address.key)
        .column(&put, |((_, id), _)| escape(id))
        .column(&put, |(_, receipt)| receipt.digest)
        .column(&put, |(_, receipt)| receipt.expires)
        .column(&put, |(_, receipt)| &*receipt.reply)
        .bind(purge.from)
        .bind(batch.now)
        .bind(bigint(purge.limit));
}

fn failures<'a>(call: &mut Statement<'a>, batch: &'a Batch) {
    let (put, deleted) = split(&batch.failures);
    call.column(&put, |(id, _)| **id)
        .column(&put, |(_, failure)| &*failure.lane.to.kind)
        .column(&put, |(_, failure)| failure.lane.is_timer)
        .column(&put, |(_, failure)| &*failure.lane.to.key)
        .column(&put, |(_, failure)| escape(&failure.lane.name))
        .column(&put, |(_, failure)| {
            i16::from(shard_of(&failure.lane.to.key))
        })
        .column(&put, |(_, failure)| failure.due)
        .column(&put, |(_, failure)| failure.scheduled)
        .column(&put, |(_, failure)| failure.first_attempt)
        .column(&put, |(_, failure)| i64::from(failure.crashes))
        .column(&put, |(_, failure)| failure.running_on.encode())
        .column(&put, |(_, failure)| failure.uptime)
        .column(&put, |(_, failure)| escape(&failure.error))
        .column(&deleted, |id| **id);
}

fn dead_letters<'a>(call: &mut Statement<'a>, batch: &'a Batch) {
    let (put, discarded) = split(&batch.dead);
    call.column(&put, |(id, _)| **id)
        .column(&put, |(_, dead)| &*dead.message.lane.to.kind)
        .column(&put, |(_, dead)| dead.message.lane.is_timer)
        .column(&put, |(_, dead)| &*dead.message.lane.to.key)
        .column(&put, |(_, dead)| escape(&dead.message.lane.name))
        .column(&put, |(_, dead)| i64::from(dead.message.attempts))
        .column(&put, |(_, dead)| dead.at)
        .column(&put, |(_, dead)| escape(&dead.error))
        .column(&put, |(_, dead)| &*dead.message.body)
        .column(&discarded, |id| **id);
}

fn changes<'a>(call: &mut Statement<'a>, changes: &'a [Change]) {
    let (mut hosted, mut leaves) = (None, false);
    let (mut victims, mut released, mut claimed) = (Vec::new(), Vec::new(), Vec::new());
    for change in changes {
        match change {
            Change::Beat => {}
            Change::Host(kinds) => hosted = Some(kinds.iter().map(|kind| &**kind).collect()),
            Change::Claim { kind, shard, epoch } => claimed.push((&**kind, *shard, *epoch)),
            Change::Release { kind, shard } => released.push((&**kind, *shard)),
            // The release of a shard that does not exist only sets `moved_at`.
            Change::Recorded => released.push(("", 0)),
            Change::Revoke { node, number } => victims.push((*node, *number)),
            Change::Leave => leaves = true,
        }
    }
    call.bind_array::<&str>(hosted)
        .bind(leaves)
        .column(&victims, |(node, _)| *node)
        .column(&victims, |(_, number)| *number)
        .column(&released, |(kind, _)| *kind)
        .column(&released, |(_, shard)| i16::from(*shard))
        .column(&claimed, |(kind, ..)| *kind)
        .column(&claimed, |(_, shard, _)| i16::from(*shard))
        .column(&claimed, |(.., epoch)| *epoch);
}
