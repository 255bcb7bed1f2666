//! Rewrites and erasures on PostgreSQL. They take the connection of surveys, so they delay no load.
//!
//! They are plain SQL, because a new function would need a migration, and so an administrator for a store
//! whose role may not change the schema.

use std::sync::Arc;

use futures_util::FutureExt;
use tokio_postgres::Row;

use super::connection::Connection;
use super::errors::Fault;
use super::pool::ConnectionUse;
use super::reads::{SURVEY_TIMEOUT, bytes, text};
use super::schema::{exists, literal};
use super::statement::{Scope, Statement, bigint, escape, unescape};
use super::{Postgres, Shared, nodes, pages, versions};
use crate::backend::Answer;
use crate::backend::chores::{Chores, Deleted, Erasure, Loss, Part, STARTED, Swap, Swapped};
use crate::backend::page::{PAGE_BYTES, Page, PagedState};
use crate::backend::records::{Address, Lane, Message, MessageKey};
use crate::backend::roster::{Roster, SHARDS};
use crate::backend::table::gap::GAPS_OF;
use crate::backend::table::stamp::STAMP_OF;
use crate::base::ids::NodeId;
use crate::base::time::WallTime;

impl Chores for Postgres {
    fn nodes(&self) -> Answer<Roster> {
        self.query(ConnectionUse::Survey, |connection, shared| {
            nodes::roster(connection, shared, true).boxed()
        })
    }

    fn last_loss(&self, kind: Arc<str>, _: WallTime) -> Answer<Option<Loss>> {
        self.query(ConnectionUse::Survey, |connection, shared| {
            last_loss(connection, shared.scope(), kind).boxed()
        })
    }

    fn state_page(&self, from: Address, limit: usize) -> Answer<Page<PagedState>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            pages::states(connection, shared.scope(), from, limit).boxed()
        })
    }

    fn swap(&self, kind: Arc<str>, swaps: Vec<Swap>, _: Option<NodeId>) -> Answer<Swapped> {
        self.ask(ConnectionUse::Survey, "write to", |connection, shared| {
            swap(connection, shared.scope(), kind, swaps).boxed()
        })
    }

    fn tell_page(&self, after: MessageKey, limit: usize) -> Answer<Page<Message>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            tells(connection, shared.scope(), after, limit).boxed()
        })
    }

    fn tables_of(&self, kind: Arc<str>) -> Answer<Vec<String>> {
        self.query(ConnectionUse::Survey, |connection, shared| {
            tables(connection, shared, kind).boxed()
        })
    }

    fn erase(&self, erasure: Erasure, _: Option<NodeId>) -> Answer<Deleted> {
        self.ask(ConnectionUse::Survey, "write to", |connection, shared| {
            erase(connection, shared, erasure).boxed()
        })
    }
}

/// Returns the arguments of `zctor_check_1`.
pub(super) fn seen(scope: Scope<'_>) -> String {
    match scope.seen {
        Some(mark) => format!("{}, {}", mark.node.0, mark.number.0),
        None => "NULL, NULL".to_owned(),
    }
}

async fn last_loss(
    connection: &Connection,
    scope: Scope<'_>,
    kind: Arc<str>,
) -> Result<Option<Loss>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT name, (extract(epoch FROM clock_timestamp() - revoked_at) * 1000)::bigint {lost}
        AND revoked_at IS NOT NULL AND {schema}.zctor_check_1({seen}) ORDER BY revoked_at DESC LIMIT 1",
        lost = nodes::lost_hosts(scope.schema),
        schema = scope.schema,
        seen = seen(scope)
    ));
    let rows = connection.query(select.bind(&*kind)).await?;
    let loss = |row: &Row| {
        Ok(Loss {
            name: row.try_get(0)?,
            age: row.try_get(1)?,
        })
    };
    rows.first().map(loss).transpose()
}

/// Closes the connection of a transaction that has not committed, so that no other call runs inside it.
struct OpenTransaction<'a> {
    connection: &'a Connection,
    has_committed: bool,
}

impl Drop for OpenTransaction<'_> {
    fn drop(&mut self) {
        if !self.has_committed {
            self.connection.abort();
        }
    }
}

/// A statement with parameters commits only at the client's next message, so a frozen process would keep the
/// rows of other nodes locked. A script locks and commits in one message, but the server may log its text.
/// So the states are sent first, as settings of the transaction.
async fn swap(
    connection: &Connection,
    scope: Scope<'_>,
    kind: Arc<str>,
    swaps: Vec<Swap>,
) -> Result<Swapped, Fault> {
    let swaps = Vec::from_iter(&swaps);
    let begin = Statement::new("BEGIN; SET LOCAL jit = off").sql();
    let mut upload = Statement::new(
        "SELECT num_nulls(set_config('zctor.keys', $1::text, true),
            set_config('zctor.old_versions', $2::text, true), set_config('zctor.old_states', $3::text, true),
            set_config('zctor.new_versions', $4::text, true), set_config('zctor.new_states', $5::text, true))",
    );
    upload
        .column(&swaps, |swap| &*swap.key)
        .column(&swaps, |swap| i64::from(swap.old.version))
        .column(&swaps, |swap| &*swap.old.json)
        .column(&swaps, |swap| i64::from(swap.new.version))
        .column(&swaps, |swap| &*swap.new.json);
    upload.timeout = SURVEY_TIMEOUT;
    let script = include_str!("sql/swap.sql")
        .replace("{seen}", &seen(scope))
        .replace("{kind}", &literal(&kind))
        .replace("{schema}", scope.schema);
    let script = Statement::new(script).sql();

    let mut transaction = OpenTransaction {
        connection,
        has_committed: false,
    };
    connection.run_script(&begin, SURVEY_TIMEOUT).await?;
    connection.query(&upload).await?;
    let row = connection.query_script(&script, SURVEY_TIMEOUT).await?;
    transaction.has_committed = true;

    let outcomes = row.as_ref().and_then(|row| row.get(0)).unwrap_or_default();
    if outcomes.len() != swaps.len() {
        return Err(Fault::Unfit(
            "a pooler has split a transaction; use its transaction mode".into(),
        ));
    }
    let mut swapped = Swapped::default();
    for (swap, outcome) in swaps.iter().zip(outcomes.chars()) {
        match outcome {
            'w' => swapped.count += 1,
            'l' => swapped.locked.push(Arc::clone(&swap.key)),
            _ => {}
        }
    }
    Ok(swapped)
}

