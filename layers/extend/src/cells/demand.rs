//! The cell of an actor that is started on demand, and outlives its activations.
//!
//! ```text
//!             a message                     stop, idle stop, crash, kill
//! Inactive ─────────────▶ Active, open ───────────────────────────────▶ Active, closed
//!    ▲ │                        ▲ mail is left, or was parked                 │
//!    │ │ last handle dropped    └─────────────────────────────────────────────┤
//!    │ └────────────▶ Ended                                   no mail is left │
//!    └────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! A message to an open mailbox takes the path of any other message. Only a sender that finds the
//! mailbox closed comes here, and takes the lock. If the actor is inactive, the sender opens the
//! mailbox. If an activation is ending, the sender *parks* its message, because that activation
//! must not see it. The task moves the parked messages into the mailbox before it opens the mailbox
//! again, both under the lock, so no later message overtakes them.
//!
//! Any thread may close the mailbox, but it is opened only under the lock. An active actor is in
//! the registry and counts as a holder. The task lives from the first activation until `Ended`, and
//! is paused in between, like the task of a supervised child.
//!
//! Seven flags of `State` refine the diagram. They change only under the lock, and each field says
//! when its flag is set and cleared.
//!
//! | flag | where in the diagram | meaning |
//! |---|---|---|
//! | `has_task` | from the first `Active` on | the task needs a wake, and no spawn |
//! | `is_due` | entering `Active` | the paused task has an activation to run |
//! | `must_yield` | from `closed` back to `open` | other tasks run first |
//! | `is_awaited` | `Active, open` | this activation starts even without a message |
//! | `is_wanted` | `Active, closed` | another activation follows even without a message |
//! | `is_draining` | `Active, closed` | the task waits for senders that are about to park |
//! | `is_released` | `Ended` | the last holder is gone |

use std::any::Any;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicU8, AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::task::{Context, Poll};

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    AWAKE, AnyActor, Core, FAILED, FAILED_EARLY, FINAL, KILLED, KILLED_BELOW, KeySet, MessageLoop,
    Meter, NotRegistered, OnDemand, Parking, Refused, Restarter, RouteError, SHUTDOWN, Scope,
    Ticket, ask_depth,
};
use zctor_runtime::{EventKind, EventKinds, Exit, ExitKind, ExitReason, Place, ShutdownReason};

/// An `Activator`, with the steps that depend on its protocol.
pub(crate) trait AnyActivator: Parking + Any + Send + Sync {
    fn key(&self) -> Option<String>;
    fn key_set(&self) -> Option<&KeySet>;
    fn admit(&self) -> Result<(), String>;
    fn spawn_task(&self, actor: Arc<dyn AnyActor>);
    fn activation(&self, actor: Arc<dyn AnyActor>) -> MessageLoop;
    /// Tells the activator, and calls `leave_mail`.
    fn deactivate(&self, actor: Arc<dyn AnyActor>, reason: &ExitReason, has_worked: bool);
    /// Tells the activator, and drops the parked messages.
    fn abandon(&self, actor: Arc<dyn AnyActor>, reason: &ExitReason, parked: Option<Parked>);
    fn release(&self, core: &Core);
}

/// A queue of envelopes: see `deliver_parked.rs`.
pub(crate) type Parked = Box<dyn Any + Send>;

pub(crate) struct Demand {
    pub(crate) activator: Box<dyn AnyActivator>,
    actor: Weak<dyn AnyActor>,
    state: Mutex<State>,
    /// The number of activations that have begun. Written under the lock.
    activations: AtomicU64,
    /// The deferred replies whose callers still wait.
    open_replies: AtomicU32,
    /// The greatest [depth](ask_depth) of the asks that have waited for the actor since it was idle.
    pub(crate) depth: AtomicU8,
}

