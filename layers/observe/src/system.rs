//! [`Observe`]: the methods that this layer adds to a system.

use std::borrow::Borrow;
use std::time::Duration;

use zctor_runtime::internals::Sealed;
use zctor_runtime::{ActorId, System};

use crate::traffic::{flows, follow};
use crate::{
    ActiveKey, Backtraces, Flows, Follow, RestartError, Snapshot, StateRequest, SystemMetrics,
    Watch, backtraces, control, keys, metrics, snapshot, state, watch,
};

impl Observe for System {}

/// The methods of a [`System`] for tools: snapshots, metrics, and the control of an actor by its ID. The prelude
/// imports this trait.
pub trait Observe: Borrow<System> + Sealed {
    /// Returns all live actors, with their parents, states, counts and waits.
    ///
    /// This method sends no message and waits for no handler, so it also works in a handler, and on
    /// a system whose actors are blocked. The system keeps running meanwhile, so each actor is read
    /// at a different moment, and an actor that is spawned or exits during the call may be missing,
    /// or lack its parent. A snapshot keeps no actor alive.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Lamp { On }
    /// struct LampState;
    /// #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// #[supervisor] enum House { #[child] Hall(Lamp) }
    /// struct HouseState;
    /// impl HouseChildren for HouseState {
    ///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { Lamp::child(LampState) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let house = House::start(&system, HouseState).wait()?;
    ///
    /// let snapshot = system.snapshot();
    /// let hall = snapshot.children(house.id()).next().unwrap();
    /// assert_eq!(hall.restarts_left, Some(3));
    /// assert_eq!(snapshot.to_string(), "\
    /// House#1: running, 3 of 3 restarts left
    /// └── Lamp#2 \"hall\": running
    /// ");
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn snapshot(&self) -> Snapshot {
        snapshot::snapshot(self.borrow())
    }

    /// Like [`snapshot`](crate::Observe::snapshot), but leaves out the keyed actors that are not in `keys`,
    /// so its cost does not depend on their number. [`visit_keys`](crate::Observe::visit_keys) finds the
    /// IDs. The children of a key that is left out have no parent in the snapshot.
    #[must_use]
    fn snapshot_with_keys(&self, keys: &[ActorId]) -> Snapshot {
        snapshot::snapshot_with_keys(self.borrow(), keys)
    }

