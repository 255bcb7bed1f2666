//! The parts of a table's statements that SQLite and PostgreSQL share. Values are always parameters.

use std::ops::Bound::{Excluded, Included, Unbounded};

use super::layout::{Column, FIRST_FIELD, Table};
use super::selection::{Segment, Selection};
use super::value::{Type, Value};
use crate::format::json::fnv;

impl Column {
    /// Returns its name for SQL, where it may be a keyword.
    pub(crate) fn quoted(&self) -> String {
        format!("\"{}\"", self.name)
    }

    pub(crate) fn definition(&self, type_name: fn(Type) -> &'static str) -> String {
        let constraint = if self.is_nullable { "" } else { " NOT NULL" };
        format!("{} {}{constraint}", self.quoted(), type_name(self.of))
    }

    /// Returns the clause that makes null the lowest value. A required column has none, so that its index
    /// serves a plain `ORDER BY`.
    pub(crate) fn nulls(&self, is_descending: bool) -> &'static str {
        match (self.is_nullable, is_descending) {
            (false, _) => "",
            (true, false) => " NULLS FIRST",
            (true, true) => " NULLS LAST",
        }
    }
}

/// Joins a text for each item with commas.
pub(crate) fn list<T>(items: impl IntoIterator<Item = T>, text: impl FnMut(T) -> String) -> String {
    Vec::from_iter(items.into_iter().map(text)).join(", ")
}

impl Table {
    pub(crate) fn columns_at(&self, positions: &[usize]) -> impl Iterator<Item = &Column> {
        positions.iter().map(|at| &self.columns[*at])
    }

    /// Returns the name by which an index is recognized. It is a stored format.
    pub(crate) fn index_name(&self, index: &[usize]) -> String {
        let columns = list(self.columns_at(index), |column| {
            format!("{}{}", column.name, column.nulls(false))
        });
        format!(
            "{:.46}_{:016x}",
            self.name,
            fnv(format!("{} ({columns})", self.name).bytes())
        )
    }

    /// Returns the columns of each of its indexes that has one of these names.
    pub(crate) fn indexes_among(&self, names: &[String]) -> Vec<Vec<String>> {
        let found = self
            .indexes
            .iter()
            .filter(|index| names.contains(&self.index_name(index)));
        found.map(|index| self.names(index)).collect()
    }

    /// Returns the end of an `INSERT INTO … AS t`, which replaces a view's row if that `differs`.
    pub(crate) fn on_conflict(&self, differs: &str) -> String {
        let fields = &self.columns[FIRST_FIELD..];
        let of = |row: &str| list(fields, |column| format!("{row}.{}", column.quoted()));
        let set = list(fields, |column| {
            format!("{0} = excluded.{0}", column.quoted())
        });
        match self.view {
            None => String::new(),
            Some(_) if fields.is_empty() => "ON CONFLICT (key, seq) DO NOTHING".to_owned(),
            Some(_) => format!(
                "ON CONFLICT (key, seq) DO UPDATE SET {set} WHERE ({}) {differs} ({})",
                of("t"),
                of("excluded")
            ),
        }
    }
}

impl Selection {
    /// Returns the query of one segment, without a limit. `bind` returns the SQL for a parameter.
    pub(crate) fn sql(
        &self,
        segment: &Segment,
        from: &str,
        mut bind: impl FnMut(Type, &Value) -> String,
    ) -> String {
        // Without `t.`, SQLite would read the name of a missing column as a string.
        let name = |column: &Column| format!("t.{}", column.quoted());
        let (mut columns, mut conditions) =
            (self.table.columns_at(&self.order), vec!["1 = 1".to_owned()]);
        for (value, column) in segment.equal.iter().zip(&mut columns) {
            conditions.push(match value {
                Value::Null => format!("{} IS NULL", name(column)),
                value => format!("{} = {}", name(column), bind(column.of, value)),
            });
        }
        if let Some(((from, to), column)) = segment.range.as_ref().zip(columns.next()) {
            if (from, to) == (&Unbounded, &Unbounded) {
                conditions.push(format!("{} IS NOT NULL", name(column)));
            }
            for (bound, sign) in [(from, ">"), (to, "<")] {
                let (or_equal, value) = match bound {
                    Included(value) => ("=", value),
                    Excluded(value) => ("", value),
                    Unbounded => continue,
                };
                let value = bind(column.of, value);
                conditions.push(format!("{} {sign}{or_equal} {value}", name(column)));
            }
        }
        let direction = if self.is_descending { " DESC" } else { "" };
        let order = |column: &Column| {
            format!(
                "{}{direction}{}",
                name(column),
                column.nulls(self.is_descending)
            )
        };
        format!(
            "SELECT {} FROM {from} AS t WHERE {} ORDER BY {}",
            list(&self.table.columns, name),
            conditions.join(" AND "),
            list(self.table.columns_at(&self.order), order)
        )
    }
}
