//! The traits of the enum, the key and the state of a durable actor.

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor_codec::Remote;
use zctor_keyed::KeyedActor;

use super::rows::declared::Declared;

/// The enum of a durable actor. `#[actor(durable, key = …)]` implements this trait, so use it only
/// as a bound.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a durable actor",
    label = "this needs an actor with a key, whose messages and state are stored",
    note = "to make it one, write `#[actor(durable, key = String)]` on the enum, with the type of its key",
    note = "an ordinary actor calls a durable one through its handle: `wallets.get(key).deposit(5).await`",
    note = "a worker is started with `worker`, and gets its messages from `ctx.job`",
    note = "a job takes its clients from the worker's state and only replies; the actor that has begun it takes the next step"
)]
pub trait DurableActor: KeyedActor<Key: DurableKey> + Remote {
    /// The name under which its rows are stored: that of the enum, or its `#[tag]`.
    const KIND: &'static str;

    #[doc(hidden)]
    fn zctor_tables(_: &mut Declared<Self, Self::Key>) {}
}

/// The enum of a durable actor or of a worker.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a durable actor",
    label = "this needs an actor whose messages are stored",
    note = "write `#[actor(durable, key = String)]` on the enum, with the type of its key"
)]
pub trait Stored: Remote {}

#[diagnostic::do_not_recommend]
impl<P: DurableActor> Stored for P {}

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
