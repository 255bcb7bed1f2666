//! Systems: the registry, the settings, the events and the shutdown of a set of actors. Begin
//! with `inner.rs`, the state that all handles and actors of a system share. The folder uses
//! `util`, `id`, `failure`, `exit`, `deadlock`, `gate`, `lifecycle` and
//! `mailbox`, and in `registry.rs` the core of an actor.

// First, so that rustdoc begins with the constructors of `System`.
pub(crate) mod builder;
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
mod on_tokio;

pub(crate) mod actor_list;
pub(crate) mod blocking;
pub(crate) mod callers;
pub(crate) mod clock;
pub(crate) mod events;
pub(crate) mod extensions;
pub(crate) mod follower;
pub(crate) mod forward_order;
pub(crate) mod id_map;
mod idle;
pub(crate) mod inner;
pub(crate) mod key_set;
pub(crate) mod log;
pub(crate) mod log_entry;
pub(crate) mod phases;
mod quiet;
pub(crate) mod registry;
mod reports;
pub(crate) mod shutdown;
pub(crate) mod simulator;
pub(crate) mod stacks;
mod stalls;
pub(crate) mod tasks;
mod watchers;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::Executor;

use crate::lifecycle::event_kinds::EventKinds;
use crate::system::actor_list::{ActorInfo, Actors};
use crate::system::blocking::Blocking;
use crate::system::events::Events;
use crate::system::inner::SystemInner;
use crate::system::shutdown::Shutdown;
use crate::system::shutdown::implicit::shut_down_unowned;

pub const DEFAULT_LIMIT: Duration = Duration::from_secs(10);

/// A set of actors and the worker threads that run them.
///
/// A clone refers to the same system. To shut the system down, call `system.shutdown().await`.
/// Dropping the last clone also shuts it down, with a timeout of 10 seconds unless
/// [`shutdown_limit`](crate::SystemBuilder::shutdown_limit) sets another. That drop blocks its
/// thread until the shutdown is complete, even a thread of another async runtime. There are two
/// exceptions: in a handler the drop does not block, and on a tokio thread that the handlers need,
/// such as a worker under `System::on_tokio` or the only thread of their runtime, it blocks for the
/// grace period at most.
///
/// The values that [`Context::system`](crate::Context::system) returns do not keep the system
/// running.
///
/// Traits of the prelude add methods: [`SystemExt`](supervising/trait.SystemExt.html) has topics and
/// `shutdown_on_signal`, [`SystemGuards`](flow_control/trait.SystemGuards.html) configures breakers and rate limits, and
/// [`Observe`](observe/trait.Observe.html) has snapshots and metrics.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Lamp { On }
/// struct LampState;
/// #[handlers]
/// impl LampActor for LampState { fn on(&mut self) { println!("light") } }
///
/// fn main() -> zctor::Result<()> {
///     let system = System::builder().name("house").workers(2).build()?;
///     let lamp = Lamp::spawn(&system, LampState);
///     lamp.on()?;
///     system.shutdown().wait()
/// }
/// ```
///
/// # With tokio
/// In a tokio program, use `System::on_tokio`, which runs the actors on the workers of your
/// runtime. The rest of this section is about systems that have their own workers, as with
/// `System::new`.
///
/// With the feature `tokio`, handlers, hooks, piped futures and blocking work run inside the
/// context of a tokio runtime, so that they can use `tokio::time`, `tokio::net`, `tokio::spawn` and
/// any library that is built on them. Each system creates a separate runtime for this purpose, even
/// in a `#[tokio::main]` program, and shuts the runtime down with itself. The handlers themselves
/// still run on the system's workers.
///
/// That runtime has one thread, which sleeps while it has no work. For more threads, use
/// `System::builder().tokio()`. To share your own runtime, use `.tokio_handle(handle)`. The
/// features of `tokio` in your own manifest, such as `net`, decide which parts of tokio are
/// available. When the system has shut down, the tasks that remain on its runtime are dropped.
///
/// - **Loops over channels do not yield.** Tokio makes a task yield if everything that it awaits is
///   always ready, but does so only for its own tasks. So a handler that receives from a full
///   channel in a loop keeps its worker until the channel is empty. Await
///   `tokio::task::yield_now()` in such a loop, or receive the items as messages with
///   [`attach`](crate::Context::attach).
/// - **Tokio and zctor have separate clocks.** `tokio::time::pause` and `start_paused` stop tokio's
///   timers, but not zctor's. A paused clock jumps to its next timer whenever tokio is idle, even
///   if actors are busy, so a `tokio::time::timeout` around an ask expires immediately. Conversely,
///   the clocks of `zctor::sim` and `zctor::test` do not advance tokio's clock. So use the timers
///   that follow the system's clock: [`sleep`](System::sleep), [`timeout`](System::timeout), and
///   the timers of the [`Context`](crate::Context).
///
/// # Processes that fork
/// If your program forks, for example to become a daemon, build the system after the fork. The
/// child process has only the thread that called `fork`, so a system that was built earlier has no
/// workers there, and a wait for one of its actors hangs forever. Starting programs with
/// [`std::process::Command`] is not affected.
#[derive(Clone)]
pub struct System {
    inner: Arc<SystemInner>,
    owner: Option<Arc<Owner>>,
    role: Role,
}

