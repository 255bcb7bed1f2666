//! [`Group`]: the guards that one attribute declares, in all actors of a system.
//!
//! A group has the current settings, so that a worker or key that starts later gets them too. With
//! `shared` it also has the one guard that all its actors use.

use std::any::TypeId;
use std::sync::{Arc, Mutex};

use zctor_executor::Executor;
use zctor_executor::util::lock::lock;
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::internals::Extension;
use zctor_runtime::{BreakerSettings, Rate};

use crate::breaker::CircuitBreaker;
use crate::limiter::RateLimiter;

/// A rate limiter or a circuit breaker. All settings were checked.
pub(crate) trait Configurable: Clone {
    type Settings: Copy;

    fn create(settings: Self::Settings, executor: &Arc<dyn Executor>) -> Self;

    /// Changes the settings. It runs under the group's lock, so it wakes no sender. Returns true if
    /// [`resume`](Configurable::resume) must do that.
    fn apply(&self, settings: Self::Settings) -> bool;

    fn resume(&self);
}

impl Configurable for RateLimiter {
    type Settings = Rate;

    fn create(rate: Rate, executor: &Arc<dyn Executor>) -> Self {
        RateLimiter::checked(rate, executor)
    }

    fn apply(&self, rate: Rate) -> bool {
        self.set_rate(rate)
    }

    fn resume(&self) {
        RateLimiter::resume(self);
    }
}

impl Configurable for CircuitBreaker {
    type Settings = BreakerSettings;

    fn create(settings: BreakerSettings, executor: &Arc<dyn Executor>) -> Self {
        CircuitBreaker::checked(settings, executor)
    }

    fn apply(&self, settings: BreakerSettings) -> bool {
        self.configure(settings);
        true
    }

    fn resume(&self) {
        self.wake_watchers();
    }
}

/// An enum, and the index of one of its variants.
pub(crate) type VariantId = (TypeId, usize);

/// The groups of a system. A program declares few, and an actor looks for each once, so a list will do.
pub(crate) struct Groups<G: Configurable>(Mutex<Vec<Arc<Group<G>>>>);

impl<G: Configurable> Default for Groups<G> {
    fn default() -> Groups<G> {
        Groups(Mutex::default())
    }
}

impl<G: Configurable> Groups<G> {
    /// Returns the group of a variant. A new one has these settings.
    pub(crate) fn of(
        &self,
        variant: VariantId,
        settings: G::Settings,
        is_shared: bool,
        executor: &Arc<dyn Executor>,
    ) -> Arc<Group<G>> {
        let mut groups = lock(&self.0);
        if let Some(group) = groups.iter().find(|group| group.variant == variant) {
            return Arc::clone(group);
        }
        let group = Arc::new(Group {
            variant,
            shared: is_shared.then(|| G::create(settings, executor)),
            state: Mutex::new(State {
                settings,
                members: OrderedMap::new(),
                joined: 0,
            }),
        });
        groups.push(Arc::clone(&group));
        group
    }
}

impl Extension for Groups<CircuitBreaker> {}

impl Extension for Groups<RateLimiter> {
    fn interrupt_senders(&self) {
        let groups = lock(&self.0).clone();
        for group in &groups {
            let limiters = lock(&group.state).members.pick(|it| Some(it.guard.clone()));
            limiters
                .iter()
                .chain(&group.shared)
                .for_each(RateLimiter::interrupt);
        }
    }
}

pub(crate) struct Group<G: Configurable> {
    variant: VariantId,
    shared: Option<G>,
    state: Mutex<State<G>>,
}

struct State<G: Configurable> {
    settings: G::Settings,
    /// The guards of single actors, by the order in which they have joined.
    members: OrderedMap<u64, Joined<G>>,
    joined: u64,
}

struct Joined<G> {
    guard: G,
    has_own_settings: bool,
}

impl<G: Configurable> Group<G> {
    /// Returns the guard of one more actor.
    pub(crate) fn join(self: Arc<Self>, executor: &Arc<dyn Executor>) -> Member<G> {
        let mut state = lock(&self.state);
        state.joined += 1;
        let number = state.joined;
        let guard = self.shared.clone().unwrap_or_else(|| {
            let guard = G::create(state.settings, executor);
            state.members.insert(
                number,
                Joined {
                    guard: guard.clone(),
                    has_own_settings: false,
                },
            );
            guard
        });
        drop(state);
        Member {
            guard,
            group: self,
            number,
        }
    }

    /// Changes all guards under one lock, so that they agree after two concurrent calls.
    pub(crate) fn configure(&self, settings: G::Settings) {
        let mut state = lock(&self.state);
        state.settings = settings;
        let apply = |guard: &G| guard.apply(settings).then(|| guard.clone());
        let mut changed = state
            .members
            .pick(|it| (!it.has_own_settings).then_some(&it.guard).and_then(apply));
        changed.extend(self.shared.as_ref().and_then(apply));
        drop(state);
        changed.iter().for_each(G::resume);
    }
}

/// The guard of one actor, which follows the settings of its group until it gets its own.
pub(crate) struct Member<G: Configurable> {
    pub(crate) guard: G,
    group: Arc<Group<G>>,
    number: u64,
}

impl<G: Configurable> Member<G> {
    pub(crate) fn is_shared(&self) -> bool {
        self.group.shared.is_some()
    }

    /// Returns true if no actor has joined the group before this one.
    pub(crate) fn is_first(&self) -> bool {
        self.number == 1
    }

    /// Gives a guard that is not shared its own settings.
    pub(crate) fn configure(&self, settings: G::Settings) {
        let joined = Joined {
            guard: self.guard.clone(),
            has_own_settings: true,
        };
        lock(&self.group.state).members.insert(self.number, joined);
        if self.guard.apply(settings) {
            self.guard.resume();
        }
    }
}

impl<G: Configurable> Drop for Member<G> {
    fn drop(&mut self) {
        // `guard` is another clone, so no listener of a breaker is dropped under the lock.
        lock(&self.group.state).members.remove(&self.number);
    }
}
