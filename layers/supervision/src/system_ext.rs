//! [`SystemExt`]: the methods that this layer adds to a system.

use std::borrow::Borrow;

use zctor_runtime::internals::Sealed;
use zctor_runtime::{ActorId, Protocol, System};

use crate::routing::broadcast::Broadcast;
use crate::routing::by_protocol;
use crate::routing::by_protocol::SendError;
use crate::routing::topic;
use crate::routing::topic::{Topic, TopicError};

impl SystemExt for System {}

/// The methods of a [`System`] for topics, sends by protocol, and signals. The prelude imports this trait.
pub trait SystemExt: Borrow<System> + Sealed {
    /// Sends a message to any one actor of its protocol, without waiting, and returns the ID of
    /// that actor. The live actors take turns, in the order in which they were spawned. An actor is
    /// skipped if it refuses the message, because it is stopping or its mailbox is full. If the
    /// message is an ask, its reply is discarded.
    ///
    /// Supervised children and the workers of [pools](crate::ActorPool) can receive the message
    /// too. This method keeps no actor alive.
    ///
    /// For a service that the whole program uses, a name ([`whereis`](System::whereis)) or a pool
    /// is often better, because a handle is faster and identifies the receiver. The first call
    /// builds an index of the actors by protocol, so a program that never sends this way pays
    /// nothing.
    ///
    /// # Errors
    /// If there is no such actor, or all refuse the message. The error contains the message.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Counter { Add { by: i64 }, #[reply(i64)] Get }
    /// struct CounterState(i64);
    /// #[handlers] impl CounterActor for CounterState {
    ///     fn add(&mut self, by: i64) { self.0 += by }
    ///     fn get(&self) -> i64 { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let counter = Counter::spawn(&system, CounterState(0));
    /// let to = system.send(Counter::Add { by: 1 })?;
    /// assert_eq!(to, counter.id());
    /// assert_eq!(counter.get().wait()?, 1);
    /// # system.shutdown().wait() }
    /// ```
    fn send<P: Protocol>(&self, message: P) -> Result<ActorId, SendError<P>> {
        by_protocol::send(self.borrow(), message)
    }

    /// Sends a clone of a message to each actor of its protocol that is alive,
    /// without waiting.
    ///
    /// # Errors
    /// If there is no such actor. The error contains the message. Refusals by individual actors are
    /// reported in the [`Broadcast`].
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// #[derive(Clone)]
    /// enum Lamp { Dim(u8), #[reply(u8)] Level }
    /// struct LampState(u8);
    /// #[handlers] impl LampActor for LampState {
    ///     fn dim(&mut self, value: u8) { self.0 = value }
    ///     fn level(&self) -> u8 { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let (hall, attic) = (Lamp::spawn(&system, LampState(1)), Lamp::spawn(&system, LampState(2)));
    /// let report = system.broadcast(Lamp::Dim(9))?;
    /// assert_eq!(report.delivered(), 2);
    /// assert_eq!((hall.level().wait()?, attic.level().wait()?), (9, 9));
    /// # system.shutdown().wait() }
    /// ```
    fn broadcast<P: Protocol + Clone>(&self, message: P) -> Result<Broadcast<P>, SendError<P>> {
        by_protocol::broadcast(self.borrow(), message)
    }

    /// Returns the topic of this system with this name, for values of the type `T`. The first call
    /// creates the topic, whether it comes from a publisher or a subscriber.
    ///
    /// The name is free again when the topic has neither clones nor subscribers. Topics and actors
    /// have separate namespaces.
    ///
    /// # Errors
    /// If there is a topic with this name whose values are of another type.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Session { Push(String), #[reply(usize)] Lines }
    /// struct SessionState(usize);
    /// #[handlers]
    /// impl SessionActor for SessionState {
    ///     fn push(&mut self, _value: String) { self.0 += 1 }
    ///     fn lines(&self) -> usize { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let session = Session::spawn(&system, SessionState(0));
    /// system.topic("news")?.subscribe(session.recipient(Session::Push)).detach();
    /// system.topic("news")?.publish("rain".to_owned());
    /// assert_eq!(session.lines().wait()?, 1);
    /// assert!(system.topic::<u32>("news").is_err());
    /// # system.shutdown().wait() }
    /// ```
    fn topic<T: Clone + Send + 'static>(&self, name: &str) -> Result<Topic<T>, TopicError> {
        topic::topic(self.borrow(), name)
    }

    /// Waits for SIGTERM or Ctrl-C, or for the exit of `root`. Then stops `root` and shuts down. End the
    /// `main` of a service with it. It needs the feature `signals`.
    ///
    /// ```no_run
    /// # use zctor::{prelude::*, supervising::Task};
    /// # #[supervisor] enum App { #[child] Http(Task) }
    /// # struct AppState;
    /// # impl AppChildren for AppState {
    /// #     fn http(&mut self, _: &AppHandle) -> Child<Task> { Task::child(|stop| async { Ok(stop.await) }) }
    /// # }
    /// #[tokio::main]
    /// async fn main() -> zctor::Result<()> {
    ///     let system = System::on_tokio()?;
    ///     let app = App::spawn(&system, AppState);
    ///     system.shutdown_on_signal(&app).await
    /// }
    /// ```
    ///
    /// The one difference from [`shutdown`](System::shutdown) is that `root` is told to stop immediately, so a server
    /// in its last `Task` takes no new requests. Its open requests still find all other actors.
    ///
    /// The signal handlers are installed by this call, before the future is polled. They stay for the life of the
    /// process, so a second signal has no effect. Before this call a signal ends the process immediately, or is lost if
    /// the process has PID 1. So start the tree with `spawn` and not with `start`: its `Task`s then wait for this call,
    /// for at most 100 ms. On Windows only Ctrl-C is handled, and a second one ends the process.
    ///
    /// # Errors
    /// If `root` has given up, crashed or been killed; if the [shutdown](System::shutdown) fails; or if
    /// the handlers cannot be installed. The system has shut down in each case.
    #[cfg(all(feature = "signals", not(target_family = "wasm")))]
    fn shutdown_on_signal<P: Protocol>(
        &self,
        root: &zctor_runtime::Handle<P>,
    ) -> zctor_runtime::Shutdown {
        crate::supervision::signals::shutdown_on_signal(self.borrow(), root)
    }
}
