//! The ways to start a worker.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use zctor::protocols::Protocol;

use super::attempt::Policy;
use super::runner::Runner;
use super::{RunBy, ending};
use crate::actor::shared::{KindState, Settings};
use crate::backend::jobs::change::SharedLimits;
use crate::backend::jobs::rate::{Quota, Rate};
use crate::base::error::{Pending, StoreError};
use crate::base::time::millis;
use crate::changes::check::program::{Role, check_message};
use crate::engine::call::route::Access;
use crate::store::Store;
use crate::work::jobs;

/// The functions of an enum with `#[actor(durable, worker)]` that start it.
///
/// # Examples
///
/// ```
/// use tokio::sync::mpsc;
/// use zctor::prelude::*;
/// use zctor_durable::prelude::*;
///
/// #[actor(durable, worker)]
/// enum Mail { Deliver { to: String } }
///
/// struct MailState { provider: mpsc::Sender<String> }
///
/// #[handlers]
/// impl MailActor for MailState {
///     async fn deliver(&self, to: String) -> zctor::Result<()> {
///         Ok(self.provider.send(to).await?) // after an error, the job is tried again
///     }
/// }
///
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let (provider, mut sent) = mpsc::channel(1);
/// Mail::worker(&store, MailState { provider }).await?;
///
/// store.job::<Mail>().deliver("ann@example.org".to_owned()).await?;
/// assert_eq!(sent.recv().await.as_deref(), Some("ann@example.org"));
/// # system.shutdown().await
/// # }
/// ```
pub trait SpawnWorker: Protocol {
    /// Runs the jobs of this enum in this process, until the system shuts down. All jobs share `state`,
    /// which is not stored, so it can hold an HTTP client or a pool of connections.
    ///
    /// On PostgreSQL, the nodes that have started a worker share its jobs. A node need not start a worker
    /// to store jobs for it. The [guide](crate::guide::jobs) has an example.
    ///
    /// # Errors
    ///
    /// Fails if the store already has an enum with this stored name, or is closed. On PostgreSQL it also fails if the
    /// store lacks the functions for jobs, and this role may not create them.
    fn worker<S>(store: &Store, state: S) -> Pending<()>
    where
        Self: RunBy<S>,
        S: Send + Sync + 'static, // Jobs share the state, so put what changes behind a `Mutex`.
    {
        Self::worker_builder().build(store, state)
    }