/// Selects the executor for the tasks, timers and blocking work of a [`System`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Actors,
    Service,
    /// A service that runs with the actors, because only they follow a paused clock of tokio.
    ServiceOnTokio,
}

/// Shuts the system down when the last owned [`System`] is dropped.
struct Owner(Arc<SystemInner>);

/// Keeps users from implementing the traits by which layers add methods.
pub trait Sealed {}

impl Sealed for System {}

impl System {
    /// Returns a system that is shut down when its last clone is dropped.
    #[doc(hidden)]
    pub fn owned(inner: Arc<SystemInner>) -> System {
        System {
            owner: Some(Arc::new(Owner(Arc::clone(&inner)))),
            inner,
            role: Role::Actors,
        }
    }

    /// Returns a system that does not keep `inner` running.
    #[doc(hidden)]
    pub fn of(inner: &Arc<SystemInner>) -> System {
        System::in_role(inner, Role::Actors)
    }

    /// Returns this system for a service. One that is `for_tests` follows a paused clock of tokio.
    #[doc(hidden)]
    #[must_use]
    pub fn as_service(&self, for_tests: bool) -> System {
        // Services share every other clock of a test with the actors.
        let (executor, services) = (&self.inner.executor, &self.inner.services);
        let may_pause = || executor.real_time().is_some() && services.real_time().is_none();
        let role = match self.role {
            Role::ServiceOnTokio => self.role,
            _ if for_tests && may_pause() => Role::ServiceOnTokio,
            _ => Role::Service,
        };
        System::in_role(&self.inner, role)
    }

    fn in_role(inner: &Arc<SystemInner>, role: Role) -> System {
        System {
            inner: Arc::clone(inner),
            owner: None,
            role,
        }
    }

    #[doc(hidden)]
    pub fn inner(&self) -> &Arc<SystemInner> {
        &self.inner
    }

    fn executor(&self) -> &Arc<dyn Executor> {
        match self.role {
            Role::Service => &self.inner.services,
            Role::Actors | Role::ServiceOnTokio => &self.inner.executor,
        }
    }

    /// Returns the number of clones, this one included.
    #[doc(hidden)]
    pub fn owners(&self) -> usize {
        self.owner.as_ref().map_or(0, Arc::strong_count)
    }

