//! Stopping children: each within its limit, after which it is killed.

use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use crate::children::options::Patience;
use crate::deadlock::Waiter;
use crate::executor::Executor;
use crate::executor::deadline::Deadline;
use crate::id::ActorId;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::util::ordered_map::OrderedMap;
use crate::util::wait_queue::Ticket;

/// The number of children that are stopped, or seen to have ended, in one poll.
const TURN: usize = 128;

/// The number of spawned children at which the search for ended ones begins.
const FEW: usize = 8;

/// A child that is to be stopped.
pub(crate) struct Entry {
    pub(crate) child: Arc<dyn AnyActor>,
    pub(crate) limit: Patience,
    /// The child keeps its mail for its next incarnation.
    pub(crate) keep: bool,
    /// The entry counts as a handle, so the child lives without others.
    pub(crate) held: bool,
}

impl Drop for Entry {
    fn drop(&mut self) {
        if self.held {
            self.child.release();
        }
    }
}

/// The children that an actor has spawned, in the order of their ids. Ended children are
/// forgotten when the list has doubled: they need no memory for that.
#[derive(Default)]
pub(crate) struct SpawnedChildren(Option<Box<Spawned>>);

#[derive(Default)]
struct Spawned {
    all: OrderedMap<u64, Entry>,
    /// The number of children at which the ended ones are forgotten.
    sweep_at: usize,
    /// The children that were taken to be stopped: a snapshot still shows their parent.
    stopping: Vec<ActorId>,
}

impl SpawnedChildren {
    /// Adds a child. Returns children that have ended, to be dropped without the lock.
    #[must_use]
    pub(crate) fn add(&mut self, entry: Entry) -> Vec<Entry> {
        let Spawned { all, sweep_at, .. } = &mut **self.0.get_or_insert_default();
        let mut ended = Vec::new();
        if all.len() >= FEW.max(*sweep_at) {
            ended = all.take_if(|_, entry| entry.child.has_ended());
            *sweep_at = 2 * all.len();
        }
        all.insert(entry.child.id.get(), entry);
        ended
    }

    /// Forgets a child, and returns it to be dropped without the lock.
    #[must_use]
    pub(crate) fn remove(&mut self, id: ActorId) -> Option<Entry> {
        self.0.as_mut()?.all.remove(&id.get())
    }

    pub(crate) fn was_used(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn all(&self) -> Vec<Arc<dyn AnyActor>> {
        match &self.0 {
            Some(spawned) => spawned.all.pick(|entry| Some(Arc::clone(&entry.child))),
            None => Vec::new(),
        }
    }

    /// Returns the next child after this id, also of those that are being stopped.
    pub(crate) fn after(&self, id: ActorId) -> Option<ActorId> {
        let Spawned { all, stopping, .. } = self.0.as_deref()?;
        let next = stopping.get(stopping.partition_point(|child| *child <= id));
        next.copied()
            .or_else(|| all.key_after(id.get()).map(ActorId::new))
    }

    /// Takes all children, to be stopped one by one.
    pub(crate) fn take(&mut self) -> Vec<Vec<Entry>> {
        let mut batches = Vec::new();
        if let Some(spawned) = &mut self.0 {
            for (id, entry) in spawned.all.take_all() {
                spawned.stopping.push(ActorId::new(id));
                batches.push(vec![entry]);
            }
        }
        batches
    }

    /// Forgets the children that were taken, when they have stopped.
    pub(crate) fn forget_stopped(&mut self) {
        if let Some(spawned) = &mut self.0 {
            spawned.stopping = Vec::new();
        }
    }
}

/// The stop of several children, the last batch first and those of one batch at once.
pub(crate) struct StopChildren {
    batches: Vec<Vec<Entry>>,
    /// Children of the current batch that are not told to stop yet, in reverse.
    batch: Vec<Entry>,
    stopping: Vec<Stopping>,
    /// The time at which the first of them is killed or given up.
    deadline: Deadline,
    /// The parent was killed, and its children are killed with it.
    brutal: bool,
    /// The time that a killed child may take to end before it is given up.
    grace: Duration,
    executor: Arc<dyn Executor>,
}

/// A child that was told to stop.
struct Stopping {
    entry: Entry,
    /// The time at which it is killed or given up.
    limit: Option<Instant>,
    ticket: Option<Ticket>,
    killed: bool,
}

impl StopChildren {
    /// Begins to stop children, whose batches are in the order of their starts.
    pub(crate) fn new(batches: Vec<Vec<Entry>>, system: &SystemInner) -> StopChildren {
        StopChildren {
            batches,
            batch: Vec::new(),
            stopping: Vec::new(),
            deadline: Deadline::new(Arc::clone(&system.executor), None),
            brutal: false,
            // A child that blocks its thread counts as ended after the grace. Another one that
            // only waited for that thread gets it then, and has a grace of its own.
            grace: system.grace.saturating_mul(2),
            executor: Arc::clone(&system.executor),
        }
    }

