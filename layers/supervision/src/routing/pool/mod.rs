//! The handle of a pool.

pub(crate) mod builder;
mod choices;
pub(crate) mod resize;
pub(crate) mod routing;
pub(crate) mod selection;
pub(crate) mod supervisor;

use std::convert::Infallible;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use zctor_runtime::{Handle, Spawn, Started, Stats, Stopped};

use crate::children::in_tree::InTree;
use crate::children::info::ChildInfo;
use crate::routing::pool::selection::PoolWorkers;
use crate::supervision::tree::Tree;

/// A pool of supervised actors of one protocol, which share a load. Create it with
/// [`Counter::pool(&system, n, factory)`](crate::SpawnPool::pool).
///
/// For each message, call one of these methods to choose the worker:
///
/// | | chooses |
/// |---|---|
/// | [`next`](ActorPool::next) | each worker in turn (round robin) |
/// | [`least_loaded`](ActorPool::least_loaded) | the worker with the fewest messages |
/// | [`random`](ActorPool::random) | a random worker |
/// | [`by_key`](ActorPool::by_key) | always the same worker for the same key |
/// | [`broadcast`](ActorPool::broadcast) | all workers |
///
/// The first four return the handle of a worker, so you can call any of its methods:
/// `pool.next().add(5)?`, `pool.by_key(&user).get().await?`.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// #[derive(Clone)]
/// enum Counter { Add { by: i64 }, #[reply(i64)] Get }
/// #[derive(Default)]
/// struct CounterState(i64);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) { self.0 += by }
///     fn get(&self) -> i64 { self.0 }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let pool = Counter::pool(&system, 4, |_index| CounterState::default());
/// for by in 0..100 {
///     pool.next().add(by)?;
/// }
/// let mut sum = 0;
/// for worker in pool.workers() {
///     sum += worker.get().wait()?;
/// }
/// assert_eq!(sum, 4950);
/// # system.shutdown().wait() }
/// ```
///
/// # Unavailable workers
///
/// The pool skips a worker that has exited permanently, is restarting, or has an open circuit
/// breaker, and spreads that worker's share over the others. A worker in its first start is not skipped, and one
/// with a half-open breaker is chosen for one trial at a time: until you send a message to the chosen handle, or drop it. [`by_key`](ActorPool::by_key) skips only a worker that has
/// exited, because the key belongs to its worker. If no worker can serve, you get one with an open breaker, whose
/// other messages still work, or else one that queues the message for its restart. If no worker accepts
/// messages, because the pool has exited, you get the handle of a dead worker, whose methods return
/// the usual error. A worker can also exit between the choice and the send, so any worker can
/// return that error. [`tell`](ActorPool::tell) then tries the other workers.
///
/// Choosing a worker costs about as much as a tell. `least_loaded` takes the first idle worker that it
/// finds, so it looks at all workers only if all are busy. You can reuse a worker's handle for many
/// messages. Choosing again for each message only spreads the load more evenly.
///
/// Each worker has its own mailbox, circuit breakers and rate limits. So a pool of four workers
/// admits four times the rate of `#[limit]`.
///
/// # Supervision
///
/// A pool is a supervisor with the strategy `one_for_one`, and its workers are permanent children:
/// a worker that crashes, is killed or stops is restarted. The worker keeps its handle and its
/// queued messages, and gets a new state from the factory, which is called with the worker's index.
/// After more than 3 restarts within 60 seconds (or the limit of the
/// [builder](crate::SpawnPool::pool_builder)) the pool gives up: all its workers are stopped, and
/// [`stopped`](ActorPool::stopped) says why.
///
/// By default each worker has its own budget, so the pool gives up only if one worker keeps crashing. With
/// [`max_restarts`](crate::ActorPoolBuilder::max_restarts) the restarts of all workers add up.
///
/// # Lifetime
///
/// A clone refers to the same pool. The pool stops when its last handle is dropped, unless
/// [`detach`](ActorPool::detach) was called. The handles of its workers do not keep it alive. When
/// the pool stops, each worker handles its queued messages within its
/// [shutdown timeout](crate::ActorPoolBuilder::shutdown), and exits. A pool that is stopped before its workers have started starts them
/// first, so that they handle the messages that were already sent.
pub struct ActorPool<P: Spawn> {
    supervisor: Handle<PoolOf<P>>,
    pub(crate) workers: Arc<PoolWorkers<P>>,
}

