//! Checks a database before a node uses it, and migrates its store.

use std::time::Duration;

use tokio::time::sleep;
use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::{Fault, ISOLATION_REMEDY};
use super::migrations::{
    FOR_JOBS, MIGRATIONS, Need, is_for_workers, is_optional, required, risk_without,
};
use super::schema::{
    self, ATTEMPTS, CREATION, Index, PAUSE, RECORDED, TURN, fill_in, identifier, in_turn,
};
use super::statement::Statement;
use super::{Target, callers, flaws, indexes, published, store_row};
use crate::backend::migration::Migration;
use crate::base::error::ErrorKind;

/// The first version with `gen_random_uuid`, as in `server_version_num`.
const OLDEST_SERVER: i32 = 130_000;

/// The wait for another node that applies an optional migration.
const BRIEF_TURN: Duration = Duration::from_secs(5);

/// A setting of the server, and the event in which it loses commits.
type Risk = (&'static str, &'static str);

/// How far a schema is migrated. `sql/migrate.sql` finds that out again, under its lock.
struct Progress {
    has_store: bool,
    may_migrate: bool,
    applied: usize,
}

impl Progress {
    async fn of(connection: &Connection, schema: &str) -> Result<Progress, Fault> {
        let select = "SELECT {has_store}, {may_migrate}, {recognized}, {has_list}";
        let select = Statement::new(fill_in(select, schema));
        let found = connection.query_one(&select).await?;
        let recognized: i32 = found.try_get(2)?;
        let mut recorded = 0;
        if recognized == 3 && found.try_get(3)? {
            let select = Statement::new(fill_in(RECORDED, schema));
            recorded = connection.query_one(&select).await?.try_get(0)?;
        }
        Ok(Progress {
            has_store: found.try_get(0)?,
            may_migrate: found.try_get(1)?,
            applied: recognized.max(recorded) as usize,
        })
    }
}

/// Checks the database, and creates or migrates the store. Returns the settings that can lose commits.
pub(super) async fn prepare(
    connection: &Connection,
    target: &Target,
    migrations: &[Migration],
) -> Result<Vec<Risk>, Fault> {
    let risks = check_settings(connection).await?;
    let schema = target.schema();
    let progress = Progress::of(connection, schema).await?;
    let required = required(migrations);
    let wait = if progress.applied < required {
        TURN
    } else {
        BRIEF_TURN
    };
    let sql = |count| in_turn(&schema::migrate(schema, &migrations[..count]), wait);
    if !progress.has_store {
        connection
            .run_script(&sql(migrations.len()), CREATION)
            .await?;
        check_row(connection, target).await?;
    } else {
        // First, because a migration would get in the way of a restore.
        check_row(connection, target).await?;
        let missing = migrations.get(progress.applied..).unwrap_or_default();
        if let Some(needed) = missing.iter().find(|it| !is_optional(it)) {
            migrate(connection, schema, &sql(required), needed.name).await?;
        }
        // One by one, so that a failure does not undo the migrations before it.
        for at in progress.applied.max(required)..migrations.len() {
            if !add_optional(
                connection,
                target,
                &progress,
                &sql(at + 1),
                &migrations[at..],
            )
            .await?
            {
                break;
            }
        }
    }
    callers::restrict(connection, target, wait).await?;
    flaws::check(connection, target).await?;
    let wanted = migrations.iter().filter(|it| !is_for_workers(it));
    indexes::complete(connection, target, wanted.filter_map(Index::of).collect()).await?;
    Ok(risks)
}

/// Applies the migration for jobs if the start has skipped it, and begins to build the indexes of workers.
pub(super) async fn prepare_jobs(connection: &Connection, target: &Target) -> Result<(), Fault> {
    require(&FOR_JOBS, connection, target).await?;
    let wanted = MIGRATIONS.iter().filter(|it| is_for_workers(it));
    indexes::complete(connection, target, wanted.filter_map(Index::of).collect()).await
}

/// Applies an optional migration that the start has skipped, or fails with the remedy.
pub(super) async fn require(
    need: &Need,
    connection: &Connection,
    target: &Target,
) -> Result<(), Fault> {
    let schema = target.schema();
    let may_migrate = fill_in("{may_migrate}", schema);
    let select = Statement::new(format!(
        "SELECT {}, {may_migrate}",
        schema::meets(schema, need)
    ));
    let found = connection.query_one(&select).await?;
    match (found.try_get(0)?, found.try_get(1)?) {
        (true, _) => Ok(()),
        (false, false) => Err(without(need, target, "this role may not change the schema")),
        (false, true) => {
            // A later migration could fail, and would undo this one.
            let count = MIGRATIONS.partition_point(|it| it.name <= need.migration);
            let sql = in_turn(&schema::migrate(schema, &MIGRATIONS[..count]), TURN);
            let change = Box::pin(run_migration(connection, &sql));
            match published::watch(connection, target, change).await {
                Err(fault) if fault.kind() != ErrorKind::Unavailable => {
                    let cause = fault.explain("migrate", target).to_string();
                    Err(without(need, target, &cause))
                }
                result => result,
            }
        }
    }
}

