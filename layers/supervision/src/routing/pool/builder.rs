//! The settings of a pool, and how it starts.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::internals::{
    AnyActor, Cell, NotRegistered, POOL_SIZES, Plain, Supervises, boxed, end_refused, task,
};
use zctor_runtime::{
    Backoff, Child, ExitReason, Handle, HandledBy, HandlerError, Mailbox, Patience, Protocol,
    Spawn, SpawnError, System,
};

use crate::children::in_tree::InTree;
use crate::children::spec::is_pool_size;
use crate::routing::pool::supervisor::PoolState;
use crate::routing::pool::{ActorPool, PoolOf};

/// Functions that spawn pools of actors: `Counter::pool(&system, n, factory)`. This trait is
/// implemented for every protocol.
#[doc(alias = "WorkerPool")]
pub trait SpawnPool: Spawn {
    /// Starts a pool with `size` workers. `factory` gets the index of a worker, from 0,
    /// and returns its state. It is called again for each restart.
    ///
    /// Like [`Spawn::spawn`], this function returns no error. You can send messages immediately,
    /// and they wait until the workers have started. The workers start one by one, and if one fails
    /// to start, the pool exits. [`ActorPool::started`] returns the result. If a shutdown has
    /// told all actors to stop, the pool is dead from the start.
    ///
    /// Each worker has its own restart budget: its fourth crash within 60 seconds ends the pool. To change that, use
    /// [`pool_builder`](SpawnPool::pool_builder).
    ///
    /// # Panics
    /// If `size` is zero or above 100,000. [`pool_builder`](SpawnPool::pool_builder) returns an
    /// error instead.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Teller { #[reply(usize)] Desk }
    /// # struct TellerState(usize);
    /// # #[handlers] impl TellerActor for TellerState { fn desk(&self) -> usize { self.0 } }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let tellers = Teller::pool(&system, 3, |index| TellerState(index));
    /// assert_eq!(tellers.next().desk().wait()?, 0);
    /// assert_eq!(tellers.next().desk().wait()?, 1);
    /// # system.shutdown().wait() }
    /// ```
    #[must_use = "the pool stops when its last handle is dropped; `.detach()` lets it live on"]
    #[track_caller]
    fn pool<S, F>(system: &System, size: usize, factory: F) -> ActorPool<Self>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
        F: FnMut(usize) -> S + Send + 'static,
    {
        Self::pool_builder(factory).size(size).begin(system)
    }

    /// Returns a builder, to spawn a pool with options.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamps = Lamp::pool_builder(|_index| LampState)
    ///     .name("street")
    ///     .size(4)
    ///     .mailbox(64)
    ///     .max_restarts(10)
    ///     .within(Duration::from_secs(5))
    ///     .backoff(Duration::from_millis(10), Duration::from_secs(1))
    ///     .shutdown(Duration::from_secs(2))
    ///     .spawn(&system)?;
    /// assert_eq!(lamps.next().capacity(), Some(64));
    /// # system.shutdown().wait() }
    /// ```
    fn pool_builder<S, F>(factory: F) -> ActorPoolBuilder<Self, S, F>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
        F: FnMut(usize) -> S + Send + 'static,
    {
        ActorPoolBuilder::new(factory, |factory, index| {
            <Self as Spawn>::child(factory(index))
        })
    }

    /// Like [`pool`](SpawnPool::pool), for states that are slow to create or can fail, such as a
    /// connection. `factory` gets the index of a worker and returns a future of a
    /// `Result<State, E>`. The factory is called again for each restart. See [`Spawn::spawn_from`].
    ///
    /// # Panics
    /// If `size` is zero or above 100,000.
    ///
    /// ```
    /// use std::io;
    /// use std::net::{SocketAddr, TcpListener, TcpStream};
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Client { #[reply(SocketAddr)] Server }
    /// struct ClientState(TcpStream);
    /// #[handlers] impl ClientActor for ClientState {
    ///     fn server(&mut self) -> io::Result<SocketAddr> { self.0.peer_addr() }
    /// }
    /// async fn connect(server: SocketAddr) -> io::Result<ClientState> {
    ///     Ok(ClientState(TcpStream::connect(server)?))
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let server = TcpListener::bind("127.0.0.1:0")?;
    /// let address = server.local_addr()?;
    /// let system = System::new()?;
    /// let clients = Client::pool_from(&system, 3, move |_index| connect(address));
    /// clients.started().wait()?;
    /// assert_eq!(clients.next().server().wait()?, address);
    /// # system.shutdown().wait() }
    /// ```
    #[must_use = "the pool stops when its last handle is dropped; `.detach()` lets it live on"]
    #[track_caller]
    fn pool_from<F, T, S, E>(system: &System, size: usize, factory: F) -> ActorPool<Self>
    where
        Self: HandledBy<S>,
        F: FnMut(usize) -> T + Send + 'static,
        T: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        Self::pool_builder_from(factory).size(size).begin(system)
    }

