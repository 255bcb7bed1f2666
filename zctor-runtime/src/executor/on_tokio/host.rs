//! Gives the ready tasks of a system to runners, and polls them there.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::fence;
use std::task::{Context, Poll};

use tokio::runtime::Handle;
use tokio::task::coop;

use crate::executor::Executor;
use crate::executor::block_on::as_worker;
use crate::executor::load::{handled, set_worker_index, worker_index};
use crate::executor::on_tokio::arrivals::Arrivals;
use crate::executor::on_tokio::runners::{Runner, Runners};
use crate::executor::on_tokio::seat::{Local, Seat, Seats};
use crate::executor::on_tokio::sharing::Sharing;
use crate::executor::task::Runnable;
use crate::executor::threads::{BorrowedThreads, Progress, ThreadExecutor};
use crate::executor::ticker::Ticker;
use crate::util::catch_panic;

/// The most tasks that a runner polls before it yields. They are not counted by tokio's budget,
/// because the handlers need that.
const CHAIN: usize = 128;

/// The arrivals that a runner hands over before it yields. Tokio moves the tasks beyond 256 from a worker's queue
/// back to the global one.
const ARRIVALS: usize = 64;

/// A decision to keep a backlog holds for so many tasks, or until a tick, because it reads the clock.
const POLLS_PER_DECISION: usize = 16;

/// The tokio runtime of a system, with the runners that the system has on it.
pub(super) struct Host {
    pub(super) seats: Arc<Seats>,
    runners: Runners,
    arrivals: Arrivals,
    sharing: Sharing,
    ticker: Arc<Ticker>,
    pub(super) own: ThreadExecutor,
}

impl Host {
    pub(super) fn new(runtime: Handle, own: ThreadExecutor) -> Host {
        Host {
            seats: Seats::new(runtime),
            runners: Runners::default(),
            arrivals: Arrivals::default(),
            sharing: Sharing::new(),
            ticker: own.ticker(),
            own,
        }
    }

    /// Has a task polled: next by the runner of the current task, or else by another runner.
    #[inline]
    pub(super) fn schedule(self: &Arc<Host>, task: Runnable, yielded: bool) {
        if self.seats.is_closed() {
            return self.own.schedule(task, yielded);
        }
        let Some(local) = self.seats.local() else {
            return self.schedule_from_outside(task);
        };
        if !local.is_running.get() {
            self.hand_over(&local, task);
            // The sender may block this thread before the runner is polled.
            self.ticker.notice_task();
        } else if yielded {
            local.yielded.set(Some(task));
        } else {
            local.has_filled_slot.set(true);
            if let Some(earlier) = local.seat.slot.swap(Some(task)) {
                self.set_aside(&local, earlier);
            }
            // The current task may block this thread, and then only the driver thread can help.
            if !self.seats.has_one_thread {
                self.ticker.want_ticks();
            }
        }
    }

    /// Schedules a task from a thread that has no seat.
    #[cold]
    fn schedule_from_outside(self: &Arc<Host>, task: Runnable) {
        // A worker of tokio keeps a new runner for itself. If it then blocked, all arrivals would wait for it.
        let is_in_runtime =
            Handle::try_current().is_ok_and(|it| it.id() == self.seats.runtime.id());
        if is_in_runtime && !self.own.runs_this_thread() {
            self.spawn_runner(task, false);
        } else if let Some(first) = self.arrivals.add(task) {
            self.spawn_runner(first, true);
        } else {
            // The runner that takes the list may wait for a blocked worker.
            self.ticker.notice_task();
        }
    }

    /// Shares a task that the current runner does not poll next, or adds it to the backlog.
    #[inline(never)]
    fn set_aside(self: &Arc<Host>, local: &Local, task: Runnable) {
        if self.keep_or_share(local) {
            local.seat.backlog.push(task);
        } else {
            self.hand_over(local, task);
        }
    }

    /// Takes the oldest task of the backlog. If the pause has expired, shares all others.
    #[inline(never)]
    fn pop_backlog(self: &Arc<Host>, local: &Local) -> Option<Runnable> {
        let oldest = local.seat.backlog.pop();
        local
            .has_backlog
            .set(oldest.is_some() && self.keep_or_share(local));
        oldest
    }

    /// Returns true during a pause. Otherwise gives the tasks of the backlog to other runners.
    fn keep_or_share(self: &Arc<Host>, local: &Local) -> bool {
        let moment = (
            self.ticker.count(),
            local.seat.progress.turns() / POLLS_PER_DECISION,
        );
        if local.decided_at.replace(moment) == moment && local.has_backlog.get() {
            return true;
        }
        let keeps = self.sharing.is_paused(&self.seats, local);
        let had_backlog = local.has_backlog.replace(keeps);
        if keeps {
            self.ticker.want_ticks();
        } else if had_backlog {
            for task in local.seat.backlog.take() {
                self.hand_over(local, task);
            }
        }
        keeps
    }

