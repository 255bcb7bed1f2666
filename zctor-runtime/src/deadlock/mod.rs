//! Detects actors that wait for one another in a cycle.
//!
//! Begin with [`Waits`], the waits of one actor; `tracker.rs` records them, `cycle.rs` searches
//! the wait-for graph, and `detector.rs` confirms and reports a deadlock. The folder uses only
//! `util`, `id` and `exit`.
//!
//! **Recording.** A future of zctor's that stays pending, polled by an actor in a handler,
//! records its wait in a list of the thread. When the poll of the actor is over, the list is
//! published in its [`Waits`]; when the actor is polled again it is withdrawn. So the published
//! waits of an actor count exactly while it rests in a handler. They are published under a lock,
//! and withdrawn by a flag without it: what the poll does later, such as to look for an answer
//! once more, is seen after the flag by the actor that gives the answer. A future that is ready or
//! dropped removes its wait. One that a handler polled once and left aside is recorded wrongly
//! until the next poll; a cycle through it is never confirmed.
//!
//! **Subtasks.** A handler may poll futures with wakers of their own, as `FuturesUnordered` does,
//! and a `join_all` of many. Such a future is polled again only when its own waker was woken, so
//! its wait stays with the actor from poll to poll, until the future is ready or dropped. It may
//! have been left aside, in the state or in a set that is not awaited any more. So these waits
//! count only if there is no other, and to confirm a cycle their own wakers are woken: a future
//! that is not polled then is not awaited. Waits of futures that another task polls are not
//! recorded.
//!
//! **Asks that are passed on.** The code that holds the port of an ask can name the actor that is
//! to answer in place of the asked one, such as the actor behind a proxy. The name is kept in the
//! reply channel, and the ask records its wait for that actor, with a new number after each change.
//!
//! **Waits by state.** Some wait without a handler ([`Waiter::by_state`]): a child that has not
//! begun, or pauses between two incarnations, for the plan of its supervisor; a plan for the child
//! that it starts or stops, or else for the supervisor, which carries its plan out between two
//! messages. Such waits are not recorded, but computed when a search comes to them. Their numbers
//! are not used again either. (The plan is the `PlanNode` of `layers/supervision/`.)
//!
//! **Search.** An actor that comes to rest publishes its waits, and then searches for a cycle
//! from itself ([`knot`](crate::deadlock::cycle::knot)). So the last actor of a cycle that comes
//! to rest sees all of it. A child that pauses does not rest in a handler: its supervisor searches
//! when the pause is reported, and when its plan begins to wait.
//!
//! **Kills.** An actor that is being stopped is killed when its limit is over. That frees all who
//! wait for its end, and does not answer what it waits for itself. So the wait for such an end
//! counts only on a cycle that begins with the actor that is to end: it alone gets the error.
//!
//! **Confirmation.** A cycle that the search found may be over already: a wait stays published
//! until its actor is polled, and its answer may have come before. So a cycle is first a
//! [`Suspicion`], and all its members are woken. A member that was answered goes on, and its wait
//! disappears. Waits have unique numbers, and an actor counts how often it came to rest. When all
//! members have come to rest once more with the same waits, they had all of them at the time of
//! the search; none was answered before it, and no member can have answered since. Only then is
//! it a deadlock. (A wait by state only has to be the same when it is computed again.)
//!
//! **Grace.** A timeout of another runtime, which zctor cannot see, may still end a confirmed cycle. So a cycle must
//! stand for a second (`grace.rs`). There is no grace for an actor that waits for itself, or for a cycle through a
//! supervisor's plan on which no wait has a timeout. Timeouts are ignored on a cycle that delays a restart, where an
//! actor that is being stopped waits for a child that starts only after that stop.
//!
//! **Verdict.** If waits on the cycle have timeouts, only the one that expires first ends with the error, because its
//! handler expects one. Otherwise the wait that closed the cycle does, or the next one that can: a
//! wait by state has no error to end with, and neither has [`stopped`](crate::Handle::stopped).
//! All waits for mailbox capacity on the cycle then end as well, since the mailbox of an actor that
//! gave up stays as full as it was.

pub(crate) mod cycle;
pub(crate) mod detector;
mod grace;
pub mod tracker;

use std::borrow::Borrow;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::task::Waker;
use std::time::Duration;

use crate::deadlock::cycle::{Awaited, WaitCycle};
use crate::deadlock::grace::Stuck;
use crate::id::{ActorId, ActorLabel};
use crate::util::catch_panic;
use crate::util::lock::{SpinMutex, spin_lock};
use crate::util::ordered_map::OrderedMap;
use crate::util::platform::Instant;

