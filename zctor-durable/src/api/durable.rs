//! [`Durable`]: the stored actors of one enum, by key.

use std::fmt;
use std::sync::Arc;

use zctor::extend::guard::{catch, lock};
use zctor::spawning::ActorLabel;
use zctor::{Handle, System};
use zctor_keyed::{AsKey, Keyed};

use crate::actor::route::Proxies;
use crate::actor::shared::address;
use crate::actor::traits::DurableActor;
use crate::api::workflow::ask::Askable;
use crate::base::error::{Pending, StoreError};
use crate::format::json;
use crate::ops::admin::report::{KeyReport, Purged};
use crate::ops::chores::rewrite::Form;
use crate::rows::convert::row::Row;
use crate::rows::declared::HasTable;
use crate::rows::read::Rows;
use crate::rows::tables::Tables;
use crate::store::Store;
use crate::watch::client::watcher::Watches;
use crate::watch::stream::{Watch, WatchSource, WatchedKey};

/// The durable actors of the enum `P`, one for each key. [`durable`](crate::SpawnDurable::durable)
/// returns it.
///
/// Cloning is cheap, so put a clone into the state of your web server. The actors keep handling
/// their stored tells and timers until the system shuts down, even if you drop this value.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate):
///
/// ```
#[doc = include_str!("../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let wallets: Durable<Wallet> = Wallet::durable(&store, |_key| WalletState::default()).await?;
/// for name in ["alice", "bob", "carol"] {
///     wallets.get(name).deposit(100).await?;
/// }
///
/// // List the stored keys, two at a time.
/// let page = wallets.keys(None, 2).await?;
/// assert_eq!(page, ["alice", "bob"]);
/// assert_eq!(wallets.keys(page.last(), 2).await?, ["carol"]);
///
/// // Look at a key, and erase it.
/// let state = wallets.inspect("bob").await?.state.unwrap();
/// assert_eq!(state.json.unwrap(), r#"{"cents":100}"#);
/// wallets.purge("bob").await?;
/// assert_eq!(wallets.keys(None, 10).await?, ["alice", "carol"]);
/// # system.shutdown().await
/// # }
/// ```
pub struct Durable<P: DurableActor>(Arc<Shared<P>>);

struct Shared<P: DurableActor> {
    store: Store,
    kind: Arc<str>,
    tables: Arc<Tables>,
    handles: Handles<P>,
    /// None for a client.
    form: Option<Arc<Form>>,
}

pub(super) enum Handles<P: DurableActor> {
    Direct(Keyed<P>),
    Proxies(Arc<Proxies<P>>),
}

impl<P: DurableActor> Durable<P> {
    pub(super) fn new(
        store: Store,
        tables: Arc<Tables>,
        handles: Handles<P>,
        form: Option<Arc<Form>>,
    ) -> Self {
        let kind = P::KIND.into();
        lock(&store.admin.key_checks).insert(Arc::clone(&kind), |text| {
            json::decode_key::<P::Key>(text).map(drop)
        });
        Durable(Arc::new(Shared {
            store,
            kind,
            tables,
            handles,
            form,
        }))
    }

    /// Returns the handle of a key's actor. This reads and writes nothing: the first message loads
    /// the state. The handle never goes stale. On PostgreSQL it follows its key from node to node.
    ///
    /// Each method of the handle is an ask, which returns when the handler's changes are stored.
    /// The untyped `tell`, recipients and topics only queue a message in memory.
    ///
    /// On PostgreSQL, calls that are under way at the same time can be reordered when their key moves,
    /// so await each call if the order matters. `stop` and `kill` act only on an actor in this node.
    ///
    /// A key is identified by its stored text. Keys that are `Eq` but are serialized differently, such
    /// as two spellings of a case-insensitive name, have separate actors, so normalize them first.
    ///
    /// A key may have 512 bytes when it is encoded. Messages to a longer one fail, and so do messages to a key
    /// [whose text can vary](crate::guide::durable_reference#keys-with-several-spellings), such as a float.
    #[must_use = "the actor starts with its first message"]
    pub fn get(&self, key: impl AsKey<P::Key>) -> P::Handle {
        match &self.0.handles {
            Handles::Direct(actors) => actors.get(key),
            Handles::Proxies(proxies) => proxies.get(key.into_key()),
        }
    }

    /// Begins a [`Watch`](crate::Watch) of a key, on whichever node its actor runs. Call the method of a
    /// `#[query]` on the result: `events.watch(1).free()` is a stream of that query's replies, and
    /// `orders.watch(7).status().until(|status| *status != Status::Open).await` waits for one of them.
    ///
    /// The [guide](crate::guide::watches) has examples with server-sent events and a WebSocket.
    #[doc(alias = "subscribe")]
    #[doc(alias = "observe")]
    pub fn watch(&self, key: impl AsKey<P::Key>) -> P::Watches
    where
        P: Askable,
    {
        let key = key.into_key();
        let to = address(&self.0.kind, &key);
        let source = Box::new((self.clone(), key));
        P::watches(WatchedKey { to, source })
    }

    /// Begins a read of one of this enum's tables: `orders.rows::<Step>().of(7).page(20).await?`.
    ///
    /// It works on each store, and [`Rows`] has an example. For joins, sums and other searches, read the table with SQL.
    #[doc(alias = "list")]
    #[doc(alias = "select")]
    pub fn rows<R: Row>(&self) -> Rows<P, R>
    where
        P: HasTable<R>,
    {
        Rows::new(Arc::clone(&self.0.store.engine), &self.0.tables)
    }

