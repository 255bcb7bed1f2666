//! Checks a database before a node uses it, and migrates its store.

use std::time::Duration;

use tokio::time::sleep;
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::{Fault, ISOLATION_REMEDY};
use super::migrations::{MIGRATIONS, is_for_workers};
use super::schema::{
    self, ATTEMPTS, CREATION, Index, PAUSE, TURN, fill_in, has, identifier, in_turn,
};
use super::statement::Statement;
use super::{Target, callers, flaws, indexes, rights, store_row};
use crate::backend::migration::Migration;

/// The first version with `gen_random_uuid`, as in `server_version_num`.
const OLDEST_SERVER: i32 = 130_000;

/// The wait for the lock of all stores, when a node could start without the work that needs it.
const BRIEF_TURN: Duration = Duration::from_secs(5);

/// A setting of the server, and the event in which it loses commits.
type Risk = (&'static str, &'static str);

/// Checks the database, and creates or migrates the store. Returns the settings that can lose commits.
pub(super) async fn prepare(
    connection: &Connection,
    target: &Target,
    migrations: &[Migration],
) -> Result<Vec<Risk>, Fault> {
    let risks = check_settings(connection).await?;
    let schema = target.schema();
    let has_store = fill_in("{has_store}", schema);
    let wait = if is_true(connection, &has_store).await? {
        upgrade(connection, target, migrations).await?;
        BRIEF_TURN
    } else {
        let create = in_turn(&schema::migrate(schema, migrations), TURN);
        connection.run_script(&create, CREATION).await?;
        TURN
    };
    let rows = store_row::read(connection, &identifier(schema)).await?;
    store_row::check(&rows, &identifier(schema))?;
    callers::restrict(connection, target, wait).await?;
    flaws::check(connection, target).await?;
    let wanted = migrations.iter().filter(|it| !is_for_workers(it));
    indexes::complete(connection, target, wanted.filter_map(Index::of).collect()).await?;
    Ok(risks)
}

/// Begins to build the indexes of workers.
pub(super) async fn prepare_jobs(connection: &Connection, target: &Target) -> Result<(), Fault> {
    let wanted = MIGRATIONS.iter().filter(|it| is_for_workers(it));
    indexes::complete(connection, target, wanted.filter_map(Index::of).collect()).await
}

/// Gives an existing store its row and its missing migrations. A role that may not do that changes nothing.
async fn upgrade(
    connection: &Connection,
    target: &Target,
    migrations: &[Migration],
) -> Result<(), Fault> {
    let schema = target.schema();
    let rows = store_row::read(connection, &identifier(schema)).await?;
    if !rows.is_empty() {
        store_row::check(&rows, &identifier(schema))?;
    }
    let missing = migrations.get(applied(connection, schema).await?);
    if let Some(missing) = missing
        && !is_true(connection, &fill_in("{may_migrate}", schema)).await?
    {
        let cause = "it does not own the tables, or may not create objects in the schema";
        return Err(may_not_apply(missing, cause, schema));
    }
    // Before the migrations, because they would get in the way of a restore.
    if rows.is_empty() {
        identify(connection, target).await?;
    }
    let Some(missing) = missing else {
        return Ok(());
    };
    let sql = in_turn(&schema::migrate(schema, migrations), TURN);
    match run_migration(connection, &sql).await {
        Err(fault) if fault.is_missing_right() => {
            Err(may_not_apply(missing, &fault.server_message(), schema))
        }
        Err(fault) if fault.is_lock_timeout() => Err(Fault::Busy(format!(
            "another session has kept a lock that its migrations need, during {ATTEMPTS} attempts, as an open \
             transaction with `to_sql` does; find that session in `pg_stat_activity`, and start again when \
             its transaction has ended"
        ))),
        result => result,
    }
}

