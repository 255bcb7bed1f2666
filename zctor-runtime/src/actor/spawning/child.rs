//! Actors to be spawned by their parents.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use crate::cell::Cell;
use crate::children::backoff::Backoff;
use crate::children::factory::{AnyChild, ChildSettings, RestartType, State, States};
use crate::children::options::Patience;
use crate::lifecycle::state::MessageLoop;
use crate::protocol::{Mailbox, Protocol};
use crate::util::catch_panic::Contained;

/// A child actor that has not been started yet. `Counter::child(state)` makes one, for
/// [`Context::spawn_child`](crate::Context::spawn_child) and for the factories of supervisors.
// Any `P` is allowed: so the compiler reports a type that is no protocol once, at its use.
#[must_use = "it does nothing until its parent starts it"]
pub struct Child<P> {
    #[doc(hidden)]
    pub any: AnyChild,
    protocol: PhantomData<fn() -> P>,
}

impl AnyChild {
    #[must_use]
    pub fn of<P>(child: Child<P>) -> AnyChild {
        child.any
    }

    /// Makes a state, which may call the user's code. None if the only one was taken.
    #[doc(hidden)]
    pub fn next_state(&mut self) -> Option<State> {
        match &mut self.states {
            States::One(state) => state.take(),
            States::Many(make) => Some((**make)()),
        }
    }

    #[doc(hidden)]
    pub fn typed<P>(self) -> Child<P> {
        Child {
            any: self,
            protocol: PhantomData,
        }
    }
}

/// Begins an incarnation of an actor with a state, or with a future that makes one.
pub(crate) type Begin<P, S> = fn(&Arc<Cell<P>>, S) -> MessageLoop;

fn state_of<P: Protocol, S: Send + 'static>(state: S, begin: Begin<P, S>) -> State {
    Contained::new(Box::new(move |actor| {
        let cell = Arc::clone(actor).into_any().downcast::<Cell<P>>().ok()?;
        Some(begin(&cell, state))
    }))
}

