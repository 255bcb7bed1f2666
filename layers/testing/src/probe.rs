//! Probes: actors of any protocol that keep their messages for a test.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::in_real_time;
use zctor_kinds::internals::{TimedWait, WAIT_LIMIT, Waitable};
use zctor_runtime::internals::{Behavior, boxed, spawn};
use zctor_runtime::{Child, Handle, HandledBy, Protocol, System};
use zctor_supervision::Supervisor;

use crate::expect::{Expect, Quiet};
use crate::probe_log::{Forward, Got, Log, ProbeBehavior, SupervisorProbe, Wanted};

/// An actor of any protocol that keeps its messages, for a test to expect, answer
/// and forward.
///
/// An ask waits until the test answers it with [`Got::reply`]. A probe takes messages as soon as
/// they arrive, in order, and skips asks that have timed out by then, as every actor
/// does. It collects no batches and sends itself no ticks. The probe of a supervisor has children
/// only if you give it a state with their factories: see [`supervising`](Probe::supervising).
/// Children can be probes themselves: see [`child`](Probe::child).
///
/// A clone refers to the same probe. When the last clone is dropped, the probe's actor is stopped.
/// Queued asks then fail with `Stopped`, and asks that the probe has received but not answered fail
/// with `NoReply`.
///
/// In a simulation the timeouts are in virtual time, so they take no real time.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
/// use zctor::test::Probe;
///
/// #[actor]
/// enum Stock { #[reply(u32)] Take { pieces: u32 } }
///
/// #[actor]
/// enum Shop { #[reply(String)] Buy }
/// struct ShopState { stock: StockHandle }
/// #[handlers]
/// impl ShopActor for ShopState {
///     async fn buy(&mut self) -> Result<String, Failure> {
///         let left = self.stock.take(1).await?;
///         Ok(format!("{left} left"))
///     }
/// }
///
/// let sim = Sim::new(1);
/// let stock = Probe::<Stock>::new(sim.system());
/// let shop = Shop::spawn(sim.system(), ShopState { stock: stock.handle() });
///
/// let bought = shop.buy().send();
/// let take = stock.expect(StockKind::Take).wait();
/// assert!(matches!(take.message(), Stock::Take { pieces: 1 }));
/// take.reply(6u32);
/// assert_eq!(bought.wait().unwrap(), "6 left");
/// stock.expect_none(Duration::from_secs(60)).wait();
/// ```
pub struct Probe<P: Protocol> {
    actor: Arc<Owner<P>>,
    limit: Duration,
}

/// Stops the actor when the last clone of the probe is dropped.
struct Owner<P: Protocol> {
    handle: Handle<P>,
    log: Arc<Waitable<Log<P>>>,
}

impl<P: Protocol> Drop for Owner<P> {
    fn drop(&mut self) {
        self.handle.stop();
        let left = self.log.with(|log| log.close());
        drop(left);
    }
}

impl<P: Protocol> Probe<P> {
    /// Spawns a probe. Like any actor, the probe never starts if a shutdown has told all actors to stop.
    ///
    /// The probe of a supervisor receives its messages, but starts no children: the accessors of
    /// its handle return actors that never start, and `start_…` fails because there is no such
    /// child. To have children, use [`supervising`](Probe::supervising).
    #[must_use]
    pub fn new(system: &System) -> Probe<P> {
        Probe::with(system, ProbeBehavior)
    }

    /// Spawns the probe of a supervisor, with children. `state` has their factories,
    /// as for any `#[supervisor]`, and they are started, restarted and stopped as
    /// usual. The messages of the supervisor go to the probe, and not to the handlers
    /// of `state`. The hooks of `state` do not run.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Stock { #[reply(u32)] Count }
    /// #[supervisor] enum Shop { #[child] Stock(Stock), #[reply(bool)] Buy }
    ///
    /// struct ShopState { stock: Probe<Stock> }
    /// impl ShopChildren for ShopState {
    ///     fn stock(&mut self, _: &ShopHandle) -> Child<Stock> { self.stock.child() }
    /// }
    /// #[handlers]
    /// impl ShopActor for ShopState { fn buy(&mut self) -> bool { false } }
    ///
    /// let sim = Sim::new(1);
    /// let stock = Probe::new(sim.system());
    /// let state = ShopState { stock: stock.clone() };
    /// let shop = Probe::<Shop>::supervising(sim.system(), state);
    ///
    /// let bought = shop.handle().buy().send();
    /// shop.expect(ShopKind::Buy).wait().reply(true);
    /// assert!(bought.wait().unwrap());
    ///
    /// let count = shop.handle().stock().count().send();
    /// stock.expect(StockKind::Count).wait().reply(3u32);
    /// assert_eq!(count.wait().unwrap(), 3);
    /// ```
    #[must_use]
    pub fn supervising<S>(system: &System, state: S) -> Probe<P>
    where
        P: Supervisor + HandledBy<S>,
        S: Send + 'static,
    {
        Probe::with(system, |log| SupervisorProbe {
            probe: ProbeBehavior(log),
            state,
        })
    }