#[derive(Default)]
pub(crate) struct State {
    phase: Phase,
    /// Set by the first activation, which spawns the task. Never cleared: later activations only wake that task.
    has_task: bool,
    /// Set when an activation begins that the paused task has to run, and cleared when `take_next` takes it.
    /// Without this flag, any wake of the task would run an activation.
    is_due: bool,
    /// Set when an activation directly follows another one. `take_next` clears it and yields once, so that an actor
    /// that keeps stopping cannot starve other tasks.
    must_yield: bool,
    /// Set when `Handle::started` is called while an activation is ending. The next activation then begins even
    /// without a message, and `begin` moves this flag to `is_awaited`.
    is_wanted: bool,
    /// Set when `Handle::started` waits for the current activation, and reset when the next one begins. Without
    /// this flag, `close_if_unneeded` would give up the start because no message is queued.
    is_awaited: bool,
    /// Set when `end_unused` ends an actor that has no holder. Never cleared, so the actor is released only once.
    is_released: bool,
    /// The number of the last activation whose `on_start` has returned.
    started: u64,
    /// The number of the last activation that has ended without a state because it was not needed.
    given_up: u64,
    /// The number of messages that the earlier activations have handled.
    handled: u64,
    last_reason: Option<ExitReason>,
    /// The number of senders that are making a message which they will park.
    pub(super) makers: u32,
    /// Set while the task waits for `makers` to reach zero. Further senders then retry for a while before they
    /// become makers, because a steady stream of makers would keep the task waiting.
    pub(crate) is_draining: bool,
    pub(super) parked: Option<Parked>,
}

impl State {
    pub(super) fn has_ended(&self) -> bool {
        self.phase == Phase::Ended
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Inactive,
    Active,
    Ended,
}

/// The next step for a sender that has found the mailbox closed.
pub(crate) enum Entry<'a> {
    /// The mailbox is open now. If the sender has opened it, the drop of the value runs the task.
    Open(Option<Begun<'a>>),
    /// An activation is ending.
    Park(MutexGuard<'a, State>),
}

/// An activation that the task does not know of yet. The sender queues its message first, so that
/// the activation does not find an empty mailbox.
pub(crate) struct Begun<'a> {
    demand: &'a Demand,
    actor: Arc<dyn AnyActor>,
    has_task: bool,
}

impl Drop for Begun<'_> {
    fn drop(&mut self) {
        if self.has_task {
            self.actor.core().wake();
        } else {
            self.demand.activator.spawn_task(Arc::clone(&self.actor));
        }
    }
}

impl Restarter for Demand {
    fn incarnation(&self) -> u64 {
        self.activations().max(1)
    }

    /// An activation that has ended in order is no reason to call `on_restart`.
    fn previous(&self, core: &Core) -> Option<Exit> {
        let last = self.activations().checked_sub(1).filter(|last| *last > 0)?;
        let reason = self.state().last_reason.clone()?;
        (!reason.is_orderly()).then(|| Exit::new(core.label(), last, reason))
    }

    fn set_started(&self, core: &Core) {
        self.state().started = self.activations();
        core.stage.set_started();
    }

    fn restarts_after(&self, _: &Core, _: ExitKind) -> bool {
        true
    }

    fn pause(&self, core: &Core, reason: ExitReason) -> ExitReason {
        core.rest.store(AWAKE, Release);
        let sets = EventKinds::STOPS | EventKinds::of_reason(&reason);
        core.record(sets, || EventKind::Stopped(reason.clone()));
        if core.is_watched() {
            let exit = Exit::new(core.label(), self.activations(), reason.clone());
            core.announce(Scope::Incarnation, &exit);
        }
        core.stage.reset_started();
        let has_worked = self.state().handled != core.handled.load(Relaxed);
        self.activator.deactivate(self.actor(), &reason, has_worked);
        // The actor may be released long after a crash, and must not report that crash again.
        ExitReason::Normal
    }

    fn take_next(&self, core: &Core, is_final: bool) -> Option<MessageLoop> {
        if is_final {
            return None;
        }
        let mut state = self.state();
        if std::mem::take(&mut state.must_yield) {
            drop(state);
            core.wake();
            return None;
        }
        let is_due = std::mem::take(&mut state.is_due);
        drop(state);
        is_due.then(|| self.activator.activation(self.actor()))
    }
}

impl OnDemand for Demand {
    fn actor(&self) -> Arc<dyn AnyActor> {
        let actor = self.actor.upgrade();
        actor.expect("the caller has borrowed this from the cell")
    }

    fn activations(&self) -> u64 {
        self.activations.load(Acquire)
    }

    fn is_active(&self) -> bool {
        self.state().phase == Phase::Active
    }

    /// Returns the key for the actor's label. Its text is the user's code.
    fn key(&self) -> Option<Arc<str>> {
        catch_panic::catch(|| self.activator.key())?.map(Arc::from)
    }

    fn note_waiting_caller(&self, core: &Core) {
        let depth = ask_depth::current();
        if depth > self.depth.load(Relaxed) {
            self.depth.fetch_max(depth, Relaxed);
            if matches!(core.place(), Place::State) {
                // The activator may start it sooner now.
                core.wake();
            }
        }
    }

