//! The calls that write and read the users' tables, and their errors.

use std::borrow::Cow;
use std::time::Duration;

use tokio::time::Instant;
use tokio_postgres::Row;
use zctor::extend::guard::plain;

use super::cells::{Cell, array_of};
use super::ddl::{MISSES_HEIRS, MISSES_PARTITIONS, function, has_writer};
use super::partitions::tree;
use crate::backend::batch::Batch;
use crate::backend::postgres::connection::Connection;
use crate::backend::postgres::diagnosis::session;
use crate::backend::postgres::errors::Fault;
use crate::backend::postgres::statement::{Scope, Statement, bigint};
use crate::backend::roster::{SHARDS, Shards};
use crate::backend::table::layout::{Cells, KEY, Table};
use crate::backend::table::selection::Selection;
use crate::backend::table::sql::list;
use crate::backend::table::stamp::Stamp;
use crate::backend::table::value::{Type, Value};
use crate::backend::table::writes::{MarkChange, TableBatch, altered};
use crate::base::error::ErrorKind;
use crate::base::ids::NodeId;

/// How long a statement is repeated behind vacuum's lock. Vacuum yields to a session that waits, but may need more
/// than the lock timeout for that, and takes the lock again if the session has left.
const VACUUM_WAIT: Duration = Duration::from_secs(1);

/// The privileges that a role needs on a table.
const TO_READ: &str = "SELECT";
const TO_WRITE: &str = "SELECT, INSERT, UPDATE, DELETE";

/// Lets the batch's rows and marks follow the call of a commit, if its result `c` meets `is_applied`.
pub(in crate::backend::postgres) fn add_to_commit<'a>(
    call: &mut Statement<'a>,
    scope: Scope<'_>,
    is_applied: &str,
    node: NodeId,
    batch: &'a Batch,
) {
    for rows in &batch.tables {
        let table = layout_for(rows);
        let (columns, deleted) = (&table.columns, Vec::from_iter(rows.deleted_ranges()));
        call.follow_with(scope, &function(&table), is_applied, |call| {
            bind_cells(call, columns[KEY].of, deleted.iter().map(|(key, ..)| *key));
            call.column(&deleted, |(_, first, _)| *first)
                .column(&deleted, |(.., last)| *last);
            for (at, column) in columns.iter().enumerate() {
                bind_cells(call, column.of, rows.put.values().map(|cells| &cells[at]));
            }
        });
    }
    for (view, change) in &batch.marks {
        let (step, shards) = match change {
            MarkChange::Begin(shards) => ("begin", &shards[..]),
            MarkChange::Finish(shards) => ("finish", &shards[..]),
            MarkChange::Carry => ("carry", &[][..]),
        };
        call.follow_with(scope, "zctor_mark_1", is_applied, |call| {
            bind_view(call.bind(node), view)
                .bind(step)
                .column(shards, |shard| i16::from(*shard));
        });
    }
}

/// A client, or a node that has started before the key was widened, may delete rows that it could not write.
fn layout_for(rows: &TableBatch) -> Cow<'_, Table> {
    let put = rows.put.keys().next_back().map(|(key, _)| key);
    let mut keys = rows.deleted_ranges().map(|(key, ..)| key).chain(put);
    if rows.table.columns[KEY].of == Type::Bigint && keys.any(Value::is_large) {
        return Cow::Owned(rows.table.with_key(Type::Numeric));
    }
    Cow::Borrowed(&rows.table)
}

fn bind_cells<'a>(call: &mut Statement<'a>, of: Type, values: impl Iterator<Item = &'a Value>) {
    let cells = Vec::from_iter(values.map(|value| Cell(of, value)));
    call.push((!cells.is_empty()).then_some(cells), array_of(of));
}

fn bind_view<'a, 'b>(call: &'b mut Statement<'a>, view: &'a Table) -> &'b mut Statement<'a> {
    call.bind(&*view.name)
        .bind(&*view.kind)
        .bind(Cow::from(view.signature()))
}

/// Returns the OID of the table whose name is `$1`.
fn oid_in(schema: &str) -> String {
    format!(
        "(SELECT oid FROM pg_class WHERE relname = $1::name AND relnamespace = (
            SELECT relnamespace FROM pg_class WHERE oid = (SELECT tableoid FROM {schema}.zctor_store LIMIT 1)
        ))"
    )
}