    /// Returns a builder for a pool whose states come from futures: see
    /// [`pool_from`](SpawnPool::pool_from).
    fn pool_builder_from<F, T, S, E>(factory: F) -> ActorPoolBuilder<Self, S, F>
    where
        Self: HandledBy<S>,
        F: FnMut(usize) -> T + Send + 'static,
        T: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        ActorPoolBuilder::new(factory, |factory, index| Self::child_from(factory(index)))
    }
}

impl<P: Spawn> SpawnPool for P {}

/// The settings of a pool. [`SpawnPool::pool_builder`] returns it, and has an example.
#[must_use = "it does nothing until `.spawn(&system)` or `.child()`"]
pub struct ActorPoolBuilder<P: Protocol, S, F> {
    name: Option<Arc<str>>,
    pool: PoolState<P, F>,
    workers: PhantomData<fn() -> S>,
}

impl<P, S, F> ActorPoolBuilder<P, S, F>
where
    P: Spawn,
    S: 'static,
    F: Send + 'static,
{
    #[doc(hidden)]
    pub fn new(factory: F, make: fn(&mut F, usize) -> Child<P>) -> Self {
        ActorPoolBuilder {
            name: None,
            pool: PoolState {
                factory,
                make,
                size: 1,
                supervision: PoolOf::<P>::SUPERVISION,
                shutdown: None,
            },
            workers: PhantomData,
        }
    }

    /// Starts the pool, or returns one that is dead from the start.
    #[track_caller]
    fn begin(self, system: &System) -> ActorPool<P> {
        let size = self.pool.size;
        assert!(is_pool_size(size), "{POOL_SIZES}, not {size}");
        let cell = self.cell(system);
        if let Err((refusal, state)) = start(&cell, self.pool) {
            drop(state);
            end_refused(&*cell, refusal);
        }
        ActorPool::from(Handle::first(cell))
    }

    /// Sets the number of workers, from 1 to 100,000. The default is 1.
    pub fn size(mut self, size: usize) -> Self {
        self.pool.size = size;
        self
    }

    /// Sets a name, like [`ActorBuilder::name`](zctor_runtime::ActorBuilder::name):
    /// `system.whereis::<PoolOf<Counter>>("…")` finds the pool. A named pool stays alive without
    /// handles.
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets the capacity of the mailbox of each worker, like
    /// [`ActorBuilder::mailbox`](zctor_runtime::ActorBuilder::mailbox).
    ///
    /// # Panics
    /// If `capacity` is zero.
    pub fn mailbox(mut self, capacity: usize) -> Self {
        // This checks the capacity.
        let _ = P::MAILBOX.resized(capacity);
        self.pool.supervision.capacity = Some(capacity);
        self
    }

    /// Gives all workers one restart budget, whatever the size of the pool: it gives up if they need more than `most`
    /// restarts together in the window [`within`](ActorPoolBuilder::within).
    ///
    /// By default each worker has [its own budget](ActorPoolBuilder::max_restarts_per_worker).
    pub fn max_restarts(mut self, most: u32) -> Self {
        self.pool.supervision.rules.max_restarts = most;
        self.pool.supervision.budget_per_worker = false;
        self
    }

    /// Sets the restart budget of each worker: `most` restarts within the time of
    /// [`within`](ActorPoolBuilder::within), by default 3 in 60 seconds. Crashes of different
    /// workers do not add up, so the pool survives a fault that hits many workers
    /// once, such as the loss of a node.
    ///
    /// If one worker needs more restarts, the whole pool gives up, and the reason from
    /// [`stopped`](ActorPool::stopped) names that worker. A restart that fails counts too,
    /// and is retried immediately, so set a [`backoff`](ActorPoolBuilder::backoff) if
    /// workers need something that can be down for a while. A worker that a
    /// [`resize`](ActorPool::resize) adds starts with a full budget.
    ///
    /// This replaces the shared budget of [`max_restarts`](ActorPoolBuilder::max_restarts).
    /// If you call both, the last call decides.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Parser { Crash, #[reply(())] Ping }
    /// # struct ParserState;
    /// # #[handlers] impl ParserActor for ParserState {
    /// #     fn crash(&mut self) -> Result<(), Failure> { Err(Failure::msg("bad input")) }
    /// #     fn ping(&self) {}
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::builder().quiet().build()?;
    /// let parsers = Parser::pool_builder(|_index| ParserState)
    ///     .size(50)
    ///     .max_restarts_per_worker(1)
    ///     .spawn(&system)?;
    /// for parser in parsers.workers() {
    ///     parser.crash()?;
    ///     parser.ping().wait()?;
    /// }
    /// # system.shutdown().wait() }
    /// ```
    pub fn max_restarts_per_worker(mut self, most: u32) -> Self {
        self.pool.supervision.rules.max_restarts = most;
        self.pool.supervision.budget_per_worker = true;
        self
    }

    /// Sets the window in which restarts are counted. 60 seconds by default.
    pub fn within(mut self, time: Duration) -> Self {
        self.pool.supervision.rules.within = time;
        self
    }

    /// Sets an exponential backoff before each restart of a worker. The delay starts at `min`, and
    /// doubles with each consecutive restart, up to `max`. Random jitter shortens it by up to half.
    /// The worker's messages wait meanwhile. A `min` of zero means 1 ms, and `max` is at least `min`. By default there is no delay.
    pub fn backoff(mut self, min: Duration, max: Duration) -> Self {
        self.pool.supervision.rules.backoff = Some(Backoff::between(min, max));
        self
    }

    /// Sets the shutdown timeout: how long a worker may take to handle its queued messages and stop
    /// before it is killed. The timeout applies when the pool stops, and when a resize removes the
    /// worker. The default is 60 seconds for each message, but 5 seconds in all if the stop is for a crash, a restart
    /// or the shutdown of the system. Workers that are supervisors have no timeout.
    pub fn shutdown(mut self, limit: impl Into<Patience>) -> Self {
        self.pool.shutdown = Some(limit.into());
        self
    }

    /// Starts the pool: see [`SpawnPool::pool`].
    ///
    /// # Errors
    /// If the size is zero or above 100,000, the name is taken, or a shutdown has told all actors to
    /// stop. The error contains the factory.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor::NotSpawned;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let error = Lamp::pool_builder(|_index| LampState).size(0).spawn(&system).unwrap_err();
    /// assert_eq!(error.reason(), NotSpawned::NoWorkers);
    /// # system.shutdown().wait() }
    /// ```
    pub fn spawn(self, system: &System) -> Result<ActorPool<P>, SpawnError<F>> {
        let name = self.name.clone();
        let error = |refusal, factory| SpawnError::new::<PoolOf<P>>(name, refusal, factory);
        if !is_pool_size(self.pool.size) {
            return Err(error(NotRegistered::NoWorkers, self.pool.factory));
        }
        let cell = self.cell(system);
        let Err((refusal, state)) = start(&cell, self.pool) else {
            return Ok(ActorPool::from(Handle::first(cell)));
        };
        // Another thread may have found it by its name meanwhile.
        cell.any().end_unstarted(ExitReason::Shutdown);
        Err(error(refusal, state.factory))
    }

    /// Prepares the pool as a child of a supervisor or of another actor: see
    /// [`PoolOf`](crate::PoolOf). Its workers are the children of the pool. A pool that gives up
    /// exits with a shutdown reason, so its supervisor restarts it only if it is permanent.
    ///
    /// Until the pool has started, it has one worker, which receives any early messages. A
    /// restarted pool has the size that is set here, or its previous size if it was resized to more
    /// workers. The workers keep their queued messages.
    ///
    /// A pool whose size is zero or above 100,000 does not start. If a supervisor's enum declares the pool, set the
    /// capacity of the workers' mailboxes with `#[child(mailbox = 64)]`. Asking for a different
    /// capacity with [`mailbox`](ActorPoolBuilder::mailbox) is an error there.
    pub fn child(self) -> Child<PoolOf<P>> {
        let capacity = self.pool.supervision.capacity;
        let mut child = <PoolOf<P> as Spawn>::child(self.pool);
        child.any.settings.capacity = capacity;
        child.any.settings.name = self.name;
        child
    }

    /// Makes the supervisor with its first workers. None of them runs yet.
    fn cell(&self, system: &System) -> Arc<Cell<PoolOf<P>>> {
        let supervision = &self.pool.supervision;
        let (system, name) = (Arc::clone(system.inner()), self.name.clone());
        let cell = Cell::childless(system, name, Mailbox::unbounded());
        supervision.attach(Arc::<Cell<_>>::clone(&cell), supervision.capacity);
        if let Some(child_table) = cell.child_table() {
            child_table.add_workers(self.pool.size - 1);
            child_table.list_all();
        }
        cell
    }
}

