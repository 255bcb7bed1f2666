//! The part of an actor that does not depend on its protocol, so it is compiled once.

use std::any::{Any, TypeId};
use std::mem::ManuallyDrop;
use std::num::NonZeroU64;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU16, AtomicU32, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Context, Waker};
use std::time::Duration;

use zctor_executor::Executor;

use crate::cell::monitored::watchers::Watchers;
use crate::cell::observed::inspection::Inspection;
use crate::cell::options::batches::AnyBatches;
use crate::cell::options::traffic::Traffic;
use crate::cell::route::Role;
use crate::cell::route::on_demand::OnDemand;
use crate::cell::supervised::family::{Children, Parent};
use crate::children::spawned::SpawnedChildren;
use crate::deadlock::{Waits, tracker};
use crate::exit::ExitReason;
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::signals::Arrivals;
use crate::lifecycle::state::Stage;
use crate::lifecycle::stats::Tally;
use crate::mailbox::taken::Taken;
use crate::meter::Meter;
use crate::protocol::{Overflow, Variant};
use crate::system::inner::SystemInner;
use crate::util::cold_option::ColdOption;

/// The constants of a protocol that an actor needs at run time.
pub struct Profile {
    pub(super) type_id: TypeId,
    pub name: &'static str,
    pub variants: &'static [Variant],
    pub(super) is_durable: bool,
    /// The actor has neither messages nor children, like a `Task`.
    pub is_task: bool,
}

impl Profile {
    pub fn id(&self) -> TypeId {
        self.type_id
    }
}

/// The fields keep their order, because three groups of them are written or read for each message by threads that
/// may be on different cores. Fields that are seldom used keep the groups a cache line apart:
///
/// 1. Each ask writes `holders`, and the `Arc`'s count before it.
/// 2. The actor reads and writes the fields from `flags` to `handled`.
/// 3. Senders read the fields from `system` on, and write the mailbox behind them.
#[repr(C)]
pub struct Core {
    /// Handles and whatever else keeps the actor alive: its name, `detach`. A count of its own,
    /// since the cell, its waker and its task refer to each other: only the end of the task, which
    /// the system enforces, frees them.
    holders: AtomicUsize,
    /// The actor in whose handler, hook or future this one was spawned.
    spawner: Option<NonZeroU64>,
    /// The time of the spawn, in nanoseconds since the start of the system.
    pub(crate) spawned: u64,
    pub stage: Stage,
    /// See `flags.rs`.
    pub flags: AtomicU32,
    /// See `work.rs`.
    pub(super) doing: AtomicU8,
    /// The actor rests in a handler that waits for other actors. Used by its task alone.
    waits: AtomicBool,
    pub overflow: Overflow,
    /// Tells if an on-demand actor is idle: see `route/on_demand.rs`.
    pub rest: AtomicU8,
    /// See `current_activity.rs`.
    pub(crate) place: AtomicU16,
    /// The messages that the actor has taken from an unbounded mailbox, which still counts them.
    /// It is not in the mailbox, whose cache line the senders write.
    pub taken: Taken,
    /// Written by the actor alone, so counting needs no atomic read-modify-write.
    pub handled: AtomicU64,
    pub id: ActorId,
    pub profile: &'static Profile,
    waker: OnceLock<Waker>,
    pub rare: ManuallyDrop<OnceLock<Box<Rare>>>,
    pub system: Arc<SystemInner>,
    /// Set if the first message starts the actor. Not in `rare`, which would add a third to the memory of such an
    /// actor. The second box makes it one word.
    pub(super) on_demand: ColdOption<Box<Box<dyn OnDemand>>>,
    /// Set in a system with metrics, and so in a simulation.
    pub meter: Option<Arc<dyn Meter>>,
}

