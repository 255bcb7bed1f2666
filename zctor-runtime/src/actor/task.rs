//! The task of an actor, from its spawn to its end.
//!
//! ```text
//!              ┌──────── next state ────────────┐
//!              ▼                                │
//! spawned ▶ Running ──▶ StoppingChildren ──▶ Paused
//!                              │                │ told to end
//!                              ▼                │
//!                            Ended ◀── StoppingChildren
//! ```
//!
//! **Running**: an incarnation handles messages, until it is stopped or its last handle is dropped,
//! or until it fails, panics or is killed. **StoppingChildren**: its state is dropped, and its
//! children end. **Paused**: an actor whose supervisor may restart it waits for its next state. It
//! keeps its mail, and its mailbox is open. **Ended**: the actor has ended for good.
//!
//! The end of an actor has one order, whatever its reason: the handler in progress and the state
//! are dropped, callers whose asks it has crashed with get the reason, the mailbox is closed and
//! emptied (asks are answered with [`Fault::Stopped`](crate::protocol::Fault::Stopped)), the
//! children end, the id and the name are free, the end is recorded as an event, and then those that
//! wait for the end, or monitor the actor, are told. An actor that was killed and still blocks its
//! thread is ended from outside; its task ends it once more, without effect, when the handler
//! returns.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use async_task::{ScheduleInfo, WithInfo};

use crate::cell::Core;
use crate::children::stop::StopChildren;
use crate::deadlock::Waiter;
use crate::deadlock::tracker;
use crate::executor::task::TaskTag;
use crate::exit::{Cause, Crash, ExitReason};
use crate::lifecycle::state::{End, MessageLoop};
use crate::messaging::reply_channel;
use crate::metrics::actor::ActorMeter;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The task of an actor. It is one type for all protocols, so it is compiled once: the differences
/// are behind two pointers. This costs an allocation for each start, and a call for each poll (3 %
/// of the instructions of a message, 10 % of those of a spawn).
struct ActorTask {
    actor: Arc<dyn AnyActor>,
    state: State,
}

enum State {
    Running(MessageLoop),
    StoppingChildren(Box<Stopping>),
    Paused(ExitReason),
    Ended,
}

struct Stopping {
    children: StopChildren,
    /// The reason for which the incarnation has ended.
    reason: ExitReason,
    /// The actor pauses when its children have stopped, and does not end.
    goes_on: bool,
}

/// Starts the task of an actor with its first incarnation.
pub(crate) fn start(actor: Arc<dyn AnyActor>, first: MessageLoop) {
    let system = Arc::clone(&actor.system);
    let schedule = move |task, info: ScheduleInfo| {
        system.executor.schedule(task, info.woken_while_running);
    };
    let mut task = ActorTask {
        actor: Arc::clone(&actor),
        state: State::Running(first),
    };
    let builder = async_task::Builder::new().metadata(TaskTag::of(actor.id, actor.is_dedicated()));
    // A task of its own type measures the waits for a thread, so that others pay nothing for it.
    let (runnable, task) = match actor.meter.clone() {
        None => builder.spawn(|_| task, WithInfo(schedule)),
        Some(meter) => {
            let polled = Arc::clone(&meter);
            let task = poll_fn(move |cx| {
                polled.polled();
                Pin::new(&mut task).poll(cx)
            });
            let schedule = move |task, info| {
                meter.scheduled();
                schedule(task, info);
            };
            builder.spawn(|_| task, WithInfo(schedule))
        }
    };
    task.detach();
    actor.set_waker(runnable.waker());
    runnable.schedule();
}

impl Future for ActorTask {
    type Output = ();

    #[inline(always)]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let task = &mut *self;
        loop {
            if let State::Running(incarnation) = &mut task.state {
                let reason = ready!(poll_incarnation(&task.actor, incarnation, cx));
                let goes_on = task.actor.may_go_on(reason.kind());
                task.end_incarnation(reason, goes_on);
            }
            if !ready!(task.poll_next_incarnation(cx)) {
                return Poll::Ready(());
            }
        }
    }
}

impl ActorTask {
    /// Goes through the states after an incarnation. Ready with true if another one begins.
    #[cold]
    fn poll_next_incarnation(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        loop {
            match &mut self.state {
                State::Running(_) => return Poll::Ready(true),
                State::StoppingChildren(stopping) => {
                    if self.actor.kills_below() {
                        stopping.children.kill_all();
                    }
                    ready!(stopping.children.poll(cx));
                    let (reason, goes_on) = (stopping.reason.clone(), stopping.goes_on);
                    self.children_stopped(reason, goes_on);
                }
                State::Paused(reason) if self.actor.is_final() => {
                    let reason = reason.clone();
                    self.end_incarnation(reason, false);
                }
                State::Paused(_) => {
                    let link = self.actor.parent_link();
                    let Some(next) = link.and_then(|link| link.take_next()) else {
                        return Poll::Pending;
                    };
                    self.actor.set_rests_waiting(false);
                    if let Some(table) = self.actor.child_table() {
                        table.queue.resume();
                    }
                    self.state = State::Running(next);
                }
                State::Ended => return Poll::Ready(false),
            }
        }
    }
}

/// Polls the incarnation of an actor. Ready with the reason for which it has ended.
#[inline(always)]
fn poll_incarnation(
    actor: &Arc<dyn AnyActor>,
    incarnation: &mut MessageLoop,
    cx: &mut Context<'_>,
) -> Poll<ExitReason> {
    let core = actor.core();
    // Signals are looked at in every poll, so a kill reaches a handler that waits for ever.
    if !core.is_plain() {
        return poll_signalled(actor, incarnation, cx);
    }
    poll_message_loop(actor, core, incarnation, cx)
}

