//! The tables that an enum declares, as `#[actor]` passes them on.

use std::any::Any;
use std::convert::Infallible;
use std::fmt;
use std::marker::PhantomData;
use std::task::{Context, Poll, Waker};

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::{self, PendingReply};
use zctor_codec::{CodecError, Remote};

use super::convert::row::Row;
use crate::backend::table::layout::{Cells, Table};
use crate::backend::table::value::Value;

/// The most rows of one key in a view, which is computed again after each change of the state.
const MAX_VIEW_ROWS: usize = 10_000;

/// An enum with `appends(R)`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not append rows of `{R}`",
    label = "the table of this row is not declared",
    note = "add `appends({R})` to the `#[actor(durable, …)]` of `{Self}`, so that its table is created at the start",
    note = "pass a row by value; the rows of a `#[view]` are not appended or deleted, but follow the state"
)]
pub trait Appends<R> {
    /// `R`. Only this type has the bound, so a missing derive is reported once, and not at each append.
    type Row: Row + From<R>;
}

/// A row that the enum `P` declares with `appends(…)`.
///
/// From a bound `P: Appends<R>` the compiler would infer the enum's only row type, and report any other
/// row as a mismatch, without the remedy.
pub trait AppendedBy<P> {
    /// `Self`.
    type Row: Row;

    /// Returns `self`.
    fn into_row(self) -> Self::Row;
}

impl<P: Appends<R>, R> AppendedBy<P> for R {
    type Row = P::Row;

    fn into_row(self) -> P::Row {
        self.into()
    }
}

/// An enum with a `#[view]` of `R`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no view of `{R}`",
    label = "only a view is filled; appended rows are always complete"
)]
pub trait Views<R> {}

/// An enum that appends rows of `R`, or has a view of them.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no table of `{R}`",
    label = "read these rows through the enum that writes them",
    note = "an enum declares a table with `appends({R})`, or with a `#[view]` whose reply is `Option<{R}>` or `Vec<{R}>`"
)]
pub trait HasTable<R> {}

/// The reply of a `#[view]`.
pub trait ViewReply: 'static {
    /// The type of its rows.
    type Row: Row;

    /// Returns its rows.
    fn rows(&self) -> &[Self::Row];
}

impl<R: Row> ViewReply for Option<R> {
    type Row = R;

    fn rows(&self) -> &[R] {
        self.as_slice()
    }
}

impl<R: Row> ViewReply for Vec<R> {
    type Row = R;

    fn rows(&self) -> &[R] {
        self
    }
}

/// Takes the rows of a key from the `PendingReply` of a view. The key's error counts only if there are any.
pub(super) type TakeRows =
    fn(&mut dyn Any, &Table, &Result<Value, String>) -> Result<Vec<Cells>, String>;

/// Each part may have failed, which the start of the enum reports.
#[derive(Default)]
pub(crate) struct Declarations {
    pub(super) appended: Vec<Result<Table, String>>,
    pub(super) views: Vec<(Result<Table, String>, Query, TakeRows)>,
    #[cfg(feature = "test")]
    pub(super) types: Vec<(&'static str, super::convert::fields::DescribeRow)>,
}

type Query = Result<Vec<u8>, CodecError>;

/// Collects the tables of the enum `P`, whose key is `K`.
pub struct Declared<P, K> {
    kind: &'static str,
    pub(crate) all: Declarations,
    encode: fn(P, &mut Vec<u8>) -> Result<(), CodecError>,
    key: PhantomData<fn() -> K>,
}

impl<P, K: Serialize + DeserializeOwned> Declared<P, K> {
    pub(crate) fn new(kind: &'static str) -> Self
    where
        P: Remote,
    {
        Declared {
            kind,
            all: Declarations::default(),
            encode: |query, bytes| P::encode(&extend::envelope(query), bytes),
            key: PhantomData,
        }
    }

    /// Adds a table of appended rows.
    pub fn appends<R: AppendedBy<P>>(&mut self) {
        self.all
            .appended
            .push(Table::of::<R::Row, K>(self.kind, None));
        #[cfg(feature = "test")]
        self.all.types.push((R::Row::TABLE, R::Row::zctor_describe));
    }

    /// Adds a view, whose rows are the reply to `query`.
    pub fn view<T: ViewReply>(&mut self, query: P, version: u32) {
        let table = Table::of::<T::Row, K>(self.kind, Some(version));
        let mut bytes = Vec::new();
        let query = (self.encode)(query, &mut bytes).map(|()| bytes);
        self.all.views.push((table, query, take_rows::<T>));
        #[cfg(feature = "test")]
        self.all.types.push((T::Row::TABLE, T::Row::zctor_describe));
    }
}

fn take_rows<T: ViewReply>(
    reply: &mut dyn Any,
    table: &Table,
    key: &Result<Value, String>,
) -> Result<Vec<Cells>, String> {
    let reply = reply.downcast_mut::<PendingReply<T, Infallible>>();
    let Some(Poll::Ready(Ok(Ok(reply)))) =
        reply.map(|reply| reply.poll(&mut Context::from_waker(Waker::noop())))
    else {
        return Err("it has not replied".to_owned());
    };
    let rows = reply.rows();
    if rows.len() > MAX_VIEW_ROWS {
        return Err(format!(
            "it has {} rows, and the limit for one key is {MAX_VIEW_ROWS}; write a history with `ctx.append`, or divide the rows among several keys",
            rows.len()
        ));
    }
    (0..)
        .zip(rows)
        .map(|(seq, row)| table.encode(key.clone()?, seq, row))
        .collect()
}

impl<P, K> fmt::Debug for Declared<P, K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Declared({})", self.kind)
    }
}
