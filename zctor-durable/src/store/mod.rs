//! [`Store`]: the database of durable actors.

use std::ffi::OsStr;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use zctor::System;
use zctor::extend::Services;
use zctor::extend::guard::lock;

pub use self::builder::StoreBuilder;
use crate::backend::memory::{Memory, MemoryDatabase};
use crate::backend::sqlite::Sqlite;
use crate::backend::sqlite::location::check_new_name;
use crate::backend::table::layout::Table;
use crate::backend::{Backend, Session};
use crate::base::error::{Pending, StoreError};
use crate::base::ids::{Epoch, NodeId};
use crate::base::time::Uptime;
use crate::changes::check::program::Program;
use crate::engine::call::route::Access;
use crate::engine::clock::{Clock, wall_time};
use crate::engine::shared::Engine;
use crate::engine::tenure::{Inheritance, OwnedShards, Tenure, Term};
use crate::ops::admin::actions::Admin;
use crate::ops::admin::inspector;
use crate::ops::admin::letters::Letters;
use crate::ops::admin::repair::{self, OnOwner};
use crate::ops::chores::erasures::Erasures;
use crate::ops::health;
use crate::ops::parts::Parts;
use crate::watch::client::watcher::Watches;
use crate::watch::owner::publisher::Publisher;
use crate::watch::peers::Alone;

/// The database in which durable actors keep their states, tells, timers and receipts.
///
/// A program normally opens one store, and starts all of its durable enums on it, because
/// [`ctx.tell`](crate::DurableContext::tell) reaches only actors of the same store. Cloning is cheap.
///
/// The store stays open until its system shuts down. The shutdown lets the actors handle their queued
/// messages, commits their changes, and closes the file. On PostgreSQL it hands its keys over to the
/// other nodes.
///
/// # Examples
///
/// With the `Wallet` of the [crate's example](crate):
///
/// ```
#[doc = include_str!("../hidden_wallet.txt")]
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// let system = System::on_tokio()?;
/// // In production: `Store::open(&system, "wallets.db").await?`, or with a `postgres://` URL.
/// let store = Store::memory(&system);
/// let wallets = Wallet::durable(&store, |_key| WalletState::default()).await?;
/// assert_eq!(wallets.get("alice").deposit(100).await?, 100);
/// system.shutdown().await // closes the store
/// # }
/// ```
#[derive(Clone)]
pub struct Store {
    /// The system of the actors. It does not keep them running.
    pub(crate) system: System,
    pub(crate) engine: Arc<Engine>,
    pub(crate) parts: Arc<Parts>,
    pub(crate) access: Access,
    pub(crate) watches: Arc<Watches>,
    pub(crate) admin: Admin,
    /// Set in the scratch store of a check, which collects the enums and runs none.
    pub(crate) checked: Option<Arc<Program>>,
    pub(crate) erasures: Arc<Erasures>,
}

impl Store {
    /// Opens a store, and creates it if it does not exist. `location` is one of these:
    ///
    /// | location | store |
    /// |---|---|
    /// | a path, or `sqlite://data/wallets.db` | a SQLite file on a local disk, for one process |
    /// | `postgres://user:password@host/database` | PostgreSQL, for any number of processes. It needs the feature `postgres` |
    ///
    /// With PostgreSQL, the process listens on a free port of loopback, so that the store's other nodes on
    /// this machine can forward calls to it. On several machines or pods, use
    /// [`on_private_network`](StoreBuilder::on_private_network) of [`Store::builder`], which also takes a
    /// password that changes, such as an IAM token.
    ///
    /// # Errors
    ///
    /// Fails, and leaves the database as it is, if it is not a store or has a newer format. A file must
    /// not be open in another process, and its folder must exist. A server must be up and writable, and
    /// the store must have no live node on another machine, or of plain `Store::join`. The role must be
    /// able to apply the store's missing migrations, and to store the node's key. No error shows the password.
    ///
    /// Also fails instead of creating a store under a name that looks like a mistake, such as one with
    /// a comment or an unreplaced variable in it, or one that differs from another store's only by case.
    pub fn open(system: &System, location: impl AsRef<OsStr>) -> Pending<Store> {
        Store::builder(location).open(system)
    }

    async fn on_file(system: &System, path: PathBuf) -> Result<Store, StoreError> {
        let (services, now) = (system.for_services(), wall_time(system));
        let opened = services.clone().spawn_blocking(move || {
            check_new_name(&path)?;
            Sqlite::open(services, &path, now)
        });
        let opened = opened.await.map_err(|error| {
            StoreError::unavailable("the store was not opened").caused_by(error)
        })?;
        opened.map(|(sqlite, session)| Store::on(system, Box::new(sqlite), &session).registered())
    }

