//! The monitors and links of one actor, which are told of its end. They hold the watching
//! actors weakly.

use std::sync::{Arc, Weak};
use std::task::Waker;

use crate::exit::Exit;
use crate::id::ActorId;
use crate::lifecycle::signals::Tag;
use crate::util::ordered_map::{Key, OrderedMap, Rank};

/// Identifies an actor among the links of another one, also of another system. Ordered by the
/// actor's number, so that links end in the same order in each run. (The address of its cell
/// is unique as long as anything refers to the cell, even weakly.)
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Peer {
    pub(crate) id: ActorId,
    pub(crate) address: usize,
}

impl Key for Peer {
    fn rank(self) -> Rank {
        Rank::Pair(self.id.get(), self.address as u64)
    }
}

/// The ends that a monitor is told of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The end for good.
    Actor,
    /// The end of the current incarnation as well.
    Incarnation,
}

pub(crate) struct Monitor<A: ?Sized> {
    pub(crate) watcher: Watcher<A>,
    pub(crate) scope: Scope,
}

pub(crate) enum Watcher<A: ?Sized> {
    /// An actor, and the tag that it knows the monitor by.
    Actor(Weak<A>, Tag),
    /// The subscription of the monitored actor to a topic.
    Topic(Waker),
    /// A cluster, which stays until the end for good.
    Observer(Arc<dyn Observer>),
}

/// Learns of the ends of an actor on the actor's thread, so after all that the actor has sent.
#[doc(hidden)]
pub trait Observer: Send + Sync {
    fn exited(&self, exit: &Exit, for_good: bool);
}

/// Identifies a monitor of one actor.
pub(crate) type Ticket = u64;

/// `A` is an actor of any protocol.
pub(crate) struct Watchers<A: ?Sized> {
    next: Ticket,
    monitors: OrderedMap<Ticket, Monitor<A>>,
    links: OrderedMap<Peer, Weak<A>>,
}

impl<A: ?Sized> Default for Watchers<A> {
    fn default() -> Self {
        Watchers {
            next: 0,
            monitors: OrderedMap::new(),
            links: OrderedMap::new(),
        }
    }
}

impl<A: ?Sized> Watchers<A> {
    pub(crate) fn add(&mut self, monitor: Monitor<A>) -> Ticket {
        self.next += 1;
        self.monitors.insert(self.next, monitor);
        self.next
    }

    /// Removes a monitor, for the caller to drop without the lock.
    #[must_use]
    pub(crate) fn remove(&mut self, ticket: Ticket) -> Option<Monitor<A>> {
        self.monitors.remove(&ticket)
    }

    pub(crate) fn link(&mut self, peer: Peer, actor: Weak<A>) {
        self.links.insert(peer, actor);
    }

    /// Removes a link. None if there was none.
    #[must_use]
    pub(crate) fn unlink(&mut self, peer: Peer) -> Option<Weak<A>> {
        self.links.remove(&peer)
    }

    /// Takes the monitors that are told of an end; all of them if it is for good.
    #[must_use]
    pub(crate) fn take_monitors(&mut self, ended: Scope) -> Vec<Monitor<A>> {
        self.monitors
            .take_if(|_, monitor| ended == Scope::Actor || monitor.scope == Scope::Incarnation)
    }

    #[must_use]
    pub(crate) fn take_links(&mut self) -> Vec<Weak<A>> {
        self.links.take_if(|_, _| true)
    }

    /// Returns the number of monitors and links.
    pub(crate) fn len(&self) -> usize {
        self.monitors.len() + self.links.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn monitor(scope: Scope) -> Monitor<()> {
        let tag = Tag {
            incarnation: 1,
            number: 1,
        };
        let watcher = Watcher::Actor(Weak::new(), tag);
        Monitor { watcher, scope }
    }

    #[test]
    fn end_of_incarnation_is_told_to_its_monitors_only() {
        let mut watchers = Watchers::default();
        let first = watchers.add(monitor(Scope::Actor));
        watchers.add(monitor(Scope::Incarnation));
        watchers.add(monitor(Scope::Actor));
        let told = watchers.take_monitors(Scope::Incarnation);
        assert!(matches!(&told[..], [one] if one.scope == Scope::Incarnation));
        assert!(watchers.remove(first).is_some());
        assert_eq!(watchers.take_monitors(Scope::Actor).len(), 1);
        assert_eq!(watchers.len(), 0);
    }

    #[test]
    fn actors_linked_twice_have_one_link() {
        let peer = Peer {
            id: ActorId::new(8),
            address: 8,
        };
        let mut watchers = Watchers::<()>::default();
        watchers.link(peer, Weak::new());
        watchers.link(peer, Weak::new());
        assert_eq!(watchers.len(), 1);
        assert!(watchers.unlink(peer).is_some());
        assert!(watchers.unlink(peer).is_none());
        assert_eq!(watchers.take_links().len(), 0);
    }
}
