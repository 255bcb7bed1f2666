//! Methods that users expect and that do not exist, each with an error that has the remedy.
//!
//! They belong to the target of a `Deref`, so they hide neither a real method nor one from a user's trait.
//! Their bounds never hold. Their results have no known type, so the rest of a chain is not reported.

use std::marker::PhantomData;
use std::ops::Deref;
use std::pin::Pin;
use std::task::{Context, Poll};

use zctor::protocols::Protocol;

use crate::api::workflow::ask::{Job, StoredAsk};
use crate::api::workflow::outcome::Outcome;
use crate::api::workflow::worker::builder::WorkerBuilder;
use crate::rows::read::Rows;
use crate::watch::stream::{Until, Watch};

// With `ident` in place of `tt`, each error would quote the whole call of this macro.
macro_rules! mistakes {
    ($target:ident: $($bound:tt [$($method:tt($($argument:ident)?)),*] $message:literal $remedy:literal)*) => {
        /// Has the methods that `T` lacks.
        #[derive(Debug)]
        pub struct $target<T>(pub PhantomData<fn() -> T>);
        $(
            /// No type implements it.
            #[diagnostic::on_unimplemented(message = $message, label = $remedy)]
            pub trait $bound {
                /// The output of a future with this bound.
                type Unknown;
            }

            impl<T> $target<T> {$(
                #[doc(hidden)]
                pub fn $method<Unknown>(&self $(, $argument: impl Sized)?) -> Unknown
                where
                    T: $bound,
                {
                    unreachable!("no type implements the bound")
                }
            )*}
        )*
    };
}

macro_rules! leads_to {
    ($target:ident, $source:ty, $($parameters:tt)*) => {
        #[doc(hidden)]
        impl<$($parameters)*> Deref for $source {
            type Target = $target<Self>;

            fn deref(&self) -> &Self::Target {
                &$target(PhantomData)
            }
        }
    };
}

leads_to!(OfOutcome, Outcome<T, E>, T, E);
mistakes! { OfOutcome:
    IsResult [is_ok(), is_err(), ok(), err(), unwrap(), expect(_message), unwrap_or(_value), map(_map), map_err(_map)]
    "an `Outcome` is not a `Result`"
    "call `.into_result()` first"
}

leads_to!(OfRequest, Job<'_, P, T, E>, P: Protocol, T, E);
leads_to!(OfRequest, StoredAsk<'_, P, T, E>, P: Protocol, T, E);
mistakes! { OfRequest:
    HasTimeout [timeout(_limit), deadline(_limit)]
    "the deadline of a stored ask or a job is set with `within`"
    "write `.within(duration)`; to stop waiting at a certain time, set a timer"

    TakesId [id(_id)]
    "a stored ask or a job already has an ID"
    "remove this call; the receiver reads the ID with `ctx.message_id()`"

    TakesRetry [retry(_policy)]
    "a stored ask or a job is tried again without `retry`"
    "remove this call, and set `max_attempts` on the builder of the receiver"
}

leads_to!(OfWorkerBuilder, WorkerBuilder<W>, W);
mistakes! { OfWorkerBuilder:
    HasResources [resource(_resource)]
    "a worker has no resources"
    "put the value into the worker's state, which is not stored"
}

mistakes! { WithoutQuery:
    NamesQuery [until(_condition), next()]
    "`watch(key)` needs a query of `{Self}`"
    "call the method of a `#[query]` first, as in `watch(key).status().until(…).await`"
}

leads_to!(OfWatch, Watch<T, E>, T, E);
mistakes! { OfWatch:
    IsChannel [recv(), changed(), wait_for(_condition)]
    "a watch is a stream, and not a channel"
    "write `.next().await` for each value, or `.until(|value| …).await` to wait for a condition"

    WaitsForCondition [timeout(_limit)]
    "the timeout of a watch follows `until`"
    "write `.until(|value| …).timeout(limit)`"
}

leads_to!(OfUntil, Until<T, E, F>, T, E, F);
mistakes! { OfUntil:
    Blocks [wait()]
    "`until` has no blocking form"
    "write `.await`, or pass the future to a `block_on`"
}

leads_to!(OfRows, Rows<P, R, C>, P, R, C);
mistakes! { OfRows:
    HasNextColumn [equal(_value), range(_range)]
    "this read has no column of an index left for a condition"
    "begin with `.by(index)`, give one `equal` for each of its first columns, and at most one `range` after them"

    IsWholeTable [of(_key), by(_index)]
    "rows are read either `of` one key or `by` one index"
    "remove one of the two calls; to use both, copy the key into a field, and begin the index with that field"

    Filters [filter(_condition), order_by(_column)]
    "rows are selected and sorted only by an index"
    "write `.by(index).equal(value)`, or use SQL"

    ReadsWithoutPage [all(), limit(_count), offset(_count)]
    "rows are read in pages"
    "end with `.page(limit).await`, and continue with `.after(page.next)`"
}

#[doc(hidden)]
impl<P: ReadsWithoutPage, R, C> Future for Rows<P, R, C> {
    type Output = P::Unknown;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        unreachable!("no enum implements the bound")
    }
}
