//! [`Row`], and the conversions between a row type and its table. They call users' `Serialize` and
//! `Deserialize`, which may panic.

use std::fmt;
use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::fields::{Description, Reader, Writer, in_column};
use super::{encode, key};
use crate::backend::table::layout::{Cells, FIRST_FIELD, Table};
use crate::backend::table::value::Value;

/// The most bytes of strings, bytes and JSON in one row, which shares its commit with other keys.
const MAX_ROW_BYTES: usize = 1 << 20;
/// The most bytes of strings and bytes in one entry of an index. PostgreSQL's B-tree takes 2,704. With padding,
/// the header needs at most 16, the key 519, `seq` 15, and each of the 8 fields that the derive allows 16 more.
const MAX_INDEXED_BYTES: usize = 2_000;

/// A struct that describes a table, with a column for each field. Implement it with
/// [`#[derive(Row)]`](macro@crate::Row).
///
/// ```
/// use std::time::SystemTime;
///
/// #[derive(zctor_durable::Row)]
/// #[row(table = "orders", index = [customer, placed])]
/// struct OrderRow {
///     customer: String,
///     placed: SystemTime,
///     coupon: Option<String>,
/// }
///
/// let index = OrderRow::BY_CUSTOMER_PLACED;
/// # let _ = index;
/// ```
///
/// # Columns
///
/// The type of a column follows from the `Deserialize` of its field. An `Option` is nullable, and a newtype is
/// stored as its content. `#[serde(…)]` on the struct or on its fields does not change the table, so `#[serde(skip)]`
/// on a field is a compile error.
///
/// | field | column |
/// |---|---|
/// | `bool` | `boolean` |
/// | `i8`, `u8`, `i16` | `smallint` |
/// | `u16`, `i32` | `integer` |
/// | `u32`, `i64`, `u64`, `isize`, `usize` | `bigint` |
/// | `f32`; `f64` | `real`; `double precision` |
/// | `String`, `char`, and other types that serde reads from a string | `text` |
/// | an externally tagged enum | `text`: the name of a unit variant, and JSON for any other variant |
/// | `Vec<u8>`, `[u8; N]`, `Bytes` | `bytea` |
/// | `Uuid` | `uuid` |
/// | `SystemTime`, chrono's `DateTime`, jiff's `Timestamp` | `timestamptz`, cut to microseconds and read in UTC |
/// | chrono's `NaiveDateTime`, jiff's `civil::DateTime` | `timestamp`, cut to microseconds |
/// | chrono's `NaiveDate`, jiff's `civil::Date` | `date` |
/// | jiff's `ZonedDateTime`, formerly `Zoned` | `text`, which keeps the zone. It cannot be in an index |
/// | any other type | `jsonb`. It cannot be in an index |
///
/// The column `key` is an integer or a `uuid` if the actor's key is one, and otherwise `text`. An integer of
/// 128 bits is `text` too. SQLite stores times, UUIDs and JSON as text.
///
/// # Limits
///
/// On each store, a row fails its transaction if it has a NUL in a string, a NaN or an infinity, a field
/// above `i64::MAX`, or a time outside the years 1 to 9999. A row has at most 1 MiB, and the strings and bytes
/// in one index at most 2,000 bytes together. A view has at most 10,000 rows and 16 MiB for one key.
///
/// # Large keys
///
/// A `u64` key exceeds `bigint`, so its column is wide. On PostgreSQL that is a `numeric(20,0)`, so select
/// `key::bigint`, `key::text` or a decimal with sqlx. On SQLite, a key above `i64::MAX` is a string of 20 digits.
///
/// A table that was created for another type of key, or by zctor 0.1.7 or earlier, is narrow until you
/// [widen it](crate::guide::rows#large-keys). If the service's role may not create functions, run the SQL of
/// `postgres::tables_sql` again before you restart the nodes. On SQLite, the next start rebuilds the table.
///
/// # Changing a table
///
/// The start of an enum adds the column of a new `Option` field, and a new index. It tolerates nullable columns and
/// plain indexes that the program does not know. The [guide](crate::guide::durable_changes#columns) has the steps for
/// other changes.
///
/// PostgreSQL builds a new index in the background, within the role's `statement_timeout`, and SQLite during the
/// start. A new column waits some 20 s for long transactions on its table, and then fails the start.
///
/// The warning about a [renamed optional field](crate::guide::rows#a-renamed-optional-field) is a guess from the
/// columns' types. Two renamed strings give four pairs, and a field that you removed long ago is paired with each new
/// field of its type. The inspector reads only 400 rows for it, and its warning can expire, so a missing warning does
/// not prove that the values were copied.
///
/// # Maintenance on PostgreSQL
///
/// The [guide](crate::guide::rows#other-programs) says what other programs may do. These are the rarer cases:
///
/// | case | effect |
/// |---|---|
/// | pg_repack is running | A new index waits, and a start that needs a new column fails. |
/// | a view's table is rewritten, as by `TRUNCATE`, `VACUUM FULL`, pg_repack or restoring a dump | The view is filled again. |
/// | the table was altered | The enum's commands wait, up to their timeout. |
/// | the table was dropped | The commands wait likewise, until a node's start creates the table again, without its appended rows. |
/// | the table is `UNLOGGED` | A start warns. |
/// | a table inherits from a view | A start warns, and refuses the view if that table has rows. |
/// | an archive inherits from appended rows | Reads and deletions include it, so give it an index on `(key, seq)`. |
/// | the table has row-level security | The service's role needs a policy with `USING (true)`. |
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the row of a table",
    label = "this type needs `#[derive(Row)]`",
    note = "add `#[derive(zctor_durable::Row)]` and `#[row(table = \"name\")]` to a struct with named fields"
)]
pub trait Row: Sized + Send + 'static {
    #[doc(hidden)]
    const TABLE: &'static str;

    #[doc(hidden)]
    fn zctor_describe(row: &mut Description);

    #[doc(hidden)]
    fn zctor_write(&self, row: &mut Writer<'_>) -> Result<(), String>;

    #[doc(hidden)]
    fn zctor_read(row: &mut Reader<'_>) -> Result<Self, String>;
}

/// An index of the table of the [`Row`](trait@Row) `R`, for typed reads.
///
/// `#[row(index = [customer, placed])]` generates the constant `R::BY_CUSTOMER_PLACED`. `C` has the types of
/// those fields as nested pairs, such as `(String, (SystemTime, ()))`. [`Rows`](crate::Rows) has an example.
pub struct Index<R, C>(pub(crate) usize, PhantomData<fn() -> (R, C)>);

/// Returns the index with this position among the indexes of `R`.
pub const fn index<R, C>(position: usize) -> Index<R, C> {
    Index(position, PhantomData)
}

impl<R, C> Clone for Index<R, C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R, C> Copy for Index<R, C> {}

impl<R, C> fmt::Debug for Index<R, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Index").field(&self.0).finish()
    }
}

