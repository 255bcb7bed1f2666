//! Systems: the registry, the settings, the events and the shutdown of a set of actors. Begin
//! with `inner.rs`, the state that all handles and actors of a system share. The folder uses
//! `util`, `id`, `failure`, `exit`, `executor`, `deadlock`, `resilience`, `lifecycle` and
//! `mailbox`, and in `registry.rs` the core of an actor.

pub(crate) mod actor_list;
pub(crate) mod blocking;
pub(crate) mod builder;
pub(crate) mod clock;
pub(crate) mod events;
pub(crate) mod forward_order;
pub(crate) mod id_map;
pub(crate) mod implicit_shutdown;
pub(crate) mod inner;
pub(crate) mod log;
pub(crate) mod log_entry;
#[cfg(feature = "tokio")]
mod on_tokio;
pub(crate) mod phases;
pub(crate) mod registry;
mod reports;
mod services;
pub(crate) mod shutdown;
pub(crate) mod shutdown_result;
pub(crate) mod stacks;
mod stalls;
pub(crate) mod tasks;
pub(crate) mod topic_names;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::executor::Executor;
use crate::lifecycle::event_kinds::EventKinds;
use crate::system::actor_list::{ActorInfo, Actors};
use crate::system::blocking::Blocking;
use crate::system::events::Events;
use crate::system::implicit_shutdown::shut_down_unowned;
use crate::system::inner::SystemInner;
use crate::system::shutdown::Shutdown;

pub(crate) const DEFAULT_LIMIT: Duration = Duration::from_secs(10);

/// A set of actors and the worker threads that run them.
///
/// A clone refers to the same system. The drop of the last clone shuts the system down, with a time
/// limit of 10 seconds unless [`shutdown_limit`](crate::SystemBuilder::shutdown_limit) sets
/// another. That drop blocks its thread, also one of another async runtime, until the shutdown is
/// complete; in a handler it does not. Values returned by
/// [`Context::system`](crate::Context::system) do not keep the system running.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Lamp { On }
/// struct Bulb;
/// #[handlers]
/// impl LampActor for Bulb { fn on(&mut self) { println!("light") } }
///
/// fn main() -> zctor::Result<()> {
///     let system = System::builder().name("house").workers(2).build()?;
///     let lamp = Lamp::spawn(&system, Bulb);
///     lamp.on()?;
///     system.shutdown().wait()
/// }
/// ```
///
/// # With tokio
/// In a tokio program use `System::on_tokio`, whose actors run on the workers of that program's
/// runtime. The rest of this section is about systems with workers of their own.
///
/// With the feature `tokio`, handlers, hooks, piped futures and blocking work run
/// inside the context of a tokio runtime, so that they can use `tokio::time`,
/// `tokio::net`, `tokio::spawn` and all that is built on them. Each system has a
/// runtime of its own for that, which ends with it; it makes no difference
/// whether the system is built in a `#[tokio::main]` program or in a plain one.
/// The handlers themselves still run on the system's workers.
///
/// That runtime has one thread, which sleeps while it has no work. A program that needs more,
/// or wants to share its own, says so: `System::builder().tokio()`, `.tokio_handle(handle)`.
/// The features of `tokio` in your own manifest, such as `net`, decide which parts of
/// tokio there are. When the system has shut down, tasks that are still on its runtime are dropped.
///
/// - **Loops over channels do not yield.** Tokio interrupts a task that finds
///   everything it awaits ready, but only its own tasks. A handler that receives
///   from a full channel in a loop keeps its worker until the channel is empty.
///   Await `tokio::task::yield_now()` in such a loop, or let the items come as
///   messages with [`attach`](crate::Context::attach).
/// - **Each has its own clock.** `tokio::time::pause` and `start_paused` stop the
///   timers of tokio and none of zctor. Such a clock jumps to its next timer whenever
///   tokio has no work, though actors may be at work: a `tokio::time::timeout` around
///   an ask is over at once. The other way round, the clocks of `zctor::sim` and
///   `zctor::test` do not move those of tokio. So use what goes by the clock of the
///   system: [`sleep`](System::sleep), [`timeout`](System::timeout), and the timers
///   of the [`Context`](crate::Context).
///
/// # Processes that fork
/// In the child of a fork there is only the thread that has called it. A system that was built
/// before has no workers there, and a wait for one of its actors never ends. So build systems
/// after a fork, such as that of a daemon. Programs that are started with
/// [`std::process::Command`] are not concerned.
#[derive(Clone)]
pub struct System {
    inner: Arc<SystemInner>,
    owner: Option<Arc<Owner>>,
    /// Its tasks, timers and blocking work are those of services: see `services.rs`.
    serves: bool,
}

/// Shuts the system down when the last owned [`System`] is dropped.
struct Owner(Arc<SystemInner>);

impl System {
    /// Returns a system that is shut down when its last clone is dropped.
    pub(crate) fn owned(inner: Arc<SystemInner>) -> System {
        System {
            owner: Some(Arc::new(Owner(Arc::clone(&inner)))),
            inner,
            serves: false,
        }
    }

    /// Returns a system that does not keep `inner` running.
    pub(crate) fn of(inner: &Arc<SystemInner>) -> System {
        System {
            inner: Arc::clone(inner),
            owner: None,
            serves: false,
        }
    }

    pub(crate) fn inner(&self) -> &Arc<SystemInner> {
        &self.inner
    }

