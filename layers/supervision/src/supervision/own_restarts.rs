//! [`OwnRestarts`]: the restarts of a child of `spawn_child`.
//!
//! The parent may be in a long handler, so it takes no part in them. The child's own task asks the planner, waits for
//! the backoff, and calls the factory. In all else the child is a spawned one, which its parent stops.
//!
//! A child that is stopped has no time for a backoff. It is restarted immediately, and only while that shrinks its queue.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, Weak};
use std::task::{Poll, Wake, Waker, ready};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::timer_queue::TimerAction;
use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    ABANDONED, AnyActor, AnyChild, Cause, Core, FAILED, FAILED_EARLY, FINAL, Fate, HURRIED, KILLED,
    KILLED_BELOW, LIMIT, LoopEnd, MessageLoop, PAUSED, Parent, RestartType, Restarter, SHUTDOWN,
    SUSPENDED, Scope, made,
};
use zctor_runtime::{
    ActorLabel, Backoff, ChildName, Crash, EventKind, EventKinds, Exit, ExitKind, ExitReason,
    Failure, Patience, Place,
};

use crate::children::options::Restart;
use crate::children::queue::Cost;
use crate::supervision::planner::one_child::{OneChild, Verdict};

/// The budget of a child without `max_restarts`, which is the default of a supervisor too.
const BUDGET: (u32, Duration) = (3, Duration::from_secs(60));

#[allow(missing_debug_implementations)]
pub struct OwnRestarts {
    child: Weak<dyn AnyActor>,
    parent: Weak<dyn AnyActor>,
    pub restart: Restart,
    /// The most restarts, and the time in which they are counted.
    pub budget: (u32, Duration),
    pub(crate) limit: Patience,
    backoff: Option<Backoff>,
    pub is_relay: AtomicBool,
    incarnation: AtomicU64,
    /// None while it is called, and after the permanent exit.
    factory: Mutex<Option<AnyChild>>,
    state: Mutex<State>,
}

struct State {
    planner: OneChild,
    /// `on_start` of the current incarnation has returned.
    is_started: bool,
    /// The incarnation is ending, and another may follow.
    is_leaving: bool,
    cost: Cost,
    /// The exit of the last incarnation, for `on_restart`.
    previous: Option<Exit>,
    next: Next,
    /// The length of the queue at the last start after a stop.
    queued_at_last_try: usize,
}

/// The next step of a paused child.
enum Next {
    /// It lets other tasks run, so that a start which always fails cannot keep the thread.
    Yield,
    Start,
    Wait(Deadline),
    /// It exits permanently.
    End,
}

impl RestartType for Restart {
    fn restarts(&self) -> bool {
        *self != Restart::Temporary
    }

    fn attach(
        &self,
        child: &Arc<dyn AnyActor>,
        parent: Weak<dyn AnyActor>,
        factory: AnyChild,
    ) -> MessageLoop {
        let settings = &factory.settings;
        let budget = settings.max_restarts.unwrap_or(BUDGET);
        let backoff = settings.backoff.as_deref().copied();
        let now = child.system.events.since_start();
        child.set_parent(Box::new(OwnRestarts {
            child: Arc::downgrade(child),
            parent,
            restart: *self,
            budget,
            limit: settings.limit.unwrap_or(LIMIT),
            backoff,
            is_relay: AtomicBool::new(false),
            incarnation: AtomicU64::new(1),
            state: Mutex::new(State {
                planner: OneChild::new(*self, budget, backoff, now),
                is_started: false,
                is_leaving: false,
                cost: Cost::Charged,
                previous: None,
                next: Next::Start,
                queued_at_last_try: usize::MAX,
            }),
            factory: Mutex::new(Some(factory)),
        }));
        incarnation(Arc::clone(child))
    }
}

impl OwnRestarts {
    pub fn of(actor: &Core) -> Option<&OwnRestarts> {
        (actor.supervised_by()? as &dyn std::any::Any).downcast_ref()
    }

    /// Returns true if the current incarnation has started and not ended.
    pub fn is_started(&self) -> bool {
        lock(&self.state).is_started
    }