/// A node of the wait-for graph: an actor, or the plan of a supervisor.
pub trait Waiter: Send + Sync {
    fn label(&self) -> ActorLabel;
    fn waits(&self) -> &Waits;

    /// Returns whether it has ever waited in a handler: without a lock, and in one order for all
    /// threads.
    fn has_waited(&self) -> bool {
        false
    }

    /// Returns [`waits`](Waiter::waits), and makes [`has_waited`](Waiter::has_waited) true.
    fn mark_waiting(&self) -> &Waits {
        self.waits()
    }

    fn wake(&self) {}

    /// Wakes `waker` after this time, which is real if a test has stopped the clock.
    fn wake_after(&self, _time: Duration, waker: Waker) {
        waker.wake();
    }

    /// Records the event of a deadlock that ends a wait of this actor.
    fn record_deadlock(&self, _cycle: &WaitCycle) {}

    /// Returns the identity of the node.
    fn key(&self) -> u64 {
        std::ptr::from_ref(self.waits()).addr() as u64
    }

    /// Returns whether it may wait [by its state](Waiter::by_state).
    fn may_wait_by_state(&self) -> bool {
        true
    }

    /// Returns whether it may wait in any way. (One call for both: most have never waited.)
    fn may_wait(&self) -> bool {
        self.has_waited() || self.may_wait_by_state()
    }

    /// Returns the waits that it has without a handler. Of the children that a plan stops, these
    /// are `home`, where the search began, or a few others.
    fn by_state(&self, _home: &Arc<dyn Waiter>) -> Vec<Wait> {
        Vec::new()
    }

    /// Returns whether it was told to end, and is killed if it does not.
    fn is_told_to_end(&self) -> bool {
        false
    }

    /// Returns whether the plan with this key waits for its end.
    fn is_stopped_by(&self, _plan: u64) -> bool {
        false
    }
}

/// An edge of the wait-for graph.
#[derive(Clone)]
#[allow(missing_debug_implementations)]
pub struct Wait {
    /// Unique in the process.
    pub(crate) id: u64,
    pub target: Arc<dyn Waiter>,
    pub message: &'static str,
    pub what: Awaited,
    pub(crate) handed_over: Option<HandedOver>,
    /// The end of an ask's timeout.
    pub(crate) deadline: Option<Instant>,
    /// Shared, since the clone of a waker is foreign code.
    pub(crate) subtask: Option<Arc<Subtask>>,
}

/// The waker of a future that is polled with one of its own.
pub(crate) struct Subtask {
    pub(crate) waker: Waker,
    /// The number of polls that left the future pending.
    pub(crate) polls: u64,
}

/// Set when a handler has got a deferred reply: from then on the answer may come from any actor or
/// thread.
#[derive(Debug, Clone, Default)]
pub(crate) struct HandedOver(Arc<AtomicBool>);

impl HandedOver {
    pub(crate) fn set(&self) {
        self.0.store(true, Release);
    }

    fn is_set(&self) -> bool {
        self.0.load(Acquire)
    }
}

/// Set in the numbers of waits by state.
const BY_STATE: u64 = 1 << 63;

impl Wait {
    /// Returns a wait by state. It has the same number as long as that state lasts, and no other
    /// wait of the actor has it.
    pub fn by_state(number: u64, target: Arc<dyn Waiter>, what: Awaited) -> Wait {
        Wait {
            id: BY_STATE | number,
            target,
            message: "",
            what,
            handed_over: None,
            deadline: None,
            subtask: None,
        }
    }

    pub(crate) fn is_by_state(&self) -> bool {
        self.id & BY_STATE != 0
    }

    /// Returns whether it can end with an error that names the cycle.
    pub(crate) fn can_fail(&self) -> bool {
        !self.is_by_state() && self.what != Awaited::End
    }

    /// Wakes the future of a subtask, so that it is polled again if it is still awaited.
    pub(crate) fn wake(&self) {
        if let Some(subtask) = &self.subtask {
            catch_panic::catch(|| subtask.waker.wake_by_ref());
        }
    }

    /// Returns whether it waits for the end of an actor that is killed if it does not end.
    pub(crate) fn ends_by_kill(&self) -> bool {
        self.what == Awaited::End && (self.is_by_state() || self.target.is_told_to_end())
    }

    /// Returns whether it may be over soon, as far as that can be seen without a search.
    // Called for each ask that waits, from so many places that the compiler would not inline it.
    #[inline(always)]
    fn may_end(&self) -> bool {
        self.is_open() || !self.target.may_wait() || !may_be_resting(&*self.target)
    }

    /// Returns whether another than the awaited actor may end it: the deferred reply was handed
    /// out.
    pub(crate) fn is_open(&self) -> bool {
        let handed_over = self.handed_over.as_ref();
        handed_over.is_some_and(HandedOver::is_set)
    }
}

