//! The ways to start a worker.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use zctor::Protocol;

use super::RunBy;
use super::runner::Runner;
use crate::actor::shared::{KindState, Settings};
use crate::call::route::Access;
use crate::check::program::{Role, check_message};
use crate::delivery::dispatcher::Limits;
use crate::error::{Pending, StoreError};
use crate::store::Store;

/// The functions of an enum with `#[actor(durable, worker)]` that start it.
pub trait SpawnWorker: Protocol {
    /// Runs the jobs of this enum in this process, until the system shuts down. All jobs share `state`,
    /// which is not stored, so it can hold an HTTP client or a pool of connections.
    ///
    /// On PostgreSQL, the nodes that have started a worker share its jobs. A node need not start a worker
    /// to store jobs for it. The [guide](crate::guide::workflows) has an example.
    ///
    /// # Errors
    ///
    /// Fails if the store already has an enum with this stored name, or is closed.
    fn worker<S>(store: &Store, state: S) -> Pending<()>
    where
        Self: RunBy<S>,
        S: Send + Sync + 'static, // Jobs share the state, so put what changes behind a `Mutex`.
    {
        Self::worker_builder().build(store, state)
    }

    /// Returns a builder, for the concurrency and the attempts.
    fn worker_builder() -> WorkerBuilder<Self> {
        WorkerBuilder {
            concurrency: 16,
            settings: Settings {
                handler_timeout: Duration::from_secs(60 * 60),
                // The limit is for each key, and a job is alone under its key.
                max_backlog: u64::MAX >> 1,
                ..Settings::default()
            },
            worker: PhantomData,
        }
    }
}

impl<W: Protocol> SpawnWorker for W {}

/// The settings of a worker in this process. [`worker_builder`](SpawnWorker::worker_builder) returns it.
#[must_use = "it does nothing until it is built"]
pub struct WorkerBuilder<W> {
    concurrency: usize,
    settings: Settings,
    worker: PhantomData<fn() -> W>,
}

impl<W> WorkerBuilder<W> {
    /// Sets how many jobs run at the same time in this process, 16 by default. Further jobs wait in the
    /// store. With 0, [`build`](WorkerBuilder::build) fails.
    pub fn concurrency(mut self, jobs: usize) -> Self {
        self.concurrency = jobs;
        self
    }

    /// Limits the time of each attempt, to an hour by default. When the timeout expires, the handler is
    /// cancelled, and the attempt has failed.
    pub fn handler_timeout(mut self, limit: Duration) -> Self {
        self.settings.handler_timeout = limit;
        self
    }

    /// Sets how often a job may fail before it gives up. The delay between attempts doubles from 200 ms
    /// to 5 minutes, so the default of 12 attempts waits about 7 minutes in all. 0 is considered 1.
    pub fn max_attempts(mut self, attempts: u32) -> Self {
        self.settings.max_attempts = attempts;
        self
    }

    /// Like [`SpawnWorker::worker`], with these settings.
    pub fn build<S>(self, store: &Store, state: S) -> Pending<()>
    where
        W: RunBy<S>,
        S: Send + Sync + 'static, // Jobs share the state, so put what changes behind a `Mutex`.
    {
        let (owned, call) = (store.clone(), format!("starting `{}`", W::NAME));
        Pending::named(&store.system, call, async move {
            if self.concurrency == 0 {
                return Err(StoreError::configuration(format_args!(
                    "the worker `{}` has a `concurrency` of 0, so it would take jobs and run none; \
                     give it 1 or more, or do not start it in this process",
                    W::NAME
                )));
            }
            let kind = KindState::claim(
                &owned,
                W::KIND,
                W::NAME,
                true,
                self.settings,
                Arc::default(),
            )?;
            if let Some(program) = &owned.checked {
                program.add(W::KIND, W::NAME, Role::Worker(check_message::<W>));
                return Ok(());
            }
            let runner = Arc::new(Runner::<W, S>::new(&kind, owned.system.clone(), state));
            #[cfg(feature = "test")]
            crate::actor::shapes::register(&kind, crate::actor::shapes::of_messages::<W>);
            kind.dispatch(
                owned.system,
                runner.clone(),
                Limits::of_worker(self.concurrency),
            )?;
            if let Access::Shared(router) = owned.access {
                router.host(Arc::clone(&kind.name), kind.settings.version, runner);
            }
            Ok(())
        })
    }
}

impl<W> fmt::Debug for WorkerBuilder<W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WorkerBuilder")
            .field("concurrency", &self.concurrency)
            .finish_non_exhaustive()
    }
}
