//! Stopping children: each within its limit, after which it is killed.
//!
//! The default limit is for a child that hangs, so it begins again whenever the child's backlog has shrunk. It does not
//! in a shutdown, whose time the platform limits, or if a failure or a restart waits for the stop. Where it does, a worker
//! of a pool has a longer one, because its handlers are jobs, whereas another child may await a socket forever.

use std::iter::Peekable;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;

use crate::children::options::LIMIT;
use crate::children::options::Patience;
use crate::deadlock::Waiter;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::platform::Instant;
use crate::util::wait_queue::Ticket;

/// The number of stopping children that the deadlock search looks at.
const FEW: usize = 8;

/// The time between two looks at the backlogs.
const LOOK: Duration = Duration::from_secs(1);

/// The default limit of a pool's worker, where it begins again.
const FOR_A_JOB: Patience = Patience::Within(Duration::from_secs(60));

/// The [setting](Entry::setting) of a child that is not declared in the enum of a supervisor.
pub const ON_THE_CHILD: &str = "`.shutdown(…)` on the `Child`";

/// A child that is to be stopped.
#[allow(missing_debug_implementations)]
pub struct Entry {
    pub child: Arc<dyn AnyActor>,
    pub limit: Patience,
    /// The setting that would raise `limit`, if the program has left that at its default.
    pub setting: Option<&'static str>,
    pub is_worker: bool,
    /// The child keeps its mail for its next incarnation.
    pub keep: bool,
    /// The entry counts as a handle, so the child lives without others.
    pub is_holder: bool,
    /// The child was spawned with `stops_concurrently`. Supervised children have
    /// the `kind` of their rules for that.
    pub concurrent: bool,
}

impl Drop for Entry {
    fn drop(&mut self) {
        if self.is_holder {
            self.child.release();
        }
    }
}

/// The next child in the order of a stop.
#[allow(missing_debug_implementations)]
pub enum NextChild {
    /// A child that is stopped when those before it have ended.
    Afterwards(Entry),
    /// A child that is stopped at once with the one before it.
    Together(Entry),
}

/// The stop of several children.
#[allow(missing_debug_implementations)]
pub struct StopChildren {
    /// The children that are not told to stop yet.
    order: Peekable<Box<dyn Iterator<Item = NextChild> + Send>>,
    /// The children that were told to stop, and are waited for.
    stopping: Vec<Stopping>,
    /// The time at which the first child is killed or given up.
    deadline: Deadline,
    /// The parent was killed, and its children are killed with it.
    brutal: bool,
    /// A failure or a restart waits for this stop.
    is_hurried: bool,
    /// The next child waits for its turn in a shutdown.
    is_held: bool,
    /// The time that a killed child may take to end before it is given up.
    grace: Duration,
    executor: Arc<dyn Executor>,
}

/// A child that was told to stop.
struct Stopping {
    entry: Entry,
    /// The time at which it is killed or given up.
    limit: Option<Instant>,
    /// Its backlog at the last look. None if its limit does not begin again.
    backlog: Option<usize>,
    ticket: Option<Ticket>,
    killed: bool,
}

impl StopChildren {
    pub fn new(
        order: Box<dyn Iterator<Item = NextChild> + Send>,
        system: &SystemInner,
        is_hurried: bool,
    ) -> StopChildren {
        StopChildren {
            order: order.peekable(),
            stopping: Vec::new(),
            deadline: Deadline::new(Arc::clone(&system.executor), None),
            brutal: false,
            is_hurried,
            is_held: false,
            // A child that blocks its thread counts as ended after the grace. Another one that
            // only waited for that thread gets it then, and has a grace of its own.
            grace: system.grace.saturating_mul(2),
            executor: Arc::clone(&system.executor),
        }
    }

    /// Tells one child to stop now, so that the child ends even if this stop is never polled.
    pub fn begin_one(entry: Entry, system: &SystemInner) -> StopChildren {
        let mut children = StopChildren::new(Box::new(std::iter::empty()), system, false);
        children.stop(entry);
        children
    }

