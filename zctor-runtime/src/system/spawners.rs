//! The parents of the children of `ctx.spawn_child`. A child has no field for its parent, which would cost every
//! actor memory.

use std::collections::BTreeMap;
use std::sync::Mutex;

use crate::id::ActorId;
use crate::util::lock::lock;

/// The parent of each child, for as long as that parent lists the child.
#[derive(Default)]
pub(crate) struct Spawners(Mutex<BTreeMap<ActorId, ActorId>>);

impl Spawners {
    pub(crate) fn add(&self, child: ActorId, parent: ActorId) {
        lock(&self.0).insert(child, parent);
    }

    pub(crate) fn remove(&self, child: ActorId) {
        lock(&self.0).remove(&child);
    }

    pub(crate) fn of(&self, child: ActorId) -> Option<ActorId> {
        lock(&self.0).get(&child).copied()
    }
}
