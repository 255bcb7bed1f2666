//! [`View`]: computes the rows of a state, and decides whether a transaction has to write them.

use std::any::Any;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::pin::pin;
use std::sync::Arc;
use std::task::{self, Poll, Waker};

use zctor::extend::guard::{catch, plain};
use zctor::extend::remote::Actor;
use zctor::extend::{self, PendingReply, TypedPort};
use zctor::{Context, HandledBy};
use zctor_codec::{PortSource, Remote, ReplyCodec};

use super::declared::TakeRows;
use crate::backend::rows::Write;
use crate::backend::tables::{TableWrite, ViewRows, bytes};
use crate::engine::filling::Filling;
use crate::kind::limits::check_size;
use crate::table::layout::Cells;
use crate::table::value::Value;

pub(crate) struct View {
    pub(crate) filling: Arc<Filling>,
    /// Encoded, because only decoding gives a message another port.
    query: Vec<u8>,
    take_rows: TakeRows,
}

/// The hash and the number of the rows that one view has for a key.
#[derive(PartialEq)]
pub(crate) struct Digest(u64, usize);

impl View {
    pub(super) fn new<P: Remote>(
        filling: Arc<Filling>,
        message: P,
        take_rows: TakeRows,
    ) -> Result<View, String> {
        let mut query = Vec::new();
        P::encode(&extend::envelope(message), &mut query).map_err(|error| error.to_string())?;
        Ok(View {
            filling,
            query,
            take_rows,
        })
    }

    /// Calls the view's handler. `key` is the value of the column `key`.
    pub(super) fn rows<P, S>(
        &self,
        state: &mut S,
        key: &Result<Value, String>,
        actor: Actor,
        ctx: &mut Context<P>,
    ) -> Result<Vec<Cells>, String>
    where
        P: Remote + HandledBy<S>,
    {
        let table = &self.filling.table;
        let compute = || {
            let mut port = Port(actor, Box::new(()));
            let query = P::decode(&self.query, &mut port).map_err(|error| error.to_string())?;
            let handler = pin!(extend::call_handler(state, query, ctx));
            let Poll::Ready(handled) = handler.poll(&mut task::Context::from_waker(Waker::noop()))
            else {
                return Err("it awaits; make it a plain `fn`".to_owned());
            };
            handled.map_err(|failure| plain(&failure))?;
            let rows = (self.take_rows)(&mut *port.1, table, key)?;
            check_size("it", rows.iter().map(bytes).sum()).map(|()| rows)
        };
        let rows = catch(compute)
            .map_err(|panic| format!("it {panic}"))
            .flatten();
        rows.map_err(|error| {
            format!(
                "its view for the table `{}` has failed: {error}",
                table.name
            )
        })
    }

    /// Returns the write for a key's new state, which is None after a deletion, and the new digest.
    ///
    /// Without a `known` digest all rows are written. So the first change after each load mends the rows of
    /// a key, whatever an earlier owner has left.
    pub(crate) fn update<P, S>(
        &self,
        key: &str,
        state: Option<&mut S>,
        known: Option<&Digest>,
        ctx: &mut Context<P>,
    ) -> Result<(Option<Write>, Digest), String>
    where
        P: Remote + HandledBy<S>,
    {
        let known = known.filter(|_| !self.filling.is_listed(key));
        let key = self.filling.table.key_value(key);
        let rows = state.map(|state| self.rows(state, &key, Actor::of(&ctx.handle()), ctx));
        Ok(self.compare(key.ok(), rows.transpose()?.unwrap_or_default(), known))
    }

    fn compare(
        &self,
        key: Option<Value>,
        rows: Vec<Cells>,
        known: Option<&Digest>,
    ) -> (Option<Write>, Digest) {
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        let digest = Digest(hasher.hash_one(&rows), rows.len());
        // The database gets all rows, and skips the equal ones. It may have them in another order than this
        // actor, because a filling has its own copy of each `HashMap`.
        let write = key.filter(|_| known != Some(&digest)).map(|key| {
            let may_shrink = known.is_none_or(|known| known.1 > rows.len());
            let rows = ViewRows {
                key,
                rows,
                may_shrink,
            };
            Write::Table(Arc::clone(&self.filling.table), TableWrite::View(rows))
        });
        (write, digest)
    }
}

/// Has the `PendingReply` of a decoded query.
struct Port(Actor, Box<dyn Any>);

impl PortSource for Port {
    fn make<T: TypedPort>(&mut self, _: ReplyCodec<T::Reply, T::Error>) -> T {
        let (port, pending) = PendingReply::<T::Reply, T::Error>::open(self.0.clone());
        self.1 = Box::new(pending);
        T::new(port)
    }
}