    /// Returns some of the children that are stopping and may wait in a handler. The first is the
    /// one whose end is waited for. A supervisor is replaced by the child that it stops.
    pub fn waiters(&self) -> Vec<Arc<dyn Waiter>> {
        let mut waiters = Vec::new();
        for stopping in self.stopping.iter().rev().take(FEW) {
            let mut child = Arc::clone(&stopping.entry.child);
            while let Some(below) = child.supervised().and_then(|it| it.stopping_child()) {
                child = below;
            }
            // A handler that waits may delay the end of a supervised child.
            if child.supervised_by().is_some() && child.has_waited() && !child.is_settled() {
                waiters.push(child as Arc<dyn Waiter>);
            }
        }
        waiters
    }

    /// Returns the child whose end is waited for.
    pub(crate) fn awaited(&self) -> Option<Weak<dyn AnyActor>> {
        Some(Arc::downgrade(&self.stopping.last()?.entry.child))
    }

    /// Called while the stop is pending. Returns true if only a shutdown's next turn may continue it.
    pub(crate) fn waits_for_turns(&self) -> bool {
        match self.stopping.last() {
            Some(last) => last.entry.child.may_wait_for_turns(),
            None => self.is_held,
        }
    }

    /// Ready when all children have stopped.
    pub fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            let is_free = self.brutal || self.stopping.is_empty();
            let waits = |next: &NextChild| matches!(next, NextChild::Afterwards(it) if !it.keep && it.child.waits_for_turn());
            self.is_held =
                self.stopping.is_empty() && !self.brutal && self.order.peek().is_some_and(waits);
            if self.is_held {
                // The shutdown wakes the supervisor.
                return Poll::Pending;
            }
            let is_due = |next: &NextChild| is_free || matches!(next, NextChild::Together(_));
            if let Some(NextChild::Afterwards(entry) | NextChild::Together(entry)) =
                self.order.next_if(is_due)
            {
                self.stop(entry);
                continue;
            }
            let Some(last) = self.stopping.last_mut() else {
                return Poll::Ready(());
            };
            if self.deadline.poll_passed(cx).is_ready() {
                self.enforce_limits(cx);
            } else {
                // All have to end, so it is enough to wait for one at a time.
                ready!(last.entry.child.poll_settled(&mut last.ticket, cx));
                self.stopping.pop();
            }
        }
    }

    /// Kills the children that are stopping, and the others in the next poll, without a wait between them.
    pub(crate) fn kill_all(&mut self, cx: &mut Context<'_>) {
        if !std::mem::replace(&mut self.brutal, true) {
            self.enforce_limits(cx);
        }
    }

    /// Checks the limits of all children, which finds the next deadline.
    fn enforce_limits(&mut self, cx: &mut Context<'_>) {
        self.deadline = Deadline::new(Arc::clone(&self.executor), None);
        for stopping in std::mem::take(&mut self.stopping) {
            self.enforce_limit(stopping, cx);
        }
    }

    fn stop(&mut self, mut entry: Entry) {
        if self.brutal {
            entry.limit = Patience::Brutal;
        }
        let is_hurried = self.is_hurried || entry.keep;
        let has_default = entry.setting.is_some() && entry.limit == LIMIT;
        let is_extended = has_default && !is_hurried && !entry.child.system.is_shutting_down();
        if is_extended && entry.is_worker {
            entry.limit = FOR_A_JOB;
        }
        if let (Patience::Within(limit), false) = (entry.limit, entry.keep) {
            entry.child.set_stop_limit(limit);
        }
        if is_hurried {
            entry.child.hurry();
        }
        entry.child.stop_as_child(entry.keep);
        let killed = entry.limit == Patience::Brutal;
        if killed {
            entry.child.kill_as_child();
        }
        let limit = match entry.limit {
            Patience::Brutal => self.executor.now().checked_add(self.grace),
            Patience::Within(limit) => self.executor.now().checked_add(limit),
            Patience::Infinity => None,
        };
        self.watch(Stopping {
            backlog: is_extended.then(|| entry.child.queued()),
            entry,
            limit,
            ticket: None,
            killed,
        });
    }

    fn watch(&mut self, stopping: Stopping) {
        if stopping.backlog.is_some() {
            self.wake_by(self.executor.now().checked_add(LOOK));
        }
        self.wake_by(stopping.limit);
        self.stopping.push(stopping);
    }

    /// Kills a child whose time is over, or whose parent was killed. Forgets one that was killed and
    /// has not ended in time: it blocks its thread, and cannot be waited for.
    fn enforce_limit(&mut self, mut stopping: Stopping, cx: &mut Context<'_>) {
        // A terminated executor has no clock, so no time is left.
        let (now, terminated) = (self.executor.now(), self.executor.is_terminated());
        if !terminated {
            stopping.extend(now);
        }
        if self.brutal && !stopping.killed {
            stopping.kill(now.checked_add(self.grace));
        } else if stopping.limit.is_some_and(|at| terminated || at <= now) {
            let child = &stopping.entry.child;
            if stopping.killed || child.poll_settled(&mut stopping.ticket, cx).is_ready() {
                return;
            }
            if let Patience::Within(limit) = stopping.entry.limit
                && !terminated
            {
                child.system.report_child(|| {
                    let actor = child.label();
                    let cause = std::iter::successors(awaited_child(child), awaited_child).last();
                    let cause =
                        cause.map(|it| format!("; it waits for the stop of {}", it.label()));
                    format!(
                        "actor {actor} did not stop within {limit:?}, and is killed{}",
                        cause.unwrap_or_default()
                    )
                });
                let setting = stopping.entry.setting;
                if setting.is_some() && child.system.is_shutting_down() {
                    child.system.shutdown.add_overdue(child, setting);
                }
            }
            stopping.kill(now.checked_add(self.grace));
        }
        self.watch(stopping);
    }

    /// Moves the deadline to `limit`, if that is earlier.
    fn wake_by(&mut self, limit: Option<Instant>) {
        if limit.is_some() && self.deadline.at().is_none_or(|first| limit < Some(first)) {
            self.deadline = Deadline::new(Arc::clone(&self.executor), limit);
        }
    }
}

