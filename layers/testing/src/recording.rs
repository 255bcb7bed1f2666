//! Recordings: the messages of a live actor, to be inspected and replayed.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor_executor::util::lock::lock;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyChild, Batched, Begin, Behavior, Counters, FactoryCall, Plain, PortSlot, Records, boxed,
    put_trace, take_trace, used_options,
};
use zctor_runtime::{Child, Context, Exit, Failure, HandledBy, Kind, Protocol};

use crate::handled::Handled;
use crate::handler_harness::{HandlerHarness, without_waiting};

/// Copies of the messages that an actor handles, in order. A test can inspect them, or replay them
/// into another state.
///
/// [`ActorBuilder::record`](zctor_runtime::ActorBuilder::record) and [`child`](Recording::child) record an
/// actor. Messages that it sends to itself, including those from timers, are recorded too. An actor
/// that is not recorded pays nothing for this feature. A clone is the same recording, and several
/// actors may share one.
///
/// The messages of a `#[batch]` are recorded when they are collected. So a message that overtakes
/// an open batch, with high priority or from the actor itself, is recorded after the messages that
/// it overtook.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::test::Recording;
///
/// #[derive(Clone, Debug, PartialEq)]
/// #[actor]
/// enum Counter { Add(i64), #[reply(i64)] Get }
/// #[derive(Default)] struct CounterState(i64);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) { self.0 += by }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let recording = Recording::new();
/// let counter = Counter::builder(CounterState::default()).record(&recording).spawn(&system)?;
/// counter.add(5)?;
/// counter.get().wait()?;
/// assert_eq!(recording.messages()[0].message(), &Counter::Add(5));
///
/// let mut again = CounterState::default();
/// let mut handled = recording.replay(&mut again);
/// assert_eq!(handled[1].reply::<i64>(), 5);
/// # system.shutdown().wait() }
/// ```
pub struct Recording<P: Protocol>(Arc<Mutex<Inner<P>>>);

struct Inner<P: Protocol> {
    began: Option<Instant>,
    all: VecDeque<Recorded<P>>,
    most: usize,
}

/// A message of a [`Recording`].
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
/// use zctor::test::Recording;
///
/// #[derive(Clone, Debug, PartialEq)]
/// #[actor] enum Lamp { On, Off }
/// struct LampState;
/// #[handlers] impl LampActor for LampState { fn on(&mut self) {} fn off(&mut self) {} }
///
/// let sim = Sim::new(1);
/// let recording = Recording::new();
/// let lamp = Lamp::builder(LampState).record(&recording).spawn(sim.system()).unwrap();
/// lamp.on().unwrap();
/// sim.advance(Duration::from_secs(60));
/// lamp.off().unwrap();
/// sim.run_until_idle();
/// let off = &recording.messages()[1];
/// assert_eq!((off.message(), off.kind()), (&Lamp::Off, LampKind::Off));
/// assert_eq!((off.at(), off.incarnation()), (Duration::from_secs(60), 1));
/// ```
#[derive(Clone)]
pub struct Recorded<P: Protocol> {
    message: P,
    kind: P::Kind,
    at: Duration,
    incarnation: u64,
}

impl<P: Protocol> Recorded<P> {
    /// Returns the message.
    #[must_use]
    pub fn message(&self) -> &P {
        &self.message
    }

    /// Returns the kind of the message.
    #[must_use]
    pub fn kind(&self) -> P::Kind {
        self.kind
    }

    /// Returns when the actor took the message, as the time since the first recorded
    /// start.
    #[must_use]
    pub fn at(&self) -> Duration {
        self.at
    }

    /// Returns the incarnation of the actor that handled the message. The first incarnation is 1,
    /// and each restart adds one.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }
}

impl<P: Protocol + fmt::Debug> fmt::Debug for Recorded<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recorded")
            .field("message", &self.message)
            .field("at", &self.at)
            .field("incarnation", &self.incarnation)
            .finish()
    }
}

impl<P: Protocol> Recording<P> {
    /// Makes a recording that keeps all messages.
    #[must_use]
    pub fn new() -> Recording<P> {
        Recording::latest(usize::MAX)
    }

