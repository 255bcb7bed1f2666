//! The circuit breakers and rate limits of an actor's messages, each made when it is first used.
//!
//! The settings come from the table of variants, where the compiler has checked them, unless the program has
//! changed them for the [group](crate::resilience::group).

use std::any::TypeId;
use std::sync::{Arc, OnceLock, Weak};

use super::{Cell, Core};
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::protocol::{Kind, Protocol, Variant};
use crate::resilience::breaker::CircuitBreaker;
use crate::resilience::breaker::state::CircuitState;
use crate::resilience::group::{Member, VariantId};
use crate::resilience::rate_limiter::RateLimiter;
use crate::system::registry::AnyActor;

#[derive(Default)]
pub(crate) struct Guards {
    breaker: OnceLock<Box<Member<CircuitBreaker>>>,
    limiter: OnceLock<Box<Member<RateLimiter>>>,
}

impl Guards {
    fn breaker(&self) -> Option<&CircuitBreaker> {
        Some(&self.breaker.get()?.own)
    }

    fn limiter(&self) -> Option<&RateLimiter> {
        Some(&self.limiter.get()?.own)
    }
}

/// The guards that a message passes before it is queued.
pub(crate) struct Gate<'a> {
    pub(crate) variant: &'static Variant,
    pub(crate) breaker: Option<&'a CircuitBreaker>,
    pub(crate) limiter: Option<&'a Member<RateLimiter>>,
}

pub(crate) fn variant_id<P: Protocol>(kind: P::Kind) -> VariantId {
    (TypeId::of::<P>(), kind.index())
}

impl Core {
    fn row(&self, kind: usize) -> Option<(&Guards, &'static Variant)> {
        let variants = self.profile.variants;
        let make = || variants.iter().map(|_| Guards::default()).collect();
        let rows = self.flow().guards.get_or_init(make);
        Some((rows.get(kind)?, variants.get(kind)?))
    }

    #[cold]
    fn make_breaker(
        &self,
        actor: &dyn Fn() -> Weak<dyn AnyActor>,
        id: VariantId,
    ) -> Option<&Member<CircuitBreaker>> {
        let (row, variant) = self.row(id.1)?;
        let settings = variant.breaker()?;
        Some(row.breaker.get_or_init(|| {
            let executor = &self.system.executor;
            let group = self.system.breakers.of(id, settings, false, executor);
            let (breaker, actor, message) =
                (Box::new(group.join(executor)), actor(), variant.name());
            breaker.own.on_change(move |change| {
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
    #[inline]
    fn used_guards(&self) -> &[Guards] {
        let guards = self.flow_if_any().and_then(|flow| flow.guards.get());
        guards.map_or(&[], |guards| guards)
    }

    /// Returns true if each breaker would let a call through now.
    pub(crate) fn breakers_admit(&self) -> bool {
        let mut breakers = self.used_guards().iter().filter_map(Guards::breaker);
        breakers.all(|breaker| breaker.step(|machine, now| machine.would_admit(now)))
    }

    /// Returns how much longer a guard is in a state that a new one would not have.
    #[cfg(feature = "extend")]
    pub(crate) fn guards_matter_for(&self) -> std::time::Duration {
        let times = self.used_guards().iter().flat_map(|guards| {
            let breaker = guards.breaker();
            let breaker = breaker.map(|it| it.step(|machine, now| machine.matters_for(now)));
            [breaker, guards.limiter().map(RateLimiter::refills_in)]
        });
        times.flatten().max().unwrap_or_default()
    }

    /// Returns the states of all breakers without making one: an unused breaker is closed.
    pub(crate) fn breaker_states(&self) -> Vec<(&'static str, CircuitState)> {
        let rows = self.used_guards();
        let mut states = Vec::new();
        for (index, variant) in self.profile.variants.iter().enumerate() {
            if variant.breaker().is_some() {
                let breaker = rows.get(index).and_then(Guards::breaker);
                let state = breaker.map_or(CircuitState::Closed, CircuitBreaker::state_for_call);
                states.push((variant.name(), state));
            }
        }
        states
    }

    #[cold]
    fn make_limiter(&self, id: VariantId) -> Option<&Member<RateLimiter>> {
        let (row, variant) = self.row(id.1)?;
        let rate = variant.limit()?;
        let limiter = row.limiter.get_or_init(|| {
            let executor = &self.system.executor;
            let group = self
                .system
                .limits
                .of(id, rate, variant.shares_limit, executor);
            Box::new(group.join(executor))
        });
        // If the actor has exited, `end_limits` may have missed this new limiter. Senders would then wait for
        // permits only to find the mailbox closed.
        if self.stage.has_ended() {
            limiter.own.end();
        }
        Some(limiter)
    }

    /// Wakes all senders that wait for permits: they find the mailbox closed.
    pub(crate) fn end_limits(&self) {
        for limiter in self.used_guards().iter().filter_map(Guards::limiter) {
            limiter.end();
        }
    }
}

impl<P: Protocol> Cell<P> {
    /// With a constant `kind`, the compiler leaves out the search for a guard that the variant does not have.
    #[inline]
    pub(crate) fn gate(self: &Arc<Self>, kind: P::Kind) -> Gate<'_> {
        let variant = &P::VARIANTS[kind.index()];
        Gate {
            variant,
            breaker: variant.breaker().and_then(|_| self.breaker(kind)),
            limiter: variant.limit().and_then(|_| self.limiter(kind)),
        }
    }

    pub(crate) fn breaker(self: &Arc<Self>, kind: P::Kind) -> Option<&CircuitBreaker> {
        Some(&self.breaker_in_group(kind)?.own)
    }

    pub(crate) fn breaker_in_group(
        self: &Arc<Self>,
        kind: P::Kind,
    ) -> Option<&Member<CircuitBreaker>> {
        let made = self
            .used_guards()
            .get(kind.index())
            .and_then(|row| row.breaker.get());
        let make = || self.make_breaker(&|| Arc::<Self>::downgrade(self), variant_id::<P>(kind));
        made.map(|it| &**it).or_else(make)
    }

    pub(crate) fn limiter(&self, kind: P::Kind) -> Option<&Member<RateLimiter>> {
        let made = self
            .used_guards()
            .get(kind.index())
            .and_then(|row| row.limiter.get());
        made.map(|it| &**it)
            .or_else(|| self.make_limiter(variant_id::<P>(kind)))
    }
}
