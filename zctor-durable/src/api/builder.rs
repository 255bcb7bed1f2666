//! The ways to make a [`Durable`].

use std::any::Any;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use zctor::protocols::Protocol;
use zctor::{Failure, HandledBy};
use zctor_keyed::{KeyedActor, KeyedBuilder, SpawnKeyed};

use super::durable::{Durable, Handles};
use super::if_durable::{IfDurable, IsDurable};
use crate::actor::handler::KeyHandler;
use crate::actor::route::{Proxies, RoutedKind};
use crate::actor::shared::Settings;
use crate::actor::start;
use crate::actor::traits::{DurableActor, tables_of};
use crate::actor::typed::{Factory, check_key, check_state, recode_state, view_computer};
use crate::base::error::{Pending, StoreError};
use crate::changes::check::program::{Role, check_message};
use crate::changes::identity::Identity;
use crate::engine::call::route::Access;
use crate::format::bounds::DurableState;
use crate::format::json;
use crate::store::Store;
use crate::work::delivery::dispatcher::Limits;

/// The functions of an enum with `#[actor(durable)]` that make its [`Durable`].
///
/// Read `IfDurable<Self>` as `Self`. A generic caller needs the bounds `P: DurableActor + HandledBy<S>` and
/// `S: DurableState`.
///
/// [`Durable`] and [`DurableBuilder`] have examples.
pub trait SpawnDurable: Protocol {
    /// Starts the actors of this enum on a store. `factory` returns the state of a key that has no
    /// stored state. It must not block.
    ///
    /// From now on, the stored tells and timers of this enum are handled, including those that an
    /// earlier process has left. The [crate](crate) has an example.
    ///
    /// # Errors
    ///
    /// Fails if the store already has actors with this enum's stored name, or is closed. Also fails if one of
    /// the enum's [tables](trait@crate::Row#changing-a-table) cannot be created, or differs from its type.
    ///
    /// Also fails instead of starting each key empty: if the enum seems [renamed](crate::guide::durable_changes#renaming),
    /// or if none of the sampled stored keys fits [its key type](crate::guide::durable_changes#keys).
    fn durable<S>(
        store: &Store,
        factory: impl Fn(<IfDurable<Self> as KeyedActor>::Key) -> S + Send + Sync + 'static,
    ) -> Pending<Durable<IfDurable<Self>>>
    where
        (): IsDurable<Self>,
        IfDurable<Self>: HasState<S>,
    {
        Self::durable_builder().build(store, factory)
    }

    /// Returns the handles of this enum's actors, without running any of them in this process. Each
    /// call is forwarded to a node that has started the enum with [`durable`](SpawnDurable::durable).
    ///
    /// Use it for a web tier or a short job, which needs only the enum, and should not take keys over.
    ///
    /// # Errors
    ///
    /// Fails if the store is a SQLite file or in memory, because such a store has no other nodes.
    #[doc(alias = "caller")]
    #[doc(alias = "proxy")]
    fn durable_client(store: &Store) -> Pending<Durable<IfDurable<Self>>>
    where
        (): IsDurable<Self>,
        IfDurable<Self>: DurableActor,
    {
        client(store)
    }

    /// Returns a builder, for resources, the version of the state, and limits.
    fn durable_builder() -> DurableBuilder<IfDurable<Self>>
    where
        (): IsDurable<Self>,
        IfDurable<Self>: DurableActor,
    {
        DurableBuilder {
            keyed: IfDurable::<Self>::keyed_builder(),
            timer_rate: 10_000,
            max_active: IfDurable::<Self>::MAX_ACTIVE.unwrap_or(usize::MAX),
            settings: Settings::default(),
        }
    }
}

impl<P: Protocol> SpawnDurable for P {}

