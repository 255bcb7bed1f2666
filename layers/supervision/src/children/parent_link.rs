//! The link of a child to the supervisor that restarts it, and the child's side of a restart.
//!
//! A child reports its end to the queue of its supervisor, and the supervisor gives the paused task
//! of the child its next state. Each start of a child has a number, which the report names. So a
//! report that comes late is known to be about an earlier start, and is ignored.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{
    AnyActor, Awaited, Core, ENDING, FAILED, FAILED_EARLY, HURRIED, KILLED, KILLED_BELOW,
    MessageLoop, PAUSED, Parent, Restarter, SUSPENDED, Scope, Wait,
};
use zctor_runtime::{
    ActorLabel, ChildName, EventKind, EventKinds, Exit, ExitKind, ExitReason, Patience,
};

use crate::children::in_tree::InTree;
use crate::children::last_restarts::{Tries, is_crash_of_handler};
use crate::children::options::Restart;
use crate::children::queue::{ChildExit, Cost, Queued};
use crate::children::record::Key;
use crate::children::table::ChildTable;
use crate::children::wait_node::{PlanNode, plan_key};

#[allow(missing_debug_implementations)]
pub struct ParentLink {
    pub supervisor: Weak<dyn AnyActor>,
    pub key: Key,
    pub restart: Restart,
    /// The child was registered before its first start.
    pub(super) is_registered: AtomicBool,
    /// The child's state is elsewhere, and this actor only passes messages on: see `layers/extend/src/remote/relay.rs`.
    pub is_relay: AtomicBool,
    /// The relay keeps its messages, because its target is stopping or the next one has not started.
    pub is_draining: AtomicBool,
    /// An incarnation has ended, and the next has not started.
    is_restarting: AtomicBool,
    name: Option<ChildName>,
    /// The number of incarnations that have begun. Written under the lock of `current`.
    incarnations: AtomicU64,
    current: Mutex<Current>,
    /// The choices of a worker by its pool: see `routing/pool/choices.rs`.
    pub(crate) choices: AtomicU64,
    /// The supervisor further up whose last handle was dropped.
    pub(crate) dropped_supervisor: OnceLock<Arc<ActorLabel>>,
}

/// The last start of a child, and its next state.
#[derive(Default)]
struct Current {
    start: u64,
    phase: StartPhase,
    next: Option<MessageLoop>,
    /// The end of the last incarnation, for `on_restart`.
    previous: Option<Exit>,
    /// No plan waits for this start, so the child reports it: see `supervision/lone_starts.rs`.
    starts_alone: bool,
    cost: Cost,
    /// The last incarnation has ended in a shutdown, or after the supervisor was told to stop.
    has_ended_late: bool,
    tries: Tries,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum StartPhase {
    /// `on_start` has not returned.
    Starting,
    Started,
    /// The child has no state: it has not begun, or its end was reported.
    #[default]
    Stateless,
    /// The actor has ended permanently, and takes no other state.
    Ended,
}

impl ParentLink {
    /// Makes the actor the child of a supervisor, before any other thread has it.
    pub(crate) fn attach(
        child: &Core,
        supervisor: Weak<dyn AnyActor>,
        key: Key,
        restart: Restart,
        name: Option<ChildName>,
    ) {
        let link = ParentLink {
            supervisor,
            key,
            restart,
            name,
            is_registered: AtomicBool::new(false),
            is_relay: AtomicBool::new(false),
            is_draining: AtomicBool::new(false),
            is_restarting: AtomicBool::new(false),
            incarnations: AtomicU64::new(0),
            current: Mutex::default(),
            choices: AtomicU64::new(0),
            dropped_supervisor: OnceLock::new(),
        };
        child.set_parent(Box::new(link));
    }
}

impl Parent for ParentLink {
    fn supervisor(&self) -> Option<&Weak<dyn AnyActor>> {
        Some(&self.supervisor)
    }

    fn patience(&self) -> Option<Patience> {
        let supervisor = self.supervisor.upgrade()?;
        supervisor
            .child_table()?
            .record(self.key, |it| it.spec.patience())
    }

    fn will_restart(&self, is_free: bool) {
        self.is_restarting.store(true, Release);
        if is_free {
            self.set_cost(Cost::Repeated);
        }
    }

    fn is_giving_way(&self) -> bool {
        self.is_restarting() && self.is_started()
    }

    fn is_relay(&self) -> bool {
        self.is_relay.load(Relaxed)
    }

    fn dropped_supervisor(&self) -> Option<&ActorLabel> {
        Some(self.dropped_supervisor.get()?)
    }

    fn name(&self) -> Option<&Arc<str>> {
        self.name.as_ref().map(ChildName::shared)
    }