impl<P: Spawn> From<Handle<PoolOf<P>>> for ActorPool<P> {
    fn from(supervisor: Handle<PoolOf<P>>) -> Self {
        let workers = supervisor.cell().child_table().and_then(|child_table| {
            let new = || Arc::new(PoolWorkers::<P>::default()) as _;
            let workers = child_table.pool_workers.get_or_init(new);
            Arc::clone(workers).downcast().ok()
        });
        ActorPool {
            workers: workers.unwrap_or_default(),
            supervisor,
        }
    }
}

impl<P: Spawn> ActorPool<P> {
    /// Returns the number of workers. Workers that a [`resize`](ActorPool::resize) adds
    /// count when they have started, and those that it stops do not count.
    #[must_use]
    pub fn len(&self) -> usize {
        self.read(<[Handle<P>]>::len)
    }

    /// Returns false, because a pool always has at least one worker.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the current workers, in the order of their indices.
    pub fn workers(&self) -> impl ExactSizeIterator<Item = P::Handle> + use<P> {
        self.all().into_iter().map(P::Handle::from)
    }

    /// Returns the sum of the message counts of all current and former workers, and the age of the
    /// pool. Messages that a former worker returns to their senders are counted only by that
    /// worker's handle.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On, #[reply(())] Ping }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} fn ping(&self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| LampState);
    /// for _ in 0..10 {
    ///     lamps.next().on()?;
    /// }
    /// for lamp in lamps.workers() {
    ///     lamp.ping().wait()?;
    /// }
    /// assert_eq!(lamps.stats().handled(), 12);
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn stats(&self) -> Stats {
        let child_table = self.supervisor.cell().child_table();
        let sum = child_table.map(|child_table| child_table.sum());
        sum.unwrap_or(Stats::NONE)
            .with_age(self.supervisor.stats().age())
    }

    /// Waits until the pool's initial workers have started. You can send messages before then.
    pub fn started(&self) -> Started<PoolOf<P>> {
        self.supervisor.started()
    }

    /// Waits until the pool and all its workers have exited permanently, and returns the exit
    /// reason. The reason is [`ShutdownFor`](zctor_runtime::ExitReason::ShutdownFor) with
    /// [`GaveUp`](zctor_runtime::ShutdownReason::GaveUp) if the workers had to be restarted too often. The
    /// future does not keep the pool alive.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool_builder(|_index| LampState).size(2).max_restarts(0).spawn(&system)?;
    /// lamps.next().on()?; // crashes
    /// let reason = lamps.stopped().wait()?;
    /// assert!(reason.to_string().contains("gave up"), "{reason}");
    /// # system.shutdown().wait() }
    /// ```
    pub fn stopped(&self) -> Stopped<PoolOf<P>> {
        self.supervisor.stopped()
    }

    /// Stops the pool, as the drop of its last handle does.
    pub fn stop(&self) {
        self.supervisor.stop();
    }