    /// Gives a task to an idle runner of this thread, or to a new one.
    #[inline(always)]
    fn hand_over(self: &Arc<Host>, local: &Local, task: Runnable) {
        // The list is borrowed if a drop inside of `put` or `wake` has woken this task.
        if let Ok(mut idle) = local.idle_runners.try_borrow_mut()
            && let Some(runner) = idle.pop()
        {
            self.put(runner, task);
            local.seat.kept.woken(runner.number);
            return runner.wake();
        }
        local.seat.kept.woken(self.spawn_runner(task, false));
    }

    /// Puts a task into the empty hand of a runner, unless the system leaves the host just now.
    #[inline]
    fn put(&self, runner: &Runner, task: Runnable) {
        // Either `leave` finds the task, or this finds the seats closed. Both swap the same cell, so
        // the later swap sees all that came before the earlier one.
        runner.hand.swap(Some(task));
        if self.seats.is_closed() {
            self.take_home(runner);
        }
    }

    /// Gives a task to a new runner, and returns the runner's number.
    #[cold]
    fn spawn_runner(self: &Arc<Host>, task: Runnable, takes_arrivals: bool) -> u64 {
        let task = RunnerTask {
            host: Arc::clone(self),
            runner: self.runners.add(task),
            takes_arrivals,
            polled: 0,
            has_backlog: false,
            has_finished: false,
        };
        let number = task.runner.number;
        // Otherwise the drop of `task` takes care of its hand.
        if !self.seats.is_closed() {
            self.seats.runtime.spawn(task);
        }
        number
    }

    /// Moves the tasks of a runner to our own threads.
    #[cold]
    fn take_home(&self, runner: &Runner) {
        for task in runner.take_tasks().into_iter().flatten() {
            self.own.schedule(task, false);
        }
    }

    /// Moves the arrivals to our own threads.
    fn take_arrivals_home(&self) {
        for task in self.arrivals.take(usize::MAX).0 {
            self.own.schedule(task, false);
        }
    }

    /// Moves all tasks to our own threads, and ends the runners.
    pub(super) fn leave(&self) {
        if !self.seats.close() {
            return;
        }
        fence(SeqCst);
        for (_, runner) in self.runners.take_all() {
            self.take_home(&runner);
            runner.retire();
        }
        self.take_arrivals_home();
        for seat in self.seats.all() {
            seat.take_tasks()
                .for_each(|it| self.own.schedule(it, false));
        }
    }

    /// Like [`leave`](Host::leave), because tokio drops its tasks. Handlers get another runtime.
    pub(super) fn leave_dropped_runtime(&self) {
        if !self.seats.is_closed() {
            self.own.context().replace();
            self.leave();
        }
    }

    /// Polls a task, and then the tasks that it schedules one after another. Returns the next task
    /// if the runner has to yield to tokio before it, and notes whether its turn is used up. `polled`
    /// counts the tasks of that turn.
    #[inline]
    fn run(
        self: &Arc<Host>,
        local: &Local,
        mut task: Runnable,
        polled: &mut usize,
    ) -> Option<Runnable> {
        let began = self.ticker.count();
        let is_used_up = |polled: usize| {
            polled >= CHAIN || self.ticker.count() != began || !coop::has_budget_remaining()
        };
        loop {
            *polled += 1;
            self.poll_task(local, task);
            let next = match local.has_filled_slot.take() {
                true => local.seat.slot.take(),
                false => None,
            };
            if let Some(yielded) = local.yielded.take() {
                if let Some(next) = next {
                    self.set_aside(local, next);
                }
                if is_used_up(*polled) {
                    local.is_turn_used_up.set(true);
                }
                task = yielded;
                break;
            }
            if next.is_none() && !local.has_backlog.get() {
                return None;
            }
            let must_yield = is_used_up(*polled);
            if must_yield {
                local.is_turn_used_up.set(true);
            }
            task = match next {
                Some(next) => next,
                None if must_yield => return self.pop_backlog(local),
                None => self.pop_backlog(local)?,
            };
            if must_yield {
                break;
            }
        }
        if !local.has_backlog.get() {
            return Some(task);
        }
        // Otherwise two actors that keep waking each other would starve the backlog.
        local.seat.backlog.push(task);
        self.pop_backlog(local)
    }

