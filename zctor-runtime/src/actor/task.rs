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
//! or until it fails, panics or is killed. **StoppingChildren**: its state is dropped; its children end, and its
//! background work is dropped. An actor with neither skips this step.
//! **Paused**: it waits until its restarter (`cell/restarter.rs`) has its next state, and
//! keeps its queued messages. **Ended**: the actor has exited permanently.
//!
//! The end of an actor has one order, whatever its reason: the handler in progress and the state
//! are dropped, callers whose asks it has crashed with get the reason, the mailbox is closed and
//! emptied (asks are answered with [`Fault::Stopped`](crate::protocol::Fault::Stopped)), the
//! children end and the background work is dropped, the id and the name are free, the end is recorded as an event, and then those that
//! wait for the end, or monitor the actor, are told. An actor that was killed and still blocks its
//! thread is ended from outside; its task ends it once more, without effect, when the handler
//! returns. Only the state of a supervisor may outlive its stop, while its children need its factories.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, ready};

use async_task::{ScheduleInfo, WithInfo};
use zctor_executor::hosted::{BoxedFuture, Host};
use zctor_executor::load;
use zctor_executor::task::TaskTag;

use crate::actor::events::work::AbortedWork;
use crate::actor::failed_handler::{end_without_start, is_start_cut_short};
use crate::actor::stop_order::stop_order;
use crate::cell::Core;
use crate::cell::flags::{HURRIED, WAITED};
use crate::cell::work::Doing;
use crate::children::stop::StopChildren;
use crate::deadlock::{Waiter, tracker};
use crate::exit::{Cause, Crash, ExitKind, ExitReason, Place};
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::state::{LoopEnd, MessageLoop};
use crate::messaging::reply_channel;
use crate::meter::Meter;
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
    /// With the reason for which the actor exits if no incarnation follows.
    Paused(ExitReason),
    Ended,
}

struct Stopping {
    work: Option<AbortedWork>,
    children: StopChildren,
    /// The reason for which the incarnation has ended.
    reason: ExitReason,
    /// The actor pauses when its children have stopped, and does not end.
    goes_on: bool,
}

/// Starts the task of an actor with its first incarnation.
pub fn start(actor: Arc<dyn AnyActor>, first: MessageLoop) {
    let core = actor.core();
    let executor = match core.is_service() {
        true => &core.system.services,
        false => &core.system.executor,
    };
    let mut task = ActorTask {
        actor: Arc::clone(&actor),
        state: State::Running(first),
    };
    let tag = TaskTag::of(core.id.owner(), core.is_dedicated());
    if let Some(host) = executor.host(tag) {
        return start_hosted(core, host, tag, task);
    }
    let builder = async_task::Builder::new().metadata(tag);
    // Actors with metrics and services have a task of another type, so that the others pay nothing
    // for them.
    let (runnable, task) = if core.meter.is_none() && !core.is_service() {
        let system = Arc::clone(&core.system);
        let schedule = move |task, info: ScheduleInfo| {
            system.executor.schedule(task, info.woken_while_running);
        };
        builder.spawn(|_| task, WithInfo(schedule))
    } else {
        let task = poll_fn(move |cx| {
            task.actor.measure(Meter::polled);
            Pin::new(&mut task).poll(cx)
        });
        let (executor, meter) = (Arc::clone(executor), core.meter.clone());
        let schedule = move |task, info: ScheduleInfo| {
            if let Some(meter) = &meter {
                meter.scheduled();
            }
            executor.schedule(task, info.woken_while_running);
        };
        builder.spawn(|_| task, WithInfo(schedule))
    };
    task.detach();
    core.set_waker(runnable.waker());
    // Not by `Runnable::schedule`, which clones and drops a waker.
    core.measure(Meter::scheduled);
    core.before_wake();
    executor.schedule(runnable, false);
}

/// Starts the task of an actor as a task of the program's runtime.
fn start_hosted(core: &Core, host: &dyn Host, tag: TaskTag, mut task: ActorTask) {
    let future: BoxedFuture = match core.meter {
        None => Box::pin(task),
        Some(_) => Box::pin(poll_fn(move |cx| {
            task.actor.measure(Meter::polled);
            let polled = Pin::new(&mut task).poll(cx);
            task.actor.measure(Meter::after_poll);
            polled
        })),
    };
    let task = host.task(tag, future, core.meter.clone().map(Meter::waker));
    core.set_waker(Arc::clone(&task).waker());
    core.measure(Meter::scheduled);
    core.before_wake();
    task.start();
}

impl Future for ActorTask {
    type Output = ();

    #[inline(always)]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let task = &mut *self;
        loop {
            if let State::Running(incarnation) = &mut task.state {
                let reason = ready!(poll_incarnation(&task.actor, incarnation, cx));
                task.end_incarnation(reason);
            }
            if let State::Ended = task.state {
                return Poll::Ready(());
            }
            ready!(task.poll_between_states(cx));
        }
    }
}