    /// Runs `future` on the workers of this system, as a task that belongs to no actor.
    ///
    /// A shutdown does not wait for the task: it drops the future when all actors have exited.
    /// After the shutdown the future is dropped immediately. A panic ends only the task. A clone of
    /// the system inside the future keeps the system running, so use [`unowned`](System::unowned).
    ///
    /// ```
    /// # fn main() -> zctor::Result<()> {
    /// let system = zctor::System::new()?;
    /// let (sender, receiver) = std::sync::mpsc::channel();
    /// system.spawn(async move {
    ///     sender.send(42).ok();
    ///     std::future::pending().await
    /// });
    /// assert_eq!(receiver.recv()?, 42);
    /// system.shutdown().wait()?;
    /// assert!(receiver.recv().is_err());
    /// # Ok(()) }
    /// ```
    pub fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        let executor = Arc::clone(self.executor());
        self.inner.tasks.spawn(executor, Box::pin(future));
    }

    /// Returns a random number, which is not cryptographically secure. In a simulation the number
    /// derives from the seed.
    #[must_use]
    pub fn random(&self) -> u64 {
        self.inner.executor.random()
    }

    /// Returns the name of the system.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.inner.name
    }

    /// Returns the number of live actors.
    #[must_use]
    pub fn actor_count(&self) -> usize {
        self.inner.registry.len()
    }

    /// Returns the live actors with their message counts.
    #[must_use]
    pub fn actors(&self) -> Actors {
        let mut actors = Vec::new();
        self.inner.registry.visit(&mut |actor| {
            actors.push(ActorInfo {
                label: actor.label(),
                stats: actor.stats(),
            });
        });
        Actors(actors)
    }

    /// Returns a clone that does not keep the system running, for example for a thread that only
    /// observes it.
    ///
    /// ```
    /// # fn main() -> zctor::Result<()> {
    /// let system = zctor::System::new()?;
    /// let observer = system.unowned();
    /// assert!(!observer.has_ended());
    /// drop(system);
    /// assert!(observer.has_ended());
    /// # Ok(()) }
    /// ```
    #[must_use]
    pub fn unowned(&self) -> System {
        System::in_role(&self.inner, self.role)
    }

    /// Returns true once a shutdown has begun, and also after it has completed. A readiness probe can
    /// use this to turn traffic away.
    ///
    /// A shutdown begins when the future of [`shutdown`](System::shutdown) is first polled, at the signal of
    /// `shutdown_on_signal`, or when the last owned clone of the system is dropped. Mailboxes stay open for a while
    /// after that, so a task that keeps sending to actors should test this, and not wait for a refusal.
    ///
    /// ```
    /// let system = zctor::System::new()?;
    /// assert!(!system.is_shutting_down());
    /// system.shutdown().wait()?;
    /// assert!(system.is_shutting_down());
    /// # Ok::<(), zctor::Failure>(())
    /// ```
    #[must_use]
    pub fn is_shutting_down(&self) -> bool {
        match self.role {
            Role::Actors => self.inner.is_shutting_down(),
            Role::Service | Role::ServiceOnTokio => self.inner.services_are_leaving(),
        }
    }

    /// Returns true if the shutdown of the system is complete, and its last event recorded.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.inner.events.is_closed()
    }

    /// Runs `work` on a thread where it may block, and returns a future of the result. The work
    /// starts without waiting for the future to be polled.
    ///
    /// Threads are started on demand, up to 512 at a time, and exit after ten idle seconds. A
    /// shutdown waits for the work, and fails if its timeout expires first. So use a thread for work
    /// that never ends, such as reading stdin.
    ///
    /// # Errors
    /// The future returns a [`BlockingError`](crate::BlockingError) if the work panicked, or never
    /// started.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Reader { #[reply(usize)] Measure(std::path::PathBuf) }
    /// struct ReaderState;
    /// #[handlers] impl ReaderActor for ReaderState {
    ///     async fn measure(&mut self, value: std::path::PathBuf, ctx: &mut Context<Reader>)
    ///         -> Result<usize, Failure>
    ///     {
    ///         let text = ctx.system().spawn_blocking(|| std::fs::read_to_string(value)).await??;
    ///         Ok(text.len())
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// assert_eq!(system.spawn_blocking(|| 6 * 7).wait()?, 42);
    /// let reader = Reader::spawn(&system, ReaderState);
    /// assert!(reader.measure("Cargo.toml".into()).wait()? > 0);
    /// # system.shutdown().wait() }
    /// ```
    pub fn spawn_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Blocking<T> {
        let job = (self.role == Role::Actors).then(|| self.inner.watchers.begin_blocking_job());
        Blocking::start(&**self.executor(), job, work)
    }

    /// Subscribes to the events of this system, and returns a reader of all events from now on. All
    /// readers get the events in the same order. To read only some kinds, use
    /// [`events_of`](System::events_of).
    ///
    /// An event is recorded before its effect can be seen: the event `Stopped`, for example, before
    /// [`stopped`](crate::Handle::stopped) returns. There is one exception: if a tell drops a
    /// message because the mailbox is full while the actor is exiting, the event for that drop may
    /// come after the exit, or not at all.
    ///
    /// Events cost nothing without a reader. With a reader they cost little, because a message that
    /// is sent and handled normally produces no event.
    ///
    /// A reader does not change the reports on stderr. Unless the system is
    /// [`quiet`](crate::SystemBuilder::quiet), it writes a line for each crash, for each child that
    /// was killed, could not be created or did not stop in time, and for each supervisor that gives
    /// up. Each kind of line is limited to 100 per second, or 20 for lines about children, and the
    /// number of omitted lines is written later. Deliberate actions of your program get no line: a
    /// stop, a shutdown, or the kill of an unsupervised actor.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let mut events = system.events();
    /// let lamp = Lamp::spawn(&system, LampState);
    /// let event = events.next().wait()?.unwrap();
    /// assert_eq!(event.actor(), Some(&lamp.label()));
    /// assert_eq!((event.number(), event.incarnation()), (1, 1));
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// With the feature `tracing`, those lines are also [tracing] events. To write all events to
    /// your program's log, read them on a thread, which ends when the system has shut down:
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # use zctor::EventKind;
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::builder().quiet().build()?;
    /// let mut events = system.events();
    /// let log = std::thread::spawn(move || {
    ///     while let Ok(Some(event)) = events.next().wait() {
    ///         match event.kind() {
    ///             EventKind::Crashed(_) => tracing::error!("{event}"),
    ///             _ => tracing::info!("{event}"),
    ///         }
    ///     }
    /// });
    /// # system.shutdown().wait()?;
    /// # log.join().unwrap();
    /// # Ok(()) }
    /// ```
    ///
    /// [tracing]: https://docs.rs/tracing
    #[doc(alias = "subscribe")]
    pub fn events(&self) -> Events {
        self.events_of(EventKinds::ALL)
    }

    /// Like [`events`](System::events), but only for some kinds. An event that no reader wants
    /// costs one atomic load. Only events of the selected kinds count toward the reader's capacity
    /// and toward [`Missed`](crate::EventKind::Missed). The [numbers](crate::Event::number) have
    /// gaps where other readers got other events.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::{EventKind, EventKinds};
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let mut events = system.events_of(EventKinds::CRASHES | EventKinds::BLOCKED);
    /// Lamp::spawn(&system, LampState).on()?;
    /// let first = events.next().wait()?.unwrap();
    /// assert!(matches!(first.kind(), EventKind::Crashed(_)));
    /// # system.shutdown().wait() }
    /// ```
    pub fn events_of(&self, kinds: EventKinds) -> Events {
        Events::new(&self.inner.events, kinds)
    }

    /// Shuts the system down gracefully: lets the actors finish their work, stops them in order, and ends the threads.
    /// The shutdown begins when you await the returned future, or call `.wait()` on it.
    ///
    /// If several tasks call this method, all get the same result. [`Shutdown`] has an example, and
    /// says what happens if a handler awaits it.
    ///
    /// # Phases
    ///
    /// 1. The shutdown waits until no actor has work, like [`idle`](System::idle). Meanwhile all actors run as usual.
    /// 2. It stops the actors by enum, the youngest first, and waits again after each enum. So an `on_stop` usually
    ///    finds the actors whose handles its state was given. What an actor has spawned stops right after that actor.
    ///    A supervisor keeps the order of its children, which wait for younger actors outside their tree.
    /// 3. Running jobs finish, or are cancelled when their share of the timeout, 2 s by default, has
    ///    expired. Singletons and unique names release their leases, and the handles of replicated
    ///    actors deliver their queued commands.
    /// 4. Replicas stop. A leader first hands over to another replica. The store of durable actors
    ///    finishes its commits and closes.
    /// 5. The cluster node sends its queued messages. It says goodbye to the other nodes if its
    ///    `Config` has `leave_at_shutdown()`.
    ///
    /// Stores and nodes begin to hand their work over as soon as all supervision trees have stopped.
    ///
    /// # Timeout
    ///
    /// All phases share the timeout, [`shutdown_limit`](crate::SystemBuilder::shutdown_limit), which is 10 s by default.
    ///
    /// | after | the shutdown |
    /// |---|---|
    /// | 2.5 s, or a quarter of the timeout if that is less | waits only for the actors that it has told to stop |
    /// | a third of the timeout | lets supervisors stop their children without waiting, if it waits only for hung actors outside of trees. An actor *hangs* if it has been in one handler or hook for a quarter of the timeout. For an `on_stop` it waits until two thirds |
    /// | two thirds | tells all actors to stop, if it waits only for hung actors and all trees have stopped |
    /// | all but a second, or nine tenths if that is later | kills the children that delay others of their tree: those that are stopping, and those that have been in one handler or hook for several times as long. A child that has begun to stop later gets half of the time that was left then |
    /// | all but a second, or two thirds if that is later | tells all actors to stop, so that a slow actor costs no actor outside its tree an `on_stop`. Supervisors still keep their order. If a stopping child has been killed by then, its siblings get half a second more |
    /// | the timeout | kills the remaining actors |
    ///
    /// If the actors use the timeout up, the later phases get at most twice the
    /// `grace`, so one more second by default. A later phase that cannot finish, for example because
    /// its replicas have no majority or another node is unreachable, is reported, but does not make the shutdown fail.
    ///
    /// A killed actor that blocks its thread is abandoned after the
    /// [`grace`](crate::SystemBuilder::grace) period, and the actors that were waiting for that
    /// thread exit then. So a shutdown can exceed its timeout: usually by one grace period, and at
    /// most by three, plus the time needed to drop states and messages.
    ///
    /// # Errors
    /// [`ShutdownError`](crate::ShutdownError), in a [`Failure`](crate::Failure), if during the shutdown:
    ///
    /// - an actor was killed. If you have set a child's timeout, or `brutal`, the kill by its parent is only reported;
    /// - an actor has crashed, and was not restarted;
    /// - an accepted tell, an item that a stream has read, or other work was dropped. A dropped ask is no loss
    ///   if its caller has an error;
    /// - a handler or hook has returned the refusal of a stopped actor, unless it handled a timer or a monitor;
    /// - the tokio runtime of the system was dropped.
    pub fn shutdown(&self) -> Shutdown {
        Shutdown::new(Arc::clone(&self.inner))
    }

    /// Returns true if both are clones of one system. Comparing names is not enough, because two
    /// systems can have the same name.
    ///
    /// ```
    /// # use zctor::System;
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// assert!(system.is_same(&system.unowned()));
    /// assert!(!system.is_same(&System::new()?));
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn is_same(&self, other: &System) -> bool {
        Arc::ptr_eq(self.inner(), other.inner())
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        if !self.0.executor.is_terminated() {
            shut_down_unowned(Arc::clone(&self.0));
        }
    }
}

impl fmt::Debug for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("System")
            .field("name", &self.name())
            .field("actors", &self.actor_count())
            .field("owned", &self.owner.is_some())
            .finish()
    }
}
