//! Actors that their first message starts: the public interface. `activation.rs` connects it with
//! the message loop, and `cells/demand.rs` has the protocol.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::task::Waker;
use std::time::Duration;

use zctor_runtime::internals::{
    ASKED, Cell, Core, IDLE, KeySet, LoopEnd, MessageLoop, OnDemand as _,
};
use zctor_runtime::{ActorId, ActorLabel, ExitReason, Failure, Handle, Protocol, System};

use crate::activation::Erased;
use crate::cells::demand::Demand;
use crate::cells::unstarted::UnstartedMail;

/// The policy of one [`OnDemand`] actor: how it gets its state, and when it stops.
///
/// The runtime never overlaps two activations. It calls [`deactivated`](Activator::deactivated) for
/// each one, even for one that is killed or stopped before the future of
/// [`activate`](Activator::activate) is polled. A panic in `activate` or `idle` crashes the
/// activation. Other panics are ignored.
pub trait Activator: Sized + Send + Sync + 'static {
    /// The enum of the actor's messages.
    type Protocol: Protocol;

    /// Makes the state of an activation, and passes it to [`OnDemand::run`]. The future runs in the
    /// actor's task while messages queue up. It is dropped if the actor is killed, or is stopped
    /// while no message waits. A kill leads to another attempt, so give the future a timeout.
    ///
    /// # Errors
    /// An error crashes the activation. The queued messages are dropped, and their callers get
    /// [`AskError::Stopped`](zctor_runtime::AskError::Stopped) with the error as its source.
    fn activate(actor: OnDemand<Self>) -> impl Future<Output = Result<Activation, Failure>> + Send;

    /// Returns the text that identifies the actor in errors and traces. The label has it in
    /// brackets, as in `Room[7]`. It must be short and have no control characters, and making it
    /// must take no lock.
    fn key(&self) -> Option<String> {
        None
    }

    /// Returns the actors with which this one stops in a shutdown.
    #[doc(hidden)]
    fn key_set(&self) -> Option<&KeySet> {
        None
    }

    /// Decides whether a message may wake an inactive actor. It is not asked for messages that
    /// arrive while an activation is ending, and a shutdown may refuse a message that it admits.
    ///
    /// It runs on the sender's thread under a lock of the actor. So it must not block, call this
    /// actor, or take a lock under which you call [`Unused::end`].
    ///
    /// # Errors
    /// The reason for the sender, which gets
    /// [`AskError::Unavailable`](zctor_runtime::AskError::Unavailable) or its message back.
    fn admit(&self) -> Result<(), String> {
        Ok(())
    }

    /// Called in the actor's task between messages, whenever the task gives up its thread, and
    /// after [`OnDemand::ask_to_stop`].
    fn idle(actor: &OnDemand<Self>, idle: Idle<'_>) {
        let _ = (actor, idle);
    }

    /// Called when an activation has ended, and its state is dropped. If messages are left, the
    /// next activation begins immediately, so put a backoff into `activate`.
    fn deactivated(actor: &OnDemand<Self>, reason: &ExitReason) {
        let _ = (actor, reason);
    }

    /// Called after [`deactivated`](Activator::deactivated). If the activation has crashed before its first message,
    /// its asks have failed, and `tells` messages are left. Returns true if the next activation gets them.
    /// After any other exit `tells` is zero, and the result has no effect.
    #[doc(hidden)]
    fn keeps_tells(actor: &OnDemand<Self>, tells: usize) -> bool {
        let _ = (actor, tells);
        false
    }

    /// Called when the last handle of an inactive actor was dropped. If a table makes handles with
    /// [`OnDemand::handle`], call [`Unused::end`] and remove the entry under the table's lock. This
    /// runs in the drop of the handle, so never drop a handle under that lock.
    fn release(&self, unused: &mut Unused<'_>) {
        unused.end();
    }
}