    fn with<R: Behavior<P>>(
        system: &System,
        behavior: impl FnOnce(Arc<Waitable<Log<P>>>) -> R,
    ) -> Probe<P> {
        let log = Waitable::new(Log::new(system.inner().executor.now()));
        let handle = spawn(system, behavior(Arc::clone(&log)));
        Probe {
            actor: Arc::new(Owner { handle, log }),
            limit: WAIT_LIMIT,
        }
    }

    /// Spawns a probe in front of an actor, in the same system. It forwards each message to
    /// `actor`, with the reply channel of its sender, and keeps a copy, which cannot be answered.
    /// While the mailbox of `actor` is full, the probe waits. The probe keeps `actor` alive.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[derive(Clone, Debug, PartialEq)]
    /// #[actor] enum Counter { Add(i64), #[reply(i64)] Get }
    /// #[derive(Default)] struct CounterState(i64);
    /// #[handlers] impl CounterActor for CounterState {
    ///     fn add(&mut self, by: i64) { self.0 += by }
    ///     fn get(&self) -> i64 { self.0 }
    /// }
    ///
    /// let sim = Sim::new(1);
    /// let counter = Counter::spawn(sim.system(), CounterState::default());
    /// let spy = Probe::spy(&counter);
    /// spy.handle().add(5).unwrap();
    /// assert_eq!(spy.handle().get().wait().unwrap(), 5);
    /// assert_eq!(spy.next().wait().message(), &Counter::Add(5));
    /// assert_eq!(spy.received(), [CounterKind::Add, CounterKind::Get]);
    /// ```
    #[must_use]
    pub fn spy(actor: &Handle<P>) -> Probe<P>
    where
        P: Clone,
    {
        const {
            assert!(
                P::SUPERVISES.is_none(),
                "a probe cannot stand in front of a supervisor, as it has not its children: make one of its own with `Probe::supervising`"
            );
        }
        let probe = Probe::new(&System::of(&actor.cell().system));
        let copy = P::clone as fn(&P) -> P;
        probe.forward(Some((actor.clone(), Some(copy))));
        probe
    }

    /// Sets the timeout for expected messages. 3 seconds by default.
    #[must_use]
    pub fn timeout(mut self, limit: Duration) -> Probe<P> {
        self.limit = limit;
        self
    }

    /// Returns the probe's typed handle, such as a `CounterHandle`. Pass it to the code under test.
    #[must_use]
    pub fn handle(&self) -> P::Handle
    where
        P::Handle: From<Handle<P>>,
    {
        P::Handle::from(self.actor.handle.clone())
    }

    /// Returns the probe's generic [`Handle`].
    #[must_use]
    pub fn actor(&self) -> &Handle<P> {
        &self.actor.handle
    }

    /// Prepares a child whose messages also go to this probe. Use it in a supervisor's factory, or
    /// with [`spawn_child`](zctor_runtime::Context::spawn_child). The child can be restarted. If it is a
    /// supervisor itself, it has no children.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Stock { Take(u32) }
    /// #[supervisor] enum Shop { #[child] Stock(Stock) }
    /// struct ShopState { stock: Probe<Stock> }
    /// impl ShopChildren for ShopState {
    ///     fn stock(&mut self, _: &ShopHandle) -> Child<Stock> { self.stock.child() }
    /// }
    ///
    /// let sim = Sim::new(1);
    /// let stock = Probe::new(sim.system());
    /// let shop = Shop::start(sim.system(), ShopState { stock: stock.clone() }).wait().unwrap();
    /// shop.stock().take(3).unwrap();
    /// assert!(matches!(stock.next().wait().message(), Stock::Take(3)));
    /// ```
    pub fn child(&self) -> Child<P> {
        let log = Arc::clone(&self.actor.log);
        Child::again(move || ProbeBehavior(Arc::clone(&log)), boxed)
    }