    /// Sets the flag of the shutdown under the lock, so that the task cannot open the mailbox after
    /// the shutdown has closed it.
    fn shut_down(&self, core: &Core) {
        if let Some(keys) = self.key_set() {
            keys.close(&core.system);
        }
        let _state = self.state();
        core.set_flags(SHUTDOWN);
    }

    /// Called when the actor ends permanently. If it is active, its system has ended.
    fn end(&self, core: &Core, reason: &ExitReason) {
        let mut state = self.state();
        if std::mem::replace(&mut state.phase, Phase::Ended) != Phase::Active {
            return;
        }
        let parked = state.parked.take();
        let earlier = state.last_reason.replace(reason.clone());
        drop(state);
        catch_panic::dispose(earlier);
        self.activator.abandon(self.actor(), reason, parked);
        core.release();
    }

    fn want(&self, actor: &dyn AnyActor) -> Result<u64, ExitReason> {
        match self.enter(actor) {
            Ok(Entry::Open(begun)) => {
                let mut state = self.state();
                // `close_if_unneeded` may have come between the two locks.
                let is_too_late = begun.is_none() && state.given_up == self.activations();
                state.is_awaited = true;
                let number = self.activations();
                drop(state);
                if is_too_late {
                    self.want(actor)
                } else {
                    Ok(number)
                }
            }
            Ok(Entry::Park(mut state)) => {
                state.is_wanted = true;
                Ok(self.activations() + 1)
            }
            Err(Refused::Remote(problem)) => {
                let why = ShutdownReason::Said(match *problem {
                    RouteError::Unavailable(why) => why.into(),
                    other => other.to_string().into(),
                });
                Err(ExitReason::ShutdownFor(Box::new(why)))
            }
            Err(_) => Err(ExitReason::Shutdown),
        }
    }

