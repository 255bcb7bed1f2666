//! The statements that measure, rebuild and drop indexes, and that cancel a rebuild which does harm.

use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::select;
use tokio::time::sleep;
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::remedy::Index;
use crate::backend::postgres::connection::Connection;
use crate::backend::postgres::errors::Fault;
use crate::backend::postgres::indexes::LONGEST_BUILD;
use crate::backend::postgres::pool::ConnectionUse;
use crate::backend::postgres::schema::{fill_in, literal};
use crate::backend::postgres::statement::{Statement, TIMEOUT};
use crate::backend::postgres::tables::obstacles::is_repacking;
use crate::backend::postgres::tables::partitions::tree;
use crate::backend::postgres::{Shared, Target};

/// Begins each rebuild, so that any node recognizes it in `pg_stat_activity`.
const MARK: &str = "/* zctor: bloat */";

/// The pause between two searches for a session that this node's statement blocks.
const WATCH: Duration = Duration::from_secs(1);

/// Returns the indexes. First it cancels any node's harmful rebuild, which outlives a node that is killed.
pub(super) async fn survey(shared: &Shared, timeout: Duration) -> Result<Vec<Index>, Fault> {
    let mut turn = shared.pool.turn(ConnectionUse::Survey).await;
    let found = async {
        let connection = turn.connection().await?;
        cancel_harmful(connection, MARK, timeout).await?;
        indexes(connection, &shared.pool.target).await
    };
    let found = found.await;
    turn.end(found.as_ref().err());
    found
}

/// Runs `sql` on the index. Returns false if another node was faster, or if the store closes.
pub(super) async fn run(
    shared: &Shared,
    index: &Index,
    sql: &str,
    timeout: Duration,
) -> Result<bool, Fault> {
    let target = &shared.pool.target;
    let Some(mut closing) = shared.pool.closing() else {
        return Ok(false);
    };
    // A build can take minutes. And the pool's connections may all wait for the lock that the watchdog must free.
    let worker = Connection::open(target).await.map_err(Fault::Unsent)?;
    let watchdog = Connection::open(target).await.map_err(Fault::Unsent)?;
    // Two rebuilds of one table deadlock.
    let current = indexes(&worker, target).await?;
    let is_due = (current.iter()).any(|now| now.name == index.name && now.bytes >= index.bytes);
    if !is_due || closing.has_changed().unwrap_or(true) {
        return Ok(false);
    }
    let marked = format!("{MARK} {sql}");
    let watched = async {
        let watching = pin!(watch(watchdog, target, &marked, timeout));
        select(watching, pin!(closing.changed())).await;
    };
    let statement = worker.run_script(&marked, LONGEST_BUILD).boxed();
    match worker.read(statement, watched, false).await {
        Err(_) if shared.pool.closing().is_none() => return Ok(false),
        result => result?,
    }
    let news = format_args!("the store {target} has run `{}`", plain(sql));
    target.report(LogEntry::info("durable"), news);
    Ok(true)
}

async fn indexes(connection: &Connection, target: &Target) -> Result<Vec<Index>, Fault> {
    let select = include_str!("../sql/bloat.sql")
        .replace("{tree}", &tree("root.oid"))
        .replace("{is_repacking}", &is_repacking("t.oid"));
    let select = Statement::new(fill_in(&select, target.schema()));
    let rows = connection.query(&select).await?;
    let indexes = rows.iter().map(|row| {
        Ok(Index {
            name: row.try_get(0)?,
            is_leftover: row.try_get(1)?,
            is_managed: row.try_get(2)?,
            bytes: row.try_get(3)?,
            table_bytes: row.try_get(4)?,
        })
    });
    indexes.collect()
}

/// Never ends, and replaces a connection that fails.
async fn watch(mut connection: Connection, target: &Target, statement: &str, timeout: Duration) {
    loop {
        sleep(WATCH).await;
        let cancelled = cancel_harmful(&connection, statement, timeout).await;
        if cancelled.is_err_and(|fault| fault.needs_new_connection())
            && let Ok(new) = Connection::open(target).await
        {
            connection = new;
        }
    }
}

/// Cancels the statements with this beginning that do harm: see `sql/harmful_rebuilds.sql`.
async fn cancel_harmful(
    connection: &Connection,
    beginning: &str,
    timeout: Duration,
) -> Result<(), Fault> {
    let sql = include_str!("../sql/harmful_rebuilds.sql")
        .replace("{milliseconds}", &timeout.as_millis().to_string())
        .replace("{beginning}", &literal(beginning));
    connection.query_script(&sql, TIMEOUT).await.map(drop)
}
