//! [`Lineage`]: reads the system identifier, which says whether two timelines can be compared.
//!
//! A standby has the identifier of its primary. `pg_upgrade`, a restored dump and logical replication
//! lead to a server with another identifier, whose timelines begin at 1 again.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;
use tokio_postgres::Row;
use zctor::extend::guard::lock;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;
use crate::backend::roster::{Roster, Timeline};

pub(super) const SYSTEM: &str = "(SELECT system_identifier FROM pg_control_system())";
pub(super) const TIMELINE: &str =
    "('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint";

/// Each refusal is an error in the server's log, so a node waits this long before it asks again.
const PAUSE: Duration = Duration::from_secs(600);

const UNCHECKED: &str = "the server does not tell its timeline or its system identifier, so make sure that a \
    replaced server stays down, or run `GRANT EXECUTE ON FUNCTION pg_control_system, pg_current_wal_lsn, \
    pg_walfile_name TO …` for the store's role, which nodes notice within 10 minutes";

#[derive(Default)]
pub(super) struct Lineage {
    refused_at: Mutex<Option<Instant>>,
    why_unchecked: Mutex<Option<&'static str>>,
}

impl Lineage {
    /// Runs a call with the further column `system`, which is null if the server refuses it. Each roster
    /// needs it, because a pooler can keep a node's connections open across an upgrade.
    pub(super) async fn query(
        &self,
        connection: &Connection,
        call: impl Fn() -> Statement<'static>,
    ) -> Result<Vec<Row>, Fault> {
        let is_due = lock(&self.refused_at).is_none_or(|at| at.elapsed() >= PAUSE);
        if is_due {
            let result = connection.query(&call().with(SYSTEM, "system")).await;
            if !result.as_ref().is_err_and(may_be_refusal)
                || ask(connection, SYSTEM).await?.is_some()
            {
                return result;
            }
            *lock(&self.refused_at) = Some(Instant::now());
        }
        connection
            .query(&call().with("NULL::bigint", "system"))
            .await
    }

    pub(super) fn note(&self, roster: &Roster) {
        let is_unchecked = roster.timeline.is_none() || roster.system.is_none();
        *lock(&self.why_unchecked) = is_unchecked.then_some(UNCHECKED);
    }

    pub(super) fn why_unchecked(&self) -> Option<&'static str> {
        *lock(&self.why_unchecked)
    }
}

/// Returns the lowest timeline on which a node may join again although the server lacks its last commit.
/// Another system has no such timeline.
pub(super) async fn lowest_timeline(
    connection: &Connection,
    known: Option<Timeline>,
) -> Result<Option<i64>, Fault> {
    let Some(known) = known else {
        return Ok(None);
    };
    let is_other = known.system.is_some() && ask(connection, SYSTEM).await? != known.system;
    Ok(Some(if is_other { i64::MAX } else { known.number }))
}

/// Returns [`SYSTEM`] or [`TIMELINE`], or None if the server refuses it.
pub(super) async fn ask(connection: &Connection, value: &str) -> Result<Option<i64>, Fault> {
    match connection
        .query_one(&Statement::new(format!("SELECT {value}")))
        .await
    {
        Err(fault) if may_be_refusal(&fault) => Ok(None),
        row => Ok(row?.try_get(0)?),
    }
}

/// A provider may revoke, remove or replace a function, so a refusal has no particular code.
fn may_be_refusal(fault: &Fault) -> bool {
    !(fault.needs_new_connection() || fault.is_lock_timeout() || fault.is_statement_timeout())
}
