//! Warns when a start adds tables or columns that logical replication will not create on a subscriber.

use std::collections::BTreeMap;
use std::time::Duration;

use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::Target;
use super::calls::Work;
use super::connection::Connection;
use super::errors::Fault;
use super::schema::fill_in;
use super::statement::Statement;

/// The view can wait for a lock on any published table.
const PUBLICATIONS: &str = "/*NO LOAD BALANCE*/ SELECT set_config('lock_timeout', '500ms', true);
    SELECT string_agg(DISTINCT pubname::text, ', ') FROM pg_publication_tables WHERE schemaname = {schema_text}";
const TIMEOUT: Duration = Duration::from_secs(10);

/// Runs `change`, and logs the tables that it has created or extended in a schema with published tables.
pub(super) async fn watch<T>(
    connection: &Connection,
    target: &Target,
    change: Work<'_, T>,
) -> Result<T, Fault> {
    let before = unless_refused(widths(connection, target.schema()).await)?;
    let result = change.await?;
    if let Some(before) = before {
        unless_refused(warn(connection, target, &before).await)?;
    }
    Ok(result)
}

/// A start must not fail for the sake of a warning.
fn unless_refused<T>(result: Result<T, Fault>) -> Result<Option<T>, Fault> {
    match result {
        Err(fault) if fault.needs_new_connection() => Err(fault),
        result => Ok(result.ok()),
    }
}

/// Returns the number of columns that each table has ever had.
async fn widths(connection: &Connection, schema: &str) -> Result<BTreeMap<String, i16>, Fault> {
    let mut select = Statement::new(
        "SELECT t.relname::text, t.relnatts FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
         WHERE n.nspname = $1 AND t.relkind IN ('r', 'p') AND EXISTS (SELECT FROM pg_publication)",
    );
    let rows = connection.query(select.bind(schema)).await?;
    rows.iter()
        .map(|row| Ok((row.try_get(0)?, row.try_get(1)?)))
        .collect()
}

async fn warn(
    connection: &Connection,
    target: &Target,
    before: &BTreeMap<String, i16>,
) -> Result<(), Fault> {
    let mut changed = widths(connection, target.schema()).await?;
    changed.retain(|table, width| before.get(table) != Some(&*width));
    if changed.is_empty() {
        return Ok(());
    }
    let select = fill_in(PUBLICATIONS, target.schema());
    if let Some(row) = connection.query_script(&select, TIMEOUT).await?
        && let Some(publications) = row.try_get(0)?
    {
        let tables = Vec::from_iter(changed.keys().map(plain)).join("`, `");
        let publications = plain(publications);
        let warning = format_args!(
            "this start has created or added columns to `{tables}` in the store {target}, whose schema has \
             published tables ({publications}); logical replication does not carry that, so make the same \
             change on each subscriber that gets these tables, and run `ALTER SUBSCRIPTION … REFRESH PUBLICATION`"
        );
        target.report(LogEntry::warn("durable"), warning);
    }
    Ok(())
}
