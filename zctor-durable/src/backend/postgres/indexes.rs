//! Builds indexes beside all reads and writes, and after the start, which must not take minutes.

use std::time::Duration;

use tokio::time::sleep;
use zctor::extend::LogEntry;

use super::Target;
use super::connection::Connection;
use super::errors::Fault;
use super::schema::{ATTEMPTS, Index, PAUSE, exists, identifier, is_valid, literal, qualified};
use super::statement::Statement;
use super::tables::obstacles::{REPACK_REMEDY, is_repacking};
use super::tables::partitions::{has_index, is_partitioned, tree};

pub(super) const LONGEST_BUILD: Duration = Duration::from_secs(24 * 60 * 60);

/// Begins to build the indexes that the store lacks. Only then does it open another connection.
pub(super) async fn complete(
    connection: &Connection,
    target: &Target,
    indexes: Vec<Index>,
) -> Result<(), Fault> {
    let mut missing = Vec::new();
    for index in indexes {
        let table = qualified(target.schema(), &index.table);
        let mut select = Statement::new(format!(
            // Only its name shows an index on an expression.
            "SELECT {} OR {} AND NOT {}",
            has_index("to_regclass($1)", &index.keys),
            is_valid(target.schema(), &index.name),
            is_partitioned("to_regclass($1)"),
        ));
        let found = connection.query_one(select.bind(&*table)).await?;
        if !found.try_get::<_, bool>(0)? {
            missing.push(index);
        }
    }
    tokio::spawn(build(target.clone(), missing));
    Ok(())
}

/// Builds the indexes that are missing or invalid, and logs a failure.
pub(super) async fn build(target: Target, indexes: Vec<Index>) {
    for index in &indexes {
        let mut remedy = statements(target.schema(), index);
        for attempt in 1..=ATTEMPTS {
            let Err(fault) = try_to_build(&target, index, &mut remedy).await else {
                break;
            };
            if attempt == ATTEMPTS || fault.is_missing_right() {
                warn(&target, index, &remedy, fault);
                break;
            }
            // Nodes that start together can deadlock, and one of them continues.
            sleep(PAUSE * attempt).await;
        }
    }
}

fn warn(target: &Target, index: &Index, [first, second]: &[String; 2], fault: Fault) {
    let table = &index.table;
    let error = fault.explain("build an index in", target);
    let text = format_args!(
        "reads of the table `{table}` are slow until its owner runs `{first}` and `{second}`, \
         as a node with that role does at each start: {error}"
    );
    target.report(LogEntry::warn("durable"), text);
}

fn statements(schema: &str, index: &Index) -> [String; 2] {
    let name = format!("{}.\"{}\"", identifier(schema), index.name);
    [
        format!("DROP INDEX CONCURRENTLY IF EXISTS {name}"),
        format!("CREATE INDEX CONCURRENTLY {}", index.definition(schema)),
    ]
}

/// Replaces `remedy` if the table is partitioned.
async fn try_to_build(
    target: &Target,
    index: &Index,
    remedy: &mut [String; 2],
) -> Result<(), Fault> {
    const OID: &str = "to_regclass($1)";
    let connection = Connection::open(target).await.map_err(Fault::Unsent)?;
    let (schema, keys) = (target.schema(), &index.keys);
    let table = qualified(schema, &index.table);
    let last_step = step_for_parent(schema, index);
    // The server hides which table another role is indexing, but shows its locks.
    let mut select = Statement::new(format!(
        "SELECT CASE WHEN {is_partitioned} THEN {} ELSE {} OR {OID} IS NULL END, {}, EXISTS (
            SELECT FROM pg_stat_progress_create_index JOIN pg_locks USING (pid)
            WHERE datname = current_database() AND relation = ANY ({})
        ), {}, CASE WHEN {is_partitioned} THEN coalesce({}, $2) END",
        has_index(OID, keys),
        is_valid(schema, &index.name),
        exists(schema, &index.name),
        tree(OID),
        is_repacking(OID),
        step_for_partition(OID, index),
        is_partitioned = is_partitioned(OID),
    ));
    select.bind(&*table).bind(&*last_step);
    let [drop, create] = statements(schema, index);
    let mut has_warned = false;
    loop {
        let found = connection.query_one(&select).await?;
        let is_done: bool = found.try_get(0)?;
        let is_begun: bool = found.try_get(1)?;
        let is_building: bool = found.try_get(2)?;
        let is_repacking: bool = found.try_get(3)?;
        if is_done {
            return Ok(());
        } else if is_repacking && !has_warned {
            has_warned = true;
            let name = &index.table;
            target.report(LogEntry::warn("durable"), format_args!(
                "reads of the table `{name}` are slow, because its new index waits for pg_repack; {REPACK_REMEDY}"
            ));
        } else if is_building || is_repacking {
            sleep(PAUSE).await;
        } else if let Some(sql) = found.try_get::<_, Option<&str>>(4)? {
            *remedy = [
                format!("CREATE INDEX CONCURRENTLY ON <each partition> {keys}"),
                format!("CREATE INDEX ON {table} {keys}"),
            ];
            connection.run_script(sql, LONGEST_BUILD).await?;
        } else {
            // A build that was interrupted has left an invalid index.
            let sql = if is_begun { &drop } else { &create };
            connection.run_script(sql, LONGEST_BUILD).await?;
        }
    }
}

/// Returns a query for the next statement on a partition that lacks the index. PostgreSQL can build concurrently
/// only on single partitions.
fn step_for_partition(table: &str, Index { name, keys, .. }: &Index) -> String {
    format!(
        "(SELECT coalesce(
            (SELECT 'DROP INDEX CONCURRENTLY IF EXISTS ' || c.oid::regclass
                FROM pg_class c JOIN pg_index i ON i.indexrelid = c.oid
                WHERE i.indrelid = leaf.oid AND c.relname = label AND NOT i.indisvalid),
            format('CREATE INDEX CONCURRENTLY %I ON %s %s', label, leaf.oid::regclass, {})
        ) FROM pg_class leaf, format('%s_%s', right({}, 52), leaf.oid) label
        WHERE leaf.oid = ANY ({}) AND leaf.relkind = 'r' AND NOT {} ORDER BY leaf.oid LIMIT 1)",
        literal(keys),
        literal(name),
        tree(table),
        has_index("leaf.oid", keys),
    )
}

/// Returns the statement that adopts the indexes of the partitions, so it blocks writes only for a moment.
fn step_for_parent(schema: &str, Index { table, keys, .. }: &Index) -> String {
    let oid = format!("to_regclass({})", literal(&qualified(schema, table)));
    let (schema, has_index) = (identifier(schema), has_index(&oid, keys));
    format!(
        r#"DO $$ BEGIN
    -- This blocks no write, makes autovacuum yield, and lets nodes take turns.
    SET LOCAL lock_timeout = '2s';
    LOCK TABLE {schema}."{table}" IN SHARE UPDATE EXCLUSIVE MODE;
    SET LOCAL lock_timeout = '250ms';
    IF NOT {has_index} THEN
        CREATE INDEX ON {schema}."{table}" {keys};
    END IF;
    IF NOT {has_index} THEN
        RAISE 'a partition has an invalid index on the same columns; drop that index first';
    END IF;
END $$"#
    )
}
