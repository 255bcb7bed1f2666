//! Leak checks: whether anything is left of a system after its shutdown.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Weak};
use std::time::Duration;

use zctor_executor::block_on::{on_actor_thread, poll_until};
use zctor_runtime::internals::{AnyActor, shut_down_here};
use zctor_runtime::{
    ActorLabel, Crash, DropReason, Event, EventKind, Failure, ShutdownError, System, SystemBuilder,
};

/// How long a check waits in real time for something that is left, as another thread may be about
/// to drop it.
const PATIENCE: Duration = Duration::from_secs(2);
/// The number of events of the shutdown that are kept.
const EVENTS: usize = 1 << 16;

/// Shuts a system down and asserts that nothing is left of it: all actors handle their messages and
/// stop, and no handle to an actor and no clone of the system remains. Drop your handles first.
///
/// [`LeakCheck`] has settings, and [`assert_no_leaks_in`] drops the handles for you.
///
/// # Panics
/// If anything is still left after two seconds, in which case the panic message lists it. Also
/// panics if it is called in a handler.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::test::assert_no_leaks;
///
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.on()?;
/// drop(lamp);
/// assert_no_leaks(system);
/// # Ok(()) }
/// ```
#[track_caller]
pub fn assert_no_leaks(system: System) {
    LeakCheck::new().assert(system);
}

/// Builds a system, runs `test` with it, and asserts that nothing is left of it: see
/// [`assert_no_leaks`]. The closure's own handles are dropped before the check, except for any that
/// it returns. The system [remembers all actors](SystemBuilder::remember_actors).
///
/// # Panics
/// If the system cannot be built, or anything is left of it. If `test` panics,
/// the system shuts down and nothing is checked.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::test::assert_no_leaks_in;
///
/// # #[actor] enum Lamp { #[reply(bool)] Toggle }
/// # struct LampState(bool);
/// # #[handlers] impl LampActor for LampState {
/// #     fn toggle(&mut self) -> bool { self.0 = !self.0; self.0 }
/// # }
/// # fn main() -> zctor::Result<()> {
/// let is_on = assert_no_leaks_in(System::builder().workers(2), |system| {
///     let lamp = Lamp::spawn(system, LampState(false));
///     lamp.toggle().wait()
/// });
/// assert!(is_on?);
/// # Ok(()) }
/// ```
#[track_caller]
pub fn assert_no_leaks_in<T>(builder: SystemBuilder, test: impl FnOnce(&System) -> T) -> T {
    let system = match builder.remember_actors().build() {
        Ok(system) => system,
        Err(failure) => panic!("{failure}"),
    };
    let returned = test(&system);
    assert_no_leaks(system);
    returned
}

/// A check that nothing is left of a system after its shutdown, with optional exceptions.
///
/// It shuts the system down, and then checks that
///
/// - every actor stopped by itself, within the [shutdown timeout](SystemBuilder::shutdown_limit),
/// - no actor crashed meanwhile, for instance in `on_stop`,
/// - every queued message was handled,
/// - no handle of an actor, and no clone of the [`System`], is left,
/// - all threads have ended.
///
/// The error names the actors that are alive at the check, and with
/// [`remember_actors`](SystemBuilder::remember_actors) also actors that exited earlier. It also
/// lists indirect leaks: the actors whose handles are in a leaked state, and the children of a
/// supervisor whose handle was kept. You cannot check a simulation's system, because the simulation
/// keeps a clone of the system.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::test::{Leak, LeakCheck};
///
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let _kept = Lamp::spawn(&system, LampState);
/// let leaks = LeakCheck::new().check(system).unwrap_err();
/// assert!(matches!(&leaks[..], [Leak::Held { .. }]));
/// assert!(leaks.to_string().contains("Lamp#1 is still held by 1 handle"));
///
/// let system = System::new()?;
/// let _kept = Lamp::spawn(&system, LampState);
/// LeakCheck::new().allow_handles().assert(system);
/// # Ok(()) }
/// ```
#[derive(Debug, Clone, Default)]
#[must_use = "it checks nothing until `.assert(system)` or `.check(system)`"]
pub struct LeakCheck {
    handles: bool,
    unhandled: bool,
}

impl LeakCheck {
    /// Makes a check without exceptions.
    pub fn new() -> LeakCheck {
        LeakCheck::default()
    }