    /// Sets the cost of the restart after the current incarnation.
    pub fn set_cost(&self, cost: Cost) {
        lock(&self.state).cost = cost;
    }

    /// Returns the number of restarts that were charged at `start` or later.
    pub fn count_since(&self, start: Duration) -> usize {
        let state = lock(&self.state);
        let times = state.planner.restart_times();
        times.len() - times.partition_point(|time| *time < start)
    }

    /// Restarts a running child after its current message, without a charge. It is killed if that takes longer than
    /// its shutdown timeout.
    pub fn renew(&self, child: &dyn AnyActor) {
        let overdue = KillIfSuspended(Weak::clone(&self.child), self.incarnation());
        child.stop_as_child(true);
        let time = match self.limit {
            Patience::Brutal => Some(Duration::ZERO),
            Patience::Within(time) => Some(time),
            Patience::Infinity => None,
        };
        if let Some(at) = time.and_then(|time| child.executor().now().checked_add(time)) {
            let kill = TimerAction::Wake(Waker::from(Arc::new(overdue)));
            child.executor().set_timer(at, kill);
        }
    }

    /// Records an event of the parent, as a supervisor would.
    fn record(&self, sets: EventKinds, event: impl FnOnce(ChildName, ActorLabel) -> EventKind) {
        if let Some((parent, child)) = self.parent.upgrade().zip(self.child.upgrade()) {
            parent.record(sets, || event(name_of(&child), child.label()));
        }
    }

    fn record_exit(&self, reason: &ExitReason) {
        self.record(EventKinds::of_child_exit(reason), |name, actor| {
            made::child_exited(name, actor, reason.clone())
        });
    }

    /// Plans the step after an exit. Returns false if the child has used up its budget.
    fn plan(&self, child: &Core, kind: ExitKind) -> bool {
        let (now, executor) = (child.system.events.since_start(), child.executor());
        let state = &mut *lock(&self.state);
        let verdict = match (child.is_suspended(), std::mem::take(&mut state.cost)) {
            // `renew` restarts any type of child, and each type is restarted after a kill.
            (true, _) => state.planner.exited(ExitKind::Killed, Cost::Orderly, now),
            // A start that a stop has cut short would only be cut short again.
            (false, _) if kind == ExitKind::Shutdown && !state.is_started => Verdict::End,
            (false, cost) => state.planner.exited(kind, cost, now),
        };
        state.next = match (verdict, self.backoff) {
            (Verdict::Retry(attempt), Some(backoff)) => {
                let delay = backoff.delay(attempt, executor.random());
                Next::Wait(Deadline::after(executor, delay))
            }
            (Verdict::Start | Verdict::Retry(_), _) => Next::Yield,
            (Verdict::End | Verdict::GiveUp, _) => Next::End,
        };
        verdict != Verdict::GiveUp
    }

    /// Reports that the budget is used up. Returns the reason of the permanent exit, which is never an orderly one, so
    /// that a link ends the parent.
    fn give_up(&self, child: &Core, last: ExitReason) -> ExitReason {
        let (most, within) = self.budget;
        let fate = Fate(Some(&last));
        let why = format_args!(
            "has used up its {most} restarts within {within:?}, and exits permanently; it {fate}"
        );
        child.system.report_gave_up("child", &child.label(), &why);
        let reason = match last.is_orderly() {
            true => {
                let cause = Cause::Error(Failure::msg(format!("it {why}")));
                ExitReason::Crashed(Crash::new(child.label(), Place::Restart, cause))
            }
            false => last.clone(),
        };
        child.record(EventKinds::RESTARTS, || {
            let why = made::gave_up(name_of(child), Box::new(last.clone()), most, within);
            EventKind::Exited(ExitReason::ShutdownFor(Box::new(why)))
        });
        reason
    }

