//! The methods that the context of a durable actor gains.

use std::any::{Any, type_name};
use std::sync::Arc;

use zctor::protocols::Protocol;
use zctor::{Context, extend};
use zctor_keyed::AsKey;

use super::outgoing::{Deleted, Encoded, Outgoing, Purpose, record};
use super::staged::{Origin, Staged};
use super::traits::{DurableActor, Stored};
use crate::backend::records::Address;

/// The methods of a [`Context`] in the handlers of a durable actor.
///
/// The context's own `send`, `send_after`, `send_every` and `timer` are stored too. Like the methods
/// here, they take effect only if the handler's transaction is committed.
///
/// Import this trait, but do not implement it, because it may gain methods.
///
/// # Examples
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use zctor::prelude::*;
/// # use zctor_durable::prelude::*;
/// # #[actor(durable, key = String)]
/// # enum Wallet {
/// #     Deposit { cents: u64 },
/// #     MergeInto { other: String },
/// #     #[query] #[reply(u64)] Balance,
/// # }
/// # #[derive(Default, Serialize, Deserialize)]
/// # struct WalletState { cents: u64 }
/// #[handlers]
/// impl WalletActor for WalletState {
///     fn merge_into(&mut self, other: String, ctx: &mut Context<Wallet>) {
///         // The tell and the deletion are committed together, so a crash loses no money.
///         ctx.tell(other, Wallet::Deposit { cents: self.cents });
///         ctx.delete();
///     }
///     fn deposit(&mut self, cents: u64) { self.cents += cents }
///     fn balance(&self) -> u64 { self.cents }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let wallets = Wallet::durable(&store, |_| WalletState::default()).await?;
/// wallets.get("alice").deposit(100).await?;
/// wallets.get("alice").merge_into("bob".to_owned()).await?;
/// assert_eq!(wallets.get("alice").balance().await?, 0); // a state from the factory
///
/// // The reply does not wait for the tell's receiver, but a watch can.
/// assert_eq!(wallets.watch("bob").balance().until(|cents| *cents > 0).await?, 100);
/// # system.shutdown().await
/// # }
/// ```
///
/// # Panics
///
/// The methods panic if the handler was called neither by a [`Durable`](crate::Durable) nor by
/// [a test](crate::DurableHandled).
pub trait DurableContext<P: Protocol> {
    /// Stores a message to the actor with this key, which may be of another durable enum in the
    /// same store. The message is committed with this handler's changes, and is handled exactly
    /// once. The tells from one key to another are handled in order. A reply is discarded, but a
    /// declared error makes the message a [dead letter](crate::DeadLetter).
    ///
    /// If the key or the message cannot be encoded and decoded, or if the receiver has reached its
    /// [`max_backlog`](crate::DurableBuilder::max_backlog), this handler's transaction fails when
    /// the handler returns.
    #[doc(alias = "outbox")]
    fn tell<Q: DurableActor>(&mut self, key: impl AsKey<Q::Key>, message: Q)
    where
        P: DurableActor;

    /// Deletes the state of this key when the handler returns, and cancels the timers that are set
    /// now. The next message finds a state from the factory. Tells from and to this key are still
    /// handled, and receipts stay until they expire.
    ///
    /// The asks and jobs that this key has begun so far are still handled too, but their outcomes are
    /// dropped, even if the key is used again.
    fn delete(&mut self)
    where
        P: DurableActor;