    /// Allows handles, asks and clones of the system to outlive the shutdown.
    pub fn allow_handles(mut self) -> LeakCheck {
        self.handles = true;
        self
    }

    /// Allows messages to be dropped unhandled when their actors exit: messages that a `ready` hook
    /// defers, and messages that were queued for a killed actor.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::test::LeakCheck;
    ///
    /// #[actor] enum Door { Knock, Open }
    /// #[derive(Default)] struct DoorState(bool);
    /// #[handlers] impl DoorActor for DoorState {
    ///     fn ready(&self, next: DoorKind) -> bool { self.0 || next == DoorKind::Open }
    ///     fn knock(&mut self) {}
    ///     fn open(&mut self) { self.0 = true }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// Door::spawn(&system, DoorState::default()).knock()?;
    /// LeakCheck::new().allow_unhandled().assert(system);
    /// # Ok(()) }
    /// ```
    pub fn allow_unhandled(mut self) -> LeakCheck {
        self.unhandled = true;
        self
    }

    /// Shuts the system down, and checks it. Crashes during the shutdown are in the
    /// error.
    ///
    /// # Errors
    /// If anything that is not allowed is still left after two seconds of real time.
    ///
    /// # Panics
    /// If it is called in a handler, because the check would wait for that handler.
    #[track_caller]
    pub fn check(&self, system: System) -> Result<(), Leaks> {
        assert!(
            !on_actor_thread(),
            "a system cannot be checked for leaks in a handler, which the check would wait for"
        );
        let mut events = system.events().capacity(EVENTS);
        let actors = system.inner().registry.census();
        let mut all = shut_down_here(system.inner()).map_or_else(not_stopped, |()| Vec::new());
        self.add_lost(events.try_iter(), &mut all);
        let mut left = Vec::new();
        poll_until(PATIENCE, || {
            left = self.left(&system, &actors);
            left.is_empty()
        });
        all.append(&mut left);
        if all.is_empty() {
            return Ok(());
        }
        Err(Leaks {
            system: system.name().into(),
            all,
        })
    }

    /// Like [`check`](LeakCheck::check), but panics.
    ///
    /// # Panics
    /// If anything that is not allowed is left, in which case the panic message lists it. Also
    /// panics if it is called in a handler.
    #[track_caller]
    pub fn assert(&self, system: System) {
        if let Err(leaks) = self.check(system) {
            panic!("{leaks}");
        }
    }

    /// Adds the crashes and the unhandled messages of the shutdown.
    fn add_lost(&self, events: impl Iterator<Item = Event>, all: &mut Vec<Leak>) {
        for event in events {
            match (event.actor(), event.kind()) {
                (_, EventKind::Crashed(crash)) => all.push(Leak::Crashed(crash.clone())),
                (
                    Some(actor),
                    EventKind::Dropped {
                        message,
                        reason: DropReason::Ended,
                        count,
                        ..
                    },
                ) if !self.unhandled => all.push(Leak::Unhandled {
                    actor: actor.clone(),
                    message,
                    count: *count,
                }),
                (_, EventKind::Missed(count)) => all.push(Leak::Missed(*count)),
                _ => {}
            }
        }
    }

    /// Returns the handles and threads that are left now.
    fn left(&self, system: &System, actors: &[Weak<dyn AnyActor>]) -> Vec<Leak> {
        let inner = system.inner();
        let mut all = Vec::new();
        for name in inner.executor.live_threads() {
            all.push(Leak::Thread { name });
        }
        if self.handles {
            return all;
        }
        let mut held: Vec<_> = actors.iter().filter_map(Weak::upgrade).collect();
        held.sort_by_key(|actor| actor.id());
        held.dedup_by_key(|actor| actor.id());
        for actor in &held {
            all.push(Leak::Held {
                actor: actor.label(),
                by: Arc::strong_count(actor) - 1,
            });
        }
        let clones = system.owners().saturating_sub(1);
        if clones > 0 {
            all.push(Leak::Clones { count: clones });
        }
        // Without the references of `system` itself and of its owner.
        let others = Arc::strong_count(inner).saturating_sub(2);
        if others > clones && held.is_empty() {
            all.push(Leak::Unnamed);
        }
        all
    }
}

