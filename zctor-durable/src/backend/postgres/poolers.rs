//! Finds out whether a pooler is between a connection and its server, without causing an error in the server's log.

use super::connection::Connection;
use super::errors::Fault;
use super::process_id;
use super::statement::{Statement, TIMEOUT};

/// Returns true if no pooler is found. No other statement may be in flight, or prepared.
pub(super) async fn is_direct(connection: &Connection) -> Result<bool, Fault> {
    let select = Statement::new("SELECT pg_backend_pid()");
    let process = connection.query_one(&select).await?.try_get(0)?;
    let announced = process_id::announced(connection.client()).await;
    Ok(announced == Some(process) && !is_pgpool(connection).await?)
}

/// Pgpool-II announces a real process ID, and its `SHOW pool_version` is an error anywhere else.
///
/// But it keeps a list of the prepared statements, and does not pass on the message Close for a name that
/// is missing there. It also looks only at the first command of a script. So a statement that a script has
/// deallocated and prepared again survives its Close only behind Pgpool-II.
async fn is_pgpool(connection: &Connection) -> Result<bool, Fault> {
    let client = connection.client();
    let names = Statement::new("SELECT quote_ident(name) FROM pg_prepared_statements");
    let probe = connection
        .within(TIMEOUT, client.prepare_typed(&names.sql(), &[]))
        .await?;
    let name: String = connection.query_one(&names).await?.try_get(0)?;
    let script = Statement::new(format!("DEALLOCATE {name}; PREPARE {name} AS SELECT")).sql();
    connection
        .within(TIMEOUT, client.simple_query(&script))
        .await?;
    drop(probe);
    let has_survived = !connection.query(&names).await?.is_empty();
    if has_survived {
        // The session's next client may use the same name.
        let script = Statement::new("DEALLOCATE ALL").sql();
        connection
            .within(TIMEOUT, client.simple_query(&script))
            .await?;
    }
    Ok(has_survived)
}
