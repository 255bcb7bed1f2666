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
use crate::engine::shared::{Engine, now};
use crate::engine::start::start;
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
            opened.map(|(sqlite, session)| Store::on(&owned, sqlite, session))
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
        let services = system.for_services();
        Store::on(
            system,
            Memory {
                system: services,
                tables,
            },
            session,
        )
    }

    fn on(system: &System, backend: impl Backend, session: Session) -> Store {
        Store {
            system: system.unowned(),
            engine: start(system, backend, session),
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
        write!(f, "Store({})", self.engine.session.store_id)
    }
}
