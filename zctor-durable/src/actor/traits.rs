//! The traits of the enum of a durable actor.

use zctor_codec::Remote;
use zctor_keyed::KeyedActor;

use crate::base::error::StoreError;
use crate::format::bounds::DurableKey;
use crate::rows::declared::Declared;
use crate::rows::tables::Tables;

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
    const ZCTOR_HAS_TAG: bool = false;

    #[doc(hidden)]
    const ZCTOR_KEEPS_UNKNOWN_FIELDS: bool = false;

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

pub(crate) fn tables_of<P: DurableActor>() -> Result<Tables, StoreError> {
    Tables::declared_by(P::NAME, || {
        let mut declared = Declared::new(P::KIND);
        P::zctor_tables(&mut declared);
        declared.all
    })
}
