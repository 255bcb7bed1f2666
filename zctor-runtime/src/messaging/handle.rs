//! [`Handle`] and [`WeakHandle`]: references to an actor, which send messages to it.
//!
//! A handle counts itself in the actor's cell. Cell, waker and task refer to one another, so the
//! count of their `Arc`s says nothing, and only the end of the task frees them.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Weak};

use crate::cell::Cell;
use crate::cell::route::calls::Caller;
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::stats::Stats;
use crate::mailbox::refused::Refused;
use crate::messaging::any_handle;
use crate::messaging::started_stopped::{Started, Stopped};
use crate::messaging::tell_error::TellError;
use crate::protocol::{Kind, Protocol};
use crate::system::{Sealed, System};
use crate::util::lock::lock;

/// A handle to an actor of the protocol `P`. The generated handles, such as `CounterHandle`,
/// dereference to this type, so you can call these methods on them.
///
/// Cloning a handle is cheap. Two handles are equal if they refer to the same actor. When the last
/// handle is dropped, the actor handles its queued messages and stops, unless a name, a parent or
/// [`detach`](Handle::detach) keeps it alive.
///
/// Two traits of the prelude add methods: [`SupervisorExt`](supervising/trait.SupervisorExt.html) has those of a
/// supervisor, and [`HandleGuards`](flow_control/trait.HandleGuards.html) those for breakers and rate limits.
///
/// # Examples
///
/// Give each task a clone of the handle. No `Arc` or `Mutex` is needed:
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Counter {
///     Add(u64),
///     #[reply(u64)]
///     Get,
/// }
///
/// struct CounterState(u64);
///
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, amount: u64) {
///         self.0 += amount;
///     }
///
///     fn get(&self) -> u64 {
///         self.0
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> zctor::Result<()> {
/// # #[cfg(not(feature = "tokio"))] let system = System::new()?;
/// # #[cfg(feature = "tokio")]
/// let system = System::on_tokio()?;
/// let counter: CounterHandle = Counter::spawn(&system, CounterState(0));
///
/// let clone = counter.clone();
/// assert_eq!(clone, counter);
/// tokio::spawn(async move { clone.add(5) }).await??;
///
/// // `get` is generated from the enum. `is_alive` is a method of `Handle`.
/// assert_eq!(counter.get().await?, 5);
/// assert!(counter.is_alive());
/// # system.shutdown().await }
/// ```
#[doc(alias = "ActorRef")]
#[doc(alias = "Addr")]
#[doc(alias = "Pid")]
pub struct Handle<P: Protocol> {
    cell: Arc<Cell<P>>,
}

impl<P: Protocol> Handle<P> {
    /// Returns another handle, and counts it.
    #[doc(hidden)]
    pub fn new(cell: &Arc<Cell<P>>) -> Handle<P> {
        cell.add_holder();
        Handle {
            cell: Arc::clone(cell),
        }
    }

    /// Returns the handle that a cell counts already, such as the first one.
    #[doc(hidden)]
    pub fn first(cell: Arc<Cell<P>>) -> Handle<P> {
        Handle { cell }
    }

    /// Returns a handle, if another handle still keeps the actor alive.
    pub(crate) fn upgrade(cell: &Weak<Cell<P>>) -> Option<Handle<P>> {
        let cell = cell.upgrade()?;
        cell.add_holder_if_any().then(|| Handle::first(cell))
    }

    #[doc(hidden)]
    pub fn cell(&self) -> &Arc<Cell<P>> {
        &self.cell
    }

    /// Queues a message, without waiting. If the message is an ask, its reply is discarded. `Ok`
    /// does not promise that the message will be handled, because the actor may crash first, for
    /// example.
    ///
    /// # Errors
    /// If the actor has exited or is stopping, or its mailbox is full and the overflow policy does
    /// not drop messages. The error contains the message. To wait for a slot instead, use [`send`](Handle::send).
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # #[cfg(not(feature = "tokio"))] let system = System::new()?;
    /// # #[cfg(feature = "tokio")]
    /// # let system = System::on_tokio()?;
    /// let counter = Counter::spawn(&system, CounterState(0));
    /// counter.tell(Counter::Add(2))?;
    /// counter.add(3)?; // the generated method does the same
    /// assert_eq!(counter.get().await?, 5);
    /// # system.shutdown().await }
    /// ```
    #[doc(alias = "cast")]
    pub fn tell(&self, message: P) -> Result<(), TellError<P>> {
        tell(self, message.seal())
    }

    /// Stops the actor gracefully. The mailbox closes now, so later messages are refused. The actor
    /// still handles its queued messages, runs `on_stop`, and exits.
    ///
    /// This method returns immediately. To wait for the exit, use [`stopped`](Handle::stopped).
    ///
    /// The call has no effect on an actor that is waiting for its supervisor to restart it. An
    /// actor that has not started yet starts, handles the messages that were queued before the
    /// call, and stops.
    ///
    /// # Work that is left
    ///
    /// After its last message, a stopping actor handles the items that its [streams](crate::Context::attach) have read
    /// ahead, and waits for the [futures](crate::Context::pipe) that its handlers have started. It waits for its other
    /// futures only while the caller of a deferred or held ask still waits. The futures that `on_stop` starts get the
    /// rest of that time. It ends before any kill, so that `on_stop` still runs:
    ///
    /// | the actor is stopped by | it waits at most |
    /// |---|---|
    /// | `stop()`, or a parent without a timeout | 5 s |
    /// | the drop of its last handle | 60 s |
    /// | its supervisor, pool or parent | four fifths of its `shutdown` timeout, so 4 s by default |
    /// | the shutdown of the system | half of the remaining `shutdown_limit`, or less if the row above applies. Only the futures of its handlers and of `on_stop` get time in the last third, but not the last 1.5 s |
    ///
    /// The caller of a deferred ask that still waits then gets `AskError::NoReply`, and the caller of
    /// a held ask gets `Stopped`. That is reported, and so are the items and futures that are left,
    /// but the stop is still orderly.
    /// A child that is stopped for the restart of its group does not wait.
    ///
    /// A stopped actor refuses messages. If a handler or `on_stop` returns such a refusal while its own actor, any
    /// parent above it or the system stops, that is reported, and the actor continues instead of
    /// crashing: see [the guide](https://docs.rs/zctor/latest/zctor/guide/lifecycle/index.html#refusals-during-a-stop).
    /// [`Context::send`](crate::Context::send) says when a stopping actor can still send to itself.
    ///
    /// # Examples
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Counter { Add(u64), #[reply(u64)] Get }
    /// # struct CounterState(u64);
    /// # #[handlers] impl CounterActor for CounterState {
    /// #     fn add(&mut self, amount: u64) { self.0 += amount }
    /// #     fn get(&self) -> u64 { self.0 }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # #[cfg(not(feature = "tokio"))] let system = System::new()?;
    /// # #[cfg(feature = "tokio")]
    /// # let system = System::on_tokio()?;
    /// let counter = Counter::spawn(&system, CounterState(0));
    /// counter.add(5)?; // queued before the stop, so it is handled
    /// counter.stop();
    /// assert!(counter.add(1).is_err());
    ///
    /// let reason = counter.stopped().await;
    /// assert!(matches!(reason, zctor::ExitReason::Normal));
    /// assert_eq!(counter.dropped(), 0);
    /// # system.shutdown().await }
    /// ```
    pub fn stop(&self) {
        any_handle::stop(self.cell.any());
    }

    /// Kills the actor as soon as it can be interrupted: an async handler is cancelled at its
    /// current `.await`, and a synchronous handler finishes first. `on_stop` does not run. Queued
    /// messages are dropped, unless a supervisor restarts the actor, in which case the new state
    /// handles them.
    ///
    /// A handler that blocks its thread cannot be interrupted. Its actor is considered dead when
    /// the system's [`grace`](crate::SystemBuilder::grace) period has expired, and the thread is
    /// left running.
    ///
    /// Killing a supervisor immediately kills its whole supervision tree. Children that an actor
    /// has spawned with [`spawn_child`](crate::Context::spawn_child) are stopped gracefully
    /// instead.
    ///
    /// The call has no effect on an actor that is waiting for its supervisor to restart it.
    /// A child of `spawn_child` with a [restart type](crate::Child::restart) is restarted like a supervised one, but a
    /// transient child that was [stopped](Handle::stop) first is not.
    ///
    /// # Examples
    ///
    /// Kill an actor that does not stop in time:
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Download {
    ///     Fetch,
    /// }
    ///
    /// struct DownloadState;
    ///
    /// #[handlers]
    /// impl DownloadActor for DownloadState {
    ///     async fn fetch(&mut self) {
    ///         std::future::pending::<()>().await; // a server that never answers
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> zctor::Result<()> {
    /// # #[cfg(not(feature = "tokio"))] let system = System::new()?;
    /// # #[cfg(feature = "tokio")]
    /// # let system = System::on_tokio()?;
    /// let download = Download::spawn(&system, DownloadState);
    /// download.started().await?;
    /// download.fetch()?;
    ///
    /// download.stop();
    /// let timeout = Duration::from_millis(10);
    /// if tokio::time::timeout(timeout, download.stopped()).await.is_err() {
    ///     download.kill();
    /// }
    /// assert!(matches!(download.stopped().await, zctor::ExitReason::Killed));
    /// # system.shutdown().await }
    /// ```
    pub fn kill(&self) {
        any_handle::kill(self.cell.any());
    }

    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.cell.id
    }

    /// Returns the name that the actor was spawned under, if any.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.cell.name().map(|name| &**name)
    }

    /// Returns the actor's protocol, ID and name, as errors show them.
    #[must_use]
    pub fn label(&self) -> ActorLabel {
        self.cell.label()
    }

    /// Returns true until the actor has exited. An actor that was told to stop is still alive while
    /// it handles its queued messages.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        any_handle::is_alive(&self.cell)
    }

    /// Returns the approximate number of messages in the mailbox, including high-priority messages
    /// and those that the hook `ready` holds back.
    ///
    /// With an unbounded mailbox, the number includes the current message. [`Stats::queued`] never does, and it
    /// also counts the messages that wait outside the mailbox.
    #[doc(alias = "len")]
    #[doc(alias = "mailbox_size")]
    #[must_use]
    pub fn queued(&self) -> usize {
        self.cell.any().queued_with(1)
    }

    /// Returns the capacity of the mailbox, or `None` if it is unbounded. High-priority messages do
    /// not count toward the capacity.
    #[must_use]
    pub fn capacity(&self) -> Option<usize> {
        self.cell.mailbox.capacity()
    }

    /// Returns how many queued messages were dropped: by an overflow policy, or because the actor
    /// exited before it handled them.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.stats().dropped()
    }

    /// Returns how many asks were [skipped](crate::Ask#cancel-safety), usually because their timeouts had expired.
    #[must_use]
    pub fn skipped(&self) -> u64 {
        self.stats().skipped()
    }

    /// Returns the actor's message counts and age.
    #[must_use]
    pub fn stats(&self) -> Stats {
        self.cell.any().stats()
    }

    /// Returns the reference count of this actor. Each handle counts as one, and so does its parent.
    /// A name, a call of [`detach`](Handle::detach), or both, add one more until the actor exits.
    /// The actor stops when the count reaches zero.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::spawn(&system, LampState);
    /// let same = lamp.clone();
    /// assert_eq!(lamp.holders(), 2);
    /// drop(same);
    /// assert_eq!(lamp.holders(), 1);
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn holders(&self) -> usize {
        self.cell.holders()
    }

    /// Returns the number of monitors and links that other actors have on this actor, plus the
    /// number of its topic subscriptions.
    #[must_use]
    pub fn watchers(&self) -> usize {
        let links = self.cell.links_if_any();
        links.map_or(0, |links| lock(&links.watchers).len())
    }

    /// Waits until `on_start` has returned.
    ///
    /// [`kill`](Handle::kill) has an example.
    pub fn started(&self) -> Started<P> {
        Started::new(Arc::clone(&self.cell))
    }

    /// Waits until the actor has exited permanently, so a restart does not count. By then `on_stop`
    /// has run if the exit was orderly, the actor's name is free, and each of its messages has been
    /// handled or dropped. The future does not keep the actor alive.
    ///
    /// [`stop`](Handle::stop) has an example.
    #[doc(alias = "join")]
    pub fn stopped(&self) -> Stopped<P> {
        Stopped::new(Arc::clone(&self.cell) as _)
    }

    /// Keeps the actor alive without handles, until it is stopped or its system shuts down.
    pub fn detach(&self) {
        self.cell.pin();
    }

    /// Returns a handle that does not keep the actor alive.
    ///
    /// [`WeakHandle`] has an example.
    #[must_use]
    pub fn downgrade(&self) -> WeakHandle<P> {
        WeakHandle {
            cell: Arc::downgrade(&self.cell),
            id: self.cell.id,
        }
    }
}

/// Queues a message without waiting: generated methods such as `counter.add(5)` call this.
///
/// # Errors
/// As [`Handle::tell`].
#[inline]
pub fn tell<P: Protocol>(handle: &Handle<P>, envelope: P::Envelope) -> Result<(), TellError<P>> {
    let cell = handle.cell();
    cell.deliver(envelope)
        .or_else(|(refused, envelope)| tell_refused(cell, refused, &mut Some(envelope)))
}

/// Sends a refused tell to another node if the cell is a proxy, and else gives it back.
#[cold]
#[inline(never)]
pub(crate) fn tell_refused<P: Protocol>(
    cell: &Arc<Cell<P>>,
    refused: Refused,
    slot: &mut Option<P::Envelope>,
) -> Result<(), TellError<P>> {
    let message = slot.as_ref().map(|envelope| P::kind(envelope).name());
    let Err(refused) = cell.send_remote_now(refused, slot, Caller::Tells) else {
        cell.count_forwarded(message.unwrap_or_default());
        return Ok(());
    };
    match slot.take() {
        Some(envelope) => Err(TellError::new(cell, refused, envelope)),
        None => Ok(()),
    }
}

impl System {
    /// Looks up the actor that was spawned under `name`. Returns `None` if no actor has that name,
    /// or if its protocol is not `P`.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::builder(LampState).name("hall").spawn(&system)?;
    /// assert_eq!(system.whereis::<Lamp>("hall"), Some(lamp));
    /// assert_eq!(system.whereis::<Lamp>("attic"), None);
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "lookup")]
    #[doc(alias = "registry")]
    #[must_use]
    pub fn whereis<P: Protocol>(&self, name: &str) -> Option<P::Handle>
    where
        P::Handle: From<Handle<P>>,
    {
        let actor = self.inner().registry.named(name)?;
        let cell: Arc<Cell<P>> = actor.into_any().downcast().ok()?;
        Some(P::Handle::from(Handle::new(&cell)))
    }
}

