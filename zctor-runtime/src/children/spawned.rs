//! The children of `ctx.spawn_child`, which end with their parent.

use std::ops::Range;
use std::sync::Arc;

use crate::children::options::Patience;
use crate::children::stop::Entry;
use crate::id::ActorId;
use crate::system::registry::AnyActor;
use crate::util::ordered_map::OrderedMap;

/// The number of children at which the search for ended ones begins.
const FEW: usize = 8;

/// The number of children that the search looks at for each new one.
const SWEEP: usize = 16;

/// The children that an actor has spawned, in the order of their ids. Ended children are
/// forgotten when the list has doubled: they need no memory for that.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct SpawnedChildren(Option<Box<Spawned>>);

#[derive(Default)]
struct Spawned {
    all: OrderedMap<u64, Entry>,
    /// The number of children at which the ended ones are forgotten.
    sweep_at: usize,
    /// The ids that the search for ended children has not come to.
    unswept: Range<u64>,
    /// The children that were taken to be stopped, the last one first: a snapshot still shows
    /// their parent.
    stopping: Vec<ActorId>,
}

impl SpawnedChildren {
    /// Adds a child. Returns children that have ended, to be dropped without the lock.
    #[must_use]
    pub(crate) fn add(&mut self, entry: Entry) -> Vec<Entry> {
        let Spawned {
            all,
            sweep_at,
            unswept,
            ..
        } = &mut **self.0.get_or_insert_default();
        let mut ended = Vec::new();
        if unswept.is_empty() && all.len() >= FEW.max(*sweep_at) {
            *unswept = 0..entry.child.id.get();
        }
        if !unswept.is_empty() {
            for _ in 0..SWEEP {
                let Some((id, other)) = all.next_in(unswept) else {
                    *unswept = 0..0;
                    break;
                };
                if other.child.has_ended() {
                    ended.extend(all.remove(&id));
                }
            }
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

    pub(crate) fn limit_of(&self, id: ActorId) -> Option<Patience> {
        Some(self.0.as_ref()?.all.get(&id.get())?.limit)
    }

    pub(crate) fn was_used(&self) -> bool {
        self.0.is_some()
    }

    pub fn all(&self) -> Vec<Arc<dyn AnyActor>> {
        match &self.0 {
            Some(spawned) => spawned.all.pick(|entry| Some(Arc::clone(&entry.child))),
            None => Vec::new(),
        }
    }

    /// Returns the next child after this id, also of those that are being stopped.
    pub fn after(&self, id: ActorId) -> Option<ActorId> {
        let Spawned { all, stopping, .. } = self.0.as_deref()?;
        let later = &stopping[..stopping.partition_point(|child| *child > id)];
        let running = all.key_after(id.get()).map(ActorId::new);
        running.or(later.last().copied())
    }

    /// Takes the last child, to be stopped.
    pub(crate) fn take_last(&mut self) -> Option<Entry> {
        let Spawned { all, stopping, .. } = self.0.as_deref_mut()?;
        let (id, _) = all.iter().next_back()?;
        stopping.push(ActorId::new(id));
        all.remove(&id)
    }

    /// Returns the children that were taken to be stopped, in that order.
    pub(crate) fn stopping(&self) -> Vec<ActorId> {
        self.0
            .as_ref()
            .map_or_else(Vec::new, |it| it.stopping.clone())
    }

    /// Forgets the children that were taken, when they have stopped.
    pub(crate) fn forget_stopped(&mut self) {
        if let Some(spawned) = &mut self.0 {
            spawned.stopping = Vec::new();
        }
    }
}