impl ActorTask {
    /// Like [`poll_stateless`](ActorTask::poll_stateless), and shows whether that wait is work.
    #[cold]
    fn poll_between_states(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.actor.begin_poll_without_state();
        let polled = self.poll_stateless(cx);
        if polled.is_pending() {
            if !matches!(&self.state, State::StoppingChildren(it) if !it.children.waits_for_turns())
            {
                self.actor.end_poll_in_pause();
            }
            self.actor.after_poll();
        }
        polled
    }

    /// Waits for the children or for the supervisor. Ready when the task has another [`State`].
    fn poll_stateless(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let core = self.actor.core();
        match &mut self.state {
            State::StoppingChildren(stopping) => {
                if core.kills_below() {
                    stopping.children.kill_all(cx);
                }
                if stopping.children.poll(cx).is_pending() {
                    if let Some(children) = core.supervised() {
                        children.waits_for(stopping.children.awaited());
                    }
                    return Poll::Pending;
                }
                if let Some(work) = &mut stopping.work {
                    ready!(work.poll(core, cx));
                    stopping.work = None;
                }
                let (reason, goes_on) = (stopping.reason.clone(), stopping.goes_on);
                if let Some(children) = core.supervised() {
                    children.end_stop(goes_on);
                }
                self.state = State::Ended;
                if goes_on {
                    lock(&core.links().children).forget_stopped();
                    self.pause(reason);
                } else {
                    core.finish(reason);
                }
            }
            State::Paused(reason) => {
                // Both are read first, because the supervisor may give a next state just before it sets them.
                let is_final = core.is_final();
                let is_left = core
                    .supervised_by()
                    .is_some_and(|parent| parent.is_supervisor_ending());
                let next = core.restarter().and_then(|it| it.take_next(core, is_final));
                let Some(next) = next else {
                    match (is_final, is_left) {
                        (true, _) => {}
                        // It does not wait for its turn, because a sibling that stops first may wait for its replies.
                        (false, true) => self.actor.stop_as_child(false),
                        (false, false) => return Poll::Pending,
                    }
                    let reason = match core.restarts_itself() && core.is_paused() {
                        // Its last exit is not the cause, and must not end a linked parent.
                        true if core.is_killed() => core.kill_reason(),
                        true => core.orderly_reason(),
                        false => reason.clone(),
                    };
                    report_lost_queue(&*self.actor);
                    self.end_incarnation(reason);
                    return Poll::Ready(());
                };
                core.set_doing(Doing::Work);
                core.set_rests_waiting(false);
                if let Some(children) = core.supervised() {
                    children.resume();
                }
                self.state = State::Running(next);
            }
            State::Running(_) | State::Ended => {}
        }
        Poll::Ready(())
    }

    /// Drops the state, and stops the children. An actor that does not go on loses its mail as
    /// well.
    #[inline(never)]
    fn end_incarnation(&mut self, reason: ExitReason) {
        let core = self.actor.core();
        let state = take_state(core, &mut self.state);
        let goes_on = core.may_go_on(reason.kind());
        if goes_on {
            core.end_request();
            if let Some(parent) = core.supervised_by() {
                parent.will_restart(false);
            }
            reply_channel::ended_with(core.ended(), || catch_panic::dispose(state));
            core.forget_failure();
        } else {
            drop_state_and_mail(&*self.actor, state, &reason);
        }
        let work = AbortedWork::of(core);
        if core.has_had_children() || work.is_some() {
            self.state = stop_children(&self.actor, work, reason, goes_on);
        } else if goes_on {
            self.pause(reason);
        } else {
            core.finish(reason);
        }
    }