    /// Makes a recording that keeps only the latest `most` messages.
    #[must_use]
    pub fn latest(most: usize) -> Recording<P> {
        Recording(Arc::new(Mutex::new(Inner {
            began: None,
            all: VecDeque::new(),
            most,
        })))
    }

    /// Returns the messages that were recorded so far.
    #[must_use]
    pub fn messages(&self) -> Vec<Recorded<P>>
    where
        P: Clone,
    {
        let inner = lock(&self.0);
        inner.all.iter().cloned().collect()
    }

    /// Removes all recorded messages.
    pub fn clear(&self) {
        let forgotten = std::mem::take(&mut lock(&self.0).all);
        drop(forgotten);
    }

    fn push(&self, message: P, kind: P::Kind, ctx: &Context<P>) {
        let now = ctx.cell().system.executor.now();
        let mut inner = lock(&self.0);
        let began = *inner.began.get_or_insert(now);
        inner.all.push_back(Recorded {
            message,
            kind,
            at: now.saturating_duration_since(began),
            incarnation: ctx.cell().incarnation(),
        });
        let over = inner.all.len() > inner.most;
        let oldest = if over { inner.all.pop_front() } else { None };
        drop(inner);
        drop(oldest);
    }

    /// Replays all recorded messages into `state`, in order. Returns the result of each handler.
    ///
    /// The messages are handled as in [`Direct::handle`](crate::test_kit::Direct::handle),
    /// but in one context, whose clock shows the time of each message. Messages that the state
    /// sends to itself are not handled, because the recording already contains them. The hooks
    /// `on_start` and `on_restart` are not called, not even between incarnations; to replay a
    /// single state, choose its messages by [`Recorded::incarnation`]. After a handler has failed,
    /// the other messages are still handled.
    ///
    /// # Panics
    /// If a handler panics, or has to wait for something external, such as another actor's reply.
    /// For a handler that waits, use [`replay_async`](Recording::replay_async).
    #[track_caller]
    pub fn replay<S>(&self, state: &mut S) -> Vec<Handled<P>>
    where
        P: HandledBy<S> + Clone,
        S: Send + 'static,
    {
        let mut harness = HandlerHarness::new(Vec::new());
        let mut all = Vec::new();
        for recorded in self.messages() {
            let call = harness.call(recorded.at, state, recorded.message);
            let instead = "recording.replay_async(&mut state).await";
            all.push(without_waiting::<P, _>(recorded.kind, call, instead));
        }
        all
    }

    /// Like [`replay`](Recording::replay), for handlers that wait: see
    /// [`Direct::handle_async`](crate::test_kit::Direct::handle_async).
    ///
    /// # Panics
    /// If a handler panics.
    pub async fn replay_async<S>(&self, state: &mut S) -> Vec<Handled<P>>
    where
        P: HandledBy<S> + Clone,
        S: Send + 'static,
    {
        let mut harness = HandlerHarness::new(Vec::new());
        let mut all = Vec::new();
        for recorded in self.messages() {
            let call = harness.call(recorded.at, state, recorded.message);
            all.push(call.await);
        }
        all
    }
}

impl<P: Protocol> Default for Recording<P> {
    fn default() -> Self {
        Recording::new()
    }
}

impl<P: Protocol> Clone for Recording<P> {
    fn clone(&self) -> Self {
        Recording(Arc::clone(&self.0))
    }
}

impl<P: Protocol> fmt::Debug for Recording<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let inner = lock(&self.0);
        let kinds = inner.all.iter().map(|recorded| recorded.kind.name());
        f.debug_list().entries(kinds).finish()
    }
}

/// The behavior of a state whose messages are recorded.
struct Recorder<P: Protocol, S> {
    state: Plain<S>,
    recording: Recording<P>,
}

impl<P: Protocol + Clone, S> Recorder<P, S> {
    /// Records a message. Returns it with the same reply channel.
    fn record(&self, mut envelope: P::Envelope, ctx: &Context<P>) -> P::Envelope {
        let trace = take_trace::<P>(&mut envelope);
        let kind = P::kind(&envelope);
        let mut port = PortSlot::default();
        let message = P::open_with(envelope, &mut port);
        // The actor skips a withdrawn ask.
        if !port.0.as_ref().is_some_and(|port| port.is_withdrawn()) {
            self.recording.push(message.clone(), kind, ctx);
        }
        envelope = message.seal_with(&mut port);
        put_trace::<P>(&mut envelope, trace);
        envelope
    }
}

