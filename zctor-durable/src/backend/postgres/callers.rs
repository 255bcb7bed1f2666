//! Keeps the store's functions from the roles that cannot open the store.
//!
//! This is no migration, because a restore without privileges opens the functions again.

use std::time::Duration;

use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::Target;
use super::connection::Connection;
use super::errors::Fault;
use super::schema::{CREATION, fill_in, in_turn, restrictions};
use super::statement::Statement;

/// Restricts the functions that this role owns. A node works without that, so a refusal is only logged.
pub(super) async fn restrict(
    connection: &Connection,
    target: &Target,
    wait: Duration,
) -> Result<(), Fault> {
    match try_restrict(connection, target.schema(), wait).await {
        Err(fault) if !fault.needs_new_connection() => {
            let error = fault.explain("change rights in", target);
            target.report(
                LogEntry::warn("durable"),
                format_args!(
                    "other roles than the service's may still call the store's functions ({error}); have an \
                     administrator run the SQL that `zctor-durable schema {}` prints",
                    plain(target.schema())
                ),
            );
            Ok(())
        }
        result => result,
    }
}

async fn try_restrict(connection: &Connection, schema: &str, wait: Duration) -> Result<(), Fault> {
    let select = Statement::new(fill_in(&restrictions("false"), schema));
    if connection.query(&select).await?.is_empty() {
        return Ok(());
    }
    let sql = fill_in("DO $callers$\n{callers}$callers$;", schema);
    connection.run_script(&in_turn(&sql, wait), CREATION).await
}