    /// Returns the owner, the state and the waiting work of a key, for an admin page. It reads the database, and
    /// starts no actor, so it also works for a key that is stuck. The [guide](crate::guide::durable_support) has an
    /// example.
    ///
    /// # Errors
    ///
    /// Fails if the key cannot be encoded, or the store cannot be read.
    pub fn inspect(&self, key: impl AsKey<P::Key>) -> Pending<KeyReport> {
        let key = address(&self.0.kind, &key.into_key()).map_err(StoreError::invalid_input);
        self.0.store.administer("reading a key", async |admin| {
            admin.inspect(&key?, true).await
        })
    }

    /// Erases a key: its state, timers, receipts, dead letters, rows, open asks and jobs. Stored asks to the key
    /// give up, and tells to it are discarded and reported. No handler runs.
    ///
    /// The [guide](crate::guide::durable_support#erasing-a-key) lists what this cannot reach, such as tells that the
    /// key has sent. A later message finds a new key. It waits for a running handler of the key.
    ///
    /// # Errors
    ///
    /// Fails if the store or the key's node stays unavailable. The purge takes several commits, so call it again
    /// after an error, or after you have dropped its future. If a handler of the same key awaits the purge itself,
    /// it fails immediately as invalid input. A handler that awaits another task's purge of its key stalls until its
    /// timeout.
    #[doc(alias = "erase", alias = "gdpr", alias = "forget")]
    pub fn purge(&self, key: impl AsKey<P::Key>) -> Pending<Purged> {
        let key = address(&self.0.kind, &key.into_key()).map_err(StoreError::invalid_input);
        self.0
            .store
            .administer("the purge", async |admin| admin.purge(&key?).await)
    }

    /// Stores each state of this enum in the current [version](crate::DurableBuilder::version) and form, and
    /// returns how many it has changed. After `Ok`, the next release needs no upgrade from an earlier version, and
    /// no `#[serde(alias)]` in the state. Keys, stored messages and receipts are not rewritten.
    ///
    /// Call it on one node, when the rollout is complete and you will not roll back: `wallets.rewrite_states().await?`.
    /// It cannot recognize a node that writes an old form under the same version, so raise the version to have
    /// that checked. [`DurableBuilder::version`](crate::DurableBuilder::version) has an example.
    ///
    /// It starts no actor, and never overwrites a command. It pauses between batches so that other calls keep most
    /// of their throughput, and logs its progress every 10 s. The number can be too low if an answer of the
    /// database was lost.
    ///
    /// # Errors
    ///
    /// | [kind](StoreError::kind) | cause |
    /// |---|---|
    /// | `Unreadable` | Some states cannot be loaded or stored again. All others are rewritten, and the error has the count and the first keys |
    /// | `Unavailable` | A node runs the enum with a lower version, or has stored such a state meanwhile. A node that has recorded no version is considered to have version 1 |
    /// | `Unavailable` | The version is above 1, and a node of the enum has vanished without a shutdown in the last 10 minutes |
    /// | `Unavailable` | The database has failed, or has kept a state locked, for 30 s |
    /// | `Configuration` | This is a [client](crate::SpawnDurable::durable_client), which does not know the state's type, or the scratch store of [`Store::check`] |
    ///
    /// A vanished node may only be frozen. If it wakes after those 10 minutes, it can write old states again, so
    /// make sure that its process has ended.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future stops the rewrite after the current batch. Another call reads all states again, and
    /// writes only the rest.
    #[doc(alias = "migrate", alias = "backfill")]
    pub fn rewrite_states(&self) -> Pending<u64> {
        self.0
            .store
            .rewrite_states(&self.0.kind, self.0.form.as_ref())
    }

    /// Returns a page of the keys that have a stored state: at most `limit`, beginning after the
    /// key `after`. Pass the last key of a page to get the next one, until a page is empty.
    ///
    /// Keys are in the order of their stored text, so 10 comes before 9.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read, or has a key that is not of this enum's key type.
    pub fn keys(&self, after: Option<&P::Key>, limit: usize) -> Pending<Vec<P::Key>> {
        let engine = Arc::clone(&self.0.store.engine);
        let after = after.map(json::encode_key);
        let call = format!("listing the keys of `{}`", P::NAME);
        Pending::named(&self.0.store.engine.system, call, async move {
            let after = after.transpose().map_err(StoreError::invalid_input)?;
            let keys = engine.backend.keys(P::KIND.into(), after, limit).await?;
            let decode = |key: &Arc<str>| {
                catch(|| json::decode_key(key)).flatten().map_err(|error| {
                    StoreError::unreadable(format_args!(
                        "a stored key of `{}` cannot be decoded: {error}; `Store::check` names such keys",
                        P::NAME
                    ))
                })
            };
            keys.iter().map(decode).collect()
        })
    }
}

impl<P: DurableActor> Clone for Durable<P> {
    fn clone(&self) -> Self {
        Durable(Arc::clone(&self.0))
    }
}

impl WatchedKey {
    /// Returns the watch of a query.
    // With the bound `Remote`, the compiler would report each field without serde a second time.
    pub fn watch<Q: DurableActor, T: 'static, E: 'static>(self, message: Q) -> Watch<T, E> {
        self.stream(message)
    }
}

impl<P: DurableActor> WatchSource for (Durable<P>, P::Key) {
    fn watches(&self) -> &Watches {
        &self.0.0.store.watches
    }

    fn system(&self) -> &System {
        &self.0.0.store.system
    }

    fn label(&self) -> ActorLabel {
        Handle::label(&self.0.get(&self.1))
    }
}

impl<P: DurableActor> fmt::Debug for Durable<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let actors = match &self.0.handles {
            Handles::Direct(actors) => Some(actors),
            Handles::Proxies(proxies) => proxies.actors.as_ref(),
        };
        let active = actors.map_or(0, Keyed::active_count);
        write!(f, "Durable({}, {active} active)", P::NAME)
    }
}