    fn is_supervisor_ending(&self) -> bool {
        self.table().is_some_and(|table| table.is_closed())
    }

    fn report_start(&self) {
        self.is_restarting.store(false, Release);
        let mut current = lock(&self.current);
        let is_starting = current.phase == StartPhase::Starting;
        if is_starting {
            current.phase = StartPhase::Started;
        }
        let (child, start, is_reported) =
            (self.key, current.start, is_starting && current.starts_alone);
        drop(current);
        match is_reported {
            true => Queued::Started { child, start }.send(&self.supervisor),
            false => (self as &dyn Parent).wake_supervisor(),
        }
    }

    fn report_end(&self, reason: &ExitReason, by_itself: bool) {
        let Some(report) = self.end(StartPhase::Ended, None, reason.clone()) else {
            return;
        };
        if by_itself
            && let Some(supervisor) = self.supervisor.upgrade()
            && let Some(siblings) = supervisor.child_table()
        {
            siblings.drop_unneeded_origin(self.key, report.start, reason.kind());
        }
        Queued::Exited(report).send(&self.supervisor);
    }

    fn wait_for_state(&self, child: &Core) -> Option<Wait> {
        // The number is read first: it grows before the child can pause once more.
        let number = self.incarnations.load(Acquire);
        // The child of a supervisor that has stopped exits or restarts by itself.
        let waits = child.waits_for_state()
            && self.supervisor.strong_count() > 0
            && !self.is_supervisor_ending();
        let plan = waits.then(|| PlanNode::of(Weak::clone(&self.supervisor)))?;
        Some(Wait::by_state(number, plan, Awaited::Begin))
    }

    fn plan(&self) -> Option<u64> {
        Some(plan_key(&self.supervisor))
    }
}

impl Restarter for ParentLink {
    fn incarnation(&self) -> u64 {
        self.incarnations.load(Acquire).max(1)
    }

    fn previous(&self, _: &Core) -> Option<Exit> {
        lock(&self.current).previous.clone()
    }

    fn set_started(&self, actor: &Core) {
        actor.stage.set_started();
        self.report_start();
    }

    fn restarts_after(&self, actor: &Core, kind: ExitKind) -> bool {
        if actor.is_final() {
            // A paused child asks only after `take_next` has refused it.
            let may_need_state = kind == ExitKind::Error && !actor.has_flag(PAUSED | KILLED);
            return may_need_state && self.in_last_stop(actor).is_some_and(|it| it.1.queued() > 0);
        }
        self.supervisor.strong_count() > 0 && (actor.is_suspended() || self.restart.is_after(kind))
    }

    fn pause(&self, actor: &Core, reason: ExitReason) -> ExitReason {
        let exit = Exit::new(actor.label(), self.incarnation(), reason.clone());
        let sets = EventKinds::RESTARTS | EventKinds::of_reason(&reason);
        actor.record(sets, || EventKind::Exited(reason.clone()));
        actor.announce(Scope::Incarnation, &exit);
        let report = self.end(StartPhase::Stateless, Some(exit), reason.clone());
        let supervisor = self.supervisor.upgrade();
        let is_late = supervisor.is_some_and(|it| it.mailbox_state().is_closed())
            || self.is_supervisor_ending();
        let mut current = lock(&self.current);
        current.has_ended_late = is_late || actor.system.is_shutting_down();
        current.tries.is_granted = false;
        drop(current);
        // From here on the next incarnation may begin, also before the report is sent.
        actor.set_flags(PAUSED);
        if let Some(report) = report {
            Queued::Exited(report).send(&self.supervisor);
        }
        reason
    }

    /// A restart that has begun before a stop is completed, so that the new state handles the queue.
    fn take_next(&self, actor: &Core, _is_final: bool) -> Option<MessageLoop> {
        let next = lock(&self.current).next.take();
        next.or_else(|| self.restart_in_last_stop(actor))
    }
}

impl ParentLink {
    fn table(&self) -> Option<Arc<ChildTable>> {
        self.supervisor.upgrade()?.child_table().cloned()
    }

    /// Returns the supervisor's table and the child, if the child can have a restart of `last_restarts.rs` now.
    fn in_last_stop(&self, actor: &Core) -> Option<(Arc<ChildTable>, Arc<dyn AnyActor>)> {
        let table = self.table().filter(|it| it.is_closed())?;
        let child = table.record(self.key, |it| Arc::clone(&it.actor))?;
        let can_restart = table.has_last_restarts(self.key) && table.has_last_state();
        (can_restart && child.id == actor.id).then_some((table, child))
    }

