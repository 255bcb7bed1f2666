//! Checks a user's table at the start of its enum, and adds what it lacks.
//!
//! The check reads only the catalogues. So it needs no right to create anything, and waits for no lock
//! unless the table has row-level security, or is a view from which another table inherits.

use std::sync::Arc;

use tokio::time::sleep;
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::ddl::{self, Indexed};
use super::{obstacles, partitions};
use crate::backend::postgres::connection::Connection;
use crate::backend::postgres::errors::Fault;
use crate::backend::postgres::schema::{
    ATTEMPTS, CREATION, IS_TABLE_OF_ROWS, PAUSE, TURN, exists, has, identifier, in_turn, qualified,
};
use crate::backend::postgres::statement::Statement;
use crate::backend::postgres::{Target, indexes};
use crate::backend::table::difference::{Existing, ExistingColumn, plan};
use crate::backend::table::layout::{Column, FIRST_FIELD, KeyColumn, Table};
use crate::backend::table::remedy::{Dialect, widen_key};
use crate::backend::table::rename::{self, Rename};

struct Found {
    existing: Existing,
    has_writer: bool,
    may_correct_writer: bool,
    is_owner: bool,
    /// True if the store has created it, but `zctor_tables` has lost its entry. `sql/user_table.sql`
    /// adds the entry only if the table is empty.
    is_unlisted: bool,
    has_row_security: bool,
    risks: Vec<String>,
}

pub(in crate::backend::postgres) async fn prepare(
    connection: &Connection,
    target: &Target,
    table: Arc<Table>,
) -> Result<Vec<Rename>, Fault> {
    let (schema, name) = (target.schema(), &table.name);
    let mut renames = None;
    // The last round only checks the result of the round before.
    for may_alter in (0..=ATTEMPTS).map(|_| true).chain([false]) {
        if let Some(found) = inspect(connection, schema, &table).await? {
            let additions = plan(&table, &found.existing).map_err(Fault::Unfit)?;
            if renames.is_none() {
                renames = Some(find_renames(connection, schema, &table, &found.existing).await?);
            }
            if found.has_row_security {
                check_policies(connection, schema, name).await?;
            }
            if !additions.indexes.is_empty() && !found.is_owner {
                return Err(no_right(schema, &table));
            }
            if additions.columns.is_empty() && found.has_writer && !found.is_unlisted {
                for risk in found.risks.iter().map(plain) {
                    let warning = format_args!("in the store {target}, the table {risk}");
                    target.report(LogEntry::warn("durable"), warning);
                }
                if found.may_correct_writer {
                    correct_writer(connection, schema, &table).await?;
                }
                let missing = additions.indexes.iter();
                let missing = missing.map(|at| ddl::index(&table, &table.indexes[*at]));
                tokio::spawn(indexes::build(target.clone(), missing.collect()));
                return Ok(renames.unwrap_or_default());
            }
        }
        if !may_alter {
            break;
        }
        let sql = in_turn(&ddl::sql(schema, [&*table], Indexed::New), TURN);
        match connection.run_script(&sql, CREATION).await {
            Err(fault) if fault.is_missing_right() => return Err(no_right(schema, &table)),
            Err(fault) if fault.is_lock_timeout() => sleep(PAUSE).await,
            result => result?,
        }
    }
    Err(Fault::Busy(format!(
        "the table `{name}` needs another column, and another session keeps using it; see `pg_stat_activity`, \
         and start again when that transaction has ended"
    )))
}

/// The former function is right on a plain table, so a refusal leaves the correction to a later start.
async fn correct_writer(connection: &Connection, schema: &str, table: &Table) -> Result<(), Fault> {
    let sql = in_turn(&ddl::sql(schema, [table], Indexed::New), PAUSE);
    match connection.run_script(&sql, CREATION).await {
        Err(fault) if fault.needs_new_connection() => Err(fault),
        _ => Ok(()),
    }
}