async fn tells(
    connection: &Connection,
    scope: Scope<'_>,
    (after, id): MessageKey,
    limit: usize,
) -> Result<Page<Message>, Fault> {
    let all_shards = [u8::MAX; SHARDS / 8];
    let mut call = Statement::call(scope, "zctor_scan_1");
    call.bind(&*after.to.kind)
        .bind(&all_shards[..])
        .bind(None::<i64>)
        .bind(&*after.to.key)
        .bind(escape(&after.name))
        .bind(id)
        .bind(bigint(limit))
        .bind(bigint(PAGE_BYTES));
    let rows = connection.query(&call).await?;
    let tell = |row: &Row| {
        let to = Address::new(Arc::clone(&after.to.kind), text(row, 0)?);
        let lane = Lane::of_tells(to, unescape(row.try_get(1)?));
        Ok(Message::new(lane, row.try_get(2)?, bytes(row, 6)?))
    };
    // The function adds the first row beyond the same limits, without its body.
    Page::collect(rows.iter().map(tell), limit, |tell| tell.body.len())
}

async fn tables(
    connection: &Connection,
    shared: &Shared,
    kind: Arc<str>,
) -> Result<Vec<String>, Fault> {
    let catalogue = exists(shared.pool.target.schema(), "zctor_tables");
    let catalogue = Statement::new(format!("SELECT {catalogue}"));
    let has_catalogue: bool = connection.query_one(&catalogue).await?.try_get(0)?;
    if !has_catalogue {
        return Ok(Vec::new());
    }
    let mut statement = Statement::new(format!(
        "SELECT ARRAY(SELECT name FROM {schema}.zctor_tables WHERE kind = $1 ORDER BY name)
        WHERE {schema}.zctor_check_1({seen})",
        schema = shared.schema,
        seen = seen(shared.scope())
    ));
    statement.bind(&*kind);
    Ok(connection.query_one(&statement).await?.try_get(0)?)
}

async fn erase(
    connection: &Connection,
    shared: &Shared,
    erasure: Erasure,
) -> Result<Deleted, Fault> {
    let script = Statement::new(erasure_script(shared, &erasure)).sql();
    let row = connection.query_script(&script, SURVEY_TIMEOUT).await?;
    if matches!(erasure.part, Part::Shards) {
        versions::forget(connection, shared.pool.target.schema(), &erasure.kind).await?;
    }
    let cell = |column: usize| row.as_ref()?.try_get(column).ok()?;
    match (cell(0), cell(1).and_then(|count| count.parse().ok())) {
        (Some("f"), Some(count)) => Ok(Deleted {
            count,
            cursor: cell(2).map(str::to_owned),
        }),
        _ => Err(Fault::Busy(STARTED.into())),
    }
}

/// A literal has escapes for braces, so a name or a key cannot become a placeholder.
fn erasure_script(shared: &Shared, erasure: &Erasure) -> String {
    let (table, condition, order) = match erasure.part {
        Part::Marks => (
            "zctor_view_marks",
            "replace(replace(name, {stamp}, ''), {gaps}, '')
                IN (SELECT name FROM {schema}.zctor_tables WHERE kind = {kind})",
            "shard",
        ),
        Part::DeadLetters => ("zctor_dead_letters", "kind = {kind}", "id"),
        Part::Timers => ("zctor_messages", "kind = {kind} AND timer", "key"),
        Part::States => ("zctor_states", "kind = {kind}", "key"),
        Part::Receipts => ("zctor_receipts", "kind = {kind}", "key"),
        Part::Failures => ("zctor_failures", "kind = {kind} AND shard >= 0", "due"),
        Part::Shards => ("zctor_shards", "kind = {kind}", "shard"),
    };
    let mut rows = condition.to_owned();
    if !matches!(erasure.part, Part::Marks | Part::Shards) {
        // Deleted rows stay in the index until a vacuum.
        if let Some(cursor) = &erasure.cursor {
            rows += &format!(" AND {order} >= {}", literal(cursor));
        }
        rows += &format!(" ORDER BY {order} LIMIT {}", erasure.limit);
    }
    include_str!("sql/erase.sql")
        .replace("{rows}", &rows)
        .replace("{gaps}", &literal(GAPS_OF))
        .replace("{stamp}", &literal(STAMP_OF))
        .replace("{table}", table)
        .replace("{order}", order)
        .replace("{seen}", &seen(shared.scope()))
        .replace("{kind}", &literal(&erasure.kind))
        .replace("{schema_text}", &literal(shared.pool.target.schema()))
        .replace("{schema}", &shared.schema)
}
