//! The statements about the versions of nodes and shards.

use tokio_postgres::{Error, Row};

use super::connection::Connection;
use super::errors::Fault;
use super::schema::identifier;
use super::statement::{Scope, Statement};
use crate::backend::roster::{Roster, VersionRecord};

pub(super) async fn record(
    connection: &Connection,
    scope: Scope<'_>,
    record: VersionRecord,
) -> Result<(), Fault> {
    let mut call = Statement::call(scope, "zctor_record_version_1");
    call.bind(record.node).bind(&*record.kind);
    call.bind(i64::from(record.version));
    call.bind_array(Some(record.shards.iter().map(i16::from).collect()));
    connection.query(&call).await.map(drop)
}

/// Deletes the versions of a retired kind's shards, unless a node has claimed one since.
pub(super) async fn forget(connection: &Connection, schema: &str, kind: &str) -> Result<(), Fault> {
    let schema = identifier(schema);
    let mut delete = Statement::new(format!(
        "DELETE FROM {schema}.zctor_shard_versions
         WHERE kind = $1 AND NOT EXISTS (SELECT FROM {schema}.zctor_shards WHERE kind = $1)"
    ));
    connection.query(delete.bind(kind)).await.map(drop)
}

/// Adds the version of one node, or of some shards. The tables' constraints keep the casts exact.
pub(super) fn add_to(roster: &mut Roster, row: &Row) -> Result<(), Error> {
    let kind: &str = row.try_get("name")?;
    let version = row.try_get::<_, i64>("version")? as u32;
    let versions = roster.versions.entry(kind.into()).or_default();
    if let Some(node) = row.try_get("node")? {
        versions.hosts.insert(node, version);
    }
    for shard in row.try_get::<_, Vec<i16>>("shards")? {
        versions.shards.insert(shard as u8, version);
    }
    Ok(())
}