pub(in crate::backend::postgres) async fn key_column(
    connection: &Connection,
    schema: &str,
    name: String,
) -> Result<KeyColumn, Fault> {
    let (exists, is_wide) = (exists(schema, &name), ddl::has_wide_key(schema, &name));
    let select = Statement::new(format!("SELECT {exists}, {is_wide}"));
    let row = connection.query_one(&select).await?;
    if !row.try_get(0)? {
        return Ok(KeyColumn::Missing);
    } else if row.try_get(1)? {
        return Ok(KeyColumn::Wide);
    }
    let dialect = Dialect::Postgres(qualified(schema, &name));
    Ok(KeyColumn::Narrow(widen_key(&name, &dialect)))
}

/// Another node or a migration may have added the newer column. But each layout leaves its function behind,
/// which shows whether a release had the older column in that position. A release with both columns, or with
/// neither, shows that the addition and the removal were separate changes.
async fn find_renames(
    connection: &Connection,
    schema: &str,
    table: &Table,
    existing: &Existing,
) -> Result<Vec<Rename>, Fault> {
    let had = |parts: &[&[Column]]| {
        let layout = Table {
            columns: parts.concat(),
            ..table.clone()
        };
        has(schema, &ddl::function(&layout))
    };
    let columns = &table.columns;
    let mut renames = Vec::new();
    for rename in rename::candidates(table, existing) {
        let from = std::slice::from_ref(&rename.from);
        let at = columns
            .iter()
            .take_while(|column| **column != rename.to)
            .count();
        let had_older = had(&[&columns[..at], from, &columns[at + 1..]]);
        let had_neither = had(&[&columns[..at], &columns[at + 1..]]);
        let had_both =
            (FIRST_FIELD..=columns.len()).map(|at| had(&[&columns[..at], from, &columns[at..]]));
        let evidence = Statement::new(format!(
            "SELECT 1 WHERE {had_older} AND NOT ({had_neither} OR {})",
            Vec::from_iter(had_both).join(" OR ")
        ));
        if rename.is_new || !connection.query(&evidence).await?.is_empty() {
            renames.push(rename);
        }
    }
    Ok(renames)
}

/// Fails if row-level security can hide rows of the table.
pub(in crate::backend::postgres) async fn check_policies(
    connection: &Connection,
    schema: &str,
    name: &str,
) -> Result<(), Fault> {
    let table = qualified(schema, name);
    let mut check = Statement::new(format!(
        "SELECT {}.zctor_check_policies_1(ARRAY[$1])",
        identifier(schema)
    ));
    match connection.query(check.bind(&*table)).await {
        // Each read and write repeats the check.
        Err(fault) if fault.is_lock_timeout() => Ok(()),
        result => result.map(drop),
    }
}

/// Returns what `prepare` would compare with the table, and changes nothing.
pub(in crate::backend::postgres) async fn find(
    connection: &Connection,
    schema: &str,
    table: Arc<Table>,
) -> Result<Option<Existing>, Fault> {
    let found = inspect(connection, schema, &table).await?;
    if found.as_ref().is_some_and(|found| found.has_row_security) {
        check_policies(connection, schema, &table.name).await?;
    }
    Ok(found.map(|found| found.existing))
}

fn no_right(schema: &str, Table { name, kind, .. }: &Table) -> Fault {
    Fault::Unfit(format!(
        "the table `{name}` is missing or lacks something, and this role may not add it; have an administrator run \
         the SQL that `zctor_durable::postgres::tables_sql::<{kind}>({schema:?})` returns, which includes the grants. \
         Commands wait while it builds an index, so for a large table, first run the CREATE INDEX CONCURRENTLY in its comments"
    ))
}