/// State that most actors do not need, allocated at its first use.
#[derive(Default)]
pub struct Rare {
    pub name: OnceLock<Arc<str>>,
    pub(crate) tally: Tally,
    /// The actor belongs to a service: see `system/phases.rs`.
    is_service: AtomicBool,
    /// The low bits of `handled` when a message last failed in its own handler: see `options/batches.rs`.
    pub(super) failed_at: AtomicU32,
    /// The messages that wait, are not in the mailbox, and have no age: see `options/traffic.rs`.
    pub(super) own_waiting: AtomicUsize,
    pub(crate) links: Links,
    pub waits: Waits,
    pub(crate) inspection: Mutex<Option<Box<Inspection>>>,
    /// Set if a supervisor restarts the actor.
    pub(crate) supervised_by: OnceLock<Box<dyn Parent>>,
    /// Set if the actor is a supervisor.
    pub(crate) supervised: OnceLock<Box<dyn Children>>,
    pub(crate) traffic: OnceLock<Arc<Traffic>>,
    /// The time at which its parent kills the stopping actor, or 0: see `supervised/stop_time.rs`.
    pub(super) killed_at: AtomicU64,
    /// The time, in the same unit, by which a child of `spawn_child` must be done with the items of its streams.
    pub(super) items_until: AtomicU64,
    pub(crate) batches: OnceLock<Box<AnyBatches>>,
    /// A [`Latest`](crate::mailbox::conflate::Latest), whose type depends on the protocol.
    pub(crate) latest: OnceLock<Box<dyn Any + Send + Sync>>,
    /// Set if the cell does not belong to a plain actor.
    pub(crate) role: OnceLock<Box<Role>>,
}

/// The connections of an actor: see `monitored/links.rs`.
#[derive(Default)]
pub struct Links {
    pub(crate) arrivals: Arrivals,
    pub watchers: Mutex<Watchers>,
    pub children: Mutex<SpawnedChildren>,
    /// The end of a linked actor comes as a message.
    pub(crate) trapping: AtomicBool,
    /// The reason of a kill by a link.
    pub kill_reason: Mutex<Option<ExitReason>>,
}

impl Drop for Core {
    /// Drops `rare` here, because the compiler copies its own code for a drop into each unit that needs it.
    #[inline(never)]
    fn drop(&mut self) {
        drop(self.rare.take());
    }
}

impl Core {
    /// Returns the core of an actor with one holder.
    pub(crate) fn new(
        system: Arc<SystemInner>,
        name: Option<Arc<str>>,
        profile: &'static Profile,
        overflow: Overflow,
    ) -> Core {
        let spawned = system.events.since_start().as_nanos();
        let id = system.next_id();
        let meter = system.observer.as_ref().map(|observer| {
            let variants = &mut profile.variants.iter().map(Variant::name);
            observer.meter(
                id,
                (profile.id(), profile.name),
                variants,
                overflow.evicts(),
            )
        });
        let core = Core {
            id,
            spawner: tracker::spawner_in(system.address()).and_then(|it| NonZeroU64::new(it.get())),
            meter,
            holders: AtomicUsize::new(1),
            spawned: u64::try_from(spawned).unwrap_or(u64::MAX),
            system,
            profile,
            overflow,
            flags: AtomicU32::new(0),
            doing: AtomicU8::new(0),
            waits: AtomicBool::new(false),
            place: AtomicU16::new(0),
            taken: Taken::default(),
            handled: AtomicU64::new(0),
            rare: ManuallyDrop::new(name.map_or_else(OnceLock::new, |name| {
                OnceLock::from(Box::new(Rare {
                    name: OnceLock::from(name),
                    ..Rare::default()
                }))
            })),
            on_demand: ColdOption::NONE,
            rest: Default::default(),
            waker: OnceLock::new(),
            stage: Stage::default(),
        };
        if core.name().is_some() {
            core.pin();
        }
        core
    }

    pub fn executor(&self) -> &Arc<dyn Executor> {
        &self.system.executor
    }

    /// Returns the address of the actor's system.
    #[inline]
    pub fn system_address(&self) -> usize {
        self.system.address()
    }

    pub fn id(&self) -> ActorId {
        self.id
    }

    pub(super) fn spawner(&self) -> Option<ActorId> {
        self.spawner.map(|it| ActorId::new(it.get()))
    }