impl<P, S> Behavior<P> for Recorder<P, S>
where
    P: HandledBy<S> + Clone,
    S: Send + 'static,
{
    const HOLDS: bool = P::HOLDS.ever();

    fn ready(&self, next: P::Kind) -> bool {
        Behavior::<P>::ready(&self.state, next)
    }

    async fn on_start(&mut self, ctx: &mut Context<P>) -> Result<(), Failure> {
        lock(&self.recording.0)
            .began
            .get_or_insert(ctx.cell().system.executor.now());
        self.state.on_start(ctx).await
    }

    async fn on_restart(&mut self, previous: Exit, ctx: &mut Context<P>) -> Result<(), Failure> {
        self.state.on_restart(previous, ctx).await
    }

    fn child(&mut self, call: FactoryCall<P>) -> AnyChild {
        self.state.child(call)
    }

    async fn on_stop(&mut self, ctx: &mut Context<P>) -> Result<(), Failure> {
        self.state.on_stop(ctx).await
    }

    fn collects(&mut self, envelope: P::Envelope, ctx: &Context<P>) -> P::Envelope {
        self.record(envelope, ctx)
    }

    async fn dispatch_batch(
        &mut self,
        batch: Batched<P>,
        ctx: &mut Context<P>,
    ) -> Result<(), Failure> {
        self.state.dispatch_batch(batch, ctx).await
    }

    async fn dispatch(
        &mut self,
        mut envelope: P::Envelope,
        ctx: &mut Context<P>,
        counters: Counters<'_>,
    ) -> Result<(), Failure> {
        // With batches, `collects` has recorded the message.
        if const { !used_options(P::VARIANTS).batch } {
            envelope = self.record(envelope, ctx);
        }
        self.state.dispatch(envelope, ctx, counters).await
    }
}

impl<P, S> Records<P, S> for Recording<P>
where
    P: HandledBy<S> + Clone,
    S: Send + 'static,
{
    fn begin(&self) -> Begin<P, S> {
        let recording = self.clone();
        Box::new(move |cell, state| boxed(cell, recording.around(state)))
    }
}

impl<P: Protocol + Clone> Recording<P> {
    fn around<S>(&self, state: S) -> Recorder<P, S> {
        Recorder {
            state: Plain(state),
            recording: self.clone(),
        }
    }

    /// Like `Counter::child(state)`, but recorded.
    pub fn child<S>(&self, state: S) -> Child<P>
    where
        P: HandledBy<S>,
        S: Send + 'static,
    {
        Child::once(self.around(state), boxed)
    }

    /// Like `Counter::child_with(state)`, but recorded.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::test::Recording;
    ///
    /// #[derive(Clone)]
    /// #[actor] enum Lamp { #[reply(())] On, Break }
    /// struct LampState;
    /// #[handlers] impl LampActor for LampState {
    ///     fn on(&mut self) {}
    ///     fn r#break(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// }
    /// #[supervisor] enum House { #[child] Hall(Lamp) }
    /// struct HouseState { recording: Recording<Lamp> }
    /// impl HouseChildren for HouseState {
    ///     fn hall(&mut self, _: &HouseHandle) -> Child<Lamp> { self.recording.child(LampState) }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::builder().quiet().build()?;
    /// let recording = Recording::new();
    /// let house = House::start(&system, HouseState { recording: recording.clone() }).wait()?;
    /// house.hall().r#break()?;
    /// house.hall().on().wait()?;
    /// let states: Vec<u64> = recording.messages().iter().map(|one| one.incarnation()).collect();
    /// assert_eq!(states, [1, 2]);
    /// # system.shutdown().wait() }
    /// ```
    pub fn child_with<S>(&self, mut state: impl FnMut() -> S + Send + 'static) -> Child<P>
    where
        P: HandledBy<S>,
        S: Send + 'static,
    {
        let recording = self.clone();
        Child::again(move || recording.around(state()), boxed)
    }
}