fn inspection(schema: &str, table: &Table) -> String {
    let may_correct = ddl::may_correct_writer(table, "t.oid");
    let misses_heirs =
        ddl::has_writer(table, "t.oid", ddl::MISSES_HEIRS) + " AND NOT " + &may_correct;
    format!(
        "SELECT {}, {} AND NOT {}, pg_has_role(t.relowner, 'USAGE'),
            {IS_TABLE_OF_ROWS},
            coalesce(a.names, '{{}}'), coalesce(a.types, '{{}}'), coalesce(a.are_nullable, '{{}}'),
            ARRAY(SELECT k.attname::text FROM pg_index i JOIN pg_attribute k ON k.attrelid = i.indexrelid
                WHERE i.indrelid = t.oid AND i.indisprimary ORDER BY k.attnum),
            ARRAY(SELECT c.relname::text FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
                WHERE i.indrelid = t.oid AND i.indisvalid),
            {}, row_security_active(t.oid), {}, {}, CASE t.relkind WHEN 'p' THEN {} END, {}
        FROM pg_class t, LATERAL (
            SELECT array_agg(attname::text ORDER BY attnum) AS names,
                array_agg(format_type(atttypid, atttypmod) ORDER BY attnum) AS types,
                array_agg(NOT attnotnull ORDER BY attnum) AS are_nullable
            FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped
        ) a WHERE t.oid = to_regclass($1)",
        exists(schema, "zctor_tables"),
        has(schema, &ddl::function(table)),
        ddl::has_writer(table, "t.oid", &format!("t.relkind = 'p' AND {}", ddl::MISSES_PARTITIONS)),
        obstacles::to_writes(),
        may_correct,
        obstacles::to_storage(table.view.is_some()),
        partitions::index_keys("t.oid"),
        obstacles::risks(table.view.is_some(), &misses_heirs),
    )
}

/// Returns None if the schema has nothing with the table's name.
async fn inspect(
    connection: &Connection,
    schema: &str,
    table: &Table,
) -> Result<Option<Found>, Fault> {
    let mut select = Statement::new(inspection(schema, table));
    select.bind(std::borrow::Cow::from(qualified(schema, &table.name)));
    let Some(row) = connection.query(&select).await?.pop() else {
        return Ok(None);
    };
    let strings = |at| row.try_get::<_, Vec<String>>(at);
    let columns = strings(4)?
        .into_iter()
        .zip(strings(5)?)
        .zip(row.try_get::<_, Vec<bool>>(6)?);
    let columns = columns.map(|((name, of), is_nullable)| {
        let of = of
            .replace(" with time zone", "tz")
            .replace(" without time zone", "");
        ExistingColumn {
            name,
            of,
            is_nullable,
        }
    });
    let has_catalogue: bool = row.try_get(0)?;
    let listed = if has_catalogue {
        owner(connection, schema, table).await?
    } else {
        None
    };
    let is_unlisted = has_catalogue && listed.is_none() && row.try_get(3)?;
    let own = (table.kind.clone(), table.view.is_some());
    let mut existing = Existing {
        dialect: Dialect::Postgres(qualified(schema, &table.name)),
        columns: columns.collect(),
        owner: listed.or_else(|| is_unlisted.then(|| own.clone())),
        primary_key: strings(7)?,
        indexes: table.indexes_among(&strings(8)?),
        obstacles: strings(9)?.iter().map(plain).collect(),
    };
    let mut refusal = row.try_get::<_, Option<&str>>(12)?;
    if let Some(keys) = row.try_get::<_, Option<Vec<String>>>(13)? {
        let found = table
            .indexes
            .iter()
            .filter(|index| keys.contains(&ddl::index(table, index).keys));
        existing.indexes = found.map(|index| table.names(index)).collect();
        // PostgreSQL requires the partition key in the primary key. The fence keeps `(key, seq)` unique.
        existing.primary_key.truncate(FIRST_FIELD);
        if existing.primary_key != ["key", "seq"] {
            refusal.get_or_insert(
                "it is partitioned, and has no primary key that begins with (key, seq); give it one, with any \
                 other columns of the partition key at the end",
            );
        }
    }
    if let Some(reason) = refusal.filter(|_| existing.owner == Some(own)) {
        let Table { name, kind, .. } = table;
        return Err(Fault::Unfit(format!(
            "`{kind}` cannot use the table `{name}`, which is left as it is: {}",
            plain(reason)
        )));
    }
    Ok(Some(Found {
        existing,
        has_writer: row.try_get(1)?,
        may_correct_writer: row.try_get(11)?,
        is_owner: row.try_get(2)?,
        is_unlisted,
        has_row_security: row.try_get(10)?,
        risks: strings(14)?,
    }))
}

async fn owner(
    connection: &Connection,
    schema: &str,
    table: &Table,
) -> Result<Option<(String, bool)>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT kind, is_view FROM {}.zctor_tables WHERE name = $1",
        identifier(schema)
    ));
    let row = connection.query(select.bind(&*table.name)).await?.pop();
    row.map(|row| Ok((row.try_get(0)?, row.try_get(1)?)))
        .transpose()
}
