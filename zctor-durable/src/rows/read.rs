//! [`Rows`]: the typed read of a table.

use std::fmt;
use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use serde::Serialize;
use zctor::extend::guard::{catch, plain};
use zctor_keyed::{AsKey, KeyedActor};

use super::convert::fields::{DescribeRow, Description};
use super::convert::row::{Index, Row};
use super::declared::{Appends, Views};
use super::filling::Filling;
use super::paging;
use super::progress::Progress;
use super::tables::Tables;
use crate::backend::roster::Shards;
use crate::backend::table::layout::{Cells, KEY, Table, seq_of};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::value::Value;
use crate::base::error::{Pending, StoreError};
use crate::engine::shared::Engine;
use crate::format::bounds::DurableKey;
use crate::format::json;

const MAX_PAGE: usize = 10_000;

/// A read of the rows `R` that the enum `P` writes. [`Durable::rows`](crate::Durable::rows) begins it, and the
/// [guide](crate::guide::rows) has examples.
///
/// Choose the rows [`of`](Rows::of) one key, or [`by`](Rows::by) an index, and then call [`page`](Rows::page).
/// Without either, the read has all rows, in the order of their keys. It goes to the database, and to no actor.
///
/// `C` has the types of the index's columns that have no condition yet.
///
/// On PostgreSQL, the typed reads of a node share two connections, so give heavy traffic to your own pool.
///
/// # Examples
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use zctor::prelude::*;
/// # use zctor_durable::prelude::*;
/// use zctor_durable::Row;
///
/// #[actor(durable, key = String, appends(Payment))]
/// enum Customer {
///     Pay { shop: String, cents: u64 },
/// }
///
/// #[derive(Row)]
/// #[row(table = "payments", index = [shop, cents])]
/// struct Payment { shop: String, cents: u64 }
///
/// # #[derive(Default, Serialize, Deserialize)]
/// # struct CustomerState { spent: u64 }
/// #[handlers]
/// impl CustomerActor for CustomerState {
///     fn pay(&mut self, shop: String, cents: u64, ctx: &mut Context<Customer>) {
///         self.spent += cents;
///         ctx.append(Payment { shop, cents });
///     }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let customers = Customer::durable(&store, |_| CustomerState::default()).await?;
/// for (name, cents) in [("alice", 30), ("alice", 10), ("bob", 900), ("alice", 20)] {
///     customers.get(name).pay("bakery".to_owned(), cents).await?;
/// }
///
/// // The history of one key, newest first, in pages of two.
/// let history = || customers.rows::<Payment>().of("alice").descending();
/// let first = history().page(2).await?;
/// assert_eq!((first.rows[0].row.cents, first.rows[1].row.cents), (20, 10));
/// let last = history().after(first.next).page(2).await?;
/// assert_eq!((last.rows[0].row.cents, last.next), (30, None));
///
/// // A search across all keys.
/// let bakery = || customers.rows().by(Payment::BY_SHOP_CENTS).equal("bakery");
/// let large = bakery().range(500_u64..).page(20).await?;
/// assert_eq!(large.rows[0].key, "bob");
///
/// assert_eq!(bakery().range(..25_u64).delete().await?, 2);
/// # system.shutdown().await
/// # }
/// ```
#[must_use = "it reads nothing without `.page(…)`"]
pub struct Rows<P, R, C = Whole> {
    engine: Arc<Engine>,
    /// None for appended rows.
    view: Option<Arc<Filling>>,
    describe: DescribeRow,
    /// With one segment.
    selection: Selection,
    cursor: Option<String>,
    /// The first condition that no column can hold.
    error: Option<String>,
    types: PhantomData<fn(P, R, C)>,
}

/// A read that has neither a key nor an index yet.
#[derive(Debug)]
pub enum Whole {}

/// Some rows of a read. With serde, it can be the body of a response. [`Rows`] has an example.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Page<K, R> {
    /// The rows, from one moment of the store.
    pub rows: Vec<StoredRow<K, R>>,
    /// The cursor for [`Rows::after`], or None if this is the last page. It needs no escaping in a URL.
    pub next: Option<String>,
}

/// A row with the two columns that each table has.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct StoredRow<K, R> {
    /// The key of the actor that has written it.
    pub key: K,
    /// In a view, its position in the reply. For an appended row, a large number that rises within its key.
    /// It is serialized as a string, because JavaScript would round it.
    #[serde(serialize_with = "as_string")]
    pub seq: i64,
    /// Its fields.
    pub row: R,
}

fn as_string<S: serde::Serializer>(seq: &i64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(seq)
}

/// A value for a column of the type `T`.
#[diagnostic::on_unimplemented(
    message = "the next column of this index is a `{T}`, and not a `{Self}`",
    note = "conditions follow the order of the fields in the index"
)]
pub trait AsColumn<T>: Serialize {}

#[diagnostic::do_not_recommend]
impl<T: Serialize> AsColumn<T> for T {}
#[diagnostic::do_not_recommend]
impl<T: Serialize> AsColumn<T> for &T {}
#[diagnostic::do_not_recommend]
impl AsColumn<String> for &str {}