/// Returns the spawned child for whose exit a stopping actor waits.
fn awaited_child(parent: &Arc<dyn AnyActor>) -> Option<Arc<dyn AnyActor>> {
    let stopping = lock(&parent.links_if_any()?.children).stopping();
    stopping
        .into_iter()
        .find_map(|id| parent.system.registry.find(id))
}

impl Stopping {
    /// Begins the limit again if the child, or a spawned child that it waits for, has handled queued messages. That
    /// ends, because their mailboxes are closed. Once a shutdown has begun, the usual limit begins for the last time.
    fn extend(&mut self, now: Instant) {
        let Some(last) = self.backlog.take() else {
            return;
        };
        let child = &self.entry.child;
        if child.system.is_shutting_down() {
            self.entry.limit = LIMIT;
        } else {
            let stopping = std::iter::successors(Some(Arc::clone(child)), awaited_child);
            if *self.backlog.insert(stopping.map(|it| it.queued()).sum()) == last {
                return;
            }
        }
        if let Patience::Within(limit) = self.entry.limit {
            // From the last look, so that a child that hangs in its first message gets no more time.
            let left = limit.saturating_sub(LOOK);
            self.limit = now.checked_add(left);
            child.extend_stop_limit(left);
        }
    }

    fn kill(&mut self, given_up: Option<Instant>) {
        (self.killed, self.backlog) = (true, None);
        self.entry.child.kill_as_child();
        self.limit = given_up;
    }
}

impl Drop for Stopping {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket.take() {
            self.entry.child.stage.stop_watching(ticket);
        }
    }
}
