//! Rebuilds the bloated indexes of the tables whose rows come and go.
//!
//! Vacuum reuses only those pages of an index that are wholly empty. If keys ascend and old keys still get calls,
//! each old page keeps a few receipts, and their index grows to over ten times its compact size. A long timer
//! among many short ones has the same effect. A table reuses all of its free space, so it is the yardstick.
//!
//! Each node checks by itself, and skips a table that another node's rebuild has locked.

mod remedy;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, select};
use tokio::time::{Instant, sleep};
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use self::remedy::{Index, Remedy, WorkingSizes};
use super::connection::Connection;
use super::errors::Fault;
use super::indexes::LONGEST_BUILD;
use super::pool::ConnectionUse;
use super::schema::{fill_in, literal};
use super::statement::{Statement, TIMEOUT};
use super::tables::obstacles::is_repacking;
use super::{Shared, Target};

/// Begins each rebuild, so that any node recognizes it in `pg_stat_activity`.
const MARK: &str = "/* zctor: bloat */";

/// The pause between two searches for a session that this node's statement blocks.
const WATCH: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(in crate::backend) struct Pace {
    /// The pause between two checks.
    pub(in crate::backend) interval: Duration,
    /// A rebuild that is older than this, and waits for another transaction, is cancelled.
    pub(in crate::backend) rebuild_timeout: Duration,
    /// The timeout for dropping a leftover, which does nothing but wait.
    pub(in crate::backend) drop_timeout: Duration,
    /// The pause of rebuilds after a warning. A failure may have cost the server most of a build.
    pub(in crate::backend) after_warning: Duration,
}

impl Pace {
    pub(in crate::backend) const DEFAULT: Pace = Pace {
        // A queue regains its working size within a few of autovacuum's minutes. A multiple of
        // that minute could meet a running vacuum each time.
        interval: Duration::from_secs(310),
        rebuild_timeout: Duration::from_secs(5 * 60),
        drop_timeout: Duration::from_secs(10),
        after_warning: Duration::from_secs(6 * 60 * 60),
    };
}

/// Runs until the store's thread ends.
pub(super) async fn limit(shared: Arc<Shared>, pace: Pace) {
    let target = &shared.pool.target;
    let mut sizes = WorkingSizes::default();
    let mut paused_until = Instant::now();
    loop {
        sleep(pace.interval).await;
        // A rebuild outlives the node that has begun it.
        cancel_harmful(&shared, MARK, pace.rebuild_timeout).await;
        let found = on_survey_connection(&shared, |connection, shared| {
            indexes(connection, &shared.pool.target).boxed()
        });
        // The commits report an outage, and the next check repeats this one.
        let found = found.await.unwrap_or_default().into_iter();
        let due = Vec::from_iter(found.filter_map(|index| Some((sizes.remedy(&index)?, index))));
        // Only one, because another node may begin on the next index meanwhile.
        let Some((remedy, index)) = due.into_iter().next() else {
            continue;
        };
        let rebuild = format!("REINDEX INDEX CONCURRENTLY {}", index.name);
        let cause = match remedy {
            Remedy::Drop => {
                let sql = format!("DROP INDEX CONCURRENTLY IF EXISTS {}", index.name);
                // The failed rebuild has given the warning.
                let _ = run(&shared, &index, &sql, pace.drop_timeout).await;
                continue;
            }
            _ if Instant::now() < paused_until => continue,
            Remedy::Advise => "a node leaves partitions, and tables of other roles, to you".into(),
            Remedy::Rebuild => match run(&shared, &index, &rebuild, pace.rebuild_timeout).await {
                Ok(()) => {
                    sizes.note_rebuild(index);
                    continue;
                }
                Err(Fault::Unsent(_)) => continue,
                Err(fault) if fault.needs_new_connection() => continue,
                Err(fault) if fault.is_statement_timeout() => {
                    "this node's attempt has met a long transaction or a lock, or exceeded `statement_timeout`".into()
                }
                Err(fault) => fault.explain("rebuild an index in", target).to_string(),
            },
        };
        paused_until = Instant::now() + pace.after_warning;
        let text = format_args!(
            "an index of the store {target} is bloated to {} KiB, so let its owner run `{}`, which \
             blocks no commit: {cause}",
            index.bytes >> 10,
            plain(&rebuild),
        );
        target.report(LogEntry::warn("durable"), text);
    }
}

async fn indexes(connection: &Connection, target: &Target) -> Result<Vec<Index>, Fault> {
    let select = fill_in(include_str!("../sql/bloat.sql"), target.schema());
    let select = Statement::new(select.replace("{is_repacking}", &is_repacking("t.oid")));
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

/// Runs `sql` on a separate connection, because a build can take minutes.
async fn run(shared: &Shared, index: &Index, sql: &str, timeout: Duration) -> Result<(), Fault> {
    let target = &shared.pool.target;
    let connection = Connection::open(target).await.map_err(Fault::Unsent)?;
    // Another node may have been faster during the login, and two rebuilds of one table deadlock.
    let current = indexes(&connection, target).await?;
    if !(current.iter()).any(|now| now.name == index.name && now.bytes >= index.bytes) {
        return Ok(());
    }
    let marked = format!("{MARK} {sql}");
    let statement = pin!(connection.run_script(&marked, LONGEST_BUILD));
    let watchdog = pin!(async {
        loop {
            sleep(WATCH).await;
            cancel_harmful(shared, &marked, timeout).await;
        }
    });
    select(statement, watchdog).await.factor_first().0?;
    let news = format_args!("the store {target} has run `{}`", plain(sql));
    target.report(LogEntry::info("durable"), news);
    Ok(())
}

/// Cancels the statements with this beginning that do harm: see `sql/harmful_rebuilds.sql`.
async fn cancel_harmful(shared: &Shared, beginning: &str, timeout: Duration) {
    let sql = include_str!("../sql/harmful_rebuilds.sql")
        .replace("{milliseconds}", &timeout.as_millis().to_string())
        .replace("{beginning}", &literal(beginning));
    let cancelled = on_survey_connection(shared, move |connection, _| {
        Box::pin(async move { connection.query_script(&sql, TIMEOUT).await })
    });
    // The next call repeats it.
    let _ = cancelled.await;
}

async fn on_survey_connection<T>(
    shared: &Shared,
    work: impl for<'a> FnOnce(&'a Connection, &'a Shared) -> BoxFuture<'a, Result<T, Fault>>,
) -> Result<T, Fault> {
    let mut turn = shared.pool.turn(ConnectionUse::Survey).await;
    let result = match turn.connection().await {
        Ok(connection) => work(connection, shared).await,
        Err(fault) => Err(fault),
    };
    turn.end(result.as_ref().err());
    result
}
