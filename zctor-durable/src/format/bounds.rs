//! The traits of the keys and the states that can be stored.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// A key that can be stored. Its identity is the text that `Serialize` writes, and not `Eq`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the key of a durable actor",
    label = "the key is stored, so it must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own"
)]
pub trait DurableKey: Serialize + DeserializeOwned {}

#[diagnostic::do_not_recommend]
impl<K: Serialize + DeserializeOwned> DurableKey for K {}

/// A state that can be stored.
///
/// It is stored as JSON, and only what `Serialize` writes comes back. A field with `skip` or
/// `skip_serializing` is reset without an error, and of two untagged variants with the same contents
/// the first is loaded.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the state of a durable actor",
    label = "the state is stored, so it must be `Serialize + DeserializeOwned + Send`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to it",
    note = "store the keys of other actors, not their handles; give a client or a handle to `.resource(…)` of the builder, and read it with `ctx.resource()`"
)]
pub trait DurableState: Serialize + DeserializeOwned + Send + 'static {}

#[diagnostic::do_not_recommend]
impl<S: Serialize + DeserializeOwned + Send + 'static> DurableState for S {}