    /// Calls `visit` for the next active keyed actors, fewer than 1,000, in the order of their IDs.
    /// Pass `None` to begin, and then the result of the last call, until that is `None` again.
    ///
    /// With this a tool can spread a look at a million keys over time, and pass the few that matter
    /// to [`snapshot_with_keys`](crate::Observe::snapshot_with_keys). No lock is held during `visit`. A key
    /// that starts or stops meanwhile may be left out. New keys have higher IDs, so a pass may never
    /// end while keys start faster than you visit them.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # let system = System::new()?;
    /// let (mut busy, mut after) = (Vec::new(), None);
    /// loop {
    ///     after = system.visit_keys(after, |key| busy.extend((!key.is_idle()).then(|| key.id())));
    ///     if after.is_none() {
    ///         break;
    ///     }
    /// }
    /// println!("{}", system.snapshot_with_keys(&busy));
    /// # Ok::<(), zctor::Failure>(())
    /// ```
    fn visit_keys(
        &self,
        after: Option<ActorId>,
        visit: impl FnMut(ActiveKey<'_>),
    ) -> Option<ActorId> {
        keys::visit_keys(self.borrow(), after, visit)
    }

    /// Returns the counts and times of each protocol and variant, and the load of the workers. None
    /// unless the system was built with [`metrics`](zctor_runtime::SystemBuilder::metrics), or is a
    /// simulation. The cost does not depend on the number of actors.
    ///
    /// A message is counted before its handler is called, and timed after the handler returns. So
    /// the time of an ask may be added a moment after its caller has the reply.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Counter { #[reply(i64)] Get }
    /// # struct CounterState(i64);
    /// # #[handlers] impl CounterActor for CounterState { fn get(&self) -> i64 { self.0 } }
    /// let system = System::builder().metrics(zctor::Metrics::Sampled).build()?;
    /// Counter::spawn(&system, CounterState(0)).get().wait()?;
    ///
    /// let metrics = system.metrics().unwrap();
    /// assert_eq!(metrics.message("Counter", "Get").unwrap().handled, 1);
    /// println!("in the mailbox: {}", metrics.waiting());
    /// # Ok::<(), Failure>(())
    /// ```
    #[must_use]
    fn metrics(&self) -> Option<SystemMetrics> {
        metrics::metrics(self.borrow())
    }

    /// Records separate histograms for one actor, and a list of its last messages, until all of its
    /// [`Watch`]es are dropped. Meanwhile each of its messages is timed, as with
    /// [`Metrics::Exact`](crate::Metrics::Exact).
    ///
    /// Returns `None` if there is no such actor, or the system has no metrics.
    #[must_use]
    fn watch(&self, actor: ActorId) -> Option<Watch> {
        watch::watch(self.borrow(), actor)
    }

    /// Asks an actor with `#[handlers(inspect)]` for its state as text, truncated at 64 KiB.
    ///
    /// The actor formats its state after its current message, however many messages are queued. The
    /// request needs no slot in the mailbox, and a panic during the formatting does not crash the
    /// actor.
    ///
    /// # Errors
    ///
    /// A [`StateError`](crate::StateError), for example `Busy` if the actor does not get to the request before the
    /// timeout `within` expires.
    fn state_of(&self, actor: ActorId, within: Duration) -> StateRequest {
        state::state_of(self.borrow(), actor, within)
    }

    /// Pauses an actor after its current message. Returns false if there is no such actor.
    ///
    /// While the actor is paused, its queued messages and timer messages wait, and its state can be
    /// read. A paused supervisor still restarts its children. The pause ends with
    /// [`resume_actor`](crate::Observe::resume_actor), and when the actor is stopped, killed or restarted,
    /// or loses its last handle.
    ///
    /// A pool is paused and resumed together with its current workers. A worker that starts later
    /// is not paused.
    fn pause_actor(&self, actor: ActorId) -> bool {
        state::pause_actor(self.borrow(), actor)
    }

    /// Lets a paused actor take messages again. Returns false if there is no such actor.
    fn resume_actor(&self, actor: ActorId) -> bool {
        state::resume_actor(self.borrow(), actor)
    }

    /// Stops an actor like [`Handle::stop`](zctor_runtime::Handle::stop), without waiting. If the actor is
    /// a permanent child, its supervisor restarts it, and counts the restart toward its limit.
    /// Returns false if no live actor has the ID.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let lamp = Lamp::spawn(&system, LampState);
    /// assert!(system.stop_actor(lamp.id()));
    /// assert!(lamp.stopped().wait()?.is_orderly());
    /// assert!(!system.kill_actor(lamp.id()));
    /// # system.shutdown().wait() }
    /// ```
    fn stop_actor(&self, id: ActorId) -> bool {
        control::stop_actor(self.borrow(), id)
    }

    /// Kills an actor like [`Handle::kill`](zctor_runtime::Handle::kill), without waiting. A supervisor
    /// treats the kill like a crash. Returns false if no live actor has the ID.
    fn kill_actor(&self, id: ActorId) -> bool {
        control::kill_actor(self.borrow(), id)
    }

    /// Tells a child's supervisor or pool to restart the child with a new state. Returns
    /// immediately.
    ///
    /// The child finishes its current message and runs `on_stop`, or is killed when its `shutdown`
    /// timeout expires. It keeps its ID, its handles and its queued messages, unless it blocks its
    /// thread and has to be replaced. Its own children are restarted with it.
    ///
    /// This restart is not a failure: it does not count toward the restart limit, has no backoff,
    /// and leaves the siblings alone, whatever the strategy. If the new state fails to start, that
    /// is handled and counted as after a crash. A crash of the old state while it is being stopped
    /// is reported, and causes no further restart. Several calls for one incarnation cause one
    /// restart.
    ///
    /// # Errors
    /// [`RestartError`], if the actor is not a child that can be restarted now.
    fn restart_actor(&self, id: ActorId) -> Result<(), RestartError> {
        control::restart_actor(self.borrow(), id)
    }

    /// Begins to count messages by sender, receiver and variant. Returns None without the feature
    /// `tracing`. No `tracing` subscriber is needed.
    ///
    /// Under load the counts are [estimates](crate::FlowCounts::sampled). Of the messages of one variant
    /// between two protocols, each thread counts the first 256 after a [`take`](Flows::take), then
    /// one in 64, and after 16,384 one in 512.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// if let Some(mut flows) = system.flows() {
    ///     Lamp::spawn(&system, LampState).on()?;
    ///     let flow = &flows.take().flows[0];
    ///     assert_eq!((flow.to.protocol(), flow.message, flow.count), ("Lamp", "On", 1));
    /// }
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn flows(&self) -> Option<Flows> {
        flows::flows(self.borrow())
    }

    /// Follows the next message of the variant `message` that is sent to an actor of the enum
    /// `protocol`, and the messages that it causes. Returns None without the feature `tracing`. No
    /// `tracing` subscriber is needed.
    ///
    /// If that message is refused or dropped, the next one is followed. If no message matches the
    /// names, the record stays empty. Streams, repeating timers, timers of more than ten seconds
    /// and messages to other systems are not followed.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let follow = system.follow("Lamp", "On");
    /// Lamp::spawn(&system, LampState).on()?;
    /// system.shutdown().wait()?;
    /// if let Some(followed) = follow.map(|follow| follow.read()) {
    ///     assert!(followed.done && followed.steps[0].message == "On");
    /// }
    /// # Ok(()) }
    /// ```
    #[must_use]
    fn follow(&self, protocol: &str, message: &str) -> Option<Follow> {
        follow::follow(self.borrow(), protocol, message)
    }

    /// Makes each crash that a panic causes record a [`location`](zctor_runtime::Crash::location) and a
    /// [`backtrace`](zctor_runtime::Crash::backtrace), until the last guard of this system is dropped. Each
    /// location gets at most one backtrace per second on the system's clock, whatever
    /// `RUST_BACKTRACE` says. A guard does not keep the system running.
    ///
    /// The first call in a process installs a panic hook, which stays installed, and calls the
    /// previous hook for every panic. Set your own hook before this call, or let your hook call the
    /// one that [`take_hook`](std::panic::take_hook) returns: otherwise there are no backtraces.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::ExitReason;
    ///
    /// #[actor] enum Lamp { On }
    /// struct LampState;
    /// #[handlers] impl LampActor for LampState { fn on(&mut self) { panic!("burnt out") } }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let _backtraces = system.capture_backtraces();
    /// let lamp = Lamp::spawn(&system, LampState);
    /// lamp.on()?;
    /// let ExitReason::Crashed(crash) = lamp.stopped().wait()? else { unreachable!() };
    /// assert!(crash.location().is_some() && crash.backtrace().is_some());
    /// # system.shutdown().wait() }
    /// ```
    fn capture_backtraces(&self) -> Backtraces {
        backtraces::capture_backtraces(self.borrow())
    }
}