fn client<P: DurableActor>(store: &Store) -> Pending<Durable<P>> {
    let (owned, call) = (store.clone(), format!("the client of `{}`", P::NAME));
    Pending::named(&store.system, call, async move {
        let Access::Shared(router) = owned.access.clone() else {
            return Err(StoreError::configuration(format_args!(
                "this store has one process, so no other runs the actors of `{0}`; start them \
                 with `{0}::durable`, or open a `postgres://` URL",
                P::NAME
            )));
        };
        let tables = Arc::new(tables_of::<P>()?);
        if let Some(program) = &owned.checked {
            program.add(P::KIND, P::NAME, Role::Client);
        }
        router.prepare(P::KIND.into()).await;
        let kind = RoutedKind::new(&owned, &router, P::KIND, P::NAME);
        let handles = Handles::Proxies(Arc::new(Proxies { kind, actors: None }));
        Ok(Durable::new(owned, tables, handles, None))
    })
}

/// Joins the bounds of a state, because a future or a `Result` would fail each of them with a separate error.
#[diagnostic::on_unimplemented(
    message = "the factory returns `{S}`, which cannot be the state of the durable actor `{Self}`",
    label = "a state needs `#[derive(Serialize, Deserialize)]`, fields that are `Send`, and the `#[handlers]` of `{Self}`",
    note = "the factory cannot be async or fail: start with an empty state, and fill it in a handler or with a job",
    note = "store the keys of other actors, not their handles; give a client or a handle to `.resource(…)` of the builder, and read it with `ctx.resource()`"
)]
pub trait HasState<S>: DurableActor {
    /// Starts the actors.
    fn start(
        builder: DurableBuilder<Self>,
        store: &Store,
        factory: impl Fn(Self::Key) -> S + Send + Sync + 'static,
    ) -> Pending<Durable<Self>>;
}

#[diagnostic::do_not_recommend]
impl<P: DurableActor + HandledBy<S>, S: DurableState> HasState<S> for P {
    fn start(
        builder: DurableBuilder<P>,
        store: &Store,
        factory: impl Fn(P::Key) -> S + Send + Sync + 'static,
    ) -> Pending<Durable<P>> {
        builder.start(store, factory)
    }
}

/// The settings of the actors of one enum. [`durable_builder`](SpawnDurable::durable_builder)
/// returns it.
///
/// # Examples
///
/// ```
/// # use std::time::Duration;
/// # use serde::{Deserialize, Serialize};
/// # use zctor::prelude::*;
/// # use zctor_durable::prelude::*;
/// # #[actor(durable, key = u64)]
/// # enum Invoice { #[reply(u64)] Add { cents: u64 } }
/// # #[derive(Default, Serialize, Deserialize)]
/// # struct InvoiceState { cents: u64 }
/// struct Tax { percent: u64 }
///
/// #[handlers]
/// impl InvoiceActor for InvoiceState {
///     fn add(&mut self, cents: u64, ctx: &mut Context<Invoice>) -> u64 {
///         self.cents += cents + cents * ctx.resource::<Tax>().percent / 100;
///         self.cents
///     }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let invoices = Invoice::durable_builder()
///     .resource(Tax { percent: 20 })
///     .keep_receipts(Duration::from_secs(7 * 24 * 60 * 60))
///     .max_attempts(20)
///     .build(&store, |_key| InvoiceState::default())
///     .await?;
/// assert_eq!(invoices.get(7).add(100).await?, 120);
/// # system.shutdown().await
/// # }
/// ```
#[must_use = "it does nothing until it is built"]
pub struct DurableBuilder<P> {
    keyed: KeyedBuilder<P>,
    timer_rate: u32,
    max_active: usize,
    settings: Settings,
}

impl<P: DurableActor> DurableBuilder<P> {
    /// Gives the handlers a value that is not stored, such as an HTTP client or the handle of an
    /// ordinary actor. They get it by its type, with
    /// [`ctx.resource()`](crate::DurableContext::resource).
    ///
    /// Of two values with the same type, handlers get the later one, so give each a newtype.
    #[doc(alias = "dependency")]
    #[doc(alias = "inject")]
    pub fn resource(mut self, value: impl Any + Send + Sync) -> Self {
        self.settings.resources.push(Arc::new(value));
        self
    }

