//! [`Context`], the access of a handler to its actor and its system. Methods on timers, pipes,
//! monitors, children and arenas are in files of their own.

use std::any::Any;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use zctor_trace::Trace;

use crate::actor::events::local_events::{AnyLocalEvents, LocalEvents, SignalFilter};
use crate::actor::events::own_messages::Ready;
use crate::actor::kinds::durable::not_durable;
use crate::actor::kinds::effects::Effects;
use crate::actor::kinds::replicated::not_replicated;
use crate::cell::Cell;
use crate::cell::route::EntryValues;
use crate::exit::ShutdownReason;
use crate::failure::Failure;
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::stats::Stats;
use crate::mailbox::refused::Refused;
use crate::messaging::handle::Handle;
use crate::messaging::tell_error::TellError;
use crate::protocol::Protocol;
use crate::system::System;
use crate::util::platform::Instant;

/// A handler's access to its own actor and system: timers, background work, children and monitors.
///
/// To use it, add `ctx: &mut Context<P>` as the last parameter of a handler or hook. Helper
/// functions, including async ones, can take a `&Context<P>`, or a `&mut Context<P>` if they call
/// methods such as [`send_after`](Context::send_after).
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Egg { Boil, #[internal] Done }
/// struct EggState;
/// #[handlers]
/// impl EggActor for EggState {
///     fn boil(&mut self, ctx: &mut Context<Egg>) {
///         ctx.send_after(Duration::from_millis(5), Egg::Done);
///     }
///     fn done(&mut self, ctx: &mut Context<Egg>) { ctx.stop() }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let egg = Egg::spawn(&system, EggState);
/// egg.boil()?;
/// egg.stopped().wait()?;
/// # system.shutdown().wait() }
/// ```
pub struct Context<P: Protocol> {
    cell: Arc<Cell<P>>,
    /// None for most actors, which handle only mail. The outer box keeps their contexts small. The
    /// mutex is never contended, and `&mut` needs no lock: it makes a `&Context` `Send`, so that
    /// async functions can take one.
    own: Option<Box<Mutex<Own<P>>>>,
}

/// An actor's local events, and the hook that takes a durable actor's effects. It may have only one.
struct Own<P: Protocol> {
    events: Option<Box<dyn AnyLocalEvents<P>>>,
    /// Not a part of the events, whose code would then be compiled for each durable enum.
    /// A `Box<dyn Effects<P>>`. The drop of that type would be compiled for each actor.
    effects: Option<Box<dyn Any + Send>>,
}

impl<P: Protocol> Context<P> {
    #[doc(hidden)]
    pub fn new(cell: Arc<Cell<P>>) -> Context<P> {
        Context { cell, own: None }
    }

    #[doc(hidden)]
    pub fn cell(&self) -> &Arc<Cell<P>> {
        &self.cell
    }

    #[doc(hidden)]
    pub fn effects(&mut self) -> Option<&mut dyn Effects<P>> {
        inside(self.own.as_mut()?).effects()
    }

    #[doc(hidden)]
    pub fn set_effects(&mut self, effects: Box<dyn Effects<P>>) {
        Own::open(&mut self.own).effects = Some(Box::new(effects));
    }

    /// Returns a handle to this actor. Like any handle it keeps the actor alive, so an actor that
    /// stores it in its state does not stop when all other handles are dropped.
    #[must_use]
    pub fn handle(&self) -> P::Handle
    where
        P::Handle: From<Handle<P>>,
    {
        not_replicated!("handle", local);
        P::Handle::from(Handle::new(&self.cell))
    }

    /// Returns the system of this actor. The value does not keep the system running.
    #[must_use]
    pub fn system(&self) -> System {
        not_replicated!("system", local);
        System::of(&self.cell.system)
    }

    /// Returns this actor's ID.
    #[must_use]
    pub fn id(&self) -> ActorId {
        not_replicated!("id", local);
        self.cell.id
    }

    /// Returns the name that this actor was spawned under, if any.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.cell.name().map(|name| &**name)
    }

    /// Returns this actor's protocol, ID and name, as errors show them.
    #[must_use]
    pub fn label(&self) -> ActorLabel {
        not_replicated!("label", local);
        self.cell.label()
    }

    /// Returns this actor's message counts and age. The current message counts as handled.
    #[must_use]
    pub fn stats(&self) -> Stats {
        not_replicated!("stats", local);
        self.cell.any().stats()
    }

    /// Returns the time on the system's clock. Use this method instead of `Instant::now`, so that
    /// the actor also runs in simulated time.
    #[must_use]
    pub fn now(&self) -> Instant {
        not_replicated!("now", clock);
        self.cell.system.executor.now()
    }

    /// Returns the wall-clock time: see [`System::time`]. In a command of a replicated actor it is
    /// the leader's time from the log entry, which never goes back. In the handler of a durable
    /// actor's timer it is never before that timer's time.
    #[must_use]
    pub fn time(&self) -> SystemTime {
        if const { P::ZCTOR_REPLICATED }
            && let Some(entry) = EntryValues::of(&self.cell)
        {
            return entry.time();
        }
        let now = self.cell.system.executor.time();
        if const { P::ZCTOR_DURABLE }
            && let Some(own) = &self.own
            && let Some(effects) = crate::util::lock::lock(own).effects()
        {
            return effects.time(now);
        }
        now
    }

    /// Returns a random number from the system's source. In a command of a replicated actor it
    /// derives from the log entry, so all replicas draw the same numbers.
    #[must_use]
    pub fn random(&self) -> u64 {
        if const { P::ZCTOR_REPLICATED }
            && let Some(entry) = EntryValues::of(&self.cell)
        {
            return entry.random();
        }
        self.cell.system.executor.random()
    }

    /// Stops this actor gracefully. Later messages are refused, but the actor still handles its
    /// queued messages, and then runs `on_stop`. It handles no further item of its [streams](Context::attach),
    /// except those that a batch has collected already.
    pub fn stop(&self) {
        not_replicated!("stop", end);
        self.stop_itself();
    }

    fn stop_itself(&self) {
        // In `on_stop` it is too late to disown the items that a stop from outside has left.
        if let Some(own) = &self.own
            && self.cell.place() != crate::exit::Place::Stop
            && let Some(events) = &mut crate::util::lock::lock(own).events
        {
            events.all().stops_itself = true;
        }
        self.cell.note_own_stop();
        self.cell.any().stop();
    }

    /// Stops this actor like [`stop`](Context::stop), but with a reason. The actor exits with
    /// [`ExitReason::ShutdownFor`](crate::ExitReason::ShutdownFor), and a supervisor restarts it
    /// only if it is permanent. This corresponds to OTP's exit reason `{shutdown, Term}`. If you
    /// call it several times, the first reason is kept.
    ///
    /// To shut down all actors, use [`System::shutdown`](crate::System::shutdown).
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// #[actor] enum Guest { Leave }
    /// struct GuestState;
    /// #[handlers] impl GuestActor for GuestState {
    ///     fn leave(&mut self, ctx: &mut Context<Guest>) { ctx.shut_down("it is late") }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let guest = Guest::spawn(&system, GuestState);
    /// guest.leave()?;
    /// assert_eq!(guest.stopped().wait()?.to_string(), "was shut down: it is late");
    /// # system.shutdown().wait() }
    /// ```
    #[doc(alias = "shutdown")]
    #[doc(alias = "stop_with_reason")]
    pub fn shut_down(&mut self, reason: impl Into<Arc<str>>) {
        not_replicated!("shut_down", end);
        not_durable!("shut_down", end);
        let (_, own) = self.parts();
        own.shutdown_reason
            .get_or_insert_with(|| Box::new(ShutdownReason::Said(reason.into())));
        self.stop_itself();
    }

    /// Takes the reason for which the actor shuts itself down, if it does.
    pub(crate) fn take_leaving(&mut self) -> Option<Box<ShutdownReason>> {
        self.parts_if_any()?.1.shutdown_reason.take()
    }

    /// Returns a copy of that reason.
    pub(super) fn leaving(&self) -> Option<Box<ShutdownReason>> {
        let mut own = crate::util::lock::lock(self.own.as_ref()?);
        own.events.as_mut()?.all().shutdown_reason.clone()
    }

    /// Crashes this actor with `error` when the current handler or hook has returned: queued
    /// messages are not handled, and `on_stop` does not run. Use it in code that cannot return an
    /// `Err`, such as a helper function of a handler.
    ///
    /// The return value of the handler is still sent as the reply of an ask. (If the handler
    /// returns an `Err`, the caller gets [`AskError::Crashed`](crate::AskError::Crashed).) After
    /// several calls the first error is reported, unless the handler returns an `Err` itself.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Scale { #[reply(u32)] Weigh(u32) }
    /// struct ScaleState { limit: u32 }
    /// #[handlers]
    /// impl ScaleActor for ScaleState {
    ///     fn weigh(&mut self, value: u32, ctx: &mut Context<Scale>) -> u32 {
    ///         if value > self.limit {
    ///             ctx.fail(Failure::msg("the spring is broken"));
    ///         }
    ///         value
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let scale = Scale::spawn(&system, ScaleState { limit: 10 });
    /// assert_eq!(scale.weigh(11).wait()?, 11);
    /// let reason = scale.stopped().wait()?;
    /// assert_eq!(reason.to_string(), "crashed in the handler of `Weigh`: the spring is broken");
    /// # system.shutdown().wait() }
    /// ```
    pub fn fail(&mut self, error: impl Into<Failure>) {
        not_replicated!("fail", end);
        not_durable!("fail", fail);
        let error = error.into();
        self.cell.note_failure(&error);
        self.parts().1.failure.get_or_insert(error);
        self.cell.set_failed();
        zctor_trace::mark_failed();
    }

    /// Sends `message` to this actor. Use it to split long work into steps, for example with an
    /// `#[internal]` variant for each step.
    ///
    /// The message does not count against the mailbox's capacity. After each such message, the
    /// actor handles one from the mailbox, if there is one. `#[latest]` replaces an earlier message of
    /// this method, and `#[priority(high)]` has no effect here. The hook `ready` is called as for any other
    /// message.
    ///
    /// # Errors
    /// After [`stop`](Context::stop) in the same handler, and in `on_stop`. Also if the actor is stopping and is
    /// handling a message of this method, because a loop of such messages would never stop. While the caller of a
    /// deferred ask waits, the loop may continue for as long as [background work](Context::spawn).
    ///
    /// The error contains the message. Returning it from a handler does not crash the actor.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor(mailbox = 1)]
    /// enum Countdown { Count(u32) }
    /// struct CountdownState;
    /// #[handlers]
    /// impl CountdownActor for CountdownState {
    ///     fn count(&mut self, value: u32, ctx: &mut Context<Countdown>) -> Result<(), Failure> {
    ///         match value.checked_sub(1) {
    ///             Some(less) => ctx.send(Countdown::Count(less))?,
    ///             None => ctx.stop(),
    ///         }
    ///         Ok(())
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let countdown = Countdown::spawn(&system, CountdownState);
    /// countdown.count(10).wait()?;
    /// assert!(countdown.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn send(&mut self, message: P) -> Result<(), TellError<P>> {
        not_replicated!("send", effect);
        if let Some(effects) = self.effects() {
            effects.send(message);
            return Ok(());
        }
        let mut envelope = message.seal();
        if self.cell.mailbox.is_closed() && !self.takes_own_message() {
            return Err(TellError::new(&self.cell, Refused::Closed, envelope));
        }
        self.cell
            .stamp_own(&mut envelope, Trace::current().linked());
        let (cell, own) = self.parts();
        own.sent.push(cell, envelope);
        cell.set_own_waiting(own.sent.len());
        Ok(())
    }

    /// Returns the cell and the local events, which are allocated at the first call.
    pub(crate) fn parts(&mut self) -> (&Arc<Cell<P>>, &mut LocalEvents<P>) {
        let events = &mut Own::open(&mut self.own).events;
        let events = events.get_or_insert_with(|| LocalEvents::open(&self.cell));
        (&self.cell, events.all())
    }

    /// Like [`parts`](Context::parts), but returns None if there are no local events yet.
    #[doc(hidden)]
    pub fn parts_if_any(&mut self) -> Option<(&Arc<Cell<P>>, &mut LocalEvents<P>)> {
        let own = self.own.as_mut()?;
        Some((&self.cell, inside(own).events.as_mut()?.all()))
    }

    /// Like [`parts_if_any`](Context::parts_if_any), for code that is to be compiled only for actors with such events.
    pub(crate) fn events_if_any(&mut self) -> Option<(&Arc<Cell<P>>, &mut dyn AnyLocalEvents<P>)> {
        let own = self.own.as_mut()?;
        Some((&self.cell, &mut **inside(own).events.as_mut()?))
    }

    /// Returns whether there may be a message that does not come from the mailbox.
    #[inline]
    pub(crate) fn has_own(&self) -> bool {
        self.own.is_some()
    }

    /// Returns whether the actor has a pipe, a stream, or a message to itself.
    #[doc(hidden)]
    pub fn has_own_work(&mut self) -> bool {
        self.parts_if_any()
            .is_some_and(|(_, own)| !own.pipes.is_empty() || !own.sent.is_empty())
    }

    /// Called before messages from the mailbox are handled.
    #[inline]
    pub(crate) fn count_mail(&mut self, messages: u64) {
        if let Some((cell, own)) = self.events_if_any() {
            own.count_mail(cell, messages);
        }
    }

    /// Returns whether notices wait for the messages that were sent before them.
    pub(crate) fn has_notices(&mut self) -> bool {
        self.parts_if_any()
            .is_some_and(|(_, own)| own.has_notices())
    }

    /// Returns the next message that does not come from the mailbox: see [`AnyLocalEvents::next`].
    pub(crate) fn next_own(
        &mut self,
        signals: SignalFilter,
        no_mail: bool,
        ready: Option<Ready<'_, P>>,
    ) -> Option<P::Envelope> {
        let events = inside(self.own.as_mut()?).events.as_mut()?;
        events.next(&self.cell, signals, no_mail, ready)
    }

    /// Takes the error of [`fail`](Context::fail).
    #[doc(hidden)]
    pub fn take_failure(&mut self) -> Option<Failure> {
        if !self.cell.has_failed() {
            return None;
        }
        self.parts_if_any()?.1.failure.take()
    }
}

