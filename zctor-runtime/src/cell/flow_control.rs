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

/// One for each variant.
pub(crate) type Flow = Vec<Row>;

#[derive(Default)]
pub(crate) struct Row {
    breaker: OnceLock<CircuitBreaker>,
    limiter: OnceLock<RateLimiter>,
}

impl Core {
    fn row(&self, kind: usize) -> Option<(&Row, &'static Variant)> {
        let variants = self.profile.variants;
        let make = || variants.iter().map(|_| Row::default()).collect();
        let rows = self.rare().flow.get_or_init(make);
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

    /// Returns the states of all breakers without making one: an unused breaker is closed.
    pub(crate) fn breaker_states(&self) -> Vec<(&'static str, CircuitState)> {
        let rows = self.rare.get().and_then(|rare| rare.flow.get());
        let mut states = Vec::new();
        for (index, variant) in self.profile.variants.iter().enumerate() {
            if variant.breaker().is_some() {
                let breaker = rows.and_then(|rows| rows.get(index)?.breaker.get());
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
        let Some(rows) = self.rare.get().and_then(|rare| rare.flow.get()) else {
            return;
        };
        for limiter in rows.iter().filter_map(|row| row.limiter.get()) {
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