/// An actor that its first message starts, and whose handles outlive its state.
///
/// The actor has one mailbox and one ID for all of its *activations*, each of which has a new
/// state. When an activation stops, crashes or is killed, the remaining and all later messages go
/// to the next one, in order. Messages to an active actor cost the same as messages to a spawned
/// actor.
///
/// An inactive actor has no state and is not in the system's list of actors. This value does not
/// count as a handle.
///
/// The handles of such an actor differ from others:
///
/// - [`stop`](Handle::stop), [`kill`](Handle::kill) and [`stopped`](Handle::stopped) refer to the
///   current activation, and [`started`](Handle::started) begins one.
/// - Dropping the last handle does not stop an activation. Stop it in [`Activator::idle`].
/// - A killed activation that blocks its thread is waited for, however long that takes, because the
///   next one must not run concurrently with it. Only a shutdown abandons the blocked activation.
///
/// If an activation crashes before it has handled a message, the queued messages are dropped, as
/// after an error of [`Activator::activate`].
///
/// # Examples
///
/// A counter that starts again at zero after a stop:
///
/// ```
/// use zctor::extend::{Activation, Activator, OnDemand};
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Counter {
///     #[reply(u32)]
///     Next,
/// }
/// struct CounterState(u32);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn next(&mut self) -> u32 { self.0 += 1; self.0 }
/// }
///
/// struct FromZero;
///
/// impl Activator for FromZero {
///     type Protocol = Counter;
///
///     async fn activate(actor: OnDemand<Self>) -> Result<Activation, Failure> {
///         Ok(actor.run(CounterState(0)))
///     }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let (_, handle) = OnDemand::new(&system, FromZero);
/// let counter = CounterHandle::from(handle);
/// assert_eq!(system.actor_count(), 0);
/// assert_eq!(counter.next().wait()?, 1);
/// assert_eq!(counter.next().wait()?, 2);
/// counter.stop();
/// assert_eq!(counter.next().wait()?, 1);
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "virtual actor")]
#[doc(alias = "passivation")]
pub struct OnDemand<A: Activator> {
    pub(crate) cell: Arc<Cell<A::Protocol>>,
    activator: PhantomData<fn() -> A>,
}

impl<A: Activator> OnDemand<A> {
    /// Returns an inactive actor and its first handle.
    pub fn new(system: &System, activator: A) -> (OnDemand<A>, Handle<A::Protocol>) {
        const {
            assert!(
                A::Protocol::SUPERVISES.is_none(),
                "a supervisor cannot be started on demand"
            );
        }
        let demand = |actor| Box::new(Demand::new(actor, Box::new(Erased(activator)))) as _;
        let cell = Cell::inactive(Arc::clone(system.inner()), demand);
        (OnDemand::of(Arc::clone(&cell)), Handle::first(cell))
    }

    pub(crate) fn of(cell: Arc<Cell<A::Protocol>>) -> OnDemand<A> {
        let activator = PhantomData;
        OnDemand { cell, activator }
    }

    #[inline]
    pub(crate) fn demand(&self) -> &Demand {
        Demand::of(&self.cell).expect("`new` has made the cell")
    }

    /// Returns the activator that [`new`](OnDemand::new) was given.
    #[must_use]
    #[inline]
    pub fn activator(&self) -> &A {
        let activator: &dyn Any = &*self.demand().activator;
        let Erased(activator) = activator.downcast_ref().expect("`new` was given this type");
        activator
    }

    /// Returns another handle. After [`Unused::end`] has returned true, it refuses all messages.
    #[must_use]
    #[inline]
    pub fn handle(&self) -> Handle<A::Protocol> {
        Handle::new(&self.cell)
    }

    /// Returns the actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.cell.id
    }

    /// Returns the actor's label, as errors show it.
    #[must_use]
    pub fn label(&self) -> ActorLabel {
        self.cell.label()
    }

    /// Returns true from the first message of an activation until the actor has no state and no
    /// message any more.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.demand().is_active()
    }

    /// Asks an idle actor to stop. The actor then calls [`Activator::idle`] with [`Idle::is_asked`]
    /// before it handles another message, unless its activation ends first.
    ///
    /// Returns the actor's waker. Wake it when you hold no lock that your activator takes.
    ///
    /// Returns `None` if the actor is inactive, in a handler, [busy](Idle::is_busy), or was already
    /// asked. An active actor then calls `idle` again later, and that call sees what you have
    /// stored with `SeqCst` before this one.
    #[must_use = "the actor does not answer until it is woken"]
    pub fn ask_to_stop(&self) -> Option<Waker> {
        let rest = &self.cell.rest;
        let is_asked = self.cell.mailbox.load() == 0
            && rest.compare_exchange(IDLE, ASKED, SeqCst, SeqCst).is_ok();
        is_asked.then(|| self.cell.task_context().waker().clone())
    }

    /// Returns the length of the longest known chain of actors that has waited for this actor since
    /// it was last idle. When it grows, the future of [`Activator::activate`] is polled again.
    #[doc(hidden)]
    #[must_use]
    #[inline]
    pub fn depth(&self) -> u8 {
        self.demand().depth.load(Relaxed)
    }

    /// Skips the queued asks that are withdrawn. With a `refusal`, the other callers get
    /// `AskError::Unavailable`, and their number is returned. It stops at the first message that
    /// stays, and a tell always stays. Call it only in [`Activator::activate`].
    #[doc(hidden)]
    pub fn shed_asks(&self, refusal: Option<&str>) -> u64 {
        self.cell.shed_asks(self.demand(), refusal)
    }

    /// Returns an activation that ends without a state, unless a message is queued or
    /// [`Handle::started`] has waited for this one. [`Activator::activate`] must return the result.
    #[doc(hidden)]
    #[must_use]
    pub fn end_if_unneeded(&self) -> Option<Activation> {
        let ends = self.demand().close_if_unneeded(&*self.cell);
        ends.then(|| Activation(Box::pin(async { LoopEnd::Orderly })))
    }
}