    /// Calls the factory, without a lock.
    fn make_state(&self, child: &Arc<dyn AnyActor>) -> Option<MessageLoop> {
        let mut factory = lock(&self.factory).take()?;
        let made = catch_unwind(AssertUnwindSafe(|| factory.next_state()));
        *lock(&self.factory) = Some(factory);
        let state = made.unwrap_or_else(|panic| resume_unwind(panic))?;
        child.at_start();
        state.into_inner()(child)
    }

    fn is_stopped(&self, child: &dyn AnyActor) -> bool {
        is_told_to_end(child) || self.keeps_stop() && child.mailbox_state().is_closed()
    }

    /// Ready when the child has its next step: true to start, and false to exit permanently.
    fn poll_next(&self, child: &dyn AnyActor) -> Poll<bool> {
        // The handles are looked at first, because the last one may send a message before it is dropped.
        let is_unheld = child.holders() == 0;
        let is_stopped = self.is_stopped(child);
        let queued = child.queued();
        let mut state = lock(&self.state);
        if matches!(state.next, Next::End) || queued == 0 && (is_stopped || is_unheld) {
            return Poll::Ready(false);
        } else if is_stopped {
            state.planner.due(child.system.events.since_start());
            let before = std::mem::replace(&mut state.queued_at_last_try, queued);
            return Poll::Ready(queued < before && !child.has_flag(KILLED));
        }
        match &mut state.next {
            Next::Yield => {
                state.next = Next::Start;
                drop(state);
                child.core().wake();
                Poll::Pending
            }
            Next::Start => Poll::Ready(true),
            Next::Wait(backoff) => {
                ready!(backoff.poll_passed(&mut child.task_context()));
                state.planner.due(child.system.events.since_start());
                Poll::Ready(true)
            }
            Next::End => Poll::Ready(false),
        }
    }
}

/// Returns an incarnation that begins with the call of the factory, so that a panic in it is a crash like any other.
fn incarnation(child: Arc<dyn AnyActor>) -> MessageLoop {
    child.at_opening();
    Box::pin(async move {
        match OwnRestarts::of(&child).and_then(|own| own.make_state(&child)) {
            Some(incarnation) => incarnation.await,
            None => LoopEnd::Orderly,
        }
    })
}

fn is_told_to_end(child: &Core) -> bool {
    child.has_flag(FINAL | SHUTDOWN | ABANDONED) || child.system.is_closed()
}

/// Returns the name of the child in events and reports.
fn name_of(child: &Core) -> ChildName {
    ChildName::from(child.label().short().to_string())
}

impl Restarter for OwnRestarts {
    fn incarnation(&self) -> u64 {
        self.incarnation.load(Acquire)
    }

    fn previous(&self, _: &Core) -> Option<Exit> {
        lock(&self.state).previous.clone()
    }

    fn set_started(&self, actor: &Core) {
        self.report_start();
        actor.stage.set_started();
    }

    fn restarts_after(&self, actor: &Core, kind: ExitKind) -> bool {
        let Some(child) = self.child.upgrade() else {
            return false;
        };
        // A parent that stops may wait in `on_stop` until the child has finished.
        let is_done = || {
            matches!(kind, ExitKind::Normal | ExitKind::Shutdown)
                && self
                    .parent
                    .upgrade()
                    .is_none_or(|it| it.mailbox_state().is_closed())
        };
        let is_wanted = actor.is_suspended() || self.restart.is_after(kind) && !is_done();
        if matches!(lock(&self.state).next, Next::End) {
            false
        } else if is_told_to_end(actor) {
            let is_interrupted = actor.is_suspended() || kind == ExitKind::Error;
            is_interrupted && !actor.has_flag(KILLED) && child.queued() > 0
        } else {
            is_wanted && !(kind == ExitKind::Killed && self.is_stopped(&*child))
        }
    }