    #[inline]
    fn poll_task(&self, local: &Local, task: Runnable) {
        let seat = &**local.seat;
        seat.progress.count_turn();
        seat.progress.begin(*task.metadata());
        self.ticker.notice_task();
        local.is_running.set(true);
        // An actor catches its own panics. This is for those that it cannot catch.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| task.run())) {
            catch_panic::dispose(panic);
        }
        local.is_running.set(false);
        seat.progress.rest();
    }

    /// Gives other workers the tasks that wait for a thread which makes no progress.
    fn rescue(self: &Arc<Host>, seat: &Seat) {
        let kept = seat.kept.take().filter_map(|it| self.runners.rob(it));
        for task in kept.flatten().chain(seat.take_tasks()) {
            self.spawn_runner(task, false);
        }
        if let Some(oldest) = self.arrivals.take_for_second_runner() {
            self.spawn_runner(oldest, true);
        }
    }
}

impl BorrowedThreads for Host {
    fn check(self: Arc<Self>, is_stalled: &mut dyn FnMut(&Progress) -> bool) {
        for seat in self.seats.all() {
            // With one thread a rescue gains nothing, and a paused clock could jump meanwhile.
            if is_stalled(&seat.progress) && !self.seats.has_one_thread {
                // Even outside of our tasks, because a task of the program may block the thread.
                self.rescue(&seat);
                // The stalled worker may be the one that waited for sockets and timers, and then
                // the others sleep until they get a task.
                let turns = seat.progress.turns();
                if seat.progress.task().is_some() && seat.nudged_at.swap(turns, Relaxed) != turns {
                    self.seats.runtime.spawn(async {});
                }
            }
        }
    }
}

/// The future of a runner.
struct RunnerTask {
    host: Arc<Host>,
    runner: Arc<Runner>,
    /// True until it has taken the tasks that have arrived behind its own: see `arrivals.rs`.
    takes_arrivals: bool,
    /// The tasks that it has polled since it was idle, or has let tokio poll its sockets.
    polled: usize,
    has_backlog: bool,
    has_finished: bool,
}

impl RunnerTask {
    /// Polls the task in the runner's hand. Returns false if the runner is needed no more.
    #[inline]
    fn work(&mut self, cx: &mut Context<'_>) -> bool {
        let RunnerTask { host, runner, .. } = self;
        runner.begin(cx.waker());
        let Some(mut task) = runner.hand.take() else {
            return !runner.is_retired();
        };
        let local = host.seats.sit();
        if self.takes_arrivals {
            let (arrivals, has_more) = host.arrivals.take(ARRIVALS);
            self.takes_arrivals = has_more;
            if !arrivals.is_empty() {
                for next in arrivals {
                    host.hand_over(&local, std::mem::replace(&mut task, next));
                }
                // Tokio keeps the runner that was woken last for this worker, where it would wait for `task`.
                host.put(runner, task);
                cx.waker().wake_by_ref();
                return true;
            }
        }
        if std::mem::take(&mut self.has_backlog) {
            runner.backlog.move_to(&local.seat.backlog);
            local.has_backlog.set(true);
            host.ticker.want_ticks();
            host.keep_or_share(&local);
        }
        let outer = worker_index();
        set_worker_index(local.seat.row);
        let mut polled = std::mem::take(&mut self.polled);
        let next = as_worker(|| host.run(&local, task, &mut polled));
        let is_turn_used_up = local.is_turn_used_up.take();
        set_worker_index(outer);
        local.seat.rate.set_handled(handled());
        if let Some(next) = next {
            // Another worker may steal the runner, so the backlog cannot stay at the seat.
            if local.has_backlog.take() {
                local.seat.backlog.move_to(&runner.backlog);
                self.has_backlog = true;
            }
            host.put(runner, next);
            local.seat.kept.yielded(runner.number);
            if self.has_backlog {
                host.ticker.want_ticks();
            }
            if is_turn_used_up {
                // Unlike a plain wake, this lets tokio poll its sockets and timers first. But on a busy
                // worker it waits for up to 61 other tasks, instead of one round of the queue.
                let _ = pin!(tokio::task::yield_now()).poll(cx);
            } else {
                self.polled = polled;
                cx.waker().wake_by_ref();
            }
            return true;
        }
        !host.seats.is_closed() && local.idle_runners.borrow_mut().push(runner)
    }
}

impl Future for RunnerTask {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.work(cx) {
            return Poll::Pending;
        }
        self.has_finished = true;
        Poll::Ready(())
    }
}

impl Drop for RunnerTask {
    fn drop(&mut self) {
        if !self.has_finished {
            self.host.leave_dropped_runtime();
        }
        self.host.runners.remove(&self.runner);
        self.host.take_home(&self.runner);
        // The list may have begun after the system has left.
        if self.takes_arrivals {
            self.host.take_arrivals_home();
        }
    }
}

#[cfg(test)]
#[path = "backlog_tests.rs"]
mod tests;