    /// Calls `callback` when this handler's changes are stored, before the reply is sent. Use it to
    /// publish to a topic or a socket.
    ///
    /// The callback runs at most once: it is lost if the process exits just after the commit. It
    /// runs in the task that commits for all keys, so it must not block.
    fn after_commit(&mut self, callback: impl FnOnce() + Send + 'static)
    where
        P: DurableActor;

    /// Returns the value of this type that was given to
    /// [`DurableBuilder::resource`](crate::DurableBuilder::resource).
    ///
    /// # Panics
    ///
    /// Panics if there is none, which fails the transaction.
    fn resource<T: Any + Send + Sync>(&mut self) -> Arc<T>
    where
        P: DurableActor;

    /// Returns an ID of the current message that stays the same when the message is tried again.
    /// Pass it to another service as its idempotency key.
    ///
    /// For a charge, pass a business key instead, such as the order's number. After the restore of a backup, a
    /// handler runs again, and the jobs and tells that it stores have new IDs.
    ///
    /// Stored tells and asks, jobs, ticks of timers, and calls with [`.id(…)`](crate::DurableAsk::id) have one.
    /// On SQLite, other calls have none, because a repetition of theirs cannot be recognized. On
    /// PostgreSQL each command has one, which covers the repetitions that its handle makes.
    fn message_id(&mut self) -> Option<String>
    where
        P: Stored;
}

impl<P: Protocol> DurableContext<P> for Context<P> {
    fn tell<Q: DurableActor>(&mut self, key: impl AsKey<Q::Key>, message: Q)
    where
        P: DurableActor,
    {
        let key = Purpose::Tell.encode_key::<Q>(&key.into_key());
        send(
            self,
            Outgoing::new(Purpose::Tell, Q::KIND.into(), key, message),
        );
    }

    fn delete(&mut self)
    where
        P: DurableActor,
    {
        if record(self, Deleted).is_some() {
            staged(self).delete();
        }
    }

    fn after_commit(&mut self, callback: impl FnOnce() + Send + 'static)
    where
        P: DurableActor,
    {
        if extend::direct_call(self).is_none() {
            staged(self).changes.callbacks.push(Box::new(callback));
        }
    }

    #[track_caller]
    fn resource<T: Any + Send + Sync>(&mut self) -> Arc<T>
    where
        P: DurableActor,
    {
        let (resources, method) = match extend::direct_call(self) {
            Some(call) => (&call.given, "handle_with(…)"),
            None => (
                &staged(self).kind.settings.resources,
                "durable_builder().resource(…)",
            ),
        };
        let mut resources = resources.iter().rev();
        let Some(resource) = resources.find_map(|resource| Arc::clone(resource).downcast().ok())
        else {
            let (name, resource) = (P::NAME, type_name::<T>());
            panic!("`{name}` has no resource `{resource}`: give it to `{name}::{method}`");
        };
        resource
    }

    fn message_id(&mut self) -> Option<String>
    where
        P: Stored,
    {
        if extend::direct_call(self).is_some() {
            return Some("test".to_owned());
        }
        let Staged {
            kind,
            address,
            origin,
            ..
        } = staged(self);
        let store = &kind.engine.store_id;
        Some(match origin.as_ref()? {
            Origin::Stored { id, .. } => format!("{store}-{:x}", id.0),
            // The length keeps a `/` in the key apart from one in the ID.
            Origin::Request(id) => {
                let Address { kind, key } = address;
                format!("{store}/{kind}/{}/{key}/{id}", key.len())
            }
        })
    }
}

/// Stages a tell or a request.
#[track_caller]
pub(crate) fn send<P: DurableActor>(ctx: &mut Context<P>, outgoing: Encoded<Outgoing>) {
    match outgoing {
        Ok(outgoing) => {
            if let Some(outgoing) = record(ctx, outgoing) {
                staged(ctx).post(Ok(outgoing));
            }
        }
        Err(error) if extend::direct_call(ctx).is_some() => panic!("the handler fails: {error}"),
        Err(error) => staged(ctx).post(Err(error)),
    }
}

#[track_caller]
pub(crate) fn staged<P: Stored>(ctx: &mut Context<P>) -> &mut Staged {
    let Some(staged) = extend::effects(ctx) else {
        let name = P::NAME;
        panic!(
            "this `{name}` has no store: start it with `{name}::durable`, in tests on `Store::memory`"
        );
    };
    staged
}
