//! Reads one actor for a snapshot, from any thread.
//!
//! Nothing here wakes the actor, or calls `Core::rare`, which would allocate.

use std::sync::Arc;
use std::time::Duration;

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{AnyActor, Awaited, Core, SystemInner, Waiter};
use zctor_runtime::{ActorId, ChildName, CircuitState, Place};
use zctor_supervision::Restart;
use zctor_supervision::internals::{
    ChildTable, InTree, Key, OwnRestarts, ParentLink, QueueState, Supervision,
};

use crate::actor_snapshot::{ActorSnapshot, ActorState, RestartBudget, Role, WaitKind, WaitsFor};
use crate::meters::actor::ActorMeter;

/// The most waits of one handler that are listed.
const MAX_WAITS: usize = 64;

/// Reads an actor. `earlier` finds the actors with lower ids, and so its supervisor.
pub(crate) fn read<'a>(
    actor: &Arc<dyn AnyActor>,
    earlier: impl FnOnce(ActorId) -> Option<&'a ActorSnapshot>,
) -> ActorSnapshot {
    let core = actor.core();
    let table = core.child_table();
    let link = core.parent_link();
    let supervisor = link.and_then(|link| link.supervisor.upgrade());
    let (child_name, restarts) = supervisor.as_ref().and_then(|by| record(core, by)).unzip();
    let parent = supervisor.as_ref().and_then(|by| earlier(by.id));
    let is_restarted = link.is_some_and(|link| link.restart != Restart::Temporary);
    // A supervisor without a shared budget has one for each worker.
    let own_budget = || Some(budget(supervisor.as_ref()?.child_table()?, Some(link?.key)));
    let charged_budget = parent.and_then(|parent| parent.restart_budget.or_else(own_budget));
    let own = OwnRestarts::of(core);
    let restarts = restarts.or_else(|| own.map(|_| core.incarnation() - 1));
    let charged_budget = charged_budget.filter(|_| is_restarted).or_else(|| {
        own.map(|own| budget_of(&core.system, own.budget, |start| own.count_since(start)))
    });
    let state = state(&**actor);
    let metrics = ActorMeter::of(core).map(ActorMeter::read);
    let mut queued = metrics.iter().flat_map(|metrics| &metrics.mail);
    let asks = || core.variants().iter().filter(|variant| variant.is_ask());
    ActorSnapshot {
        label: core.label(),
        parent: parent.map(|parent| parent.label.id()),
        child_name,
        role: match table {
            None => Role::Worker,
            Some(table) if table.supervision().is_of_a_pool() => Role::Pool,
            Some(_) => Role::Supervisor,
        },
        state,
        hook: hook(core, state),
        dedicated: core.is_dedicated(),
        capacity: actor.room().map(|room| room.capacity),
        stats: actor.stats(),
        collected: core.collected() as u64,
        outside: core.waiting_outside() as u64,
        oldest_outside: core.oldest_outside().unwrap_or_default(),
        has_taken: core.taken.count() > 0,
        incarnation: core.incarnation(),
        restarts: restarts.unwrap_or(0),
        restart_budget: table
            .filter(|table| !table.supervision().budget_per_worker)
            .map(|table| budget(table, None))
            .filter(|budget| budget.max != Supervision::UNLIMITED),
        restarts_left: charged_budget.map(|budget| budget.left),
        waits_for: waits(actor),
        breakers: breaker_states(core),
        waiting_senders: actor.room().map_or(0, |room| room.count()),
        freed_slots: freed_slots(&**actor),
        has_queued_ask: queued.any(|(name, _)| asks().any(|ask| ask.name() == *name)),
        metrics,
    }
}

/// Ticks, stream items and messages of high priority are handled too, but have had no slot.
fn freed_slots(actor: &dyn AnyActor) -> u32 {
    let Some(meter) = ActorMeter::of(actor.core()) else {
        return actor.stats().handled() as u32;
    };
    let variants = actor.core().variants().iter().enumerate();
    variants
        .filter(|(_, variant)| !variant.is_high())
        .fold(0, |sum, (index, _)| sum.wrapping_add(meter.dequeued(index)))
}

/// Returns the state of each variant's breaker, without making one.
fn breaker_states(core: &Core) -> Vec<(&'static str, CircuitState)> {
    let state = |index| {
        core.guards()
            .map_or(CircuitState::Closed, |it| it.state(index))
    };
    let variants = core.variants().iter().enumerate();
    let guarded = variants.filter(|(_, variant)| variant.breaker().is_some());
    guarded
        .map(|(index, variant)| (variant.name(), state(index)))
        .collect()
}