pub(super) fn without(Need { of, migration, .. }: &Need, target: &Target, cause: &str) -> Fault {
    Fault::Unfit(format!(
        "{of} need the migration `{migration}` ({cause}); have an administrator run the SQL that \
         `zctor-durable schema {}` prints, which disturbs no running node, and try again",
        plain(target.schema())
    ))
}

/// Applies the first missing migration, or logs why this node starts without them and returns false.
async fn add_optional(
    connection: &Connection,
    target: &Target,
    progress: &Progress,
    sql: &str,
    missing: &[Migration],
) -> Result<bool, Fault> {
    let cause = if progress.may_migrate {
        match connection.run_script(sql, CREATION).await {
            Err(fault) if !fault.needs_new_connection() => {
                fault.explain("migrate", target).to_string()
            }
            result => return result.map(|()| true),
        }
    } else {
        "its role may not change the schema".to_owned()
    };
    let names = Vec::from_iter(missing.iter().map(|it| it.name)).join("` and `");
    let mut risks = Vec::from_iter(missing.iter().map(risk_without));
    risks.dedup();
    let risks = risks.join(", and ");
    let plural = if missing.len() > 1 { "s" } else { "" };
    let own = if progress.may_migrate {
        "the next start of a node tries again, or "
    } else {
        ""
    };
    target.report(
        LogEntry::warn("durable"),
        format_args!(
            "this node cannot apply the optional migration{plural} `{names}` ({cause}), so {risks}; {own}have an \
             administrator run the SQL that `zctor-durable schema {}` prints, and then restart each node",
            plain(target.schema())
        ),
    );
    Ok(false)
}

async fn check_row(connection: &Connection, target: &Target) -> Result<(), Fault> {
    let schema = target.schema();
    let select = store_row::select(&identifier(schema));
    let mut rows = connection.query(&select).await?;
    if rows.is_empty() {
        connection
            .run_script(&in_turn(&schema::identify(schema), TURN), CREATION)
            .await?;
        rows = connection.query(&select).await?;
        let warning =
            format_args!("the store {target} had tables but no rows, so it starts as a new store");
        target.report(LogEntry::warn("durable"), warning);
    }
    store_row::check(&rows, &identifier(schema))
}

async fn migrate(
    connection: &Connection,
    schema: &str,
    sql: &str,
    missing: &str,
) -> Result<(), Fault> {
    match run_migration(connection, sql).await {
        Err(fault) if fault.is_missing_right() => Err(Fault::Unfit(format!(
            "its schema is from an earlier release, or was renamed or copied, and this role may \
             not apply the migration `{missing}`; have an administrator run the SQL that \
             `zctor-durable schema {}` prints, which includes the grants, and disturbs no running node",
            plain(schema)
        ))),
        result => result,
    }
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
    match (found.try_get(4)?, found.try_get(5)?) {
        ("off", _) => risks.push(("`synchronous_commit` is off", "a crash of the server")),
        ("local", true) => risks.push((
            "`synchronous_commit` is `local`",
            "a fail-over to its synchronous standby",
        )),
        _ => {}
    }
    Ok(risks)
}

/// Fails unless the schema has a store with all required migrations.
pub(super) async fn require_current(connection: &Connection, schema: &str) -> Result<(), Fault> {
    let name = plain(schema);
    match Progress::of(connection, schema).await?.applied {
        0 => Err(Fault::Unfit(format!(
            "the schema `{name}` has no store; check the URL's database and `schema`"
        ))),
        applied if applied < required(MIGRATIONS) => Err(Fault::Unfit(format!(
            "its schema is from an earlier release; start a node of this release, or run the SQL that \
             `zctor-durable schema {name}` prints, which disturbs no running node"
        ))),
        _ => Ok(()),
    }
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

/// Returns true if the store has this function of an optional migration. The answer can change while a node runs,
/// because an administrator or another node may apply the migration, and a restore may undo it.
pub(super) async fn has_function(
    connection: &Connection,
    schema: &str,
    function: &str,
) -> Result<bool, Fault> {
    let select = Statement::new(format!("SELECT {}", schema::has(schema, function)));
    Ok(connection.query_one(&select).await?.try_get(0)?)
}