/// Polls an actor that is killed, is stopped for a restart, or has a thread of its own.
#[cold]
fn poll_signalled(
    actor: &Arc<dyn AnyActor>,
    incarnation: &mut MessageLoop,
    cx: &mut Context<'_>,
) -> Poll<ExitReason> {
    let core = actor.core();
    if core.is_killed() {
        return Poll::Ready(core.kill_reason());
    }
    if core.is_dedicated() {
        let owner = Arc::clone(actor) as Arc<dyn Waiter>;
        tracker::set_owner(Some(owner));
    }
    // A group that restarts never waits for itself: in this poll a wait of the handler for an actor
    // of the group that is down already is over.
    tracker::set_leaving(core.is_suspended());
    let polled = poll_message_loop(actor, core, incarnation, cx);
    tracker::set_leaving(false);
    polled
}

/// Polls the message loop, catches its panic, and publishes its waits for other actors.
#[inline(always)]
fn poll_message_loop(
    actor: &Arc<dyn AnyActor>,
    core: &Core,
    incarnation: &mut MessageLoop,
    cx: &mut Context<'_>,
) -> Poll<ExitReason> {
    tracker::begin_poll(core.rests_waiting().then(|| core.waits()), cx);
    let polled = catch_unwind(AssertUnwindSafe(|| incarnation.as_mut().poll(cx)));
    match polled {
        Ok(Poll::Pending) => {
            let waits = tracker::end_poll(&**actor, &|| Arc::clone(actor) as _);
            if waits != core.rests_waiting() {
                core.set_rests_waiting(waits);
            }
            Poll::Pending
        }
        Ok(Poll::Ready(end)) => Poll::Ready(reason_of(core, Ok(end))),
        Err(panic) => Poll::Ready(reason_of(core, Err(panic))),
    }
}

/// Returns the reason for which an incarnation has ended. Reports a crash.
#[cold]
fn reason_of(core: &Core, end: std::thread::Result<End>) -> ExitReason {
    let errors = tracker::end_last_poll();
    let (place, cause) = match end {
        Ok(End::Orderly) => return core.orderly_reason(),
        Ok(End::Shutdown(why)) => return ExitReason::ShutdownFor(why),
        Ok(End::Remote(reason)) => return *reason,
        Ok(End::Failed(failed)) => {
            let (place, cause) = *failed;
            let cause = cause.explained(|failure| errors.explain(failure));
            (place, cause)
        }
        Err(payload) => (core.place(), Cause::panic(payload)),
    };
    let crash = Crash::new(core.label(), place, cause).with_batch(core.batch_in_hand());
    core.record_crash(&crash);
    errors.report(&crash);
    ExitReason::Crashed(crash)
}

impl ActorTask {
    /// Drops the state, and stops the children. An actor that does not go on loses its mail as
    /// well.
    fn end_incarnation(&mut self, reason: ExitReason, goes_on: bool) {
        self.drop_state(&reason, goes_on);
        match take_children(&*self.actor, goes_on) {
            Some(children) => {
                self.state = State::StoppingChildren(Box::new(Stopping {
                    children,
                    reason,
                    goes_on,
                }));
            }
            None => self.children_stopped(reason, goes_on),
        }
    }

    fn drop_state(&mut self, reason: &ExitReason, goes_on: bool) {
        let core = self.actor.core();
        core.measure(ActorMeter::end);
        if core.is_on_hold() {
            core.set_on_hold(false);
        }
        if !goes_on {
            core.stage.set_exit_reason(reason);
            core.set_ending();
        }
        if self.actor.has_waited() {
            drop(self.actor.waits().take_all());
        }
        // Drops of the user's values may panic, with no other consequence than a line on stderr.
        // The field is empty before, so a panic leaves nothing behind.
        let state = std::mem::replace(&mut self.state, State::Ended);
        if goes_on {
            reply_channel::ended_with(core.id, || catch_panic::dispose(state));
        } else {
            catch_panic::dispose(state);
            self.actor.drop_all_mail();
        }
    }

    /// Pauses the actor, or ends it for good.
    fn children_stopped(&mut self, reason: ExitReason, goes_on: bool) {
        if !goes_on {
            return self.finish(reason);
        }
        if !self.actor.pause(&reason) {
            // It was told to end meanwhile, and may have kept children for its next state.
            return self.end_incarnation(reason, false);
        }
        self.state = State::Paused(reason);
    }

    fn finish(&mut self, reason: ExitReason) {
        self.state = State::Ended;
        if let Some(table) = self.actor.child_table() {
            table.abandon();
        }
        self.actor.finish(reason);
    }
}

impl Drop for ActorTask {
    fn drop(&mut self) {
        let reason = match &self.state {
            // Dropped by a run queue that was closed: its system has ended.
            State::Running(_) => ExitReason::Killed,
            State::StoppingChildren(stopping) => stopping.reason.clone(),
            State::Paused(reason) => reason.clone(),
            State::Ended => return,
        };
        self.drop_state(&reason, false);
        self.finish(reason);
    }
}

/// Takes the children of an actor, to be stopped. Those that it restarts keep their mail if it
/// `goes_on` itself.
fn take_children(actor: &dyn AnyActor, goes_on: bool) -> Option<StopChildren> {
    let rare = actor.rare.get()?;
    let mut batches = Vec::new();
    if let Some(table) = rare.child_table.get() {
        // The engine of a supervisor that was killed or has crashed.
        let engine = lock(&table.engine).take();
        drop(engine);
        if goes_on {
            table.pause();
        }
        batches = table.batches(goes_on);
    }
    batches.append(&mut lock(&rare.links.children).take());
    StopChildren::new(batches, &actor.system)
}