impl<P: Protocol> Child<P> {
    /// Makes a child that can be started once.
    #[doc(hidden)]
    pub fn once<S: Send + 'static>(state: S, begin: Begin<P, S>) -> Child<P> {
        Child::new(States::One(Some(state_of(state, begin))))
    }

    /// Makes a child that gets a state from `make` for each start.
    #[doc(hidden)]
    pub fn again<S: Send + 'static>(
        mut make: impl FnMut() -> S + Send + 'static,
        begin: Begin<P, S>,
    ) -> Child<P> {
        let make = move || state_of(make(), begin);
        Child::new(States::Many(Contained::new(Box::new(make))))
    }

    fn new(states: States) -> Child<P> {
        let settings = ChildSettings::default();
        AnyChild { settings, states }.typed()
    }

    /// Returns no child, for a factory that leaves its child out, as OTP's `ignore` does. Use it for a child that only
    /// some configurations have.
    ///
    /// The supervisor continues with its next child, and the handle of this one refuses messages. The factory is
    /// called again by `restart_child`, and when the child's group is restarted.
    #[doc(alias = "none")]
    #[doc(alias = "optional")]
    pub fn ignore() -> Child<P> {
        let mut child = Child::new(States::One(None));
        child.any.settings.is_ignored = true;
        child
    }

    /// Sets the [backoff](Backoff) before each restart of this child, in place of its supervisor's. Use it for delays
    /// that come from your configuration. A `min` of zero means 1 ms, and `max` is at least `min`.
    ///
    /// A child that is never restarted does not start with this setting. For the workers of a pool, call `backoff` on the
    /// pool's builder or on the `Child` of each worker.
    pub fn backoff(mut self, min: Duration, max: Duration) -> Self {
        self.any.settings.backoff = Some(Arc::new(Backoff::between(min, max)));
        self
    }

    /// Sets a name, like [`ActorBuilder::name`](crate::ActorBuilder::name).
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.any.settings.name = Some(name.into());
        self
    }

    /// Sets the capacity of the mailbox, like
    /// [`ActorBuilder::mailbox`](crate::ActorBuilder::mailbox).
    ///
    /// Do not use it in a supervisor's factory: write `#[child(mailbox = 64)]` instead. The mailbox
    /// of a declared child exists before its factory is called, so if the factory asks for a
    /// different capacity, the child does not start.
    ///
    /// # Panics
    /// If `capacity` is zero.
    pub fn mailbox(mut self, capacity: usize) -> Self {
        // Panics if the capacity is zero.
        let _ = P::MAILBOX.resized(capacity);
        self.any.settings.capacity = Some(capacity);
        self
    }

    /// Returns the mailbox of a child that is not declared by a supervisor.
    pub(crate) fn own_mailbox(&self) -> Mailbox {
        match self.any.settings.capacity {
            Some(capacity) => P::MAILBOX.resized(capacity),
            None => P::MAILBOX,
        }
    }

    /// Sets the shutdown timeout: when the parent exits, the child has this long to handle its
    /// queued messages and stop, and is then killed. The default is the timeout in `#[child]`, or 5
    /// seconds. Those 5 seconds begin again while the child's queue shrinks, unless the stop is for a crash, a restart
    /// or the shutdown of the system.
    pub fn shutdown(mut self, limit: impl Into<Patience>) -> Self {
        self.any.settings.limit = Some(limit.into());
        self
    }

    /// Lets the child stop concurrently with its siblings when the parent exits or restarts.
    ///
    /// By default a parent stops its children one by one, the last one first, because a child may
    /// need an earlier one. The times then add up: 3,000 children whose `on_stop` takes 5 ms need
    /// 15 seconds. With this option they need about 5 ms. Use it for children that do not depend on
    /// each other, such as one for each connection.
    ///
    /// Consecutive children with this option are told to stop together, and the parent waits for
    /// all of them. A child without the option keeps its position in the order: it stops after all
    /// later children have exited, and before any earlier one is told to stop. In a shutdown of the system, the
    /// children of `spawn_child` stop by enum instead.
    ///
    /// Each child has its own [`shutdown`](Child::shutdown) timeout. The timeouts run concurrently
    /// too, so allow more time if the children compete for the CPU or for another resource.
    ///
    /// The option works for [`spawn_child`](crate::Context::spawn_child),
    /// `start_child` and the factories of a supervisor. In a group
    /// restart, only children with the same restart type stop together. The option has no effect on
    /// the dynamic children of one declaration, which always stop concurrently, as the workers of a
    /// pool do.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Connection { Write(String) }
    /// struct ConnectionState;
    /// #[handlers] impl ConnectionActor for ConnectionState { fn write(&mut self, _value: String) {} }
    ///
    /// #[actor] enum Server { #[reply(ConnectionHandle)] Accept }
    /// struct ServerState;
    /// #[handlers]
    /// impl ServerActor for ServerState {
    ///     fn accept(&mut self, ctx: &mut Context<Server>) -> Result<ConnectionHandle, Failure> {
    ///         Ok(ctx.spawn_child(Connection::child(ConnectionState).stops_concurrently())?)
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let server = Server::spawn(&system, ServerState);
    /// let (first, second) = (server.accept().wait()?, server.accept().wait()?);
    /// server.stop();
    /// server.stopped().wait()?;
    /// assert!(!first.is_alive() && !second.is_alive());
    /// # system.shutdown().wait() }
    /// ```
    pub fn stops_concurrently(mut self) -> Self {
        self.any.settings.stops_concurrently = true;
        self
    }

    /// Stops the child when its last handle is dropped and its queued messages are handled. Use it
    /// with [`spawn_child`](crate::Context::spawn_child), whose children otherwise live as long as
    /// their parent. A [`name`](Child::name) does not keep such a child alive.
    ///
    /// Under a supervisor, a child with this setting does not start. Supervised children exit when
    /// they stop themselves or are stopped.
    pub fn ends_with_last_handle(mut self) -> Self {
        self.any.settings.ends_with_last_handle = true;
        self
    }

    /// Sets the restart type, a `zctor::supervising::Restart`, which says after which exits the child is restarted. Make
    /// such a child with [`child_with`](crate::Spawn::child_with), or pass a closure to [`child_from`](crate::Spawn::child_from).
    ///
    /// A child of [`spawn_child`](crate::Context::spawn_child) is restarted only with this setting. It keeps its handles
    /// and its queued messages. A `Transient` child ends at any `stop`, and a `Permanent` child only if its parent calls
    /// that.
    ///
    /// For `start_child`, the default is permanent with `child_with`, and temporary with `child`. For a declared child
    /// `#[child]` decides, and the child does not start if its factory says otherwise.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::supervising::Restart;
    ///
    /// #[actor] enum Pump { Jam, #[reply(())] Ping }
    /// struct PumpState;
    /// #[handlers]
    /// impl PumpActor for PumpState {
    ///     fn jam(&mut self) -> zctor::Result<()> { Err("jammed".into()) }
    ///     fn ping(&self) {}
    /// }
    ///
    /// #[actor] enum Well { #[reply(PumpHandle)] Install }
    /// struct WellState;
    /// #[handlers]
    /// impl WellActor for WellState {
    ///     fn install(&mut self, ctx: &mut Context<Well>) -> zctor::Result<PumpHandle> {
    ///         let pump = Pump::child_with(|| PumpState)
    ///             .restart(Restart::Transient)
    ///             .max_restarts(10, Duration::from_secs(60));
    ///         Ok(ctx.spawn_child(pump)?)
    ///     }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::builder().quiet().build()?;
    /// let well = Well::spawn(&system, WellState);
    /// let pump = well.install().wait()?;
    /// pump.jam()?;
    /// pump.ping().wait()?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn restart(mut self, restart: impl RestartType) -> Self {
        self.any.settings.restart = Some(Arc::new(restart));
        self
    }

    /// Sets the restart budget of a child of [`spawn_child`](crate::Context::spawn_child) that has a
    /// [restart type](Child::restart), where there is an example. The default is 3 restarts within 60 seconds, and
    /// `u32::MAX` sets no limit. A start that fails counts too, even the first one.
    ///
    /// If the child needs one more restart, it exits permanently with its last crash, and that is reported. Its parent
    /// continues, unless the two are [linked](crate::Context::link).
    ///
    /// Under a supervisor, a child with this setting does not start, because the supervisor's `max_restarts` applies.
    pub fn max_restarts(mut self, most: u32, within: Duration) -> Self {
        self.any.settings.max_restarts = Some((most, within));
        self
    }

    /// Marks the child as significant, so that its exit can shut down the supervisor, according to
    /// the supervisor's `auto_shutdown`. Use it with `start_child`. A factory may only repeat what `#[child]` says, and
    /// `spawn_child` refuses the setting.
    pub fn significant(mut self) -> Self {
        self.any.settings.significant = true;
        self
    }
}

impl<P: Protocol> fmt::Debug for Child<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let settings = &self.any.settings;
        f.debug_struct("Child")
            .field("protocol", &P::NAME)
            .field("name", &settings.name)
            .field("mailbox", &self.own_mailbox())
            .field("shutdown", &settings.limit)
            .field("restart", &settings.restart)
            .field("max_restarts", &settings.max_restarts)
            .field("backoff", &settings.backoff)
            .field("significant", &settings.significant)
            .field("ends_with_last_handle", &settings.ends_with_last_handle)
            .field("stops_concurrently", &settings.stops_concurrently)
            .finish_non_exhaustive()
    }
}
