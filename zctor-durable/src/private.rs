//! The names that generated code uses, as `zctor_durable::__private`.

pub use core::default::Default;
pub use core::ops::Deref;
pub use core::pin::Pin;
pub use core::primitive::u8;
pub use core::task;

pub use serde::de::DeserializeOwned;
pub use serde::{Deserialize, Deserializer, Serialize, Serializer};
pub use zctor_codec::__private::*;
pub use zctor_codec::{CodecError, PortSink, PortSource, Remote, Schema};
pub use zctor_keyed as keyed;

pub use crate::actor::traits::Stored;
pub use crate::api::if_durable::IfDurable;
pub use crate::api::mistakes::{NamesQuery, WithoutQuery};
pub use crate::api::workflow::ask::{
    Askable, AwaitsStoredRequests, EncodeKey, Job, JobStore, Receiver, StoredAsk, key_of_ask,
};
pub use crate::api::workflow::enqueue::Enqueue;
pub use crate::api::workflow::worker::{RunBy, RunningJob, answer, answer_or_fail, arguments};
pub use crate::rows::declared::{AppendedBy, Appends, Declared, HasTable, ViewReply, Views};
pub use crate::watch::stream::{AwaitsWatches, Watch, WatchedKey, WatchesCommands};
use crate::{Durable, DurableActor};

/// The names that `#[derive(Row)]` uses.
pub mod row {
    pub use core::marker::Send;
    pub use core::primitive::str;

    pub use crate::rows::convert::fields::{Description, Field, Reader, RowField, Writer, field};
    pub use crate::rows::convert::row::index;

    /// The result of a conversion.
    pub type Result<T> = core::result::Result<T, String>;
}

/// Type that can be a field of a stored message.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a durable actor's message",
    label = "messages are stored, so this field must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own",
    note = "send the key of a durable actor, not its handle; give a client or another handle to `.resource(…)` of the builder, and read it with `ctx.resource()`",
    note = "a worker keeps its clients and handles in its state"
)]
pub trait StoredField: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> StoredField for T {}

/// Type that can be a stored reply, or the error of one.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the reply of a durable actor",
    label = "a reply and its error must be `Serialize + DeserializeOwned`",
    note = "a reply is stored in an `Outcome`, and for the repetition of a request with an ID",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own"
)]
pub trait StoredReply: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> StoredReply for T {}

/// No enum implements it. It only gives serde's derives a message for a handle in a state.
#[diagnostic::on_unimplemented(
    message = "a handle of the durable actor `{Self}` cannot be stored",
    label = "a handle is valid only in this process",
    note = "store the key of the actor, and send to it with `ctx.tell(key, message)` or `ctx.ask::<{Self}>(key)`"
)]
pub trait StoresHandles<'de>: HasHandle<Stored: Deserialize<'de>> {}

/// Lets the generated `impl Deserialize` prove itself by its bound. Otherwise the compiler could not choose
/// between that impl and a user's.
pub trait HasHandle {
    /// The type of the handle.
    type Stored;
}

#[doc(hidden)]
impl<P: DurableActor + StoresHandles<'static>> Serialize for Durable<P> {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        never_called()
    }
}

/// serde's derive would report a bound three more times. So `cargo check` reports only `Serialize`, and
/// `cargo build` a field that is deserialized without being serialized:
///
/// ```compile_fail,E0080
/// #[zctor::actor(durable, key = u64)]
/// enum Order { Place }
/// let _ = serde_json::from_str::<zctor_durable::Durable<Order>>("null");
/// ```
#[doc(hidden)]
impl<'de, P: DurableActor> Deserialize<'de> for Durable<P> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        const {
            assert!(
                !P::ZCTOR_DURABLE,
                "a `Durable` is valid only in this process, and cannot be deserialized; store the key of the actor"
            );
        }
        never_called()
    }
}

/// The body of a function whose bound never holds, such as [`StoresHandles`].
pub fn never_called() -> ! {
    unreachable!("no enum implements the bound")
}

/// Checks the type of a key, with the span of that type.
pub const fn assert_key<K: crate::DurableKey>() {}
