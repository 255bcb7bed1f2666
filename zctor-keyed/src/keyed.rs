//! [`Keyed`]: the actors of one enum, by key.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use zctor::Handle;
use zctor::extend::OnDemand;

use crate::activation::{Actor, Kind, Slot};
use crate::key::{AsKey, KeyedActor};

/// The actors of the enum `P`, one for each key. [`keyed`](crate::SpawnKeyed::keyed) returns it.
///
/// Cloning is cheap, so put a clone into the state of your web server. Each call of `keyed` makes
/// separate actors, even for the same enum.
///
/// # Examples
///
/// ```
/// # use zctor::prelude::*;
/// # use zctor_keyed::prelude::*;
/// #[actor(key = String)]
/// enum Counter {
///     #[reply(u64)]
///     Add(u64),
/// }
/// # #[derive(Default)]
/// # struct CounterState { total: u64 }
/// # #[handlers]
/// # impl CounterActor for CounterState {
/// #     fn add(&mut self, amount: u64) -> u64 {
/// #         self.total += amount;
/// #         self.total
/// #     }
/// # }
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let counters: Keyed<Counter> = Counter::keyed(&system, |_key| CounterState::default());
/// let alice = counters.get("alice");
/// assert!(!counters.is_active("alice")); // only a message starts the actor
///
/// assert_eq!(alice.add(2).wait()?, 2);
/// assert_eq!(counters.get("alice").add(3).wait()?, 5); // the same state
/// assert_eq!(counters.get("bob").add(1).wait()?, 1); // a separate state
/// # system.shutdown().wait() }
/// ```
///
/// The [guide](crate::guide::keyed#stopping-idle-actors) shows an idle stop and an eviction.
///
/// # Guarantees
///
/// - **Each key has at most one state at a time.** The first message starts it, however many
///   threads send at that moment. The factory of the next state runs after `on_stop` of the last
///   one has returned.
/// - **A handle never goes stale.** You can keep it, or pass it to other actors. `stop` and `kill`
///   end only the current state.
/// - **An idle stop loses no message.** Messages that arrive meanwhile go to the next state, in
///   order. The old state and its timers are gone.
/// - **A failure stays with its key.** After a crash, the queued messages go to a new state, with a
///   backoff from 10 ms to 2 s. If the factory or `on_start` fails, the waiting callers get its
///   error, and the key [keeps its tells](crate::guide::keyed#tells-after-a-failed-start) for further
///   attempts, by default for 30 s.
///
/// Active actors live until they are idle, are stopped, or their system shuts down, even if you
/// drop this value.
///
/// # Methods of a key's handle
///
/// The time from one start of a key's actor to its next stop is an *activation*. A handle outlives
/// the activations, so these calls refer to the current one. None removes a key permanently.
///
/// | call | for an active key | for an inactive key |
/// |---|---|---|
/// | `stop()`, `ctx.stop()` | The state handles its queued messages and runs `on_stop`. Later messages are not refused, but go to a new state. | Does nothing. |
/// | `kill()` | The current handler is cancelled at its `.await`, and `on_stop` does not run. The queued messages go to a new state. | Does nothing. |
/// | `stopped().await` | Waits until the state that was running when you called `stopped()` has exited. The next one may have begun by then. | Is ready immediately. |
/// | `started().await` | Waits until `on_start` has returned, or returns the reason why the start has failed. If the key is stopping, it waits for a new state. | Starts the actor without a message. |
/// | `is_alive()` | True. | True until a shutdown has stopped the keys. Use [`is_active`](Keyed::is_active) instead. |
///
/// To get a message when an activation ends, use `ctx.monitor_incarnation`, because `ctx.monitor`
/// waits for a permanent exit.
///
/// A kill cannot interrupt a handler that blocks its thread. Such a handler blocks its key, because
/// the next state must not run beside the old one.
///
/// # Memory of inactive keys
///
/// An inactive key is *forgotten*: it is removed from memory, and gets a new `ActorId` at its next
/// use. `max_active` does not bound the keys that are not yet forgotten. A key keeps its mailbox and
/// its ID:
///
/// - while you hold its handle, or it is subscribed to a topic;
/// - until the buckets of its rate limits are full again, unless they are `shared`;
/// - while its circuit breaker remembers a failure, unless it is `shared`. That is for the breaker's
///   `recovery` or `time` after a failure, and for twice `recovery` after the breaker has opened.
///
/// After a crash or a kill, `on_restart` runs before `on_start`, unless the key was forgotten in
/// between.
///
/// # Keys in logs and tests
///
/// Errors, reports and traces show a key in its `Debug` form, cut after 120 bytes. `ctx.key()` panics
/// in an actor that has no key, so start the actor through a `Keyed` in tests too.
#[doc(alias = "registry")]
#[doc(alias = "sharding")]
#[doc(alias = "virtual actor")]
#[doc(alias = "grain")]
pub struct Keyed<P: KeyedActor> {
    pub(crate) kind: Arc<Kind<P>>,
}

