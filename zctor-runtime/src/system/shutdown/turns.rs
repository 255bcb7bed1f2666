//! The task that stops the users' actors: whenever the system is quiet, it gives the next actors their turn.

use std::any::TypeId;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use crate::exit::ExitReason;
use crate::system::inner::SystemInner;
use crate::system::key_set::KeySet;
use crate::system::phases::ShutdownPhase;
use crate::system::quiet::Watch;
use crate::system::registry::AnyActor;
use crate::system::shutdown::order::Order;
use crate::system::shutdown::schedule::{Moment, Schedule};
use crate::system::shutdown::state::{Begun, Step};
use crate::tasks::background::spawn_detached;
use crate::util::wait_queue::Ticket;

type Actor = Arc<dyn AnyActor>;

/// The holder of a turn.
#[derive(Clone)]
enum Party {
    Actor(Actor),
    Keys(Arc<KeySet>),
}

/// Begins the shutdown, unless it has begun. Its steps divide `time`. The actor `first` stops immediately.
pub fn begin(system: &Arc<SystemInner>, time: Duration, first: Option<Actor>) {
    system.watchers.excuse_this_thread();
    let is_new = system.shutdown.begin(|| begun(system, time, true));
    if let Some(first) = &first {
        first.shut_down();
        // A supervised child ignores a shutdown.
        first.stop();
    }
    if !is_new {
        return;
    }
    if system.registry.has_only_services() && system.watchers.blocking_jobs() == 0 {
        return close(system);
    }
    let executor = Arc::clone(&system.executor);
    let system = Arc::clone(system);
    spawn_detached(executor, async move {
        let mut turns = Turns::new(&system, first);
        poll_fn(|cx| turns.poll(cx)).await;
        drop(turns);
        close(&system);
    });
}

/// Tells all actors to stop together, for the end of a simulation or of one of its nodes.
pub fn skip_order(system: &SystemInner) {
    system
        .shutdown
        .begin(|| begun(system, system.shutdown_limit, false));
    close(system);
}

fn begun(system: &SystemInner, time: Duration, counts_losses: bool) -> Begun {
    let mut clocks = Vec::from_iter(system.executor.real_time());
    // Tokio's paused clock would not wait for our threads.
    if clocks.is_empty() || !(system.executor.clock_jumps() && has_own_threads(system)) {
        clocks.push(Arc::clone(&system.executor));
    }
    Begun {
        schedule: Schedule::new(clocks, time),
        deadline: (system.events.since_start()).checked_add(system.shutdown_limit),
        counts_losses,
    }
}

fn has_own_threads(system: &SystemInner) -> bool {
    if system.phases.has_hooks_after(ShutdownPhase::Actors) {
        return true;
    }
    let actors = system.registry.of_users();
    actors.iter().any(|actor| actor.is_dedicated())
}

/// Ends the order: tells all remaining actors to stop, and refuses new ones.
pub(super) fn close(system: &SystemInner) {
    if !system.shutdown.advance(Step::Closed) {
        return;
    }
    system.registry.close();
    tell_services(system);
    for actor in system.registry.of_users() {
        actor.shut_down();
        if actor.is_supervisor() {
            actor.core().wake();
        }
    }
    // A key without a state refuses messages from now on, and no stop comes to it.
    system.extensions.interrupt_senders();
    system.lifetime.set_ended(ExitReason::Shutdown);
}

/// Lets supervisors stop their children without waiting for turns.
pub(super) fn free_trees(system: &SystemInner) {
    if !system.shutdown.advance(Step::TreesAreFree) {
        return;
    }
    for actor in system.registry.of_users() {
        if actor.is_root_of_tree() {
            actor.take_turn();
        } else if actor.is_supervisor() {
            actor.core().wake();
        }
    }
}

/// Returns the workers of other nodes. The turn of each asks its node to take it back.
pub(super) fn hosted_workers(system: &SystemInner) -> impl Iterator<Item = Actor> + use<> {
    let actors = system.registry.of_users().into_iter();
    actors.filter(|it| it.relayed().is_some_and(|it| !it.is_in_same_system()))
}

/// Lets stores, singletons and nodes begin to leave. Returns true for the first call.
fn tell_services(system: &SystemInner) -> bool {
    let is_news = system.shutdown.tell_services(system.time_to_shut_down());
    system.phases.begin(ShutdownPhase::Actors);
    is_news
}

struct Turns<'a> {
    system: &'a Arc<SystemInner>,
    order: Order<TypeId, Party>,
    /// The registry's count of arrivals when `order` was last completed.
    arrivals: Option<u64>,
    watch: Watch,
    /// The roots that may be alive, with the ticket of the wait for the last one.
    trees: Vec<Actor>,
    at_tree: Option<Ticket>,
    /// None once it has passed.
    end_of_quiet: Option<Moment>,
    /// A caller of the shutdown usually ends the order earlier, but may no longer be polled.
    end_of_order: Moment,
    at_close: Option<Ticket>,
}