/// Registers a pool and its workers, and starts the supervisor.
fn start<P, S>(cell: &Arc<Cell<P>>, state: S) -> Result<(), (NotRegistered, S)>
where
    P: HandledBy<S>,
    S: Send + 'static,
{
    let registered = cell
        .child_table()
        .map_or(Ok(()), |child_table| child_table.register_workers());
    let actor = Arc::clone(cell) as Arc<dyn AnyActor>;
    if let Err(refusal) = registered.and_then(|()| actor.register()) {
        return Err((refusal, state));
    }
    task::start(actor, boxed(cell, Plain(state)));
    Ok(())
}

impl<P: Protocol, S, F> fmt::Debug for ActorPoolBuilder<P, S, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let budget = if self.pool.supervision.budget_per_worker {
            "max_restarts_per_worker"
        } else {
            "max_restarts"
        };
        f.debug_struct("ActorPoolBuilder")
            .field("protocol", &P::NAME)
            .field("name", &self.name)
            .field("size", &self.pool.size)
            .field(budget, &self.pool.supervision.rules.max_restarts)
            .field("within", &self.pool.supervision.rules.within)
            .field("mailbox", &self.pool.supervision.capacity)
            .field("shutdown", &self.pool.shutdown)
            .finish_non_exhaustive()
    }
}