impl Table {
    /// Returns the table of `R` for the enum `kind`, whose key is `K`. Its error names the table.
    pub(crate) fn of<R: Row, K: Serialize + DeserializeOwned>(
        kind: &str,
        view: Option<u32>,
    ) -> Result<Table, String> {
        let mut description = Description::new(key::column::<K>());
        R::zctor_describe(&mut description);
        description.into_table(R::TABLE, kind, view)
    }

    /// Returns the cells of a row, unless one of the stores would refuse them.
    pub(crate) fn encode<R: Row>(&self, key: Value, seq: i64, row: &R) -> Result<Cells, String> {
        let mut cells = Vec::with_capacity(self.columns.len());
        cells.extend([key, Value::Integer(seq)]);
        row.zctor_write(&mut Writer::new(&self.columns, &mut cells))?;
        self.check_sizes(&cells)?;
        Ok(cells.into())
    }

    fn check_sizes(&self, cells: &[Value]) -> Result<(), String> {
        let length = |at: &usize| match &cells[*at] {
            Value::Text(text) if *at >= FIRST_FIELD => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            _ => 0,
        };
        let blame = |longest: Option<usize>, reason: String| {
            Err(in_column(
                &self.columns[longest.unwrap_or_default()],
                &reason,
            ))
        };
        let bytes: usize = (0..cells.len()).map(|at| length(&at)).sum();
        if bytes > MAX_ROW_BYTES {
            let reason = format!(
                "the row has {bytes} bytes, and the limit is {MAX_ROW_BYTES}; store a large value elsewhere, and keep its name in the row"
            );
            return blame((0..cells.len()).max_by_key(length), reason);
        }
        for index in &self.indexes {
            let bytes: usize = index.iter().map(length).sum();
            if bytes > MAX_INDEXED_BYTES {
                let reason = format!(
                    "the fields of its index have {bytes} bytes, and the limit is {MAX_INDEXED_BYTES}; shorten the value, or index a prefix or a hash of it"
                );
                return blame(index.iter().copied().max_by_key(length), reason);
            }
        }
        Ok(())
    }

    /// Reads a row from the cells of all columns, including `key` and `seq`.
    pub(crate) fn decode<R: Row>(&self, cells: &[Value]) -> Result<R, String> {
        R::zctor_read(&mut Reader::new(&self.columns, cells))
    }

    /// Returns the value of one field, for the condition of a read.
    pub(crate) fn value<T: Serialize>(&self, column: usize, value: &T) -> Result<Value, String> {
        let column = &self.columns[column];
        encode::cell(column, value).map_err(|reason| in_column(column, &reason))
    }
}
