//! [`KeySet`]: the on-demand actors of one `keyed` call, as a shutdown sees them.

use std::any::TypeId;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::{Arc, Mutex, Weak};

use crate::deadlock::tracker;
use crate::id::ActorId;
use crate::system::System;
use crate::system::inner::SystemInner;
use crate::system::shutdown::order::{Birth, Bond, Member};
use crate::util::lock::lock;

/// On-demand actors that are as old as this value, and that no message starts after their turn in a shutdown.
#[derive(Debug)]
pub struct KeySet {
    /// The number of a [`Spawner`]. No actor has it.
    number: u64,
    pub(crate) birth: Birth,
    /// The actor that has made it.
    pub(crate) spawner: Option<ActorId>,
    of_enum: TypeId,
    is_closed: AtomicBool,
}

/// A place in the order of a shutdown for actors that a service spawns later. It is a set without keys.
#[derive(Debug)]
pub struct Spawner(Arc<KeySet>);

impl Spawner {
    /// Returns a place that is younger than all actors of `system`.
    #[must_use]
    pub fn new<P: 'static>(system: &System) -> Spawner {
        let number = system.inner().next_id().get();
        Spawner(KeySet::numbered(TypeId::of::<P>(), system, false, number))
    }

    /// Calls `make`. The actors that it spawns stop at this place, the youngest first.
    pub fn spawn<T>(&self, system: &System, make: impl FnOnce() -> T) -> T {
        tracker::spawn_for(system.inner().address(), ActorId::new(self.0.number), make)
    }
}

/// The sets of a system. Each has its own seat in the order, because it needs its turn even if no key is active.
#[derive(Default)]
pub(crate) struct KeySets(Mutex<Sets>);

#[derive(Default)]
struct Sets {
    made: u64,
    /// The sets that no shutdown has taken yet.
    new: Vec<Weak<KeySet>>,
}

impl KeySets {
    /// Returns the sets that were made since the last call, and that still exist.
    pub(crate) fn take_new(&self) -> Vec<Arc<KeySet>> {
        let new = std::mem::take(&mut lock(&self.0).new);
        new.iter().filter_map(Weak::upgrade).collect()
    }
}

impl KeySet {
    /// Returns a set that is younger than all actors of `system`.
    #[must_use]
    pub fn new<P: 'static>(system: &System, is_durable: bool) -> Arc<KeySet> {
        KeySet::numbered(TypeId::of::<P>(), system, is_durable, u64::MAX)
    }

    fn numbered(of_enum: TypeId, system: &System, is_durable: bool, number: u64) -> Arc<KeySet> {
        let system = system.inner();
        let mut sets = lock(&system.key_sets.0);
        sets.made += 1;
        let set = Arc::new(KeySet {
            number,
            birth: Birth {
                actors: system.spawned.load(Relaxed),
                key_sets: sets.made,
            },
            spawner: tracker::spawner_in(system.address()),
            of_enum,
            is_closed: AtomicBool::new(false),
        });
        if sets.new.len() == sets.new.capacity() {
            sets.new.retain(|it| it.strong_count() > 0);
        }
        // Durable keys take calls for as long as their store does.
        if !is_durable {
            sets.new.push(Arc::downgrade(&set));
        }
        set
    }

    pub(crate) fn as_member(&self) -> Member<TypeId> {
        Member {
            number: self.number,
            of_enum: self.of_enum,
            birth: self.birth,
            bond: (self.spawner).map_or(Bond::None, |it| Bond::SpawnedBy(it.get())),
            is_task: false,
        }
    }

    /// Returns true once the set has had its turn in a shutdown.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.is_closed.load(SeqCst)
    }

    #[doc(hidden)]
    pub fn close(&self, system: &SystemInner) {
        if !self.is_closed() && !self.is_closed.swap(true, SeqCst) {
            // No stop comes to a key without a state, so its senders would wait on for a permit or a retry.
            system.extensions.interrupt_senders();
            system.lifetime.notify();
        }
    }
}
