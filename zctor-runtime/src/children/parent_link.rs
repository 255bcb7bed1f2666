//! The link of a child to the supervisor that restarts it.
//!
//! A child reports its end to the queue of its supervisor, and the supervisor gives the paused task
//! of the child its next state. Each start of a child has a number, which the report names. So a
//! report that comes late is known to be about an earlier start, and is ignored.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use crate::child_name::ChildName;
use crate::children::options::Restart;
use crate::exit::{Exit, ExitReason};
use crate::id::ActorLabel;
use crate::lifecycle::state::MessageLoop;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The place of a child among those of its supervisor, in the order in which they start.
pub(crate) type Key = u64;

/// The report of a child that its incarnation has ended. The actor may be started again if it has
/// not ended for good.
pub(crate) struct ExitReport {
    pub(crate) child: Key,
    /// The number of the start that is over.
    pub(crate) start: u64,
    /// `on_start` had returned.
    pub(crate) started: bool,
    pub(crate) reason: ExitReason,
}

pub(crate) struct ParentLink {
    pub(crate) supervisor: Weak<dyn AnyActor>,
    pub(crate) key: Key,
    pub(crate) restart: Restart,
    name: Option<ChildName>,
    /// The number of incarnations that have begun. Written under the lock of `current`.
    incarnations: AtomicU64,
    current: Mutex<Current>,
    /// The supervisor further up whose last handle was dropped.
    dropped_supervisor: OnceLock<Box<ActorLabel>>,
}

/// The last start of a child, and its next state.
struct Current {
    start: u64,
    phase: Phase,
    next: Option<MessageLoop>,
    /// The end of the last incarnation, for `on_restart`.
    previous: Option<Exit>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// `on_start` has not returned.
    Starting,
    Started,
    /// The child has no state: it has not begun, or its end was reported.
    Stateless,
    /// The actor has ended for good, and takes no other state.
    Ended,
}

impl ParentLink {
    pub(crate) fn new(
        supervisor: Weak<dyn AnyActor>,
        key: Key,
        restart: Restart,
        name: Option<ChildName>,
    ) -> ParentLink {
        ParentLink {
            supervisor,
            key,
            restart,
            name,
            incarnations: AtomicU64::new(0),
            current: Mutex::new(Current {
                start: 0,
                phase: Phase::Stateless,
                next: None,
                previous: None,
            }),
            dropped_supervisor: OnceLock::new(),
        }
    }

    /// Returns how many incarnations have begun.
    pub(crate) fn incarnations(&self) -> u64 {
        self.incarnations.load(Acquire)
    }

    /// Returns the number of the incarnation that runs, from 1. Before the first it is 1, too.
    pub(crate) fn incarnation(&self) -> u64 {
        self.incarnations().max(1)
    }

    /// Returns the name of the child among its siblings.
    pub(crate) fn name(&self) -> Option<&Arc<str>> {
        self.name.as_ref().map(ChildName::shared)
    }

    /// Begins the start with this number, with a state for a task that is paused.
    pub(crate) fn begin(&self, start: u64, next: Option<MessageLoop>) {
        let mut current = lock(&self.current);
        if current.phase == Phase::Ended {
            drop(current);
            return catch_panic::dispose(next);
        }
        self.incarnations.fetch_add(1, AcqRel);
        current.start = start;
        current.phase = Phase::Starting;
        current.next = next;
    }

    pub(crate) fn take_next(&self) -> Option<MessageLoop> {
        lock(&self.current).next.take()
    }

    pub(crate) fn previous(&self) -> Option<Exit> {
        lock(&self.current).previous.clone()
    }

    /// Returns the phase of the start with this number, unless a later one has begun.
    pub(crate) fn phase(&self, start: u64) -> Option<Phase> {
        let current = lock(&self.current);
        (current.start == start).then_some(current.phase)
    }

    /// Returns true if the current incarnation has started and not ended.
    pub(crate) fn is_started(&self) -> bool {
        lock(&self.current).phase == Phase::Started
    }

    /// Marks the start as succeeded, and wakes the supervisor, which waits for that.
    pub(crate) fn set_started(&self) {
        let mut current = lock(&self.current);
        if current.phase == Phase::Starting {
            current.phase = Phase::Started;
        }
        drop(current);
        self.wake_supervisor();
    }

    /// Ends the incarnation. `pause` makes the actor ready for the next one, which may begin
    /// before the report is sent.
    pub(crate) fn report_pause(&self, exit: Exit, pause: impl FnOnce()) {
        let reason = exit.reason().clone();
        let report = self.end(Phase::Stateless, Some(exit), reason);
        pause();
        self.send(report);
    }

    /// Ends the actor for good: `by_itself`, or because its supervisor has stopped it.
    pub(crate) fn report_end(&self, reason: &ExitReason, by_itself: bool) {
        let report = self.end(Phase::Ended, None, reason.clone());
        if by_itself
            && let Some(report) = &report
            && let Some(supervisor) = self.supervisor.upgrade()
            && let Some(siblings) = supervisor.child_table()
        {
            siblings.drop_unneeded_origin(self.key, report.start, reason.kind());
        }
        self.send(report);
    }

    /// Returns the report of the end, unless it was reported already.
    fn end(&self, phase: Phase, exit: Option<Exit>, reason: ExitReason) -> Option<ExitReport> {
        let mut current = lock(&self.current);
        let before = current.phase;
        if before != Phase::Ended {
            current.phase = phase;
        }
        let next = current.next.take();
        let previous = std::mem::replace(&mut current.previous, exit);
        let start = current.start;
        drop(current);
        catch_panic::dispose(previous);
        catch_panic::dispose(next);
        matches!(before, Phase::Starting | Phase::Started).then_some(ExitReport {
            child: self.key,
            start,
            started: before == Phase::Started,
            reason,
        })
    }

    fn send(&self, report: Option<ExitReport>) {
        if let Some(report) = report
            && let Some(supervisor) = self.supervisor.upgrade()
            && let Some(siblings) = supervisor.child_table()
        {
            siblings.queue.report(report);
            supervisor.wake();
        }
    }

    /// Wakes the supervisor, which may wait for this child.
    pub(crate) fn wake_supervisor(&self) {
        if let Some(supervisor) = self.supervisor.upgrade() {
            supervisor.wake();
        }
    }

    /// Returns true if there is a supervisor that can give the child another state.
    pub(crate) fn is_supervised(&self) -> bool {
        self.supervisor.strong_count() > 0
    }

    /// Stores the supervisor that ends because its last handle was dropped, and this child with it.
    pub(crate) fn set_dropped_supervisor(&self, supervisor: &ActorLabel) {
        self.dropped_supervisor
            .get_or_init(|| Box::new(supervisor.clone()));
    }

    pub(crate) fn dropped_supervisor(&self) -> Option<&ActorLabel> {
        self.dropped_supervisor
            .get()
            .map(|supervisor| &**supervisor)
    }
}
