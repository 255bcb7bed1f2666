//! Signals, monitors and links of an actor: its connections to other actors, and to its own
//! timers and background tasks.

use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};

use crate::cell::core::{Core, Links};
use crate::cell::flags::ARRIVED;
use crate::cell::monitored::watchers::{Monitor, Peer, Scope, WatchId, Watcher, Watchers};
use crate::cell::route::calls::Command;
use crate::exit::Exit;
use crate::lifecycle::signals::Signal;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

impl Links {
    pub(crate) fn set_trapping(&self, trapping: bool) {
        self.trapping.store(trapping, Release);
    }
}

impl Core {
    /// Tells the monitors and links of the actor that it has ended: permanently, or in the
    /// scope of an incarnation only the one that ran. Links do not outlive an incarnation, except for the link
    /// between a child of `spawn_child` and its parent.
    ///
    /// A permanent end is announced after it can be seen, since a new monitor looks for it
    /// under the same lock. All monitors are told in one turn (50,000 take some ten
    /// milliseconds), so that each is told exactly once without a list that outlives the actor.
    pub fn announce(&self, scope: Scope, exit: &Exit) {
        let is_kept = scope == Scope::Incarnation && self.restarts_itself();
        let kept = is_kept.then(|| self.parent()).flatten().map(|it| it.peer());
        let mut watchers = lock(&self.links().watchers);
        let is_told = |_, monitor: &Monitor| scope == Scope::Actor || monitor.scope == scope;
        let monitors = watchers.monitors.take_if(is_told);
        for monitor in &monitors {
            if let (Watcher::Observer(observer), Scope::Incarnation) = (&monitor.watcher, scope) {
                let watcher = Watcher::Observer(Arc::clone(observer));
                watchers.add(Monitor { watcher, scope });
            }
        }
        let links = watchers.links.take_if(|peer, _| Some(peer) != kept);
        drop(watchers);
        let mut observers = Vec::new();
        for monitor in monitors {
            match monitor.watcher {
                Watcher::Actor(actor, tag) => {
                    if let Some(actor) = actor.upgrade() {
                        actor.arrive(Signal::ActorEnded(tag, exit.clone()));
                    }
                }
                Watcher::Topic(waker) => catch_panic::wake(waker),
                Watcher::Observer(observer) => observers.push(observer),
            }
        }
        for actor in links.iter().filter_map(|link| link.upgrade()) {
            let link = lock(&actor.links().watchers).links.remove(&self.peer());
            // None if it was unlinked meanwhile.
            if link.is_some() {
                actor.link_ended(exit);
            }
        }
        // After the links, so that another node applies those while it has the proxy.
        for observer in observers {
            observer.exited(exit, scope == Scope::Actor);
        }
    }

    pub fn links(&self) -> &Links {
        &self.rare().links
    }

    pub fn links_if_any(&self) -> Option<&Links> {
        self.rare.get().map(|rare| &rare.links)
    }

    /// Returns true if the actor has a monitor or a link.
    pub fn is_watched(&self) -> bool {
        let links = self.links_if_any();
        links.is_some_and(|links| lock(&links.watchers).len() > 0)
    }

    /// Queues a signal and wakes the actor.
    pub(crate) fn arrive(&self, signal: Signal) {
        match self.links().arrivals.push(signal) {
            Ok(()) => {
                self.set_flags(ARRIVED);
                self.wake();
            }
            Err(unwanted) => catch_panic::dispose(unwanted),
        }
    }

    /// Takes the signals that have arrived since the last call, and leaves the memory of `spare` in their place.
    pub(crate) fn take_arrived(&self, spare: &mut Vec<Signal>) -> Option<Vec<Signal>> {
        if !self.has_flag(ARRIVED) {
            return None;
        }
        self.flags.fetch_and(!ARRIVED, AcqRel);
        Some(self.links().arrivals.take(std::mem::take(spare)))
    }

    /// Returns the key of this actor among the links of another one.
    pub(crate) fn peer(&self) -> Peer {
        Peer {
            id: self.id,
            address: std::ptr::from_ref(self) as usize,
        }
    }

    /// Adds a monitor to this actor.
    ///
    /// # Errors
    /// The exit of the actor, if it has ended.
    pub fn watch(&self, monitor: Monitor) -> Result<WatchId, Exit> {
        let mut watchers = lock(&self.links().watchers);
        // Checked under the lock, which the end takes after it can be seen.
        match self.exit() {
            Some(exit) => Err(exit),
            None => Ok(watchers.add(monitor)),
        }
    }

    pub fn unwatch(&self, ticket: WatchId) {
        let monitor = lock(&self.links().watchers).monitors.remove(&ticket);
        drop(monitor);
    }
}

impl dyn AnyActor + '_ {
    /// Applies the end of a linked actor: a signal if this actor traps exits, else a kill
    /// unless the end was orderly.
    pub fn link_ended(&self, exit: &Exit) {
        if self.command_remote(Command::LinkEnded(exit)) {
            return;
        }
        let links = self.links();
        if links.trapping.load(Acquire) {
            self.arrive(Signal::LinkEnded(exit.clone()));
        } else if !exit.reason().is_orderly() {
            // The first reason stays.
            lock(&links.kill_reason).get_or_insert_with(|| exit.as_link());
            self.kill();
        }
    }
}

/// Links two actors. If `other` has ended, that affects `me` at once.
pub(crate) fn link(me: &Arc<dyn AnyActor>, other: &Arc<dyn AnyActor>) {
    if me.peer() == other.peer() {
        return;
    }
    let ended = lock_both(me, other, |mine, theirs| {
        let ended = other.exit();
        if ended.is_none() {
            mine.links.insert(other.peer(), Arc::downgrade(other));
            theirs.links.insert(me.peer(), Arc::downgrade(me));
        }
        ended
    });
    if let Some(exit) = ended {
        me.link_ended(&exit);
    } else if other.is_proxy() {
        other.command_remote(Command::Link(&me.core().label()));
    }
}

/// Removes a link. Returns false if there was none.
pub(crate) fn unlink(me: &Core, other: &Core) -> bool {
    if me.peer() == other.peer() || other.links_if_any().is_none() {
        return false;
    }
    let removed = lock_both(me, other, |mine, theirs| {
        theirs.links.remove(&me.peer());
        mine.links.remove(&other.peer())
    });
    other.command_remote(Command::Unlink(me.id));
    removed.is_some()
}

/// Calls `change` with the watchers of both actors locked, so that the two ends of a link are
/// made and removed together. The lock of the lower [`Peer`] is always taken first.
fn lock_both<T>(
    me: &Core,
    other: &Core,
    change: impl FnOnce(&mut Watchers, &mut Watchers) -> T,
) -> T {
    let (mine, theirs) = (&me.links().watchers, &other.links().watchers);
    if me.peer() < other.peer() {
        let mut mine = lock(mine);
        change(&mut mine, &mut lock(theirs))
    } else {
        let mut theirs = lock(theirs);
        change(&mut lock(mine), &mut theirs)
    }
}