    /// Returns an empty store in memory, for tests. It behaves like a file, but is lost with the
    /// process. It follows tokio's paused clock in a system on tokio. To test restarts and failing
    /// commits, use a [`Database`](crate::sim::Database).
    #[must_use]
    pub fn memory(system: &System) -> Store {
        Store::on_tables(system, Arc::default())
    }

    pub(crate) fn on_tables(system: &System, tables: Arc<Mutex<MemoryDatabase>>) -> Store {
        let session = lock(&tables).join(wall_time(system));
        // A paused clock of tokio would not wait for a store on another thread.
        let services = system.for_test_services();
        let memory = Memory::new(services.clone(), tables);
        Store {
            system: system.unowned(),
            ..Store::on(&services, Box::new(memory), &session).registered()
        }
    }

    /// Starts the one process of a store.
    fn on(system: &System, backend: Box<dyn Backend>, session: &Session) -> Store {
        let term = Term::new(session.node);
        let inheritance = session.follows_crash.then(|| Inheritance {
            last_id: session.clock.highest_id(),
            at: wall_time(system),
        });
        let tenure = Tenure::new(&term, Epoch::default(), Uptime::START, inheritance);
        tenure.doubt_up_to(session.clock.highest_id());
        let owned = OwnedShards::all(&tenure);
        let parts = Parts::new(Engine::new(system, backend, session, owned, Clock::Wall));
        parts.start(system, &term, health::register(system, &parts));
        let publisher = Publisher::new(&parts.changes, Arc::new(Alone(term)));
        let repairs = repair::on_this_node(Arc::clone(&parts), Arc::clone(&tenure));
        Store::new(system, parts, publisher, Access::Sole(tenure), repairs)
    }

    fn new(
        system: &System,
        parts: Arc<Parts>,
        publisher: Arc<Publisher>,
        access: Access,
        repairs: OnOwner,
    ) -> Store {
        let admin = Admin {
            engine: Arc::clone(&parts.engine),
            parts: Arc::clone(&parts),
            attempt: repairs,
            letters: Letters::default(),
            key_checks: Arc::default(),
        };
        Store {
            system: system.unowned(),
            engine: Arc::clone(&parts.engine),
            access,
            watches: Watches::new(publisher, Arc::clone(&parts.traffic)),
            parts,
            admin,
            checked: None,
            erasures: Arc::default(),
        }
    }

    /// Shows the store in the inspector.
    fn registered(self) -> Store {
        inspector::register(&self.admin);
        self
    }

    /// Creates the tables of an enum that is about to start, or checks them.
    pub(crate) async fn prepare_tables(
        &self,
        kind: &str,
        tables: Vec<Arc<Table>>,
    ) -> Result<(), StoreError> {
        // A second start of a kind fails later. It must not carry the marks of a view that the first lacks.
        if self.parts.surveyor.kinds.runs_here(kind) {
            return Ok(());
        }
        let node = self
            .engine
            .owned
            .sole
            .as_ref()
            .map_or(NodeId::NONE, |tenure| tenure.term.node);
        for table in tables {
            let prepared = self.engine.backend.prepare_table(Arc::clone(&table), node);
            for rename in prepared.await? {
                self.parts
                    .tables
                    .renamed
                    .watch(&self.engine, &table, rename);
            }
        }
        Ok(())
    }

    /// Lets traces continue through forwarded calls, stored tells, asks and jobs, across nodes and restarts. The
    /// message of a timer begins a new trace, with a link. It needs the feature `tracing`.
    ///
    /// Call it on each node, before you start the enums. A second call has no effect.
    #[cfg(feature = "tracing")]
    pub fn propagate_traces(&self, propagator: impl crate::engine::traces::TracePropagator) {
        self.engine.traces.0.get_or_init(|| Box::new(propagator));
    }

    /// Writes a copy of the store to a new file, while the actors go on. The copy has one moment of
    /// all keys, with the tells and timers that were pending then. To restore it, open it as the
    /// store.
    ///
    /// Do not copy the file of an open store in another way, because its latest commits are in a
    /// second file beside it.
    ///
    /// # Errors
    ///
    /// Fails if the file exists or cannot be written, and for a store in memory. Also fails on
    /// PostgreSQL, which has its own backups.
    pub fn backup(&self, path: impl Into<PathBuf>) -> Pending<()> {
        let (engine, path) = (Arc::clone(&self.engine), path.into());
        let backup = async move { engine.backend.backup(path).await };
        Pending::named(&self.system, "the backup".to_owned(), backup)
    }
}

// These follow the constructors above, because rustdoc lists methods in this order.
mod builder;
#[cfg(feature = "postgres")]
mod joining;

mod checking;
mod chores;
mod support;

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({})", self.engine.store_id)
    }
}