impl<P: KeyedActor> Keyed<P> {
    /// Returns the handle of a key's actor. This starts nothing: the first message does.
    ///
    /// Pass the key or a reference to it. For a string key, a `&str` works too.
    #[must_use = "the actor starts with its first message"]
    #[inline]
    pub fn get(&self, key: impl AsKey<P::Key>) -> P::Handle {
        if self.kind.spelling.is_some() {
            let key = key.into_key();
            return self.find_or_add(self.spelled_hash(&key), key).into();
        }
        self.find_or_add(self.kind.directory.hash(&key), key).into()
    }

    #[inline]
    fn find_or_add(&self, hash: u64, key: impl AsKey<P::Key>) -> Handle<P> {
        let is = |actor: &Actor<P>| key.is(&actor.activator().key);
        let found = self.kind.directory.find(hash, is, OnDemand::handle);
        found.unwrap_or_else(|| self.add(hash, key.into_key()))
    }

    /// The directory compares all 64 bits of its secret hash before it asks `Eq`. So the hash of the
    /// spelling keeps equal keys apart, and no actor has to store its spelling.
    fn spelled_hash(&self, key: &P::Key) -> u64 {
        match self.kind.spelling.and_then(|spelling| spelling(key)) {
            Some(text) => self.kind.directory.hash(&Ok::<_, ()>(text)),
            None => self.kind.directory.hash(&Err::<(), _>(key)),
        }
    }

    fn add(&self, hash: u64, key: P::Key) -> Handle<P> {
        let slot = Slot::new(Arc::clone(&self.kind), key, hash);
        let (actor, handle) = OnDemand::new(&self.kind.system, slot);
        let is_same = |old: &Actor<P>, new: &Actor<P>| old.activator().key == new.activator().key;
        let directory = &self.kind.directory;
        match directory.insert(hash, actor, is_same, OnDemand::handle) {
            // Another thread was faster. Our actor has got no message, and is dropped.
            Some((_, theirs)) => theirs,
            None => handle,
        }
    }

    /// Returns true if the key's actor is starting, running or stopping. This starts nothing.
    #[must_use]
    pub fn is_active(&self, key: impl AsKey<P::Key>) -> bool {
        if self.kind.spelling.is_some() {
            let key = key.into_key();
            return self.finds_active(self.spelled_hash(&key), key);
        }
        self.finds_active(self.kind.directory.hash(&key), key)
    }

    fn finds_active(&self, hash: u64, key: impl AsKey<P::Key>) -> bool {
        let is = |actor: &Actor<P>| key.is(&actor.activator().key);
        let actor = self.kind.directory.find(hash, is, OnDemand::clone);
        actor.is_some_and(|actor| actor.is_active())
    }

    /// Returns the number of active keys, including those that wait because of `max_active` or for
    /// their next attempt to start.
    #[must_use]
    pub fn active_count(&self) -> usize {
        self.kind.counts.admitted.load(Relaxed)
    }

    /// Returns the keys that [`active_count`](Keyed::active_count) counts, in the order in which
    /// their actors were created. Keys that start or stop during the call may be included or not.
    #[must_use]
    pub fn active_keys(&self) -> Vec<P::Key> {
        let actors = self.kind.directory.entries().filter(OnDemand::is_active);
        let mut actors: Vec<_> = actors.collect();
        // The order of the directory differs from run to run, which a simulation must not see.
        actors.sort_by_cached_key(OnDemand::id);
        let keys = actors.iter().map(|actor| actor.activator().key.clone());
        keys.collect()
    }
}

impl<P: KeyedActor> Clone for Keyed<P> {
    fn clone(&self) -> Self {
        let kind = Arc::clone(&self.kind);
        Keyed { kind }
    }
}

impl<P: KeyedActor> fmt::Debug for Keyed<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Keyed({}, {} active)", P::NAME, self.active_count())
    }
}