/// Returns true if an on-demand actor only waits for a message.
pub(crate) fn is_idle(actor: &Arc<dyn AnyActor>) -> bool {
    let core = actor.core();
    let is_open = |(_, state): &(_, CircuitState)| *state == CircuitState::Open;
    let has_work = actor.mail(1) + core.collected() + core.waiting_outside() > 0;
    if has_work || breaker_states(core).iter().any(is_open) {
        return false;
    }
    if core.rest.load(std::sync::atomic::Ordering::Relaxed) == zctor_runtime::internals::IDLE {
        return !core.is_halted();
    }
    // An actor with a stream or a deferred reply never rests, but is idle between its messages.
    state(&**actor) == ActorState::Running
        && ActorMeter::of(core).is_none_or(|it| it.read().in_hand.is_none())
        && waits(actor).is_empty()
}

/// Returns the name and the restarts of a child, which its supervisor keeps.
fn record(child: &Core, supervisor: &Core) -> Option<(ChildName, u64)> {
    let (table, key) = (supervisor.child_table()?, child.parent_link()?.key);
    table.record(key, |record| (record.name.clone(), record.restarts))
}

/// Returns the budget of one worker, or for None the budget that all children share.
fn budget(table: &ChildTable, worker: Option<Key>) -> RestartBudget {
    let rules = table.supervision().rules;
    let used = |start| lock(&table.restart_times).count_since(worker, start);
    budget_of(&table.system, (rules.max_restarts, rules.within), used)
}

/// `used` returns the number of restarts since a time.
fn budget_of(
    system: &SystemInner,
    (max, within): (u32, Duration),
    used: impl FnOnce(Duration) -> usize,
) -> RestartBudget {
    let used = used(system.events.since_start().saturating_sub(within));
    let left = match max {
        Supervision::UNLIMITED => u32::MAX,
        _ => max.saturating_sub(u32::try_from(used).unwrap_or(u32::MAX)),
    };
    RestartBudget { left, max, within }
}

fn state(actor: &dyn AnyActor) -> ActorState {
    let core = actor.core();
    let link = core.parent_link();
    let started = (link.map(ParentLink::is_started))
        .or_else(|| OwnRestarts::of(core).map(OwnRestarts::is_started))
        .unwrap_or_else(|| core.stage.has_started());
    let table = core.child_table();
    let between_states = core.is_paused()
        || link.is_some_and(ParentLink::is_between_states)
        || core.is_suspended()
        || table.is_some_and(|table| table.stage() == QueueState::Restarting);
    if between_states && !core.is_final() {
        ActorState::Restarting
    } else if actor.mailbox_state().is_closed()
        || core.is_ending()
        || started && core.place() == Place::Stop
    {
        ActorState::Stopping
    } else if started && core.is_halted() {
        ActorState::Paused
    } else if started {
        ActorState::Running
    } else if core.incarnation() > 1 {
        ActorState::Restarting
    } else {
        ActorState::Starting
    }
}

fn hook(core: &Core, state: ActorState) -> Option<&'static str> {
    // `Core::place` still names a hook after the hook has returned, so it is ignored in the states in which no hook
    // runs.
    if matches!(state, ActorState::Running | ActorState::Paused)
        || core.is_paused()
        || core.is_reserved()
    {
        return None;
    }
    match core.place() {
        Place::Start => Some("on_start"),
        Place::Restart => Some("on_restart"),
        Place::Stop => Some("on_stop"),
        _ => None,
    }
}

fn waits(actor: &Arc<dyn AnyActor>) -> Vec<WaitsFor> {
    let Some(rare) = actor.rare.get() else {
        return Vec::new();
    };
    let waiter = Arc::clone(actor) as Arc<dyn Waiter>;
    let mut waits = rare.waits.first(MAX_WAITS);
    waits.append(&mut waiter.by_state(&waiter));
    if let Some(table) = actor.child_table() {
        waits.append(&mut table.plan_waits(&waiter, true));
    }
    let mut listed = Vec::new();
    for wait in &waits {
        let kind = match wait.what {
            Awaited::Answer => WaitKind::Answer,
            Awaited::Capacity | Awaited::Permit => WaitKind::Capacity,
            Awaited::Start => WaitKind::Start,
            Awaited::End => WaitKind::End,
            Awaited::Command => WaitKind::Command,
            Awaited::Begin => WaitKind::Supervisor,
            // These are not for another actor.
            Awaited::Shutdown | Awaited::Turn => continue,
        };
        listed.push(WaitsFor {
            actor: wait.target.label(),
            message: wait.message,
            kind,
        });
    }
    // The waker of a subtask is the user's, and this may be its last owner.
    catch_panic::drop_each(waits);
    listed
}