/// Returns the actors that the shutdown had to kill.
fn not_stopped(failure: Failure) -> Vec<Leak> {
    let Some(error) = failure.downcast_ref::<ShutdownError>() else {
        return Vec::new();
    };
    let leak = |actor: &ActorLabel| Leak::NotStopped {
        actor: actor.clone(),
        stuck: error.stuck().iter().any(|stuck| stuck.id() == actor.id()),
    };
    error.killed().iter().map(leak).collect()
}

/// Something that was left of a system, or lost during its shutdown: see
/// [`LeakCheck`](crate::test_kit::LeakCheck).
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Leak {
    /// The actor had not stopped within the shutdown timeout, and was killed.
    #[non_exhaustive]
    NotStopped {
        /// The actor.
        actor: ActorLabel,
        /// True if the actor blocks its thread, so that even the kill could not stop it.
        stuck: bool,
    },
    /// A hook or a handler of an actor failed while the system shut down.
    Crashed(Crash),
    /// An actor exited before it had handled its queued messages.
    #[non_exhaustive]
    Unhandled {
        /// The actor.
        actor: ActorLabel,
        /// The variant of the unhandled messages.
        message: &'static str,
        /// The number of unhandled messages.
        count: u64,
    },
    /// The memory of an actor is still held.
    #[non_exhaustive]
    Held {
        /// The actor.
        actor: ActorLabel,
        /// The number of handles, recipients, asks and futures that hold it.
        by: usize,
    },
    /// There are still clones of the [`System`](zctor_runtime::System).
    #[non_exhaustive]
    Clones {
        /// The number of clones.
        count: usize,
    },
    /// Something that cannot be named holds the system: handles of actors that had exited before
    /// the check, or a result of [`Context::system`](zctor_runtime::Context::system).
    Unnamed,
    /// A thread has not ended.
    #[non_exhaustive]
    Thread {
        /// The name of the thread.
        name: String,
    },
    /// The number of events that the check missed, because there were too many during the shutdown.
    /// Crashes and unhandled messages may be among them.
    Missed(u64),
}

/// The message also suggests a fix.
impl fmt::Display for Leak {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Leak::NotStopped { actor, stuck } => {
                write!(f, "{actor} did not stop within the limit, and was killed")?;
                match stuck {
                    true => f.write_str("; it still blocks its thread"),
                    false => f.write_str(": its handler or its `on_stop` does not end"),
                }
            }
            Leak::Missed(count) => write!(
                f,
                "{count} events of the shutdown were not seen, and may tell of more: stop most actors before the check"
            ),
            Leak::Crashed(crash) => {
                write!(f, "{} crashed at the shutdown, {crash}", crash.actor())
            }
            Leak::Unhandled {
                actor,
                message,
                count,
            } => write!(
                f,
                "{actor} ended with {count} `{message}` unhandled: wait until it has \
                 handled them, or allow it with `allow_unhandled`"
            ),
            Leak::Held { actor, by } => write!(
                f,
                "{actor} is still held by {by} {}: drop what holds it before the check, or \
                 allow it with `allow_handles`",
                plural(*by, "handle or ask", "handles or asks")
            ),
            Leak::Clones { count } => write!(
                f,
                "the system itself is still held by {count} {} of `System`",
                plural(*count, "clone", "clones")
            ),
            Leak::Unnamed => f.write_str(
                "something still holds the system: handles of actors that had ended before \
                 the check (build it with `.remember_actors()` to have them named), or what \
                 `ctx.system()` returned",
            ),
            Leak::Thread { name } => write!(f, "the thread `{name}` has not ended"),
        }
    }
}

fn plural<'a>(count: usize, one: &'a str, many: &'a str) -> &'a str {
    if count == 1 { one } else { many }
}

/// The error of [`LeakCheck::check`](crate::test_kit::LeakCheck::check): a list of
/// [`Leak`]s, which is displayed with a line for each leak.
#[derive(Debug, Clone)]
pub struct Leaks {
    pub(crate) system: Box<str>,
    pub(crate) all: Vec<Leak>,
}

impl Deref for Leaks {
    type Target = [Leak];

    fn deref(&self) -> &[Leak] {
        &self.all
    }
}

impl fmt::Display for Leaks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the system `{}` did not end without a trace:",
            self.system
        )?;
        self.all.iter().try_for_each(|leak| write!(f, "\n  {leak}"))
    }
}

impl std::error::Error for Leaks {}