impl<P: Protocol> Sealed for Handle<P> {}

impl<P: Protocol> Clone for Handle<P> {
    fn clone(&self) -> Self {
        Handle::new(&self.cell)
    }
}

impl<P: Protocol> Drop for Handle<P> {
    fn drop(&mut self) {
        self.cell.release();
    }
}

impl<P: Protocol> PartialEq for Handle<P> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.cell, &other.cell)
    }
}

impl<P: Protocol> Eq for Handle<P> {}

impl<P: Protocol> Hash for Handle<P> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.cell.id.hash(state);
    }
}

impl<P: Protocol> fmt::Debug for Handle<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Handle({})", self.label())
    }
}

/// A handle that does not keep its actor alive.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// let weak = lamp.downgrade();
/// assert_eq!(weak.upgrade().as_ref(), Some(&lamp));
/// drop(lamp);
/// assert!(weak.upgrade().is_none());
/// # system.shutdown().wait() }
/// ```
pub struct WeakHandle<P: Protocol> {
    cell: Weak<Cell<P>>,
    id: ActorId,
}

impl<P: Protocol> WeakHandle<P> {
    /// Returns a handle, or `None` if nothing keeps the actor alive any more.
    #[must_use]
    pub fn upgrade(&self) -> Option<P::Handle>
    where
        P::Handle: From<Handle<P>>,
    {
        Handle::upgrade(&self.cell).map(P::Handle::from)
    }

    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.id
    }
}

impl<P: Protocol> Clone for WeakHandle<P> {
    fn clone(&self) -> Self {
        WeakHandle {
            cell: Weak::clone(&self.cell),
            id: self.id,
        }
    }
}

impl<P: Protocol> PartialEq for WeakHandle<P> {
    fn eq(&self, other: &Self) -> bool {
        Weak::ptr_eq(&self.cell, &other.cell)
    }
}

impl<P: Protocol> Eq for WeakHandle<P> {}

impl<P: Protocol> Hash for WeakHandle<P> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id.hash(state);
    }
}

impl<P: Protocol> fmt::Debug for WeakHandle<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WeakHandle({}{})", P::NAME, self.id)
    }
}