    /// Sets the version of the state, which is 1 by default. Raise it for a change that serde's
    /// defaults cannot express.
    ///
    /// `upgrade` gets the version and the JSON of an older state, and returns the JSON of the current
    /// version, however many versions lie between. It runs when the key is loaded, and the key's next command
    /// stores the result. So keep each step until you have [rewritten all states](Durable::rewrite_states).
    /// The enum's views are filled again.
    ///
    /// If `upgrade` fails or panics, calls to that key fail as [`Unreadable`](crate::ErrorKind::Unreadable),
    /// and the stored state stays as it is.
    ///
    /// # Examples
    ///
    /// The first release stores euros, and the second cents:
    ///
    /// ```
    /// # use serde::{Deserialize, Serialize};
    /// # use zctor::prelude::*;
    /// # use zctor_durable::prelude::*;
    /// use zctor_durable::serde_json::{Value, json};
    /// use zctor_durable::sim::Database;
    /// # #[actor(durable, key = String)]
    /// # enum Wallet { #[reply(u64)] Deposit { euros: u64 } }
    ///
    /// #[derive(Default, Serialize, Deserialize)]
    /// struct OldState { euros: u64 }
    /// # #[handlers]
    /// # impl WalletActor for OldState {
    /// #     fn deposit(&mut self, euros: u64) -> u64 { self.euros += euros; self.euros * 100 }
    /// # }
    ///
    /// #[derive(Default, Serialize, Deserialize)]
    /// struct WalletState { cents: u64 }
    /// # #[handlers]
    /// # impl WalletActor for WalletState {
    /// #     fn deposit(&mut self, euros: u64) -> u64 { self.cents += euros * 100; self.cents }
    /// # }
    ///
    /// fn upgrade(_version: u32, mut state: Value) -> zctor::Result<Value> {
    ///     let euros = state.as_object_mut().and_then(|fields| fields.remove("euros"));
    ///     let euros = euros.and_then(|euros| euros.as_u64()).ok_or("the state has no euros")?;
    ///     state["cents"] = json!(euros * 100);
    ///     Ok(state)
    /// }
    ///
    /// # #[tokio::main]
    /// # async fn main() -> zctor::Result<()> {
    /// let database = Database::new();
    /// let system = System::on_tokio()?;
    /// let wallets = Wallet::durable(&database.open(&system), |_| OldState::default()).await?;
    /// wallets.get("alice").deposit(3).await?;
    /// wallets.get("bob").deposit(5).await?;
    /// system.shutdown().await?;
    ///
    /// let system = System::on_tokio()?;
    /// let wallets = Wallet::durable_builder()
    ///     .version(2, upgrade)
    ///     .build(&database.open(&system), |_| WalletState::default())
    ///     .await?;
    /// wallets.get("alice").deposit(1).await?;
    /// assert_eq!(database.state("Wallet", "alice").unwrap(), r#"{"cents":400}"#);
    ///
    /// // Bob has had no command, so his state keeps its version until a rewrite.
    /// assert_eq!(database.state("Wallet", "bob").unwrap(), r#"{"euros":5}"#);
    /// assert_eq!(wallets.rewrite_states().await?, 1);
    /// assert_eq!(database.state("Wallet", "bob").unwrap(), r#"{"cents":500}"#);
    /// # system.shutdown().await
    /// # }
    /// ```
    ///
    /// # Rollouts and rollbacks
    ///
    /// A program with a lower version cannot load a state that this version has stored, and fails the calls to
    /// that key as [`Unavailable`](crate::ErrorKind::Unavailable). So a key that has been on a new node moves to an
    /// old node only if no new node runs, and the nodes' shares can be uneven during the rollout.
    ///
    /// After a rollback, the first new node of the next rollout can get all keys, so start two together if one
    /// cannot carry the load.
    ///
    /// # Order and large integers
    ///
    /// What `upgrade` keeps, moves or renames is loaded as it was stored, including the order of an
    /// object's keys. A `Value` shows an integer beyond 64 bits as a float close to it, and the
    /// digits are restored afterwards. Do not compute with that float: most results that depend on
    /// the missing digits fail the load, but not all. To find them, `upgrade` is called several times
    /// for such a state, with made-up floats, so it must have no side effects. Convert such a number in the
    /// state's `Deserialize` or in a handler.
    #[doc(alias = "migrate")]
    pub fn version(
        mut self,
        version: u32,
        upgrade: impl Fn(u32, Value) -> Result<Value, Failure> + Send + Sync + 'static,
    ) -> Self {
        self.settings.version = version;
        self.settings.upgrade = Some(Box::new(upgrade));
        self
    }

