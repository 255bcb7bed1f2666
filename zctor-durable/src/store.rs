//! [`Store`]: the database of durable actors.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use zctor::System;
use zctor::extend::guard::lock;

use crate::backend::memory::{Memory, Tables};
use crate::backend::sqlite::{Sqlite, location};
use crate::backend::{Backend, Session};
use crate::engine::call::Access;
use crate::engine::shared::{Engine, now};
use crate::engine::start::start;
use crate::engine::tenure::{Holdings, Tenure, Term};
use crate::error::{Pending, StoreError};

/// The database in which durable actors keep their states, tells, timers and receipts.
///
/// A program normally opens one store, and starts all of its durable enums on it, because
/// [`ctx.tell`](crate::DurableContext::tell) reaches only actors of the same store. Cloning is cheap.
///
/// The store stays open until its system shuts down. The shutdown lets the actors handle their queued
/// messages, commits their changes, and closes the file.
#[derive(Clone)]
pub struct Store {
    /// The system of the actors. It does not keep them running.
    pub(crate) system: System,
    pub(crate) engine: Arc<Engine>,
    pub(crate) access: Access,
    /// The dead letters that are being retried or discarded.
    pub(crate) claimed_letters: Arc<Mutex<BTreeSet<i64>>>,
}

impl Store {
    /// Opens a SQLite file, and creates it if it does not exist. `location` is a path, or a URL such
    /// as `sqlite://data/wallets.db`. The file must be on a local disk.
    ///
    /// # Errors
    ///
    /// Fails, and leaves the file as it is, if it is not a store, has a newer format, or is open in
    /// another process. Also fails if its folder is missing or cannot be written.
    pub fn open(system: &System, location: impl AsRef<OsStr>) -> Pending<Store> {
        let (path, owned) = (location::path_of(location.as_ref()), system.unowned());
        Pending::named(system, "opening the store".to_owned(), async move {
            let (path, services, now) = (path?, owned.for_services(), now(&owned));
            let opened = services
                .clone()
                .spawn_blocking(move || Sqlite::open(services, &path, now));
            let opened = opened
                .await
                .map_err(|error| StoreError::caused("the store was not opened", error))?;
            opened.map(|(sqlite, session)| Store::on(&owned, sqlite, &session))
        })
    }

    /// Returns an empty store in memory, for tests. It behaves like a file, but is lost with the
    /// process. To test restarts and failing commits, use a [`Database`](crate::sim::Database).
    #[must_use]
    pub fn memory(system: &System) -> Store {
        Store::on_tables(system, Arc::default())
    }

    pub(crate) fn on_tables(system: &System, tables: Arc<Mutex<Tables>>) -> Store {
        let session = lock(&tables).join(now(system));
        Store::on(system, Memory::new(system.for_services(), tables), &session)
    }

    /// Starts the one process of a store.
    fn on(system: &System, backend: impl Backend, session: &Session) -> Store {
        let term = Term::new(session.node);
        let tenure = Tenure::new(&term, 0);
        let engine = start(system, backend, session, &term, Holdings::all(&tenure));
        Store::new(system, engine, Access::Sole(tenure))
    }

    /// Starts one node of a store.
    #[cfg(feature = "postgres")]
    pub(crate) async fn shared(
        cluster: &zctor_cluster::Cluster,
        host: String,
        backend: impl Backend + crate::backend::roster::Registry + Clone,
    ) -> Result<Store, StoreError> {
        let (engine, relay) = crate::nodes::start::join(cluster, host, backend).await?;
        Ok(Store::new(cluster.system(), engine, Access::Shared(relay)))
    }

    fn new(system: &System, engine: Arc<Engine>, access: Access) -> Store {
        Store {
            system: system.unowned(),
            engine,
            access,
            claimed_letters: Arc::default(),
        }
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
    /// Fails if the file exists or cannot be written, and for a store in memory.
    pub fn backup(&self, path: impl Into<PathBuf>) -> Pending<()> {
        let (engine, path) = (Arc::clone(&self.engine), path.into());
        let backup = async move { engine.backend.backup(path).await };
        Pending::named(&self.system, "the backup".to_owned(), backup)
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({})", self.engine.store_id)
    }
}
