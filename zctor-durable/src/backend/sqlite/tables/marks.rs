//! The marks of views: see `backend/table/writes.rs`.

use rusqlite::{Connection, Result};

use crate::backend::roster::Shards;
use crate::backend::table::gap::{GAPS_OF, Gap};
use crate::backend::table::layout::Table;
use crate::backend::table::stamp::{STAMP_OF, Stamp};
use crate::backend::table::writes::MarkChange;
use crate::base::ids::{Epoch, NodeId};

pub(crate) fn change(
    connection: &Connection,
    node: NodeId,
    view: &Table,
    change: &MarkChange,
) -> Result<()> {
    let (name, signature) = (&view.name, view.signature());
    let epoch = Epoch::of_sole(node);
    let (sql, shards) = match change {
        MarkChange::Begin(shards) => (
            "REPLACE INTO zctor_view_marks (name, signature, epoch, shard, is_filled) VALUES (?, ?, ?, ?, 0)",
            shards,
        ),
        MarkChange::Finish(shards) => (
            "UPDATE zctor_view_marks SET is_filled = 1 WHERE name = ? AND signature = ? AND epoch = ? AND shard = ?",
            shards,
        ),
        MarkChange::Carry => {
            let carry = "UPDATE zctor_view_marks SET epoch = epoch + 1
                WHERE name = ? AND signature = ? AND epoch = ? - 1 AND is_filled";
            return connection
                .execute(carry, (name, signature, epoch.0))
                .map(drop);
        }
    };
    let mut statement = connection.prepare(sql)?;
    shards.iter().try_for_each(|shard| {
        statement
            .execute((name, &signature, epoch.0, shard))
            .map(drop)
    })
}

pub(crate) fn filled_shards(connection: &Connection, view: &Table) -> Result<Shards> {
    if !has_catalogue(connection)? {
        return Ok(Shards::default());
    }
    let mut select = connection.prepare_cached(
        "SELECT shard FROM zctor_view_marks
         WHERE name = ? AND signature = ? AND is_filled AND epoch = (SELECT max(id) FROM zctor_nodes)
            AND name IN (SELECT name FROM sqlite_schema)",
    )?;
    select
        .query_map((&view.name, view.signature()), |row| row.get::<_, u8>(0))?
        .collect()
}

pub(crate) fn stamps(connection: &Connection, view: &Table) -> Result<Vec<Stamp>> {
    if !has_catalogue(connection)? {
        return Ok(Vec::new());
    }
    let mut select = connection.prepare_cached(
        "SELECT shard, signature, is_filled AND epoch = (SELECT max(id) FROM zctor_nodes)
         FROM zctor_view_marks WHERE name = ?",
    )?;
    let stamps = select.query_map([&view.name], |row| {
        Ok(Stamp {
            shard: row.get(0)?,
            signature: row.get(1)?,
            is_current: row.get(2)?,
        })
    })?;
    stamps.collect()
}

/// Gives each shard of a new table a gap, unless there is no state to fill it for.
pub(super) fn reset_gaps(connection: &Connection, node: NodeId, view: &Table) -> Result<()> {
    let gaps = Gap::Unfilled.of(view);
    connection.execute("DELETE FROM zctor_view_marks WHERE name = ?", [&gaps.name])?;
    let mut states = connection.prepare("SELECT 1 FROM zctor_states WHERE kind = ?")?;
    if !states.exists([&view.kind])? {
        return Ok(());
    }
    let all = MarkChange::Begin(Shards::ALL.iter().collect());
    change(connection, node, &gaps, &all)
}

pub(super) fn has_catalogue(connection: &Connection) -> Result<bool> {
    let catalogue = "SELECT 1 FROM sqlite_schema WHERE name = 'zctor_view_marks'";
    connection.prepare_cached(catalogue)?.exists([])
}

pub(crate) fn tables_of(connection: &Connection, kind: &str) -> Result<Vec<String>> {
    if !has_catalogue(connection)? {
        return Ok(Vec::new());
    }
    let mut select =
        connection.prepare("SELECT name FROM zctor_tables WHERE kind = ? ORDER BY name")?;
    select.query_map([kind], |row| row.get(0))?.collect()
}

pub(crate) fn erase(connection: &Connection, kind: &str) -> Result<usize> {
    connection.execute(
        "DELETE FROM zctor_view_marks WHERE replace(replace(name, ?, ''), ?, '')
            IN (SELECT name FROM zctor_tables WHERE kind = ?)",
        [STAMP_OF, GAPS_OF, kind],
    )
}
