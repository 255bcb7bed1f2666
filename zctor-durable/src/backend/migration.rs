//! [`Migration`]: one numbered step of a store's own schema. `internals/durable.md` says how to add one.

/// A release refuses any other format, but accepts migrations that it does not know. So a
/// migration must keep the nodes of the last release working.
pub(super) const FORMAT: i32 = 1;

/// Its number is its position in the database's list, from 1.
#[derive(Clone, Copy)]
pub(super) struct Migration {
    pub(super) name: &'static str,
    pub(super) sql: &'static str,
}

/// Includes the file with this name, which is beside the caller's file.
macro_rules! migration {
    ($name:literal) => {
        Migration {
            name: $name,
            sql: include_str!(concat!($name, ".sql")),
        }
    };
    ($folder:literal: $($file:literal),+) => {
        Migration {
            name: $folder,
            sql: concat!($(include_str!(concat!($folder, "/", $file, ".sql")), "\n"),+),
        }
    };
}

pub(super) use migration;

/// Returns the rows of `zctor_migrations`. That is a view of constants, because the list describes the
/// schema: it must be copied with the schema, and must not be truncated or replicated with the data.
pub(super) fn values(migrations: &[Migration]) -> String {
    let rows = (1..).zip(migrations);
    let rows = rows.map(|(number, migration)| format!("({number}, '{}')", migration.name));
    format!("VALUES {}", Vec::from_iter(rows).join(", "))
}
