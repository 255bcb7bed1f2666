//! The monitors and links of one actor, as data. `links.rs` adds them and tells them of an end.

use std::sync::{Arc, Weak};
use std::task::Waker;

use crate::exit::Exit;
use crate::id::ActorId;
use crate::lifecycle::signals::Tag;
use crate::system::registry::AnyActor;
use crate::util::ordered_map::{Key, OrderedMap, pair};

/// Identifies an actor among the links of another one, also of another system. Ordered by the
/// actor's number, so that links end in the same order in each run. (The address of its cell
/// is unique as long as anything refers to the cell, even weakly.)
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Peer {
    pub(crate) id: ActorId,
    pub(crate) address: usize,
}

impl Key for Peer {
    type Rank = u128;

    #[inline]
    fn rank(self) -> u128 {
        pair(self.id.get(), self.address as u64)
    }
}

/// The ends that a monitor is told of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// The permanent end.
    Actor,
    /// The end of the current incarnation as well.
    Incarnation,
}

pub struct Monitor {
    pub watcher: Watcher,
    pub scope: Scope,
}

pub enum Watcher {
    /// An actor, and the tag that it knows the monitor by.
    Actor(Weak<dyn AnyActor>, Tag),
    /// The subscription of the monitored actor to a topic.
    Topic(Waker),
    /// A transport, which stays until the permanent end.
    Observer(Arc<dyn Observer>),
}

/// A listener for the exits of an actor. It is called on the actor's thread, so the call comes
/// after all messages that the actor has sent.
pub trait Observer: Send + Sync {
    /// Reports the exit of an incarnation. `for_good` is false if a supervisor may restart the
    /// actor. This must neither block nor panic.
    fn exited(&self, exit: &Exit, for_good: bool);
}

/// Identifies a monitor of one actor.
pub type WatchId = u64;

/// The monitors and links of one actor, which are told of its end. They hold the watching actors
/// weakly.
#[derive(Default)]
pub struct Watchers {
    last: WatchId,
    pub(super) monitors: OrderedMap<WatchId, Monitor>,
    pub(super) links: OrderedMap<Peer, Weak<dyn AnyActor>>,
}

impl Watchers {
    pub(super) fn add(&mut self, monitor: Monitor) -> WatchId {
        self.last += 1;
        self.monitors.insert(self.last, monitor);
        self.last
    }

    /// Returns the number of monitors and links.
    pub fn len(&self) -> usize {
        self.monitors.len() + self.links.len()
    }
}