/// Returns the number of the applied migrations. `sql/migrate.sql` reads it again, under its lock.
async fn applied(connection: &Connection, schema: &str) -> Result<usize, Fault> {
    if !is_true(connection, &fill_in("{has_list}", schema)).await? {
        return Ok(0);
    }
    rights::require(connection, schema, rights::TO_START).await?;
    let select = Statement::new(fill_in(&schema::recorded(), schema));
    Ok(connection.query_one(&select).await?.try_get::<_, i32>(0)? as usize)
}

async fn is_true(connection: &Connection, condition: &str) -> Result<bool, Fault> {
    let select = Statement::new(format!("SELECT {condition}"));
    Ok(connection.query_one(&select).await?.try_get(0)?)
}

fn may_not_apply(missing: &Migration, cause: &str, schema: &str) -> Fault {
    Fault::Unfit(format!(
        "its schema is from an earlier release, or was renamed or copied, and this role may not apply the \
         migrations from `{}` on ({cause}); have the owner of its tables and functions, or a superuser, run \
         the SQL that `zctor-durable schema {}` prints, \
         which includes the grants and disturbs no running node, and start again",
        missing.name,
        plain(schema)
    ))
}

async fn identify(connection: &Connection, target: &Target) -> Result<(), Fault> {
    let sql = in_turn(&schema::identify(target.schema()), TURN);
    connection.run_script(&sql, CREATION).await?;
    let warning =
        format_args!("the store {target} had tables but no rows, so it starts as a new store");
    target.report(LogEntry::warn("durable"), warning);
    Ok(())
}

async fn run_migration(connection: &Connection, sql: &str) -> Result<(), Fault> {
    let mut attempt = 1;
    loop {
        match connection.run_script(sql, CREATION).await {
            Err(fault) if fault.is_lock_timeout() && attempt < ATTEMPTS => sleep(PAUSE).await,
            result => return result,
        }
        attempt += 1;
    }
}

async fn check_settings(connection: &Connection) -> Result<Vec<Risk>, Fault> {
    let select = Statement::new(
        "SELECT current_setting('server_version_num')::integer, current_setting('server_encoding'),
            current_setting('transaction_isolation'), current_setting('fsync'),
            current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> ''",
    );
    let found = connection.query_one(&select).await?;
    check_server(found.try_get(0)?, found.try_get(1)?, found.try_get(2)?)?;
    let mut risks = Vec::new();
    if found.try_get::<_, &str>(3)? == "off" {
        risks.push(("`fsync` is off", "a crash of the server"));
    }
    // `zctor_begin_write_1` raises `off` to `on`.
    if let ("local", true) = (found.try_get(4)?, found.try_get(5)?) {
        risks.push((
            "`synchronous_commit` is `local`",
            "a fail-over to its synchronous standby",
        ));
    }
    Ok(risks)
}

/// Fails unless the schema has a store with the functions for lookups. It may lack later migrations.
pub(super) async fn require_lookups(connection: &Connection, schema: &str) -> Result<(), Fault> {
    let name = plain(schema);
    if !is_true(connection, &fill_in("{has_store}", schema)).await? {
        return Err(Fault::Unfit(format!(
            "the schema `{name}` has no store; check the URL's database and `schema`"
        )));
    }
    if !is_true(connection, &has(schema, "zctor_letters_1")).await? {
        return Err(Fault::Unfit(format!(
            "its schema is from an earlier release, or was renamed or copied; start a node of this release, \
             or run the SQL that `zctor-durable schema {name}` prints"
        )));
    }
    Ok(())
}

fn check_server(version: i32, encoding: &str, isolation: &str) -> Result<(), Fault> {
    Err(Fault::Unfit(if version < OLDEST_SERVER {
        let (version, oldest) = (version / 10_000, OLDEST_SERVER / 10_000);
        format!("the server is PostgreSQL {version}; use version {oldest} or later")
    } else if encoding != "UTF8" {
        format!(
            "the database has the encoding {}; create one with `ENCODING 'UTF8'`",
            plain(encoding)
        )
    } else if matches!(isolation, "repeatable read" | "serializable") {
        format!("the isolation level is {isolation}; {ISOLATION_REMEDY}")
    } else {
        return Ok(());
    }))
}
