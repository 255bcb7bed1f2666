//! The phases of a shutdown, and the hooks by which services take part in them.
//!
//! A *service* is what actors need in order to work: a client of a replicated actor, a replica, the
//! node of a cluster. Its tasks run on the executor [for services](zctor_executor::Executor::for_services).
//! It keeps a [`ShutdownHook`], waits until that is due, finishes its work and drops the hook.

use std::future::poll_fn;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// A phase of a system's shutdown. The phases run in this order, so a service may still use the
/// services of later phases.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ShutdownPhase {
    /// The supervision trees have stopped, and the other actors stop in their turns. No hook is waited for.
    Actors,
    /// The resources that those actors held, such as leases, are released.
    Leases,
    /// Proxies deliver the messages that they have queued.
    Clients,
    /// Services that store state, such as replicas, hand over and close their files.
    Replicas,
    /// Transports send the data that they have queued, and disconnect.
    Cluster,
}

impl ShutdownPhase {
    /// The phases whose hooks are waited for, in their order.
    pub(crate) const OF_SERVICES: [ShutdownPhase; 4] = [
        ShutdownPhase::Leases,
        ShutdownPhase::Clients,
        ShutdownPhase::Replicas,
        ShutdownPhase::Cluster,
    ];
}

#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Phases {
    state: Mutex<State>,
    /// Set before the first phase begins. Services poll their hooks often, and need no lock until then.
    has_begun: AtomicBool,
}

#[derive(Default)]
struct State {
    /// None before the shutdown.
    current: Option<ShutdownPhase>,
    /// By phase, and then by the numbers of the hooks.
    hooks: [OrderedMap<u64, Entry>; ShutdownPhase::Cluster as usize + 1],
    made: u64,
    /// The callers of the shutdown, which wait for the drop of hooks.
    waiters: WaitQueue,
}

struct Entry {
    work: String,
    needs: Duration,
    waker: Option<Waker>,
}

impl State {
    fn hooks_of(&mut self, phase: ShutdownPhase) -> &mut OrderedMap<u64, Entry> {
        &mut self.hooks[phase as usize]
    }
}

impl Phases {
    pub fn hook(self: &Arc<Phases>, phase: ShutdownPhase, work: String) -> ShutdownHook {
        let mut state = lock(&self.state);
        state.made += 1;
        let number = state.made;
        state.hooks_of(phase).insert(
            number,
            Entry {
                work,
                needs: Duration::ZERO,
                waker: None,
            },
        );
        ShutdownHook {
            phases: Arc::clone(self),
            phase,
            number,
            waker: None,
        }
    }

    pub(crate) fn has_hooks_after(&self, phase: ShutdownPhase) -> bool {
        let state = lock(&self.state);
        state.hooks[phase as usize + 1..]
            .iter()
            .any(|it| !it.is_empty())
    }

    /// Returns the longest time that a hook of a phase has asked for.
    pub(crate) fn needed_by(&self, phase: ShutdownPhase) -> Duration {
        let mut state = lock(&self.state);
        let longest = state.hooks_of(phase).iter().map(|(_, it)| it.needs).max();
        longest.unwrap_or_default()
    }

    /// Makes the hooks of a phase due, unless another caller of the shutdown has done so.
    pub(crate) fn begin(&self, phase: ShutdownPhase) {
        self.has_begun.store(true, SeqCst);
        let mut state = lock(&self.state);
        state.current = state.current.max(Some(phase));
        let mut wakers = Vec::new();
        state
            .hooks_of(phase)
            .for_each_mut(|_, it| wakers.extend(it.waker.take()));
        drop(state);
        catch_panic::wake_all(wakers);
    }

    /// Ready when all hooks of a phase are dropped or given up.
    pub(crate) fn poll_done(
        &self,
        phase: ShutdownPhase,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut state = lock(&self.state);
        if state.hooks_of(phase).is_empty() {
            return Poll::Ready(());
        }
        let replaced = state.waiters.register(ticket, waker);
        drop(state);
        drop(replaced);
        Poll::Pending
    }

    /// Waits no longer for the hooks of a phase. Returns the work that they have not finished.
    pub(crate) fn give_up(&self, phase: ShutdownPhase) -> Vec<String> {
        let mut state = lock(&self.state);
        let late = std::mem::take(state.hooks_of(phase));
        let waiters = state.waiters.take_all();
        drop(state);
        waiters.wake();
        late.pick(|entry| Some(entry.work.clone()))
    }
}

/// The part of a service in the shutdown of its system, from
/// `System::shutdown_hook`.
///
/// Wait until the hook is [`due`](ShutdownHook::due), finish the service's work, and drop the hook.
/// The next phase begins when all hooks of this phase are dropped, or when the phase times out.
#[must_use = "the shutdown waits only for a hook that is kept"]
pub struct ShutdownHook {
    phases: Arc<Phases>,
    phase: ShutdownPhase,
    number: u64,
    /// The waker that its entry has.
    waker: Option<Waker>,
}

impl ShutdownHook {
    /// Waits until the phase of this hook has begun.
    pub async fn due(&mut self) {
        poll_fn(|cx| self.poll_due(cx)).await;
    }

    /// Lets the phase last for this time, if that leaves later phases a moment. A phase otherwise gets half
    /// of the time that is left, if later phases have hooks.
    pub fn needs(&self, time: Duration) {
        if let Some(entry) = lock(&self.phases.state)
            .hooks_of(self.phase)
            .get_mut(&self.number)
        {
            entry.needs = time;
        }
    }

    /// Returns true if the phase has timed out, so the shutdown no longer waits for this hook.
    pub fn is_given_up(&self) -> bool {
        lock(&self.phases.state)
            .hooks_of(self.phase)
            .get(&self.number)
            .is_none()
    }

    /// Polls whether the phase of this hook has begun.
    pub fn poll_due(&mut self, cx: &Context<'_>) -> Poll<()> {
        let is_registered = self
            .waker
            .as_ref()
            .is_some_and(|it| it.will_wake(cx.waker()));
        if is_registered && !self.phases.has_begun.load(SeqCst) {
            return Poll::Pending;
        }
        let waker = self.waker.insert(cx.waker().clone()).clone();
        let mut state = lock(&self.phases.state);
        if state.current >= Some(self.phase) {
            return Poll::Ready(());
        }
        let entry = state.hooks_of(self.phase).get_mut(&self.number);
        let replaced = entry.and_then(|entry| entry.waker.replace(waker));
        drop(state);
        drop(replaced);
        Poll::Pending
    }
}

impl Drop for ShutdownHook {
    fn drop(&mut self) {
        let mut state = lock(&self.phases.state);
        let entry = state.hooks_of(self.phase).remove(&self.number);
        let waiters = state.waiters.take_all();
        drop(state);
        drop(entry);
        waiters.wake();
    }
}

impl std::fmt::Debug for ShutdownHook {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("ShutdownHook").field(&self.phase).finish()
    }
}