    fn pause(&self, actor: &Core, reason: ExitReason) -> ExitReason {
        if !self.plan(actor, reason.kind()) {
            let reason = self.give_up(actor, reason);
            actor.set_flags(FINAL);
            return reason;
        }
        let exit = Exit::new(actor.label(), self.incarnation(), reason.clone());
        let sets = EventKinds::RESTARTS | EventKinds::of_reason(&reason);
        actor.record(sets, || EventKind::Exited(reason.clone()));
        self.record_exit(&reason);
        if matches!(reason, ExitReason::Killed | ExitReason::Linked(_)) {
            let (label, fate) = (actor.label(), Fate(Some(&reason)));
            (actor.system).report_child(|| format!("the child {label} {fate}; it is restarted"));
        }
        actor.announce(Scope::Incarnation, &exit);
        let mut state = lock(&self.state);
        state.is_started = false;
        let earlier = state.previous.replace(exit);
        drop(state);
        catch_panic::dispose(earlier);
        // They are cleared now, so that a later kill is told apart. A parent sets its flag before it kills.
        let exit = KILLED | KILLED_BELOW | FAILED | SUSPENDED | HURRIED;
        *lock(&actor.links().kill_reason) = None;
        let before = actor.flags.fetch_and(!exit, AcqRel);
        let kill = if is_told_to_end(actor) {
            before & (KILLED | KILLED_BELOW)
        } else {
            0
        };
        actor.set_flags(PAUSED | kill);
        reason
    }

    fn take_next(&self, core: &Core, _is_final: bool) -> Option<MessageLoop> {
        let child = self.child.upgrade()?;
        let Poll::Ready(starts) = self.poll_next(&*child) else {
            return None;
        };
        let mut state = lock(&self.state);
        if !starts {
            state.next = Next::End;
            drop(state);
            core.set_flags(FINAL);
            core.wake();
            return None;
        }
        (state.is_leaving, state.next) = (false, Next::Start);
        drop(state);
        self.incarnation.fetch_add(1, Release);
        core.flags.fetch_and(!(PAUSED | FAILED_EARLY), AcqRel);
        if !self.keeps_stop() && !is_told_to_end(core) {
            child.mailbox_state().reopen();
            // The parent sets its flag before it closes the mailbox, so a stop that was just undone is seen here.
            if is_told_to_end(core) {
                child.close();
            }
        }
        Some(incarnation(child))
    }
}

impl Parent for OwnRestarts {
    fn supervisor(&self) -> Option<&Weak<dyn AnyActor>> {
        None
    }

    fn patience(&self) -> Option<Patience> {
        Some(self.limit)
    }

    fn will_restart(&self, is_free: bool) {
        let mut state = lock(&self.state);
        state.is_leaving = true;
        if is_free {
            state.cost = Cost::Repeated;
        }
    }

    fn is_giving_way(&self) -> bool {
        let state = lock(&self.state);
        state.is_leaving && state.is_started
    }

    fn keeps_stop(&self) -> bool {
        self.restart == Restart::Transient
    }

    fn is_stop_final(&self) -> bool {
        !self.keeps_stop() && self.parent.upgrade().is_some_and(|it| it.is_current())
    }

    fn is_relay(&self) -> bool {
        self.is_relay.load(Relaxed)
    }

    fn report_start(&self) {
        if !std::mem::replace(&mut lock(&self.state).is_started, true) {
            let sets = EventKinds::of_child_start(self.incarnation() - 1);
            self.record(sets, made::child_started);
        }
    }

    fn report_end(&self, reason: &ExitReason, _by_itself: bool) {
        // Both may have handles, which would keep other actors alive for as long as the child has any.
        let factory = lock(&self.factory).take();
        let mut state = lock(&self.state);
        let previous = state.previous.take();
        (state.is_started, state.next) = (false, Next::End);
        drop(state);
        // The exit of a paused child was recorded before.
        if self.child.upgrade().is_some_and(|it| !it.is_paused()) {
            self.record_exit(reason);
        }
        catch_panic::dispose(previous);
        catch_panic::dispose(factory);
    }
}

/// Kills a child if the incarnation with this number has not given way yet.
struct KillIfSuspended(Weak<dyn AnyActor>, u64);

impl Wake for KillIfSuspended {
    fn wake(self: Arc<Self>) {
        if let Some(child) = self.0.upgrade()
            && child.incarnation() == self.1
            && !child.is_settled()
        {
            child.kill_as_child();
        }
    }
}
