//! The advice for a column that differs from its field. Each remedy keeps the rows, and says what it costs.

use std::collections::BTreeMap;

use zctor::extend::guard::plain;

use super::layout::Column;
use super::value::Type;

const ONE_WAY: &str = "The previous release can then neither use the table nor start, so stop its nodes first, \
    and expect no rollback";

/// The facts about a database that the SQL of a remedy needs.
pub(crate) enum Dialect {
    /// With the table's qualified name.
    Postgres(String),
    Sqlite {
        /// Each column's name and storage class.
        classes: BTreeMap<String, String>,
        /// The names of an index and of a column, for each column of each index.
        indexed: Vec<(String, String)>,
    },
    Memory,
}

pub(super) struct Remedies<'a> {
    pub(super) table: &'a str,
    pub(super) dialect: &'a Dialect,
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", plain(name).replace('"', "\"\""))
}

/// Returns the advice for a `bigint` key above `i64::MAX`.
pub(crate) fn widen_key(table: &str, dialect: &Dialect) -> String {
    let key = Column {
        name: "key".to_owned(),
        of: Type::Numeric,
        is_nullable: false,
    };
    let run = Remedies { table, dialect }.change_type(&key, "bigint", "numeric");
    format!(
        "{run}. Then restart each node, because only a start notices the wider column. Your own SQL then \
         gets another type for `key`"
    )
}

impl Remedies<'_> {
    fn target(&self) -> String {
        match self.dialect {
            Dialect::Postgres(qualified) => qualified.clone(),
            Dialect::Sqlite { .. } | Dialect::Memory => quoted(self.table),
        }
    }

    fn run(&self, sql: &str) -> String {
        match self.dialect {
            Dialect::Postgres(_) => format!("run `{sql}`"),
            Dialect::Sqlite { .. } => format!("stop the service, make a backup and run `{sql}`"),
            Dialect::Memory => "run the SQL that this message has on a real database".to_owned(),
        }
    }

    fn alter(&self, change: &str) -> String {
        let sql = format!("ALTER TABLE {} {change};", self.target());
        if let Dialect::Postgres(_) = self.dialect {
            // A statement that waits for its lock keeps the running nodes out of the table. It also
            // deadlocks with a concurrent build of an index, so it gives up before the server ends either.
            let run = self.run(&format!(
                "BEGIN; SET LOCAL lock_timeout = '500ms'; {sql} COMMIT;"
            ));
            return format!(
                "{run} (after a lock timeout, run it again when no index is being built)"
            );
        }
        self.run(&sql)
    }

    pub(super) fn allow_null(&self, name: &str) -> String {
        const ROLLBACK: &str =
            "A rollback then starts, but cannot read a page that has a row without the value";
        let column = quoted(name);
        let run = if let Dialect::Sqlite { classes, indexed } = self.dialect {
            // Most versions of SQLite cannot drop a constraint. The next start builds the indexes again.
            let indexes = indexed.iter().filter(|(_, column)| column == name);
            let drops = String::from_iter(
                indexes.map(|(index, _)| format!("DROP INDEX {}; ", quoted(index))),
            );
            let class = plain(classes.get(name).map_or("ANY", String::as_str));
            let table = self.target();
            let run = self.run(&format!(
                "BEGIN; {drops}ALTER TABLE {table} RENAME COLUMN {column} TO zctor_former; \
                 ALTER TABLE {table} ADD COLUMN {column} {class}; UPDATE {table} SET {column} = zctor_former; \
                 ALTER TABLE {table} DROP COLUMN zctor_former; COMMIT;"
            ));
            format!("{run} with `sqlite3 -bail`, which rewrites each row")
        } else {
            self.alter(&format!("ALTER COLUMN {column} DROP NOT NULL"))
                + ", which locks the table for a moment"
        };
        format!("{run}. {ROLLBACK}")
    }

    /// Returns None unless the column's new type holds each value of the type `from`.
    pub(super) fn widen(&self, column: &Column, from: &str) -> Option<String> {
        let stored = match (from, column.of) {
            ("smallint", Type::Integer) => "integer",
            ("smallint" | "integer", Type::Bigint) => "bigint",
            ("real", Type::Double) => "double",
            _ => return None,
        };
        Some(format!(
            "{}. {ONE_WAY}",
            self.change_type(column, from, stored)
        ))
    }

    fn change_type(&self, column: &Column, from: &str, stored: &str) -> String {
        if let Dialect::Sqlite { .. } = self.dialect {
            // The catalogue has the types. Only a widened key changes its storage class, at the next start.
            let entry = |of| format!(r#"'"name":"{}","type":"{of}"'"#, column.name);
            self.run(&format!(
                "UPDATE zctor_tables SET layout = replace(layout, {}, {}) WHERE name = '{}';",
                entry(from),
                entry(stored),
                self.table
            ))
        } else {
            let run = self.alter(&format!(
                "ALTER COLUMN {} TYPE {}",
                column.quoted(),
                column.of.name()
            ));
            format!(
                "{run}, which blocks all reads and writes of the table while it rewrites each row, and needs disk \
                 space for a second copy"
            )
        }
    }

    pub(super) fn rename(&self, from: &str, to: &Column) -> String {
        let run = self.alter(&format!(
            "RENAME COLUMN {} TO {}",
            quoted(from),
            to.quoted()
        ));
        format!("{run}. {ONE_WAY}")
    }

    pub(super) fn copy(&self, from: &Column, to: &Column) -> String {
        let [from, to] = [from, to].map(Column::quoted);
        let run = self.run(&format!(
            "UPDATE {} SET {to} = {from} WHERE {to} IS NULL AND {from} IS NOT NULL;",
            self.target()
        ));
        format!(
            "{run}, which scans the table and rewrites those rows in one transaction. For a large table, run it \
             for one range of `key` at a time. A rollback starts, but reads `None` in the newer rows"
        )
    }
}