    fn poll_started(
        &self,
        core: &Core,
        number: u64,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<Result<(), ExitReason>> {
        core.stage.poll_until(ticket, cx, &|| {
            let state = self.state();
            if state.started >= number {
                return Some(Ok(()));
            }
            self.end_of(&state, number).map(Err)
        })
    }

    fn poll_ended(
        &self,
        core: &Core,
        number: u64,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<ExitReason> {
        let ended = || self.end_of(&self.state(), number);
        core.stage.poll_until(ticket, cx, &ended)
    }

    fn key_set(&self) -> Option<&KeySet> {
        self.activator.key_set()
    }

    fn parking(&self) -> &dyn Parking {
        &*self.activator
    }

    fn open_replies(&self) -> &AtomicU32 {
        &self.open_replies
    }

    fn release(&self, core: &Core) {
        self.activator.release(core);
    }
}

impl Demand {
    #[inline]
    pub(crate) fn of(core: &Core) -> Option<&Demand> {
        (core.on_demand()? as &dyn Any).downcast_ref()
    }

    pub(crate) fn new(actor: Weak<dyn AnyActor>, activator: Box<dyn AnyActivator>) -> Demand {
        Demand {
            activator,
            actor,
            state: Mutex::default(),
            activations: AtomicU64::new(0),
            open_replies: AtomicU32::new(0),
            depth: AtomicU8::new(0),
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Begins an activation, unless there is one.
    pub(crate) fn enter(&self, actor: &dyn AnyActor) -> Result<Entry<'_>, Refused> {
        let mut state = self.state();
        match state.phase {
            Phase::Active if !actor.mailbox_state().is_closed() => Ok(Entry::Open(None)),
            Phase::Active if !actor.has_flag(SHUTDOWN) => Ok(Entry::Park(state)),
            Phase::Active | Phase::Ended => Err(Refused::Closed),
            Phase::Inactive if actor.refuses_starts() => Err(Refused::Closed),
            Phase::Inactive => {
                let admitted = catch_panic::catch(|| self.activator.admit());
                let admitted = admitted.unwrap_or_else(|| Err("`admit` panicked".to_owned()));
                admitted.map_err(RouteError::Unavailable)?;
                let (actor, has_task) = (self.actor(), state.has_task);
                register(&actor, has_task)?;
                actor.add_holder();
                state.has_task = true;
                self.begin(&mut state, &*actor);
                state.is_due = has_task;
                Ok(Entry::Open(Some(Begun {
                    demand: self,
                    actor,
                    has_task,
                })))
            }
        }
    }

    fn begin(&self, state: &mut State, actor: &dyn AnyActor) {
        // A kill or a failure from before this activation must not end it, so their flags are cleared.
        let over = KILLED | KILLED_BELOW | FAILED | FAILED_EARLY;
        if actor.has_flag(over) && !actor.is_final() {
            actor.flags.fetch_and(!over, AcqRel);
            *lock(&actor.links().kill_reason) = None;
        }
        state.handled = actor.handled.load(Relaxed);
        self.activations.store(self.activations() + 1, Release);
        (state.phase, state.is_due) = (Phase::Active, true);
        state.is_awaited = std::mem::take(&mut state.is_wanted);
        // During a shutdown the activation handles the mail that was accepted, and stops.
        if !actor.has_flag(SHUTDOWN) {
            actor.mailbox_state().reopen();
        }
    }

    /// Notes a message that counts as handled, although it does not show that the activation works.
    pub(super) fn discount_message(&self) {
        self.state().handled += 1;
    }

    /// Closes the mailbox of an activation without a state, unless a message or a caller needs it.
    pub(crate) fn close_if_unneeded(&self, actor: &dyn AnyActor) -> bool {
        let mut state = self.state();
        let is_unneeded = !state.is_awaited && actor.queued() == 0;
        let closes = is_unneeded && actor.mailbox_state().close_if_drained();
        if closes {
            state.given_up = self.activations();
        }
        closes
    }

    /// Begins the next activation if there is mail, and else makes the actor inactive. The mailbox
    /// is closed, and has the messages that were parked.
    pub(super) fn settle(
        &self,
        mut state: MutexGuard<'_, State>,
        actor: &dyn AnyActor,
        reason: &ExitReason,
    ) {
        // `on_restart` of the next state is about the last state, so a start that was given up must
        // not hide a crash.
        let earlier = match state.given_up == self.activations() {
            true => None,
            false => state.last_reason.replace(reason.clone()),
        };
        // The count may include a sender that is about to be refused by the closed mailbox. That
        // sender comes here next, so the activation is needed anyway.
        let is_needed = actor.queued() > 0 || state.is_wanted;
        if is_needed {
            self.begin(&mut state, actor);
            state.must_yield = true;
        } else {
            state.phase = Phase::Inactive;
            self.depth.store(0, Relaxed);
            actor.measure(Meter::ended);
            actor.system.registry.remove(actor.id, None);
        }
        drop(state);
        catch_panic::dispose(earlier);
        actor.stage.notify();
        // The mail may have been dropped, so senders that wait for a free slot try again.
        if let Some(room) = actor.room() {
            room.close();
        }
        if !is_needed {
            actor.release();
        }
    }

    /// Ends an actor that has no holder. Returns true only once.
    pub(crate) fn end_unused(&self, core: &Core) -> bool {
        let mut state = self.state();
        if state.phase == Phase::Active || state.is_released || core.has_holders() {
            return false;
        }
        (state.phase, state.is_released) = (Phase::Ended, true);
        true
    }

    /// Completes [`end_unused`](Demand::end_unused), outside the locks of the activator.
    pub(crate) fn finish_unused(&self, core: &Core) {
        // The end of each activation was recorded already.
        core.stage.set_end_recorded();
        core.set_flags(FINAL);
        let has_task = self.state().has_task;
        if has_task {
            core.wake();
        } else if core.is_watched() {
            core.finish(ExitReason::Normal);
        }
    }

    /// Returns the reason of the last end, if the activation with this number is over.
    fn end_of(&self, state: &State, number: u64) -> Option<ExitReason> {
        let is_over = state.phase != Phase::Active || self.activations() > number;
        let reason = state
            .last_reason
            .as_ref()
            .filter(|_| state.given_up != number);
        is_over.then(|| reason.cloned().unwrap_or(ExitReason::Normal))
    }
}

/// Adds the actor to the registry. A dedicated thread lives as long as the task.
fn register(actor: &Arc<dyn AnyActor>, has_task: bool) -> Result<(), Refused> {
    let registered = if has_task {
        let added = actor.system.registry.add(Arc::clone(actor));
        added.map(|()| actor.measure(Meter::spawned))
    } else {
        actor.register()
    };
    registered.map_err(|refusal| match refusal {
        NotRegistered::NoThread(error) => {
            RouteError::Unavailable(format!("its thread cannot be started: {error}")).into()
        }
        _ => Refused::Closed,
    })
}