/// Returns the value behind the mutex, without a lock.
#[inline]
fn inside<T>(mutex: &mut Mutex<T>) -> &mut T {
    mutex.get_mut().unwrap_or_else(PoisonError::into_inner)
}

impl<P: Protocol> Own<P> {
    fn effects(&mut self) -> Option<&mut dyn Effects<P>> {
        let effects = self.effects.as_mut()?.downcast_mut::<Box<dyn Effects<P>>>();
        Some(&mut **effects?)
    }

    fn open(slot: &mut Option<Box<Mutex<Own<P>>>>) -> &mut Own<P> {
        let empty = || Own {
            events: None,
            effects: None,
        };
        inside(slot.get_or_insert_with(|| Box::new(Mutex::new(empty()))))
    }
}

impl<P: Protocol> crate::system::Sealed for Context<P> {}

impl<P: Protocol> Drop for Context<P> {
    fn drop(&mut self) {
        if let Some(own) = self.own.take() {
            let own = own.into_inner().unwrap_or_else(PoisonError::into_inner);
            if let Some(events) = own.events {
                events.close(&self.cell);
            }
            crate::util::catch_panic::dispose(own.effects);
        }
        self.cell.empty_scratch();
    }
}

impl<P: Protocol> fmt::Debug for Context<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Context({})", self.cell.label())
    }
}
