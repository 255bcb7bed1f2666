//! Asks the server why the store's statements wait.

use std::time::{Duration, Instant};

use tokio_postgres::{Error, Row};
use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;
use crate::backend::diagnosis::Cause;
use crate::time::WallTime;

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
    Ok(found)
}

async fn among_sessions(connection: &Connection, schema: &str) -> Result<Option<Cause>, Fault> {
    let mut select = Statement::new(include_str!("sql/diagnosis.sql"));
    let Some(row) = connection.query(select.bind(schema)).await?.pop() else {
        return Ok(None);
    };
    let subject = row.try_get::<_, Option<&str>>(1)?.map(plain);
    let session = session(&row)?;
    Ok(Some(match row.try_get(0)? {
        "standby" => Cause::Standby(subject.unwrap_or_default()),
        "lock" => Cause::Lock {
            session,
            table: subject,
        },
        _ => Cause::Snapshot { session },
    }))
}

/// Describes the session of a row with the columns `pid`, `application_name` and `usename`.
pub(super) fn session(row: &Row) -> Result<String, Error> {
    let Some(pid) = row.try_get::<_, Option<i32>>("pid")? else {
        return Ok("a prepared transaction".to_owned());
    };
    let text = |column| {
        row.try_get::<_, Option<&str>>(column)
            .map(|text| plain(text.unwrap_or_default()))
    };
    let (application, role) = (text("application_name")?, text("usename")?);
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
    let mut statement = Statement::new(match at {
        Some(_) => format!("INSERT INTO {schema}.zctor_losses VALUES ($1) ON CONFLICT DO NOTHING"),
        None => format!("DELETE FROM {schema}.zctor_losses"),
    });
    if let Some(at) = at {
        statement.bind(at);
    }
    connection.query(&statement).await.map(drop)
}
