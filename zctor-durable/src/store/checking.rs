//! [`Store::check`], and the scratch store on which it learns the program's enums.

use std::ffi::OsStr;
use std::fmt::Display;
use std::sync::{Arc, Mutex};

use zctor::System;
use zctor::extend::Services;
use zctor::extend::guard::lock;

use super::Store;
use crate::backend::Answer;
use crate::backend::location::Location;
use crate::backend::memory::{Memory, MemoryDatabase};
use crate::backend::pages::Pages;
use crate::base::error::StoreError;
use crate::changes::check::program::{NoCalls, Program};
use crate::changes::check::report::CheckReport;
use crate::changes::check::run::{open, run};
use crate::engine::call::route::Access;
use crate::engine::clock::wall_time;

impl Store {
    /// Reads a whole store with this program's types, and reports what does not fit them. Run it with a new
    /// release before its rollout. `location` is as for [`open`](Store::open).
    ///
    /// The check does not join, migrate or write, so the service keeps running, and a role that can only read
    /// is enough. It covers the keys, states, tables, views, waiting messages and dead letters that are stored now.
    /// An unreadable dead letter only gets a note. It leaves out the replies in receipts, the values in appended
    /// rows, the rows of `zctor_intake`, and the rights of the service's role. It prints its progress to stderr every 2 s.
    ///
    /// On PostgreSQL, the URL must lead to the primary. The role needs `USAGE` on the schema, `SELECT` on its tables
    /// and, with views, `EXECUTE` on its functions. For a rotating password, use
    /// [`StoreBuilder::check`](crate::StoreBuilder::check).
    ///
    /// `start` is your function that starts all enums and workers. It gets a scratch store, on which no
    /// command, timer or job runs, and calls, `rewrite_states` and `retire` fail. Only your decoders, upgrades
    /// and views see the data.
    ///
    /// # Errors
    ///
    /// Fails if `start` fails or starts nothing, and if the store does not exist or cannot be read. Data that
    /// does not fit is no error: it is in the report.
    ///
    /// # Examples
    ///
    /// This function can be behind a flag `--check`. [`CheckReport`] shows a check that finds a problem.
    ///
    /// ```no_run
    /// # use std::process::ExitCode;
    /// # use zctor::System;
    /// # use zctor_durable::Store;
    /// # async fn start(_: &Store) -> zctor::Result<()> { Ok(()) }
    /// async fn check(system: &System, url: &str) -> zctor::Result<ExitCode> {
    ///     let report = Store::check(system, url, async |store| start(store).await).await?;
    ///     println!("{report}");
    ///     Ok(report.exit_code())
    /// }
    /// ```
    #[doc(alias = "verify", alias = "preflight")]
    pub async fn check<T, E: Display>(
        system: &System,
        location: impl AsRef<OsStr>,
        start: impl AsyncFnOnce(&Store) -> Result<T, E>,
    ) -> Result<CheckReport, StoreError> {
        let location = Location::parse(location.as_ref())?;
        check_at(system, location, start).await
    }
}

pub(super) async fn check_at<T, E: Display>(
    system: &System,
    location: Location,
    start: impl AsyncFnOnce(&Store) -> Result<T, E>,
) -> Result<CheckReport, StoreError> {
    let scratch = Scratch::beside(system.unowned(), location).await?;
    if let Err(error) = start(&scratch.store).await {
        return Err(StoreError::configuration(format_args!(
            "the start function of the check has failed: {error}"
        )));
    }
    scratch.check().await
}

/// An empty store in memory, which closes with this value.
struct Scratch {
    store: Store,
    program: Arc<Program>,
}

/// The futures are boxed, so that the caller's crate does not compile them again.
impl Scratch {
    fn beside(system: System, location: Location) -> Answer<Scratch> {
        Box::pin(async move {
            let pages = open(&system.for_services(), location).await?;
            Ok(Scratch::new(&system, pages))
        })
    }

    fn new(system: &System, pages: Arc<dyn Pages>) -> Scratch {
        let database = Arc::<Mutex<MemoryDatabase>>::default();
        let session = lock(&database).join(wall_time(system));
        let memory = Memory::new(system.for_services(), database);
        let program = Arc::new(Program::new(pages));
        let store = Store {
            access: Access::Shared(Arc::new(NoCalls)),
            checked: Some(Arc::clone(&program)),
            ..Store::on(system, Box::new(memory), &session)
        };
        Scratch { store, program }
    }

    fn check(self) -> Answer<CheckReport> {
        Box::pin(run(
            self.store.system.for_services(),
            Arc::clone(&self.program),
        ))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        self.store.engine.abandon();
    }
}
