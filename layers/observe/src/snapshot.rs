//! The snapshot of all actors of a system, and their tree.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor_executor::util::lock::lock;
use zctor_runtime::internals::AnyActor;
use zctor_runtime::{ActorId, System};
use zctor_supervision::internals::FailedRoot;
use zctor_supervision::internals::Roots;

use crate::actor_snapshot::ActorSnapshot;
use crate::read_actor::read;

/// The deepest level that is indented further, so that the text is linear in the number of actors.
const MAX_INDENT: usize = 32;

/// A list of the live actors of a system, for diagnosis: see [`System::snapshot`](crate::Observe::snapshot).
///
/// It displays as a tree with a line for each actor. Below level 32, a line has the number of its
/// level instead of more indentation.
#[doc(alias = "SystemSnapshot")]
#[doc(alias = "dump")]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Snapshot {
    /// The name of the system.
    pub name: String,
    /// The time from the start of the system to the end of the snapshot.
    pub uptime: Duration,
    /// The actors in the order of their IDs. The methods of `Snapshot` rely on this order.
    pub actors: Vec<ActorSnapshot>,
    /// The supervisors and pools without a parent that have failed permanently, the oldest first.
    /// Nothing restarts them, so the program usually needs a restart.
    ///
    /// A failure is left out while a root with the same protocol and name is alive, and is
    /// forgotten when such a root has started. A supervisor that is one of many, for example one
    /// for each connection, is not listed: that is assumed for a protocol once three of its roots
    /// have exited in an orderly way, or two unnamed roots or more than 16 roots were alive
    /// together. The latest 16 failures of each protocol are kept.
    pub failed_roots: Vec<FailedRoot>,
    /// Sorted pairs of parent and child.
    edges: Vec<(ActorId, ActorId)>,
}

pub(crate) fn snapshot(system: &System) -> Snapshot {
    take_snapshot(system, None)
}

pub(crate) fn snapshot_with_keys(system: &System, keys: &[ActorId]) -> Snapshot {
    let mut keys = keys.to_vec();
    keys.sort_unstable();
    keys.dedup();
    take_snapshot(system, Some(&keys))
}

fn take_snapshot(system: &System, keys: Option<&[ActorId]>) -> Snapshot {
    let registry = &system.inner().registry;
    let room = keys.map_or_else(
        || registry.len(),
        |keys| keys.len() + registry.spawned_len(),
    );
    let mut actors: Vec<ActorSnapshot> = Vec::with_capacity(room);
    let mut edges = Vec::new();
    let look = &mut |actor: &Arc<dyn AnyActor>| {
        actors.push(read(actor, |id| actors.get(position(&actors, id)?)));
        add_spawned(&**actor, &mut edges);
    };
    match keys {
        Some(keys) => registry.visit_selected(keys, look),
        None => registry.visit(look),
    }
    for (parent, child) in edges.drain(..) {
        if let Some(child) = position(&actors, child) {
            actors[child].parent = Some(parent);
        }
    }
    for actor in &actors {
        edges.extend(actor.parent.map(|parent| (parent, actor.label.id())));
    }
    edges.sort_unstable();
    let is_alive = |protocol, name: &str| {
        let holder = registry.named(name);
        holder.is_some_and(|holder| holder.profile.id() == protocol && holder.is_root())
    };
    Snapshot {
        failed_roots: system.inner().extensions.get::<Roots>().failed(&is_alive),
        name: system.name().to_owned(),
        uptime: system.inner().events.since_start(),
        actors,
        edges,
    }
}

/// Adds the edges to the children of `spawn_child`, which do not store their parent. The parent
/// needs the lock for each spawn, so it is taken anew for each child.
fn add_spawned(parent: &dyn AnyActor, edges: &mut Vec<(ActorId, ActorId)>) {
    let Some(links) = parent.links_if_any() else {
        return;
    };
    let newest = parent.system.spawned.load(Relaxed);
    let after = |id| lock(&links.children).after(id);
    let mut last = parent.id;
    while let Some(child) = after(last).filter(|child| child.get() <= newest) {
        edges.push((parent.id, child));
        last = child;
    }
}

fn position(actors: &[ActorSnapshot], id: ActorId) -> Option<usize> {
    actors
        .binary_search_by_key(&id, |actor| actor.label.id())
        .ok()
}

impl Snapshot {
    /// Returns the actor with this id.
    #[must_use]
    pub fn get(&self, id: ActorId) -> Option<&ActorSnapshot> {
        self.actors.get(position(&self.actors, id)?)
    }

    /// Returns the actors without a parent, in the order of their ids.
    pub fn roots(&self) -> impl DoubleEndedIterator<Item = &ActorSnapshot> {
        self.actors.iter().filter(|actor| actor.parent.is_none())
    }

    /// Returns the children of an actor, in the order of their ids. The lookup does not scan all
    /// actors.
    pub fn children(&self, id: ActorId) -> impl DoubleEndedIterator<Item = &ActorSnapshot> {
        let first = self.edges.partition_point(|(parent, _)| *parent < id);
        let end = self.edges.partition_point(|(parent, _)| *parent <= id);
        self.edges[first..end]
            .iter()
            .filter_map(|(_, child)| self.get(*child))
    }
}

impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The indentation that each level above the current actor adds.
        let mut indents = [""; MAX_INDENT];
        let mut stack = Vec::new();
        for root in self.roots() {
            stack.push((root, 0, true));
            while let Some((actor, level, is_last)) = stack.pop() {
                let (branch, indent) = match (level, is_last) {
                    (0, _) => ("", ""),
                    (_, true) => ("└── ", "    "),
                    (_, false) => ("├── ", "│   "),
                };
                for above in indents.iter().take(level) {
                    f.write_str(above)?;
                }
                if let Some(own) = indents.get_mut(level) {
                    *own = indent;
                }
                if level > MAX_INDENT {
                    writeln!(f, "(level {level}) {actor}")?;
                } else {
                    writeln!(f, "{branch}{actor}")?;
                }
                for (from_end, child) in self.children(actor.label.id()).rev().enumerate() {
                    stack.push((child, level + 1, from_end == 0));
                }
            }
        }
        Ok(())
    }
}
