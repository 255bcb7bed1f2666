//! The functions that `#[derive(Row)]` calls for each field, in the order of the struct.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::probe::{ProbedColumn, probe};
use super::{decode, encode, order};
use crate::backend::table::layout::{Column, FIRST_FIELD, KEY, SEQ, Table};
use crate::backend::table::value::{Type, Value};
#[cfg(feature = "test")]
use crate::format::repack::{Repack, repack};

const OTHER_TYPE: &str = "the table belongs to another row type; give each type a separate table";

/// Type that can be a field of a row.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a column",
    label = "a field of a row must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own, or enable the feature `serde` of the type's crate",
    note = "for a time, use the `SystemTime` of `ctx.time()`"
)]
pub trait RowField: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> RowField for T {}

/// The conversions of a field. Only [`field`] has a bound, so that a type without serde is one error.
#[derive(Debug)]
pub struct Field<T> {
    probe: fn() -> ProbedColumn,
    check_order: CheckOrder,
    encode: fn(&Column, &T) -> Result<Value, String>,
    decode: fn(&Column, &Value) -> Result<T, String>,
    #[cfg(feature = "test")]
    repack: Repack,
}

/// Returns the conversions of `T`.
pub fn field<T: RowField>() -> Field<T> {
    Field {
        probe: probe::<T>,
        check_order: order::check::<T>,
        encode: encode::cell,
        decode: decode::cell,
        #[cfg(feature = "test")]
        repack: repack::<T>,
    }
}

pub(super) fn in_column(column: &Column, reason: &str) -> String {
    format!("in the column `{}`, {reason}", column.name)
}

pub(crate) type DescribeRow = fn(&mut Description);
type CheckOrder = fn(&Column) -> Result<(), &'static str>;

/// Collects the columns and the indexes of a table.
#[derive(Debug)]
pub struct Description {
    columns: Vec<(&'static str, ProbedColumn)>,
    indexes: Vec<Vec<usize>>,
    /// For each field.
    orders: Vec<CheckOrder>,
    #[cfg(feature = "test")]
    types: Vec<(&'static str, Repack)>,
}

impl Description {
    pub(super) fn new(key: ProbedColumn) -> Description {
        let columns = vec![("key", key), ("seq", Type::Bigint.into())];
        Description {
            columns,
            indexes: Vec::new(),
            orders: Vec::new(),
            #[cfg(feature = "test")]
            types: Vec::new(),
        }
    }

    /// Adds the next column.
    pub fn column<T>(&mut self, field: Field<T>, name: &'static str) {
        self.columns.push((name, (field.probe)()));
        self.orders.push(field.check_order);
        #[cfg(feature = "test")]
        self.types.push((name, field.repack));
    }

    #[cfg(feature = "test")]
    pub(crate) fn types(describe: DescribeRow) -> Vec<(&'static str, Repack)> {
        let mut description = Description::new(Type::Text.into());
        describe(&mut description);
        description.types
    }

    /// Fails unless the column of a field sorts like the field's type.
    pub(crate) fn check_order(
        describe: DescribeRow,
        table: &Table,
        at: usize,
    ) -> Result<(), String> {
        let mut description = Description::new(Type::Text.into());
        describe(&mut description);
        let column = &table.columns[at];
        description.orders[at - FIRST_FIELD](column).map_err(|reason| in_column(column, reason))
    }

    /// Adds an index on columns that were added before.
    pub fn index(&mut self, names: &[&str]) {
        let position = |name| self.columns.iter().position(|(known, _)| known == name);
        self.indexes.push(
            names
                .iter()
                .filter_map(position)
                .chain([KEY, SEQ])
                .collect(),
        );
    }

    pub(super) fn into_table(
        self,
        name: &str,
        kind: &str,
        view: Option<u32>,
    ) -> Result<Table, String> {
        for (column, found) in self.indexes.iter().flatten().map(|at| &self.columns[*at]) {
            if let Some(reason) = found.unordered {
                return Err(format!(
                    "the table `{name}` cannot have an index on `{column}`: {reason}"
                ));
            }
        }
        let has_u64_key = self.columns[KEY].1.is_u64;
        let columns = self.columns.into_iter().map(|(name, found)| Column {
            name: name.to_owned(),
            of: found.of,
            is_nullable: found.is_nullable,
        });
        Ok(Table {
            name: name.to_owned(),
            kind: kind.to_owned(),
            view,
            columns: columns.collect(),
            indexes: self.indexes,
            has_u64_key,
            host: None,
        })
    }
}

/// Turns fields into cells.
#[derive(Debug)]
pub struct Writer<'a> {
    columns: &'a [Column],
    cells: &'a mut Vec<Value>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(columns: &'a [Column], cells: &'a mut Vec<Value>) -> Self {
        Writer { columns, cells }
    }

    /// Adds the next cell.
    pub fn write<T>(&mut self, field: Field<T>, value: &T) -> Result<(), String> {
        let column = self.columns.get(self.cells.len()).ok_or(OTHER_TYPE)?;
        let cell = (field.encode)(column, value).map_err(|reason| in_column(column, &reason))?;
        // JSON that its type cannot read would fail each page that has the row.
        if matches!(&cell, Value::Text(text) if column.of == Type::Jsonb || text.starts_with('{')) {
            (field.decode)(column, &cell).map_err(|reason| in_column(column, &reason))?;
        }
        self.cells.push(cell);
        Ok(())
    }
}

/// Turns cells into fields.
#[derive(Debug)]
pub struct Reader<'a> {
    columns: &'a [Column],
    cells: &'a [Value],
    next: usize,
}

impl<'a> Reader<'a> {
    pub(super) fn new(columns: &'a [Column], cells: &'a [Value]) -> Self {
        Reader {
            columns,
            cells,
            next: FIRST_FIELD,
        }
    }

    /// Returns the next field.
    pub fn read<T>(&mut self, field: Field<T>) -> Result<T, String> {
        let next = self.columns.get(self.next).zip(self.cells.get(self.next));
        let (column, cell) = next.ok_or(OTHER_TYPE)?;
        self.next += 1;
        (field.decode)(column, cell).map_err(|reason| in_column(column, &reason))
    }
}