/// Fails if a deletion of appended rows would have no effect, because their table has partitions or heirs, and no
/// start could correct its function.
pub(in crate::backend::postgres) async fn check_deletions(
    connection: &Connection,
    schema: &str,
    batch: &Batch,
) -> Result<(), Fault> {
    for rows in batch.tables.iter().filter(|rows| needs_check(rows)) {
        let Table { name, kind, .. } = &*rows.table;
        let misses_rows = format!(
            "CASE c.relkind WHEN 'p' THEN {MISSES_PARTITIONS} ELSE {MISSES_HEIRS} AND EXISTS (
                SELECT FROM pg_inherits WHERE inhparent = c.oid
            ) END"
        );
        let is_futile = has_writer(&layout_for(rows), &oid_in(schema), &misses_rows);
        let mut select = Statement::new(format!("SELECT {is_futile}"));
        if connection
            .query_one(select.bind(&**name))
            .await?
            .try_get(0)?
        {
            let reason = format!(
                "the table `{name}` is partitioned or inherited from, and its function from an earlier zctor cannot \
                 delete rows there; have an administrator run the SQL that `zctor_durable::postgres::tables_sql::<{kind}>` returns"
            );
            return Err(Fault::Table(name.clone(), reason, ErrorKind::Configuration));
        }
    }
    Ok(())
}

/// Returns true if [`check_deletions`] sends a statement for these rows.
pub(in crate::backend::postgres) fn needs_check(rows: &TableBatch) -> bool {
    rows.table.view.is_none() && rows.deleted_ranges().next().is_some()
}

/// Runs the call of a commit, and names the table if that is why it has failed.
pub(in crate::backend::postgres) async fn run_commit(
    connection: &Connection,
    schema: &str,
    batch: &Batch,
    call: &Statement<'_>,
) -> Result<Row, Fault> {
    let begun = Instant::now();
    loop {
        let fault = match connection.query_one(call).await {
            Ok(row) => return Ok(row),
            Err(fault) => fault,
        };
        let mut tables = batch.tables.iter();
        let Some(rows) = tables.find(|rows| fault.mentions(&function(&layout_for(rows)))) else {
            return Err(fault);
        };
        let may_repeat = fault.is_lock_timeout()
            && begun.elapsed() < VACUUM_WAIT
            && matches!(
                is_locked_by_vacuum(connection, schema, &rows.table.name).await,
                Ok(Some(true))
            );
        if !may_repeat {
            return Err(blame(connection, schema, &rows.table, TO_WRITE, fault).await);
        }
    }
}

async fn blame(
    connection: &Connection,
    schema: &str,
    table: &Table,
    privileges: &str,
    fault: Fault,
) -> Fault {
    let name = &table.name;
    let reason = match fault.about_a_table() {
        None => return fault,
        Some(_) if fault.is_lock_timeout() => {
            let holder = lock_holder(connection, schema, name).await.ok().flatten();
            let holder = holder.as_deref().unwrap_or("another session");
            format!(
                "{holder} has a lock on the table `{name}` or on one of its rows; let it finish or end it, and build indexes with `CONCURRENTLY`"
            )
        }
        Some(cause) if fault.is_missing_right() => {
            match missing_grant(connection, schema, name, privileges).await {
                Ok(Some(grant)) => format!(
                    "the table `{name}` is missing, changed or not accessible ({cause}); as its owner, run `{grant}`"
                ),
                _ => altered(table, &cause),
            }
        }
        Some(cause) => altered(table, &cause),
    };
    Fault::Table(name.clone(), reason, fault.kind())
}

/// Returns the `GRANT` for the `privileges` that this role lacks on a table, and None if it has them all.
async fn missing_grant(
    connection: &Connection,
    schema: &str,
    table: &str,
    privileges: &str,
) -> Result<Option<String>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT format('GRANT %s ON %s.%I TO %I', string_agg(p, ', '), t.relnamespace::regnamespace, t.relname, current_user)
        FROM pg_class t, unnest(string_to_array($2, ', ')) p
        WHERE t.oid = {} AND NOT has_table_privilege(t.oid, p) GROUP BY t.relnamespace, t.relname",
        oid_in(schema)
    ));
    let row = connection
        .query(select.bind(table).bind(privileges))
        .await?
        .pop();
    row.map(|row| Ok(plain(row.try_get::<_, &str>(0)?)))
        .transpose()
}

/// Returns the session that has the strongest and oldest lock on a table. Its query may have customers' data.
async fn lock_holder(
    connection: &Connection,
    schema: &str,
    table: &str,
) -> Result<Option<String>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT l.pid, a.application_name, a.usename::text
        FROM pg_locks l
        JOIN pg_stat_activity a ON a.pid = l.pid AND a.datname = current_database()
        WHERE l.relation = ANY ({}) AND l.mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock')
        ORDER BY l.mode IN ('RowShareLock', 'RowExclusiveLock'), l.granted DESC, a.xact_start NULLS FIRST LIMIT 1", tree(&oid_in(schema))
    ));
    let row = connection.query(select.bind(table)).await?.pop();
    Ok(row.as_ref().map(session).transpose()?)
}

