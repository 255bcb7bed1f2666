//! [`Table`]: the name, the columns and the indexes of a user's table.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::value::{Type, Value};

/// The positions of the two columns that each table begins with. They are its primary key.
pub(crate) const KEY: usize = 0;
pub(crate) const SEQ: usize = 1;
pub(crate) const FIRST_FIELD: usize = 2;

/// One value for each column of a table.
pub(crate) type Cells = Arc<[Value]>;

pub(crate) fn seq_of(cells: &[Value]) -> i64 {
    match cells[SEQ] {
        Value::Integer(seq) => seq,
        // Someone has altered the table.
        _ => -1,
    }
}

/// Returns true if a name is as safe for SQL as those that `#[derive(Row)]` accepts.
pub(super) fn is_plain(name: &str) -> bool {
    name.len() <= 63
        && name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
}

/// Its JSON is a stored format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Table {
    /// Like the names of its columns, it has only lowercase ASCII letters, digits and `_`, and 63 at most.
    /// It may be a keyword, so SQL must quote it.
    pub(crate) name: String,
    /// The stored name of the enum that writes it.
    pub(crate) kind: String,
    /// The version of the view, or None if rows are appended.
    pub(crate) view: Option<u32>,
    pub(crate) columns: Vec<Column>,
    /// The positions of the columns of each index. Each ends with `KEY` and `SEQ`, so its order is total.
    pub(crate) indexes: Vec<Vec<usize>>,
    /// True if the Rust type of the key has values above `i64::MAX`, so that a new table gets the wide column.
    #[serde(skip)]
    pub(crate) has_u64_key: bool,
    /// None unless this process runs the enum.
    #[serde(skip)]
    pub(crate) host: Option<Host>,
}

/// The facts about a table that a process learns when it starts the enum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Host {
    pub(crate) state_version: u32,
    /// The advice for a key that is too large.
    pub(crate) widening: Option<String>,
}

/// The column that a database has for a key whose Rust type gives `bigint`.
pub(crate) enum KeyColumn {
    /// The table does not exist.
    Missing,
    /// With the advice for widening it.
    Narrow(String),
    Wide,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Column {
    pub(crate) name: String,
    #[serde(rename = "type")]
    pub(crate) of: Type,
    #[serde(rename = "nullable")]
    pub(crate) is_nullable: bool,
}

impl Table {
    /// Returns the text by which a mark says which view has filled its shard. It is a stored format.
    pub(crate) fn signature(&self) -> String {
        let mut names = Vec::from_iter(
            self.columns[FIRST_FIELD..]
                .iter()
                .map(|column| format!("{} {}", column.name, column.of.name())),
        );
        names.sort_unstable();
        format!(
            "version {} of ({})",
            self.view.unwrap_or(0),
            names.join(", ")
        )
    }

    /// Returns the table with other columns, and the indexes that those allow. Both come from a file, so this
    /// returns None unless they are as safe for SQL as the names that `#[derive(Row)]` accepts.
    pub(crate) fn with_columns(self, columns: Vec<Column>) -> Option<Table> {
        let names = Vec::from_iter(columns.iter().map(|column| &column.name));
        let is_valid = names.get(..FIRST_FIELD)? == ["key", "seq"]
            && names
                .iter()
                .copied()
                .chain([&self.name])
                .all(|name| is_plain(name));
        let moved = |at: &usize| {
            names.iter().position(|name| {
                self.columns
                    .get(*at)
                    .is_some_and(|before| before.name == **name)
            })
        };
        let indexes = self
            .indexes
            .iter()
            .filter_map(|index| index.iter().map(moved).collect())
            .collect();
        is_valid.then_some(Table {
            columns,
            indexes,
            ..self
        })
    }

    pub(crate) fn with_key(&self, of: Type) -> Table {
        let mut table = self.clone();
        table.columns[KEY].of = of;
        table
    }

    /// Returns a view without a table, whose marks store another fact about each shard of this view.
    pub(crate) fn made_up(&self, prefix: &str, version: u32) -> Table {
        Table {
            name: format!("{prefix}{}", self.name),
            kind: self.kind.clone(),
            view: Some(version),
            columns: self.columns[..FIRST_FIELD].into(),
            indexes: Vec::new(),
            has_u64_key: false,
            host: None,
        }
    }

    /// Returns the type of the values that a read may find in a column. A `bigint` key may be wide.
    pub(crate) fn read_type(&self, column: usize) -> Type {
        match (column, self.columns[column].of) {
            (KEY, Type::Bigint) => Type::Numeric,
            (_, of) => of,
        }
    }

    pub(super) fn has_column(&self, name: &str) -> bool {
        self.columns.iter().any(|column| column.name == name)
    }

    pub(crate) fn names(&self, columns: &[usize]) -> Vec<String> {
        columns
            .iter()
            .map(|at| self.columns[*at].name.clone())
            .collect()
    }
}