impl<A: Activator> Clone for OnDemand<A> {
    fn clone(&self) -> Self {
        OnDemand::of(Arc::clone(&self.cell))
    }
}

impl<A: Activator> fmt::Debug for OnDemand<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OnDemand({})", self.label())
    }
}

/// A state that is ready to handle messages: see [`OnDemand::run`].
#[must_use = "it does nothing unless `Activator::activate` returns it"]
pub struct Activation(pub(crate) MessageLoop);

impl fmt::Debug for Activation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Activation")
    }
}

/// An activation between two messages: see [`Activator::idle`].
pub struct Idle<'a> {
    pub(crate) messages: u8,
    pub(crate) is_asked: bool,
    pub(crate) is_busy: bool,
    pub(crate) close: &'a mut dyn FnMut() -> bool,
}

impl Idle<'_> {
    /// Returns how many messages the actor has taken from its mailbox since the last call. Its own
    /// messages, such as those of timers, do not count.
    #[must_use]
    pub fn messages(&self) -> u32 {
        self.messages.into()
    }

    /// Returns true if this call is the answer to [`OnDemand::ask_to_stop`].
    #[must_use]
    pub fn is_asked(&self) -> bool {
        self.is_asked
    }

    /// Returns true if a stop would interrupt work: the actor has queued messages, a running pipe
    /// or stream, or a deferred reply whose caller still waits. Timers do not count.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        self.is_busy
    }

    /// Stops the activation, unless it is busy or a message has just arrived. Returns true if it
    /// stops: `on_stop` runs, and later messages go to the next activation.
    pub fn stop(self) -> bool {
        !self.is_busy && (self.close)()
    }
}

impl fmt::Debug for Idle<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Idle")
            .field("messages", &self.messages)
            .field("is_asked", &self.is_asked)
            .field("is_busy", &self.is_busy)
            .finish()
    }
}

/// An inactive actor whose last handle was dropped: see [`Activator::release`].
pub struct Unused<'a> {
    pub(crate) core: &'a Core,
    pub(crate) has_ended: bool,
    /// The time for which the actor must stay, because its guards have a state.
    pub(crate) kept_for: Duration,
}

impl Unused<'_> {
    /// Ends the actor permanently and returns true, unless it has a new handle by now. It returns
    /// true only once for each actor.
    ///
    /// It also returns false while a rate limit of the actor is not refilled, or a circuit breaker has recent
    /// failures, because a new actor would have new guards. [`Activator::release`] is called again after that.
    pub fn end(&mut self) -> bool {
        let demand = Demand::of(self.core);
        let executor = self.core.executor();
        let is_unused =
            || !self.core.has_holders() && demand.is_some_and(|demand| !demand.is_active());
        if !self.has_ended && !self.core.refuses_starts() && !executor.is_terminated() {
            let matters_for = self
                .core
                .guards()
                .map_or(Duration::ZERO, |it| it.matter_for());
            if !matters_for.is_zero() {
                self.kept_for = if is_unused() {
                    matters_for
                } else {
                    Duration::ZERO
                };
                return false;
            }
        }
        let ends = demand.is_some_and(|demand| demand.end_unused(self.core));
        self.has_ended |= ends;
        ends
    }
}

impl fmt::Debug for Unused<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Unused({})", self.core.label())
    }
}