/// A range of the column's type `T`.
#[diagnostic::on_unimplemented(
    message = "the next column of this index needs a range of `{T}`, and not a `{Self}`",
    note = "conditions follow the order of the fields in the index",
    note = "for a `String`, write `\"a\".to_owned()..\"b\".to_owned()`"
)]
pub trait ColumnRange<T>: RangeBounds<T> {}

#[diagnostic::do_not_recommend]
impl<T, R: RangeBounds<T>> ColumnRange<T> for R {}

/// The `next` of a page.
#[diagnostic::on_unimplemented(
    message = "a cursor is a `String` or an `Option<String>`, and not a `{Self}`",
    note = "pass the `next` of the previous page; for a `&str`, add `.to_owned()`"
)]
pub trait Cursor: Into<Option<String>> {}

#[diagnostic::do_not_recommend]
impl<C: Into<Option<String>>> Cursor for C {}

impl<P: KeyedActor<Key: DurableKey>, R> Rows<P, R> {
    pub(crate) fn new(engine: Arc<Engine>, tables: &Tables) -> Self
    where
        R: Row,
    {
        let selection = Selection::new(tables.get::<R>(), None, Segment::default(), false, 0);
        Rows {
            engine,
            view: tables.filling::<R>(),
            describe: R::zctor_describe,
            selection,
            cursor: None,
            error: None,
            types: PhantomData,
        }
    }

    /// Reads the rows of one key, in the order in which they were appended, or in which the view has them.
    pub fn of(mut self, key: impl AsKey<P::Key>) -> Rows<P, R, ()> {
        let key = self.convert(|table, _| table.sought_key(&json::encode_key(&key.into_key())?));
        self.selection.segments[0].equal.push(key);
        self.cast()
    }

    /// Reads in the order of an index. `#[row(index = [customer, placed])]` has the constant
    /// `OrderRow::BY_CUSTOMER_PLACED`. `None` sorts first. PostgreSQL compares strings by its collation, and the
    /// other stores by their bytes. Any other type in a `text` column, such as an enum, sorts by its text.
    pub fn by<C>(mut self, index: Index<R, C>) -> Rows<P, R, C> {
        self.selection.order = self.selection.table.indexes[index.0].clone();
        self.cast()
    }

    /// Returns true if the table has this version of the view for all stored states.
    ///
    /// Reads wait only for the first filling of a table. During a later one they work, but may lack rows or have
    /// old ones. A view is filled again when its version, its columns or the
    /// [version of the state](crate::DurableBuilder::version) change, when a start finds a stale row, and after a node
    /// without the view has had some keys. So a rollout can make this false again, and it is no readiness probe.
    ///
    /// In SQL, `zctor_views` has `is_complete` for the `name` of each table. That column ignores the state's
    /// version, so use this method during a rollout that raises it.
    ///
    /// A state that cannot be read, or for which the view fails, keeps the view incomplete. If the view or the upgrade
    /// [ends the process](crate::guide::durable_reference#a-handler-that-ends-the-process) for a state, the filling
    /// leaves that key out after about three exits. Several such keys pause the whole filling.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub fn is_complete(self) -> Pending<bool>
    where
        P: Views<R>,
    {
        self.run("checking", async |engine, all, _| {
            Ok(Progress::read(&*engine.backend, &all.table).await?.filled == Shards::ALL)
        })
    }
}

impl<P, R, First: Serialize, Rest> Rows<P, R, (First, Rest)> {
    /// Keeps the rows whose next column of the index has this value.
    pub fn equal(mut self, value: impl AsColumn<First>) -> Rows<P, R, Rest> {
        let value = self.convert(|table, column| table.value(column, &value));
        self.selection.segments[0].equal.push(value);
        self.cast()
    }

    /// Keeps the rows whose next column of the index is in a range, such as `..an_hour_ago`. As in SQL, `None`
    /// is in no range. `range` is any `RangeBounds` of the column's type.
    ///
    /// The read fails as [`InvalidInput`](crate::ErrorKind::InvalidInput) if the column does not sort like that type.
    /// That is so for `Reverse`, and for each type that is stored as text, such as an enum, a decimal or an IP address,
    /// except for strings, `char`, newtypes of them that accept any string, `Ulid`, `Url` and times of day. The database cannot follow a handwritten `Ord`.
    pub fn range(mut self, range: impl ColumnRange<First>) -> Rows<P, R, ()> {
        let describe = self.describe;
        let mut convert = |bound: Bound<&First>| {
            bound.map(|value| {
                self.convert(|table, column| {
                    Description::check_order(describe, table, column)?;
                    match table.value(column, value)? {
                        Value::Null => {
                            Err("`None` cannot be the end of a range; use `equal(None)`".to_owned())
                        }
                        value => Ok(value),
                    }
                })
            })
        };
        self.selection.segments[0].range =
            Some((convert(range.start_bound()), convert(range.end_bound())));
        self.cast()
    }
}