    pub fn rare(&self) -> &Rare {
        self.rare.get_or_init(Box::default)
    }

    pub(crate) fn waits(&self) -> &Waits {
        &self.rare().waits
    }

    pub fn name(&self) -> Option<&Arc<str>> {
        self.rare.get()?.name.get()
    }

    pub fn label(&self) -> ActorLabel {
        if let Some(key) = self.on_demand().and_then(|demand| demand.key()) {
            return ActorLabel::keyed(self.profile.name, self.id, None, key);
        }
        if let Some(key) = self.remote().and_then(|it| it.key()) {
            return ActorLabel::keyed(self.profile.name, self.id, self.name().cloned(), key.into());
        }
        let name = self.name().or_else(|| self.supervised_by()?.name());
        ActorLabel::new(self.profile.name, self.id, name.cloned())
    }

    /// Returns the time since the spawn.
    pub(crate) fn age(&self) -> Duration {
        let now = self.system.events.since_start();
        now.saturating_sub(Duration::from_nanos(self.spawned))
    }

    /// Makes this the actor of a service. Called before it is registered.
    pub fn set_service(&self) {
        self.rare().is_service.store(true, Relaxed);
    }

    pub(crate) fn is_service(&self) -> bool {
        self.rare
            .get()
            .is_some_and(|it| it.is_service.load(Relaxed))
    }

    pub fn set_waker(&self, waker: Waker) {
        // An actor has one task, and so sets it once.
        let _ = self.waker.set(waker);
    }

    /// Returns the context in which the task of the actor is polled.
    pub fn task_context(&self) -> Context<'_> {
        Context::from_waker(self.waker.get().unwrap_or(Waker::noop()))
    }

    /// Returns true if this thread is polling the actor's task.
    pub fn is_current(&self) -> bool {
        let current = tracker::current_actor();
        current != 0 && current == self.task_context().waker().data().addr()
    }

    #[inline]
    pub fn wake(&self) {
        if let Some(waker) = self.waker.get() {
            // This also prefetches the cache line of `flags`, which the task reads first. So this cache miss overlaps
            // with the cache miss in the waker.
            self.before_wake();
            waker.wake_by_ref();
        }
    }

    /// Returns whether the last poll left it in a handler that waits for other actors.
    #[inline]
    pub(crate) fn rests_waiting(&self) -> bool {
        self.waits.load(Relaxed)
    }

    #[inline]
    pub(crate) fn set_rests_waiting(&self, waits: bool) {
        self.waits.store(waits, Relaxed);
    }

    /// Adds a holder.
    pub fn add_holder(&self) {
        self.holders.fetch_add(1, Relaxed);
    }

    /// Adds a holder, unless there is none left.
    pub(crate) fn add_holder_if_any(&self) -> bool {
        let added = |holders: usize| (holders > 0).then_some(holders + 1);
        self.holders.try_update(AcqRel, Acquire, added).is_ok()
    }

    /// Removes a holder. The last one wakes the actor, which ends.
    pub fn release(&self) {
        if self.holders.fetch_sub(1, AcqRel) == 1 {
            if let Some(demand) = self.on_demand() {
                return demand.release(self);
            }
            self.wake();
        }
    }

    pub fn has_holders(&self) -> bool {
        self.holders() > 0
    }

    pub fn holders(&self) -> usize {
        self.holders.load(Acquire)
    }
}

#[cfg(all(test, target_pointer_width = "64", target_os = "linux"))]
mod tests {
    use std::mem::offset_of;

    use super::*;

    #[test]
    fn groups_of_fields_share_no_cache_line() {
        // An allocation begins at a multiple of 16 bytes, and the `Arc`'s counts fill the first 16.
        let are_apart = |last: usize, first: usize| first / 16 - last / 16 >= 4;
        assert!(are_apart(
            offset_of!(Core, holders),
            offset_of!(Core, flags)
        ));
        assert!(are_apart(
            offset_of!(Core, handled),
            offset_of!(Core, system)
        ));
    }
}
