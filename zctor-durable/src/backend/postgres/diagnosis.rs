//! Asks the server why the store's statements wait.

use std::time::{Duration, Instant};

use tokio_postgres::{Error, Row};
use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::Fault;
use super::flaws;
use super::statement::Statement;
use crate::backend::diagnosis::{Cause, Holder};
use crate::base::time::WallTime;

const SLOW_TRIP: Duration = Duration::from_millis(200);

/// `schema` is not quoted.
pub(super) async fn cause(connection: &Connection, schema: &str) -> Result<Option<Cause>, Fault> {
    let begun = Instant::now();
    let found = among_sessions(connection, schema).await?;
    if begun.elapsed() >= SLOW_TRIP && matches!(found, None | Some(Cause::Snapshot { .. })) {
        let begun = Instant::now();
        connection.query(&Statement::new("SELECT")).await?;
        if begun.elapsed() >= SLOW_TRIP {
            return Ok(Some(Cause::Latency));
        }
    }
    if found.is_some() {
        return Ok(found);
    }
    let flaw = flaws::hindrance(connection, schema).await?;
    Ok(flaw.map(Cause::Altered))
}

async fn among_sessions(connection: &Connection, schema: &str) -> Result<Option<Cause>, Fault> {
    let mut select = Statement::new(include_str!("sql/diagnosis.sql"));
    let Some(row) = connection.query(select.bind(schema)).await?.pop() else {
        return Ok(None);
    };
    let subject = row.try_get::<_, Option<&str>>(1)?.map(plain);
    let holder = holder(&row)?;
    Ok(Some(match row.try_get(0)? {
        "standby" => Cause::Standby(subject.unwrap_or_default()),
        "lock" => Cause::Lock {
            holder,
            table: subject,
        },
        _ => Cause::Snapshot { holder },
    }))
}

fn holder(row: &Row) -> Result<Holder, Error> {
    let name = text(row, "name")?;
    let (name, remedy) = match row.try_get("holder")? {
        "prepared" => (
            format!("the prepared transaction {name}"),
            format!(
                "let its transaction manager finish it, or if its changes are not wanted, run `ROLLBACK PREPARED {name}` in the database `{}`",
                text(row, "database")?
            ),
        ),
        "feedback" => (
            format!("the standby {name}"),
            "end its long queries and let it catch up, or turn its `hot_standby_feedback` off"
                .to_owned(),
        ),
        "slot" => (
            format!("the unused replication slot {name}"),
            format!(
                "start its standby, or if that is gone, run `SELECT pg_drop_replication_slot({name})`"
            ),
        ),
        "setting" => (format!("the setting {name}"), "set it to 0".to_owned()),
        _ => (session(row)?, "let it finish, or end it".to_owned()),
    };
    Ok(Holder { name, remedy })
}

fn text(row: &Row, column: &str) -> Result<String, Error> {
    let text: Option<&str> = row.try_get(column)?;
    Ok(plain(text.unwrap_or_default()))
}

/// Describes the session of a row with the columns `pid`, `application_name` and `usename`.
pub(super) fn session(row: &Row) -> Result<String, Error> {
    let Some(pid) = row.try_get::<_, Option<i32>>("pid")? else {
        return Ok("a prepared transaction".to_owned());
    };
    let (application, role) = (text(row, "application_name")?, text(row, "usename")?);
    let separator = if application.is_empty() { "" } else { ", " };
    Ok(format!(
        "the session {pid} ({application}{separator}as {role})"
    ))
}

pub(super) async fn record_loss(
    connection: &Connection,
    schema: &str,
    at: Option<WallTime>,
) -> Result<(), Fault> {
    let begin = format!("WHERE {schema}.zctor_begin_write_1()");
    let mut statement = Statement::new(match at {
        Some(_) => {
            format!("INSERT INTO {schema}.zctor_losses SELECT $1 {begin} ON CONFLICT DO NOTHING")
        }
        None => format!("DELETE FROM {schema}.zctor_losses {begin}"),
    });
    if let Some(at) = at {
        statement.bind(at);
    }
    connection.query(&statement).await.map(drop)
}