    /// Waits for the next message, of any kind.
    #[track_caller]
    pub fn next(&self) -> Expect<P> {
        self.wanted(Wanted::Any)
    }

    /// Waits for the next message, which must be of this kind.
    ///
    /// ```should_panic
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Lamp { On, Off }
    ///
    /// let sim = Sim::new(1);
    /// let probe = Probe::<Lamp>::new(sim.system());
    /// probe.handle().on().unwrap();
    /// // the probe Lamp#1 expected `Lamp::Off`, and the next message is `On`
    /// // what has come, since the probe was made:
    /// //   `On` after 0ns, not taken yet
    /// let _ = probe.expect(LampKind::Off).wait();
    /// ```
    #[track_caller]
    pub fn expect(&self, kind: P::Kind) -> Expect<P> {
        self.wanted(Wanted::Next(kind))
    }

    /// Waits for the next message of this kind. Earlier messages of other kinds are kept, so you
    /// can still take them later.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Lamp { On, Off }
    ///
    /// let sim = Sim::new(1);
    /// let probe = Probe::<Lamp>::new(sim.system());
    /// probe.handle().on().unwrap();
    /// probe.handle().off().unwrap();
    /// let _ = probe.find(LampKind::Off).wait();
    /// let _ = probe.expect(LampKind::On).wait();
    /// ```
    #[track_caller]
    pub fn find(&self, kind: P::Kind) -> Expect<P> {
        self.wanted(Wanted::First(kind))
    }

    /// Checks that the test has taken all messages, and that no other arrives for the duration
    /// `within`. With a [`TestClock`](crate::test_kit::TestClock), move the clock, and
    /// then expect nothing within [`Duration::ZERO`], because with that clock a probe's timeouts
    /// are in real time.
    #[track_caller]
    pub fn expect_none(&self, within: Duration) -> Quiet<P> {
        Quiet(self.wanted(Wanted::Any).timeout(within))
    }

    /// Takes the next message, if it has already arrived.
    #[must_use]
    pub fn try_next(&self) -> Option<Got<P>> {
        self.actor.log.with(|log| log.take(Wanted::Any))?.ok()
    }

    /// Returns the kinds of all messages that have arrived, taken or not, in their order.
    #[must_use]
    pub fn received(&self) -> Vec<P::Kind> {
        self.actor.log.with(|log| log.kinds())
    }

    /// Forwards all later messages to `actor`, with the reply channel of their sender.
    /// [`received`](Probe::received) still lists their kinds, but you cannot expect them. To do
    /// both, use [`spy`](Probe::spy). A message that `actor` refuses fails as if it had been sent
    /// there directly.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Probe;
    ///
    /// #[actor] enum Oracle { #[reply(u32)] Answer }
    /// struct OracleState;
    /// #[handlers] impl OracleActor for OracleState { fn answer(&self) -> u32 { 42 } }
    ///
    /// let sim = Sim::new(1);
    /// let probe = Probe::<Oracle>::new(sim.system());
    /// probe.pass_to(&Oracle::spawn(sim.system(), OracleState));
    /// assert_eq!(probe.handle().answer().wait().unwrap(), 42);
    /// assert_eq!(probe.received(), [OracleKind::Answer]);
    /// ```
    pub fn pass_to(&self, actor: &Handle<P>) {
        self.forward(Some((actor.clone(), None)));
    }

    /// Keeps all later messages again, after [`pass_to`](Probe::pass_to) or
    /// [`spy`](Probe::spy).
    pub fn keep(&self) {
        self.forward(None);
    }

    fn forward(&self, to: Option<Forward<P>>) {
        let log = &self.actor.log;
        let old = log.with(|log| std::mem::replace(&mut log.forward, to));
        drop(old);
    }

    #[track_caller]
    fn wanted(&self, wanted: Wanted<P::Kind>) -> Expect<P> {
        let executor = in_real_time(&self.actor.handle.cell().system.executor);
        Expect {
            wanted,
            probe: self.actor.handle.label(),
            wait: TimedWait::new(&self.actor.log, self.limit, executor),
            location: Location::caller(),
        }
    }
}

impl<P: Protocol> Clone for Probe<P> {
    fn clone(&self) -> Self {
        Probe {
            actor: Arc::clone(&self.actor),
            limit: self.limit,
        }
    }
}

impl<P: Protocol> fmt::Debug for Probe<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Probe")
            .field("actor", &self.actor.handle.label())
            .field("received", &self.received())
            .finish_non_exhaustive()
    }
}
