//! Waits until no actor has work, for `System::idle` and for the turns of a shutdown.
//!
//! Nothing is counted for each message, and nothing is polled by a timer. A [`Watch`] keeps a list of *suspects*, at
//! first all actors, and looks at one after another:
//!
//! - An actor without work leaves the list, with a mark. A message or a signal wakes it, and the wake of a marked actor
//!   reports it, which makes it a suspect again. The sender has work until after that wake, so a message that moves
//!   between two actors is never missed.
//! - An actor with work stays, and reports itself at the end of the poll that leaves it without work.
//!
//! A report clears its mark, so a busy actor reports once until the watch comes to it again. The system is quiet when
//! there is no suspect, no report and no new actor. Work that comes from outside at that moment, such as a timer or the
//! message of a task, may be missed, as if it had come a moment later. `cell/work.rs` has the actor's side.

use std::sync::Arc;
use std::sync::atomic::Ordering::Acquire;
use std::task::{Context, Poll};

use crate::id::ActorId;
use crate::system::inner::SystemInner;
use crate::system::registry::AnyActor;
use crate::system::watchers::Watcher;
use crate::util::ordered_map::OrderedMap;

type Actor = Arc<dyn AnyActor>;

/// Selects the actors whose work a [`Watch`] waits for.
type Filter = fn(&dyn AnyActor) -> bool;

pub(crate) struct Watch {
    system: Arc<SystemInner>,
    watcher: Watcher,
    /// The last one is looked at first.
    suspects: Vec<Actor>,
    /// Further suspects. They are a set, because an actor may report again and again while another one is busy.
    reported: OrderedMap<u64, ()>,
    /// The registry's count of arrivals when all actors last became suspects.
    arrivals: Option<u64>,
    filter: Filter,
    /// The `Task` that waits, and must not wait for itself.
    pub(crate) caller: Option<ActorId>,
    /// New actors and blocking jobs do not matter.
    is_narrow: bool,
}

impl Watch {
    pub(crate) fn new(system: &Arc<SystemInner>, filter: Filter) -> Watch {
        Watch {
            system: Arc::clone(system),
            watcher: system.watchers.add(),
            suspects: Vec::new(),
            reported: OrderedMap::new(),
            arrivals: None,
            filter,
            caller: None,
            is_narrow: false,
        }
    }

    /// From now on, waits only for actors that pass `filter`. [`add`](Watch::add) each actor that begins to pass it.
    pub(crate) fn narrow(&mut self, filter: Filter) {
        self.add_new_actors();
        self.filter = filter;
        self.is_narrow = true;
    }

    /// Makes a suspect of an actor that the caller is about to wake, and so spares that wake its report.
    pub(crate) fn add(&mut self, actor: Actor) {
        self.watcher.if_alone(|| actor.unwatch_work());
        self.suspects.push(actor);
    }

    /// Takes the first suspects from a caller that has just listed all actors, at this count of arrivals.
    pub(crate) fn begin_with(&mut self, all: Vec<Actor>, arrivals: u64) {
        self.suspects = all;
        self.arrivals = Some(arrivals);
    }

    /// Ready at a moment when no actor has work.
    pub(crate) fn poll_quiet(&mut self, cx: &Context<'_>) -> Poll<()> {
        for number in self.watcher.take_reports(cx) {
            self.reported.insert(number, ());
        }
        // The count of arrivals is compared last, so that a busy system is not searched at each spawn.
        if self.has_busy_suspect() || self.add_new_actors() && self.has_busy_suspect() {
            return Poll::Pending;
        }
        if !self.is_narrow && self.system.watchers.blocking_jobs() > 0 {
            return Poll::Pending;
        }
        // An actor that has just left the registry may still have to wake its supervisor.
        let is_exiting = self.system.ending.load(Acquire) > 0;
        if is_exiting || self.watcher.has_reports() || self.has_new_actors() {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(())
    }

    /// Removes suspects until one has work, which then reports the end of that work.
    fn has_busy_suspect(&mut self) -> bool {
        while let Some(actor) = self.suspects.pop().or_else(|| self.next_reported()) {
            let matters = !actor.is_service() && self.caller != Some(actor.id);
            if matters && (self.filter)(&*actor) && actor.watch_work() {
                self.suspects.push(actor);
                return true;
            }
        }
        false
    }

    fn next_reported(&mut self) -> Option<Actor> {
        loop {
            let (number, ()) = self.reported.iter().next_back()?;
            self.reported.remove(&number);
            if let Some(actor) = self.system.registry.find(ActorId::new(number)) {
                return Some(actor);
            }
        }
    }

    fn has_new_actors(&self) -> bool {
        !self.is_narrow && self.arrivals != Some(self.system.registry.arrivals().with_work)
    }

    fn add_new_actors(&mut self) -> bool {
        let has_new = self.has_new_actors();
        if has_new {
            self.arrivals = Some(self.system.registry.arrivals().with_work);
            self.suspects.extend(self.system.registry.all());
        }
        has_new
    }
}