    /// Returns true if the pool has not exited.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        self.supervisor.is_alive()
    }

    /// Keeps the pool alive without handles, until it is stopped, gives up, or its
    /// system shuts down.
    pub fn detach(&self) {
        self.supervisor.detach();
    }

    /// Returns the handle of the pool's supervisor, so that you can treat the pool like any actor:
    /// for example `ctx.monitor(pool.actor(), …)`, `name()`, `kill()` or `downgrade()`. The weak
    /// handle's [`upgrade`](zctor_runtime::WeakHandle::upgrade) returns the pool again.
    #[must_use]
    pub fn actor(&self) -> &Handle<PoolOf<P>> {
        &self.supervisor
    }

    /// Returns the state of each worker, with its restarts and its incarnation: see
    /// [`Handle::which_children`](crate::SupervisorExt::which_children).
    #[must_use]
    pub fn which_children(&self) -> Vec<ChildInfo> {
        let table = self.supervisor.cell().child_table();
        table.map_or_else(Vec::new, |table| table.info())
    }

    /// Returns the tree of the pool and its workers: see [`Handle::running_tree`](crate::SupervisorExt::running_tree).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool(&system, 2, |_index| LampState);
    /// lamps.started().wait()?;
    /// assert_eq!(lamps.running_tree().to_string(), "\
    /// ActorPool#1: running, one_for_one, max 3 restarts per worker within 60s
    /// ├── worker[0]: Lamp#2, running, permanent, shutdown 5s
    /// └── worker[1]: Lamp#3, running, permanent, shutdown 5s");
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn running_tree(&self) -> Tree {
        Tree::running(self.supervisor.cell().any())
    }

    /// Returns the number of the next turn.
    pub(crate) fn turn(&self) -> usize {
        self.workers.turns.fetch_add(1, Relaxed)
    }

    fn read<R: Default>(&self, read: impl FnOnce(&[Handle<P>]) -> R) -> R {
        let child_table = self.supervisor.cell().child_table();
        child_table.map_or_else(R::default, |table| self.workers.read(table, read))
    }

    pub(crate) fn all(&self) -> Vec<Handle<P>> {
        self.read(<[Handle<P>]>::to_vec)
    }

    pub(crate) fn choose(
        &self,
        choose: impl FnOnce(&[Handle<P>]) -> Option<&Handle<P>>,
    ) -> Handle<P> {
        let chosen = self.read(|workers| choose(workers).cloned());
        chosen.unwrap_or_else(|| panic!("{} has no workers", self.supervisor.label()))
    }
}

impl<P: Spawn> Clone for ActorPool<P> {
    fn clone(&self) -> Self {
        ActorPool {
            supervisor: self.supervisor.clone(),
            workers: Arc::clone(&self.workers),
        }
    }
}

impl<P: Spawn> PartialEq for ActorPool<P> {
    fn eq(&self, other: &Self) -> bool {
        self.supervisor == other.supervisor
    }
}

impl<P: Spawn> Eq for ActorPool<P> {}

impl<P: Spawn> Hash for ActorPool<P> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.supervisor.hash(state);
    }
}

impl<P: Spawn> fmt::Debug for ActorPool<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ActorPool")
            .field("actor", &self.supervisor.label())
            .field("protocol", &P::NAME)
            .field("workers", &self.len())
            .finish()
    }
}

/// The protocol of a pool of actors of the protocol `P`: a supervisor that takes
/// no messages. Its handle is an [`ActorPool<P>`](crate::ActorPool).
///
/// Use it where a pool is the child of a supervisor:
///
/// ```
/// use zctor::prelude::*;
/// use zctor::PoolOf;
///
/// #[actor] enum Teller { #[reply(u32)] Serve(u32) }
/// struct TellerState;
/// #[handlers] impl TellerActor for TellerState { fn serve(&mut self, value: u32) -> u32 { 2 * value } }
///
/// #[supervisor]
/// enum Bank {
///     #[child]
///     Tellers(PoolOf<Teller>),
/// }
/// struct BankState { desks: usize }
/// impl BankChildren for BankState {
///     fn tellers(&mut self, _: &BankHandle) -> Child<PoolOf<Teller>> {
///         Teller::pool_builder(|_index| TellerState).size(self.desks).child()
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let bank = Bank::start(&system, BankState { desks: 3 }).wait()?;
/// let tellers = bank.tellers();
/// assert_eq!(tellers.len(), 3);
/// assert_eq!(tellers.next().serve(21).wait()?, 42);
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "WorkerPool")]
pub struct PoolOf<P> {
    /// No value of this type exists, as there are no messages.
    pub(crate) never: Infallible,
    protocol: PhantomData<fn() -> P>,
}

impl<P> fmt::Debug for PoolOf<P> {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.never {}
    }
}