    /// Makes [`build`](DurableBuilder::build) fail as [`Unreadable`](crate::ErrorKind::Unreadable) if a sampled
    /// key, state or view does not fit this program. By default that is only a warning.
    ///
    /// The start then waits for the sample of up to 256 keys, before this enum handles a message or takes a
    /// shard. Its tables are created first. After a failure, shut down, because the enum cannot be started again
    /// on this `Store`.
    ///
    /// One state of a newer release can block a rollback or a restart, so take the value from your configuration.
    /// A strict start leaves no key out, so a sampled state that
    /// [ends the process](crate::guide::durable_reference#a-handler-that-ends-the-process) ends each such start.
    ///
    /// A sample can miss a rare mismatch, especially among random keys. To examine all keys, use [`Store::check`].
    pub fn strict_start(mut self, is_strict: bool) -> Self {
        self.settings.has_strict_start = is_strict;
        self
    }

    /// Drops a state from memory after this long without a message. The default is the attribute's
    /// `idle`, or else 2 minutes.
    pub fn idle(mut self, limit: Duration) -> Self {
        self.keyed = self.keyed.idle(limit);
        self
    }

    /// Limits the number of states in memory: see [`KeyedBuilder::max_active`]. The default is the
    /// attribute's `max_active`, or else 100,000.
    pub fn max_active(mut self, limit: usize) -> Self {
        self.keyed = self.keyed.max_active(limit);
        self.max_active = limit;
        self
    }

    /// Limits the time of an `async fn` handler, 20 s by default. When the timeout expires, the
    /// handler is cancelled, and its transaction fails.
    pub fn handler_timeout(mut self, limit: Duration) -> Self {
        self.settings.handler_timeout = limit;
        self
    }

    /// Sets for how long a call with [`.id(…)`](crate::DurableAsk::id) is remembered, 24 hours by
    /// default. A later repetition is handled again.
    pub fn keep_receipts(mut self, duration: Duration) -> Self {
        self.settings.keep_receipts = duration;
        self
    }

    /// Sets how often a handler may fail before a stored tell or timer becomes a
    /// [dead letter](Store::dead_letters), or a stored ask gives up. The delay between attempts doubles
    /// from 200 ms to 5 minutes, so the default of 12 attempts takes about 7 minutes. 0 counts as 1.
    ///
    /// A commit whose own rows the database refuses is a failed attempt too. A fault of the whole store, such as a
    /// full disk, uses no attempt. A message that
    /// [ends its process](crate::guide::durable_reference#a-handler-that-ends-the-process) is a dead letter after five
    /// to seven exits, whatever this setting is.
    pub fn max_attempts(mut self, attempts: u32) -> Self {
        self.settings.max_attempts = attempts;
        self
    }

    /// Limits the stored tells that wait for one key, to about 100,000 by default. Beyond that, a
    /// handler that tells the key fails as a whole: its caller gets `AskError::Unavailable`, and a
    /// stored message waits. This is the backpressure for a receiver that is too slow.
    ///
    /// A sender on a node that does not run this enum uses the lowest limit of that node's own enums.
    pub fn max_backlog(mut self, tells: u64) -> Self {
        self.settings.max_backlog = tells.clamp(1, u64::MAX >> 1);
        self
    }

