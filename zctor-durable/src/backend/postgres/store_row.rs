//! Checks the one row of `zctor_store`, which has the store's ID and format.

use tokio_postgres::Row;
use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;
use crate::backend::migration::FORMAT;

/// `schema` is quoted, here and below.
pub(super) fn select(schema: &str) -> Statement<'static> {
    // A later format may have other columns.
    Statement::new(format!("SELECT * FROM {schema}.zctor_store"))
}

pub(super) async fn read(connection: &Connection, schema: &str) -> Result<Vec<Row>, Fault> {
    connection.query(&select(schema)).await
}

pub(super) fn ids(rows: &[Row]) -> Result<Vec<String>, Fault> {
    rows.iter().map(|row| Ok(row.try_get("id")?)).collect()
}

/// Fails unless there is one row, with a known format.
pub(super) fn check(rows: &[Row], schema: &str) -> Result<(), Fault> {
    match rows {
        [row] => check_format(row.try_get("format")?),
        [] => Err(Fault::Unfit(
            "a row of its own tables is missing; restore a backup, because `zctor_store` is empty"
                .into(),
        )),
        _ => Err(Fault::Unfit(format!(
            "its table `zctor_store` has {} rows instead of one, with the IDs {}, as after a restore of \
             data into another store; stop all nodes, keep the ID that came with the data, and remove any \
             other with `DELETE FROM {schema}.zctor_store WHERE id = '…'`, which deletes no state or message",
            rows.len(),
            plain(&ids(rows)?.join(" and "))
        ))),
    }
}

fn check_format(format: i32) -> Result<(), Fault> {
    match format {
        FORMAT => Ok(()),
        other => Err(Fault::Unfit(format!(
            "it has format {other}, and this version of zctor-durable knows only format {FORMAT}; \
             run the newer version that has written it"
        ))),
    }
}