impl<P, R, C> Rows<P, R, C> {
    /// Reverses the order, for example to get the newest rows first.
    pub fn descending(mut self) -> Self {
        self.selection.is_descending = true;
        self
    }

    /// Continues after the page that has this [`next`](Page::next), or begins at the start for `None` or "".
    ///
    /// The cursor is any `Into<Option<String>>`. It may come from a client, because no cursor
    /// gives access to a row outside of this read.
    pub fn after(mut self, cursor: impl Cursor) -> Self {
        self.cursor = cursor.into().filter(|cursor| !cursor.is_empty());
        self
    }

    /// Returns up to `limit` rows. They show each command that was answered before, on any node.
    ///
    /// # Errors
    ///
    /// Fails as [`InvalidInput`](crate::ErrorKind::InvalidInput) if `limit` is 0 or above 10,000, or if the cursor or
    /// a condition is invalid, and as [`Unreadable`](crate::ErrorKind::Unreadable) if a row does not fit its type.
    ///
    /// A read of a [new view](crate::guide::durable_changes#views) waits up to 10 s for its first filling, and then
    /// fails as [`Unavailable`](crate::ErrorKind::Unavailable). It fails as
    /// [`Configuration`](crate::ErrorKind::Configuration) if the view lacks
    /// [keys that are too large](crate::guide::rows#large-keys) for its table.
    ///
    /// Also fails if the store cannot be read. On PostgreSQL, a read waits for an exclusive lock on the table, as from
    /// `ALTER TABLE`, and fails once that lock has lasted about 1 s.
    pub fn page(self, limit: usize) -> Pending<Page<P::Key, R>>
    where
        P: KeyedActor<Key: DurableKey>,
        R: Row,
    {
        let view = self.view.clone();
        self.run("reading", async move |engine, mut all, cursor| {
            if !(1..=MAX_PAGE).contains(&limit) {
                return Err(StoreError::invalid_input(format_args!(
                    "a page of the table `{}` has 1 to {MAX_PAGE} rows, and not {limit}",
                    R::TABLE
                )));
            }
            all.limit = limit;
            if let Some(view) = view {
                view.gate.pass(&engine, &view.table).await?;
            }
            let (rows, next) = paging::page(&engine, &all, cursor.as_deref()).await?;
            let rows = rows
                .iter()
                .map(|cells| decode::<P, R>(&all.table, cells))
                .collect::<Result<_, _>>()?;
            Ok(Page { rows, next })
        })
    }

    /// Deletes all appended rows of this read, and returns their number. Use it to limit the age of a history.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or written. The rows are deleted in small commits, so some may be
    /// gone after an error, or after you drop the future. Call it again to delete the others.
    pub fn delete(self) -> Pending<u64>
    where
        P: Appends<R>,
    {
        self.run("deleting from", async |engine, all, cursor| {
            paging::delete(&engine, all, cursor).await
        })
    }

    fn run<T: 'static, F>(
        self,
        verb: &str,
        call: impl FnOnce(Arc<Engine>, Selection, Option<String>) -> F,
    ) -> Pending<T>
    where
        F: Future<Output = Result<T, StoreError>> + Send + 'static,
    {
        let name = format!("{verb} the table `{}`", self.selection.table.name);
        let error = self.error.map(|error| {
            StoreError::invalid_input(format_args!("{name} has an invalid condition: {error}"))
        });
        let call = call(Arc::clone(&self.engine), self.selection, self.cursor);
        Pending::named(&self.engine.system, name, async move {
            error.map_or(Ok(()), Err)?;
            call.await
        })
    }

    /// Returns a value for the next column. An error waits until the read is awaited.
    fn convert(&mut self, value: impl FnOnce(&Table, usize) -> Result<Value, String>) -> Value {
        let Selection {
            table,
            order,
            segments,
            ..
        } = &self.selection;
        catch(|| value(table, order[segments[0].equal.len()]))
            .flatten()
            .unwrap_or_else(|error| {
                self.error.get_or_insert(error);
                Value::Null
            })
    }

    fn cast<Next>(self) -> Rows<P, R, Next> {
        Rows {
            engine: self.engine,
            view: self.view,
            describe: self.describe,
            selection: self.selection,
            cursor: self.cursor,
            error: self.error,
            types: PhantomData,
        }
    }
}

fn decode<P: KeyedActor<Key: DurableKey>, R: Row>(
    table: &Table,
    cells: &Cells,
) -> Result<StoredRow<P::Key, R>, StoreError> {
    let (key, seq) = (table.stored_key(&cells[KEY]), seq_of(cells));
    let row = catch(|| {
        Ok(StoredRow {
            key: json::decode_key(&key)?,
            seq,
            row: table.decode(cells)?,
        })
    });
    row.flatten().map_err(|error| {
        StoreError::unreadable(format_args!(
            "the row {seq} of the key {} in the table `{}` cannot be read: {error}; let the type read it, or correct it with SQL",
            plain(&key),
            table.name
        ))
    })
}

impl<P, R, C> fmt::Debug for Rows<P, R, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Rows({})", self.selection.table.name)
    }
}