    /// Limits how many timers fire in a second, to 10,000 by default. After an outage, this keeps
    /// the overdue timers from crowding out requests. The rate is rounded up to a multiple of 10.
    #[doc(alias = "rate_limit")]
    pub fn timer_rate(mut self, per_second: u32) -> Self {
        self.timer_rate = per_second;
        self
    }

    /// Like [`SpawnDurable::durable`], with these settings. `HasState` means `P: HandledBy<S>, S: DurableState`.
    pub fn build<S>(
        self,
        store: &Store,
        factory: impl Fn(P::Key) -> S + Send + Sync + 'static,
    ) -> Pending<Durable<P>>
    where
        P: HasState<S>,
    {
        P::start(self, store, factory)
    }

    fn start<S>(
        self,
        store: &Store,
        factory: impl Fn(P::Key) -> S + Send + Sync + 'static,
    ) -> Pending<Durable<P>>
    where
        P: HandledBy<S>,
        S: DurableState,
    {
        let store = store.clone();
        let limits = Limits::of_actors(self.timer_rate, self.max_active);
        let factory: Factory<P::Key, S> = Arc::new(factory);
        let (keyed, mut settings) = (self.keyed, self.settings);
        settings.keeps_unknown_fields = P::ZCTOR_KEEPS_UNKNOWN_FIELDS;
        let (system, call) = (store.system.clone(), format!("starting `{}`", P::NAME));
        Pending::named(&system, call, async move {
            let identity = Identity {
                name: P::NAME,
                kind: P::KIND,
                has_tag: P::ZCTOR_HAS_TAG,
                variants: zctor_codec::tags::<P>(),
                check_key: check_key::<P::Key>,
            };
            let (kind, record) = start::claim(&store, identity, settings, tables_of::<P>).await?;
            let shared = Arc::clone(&kind);
            // The factory may own the store, which owns this reference.
            #[cfg(feature = "test")]
            let weak_factory = Arc::downgrade(&factory);
            let handler =
                move |key| KeyHandler::new(Arc::clone(&shared), key, Arc::clone(&factory));
            let actors = keyed.build_spelled(&store.system, json::spelling(), handler);
            let computer = |at| view_computer::<P, S>(&store.system, Arc::clone(&kind), at);
            let states = (check_state::<S> as _, recode_state::<S> as _);
            let checker = start::checker(&store, &kind, check_key::<P::Key>, states, &computer);
            let hosted = start::Actors {
                protocol: P::NAME,
                mailboxes: Box::new(actors.clone()),
                is_async: zctor::extend::is_async::<P, S>,
                limits,
            };
            start::host(&store, &kind, hosted, checker, check_message::<P>).await?;
            #[cfg(feature = "test")]
            crate::actor::shapes::register(
                &kind,
                Box::new(move |system, kind| {
                    Some(crate::actor::shapes::of_actor::<P, S>(
                        system,
                        kind,
                        weak_factory.upgrade()?,
                    ))
                }),
            );
            let handles = match &store.access {
                Access::Sole(_) => Handles::Direct(actors),
                Access::Shared(router) => Handles::Proxies(Arc::new(Proxies {
                    kind: RoutedKind::new(&store, router, P::KIND, P::NAME),
                    actors: Some(actors),
                })),
            };
            start::fill_views(&store, &kind, &computer);
            start::record(&store, record).await;
            let form = Some(start::form(&kind, recode_state::<S>));
            Ok(Durable::new(store, Arc::clone(&kind.tables), handles, form))
        })
    }
}

impl<P> fmt::Debug for DurableBuilder<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DurableBuilder")
            .field("version", &self.settings.version)
            .finish_non_exhaustive()
    }
}
