//! Finds out whether a pooler is between a connection and its server, without causing an error in the server's log.

use std::time::Duration;

use tokio::time::sleep;
use zctor::extend::LogEntry;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::{Statement, TIMEOUT};
use super::{Target, process_id};
use crate::base::backoff::Backoff;

/// A closed connection's session has about 5 s to end.
const LOOKS: u32 = 16;
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(5), Duration::from_millis(500));

/// Returns true if no pooler is found. No other statement may be in flight, or prepared.
pub(super) async fn is_direct(
    connection: &Connection,
    has_own_session: bool,
) -> Result<bool, Fault> {
    let is_own = has_own_session
        || process_id::announced(connection.client()).await == Some(process(connection).await?);
    Ok(is_own && !is_pgpool(connection).await?)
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

/// Checks a new connection of a program that has called it direct, although a proxy may replace its process ID.
///
/// The claim is not enough. A pooler can give a client another client's prepared statement of the same name,
/// or mix up overlapping statements, and either could store wrong rows.
pub(super) async fn verify_claim(connection: &Connection, target: &Target) {
    match has_own_session(connection, target).await {
        Ok(true) => connection.note_own_session(),
        Ok(false) if target.withdraw_direct_claim() => target.report(
            LogEntry::warn("durable"),
            format_args!(
                "`direct_connection` is ignored, because a pooler keeps the sessions of the store {target}; \
                 remove that call, or connect to an address without a pooler"
            ),
        ),
        // The connection is considered pooled, which is always safe.
        Ok(false) | Err(_) => {}
    }
}

/// Opens and closes a second connection. Without a pooler, its session ends too, and the first keeps its own.
async fn has_own_session(connection: &Connection, target: &Target) -> Result<bool, Fault> {
    let own = process(connection).await?;
    if process_id::announced(connection.client()).await == Some(own) {
        return Ok(true);
    }
    let second = Connection::open(&target.of_host(connection.host())).await;
    let second = second.map_err(Fault::Unsent)?;
    let other = process(&second).await?;
    drop(second);
    let select = Statement::new(format!(
        "SELECT pg_backend_pid(), EXISTS (SELECT FROM pg_stat_activity WHERE pid = {other})"
    ));
    for look in 0..LOOKS {
        let row = connection.query_one(&select).await?;
        if other == own || row.try_get::<_, i32>(0)? != own {
            break;
        } else if !row.try_get::<_, bool>(1)? {
            return Ok(true);
        }
        sleep(BACKOFF.nth(look)).await;
    }
    Ok(false)
}

async fn process(connection: &Connection) -> Result<i32, Fault> {
    let select = Statement::new("SELECT pg_backend_pid()");
    Ok(connection.query_one(&select).await?.try_get(0)?)
}
