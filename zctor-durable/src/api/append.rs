//! `ctx.append`.

use zctor::Context;
use zctor::extend::guard::catch;
use zctor::protocols::Protocol;

use crate::actor::context::staged;
use crate::actor::outgoing::record;
use crate::actor::traits::DurableActor;
use crate::backend::records::Write;
use crate::backend::table::writes::TableWrite;
use crate::rows::convert::row::Row;
use crate::rows::declared::AppendedBy;

/// The method by which the handler of a durable actor writes a history.
///
/// Import this trait, but do not implement it, because it may gain methods.
pub trait RowContext<P: Protocol> {
    /// Adds a row to its table, in this handler's transaction. The enum declares the table with
    /// `#[actor(durable, key = …, appends(Step))]`, and [`Rows`](crate::Rows) has an example.
    ///
    /// The row gets the actor's key, and a number `seq` that rises within that key, with gaps. It stays even
    /// if the key is deleted.
    ///
    /// If a value [does not fit its column](trait@crate::Row#limits), such as a string with a NUL, this handler's
    /// transaction fails when the handler returns.
    #[doc(alias = "insert")]
    fn append<R: AppendedBy<P>>(&mut self, row: R)
    where
        P: DurableActor;
}

impl<P: Protocol> RowContext<P> for Context<P> {
    #[track_caller]
    fn append<R: AppendedBy<P>>(&mut self, row: R)
    where
        P: DurableActor,
    {
        let Some(row) = record(self, row.into_row()) else {
            return;
        };
        let staged = staged(self);
        let table = staged.kind.tables.get::<R::Row>();
        // These IDs rise across restarts and moves, without a read of the table.
        let seq = staged.kind.engine.ids.next().0;
        match catch(|| table.encode(table.key_value(&staged.address.key)?, seq, &row)).flatten() {
            Ok(cells) => staged.write(Write::Table(table, TableWrite::Append(cells))),
            Err(error) => staged.refuse(format!(
                "its row for the table `{}` cannot be stored: {error}",
                R::Row::TABLE
            )),
        }
    }
}