    /// Returns true, and counts the restart, if the child needs a state during a stop or a shutdown.
    pub(crate) fn takes_last_restart(&self, table: &ChildTable, child: &dyn AnyActor) -> bool {
        if !table.has_last_restarts(self.key) || child.has_flag(KILLED) {
            return false;
        }
        let (queued, budget) = (child.queued(), table.supervision().rules.max_restarts);
        let current = &mut *lock(&self.current);
        let is_final = child.is_final();
        let is_needed = match current.previous.as_ref().map(Exit::reason) {
            // Later siblings may still send messages.
            Some(reason) if is_crash_of_handler(reason) => {
                queued > 0 || current.has_ended_late && !is_final
            }
            // A relay moves to another node.
            Some(ExitReason::NodeLeft(_)) => queued > 0,
            _ => queued > 0 && self.is_relay() && current.cost == Cost::Orderly,
        };
        is_needed && current.tries.charge(queued, is_final, budget)
    }

    fn restart_in_last_stop(&self, actor: &Core) -> Option<MessageLoop> {
        let (table, child) = self.in_last_stop(actor)?;
        if !self.takes_last_restart(&table, &*child) {
            return None;
        }
        let mut current = lock(&self.current);
        if current.phase != StartPhase::Stateless {
            return None;
        }
        self.incarnations.fetch_add(1, AcqRel);
        current.phase = StartPhase::Starting;
        (current.starts_alone, current.cost) = (false, Cost::Charged);
        drop(current);
        // A kill and a closed mailbox stay, because they may be the supervisor's.
        let over = FAILED | FAILED_EARLY | ENDING | SUSPENDED | PAUSED;
        actor.flags.fetch_and(!over, AcqRel);
        Some(table.last_incarnation(self.key, child))
    }

    /// Begins the start with this number. An actor that is paused comes with its `next` state: its
    /// mailbox is opened again, and its task woken.
    pub(crate) fn begin(
        &self,
        actor: &dyn AnyActor,
        start: u64,
        is_alone: bool,
        next: Option<MessageLoop>,
    ) {
        if next.is_some() {
            let over = KILLED | KILLED_BELOW | FAILED | FAILED_EARLY | ENDING | SUSPENDED | PAUSED;
            actor.flags.fetch_and(!(over | HURRIED), AcqRel);
            *lock(&actor.links().kill_reason) = None;
            actor.mailbox_state().reopen();
        }
        let mut current = lock(&self.current);
        if current.phase == StartPhase::Ended {
            drop(current);
            catch_panic::dispose(next);
        } else {
            self.incarnations.fetch_add(1, AcqRel);
            current.start = start;
            current.phase = StartPhase::Starting;
            current.next = next;
            (current.starts_alone, current.cost) = (is_alone, Cost::Charged);
            drop(current);
        }
        actor.core().wake();
    }

    /// Returns the phase of the start with this number, unless a later one has begun.
    pub(crate) fn phase(&self, start: u64) -> Option<StartPhase> {
        let current = lock(&self.current);
        (current.start == start).then_some(current.phase)
    }

    /// Returns true if the current incarnation has started and not ended.
    pub fn is_started(&self) -> bool {
        lock(&self.current).phase == StartPhase::Started
    }

    /// Returns true if an incarnation has ended, and the next has not begun.
    pub fn is_between_states(&self) -> bool {
        let current = lock(&self.current);
        current.phase == StartPhase::Stateless && current.previous.is_some()
    }

    /// Returns the number of the current start, if it is not over and no plan waits for it.
    pub(crate) fn lone_start(&self) -> Option<u64> {
        let current = lock(&self.current);
        (current.starts_alone && current.phase == StartPhase::Starting).then_some(current.start)
    }

    /// Sets the cost of the restart after the current incarnation.
    pub fn set_cost(&self, cost: Cost) {
        lock(&self.current).cost = cost;
    }

    pub(crate) fn is_restarting(&self) -> bool {
        self.is_restarting.load(Acquire)
    }

    /// Returns the report of the end, unless it was reported already.
    fn end(&self, phase: StartPhase, exit: Option<Exit>, reason: ExitReason) -> Option<ChildExit> {
        let mut current = lock(&self.current);
        let before = current.phase;
        if before != StartPhase::Ended {
            current.phase = phase;
        }
        let next = current.next.take();
        let previous = std::mem::replace(&mut current.previous, exit);
        let (start, cost) = (current.start, current.cost);
        drop(current);
        catch_panic::dispose(previous);
        catch_panic::dispose(next);
        matches!(before, StartPhase::Starting | StartPhase::Started).then_some(ChildExit {
            child: self.key,
            start,
            started: before == StartPhase::Started,
            cost,
            reason,
        })
    }
}
