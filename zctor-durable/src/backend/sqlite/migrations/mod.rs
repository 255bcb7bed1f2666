//! The migrations of a store in SQLite. Never change one that was released.

use rusqlite::{Connection, Result, Transaction};

use crate::backend::migration::{Migration, migration, values};

pub(in crate::backend) const MIGRATIONS: &[Migration] = &[
    migration!("0001_store"),
    migration!("0002_failures"),
    migration!("0003_senders"),
    migration!("0004_deadlines"),
    migration!("0005_dead_jobs"),
];

/// Applies and records the migrations that the file lacks.
pub(in crate::backend) fn apply(file: &Transaction<'_>, migrations: &[Migration]) -> Result<()> {
    let applied: u32 = if has(file, "zctor_migrations")? {
        let latest = "SELECT max(number) FROM zctor_migrations";
        file.query_row(latest, [], |row| row.get(0))?
    } else {
        // A file without the list may have the second migration, which can be repeated.
        has_store(file)?.into()
    };
    let Some(missing @ [_, ..]) = migrations.get(applied as usize..) else {
        return Ok(());
    };
    for migration in missing {
        file.execute_batch(migration.sql)?;
    }
    file.execute_batch(&format!(
        "DROP VIEW IF EXISTS zctor_migrations; CREATE VIEW zctor_migrations (number, name) AS {}",
        values(migrations)
    ))
}

pub(super) fn has(file: &Connection, name: &str) -> Result<bool> {
    file.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?")?
        .exists([name])
}

pub(super) fn has_store(file: &Connection) -> Result<bool> {
    has(file, "zctor_store")
}

/// Returns false if someone has dropped the index of senders.
pub(super) fn has_senders(file: &Connection) -> Result<bool> {
    has(file, "zctor_senders")
}

/// Returns false if someone has dropped the index of deadlines.
pub(super) fn has_deadlines(file: &Connection) -> Result<bool> {
    has(file, "zctor_deadlines")
}

/// Gives the store its one row, unless it has it.
pub(super) const IDENTIFY: &str = "INSERT INTO zctor_store SELECT lower(hex(randomblob(8))) \
    WHERE NOT EXISTS (SELECT 1 FROM zctor_store)";

/// Returns the reason why a store that lacks its row is not just an empty copy of a schema.
pub(super) fn objection(file: &Connection) -> Result<Option<String>> {
    let has_rows = |table: &str| {
        let select = format!("SELECT 1 FROM \"{}\"", table.replace('"', "\"\""));
        file.prepare(&select)?.exists([])
    };
    if has_rows("zctor_store")? {
        return Ok(None);
    }
    let tables = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*'";
    for table in file.prepare(tables)?.query_map([], |row| row.get(0))? {
        let table: String = table?;
        if has_rows(&table)? {
            return Ok(Some(format!(
                "its table `zctor_store` has no row, but {table:?} has rows; restore a whole backup, or \
                 to start with the present rows as a new store, run `{IDENTIFY}` in `sqlite3`"
            )));
        }
    }
    Ok(None)
}