/// Returns true if each exclusive lock on a table belongs to a vacuum, and None if there is no such lock.
async fn is_locked_by_vacuum(
    connection: &Connection,
    schema: &str,
    table: &str,
) -> Result<Option<bool>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT bool_and(EXISTS (SELECT FROM pg_stat_progress_vacuum v WHERE v.pid = l.pid))
        FROM pg_locks l JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
        WHERE l.relation = ANY ({}) AND l.mode = 'AccessExclusiveLock'",
        tree(&oid_in(schema))
    ));
    let row = connection.query_one(select.bind(table)).await?;
    Ok(row.try_get(0)?)
}

pub(in crate::backend::postgres) async fn select(
    connection: &Connection,
    scope: Scope<'_>,
    selection: &Selection,
) -> Result<Vec<Cells>, Fault> {
    let (table, mut arguments) = (&selection.table, Vec::new());
    let from = format!("{}.\"{}\"", scope.schema, table.name);
    let queries = Vec::from_iter(selection.segments.iter().map(|segment| {
        // With a plain `=`, the planner drops the first column from the order. For a common value it then
        // prefers the primary key with a filter, which may pass any number of other rows.
        let mut is_leading = segment
            .equal
            .first()
            .is_some_and(|first| *first != Value::Null);
        let mut has_large_key = false;
        let mut query = selection.sql(segment, &from, |of, value| {
            has_large_key |= value.is_large();
            let of = if value.is_large() { Type::Numeric } else { of };
            arguments.push(Cell(of, value).text().map(Cow::from));
            let argument = format!("$1[{}]::{}", arguments.len(), of.name());
            match std::mem::take(&mut is_leading) {
                true => format!("ANY (ARRAY[{argument}])"),
                false => argument,
            }
        });
        // The query serves both types of the key, so that reads continue while someone widens it.
        if table.read_type(KEY) == Type::Numeric {
            query.insert_str(
                r#"SELECT t."key""#.len(),
                &format!("::{}", Type::Numeric.name()),
            );
        }
        // A `bigint` has no such key, and its index cannot show that.
        if has_large_key && let Some(end) = query.rfind(" ORDER BY") {
            query.insert_str(
                end,
                &format!(" AND pg_typeof((NULL::{from}).key) = 'numeric'::regtype"),
            );
        }
        Cow::from(query)
    }));
    let columns = list(table.columns.iter().enumerate(), |(at, column)| {
        format!("{} {}", column.quoted(), table.read_type(at).name())
    });
    let mut call = Statement::call(scope, "zctor_select_1").returning(&columns);
    call.bind(&*table.name)
        .bind_array(Some(queries))
        .bind_array(Some(arguments))
        .bind(bigint(selection.limit));
    let begun = Instant::now();
    let mut result = connection.query(&call).await;
    while result.as_ref().is_err_and(Fault::is_lock_timeout)
        && begun.elapsed() < VACUUM_WAIT
        && is_locked_by_vacuum(connection, scope.schema, &table.name).await? != Some(false)
    {
        result = connection.query(&call).await;
    }
    match result {
        Ok(rows) => rows
            .iter()
            .map(|row| (0..row.len()).map(|at| Ok(row.try_get(at)?)).collect())
            .collect(),
        Err(fault) => Err(blame(connection, scope.schema, table, TO_READ, fault).await),
    }
}

pub(in crate::backend::postgres) async fn filled_shards(
    connection: &Connection,
    scope: Scope<'_>,
    view: &Table,
) -> Result<Shards, Fault> {
    let mut call = Statement::call(scope, "zctor_filled_1");
    match connection.query(bind_view(&mut call, view)).await {
        // No node has started an enum with a table yet.
        Err(fault) if fault.is_missing_function_or_table() => Ok(Shards::default()),
        rows => rows?
            .iter()
            .map(|row| Ok(row.try_get::<_, i16>(0)? as u8))
            .collect(),
    }
}

pub(in crate::backend::postgres) async fn stamps(
    connection: &Connection,
    scope: Scope<'_>,
    view: &Table,
) -> Result<Vec<Stamp>, Fault> {
    let schema = scope.schema;
    let query = format!(
        "SELECT m.shard, m.signature, m.is_filled AND m.epoch IS NOT DISTINCT FROM (
            SELECT s.epoch FROM {schema}.zctor_shards s WHERE s.kind = $1[2] AND s.shard = m.shard
        ) FROM {schema}.zctor_view_marks m WHERE m.name = $1[1]"
    );
    let mut call = Statement::call(scope, "zctor_select_1")
        .returning("shard smallint, signature text, is_current boolean");
    call.bind("zctor_view_marks")
        .bind_array(Some(vec![&*query]))
        .bind_array(Some(vec![&*view.name, &*view.kind]))
        .bind(bigint(SHARDS));
    let rows = match connection.query(&call).await {
        Err(fault) if fault.is_missing_function_or_table() => Vec::new(),
        rows => rows?,
    };
    let stamps = rows.iter().map(|row| {
        Ok(Stamp {
            shard: row.try_get::<_, i16>(0)? as u8,
            signature: row.try_get(1)?,
            is_current: row.try_get(2)?,
        })
    });
    stamps.collect()
}
