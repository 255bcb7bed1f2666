//! The `Spawn` trait: the functions of a protocol that spawn its actors and prepare children.
//!
//! They are not methods of `Protocol`, so that `protocol` does not import the code that runs
//! actors.

use crate::actor::behavior::Plain;
use crate::actor::context::Context;
use crate::actor::handler::{HandledBy, HandlerError};
use crate::actor::kinds::durable::needs_no_store;
use crate::actor::message_loop::boxed;
use crate::actor::spawning::builder::ActorBuilder;
use crate::actor::spawning::child::Child;
use crate::actor::spawning::launch::{spawn, spawn_with};
use crate::actor::spawning::state_source::{Futures, StateSource, opening};
use crate::actor::spawning::with_context::{MakesState, opening_with_context};
use crate::failure::Failure;
use crate::messaging::handle::Handle;
use crate::protocol::Protocol;
use crate::system::System;

/// Functions that spawn actors of a protocol: `Counter::spawn(&system, state)`. This trait is
/// implemented for every protocol.
pub trait Spawn: Protocol<Handle: From<Handle<Self>>> {
    /// Spawns an actor, and returns a handle to it.
    ///
    /// This function returns no error. If a shutdown has told all actors to stop, or a dedicated thread for
    /// the actor cannot be started, the handle is dead from the start. To learn whether the actor
    /// has started, await [`Handle::started`], which returns the result of `on_start`.
    ///
    /// The actor lives as long as it has a handle. [`Handle::detach`] keeps it alive without one.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::spawn(&system, LampState);
    /// lamp.on()?;
    /// # system.shutdown().wait() }
    /// ```
    #[must_use = "the actor stops when its last handle is dropped; `.detach()` lets it live on"]
    fn spawn<S>(system: &System, state: S) -> Self::Handle
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!("spawn");
        Self::Handle::from(spawn(system, Plain(state)))
    }

    /// Returns a builder, to spawn an actor with options such as a name or a mailbox capacity.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::builder(LampState).name("hall").mailbox(8).spawn(&system)?;
    /// assert_eq!(lamp.capacity(), Some(8));
    /// # system.shutdown().wait() }
    /// ```
    fn builder<S>(state: S) -> ActorBuilder<Self, S>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!("builder");
        ActorBuilder::new(state, Box::new(|cell, state| boxed(cell, Plain(state))))
    }

    /// Spawns an actor whose state comes from a future. Use it if creating the state takes time or
    /// can fail, for example because it reads a file or a database. `state` is a future of a
    /// `Result<State, E>`, where `E` is any error that a handler may return.
    ///
    /// The actor's own task runs the future, then `on_start`. You can send messages immediately,
    /// and they wait in the mailbox. If the future fails, the actor does not start:
    /// [`started`](Handle::started) returns the error, which is reported like a crash, at
    /// [`Place::State`](crate::Place::State).
    ///
    /// A [`kill`](Handle::kill) drops the future. So does a stop, unless messages are queued: then the future
    /// completes, and the actor handles them first. The drop of the last handle does not cancel it.
    ///
    /// Like a handler, the future must not block its thread for long, unless the thread is
    /// [dedicated](ActorBuilder::dedicated). With the feature `tokio` the future can use tokio's
    /// sockets and timers. For a dedicated thread and other options, use
    /// [`builder_from`](Spawn::builder_from).
    ///
    /// ```
    /// use std::fs::File;
    /// use std::io::{self, Write};
    /// use std::path::PathBuf;
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Journal { Write(String) }
    /// struct JournalState { file: File }
    /// #[handlers]
    /// impl JournalActor for JournalState {
    ///     fn write(&mut self, line: String) -> io::Result<()> { writeln!(self.file, "{line}") }
    /// }
    ///
    /// async fn create(path: PathBuf) -> io::Result<JournalState> {
    ///     Ok(JournalState { file: File::create(path)? })
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// # let folder = std::env::temp_dir().join(format!("zctor-journal-{}", std::process::id()));
    /// # std::fs::create_dir_all(&folder)?;
    /// let system = System::new()?;
    /// let journal = Journal::spawn_from(&system, create(folder.join("journal")));
    /// journal.write("opened".to_owned())?;
    ///
    /// let lost = Journal::spawn_from(&system, create(folder.join("no/such/folder")));
    /// let error = lost.started().wait().unwrap_err();
    /// assert_eq!(
    ///     error.to_string(),
    ///     "the actor Journal#2 did not start: crashed in the future that makes its state"
    /// );
    /// system.shutdown().wait()?;
    /// assert_eq!(std::fs::read_to_string(folder.join("journal"))?, "opened\n");
    /// # std::fs::remove_dir_all(folder)?;
    /// # Ok(()) }
    /// ```
    ///
    /// The compiler cannot infer the error type of an `async` block that ends with `Ok(state)`, so
    /// name the type, as in `Ok::<_, Failure>(state)`.
    #[must_use = "the actor stops when its last handle is dropped; `.detach()` lets it live on"]
    fn spawn_from<S, E>(
        system: &System,
        state: impl Future<Output = Result<S, E>> + Send + 'static,
    ) -> Self::Handle
    where
        Self: HandledBy<S>,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        needs_no_store!("spawn_from");
        Self::Handle::from(spawn_with(system, |cell| opening(cell, state)))
    }

    /// Returns a builder for an actor whose state comes from a future: see
    /// [`spawn_from`](Spawn::spawn_from).
    ///
    /// ```
    /// use std::io::{self, BufRead, BufReader};
    /// use std::net::{SocketAddr, TcpListener, TcpStream};
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Client { #[reply(String)] Read }
    /// struct ClientState { lines: BufReader<TcpStream> }
    /// #[handlers]
    /// impl ClientActor for ClientState {
    ///     fn read(&mut self) -> io::Result<String> {
    ///         let mut line = String::new();
    ///         self.lines.read_line(&mut line)?;
    ///         Ok(line)
    ///     }
    /// }
    ///
    /// async fn connect(server: SocketAddr) -> io::Result<ClientState> {
    ///     Ok(ClientState { lines: BufReader::new(TcpStream::connect(server)?) })
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let server = TcpListener::bind("127.0.0.1:0")?;
    /// let system = System::new()?;
    /// // These sockets block: that is allowed on a dedicated thread.
    /// let client = Client::builder_from(connect(server.local_addr()?))
    ///     .name("client")
    ///     .mailbox(8)
    ///     .dedicated()
    ///     .spawn(&system)?;
    /// std::io::Write::write_all(&mut server.accept()?.0, b"welcome\n")?;
    /// assert_eq!(client.read().wait()?, "welcome\n");
    /// # system.shutdown().wait() }
    /// ```
    fn builder_from<F, S, E>(state: F) -> ActorBuilder<Self, F>
    where
        Self: HandledBy<S>,
        F: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        needs_no_store!("builder_from");
        ActorBuilder::new(state, Box::new(|cell, state| opening(cell, state)))
    }

    /// Spawns an actor whose state is made with its [`Context`], so that the state can contain the actor's own handle,
    /// its children or the keys of its timers. `state` is an async closure, or the name of an `async fn`.
    ///
    /// The closure behaves like the future of [`spawn_from`](Spawn::spawn_from): messages wait for it, an error is a
    /// failed start, and a stop cancels it unless messages are queued. What it starts belongs to the state, as if
    /// `on_start` had started it. `on_start` runs afterwards. A cancelled closure has no state that could handle
    /// anything, so its own messages and all its background work are dropped, even work that must finish.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Writer { #[reply(usize)] Write(String) }
    /// struct WriterState(Vec<String>);
    /// #[handlers] impl WriterActor for WriterState {
    ///     fn write(&mut self, line: String) -> usize { self.0.push(line); self.0.len() }
    /// }
    ///
    /// #[actor] enum Session { #[reply(usize, deferred)] Say(String) }
    /// struct SessionState { writer: WriterHandle }
    /// #[handlers] impl SessionActor for SessionState {
    ///     fn say(&mut self, line: String, reply: Reply<usize>) { self.writer.write(line).forward(reply) }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let session = Session::spawn_with_context(&system, async |ctx| {
    ///     let writer = ctx.spawn_child(Writer::child(WriterState(Vec::new())))?;
    ///     Ok(SessionState { writer })
    /// });
    /// assert_eq!(session.say("hello".to_owned()).wait()?, 1);
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// A state that keeps `ctx.handle()` keeps its own actor alive, so keep `ctx.handle().downgrade()`. The closure must
    /// not await an ask to its own actor, which handles no message before it has a state.
    #[must_use = "the actor stops when its last handle is dropped; `.detach()` lets it live on"]
    #[doc(alias = "pre_start")]
    fn spawn_with_context<F, S>(system: &System, state: F) -> Self::Handle
    where
        Self: HandledBy<S>,
        F: AsyncFnOnce(&mut Context<Self>) -> Result<S, Failure>
            + for<'a> MakesState<'a, Self, S>
            + Send
            + 'static,
        S: Send + 'static,
    {
        needs_no_store!("spawn_with_context");
        Self::Handle::from(spawn_with(system, |cell| opening_with_context(cell, state)))
    }

    /// Returns a builder for an actor whose state is made with its context: see
    /// [`spawn_with_context`](Spawn::spawn_with_context).
    fn builder_with_context<F, S>(state: F) -> ActorBuilder<Self, F>
    where
        Self: HandledBy<S>,
        F: AsyncFnOnce(&mut Context<Self>) -> Result<S, Failure>
            + for<'a> MakesState<'a, Self, S>
            + Send
            + 'static,
        S: Send + 'static,
    {
        needs_no_store!("builder_with_context");
        ActorBuilder::new(state, Box::new(opening_with_context))
    }

    /// Prepares a child whose state is made with its context: see [`spawn_with_context`](Spawn::spawn_with_context).
    ///
    /// The closure is called once. A supervisor's factory makes a new one for each start, but a child of
    /// `start_child` is temporary, like one of [`child`](Spawn::child).
    fn child_with_context<F, S>(state: F) -> Child<Self>
    where
        Self: HandledBy<S>,
        F: AsyncFnOnce(&mut Context<Self>) -> Result<S, Failure>
            + for<'a> MakesState<'a, Self, S>
            + Send
            + 'static,
        S: Send + 'static,
    {
        needs_no_store!("child_with_context");
        Child::once(state, opening_with_context)
    }

    /// Prepares a child with this state, for
    /// [`Context::spawn_child`](crate::Context::spawn_child).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// #[actor] enum Room { Light }
    /// struct RoomState;
    /// #[handlers]
    /// impl RoomActor for RoomState {
    ///     fn light(&mut self, ctx: &mut Context<Room>) -> Result<(), Failure> {
    ///         ctx.spawn_child(Lamp::child(LampState).name("ceiling"))?.on()?;
    ///         Ok(())
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let room = Room::spawn(&system, RoomState);
    /// # room.light()?;
    /// # room.stop();
    /// # assert!(room.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    fn child<S>(state: S) -> Child<Self>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!("child");
        Child::once(Plain(state), boxed)
    }

    /// Prepares a child that its supervisor can restart: `state` is called for each start. Use it
    /// with `start_child`. A supervisor's factory does not need it,
    /// because the factory is itself called for each start.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On, #[reply(())] Ping }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// #     fn ping(&self) {}
    /// # }
    /// # #[supervisor] enum House { #[child] Hall(Lamp) }
    /// # struct HouseState;
    /// # impl HouseChildren for HouseState {
    /// #     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// # let house = House::start(&system, HouseState).wait()?;
    /// let porch = house.start_child("porch", Lamp::child_with(|| LampState)).wait()?;
    /// porch.on()?; // crashes it, and it is restarted
    /// porch.ping().wait()?;
    /// # system.shutdown().wait() }
    /// ```
    fn child_with<S>(mut state: impl FnMut() -> S + Send + 'static) -> Child<Self>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!("child_with");
        Child::again(move || Plain(state()), boxed)
    }

    /// Prepares a child whose state comes from a future, as with [`spawn_from`](Spawn::spawn_from).
    /// `state` is usually the future itself, even in a supervisor's factory, because the factory is
    /// called for each start. For a restartable child of
    /// `start_child`, pass a closure that returns a new future for
    /// each start.
    ///
    /// If the future fails, the child has failed to start. During the supervisor's own start, the
    /// supervisor then stops with the error. During a restart of the child, the supervisor tries
    /// again until it has used up its `max_restarts`.
    ///
    /// A supervisor starts one child at a time, and restarts no other child meanwhile. So if the
    /// future may hang, wrap it in [`System::timeout`].
    ///
    /// ```
    /// use std::fs;
    /// use std::io;
    /// use std::path::PathBuf;
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Prices { #[reply(String)] List }
    /// struct PricesState(String);
    /// #[handlers] impl PricesActor for PricesState { fn list(&self) -> String { self.0.clone() } }
    ///
    /// async fn load(file: PathBuf) -> io::Result<PricesState> { Ok(PricesState(fs::read_to_string(file)?)) }
    ///
    /// #[supervisor] enum Shop { #[child] Prices(Prices) }
    /// struct ShopState { file: PathBuf }
    /// impl ShopChildren for ShopState {
    ///     fn prices(&mut self, _: &ShopHandle) -> Child<Prices> {
    ///         Prices::child_from(load(self.file.clone()))
    ///     }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// # let file = std::env::temp_dir().join(format!("zctor-prices-{}", std::process::id()));
    /// let system = System::builder().quiet().build()?;
    /// let error = Shop::start(&system, ShopState { file: file.clone() }).wait().unwrap_err();
    /// assert!(error.to_string().contains("in the future that makes its state"), "{error}");
    ///
    /// fs::write(&file, "tea 3")?;
    /// let shop = Shop::start(&system, ShopState { file: file.clone() }).wait()?;
    /// assert_eq!(shop.prices().list().wait()?, "tea 3");
    /// # fs::remove_file(file)?;
    /// # system.shutdown().wait() }
    /// ```
    fn child_from<T, Kind, S, E>(state: T) -> Child<Self>
    where
        Self: HandledBy<S>,
        T: StateSource<Kind> + Send + 'static,
        T::Future: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: HandlerError + 'static,
    {
        needs_no_store!("child_from");
        match state.futures() {
            Futures::Once(state) => Child::once(state, opening),
            Futures::Again(state) => Child::again(state, opening),
        }
    }
}

impl<P: Protocol<Handle: From<Handle<P>>>> Spawn for P {}