/// Returns the unique numbers of waits.
pub(crate) fn ids<W: Borrow<Wait>>(waits: &[W]) -> Vec<u64> {
    waits.iter().map(|wait| wait.borrow().id).collect()
}

/// The waits of futures that are polled with wakers of their own, by their numbers. Never empty.
pub(crate) type Subtasks = Option<Box<OrderedMap<u64, Wait>>>;

/// With more subtasks at a time no cycle is searched for, since each answer would look at all of
/// them.
const MAX_SUBTASKS: usize = 64;

/// The waits of an actor, which are published while it rests in a handler.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Waits {
    /// A spin lock, as each ask takes it. A search copies the waits under it, while the actor rests.
    waiting: SpinMutex<Option<Box<RecordedWaits>>>,
    /// The waits are published. Set under the lock, cleared by the actor without it.
    published: AtomicBool,
    /// There is a verdict, or there are subtasks, for the next poll to take.
    for_poll: AtomicBool,
}

#[derive(Default)]
pub(crate) struct RecordedWaits {
    /// Out of date while the actor is polled.
    waits: Vec<Wait>,
    /// Empty while the actor is polled, because `take_for_poll` has moved the subtasks to the thread's tracker.
    subtasks: Subtasks,
    /// The handler has a time limit, so it goes on in any case.
    limited: bool,
    /// The number of times that the actor came to rest.
    pub(crate) rests: u64,
    /// Cycles that the actor may be on, or wait for.
    pub(crate) suspicions: Vec<Arc<Suspicion>>,
    verdict: Option<Verdict>,
    /// The waits that it has last had on a confirmed cycle.
    stuck: Option<Stuck>,
    /// The fingerprint of the last cycle that was [claimed](Waits::claim_event) here.
    claimed: u64,
    /// Set while the actor blocks its own thread, when its task cannot be polled.
    waker: Option<Waker>,
}

impl RecordedWaits {
    /// Returns the waits that count; none if there are too many subtasks. Subtasks may have been
    /// left aside, so they count only if there is no other wait. In a handler with a time limit
    /// only asks and sends count.
    pub(crate) fn waits(&self) -> Vec<&Wait> {
        let mut waits = Vec::new();
        match &self.subtasks {
            Some(subtasks) if self.waits.is_empty() && subtasks.len() <= MAX_SUBTASKS => {
                for (_, wait) in subtasks.iter() {
                    waits.push(wait);
                }
            }
            _ => waits.extend(&self.waits),
        }
        if self.limited {
            waits.retain(|wait| {
                matches!(
                    wait.what,
                    Awaited::Answer | Awaited::Capacity | Awaited::Permit
                )
            });
        }
        waits
    }

    /// Returns whether one of the waits may be over soon.
    #[inline]
    fn may_go_on(&self) -> bool {
        match &self.waits[..] {
            [only] if !self.limited => only.may_end(),
            _ => self.any_may_end(),
        }
    }

    #[inline(never)]
    fn any_may_end(&self) -> bool {
        if !self.limited && !self.waits.is_empty() {
            return self.waits.iter().any(Wait::may_end);
        }
        let waits = self.waits();
        waits.is_empty() || waits.into_iter().any(Wait::may_end)
    }
}

/// A cycle that is to be confirmed.
pub(crate) struct Suspicion {
    pub(crate) members: Vec<Member>,
    /// The cycle itself, each member with its wait for the next.
    pub(crate) path: Vec<(Arc<dyn Waiter>, Wait)>,
}

/// An actor that the first member of a cycle waits for, directly or not, as the search found it.
pub(crate) struct Member {
    pub(crate) waiter: Arc<dyn Waiter>,
    pub(crate) waits: Vec<u64>,
    /// None if it waits by its state.
    pub(crate) rests: Option<u64>,
    /// The polls of its subtasks.
    pub(crate) polls: Vec<u64>,
}

/// The error that one wait of a deadlock ends with.
pub(crate) struct Verdict {
    pub(crate) wait: u64,
    pub(crate) cycle: WaitCycle,
}

/// Returns whether `waiter` may rest and wait. The caller holds the lock of another actor, so
/// this does not wait for that of `waiter`: the thread that has it searches itself.
fn may_be_resting(waiter: &dyn Waiter) -> bool {
    let rests = || match waiter.waits().waiting.try_lock() {
        Some(_) => waiter.waits().published.load(Acquire),
        None => true,
    };
    waiter.has_waited() && rests() || waiter.may_wait_by_state()
}