impl<'a> Turns<'a> {
    fn new(system: &'a Arc<SystemInner>, first: Option<Actor>) -> Turns<'a> {
        let schedule = system.shutdown.schedule();
        let mut turns = Turns {
            system,
            order: Order::new(),
            arrivals: None,
            watch: Watch::new(system, |it| {
                it.is_stopping_by_turn() || it.delays_shutdown()
            }),
            trees: Vec::from_iter(first.filter(|it| it.restarter().is_none())),
            at_tree: None,
            end_of_quiet: Some(schedule.end_of_quiet()),
            end_of_order: schedule.after(schedule.time_for_order(true)),
            at_close: None,
        };
        turns.add_new_parties();
        turns
    }

    /// Ready when all actors have had their turn, or the time for that has expired.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let closed = self.system.lifetime.poll_ended(&mut self.at_close, cx);
        if closed.is_ready() || self.end_of_order.has_passed(cx) {
            return Poll::Ready(());
        }
        if self.end_of_quiet.take_if(|it| it.has_passed(cx)).is_some() {
            self.watch.narrow(|it| it.is_stopping_by_turn());
        }
        self.poll_turns(cx)
    }

    /// Gives turns until an actor has work. Ready when all actors have had theirs.
    fn poll_turns(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            if self.poll_trees(cx).is_ready() && tell_services(self.system) {
                // Their messages would otherwise keep this node busy.
                hosted_workers(self.system).for_each(|it| self.tell(it));
            }
            ready!(self.watch.poll_quiet(cx));
            self.add_new_parties();
            if !self.give_turn() {
                return Poll::Ready(());
            }
        }
    }

    /// Adds the new actors and sets of keys, the oldest first, because either may have spawned the other.
    fn add_new_parties(&mut self) {
        let mut sets = self.system.key_sets.take_new().into_iter().peekable();
        let mut add_sets_before = |order: &mut Order<TypeId, Party>, number: u64| {
            while let Some(keys) = sets.next_if(|it| it.birth.actors < number) {
                order.add(keys.as_member(), Party::Keys(keys));
            }
        };
        self.add_new_actors(&mut add_sets_before);
        add_sets_before(&mut self.order, u64::MAX);
    }

    fn add_new_actors(&mut self, mut add_sets_before: impl FnMut(&mut Order<TypeId, Party>, u64)) {
        let arrivals = self.system.registry.arrivals();
        let is_first = match self.arrivals.replace(arrivals.all) {
            Some(before) if before == arrivals.all => return,
            before => before.is_none(),
        };
        let mut suspects = Vec::new();
        self.system.registry.visit(&mut |actor| {
            if actor.is_service() || !is_first && self.order.has(actor.id.get()) {
                return;
            }
            if actor.is_root_of_tree() {
                let before_last = self.trees.len().saturating_sub(1);
                self.trees.insert(before_last, Arc::clone(actor));
            }
            if let Some(member) = actor.as_member() {
                add_sets_before(&mut self.order, member.number);
                self.order.add(member, Party::Actor(Arc::clone(actor)));
            }
            if is_first {
                suspects.push(Arc::clone(actor));
            }
        });
        if is_first {
            self.watch.begin_with(suspects, arrivals.with_work);
        }
        for task in self.order.take_tasks() {
            self.begin_turn(task);
        }
    }

    /// Tells the next actors to stop. Returns false if the order is at its end.
    fn give_turn(&mut self) -> bool {
        // A store that still takes calls for its keys must not have them refused.
        let holds_durable_keys = self.system.shutdown.time_of_services().is_none();
        let is_held = |party: &Party| {
            holds_durable_keys && matches!(party, Party::Actor(it) if it.is_durable_key())
        };
        let is_alive = |party: &Party| match party {
            Party::Actor(actor) => actor.is_running(),
            Party::Keys(keys) => !keys.is_closed(),
        };
        while let Some(turn) = self.order.next(is_alive, is_held) {
            turn.actors.into_iter().for_each(|it| self.begin_turn(it));
            // Otherwise a task that keeps spawning actors would keep the older ones from their turns.
            if !turn.is_repeated || self.end_of_quiet.is_some() {
                return true;
            }
        }
        false
    }

    fn begin_turn(&mut self, party: Party) {
        match party {
            Party::Actor(actor) => self.tell(actor),
            Party::Keys(keys) => keys.close(self.system),
        }
    }

    fn tell(&mut self, actor: Actor) {
        self.watch.add(Arc::clone(&actor));
        actor.take_turn();
    }

    /// Ready when all trees have stopped.
    fn poll_trees(&mut self, cx: &Context<'_>) -> Poll<()> {
        while let Some(root) = self.trees.last() {
            ready!(root.stage.poll_ended(&mut self.at_tree, cx));
            self.trees.pop();
        }
        Poll::Ready(())
    }
}