    fn executor(&self) -> &Arc<dyn Executor> {
        match self.serves {
            true => &self.inner.services,
            false => &self.inner.executor,
        }
    }

    /// Returns the number of clones, this one included.
    #[cfg_attr(not(feature = "test"), allow(dead_code))]
    pub(crate) fn owners(&self) -> usize {
        self.owner.as_ref().map_or(0, Arc::strong_count)
    }

    /// Runs `future` on the workers of this system, as a task that belongs to no actor.
    ///
    /// A shutdown does not wait for the task: it drops the future when all actors have ended.
    /// After the shutdown the future is dropped at once. A panic ends only the task. A clone of the
    /// system inside the future keeps the system running, so use [`unowned`](System::unowned).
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

    /// Returns a random number, which is not fit for secrets. A simulation draws it from its seed.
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

    /// Returns a clone that does not keep the system running, for a thread that only observes it.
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
        System {
            serves: self.serves,
            ..System::of(&self.inner)
        }
    }

    /// Returns true if the shutdown of the system is complete, and its last event recorded.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.inner.events.is_closed()
    }

    /// Runs `work` on a thread where it may block, and returns a future of the result. The work
    /// begins at once.
    ///
    /// Threads are started when they are needed, up to 512 at a time, and end after ten seconds
    /// without work. A shutdown drops work that still waits for a thread, and waits for running
    /// work for the time of [`grace`](crate::SystemBuilder::grace) at most.
    ///
    /// # Errors
    /// The future gives a [`BlockingError`](crate::BlockingError) if the work
    /// panicked, or was not begun.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Reader { #[reply(usize)] Measure(std::path::PathBuf) }
    /// struct Files;
    /// #[handlers] impl ReaderActor for Files {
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
    /// let reader = Reader::spawn(&system, Files);
    /// assert!(reader.measure("Cargo.toml".into()).wait()? > 0);
    /// # system.shutdown().wait() }
    /// ```
    pub fn spawn_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Blocking<T> {
        Blocking::start(&**self.executor(), work)
    }

    /// Returns a reader of the events of this system from now on. All readers get them in the same
    /// order. [`events_of`](System::events_of) selects some kinds.
    ///
    /// An event is recorded before its effect can be seen: the event `Stopped`, for example, before
    /// [`stopped`](crate::Handle::stopped) returns. There is one exception: if a tell drops a
    /// message because the mailbox is full, while the actor ends, that event may come after the
    /// end, or not at all.
    ///
    /// Without a reader events cost nothing, and otherwise little, since a message that is sent and
    /// handled has no event.
    ///
    /// A reader changes nothing on stderr. Unless the system is
    /// [`quiet`](crate::SystemBuilder::quiet), stderr gets a line for each crash, for each child
    /// that was killed, could not be made or did not stop in time, and for each supervisor that
    /// gives up. Lines of a kind are limited to 100 in a second, 20 for children; the number of
    /// omitted ones is written later. There is no line for what the program does itself: the kill of an actor
    /// without a supervisor, a stop, a shutdown.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct Bulb;
    /// # #[handlers] impl LampActor for Bulb { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let mut events = system.events();
    /// let lamp = Lamp::spawn(&system, Bulb);
    /// let event = events.next().wait()?.unwrap();
    /// assert_eq!(event.actor(), Some(&lamp.label()));
    /// assert_eq!((event.number(), event.incarnation()), (1, 1));
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// With the feature `tracing` those lines are events of [tracing] too. To write all events to
    /// the log of a program, read them on a thread. It ends with the system:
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
    /// costs one load of an atomic. The capacity of the reader and its
    /// [`Missed`](crate::EventKind::Missed) count only its own kinds; the
    /// [numbers](crate::Event::number) have gaps where other readers got other events.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::{EventKind, EventKinds};
    /// # #[actor] enum Lamp { On }
    /// # struct Bulb;
    /// # #[handlers] impl LampActor for Bulb {
    /// #     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let mut events = system.events_of(EventKinds::CRASHES | EventKinds::BLOCKED);
    /// Lamp::spawn(&system, Bulb).on()?;
    /// let first = events.next().wait()?.unwrap();
    /// assert!(matches!(first.kind(), EventKind::Crashed(_)));
    /// # system.shutdown().wait() }
    /// ```
    pub fn events_of(&self, kinds: EventKinds) -> Events {
        Events::new(&self.inner.events, kinds)
    }

    /// Shuts the system down. From now on no actor can be spawned. All actors are stopped at once:
    /// each handles its queued messages and runs `on_stop`. Actors that have not ended within the
    /// limit are killed. Replicas and the node of a cluster stop after the actors, which may still need
    /// them, in the time that is left. Then the threads end.
    ///
    /// A killed actor that blocks its thread is abandoned after the
    /// [`grace`](crate::SystemBuilder::grace). Actors that waited for that thread end then. So a
    /// shutdown may exceed the limit, usually by the grace, and at most by three times the grace
    /// and the time for dropping states and messages.
    ///
    /// # Errors
    /// [`ShutdownError`](crate::ShutdownError), in a [`Failure`](crate::Failure), names the
    /// actors that had to be killed.
    pub fn shutdown(&self) -> Shutdown {
        Shutdown::new(Arc::clone(&self.inner))
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        let system = Arc::clone(&self.0);
        if system.executor.is_terminated() {
            return;
        }
        shut_down_unowned(system);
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