impl Waits {
    /// Publishes waits, and gives the caller those of the last time to drop. Returns whether an
    /// awaited actor is not waiting itself; if not, the caller searches for a cycle.
    #[inline(always)]
    pub(crate) fn publish(
        &self,
        waits: &mut Vec<Wait>,
        subtasks: &mut Subtasks,
        limited: bool,
    ) -> bool {
        let mut guard = spin_lock(&self.waiting);
        let waiting = &mut **guard.get_or_insert_default();
        std::mem::swap(&mut waiting.waits, waits);
        waiting.limited = limited;
        if waiting.subtasks.is_some() || subtasks.is_some() {
            std::mem::swap(&mut waiting.subtasks, subtasks);
            self.for_poll.store(true, Release);
        }
        waiting.rests += 1;
        self.published.store(true, Release);
        waiting.suspicions.is_empty() && waiting.may_go_on()
    }

    /// Withdraws the waits when the actor is about to be polled. Returns whether there is
    /// something to [take](Waits::take_for_poll) for that.
    #[inline]
    pub(crate) fn withdraw(&self) -> bool {
        self.published.store(false, Release);
        self.for_poll.load(Acquire)
    }

    #[cold]
    pub(crate) fn take_for_poll(&self) -> (Option<Verdict>, Subtasks) {
        let mut guard = spin_lock(&self.waiting);
        self.for_poll.store(false, Release);
        match guard.as_deref_mut() {
            Some(waiting) => (waiting.verdict.take(), waiting.subtasks.take()),
            None => (None, None),
        }
    }

    /// Leaves a verdict for the next poll, unless the actor has ended. Returns an earlier one.
    pub(crate) fn set_verdict(&self, verdict: Verdict) -> Option<Verdict> {
        let mut guard = spin_lock(&self.waiting);
        let waiting = guard.as_deref_mut()?;
        self.for_poll.store(true, Release);
        waiting.verdict.replace(verdict)
    }

    /// Returns true for the first caller with this fingerprint of a cycle.
    pub(crate) fn claim_event(&self, cycle: u64) -> bool {
        let mut guard = spin_lock(&self.waiting);
        let waiting = guard.as_deref_mut();
        waiting.is_some_and(|waiting| std::mem::replace(&mut waiting.claimed, cycle) != cycle)
    }

    /// Returns the first published waits, also those that a search leaves out since the handler
    /// has a time limit or too many subtasks.
    pub fn first(&self, most: usize) -> Vec<Wait> {
        let mut list = Vec::new();
        self.while_resting(|waiting| match &waiting.subtasks {
            Some(subtasks) if waiting.waits.is_empty() => {
                for (_, wait) in subtasks.iter().take(most) {
                    list.push(wait.clone());
                }
            }
            _ => list.extend_from_slice(&waiting.waits[..most.min(waiting.waits.len())]),
        });
        list
    }

    /// Sets the waker of an actor that blocks its own thread.
    pub(crate) fn set_waker(&self, waker: Option<Waker>) {
        let replaced = match &mut *spin_lock(&self.waiting) {
            Some(waiting) => std::mem::replace(&mut waiting.waker, waker),
            None if waker.is_none() => None,
            nothing => std::mem::replace(&mut nothing.get_or_insert_default().waker, waker),
        };
        drop(replaced);
    }

    /// Wakes `waiter`, whose waits these are, or the thread that it blocks.
    pub(crate) fn wake(&self, waiter: &dyn Waiter) {
        let waker = spin_lock(&self.waiting)
            .as_ref()
            .and_then(|waiting| waiting.waker.clone());
        match waker {
            Some(waker) => catch_panic::wake(waker),
            None => waiter.wake(),
        }
    }

    /// Takes everything, for the caller to drop.
    pub(crate) fn take_all(&self) -> Option<Box<RecordedWaits>> {
        self.published.store(false, Release);
        self.for_poll.store(false, Release);
        spin_lock(&self.waiting).take()
    }

    /// Calls `look` if the waits are published.
    pub(crate) fn while_resting<T>(&self, look: impl FnOnce(&mut RecordedWaits) -> T) -> Option<T> {
        let mut waiting = spin_lock(&self.waiting);
        let waiting = waiting.as_deref_mut();
        waiting.filter(|_| self.published.load(Acquire)).map(look)
    }

    /// Returns the published waits.
    pub fn list(&self) -> Vec<Wait> {
        let list = self.while_resting(|waiting| waiting.waits().into_iter().cloned().collect());
        list.unwrap_or_default()
    }
}

/// A bare `Waits` is a placeholder for the target of a wait for the system's shutdown. An actor that waits for the
/// shutdown of its own system waits for itself, so the search replaces the placeholder with that actor.
impl Waiter for Waits {
    fn label(&self) -> ActorLabel {
        ActorLabel::new("?", ActorId::new(0), None)
    }

    fn waits(&self) -> &Waits {
        self
    }
}