    /// Waits for the next state, after the last one and its children are gone.
    #[cold]
    fn pause(&mut self, reason: ExitReason) {
        let core = self.actor.core();
        match core.restarter_after(reason.kind()) {
            Some(restarter) => self.state = State::Paused(restarter.pause(core, reason)),
            // The actor was told to end meanwhile, and may have kept children for its next state.
            None => self.end_incarnation(reason),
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
    // Flags are checked in every poll, so a kill reaches a handler that waits for ever.
    if !core.is_plain() {
        return poll_flagged(actor, incarnation, cx);
    }
    tracker::set_plain_poll(core.system_address());
    poll_message_loop(actor, core, incarnation, cx)
}

/// Polls an actor that is killed, is stopped for a restart, has a dedicated thread, is hosted, or works for a request.
#[cold]
fn poll_flagged(
    actor: &Arc<dyn AnyActor>,
    incarnation: &mut MessageLoop,
    cx: &mut Context<'_>,
) -> Poll<ExitReason> {
    let core = actor.core();
    if core.is_killed() {
        return Poll::Ready(core.kill_reason());
    }
    core.resume_request();
    tracker::set_other_poll(core.system_address());
    if core.is_dedicated() {
        let owner = Arc::clone(actor) as Arc<dyn Waiter>;
        tracker::set_owner(Some(owner));
    } else if !core.is_suspended() {
        tracker::set_plain_poll(core.system_address());
    }
    // While this actor is being stopped for a restart, its waits for paused actors fail immediately. Otherwise the
    // handler could wait for a sibling that restarts only after this actor has stopped.
    tracker::set_leaving(core.is_suspended());
    let polled = poll_message_loop(actor, core, incarnation, cx);
    tracker::set_leaving(false);
    if let Some(hosted) = core.relayed().filter(|_| polled.is_pending()) {
        hosted.announce_news();
    }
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
    core.system.ticker.begin_poll();
    tracker::begin_poll(core.id, core.rests_waiting().then(|| core.waits()), cx);
    let handled = core.handled.load(Relaxed);
    let polled = catch_unwind(AssertUnwindSafe(|| incarnation.as_mut().poll(cx)));
    load::count_handled(core.handled.load(Relaxed).wrapping_sub(handled));
    match polled {
        Ok(Poll::Pending) => {
            let waits = tracker::end_poll(|| core.mark_waiting(), || Arc::clone(actor) as _);
            if waits != core.rests_waiting() {
                core.set_rests_waiting(waits);
            }
            if core.needs_after_poll() {
                actor.after_poll();
            }
            Poll::Pending
        }
        Ok(Poll::Ready(end)) => Poll::Ready(reason_of(core, Ok(end))),
        Err(panic) => Poll::Ready(reason_of(core, Err(panic))),
    }
}

/// Returns the reason for which an incarnation has ended. Reports a crash.
#[cold]
fn reason_of(core: &Core, end: std::thread::Result<LoopEnd>) -> ExitReason {
    let errors = tracker::end_last_poll();
    let (place, cause) = match end {
        Ok(LoopEnd::Orderly) => return core.orderly_reason(),
        Ok(LoopEnd::Shutdown(why)) => return ExitReason::ShutdownFor(why),
        Ok(LoopEnd::Remote(reason)) => {
            core.note_time_of_failure();
            return *reason;
        }
        Ok(LoopEnd::Failed(failed)) => {
            let (place, failure) = *failed;
            if is_start_cut_short(core, place, &failure) {
                return end_without_start(core, place, errors.cause_of(failure));
            }
            (place, errors.cause_of(failure))
        }
        Err(payload) => (core.place(), Cause::panic(payload)),
    };
    let crash = Crash::new(core.label(), place, cause).with_batch(core.batch_in_hand());
    if let Place::Message(_) = place {
        core.count_crash(&crash);
    }
    core.note_time_of_failure();
    core.note_crash(&crash);
    if let Some(link) = core
        .supervised_by()
        .filter(|_| core.may_go_on(ExitKind::Error))
    {
        // Before the caller learns of the crash, because it may retry or choose a worker immediately.
        link.will_restart(false);
        if core
            .end_request()
            .is_some_and(|request| request.count_crash())
        {
            link.will_restart(true);
        }
    }
    core.system.report_crash(&crash);
    core.record(EventKinds::CRASHES, || EventKind::Crashed(crash.clone()));
    errors.report(&crash);
    ExitReason::Crashed(crash)
}

/// Reports the queue of a child that has kept it for a restart which does not come.
fn report_lost_queue(actor: &dyn AnyActor) {
    let queued = actor.queued();
    if queued > 0 {
        let fate = match actor.is_paused() {
            true => "is stopped while it waits for its restart",
            false => "is not restarted",
        };
        actor.system.report_cut_short(
            &actor.label(),
            format_args!("{fate}, so its queued messages are dropped: {queued}"),
        );
    }
}

/// Takes the state of the task, so that a panic in its drop leaves nothing behind.
#[inline(always)]
fn take_state(core: &Core, state: &mut State) -> State {
    core.measure(Meter::end);
    if core.is_halted() {
        core.set_halted(false);
    }
    if core.has_flag(WAITED) {
        drop(core.waits().take_all());
    }
    std::mem::replace(state, State::Ended)
}

/// Drops the values of an actor that ends permanently. A panic in that is only a line on stderr.
#[inline(always)]
fn drop_state_and_mail(actor: &dyn AnyActor, state: State, reason: &ExitReason) {
    actor.begin_end(reason);
    // Cheaper than `dispose`, and every actor comes here.
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(state))) {
        catch_panic::dispose(panic);
    }
    actor.drop_all_mail();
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
        let state = take_state(&self.actor, &mut self.state);
        drop_state_and_mail(&*self.actor, state, &reason);
        self.actor.abandon_children();
        self.actor.finish(reason);
    }
}

/// Begins to stop the children of an actor. The children that it restarts keep their mail if it
/// `goes_on` itself.
#[cold]
fn stop_children(
    actor: &Arc<dyn AnyActor>,
    work: Option<AbortedWork>,
    reason: ExitReason,
    goes_on: bool,
) -> State {
    let is_orderly = matches!(reason, ExitReason::Normal | ExitReason::Shutdown);
    let is_hurried = goes_on || !is_orderly || actor.has_flag(HURRIED);
    State::StoppingChildren(Box::new(Stopping {
        work,
        children: StopChildren::new(stop_order(actor, goes_on), &actor.system, is_hurried),
        reason,
        goes_on,
    }))
}
