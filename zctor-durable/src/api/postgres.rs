//! Prepares a store in PostgreSQL: the SQL of its tables, and the copy of a SQLite store.
//!
//! A service needs neither, because [`Store::open`](crate::Store::open) creates the tables. The
//! program `zctor-durable` calls these functions from a shell:
//!
//! ```sh
//! cargo install --path ../zctor/zctor-durable --features postgres
//! zctor-durable schema | psql -v ON_ERROR_STOP=1 "$ADMIN_URL"
//! zctor-durable copy wallets.db "$DATABASE_URL"
//! ```

use std::ffi::OsStr;

use zctor::System;

use crate::actor::traits::{DurableActor, tables_of};
use crate::backend::location::Location;
use crate::backend::postgres::tables::ddl::{self, Indexed};
use crate::backend::postgres::{self, check_schema, naming, schema};
use crate::base::error::{Pending, StoreError};

/// Returns the SQL that creates a store in a schema. The default schema of a store is `zctor`.
///
/// Have an administrator run it if the service's role may not create tables. Its first lines list
/// the rights to grant to that role. If the schema already has a store, the SQL adds what
/// that store lacks, with the rights that the existing tables have.
///
/// # Errors
///
/// Fails if the name is empty, has over 63 bytes or a control character, or begins with `pg_`.
///
/// # Examples
///
/// ```
/// let sql = zctor_durable::postgres::schema_sql("shop")?;
/// assert!(sql.contains(r#"CREATE TABLE "shop".zctor_states"#));
/// # Ok::<(), zctor_durable::StoreError>(())
/// ```
pub fn schema_sql(schema: &str) -> Result<String, StoreError> {
    check_schema(schema).map_err(StoreError::configuration)?;
    Ok(schema::sql(schema))
}

/// Returns the SQL that creates the [tables](crate::guide::rows) of an enum, or adds the optional columns and
/// the indexes that they lack.
///
/// A service does that itself when it starts the enum. If its role may not, print this SQL into a migration
/// whenever a row's type has changed, and run it after the SQL of [`schema_sql`]. While it builds an index,
/// the commands of this enum wait. So for a large table, first run the `CREATE INDEX CONCURRENTLY` in its comments,
/// which also cover a new column and partitions. The migration then uses that index.
///
/// For the enum `Order` in the default schema, call `tables_sql::<Order>("zctor")`.
///
/// # Errors
///
/// Fails like [`schema_sql`], and if a type of a row cannot have its table.
pub fn tables_sql<P: DurableActor>(schema: &str) -> Result<String, StoreError> {
    check_schema(schema).map_err(StoreError::configuration)?;
    Ok(ddl::sql(
        schema,
        tables_of::<P>()?.all().map(|table| &**table),
        Indexed::All,
    ))
}

/// Copies a SQLite store into PostgreSQL, and returns the name and the number of rows of each table.
///
/// Stop the service, copy, and start the service with `url` as its store. The copy has all states,
/// pending tells, timers, receipts, dead letters and rows, which it counts together as "your tables", and
/// [`ctx.message_id()`](crate::DurableContext::message_id) stays the same. It creates the tables if
/// they are missing, and needs only a few megabytes of memory beyond the largest row.
///
/// The file is only read, so it remains a valid store. Do not run a service on it again, because
/// both stores would then handle its pending tells and timers.
///
/// # Errors
///
/// Fails if the file is missing, is not a store, or is open in a service. Also fails if the schema
/// has rows or a running node. The copy is one transaction, so after an error you can repeat it. If
/// only the answer to its commit was lost, the second call says that the store has been copied.
/// If the commit's wait for a synchronous standby is cancelled, the error says that the outcome is
/// unknown, because a fail-over could still lose the copy.
///
/// # Cancel safety
///
/// Dropping the future rolls the copy back, unless its commit was already sent.
///
/// # Examples
///
/// ```no_run
/// # async fn example(system: zctor::System) -> Result<(), zctor_durable::StoreError> {
/// let url = "postgres://shop@db.internal/shop";
/// for (table, rows) in zctor_durable::postgres::copy(&system, "wallets.db", url).await? {
///     println!("{table}: {rows}");
/// }
/// # Ok(())
/// # }
/// ```
pub fn copy(
    system: &System,
    file: impl AsRef<OsStr>,
    url: impl AsRef<OsStr>,
) -> Pending<Vec<(&'static str, u64)>> {
    let locations = (
        Location::parse(file.as_ref()),
        Location::parse(url.as_ref()),
    );
    let owned = system.unowned();
    Pending::named(system, "the copy".to_owned(), async move {
        match (locations.0?, locations.1?) {
            (Location::File(path), Location::Postgres(target)) => {
                let target = target.reporting_to(&owned);
                naming::check_before_copy(target.clone()).await?;
                postgres::copy::copy(path, target).await
            }
            _ => Err(StoreError::configuration(
                "a copy needs a SQLite file first, and a `postgres://` URL second",
            )),
        }
    })
}
