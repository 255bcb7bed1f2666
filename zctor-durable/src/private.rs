//! The names that generated code uses, as `zctor_durable::__private`.

pub use core::default::Default;
pub use core::primitive::u8;

pub use serde::Serialize;
pub use serde::de::DeserializeOwned;
pub use zctor_codec::__private::*;
pub use zctor_codec::{CodecError, PortSink, PortSource, Remote, Schema};
pub use zctor_keyed as keyed;

pub use crate::kind::actor::Stored;
pub use crate::kind::ask::{Askable, AwaitsStoredRequests, Job, Receiver, StoredAsk};
pub use crate::kind::worker::{RunBy, RunningJob, answer, answer_or_fail, arguments};

/// Type that can be a field of a stored message.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a durable actor's message",
    label = "messages are stored, so this field must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own",
    note = "send the key of a durable actor, not its handle; give a client or another handle to `.resource(…)` of the builder, and read it with `ctx.resource()`"
)]
pub trait StoredField: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> StoredField for T {}

/// Type that can be a stored reply, or the error of one.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the reply of a durable actor",
    label = "a reply and its error must be `Serialize + DeserializeOwned`",
    note = "the reply to a request with an ID is stored, so that a repetition gets the same one",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own"
)]
pub trait StoredReply: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> StoredReply for T {}

/// Checks the type of a key, with the span of that type.
pub const fn assert_key<K: crate::DurableKey>() {}
