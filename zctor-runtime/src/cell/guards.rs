//! The circuit breakers and rate limits of an actor's messages, each made when it is first used.
//!
//! The settings come from the table of variants, where the compiler has checked them.

use std::sync::{Arc, OnceLock, Weak};

use super::{Cell, Core};
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::protocol::{Kind, Protocol, Variant};
use crate::resilience::breaker::CircuitBreaker;
use crate::resilience::breaker::state::CircuitState;
use crate::resilience::rate_limiter::RateLimiter;
use crate::system::registry::AnyActor;

#[derive(Default)]
pub(crate) struct Guards {
    breaker: OnceLock<CircuitBreaker>,
    limiter: OnceLock<RateLimiter>,
}

impl Core {
    fn row(&self, kind: usize) -> Option<(&Guards, &'static Variant)> {
        let variants = self.profile.variants;
        let make = || variants.iter().map(|_| Guards::default()).collect();
        let rows = self.flow().guards.get_or_init(make);
        Some((rows.get(kind)?, variants.get(kind)?))
    }

    fn breaker_of(&self, actor: Weak<dyn AnyActor>, kind: usize) -> Option<&CircuitBreaker> {
        let (row, variant) = self.row(kind)?;
        let settings = variant.breaker()?;
        Some(row.breaker.get_or_init(|| {
            let breaker = CircuitBreaker::checked(settings, &self.system.executor);
            let message = variant.name();
            breaker.on_change(move |change| {
                if let Some(actor) = actor.upgrade() {
                    let core = actor.core();
                    core.record(EventKinds::CIRCUITS, || EventKind::Circuit {
                        message,
                        change,
                    });
                }
            });
            breaker
        }))
    }

    /// Returns the guards of each variant, or none if no guard was used.
    fn used_guards(&self) -> &[Guards] {
        let guards = self.flow_if_any().and_then(|flow| flow.guards.get());
        guards.map_or(&[], |guards| guards)
    }

    /// Returns true if each breaker would let a call through now.
    pub(crate) fn breakers_admit(&self) -> bool {
        let mut breakers = self.used_guards().iter().filter_map(|it| it.breaker.get());
        breakers.all(|breaker| breaker.step(|machine, now| machine.would_admit(now)))
    }

    /// Returns how much longer a guard is in a state that a new one would not have.
    #[cfg(feature = "extend")]
    pub(crate) fn guards_matter_for(&self) -> std::time::Duration {
        let times = self.used_guards().iter().flat_map(|guards| {
            let breaker = guards.breaker.get();
            let breaker = breaker.map(|it| it.step(|machine, now| machine.matters_for(now)));
            [breaker, guards.limiter.get().map(RateLimiter::refills_in)]
        });
        times.flatten().max().unwrap_or_default()
    }

    /// Returns the states of all breakers without making one: an unused breaker is closed.
    pub(crate) fn breaker_states(&self) -> Vec<(&'static str, CircuitState)> {
        let rows = self.used_guards();
        let mut states = Vec::new();
        for (index, variant) in self.profile.variants.iter().enumerate() {
            if variant.breaker().is_some() {
                let breaker = rows.get(index).and_then(|row| row.breaker.get());
                let state = breaker.map_or(CircuitState::Closed, CircuitBreaker::state_for_call);
                states.push((variant.name(), state));
            }
        }
        states
    }

    pub(crate) fn limiter(&self, kind: impl Kind) -> Option<&RateLimiter> {
        let (row, variant) = self.row(kind.index())?;
        let rate = variant.limit()?;
        let make = || RateLimiter::checked(rate, &self.system.executor);
        let limiter = row.limiter.get_or_init(make);
        // `end_limits` may have run before it was made.
        if self.stage.has_ended() {
            limiter.end();
        }
        Some(limiter)
    }

    /// Wakes all senders that wait for permits: they find the mailbox closed.
    pub(crate) fn end_limits(&self) {
        for limiter in self
            .used_guards()
            .iter()
            .filter_map(|row| row.limiter.get())
        {
            limiter.end();
        }
    }
}

impl<P: Protocol> Cell<P> {
    pub(crate) fn breaker(self: &Arc<Self>, kind: P::Kind) -> Option<&CircuitBreaker> {
        let actor: Weak<dyn AnyActor> = Arc::<Self>::downgrade(self);
        self.breaker_of(actor, kind.index())
    }
}