    /// Returns a builder, for the limits and the attempts.
    fn worker_builder() -> WorkerBuilder<Self> {
        WorkerBuilder {
            concurrency: 16,
            total_concurrency: None,
            rates: BTreeMap::new(),
            max_attempts: None,
            retry_for: None,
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
///
/// # Examples
///
/// With the worker `Mail` from the example of [`SpawnWorker`]:
///
/// ```
/// # use std::time::Duration;
/// # use tokio::sync::mpsc;
/// # use zctor::prelude::*;
/// # use zctor_durable::prelude::*;
/// # #[actor(durable, worker)]
/// # enum Mail { Deliver { to: String } }
/// # struct MailState { provider: mpsc::Sender<String> }
/// # #[handlers]
/// # impl MailActor for MailState {
/// #     async fn deliver(&self, to: String) -> zctor::Result<()> {
/// #         Ok(self.provider.send(to).await?)
/// #     }
/// # }
/// # #[tokio::main]
/// # async fn main() -> zctor::Result<()> {
/// # let system = System::on_tokio()?;
/// # let store = Store::memory(&system);
/// let (provider, mut sent) = mpsc::channel(1);
/// Mail::worker_builder()
///     .concurrency(4) // in this process
///     .rate_limit(10, Duration::from_secs(1)) // on all nodes together
///     .handler_timeout(Duration::from_secs(30))
///     .retry_for(Duration::from_secs(24 * 60 * 60))
///     .build(&store, MailState { provider })
///     .await?;
///
/// store.job::<Mail>().deliver("ann@example.org".to_owned()).await?;
/// assert_eq!(sent.recv().await.as_deref(), Some("ann@example.org"));
/// # system.shutdown().await
/// # }
/// ```
#[must_use = "it does nothing until it is built"]
pub struct WorkerBuilder<W> {
    concurrency: usize,
    total_concurrency: Option<usize>,
    /// The most starts in each period.
    rates: BTreeMap<Duration, u32>,
    max_attempts: Option<u32>,
    retry_for: Option<Duration>,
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

    /// Limits how many jobs run at the same time on all nodes together, for a provider that allows only so many
    /// connections. Each process still keeps to its [`concurrency`](WorkerBuilder::concurrency).
    ///
    /// Give all nodes the same limit. A node that was taken over no longer counts, even if it is only frozen.
    /// With 0, [`build`](WorkerBuilder::build) fails.
    #[doc(alias = "global_concurrency")]
    pub fn total_concurrency(mut self, jobs: usize) -> Self {
        self.total_concurrency = Some(jobs);
        self
    }

    /// Lets at most `jobs` attempts start in any period of the length `per`, on all nodes together. The limit
    /// holds across restarts.
    ///
    /// The starts are spread evenly, so with 60 in a minute, one job starts in each second. They stay 4% below the
    /// limit, because the way to a provider takes different times. Give all nodes the same limit. If either
    /// argument is zero, [`build`](WorkerBuilder::build) fails.
    ///
    /// Call it once for each period that the provider limits. All limits hold, and only the one with the shortest
    /// period spreads the starts. So with 3 in a second and 2,000 in a day, about 3 jobs start in each second until
    /// 2,000 have started within the last day. A call with the same period replaces the earlier limit.
    #[doc(alias = "quota")]
    #[doc(alias = "throttle")]
    pub fn rate_limit(mut self, jobs: u32, per: Duration) -> Self {
        self.rates.insert(per, jobs);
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
        self.max_attempts = Some(attempts);
        self
    }

    /// Tries a failing job again for this long after its first attempt began, instead of 12 times. If you also set
    /// [`max_attempts`](WorkerBuilder::max_attempts), the job gives up at whichever comes first.
    ///
    /// The last attempt is due at the end of this time, and is made even if it must wait for a slot or for the
    /// rate. For a time after which no attempt begins, use [`within`](crate::Job::within).
    #[doc(alias = "within")]
    pub fn retry_for(mut self, time: Duration) -> Self {
        self.retry_for = Some(time);
        self.settings.max_attempts = u32::MAX;
        self
    }

    /// Fails with the name of a setting that allows no job.
    fn shared_limits(&self) -> Result<SharedLimits, &'static str> {
        if self.concurrency == 0 {
            return Err("concurrency");
        } else if self.total_concurrency == Some(0) {
            return Err("total_concurrency");
        }
        let mut rates = self.rates.iter();
        let rate = rates
            .next()
            .map(|(per, jobs)| Rate::new(*jobs, *per).ok_or("rate_limit"));
        let quotas = rates.map(|(per, jobs)| Quota::new(*jobs, *per).ok_or("rate_limit"));
        Ok(SharedLimits {
            concurrency: self.total_concurrency.map(|jobs| jobs.min(1 << 30) as u32),
            rate: rate.transpose()?,
            quotas: quotas.collect::<Result<_, _>>()?,
        })
    }

    /// Like [`SpawnWorker::worker`], with these settings.
    pub fn build<S>(mut self, store: &Store, state: S) -> Pending<()>
    where
        W: RunBy<S>,
        S: Send + Sync + 'static, // Jobs share the state, so put what changes behind a `Mutex`.
    {
        let (owned, call) = (store.clone(), format!("starting `{}`", W::NAME));
        Pending::named(&store.system, call, async move {
            let limits = self.shared_limits().map_err(|setting| {
                StoreError::configuration(format_args!(
                    "the worker `{}` has a `{setting}` of 0, so it would take jobs and run none; \
                     give it 1 or more, or do not start it in this process",
                    W::NAME
                ))
            })?;
            self.settings.max_attempts = self.max_attempts.unwrap_or(self.settings.max_attempts);
            owned.engine.backend.prepare_jobs().await?;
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
            if kind.engine.is_closed() {
                return Err(kind.engine.end());
            }
            let policy = Policy {
                kind: Arc::clone(&kind),
                retry_for: self.retry_for.map(millis),
            };
            let runner = Arc::new(Runner::<W, S>::new(policy, owned.system.clone(), state));
            #[cfg(feature = "test")]
            crate::actor::shapes::register(
                &kind,
                Box::new(|system, kind| Some(crate::actor::shapes::of_messages::<W>(system, kind))),
            );
            let (parts, starter) = (&kind.parts, Arc::clone(&runner));
            let start = Box::new(move |claim| starter.start(claim));
            jobs::task::spawn(
                &parts.queues,
                &parts.delivery,
                &kind.name,
                self.concurrency,
                limits,
                start,
                ending::of_overdue(Arc::clone(&kind), zctor_codec::tags::<W>()),
            );
            parts.surveyor.request();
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