    /// Returns some of the children that are stopping and may wait in a handler. The first is the
    /// one whose end is waited for.
    pub(crate) fn waiters(&self) -> Vec<Arc<dyn Waiter>> {
        let mut waiters = Vec::new();
        for stopping in self.stopping.iter().rev().take(FEW) {
            let child = &stopping.entry.child;
            // A handler that waits may delay the end of a supervised child.
            if child.parent_link().is_some() && child.has_waited() && !child.is_settled() {
                waiters.push(Arc::clone(child) as Arc<dyn Waiter>);
            }
        }
        waiters
    }

    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        for _ in 0..TURN {
            if let Some(entry) = self.batch.pop() {
                self.stop(entry);
                continue;
            }
            self.enforce_limits(cx);
            let Some(last) = self.stopping.last_mut() else {
                let Some(mut batch) = self.batches.pop() else {
                    return Poll::Ready(());
                };
                batch.reverse();
                self.batch = batch;
                continue;
            };
            // All have to end, so it is enough to wait for one at a time.
            ready!(last.entry.child.poll_settled(&mut last.ticket, cx));
            self.stopping.pop();
        }
        // There may be many more children, and other actors have a turn first.
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    /// Kills all children at once.
    pub(crate) fn kill_all(&mut self) {
        if std::mem::replace(&mut self.brutal, true) {
            return;
        }
        let given_up = self.executor.now().checked_add(self.grace);
        for stopping in &mut self.stopping {
            stopping.kill(given_up);
        }
        let mut all = Vec::new();
        for batch in std::mem::take(&mut self.batches) {
            all.extend(batch.into_iter().rev());
        }
        all.append(&mut self.batch);
        self.batch = all;
        self.set_deadline();
    }

    fn stop(&mut self, mut entry: Entry) {
        if self.brutal {
            entry.limit = Patience::Brutal;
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
        if limit.is_some() && self.deadline.at().is_none_or(|first| limit < Some(first)) {
            self.deadline = Deadline::new(Arc::clone(&self.executor), limit);
        }
        self.stopping.push(Stopping {
            entry,
            limit,
            ticket: None,
            killed,
        });
    }

    /// Kills the children whose time is over, and forgets those that were killed and have not
    /// ended: they block their threads, and cannot be waited for.
    fn enforce_limits(&mut self, cx: &mut Context<'_>) {
        while self.deadline.poll_passed(cx).is_ready() {
            // A terminated executor has no clock, so no time is left.
            let (now, terminated) = (self.executor.now(), self.executor.is_terminated());
            let given_up = now.checked_add(self.grace);
            self.stopping.retain_mut(|stopping| {
                let Stopping { entry, ticket, .. } = stopping;
                let child = &entry.child;
                if !stopping.limit.is_some_and(|at| terminated || at <= now) {
                    return true;
                }
                if stopping.killed || child.poll_settled(ticket, cx).is_ready() {
                    return false;
                }
                if let Patience::Within(limit) = entry.limit
                    && !terminated
                {
                    child.system.report_child(|| {
                        let actor = child.label();
                        format!("actor {actor} did not stop within {limit:?}, and is killed")
                    });
                }
                stopping.kill(given_up);
                true
            });
            self.set_deadline();
        }
    }

    fn set_deadline(&mut self) {
        let first = self.stopping.iter().filter_map(|stopping| stopping.limit);
        self.deadline = Deadline::new(Arc::clone(&self.executor), first.min());
    }
}

impl Stopping {
    fn kill(&mut self, given_up: Option<Instant>) {
        if !std::mem::replace(&mut self.killed, true) {
            self.entry.child.kill_as_child();
            self.limit = given_up;
        }
    }
}

impl Drop for Stopping {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket.take() {
            self.entry.child.stage.stop_watching(ticket);
        }
    }
}
