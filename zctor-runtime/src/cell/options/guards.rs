//! The circuit breakers and rate limits of an actor's messages, each made when it is first used.
//!
//! The settings come from the table of variants, where the compiler has checked them, unless the program has
//! changed them for the [group](crate::resilience::group).

use std::any::TypeId;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, OnceLock, Weak};

use crate::cell::{Cell, Core};
use crate::id::ActorLabel;
use crate::lifecycle::event::{EventKind, Source};
use crate::lifecycle::event_kinds::EventKinds;
use crate::protocol::{Kind, Overflow, Protocol, Variant};
use crate::resilience::breaker::CircuitBreaker;
use crate::resilience::breaker::state::{CircuitChange, CircuitState};
use crate::resilience::group::{Member, VariantId};
use crate::resilience::pass::ActorBreaker;
use crate::resilience::rate_limiter::{Lane, RateLimiter};
use crate::system::registry::AnyActor;

#[derive(Default)]
pub(crate) struct Guards {
    breaker: OnceLock<Arc<ActorBreaker>>,
    limit: OnceLock<Box<Limit>>,
}

/// The rate limit of one variant, as one actor uses it.
pub(crate) struct Limit {
    pub(crate) member: Member<RateLimiter>,
    /// None if senders do not wait.
    pub(crate) lane: Option<Arc<Lane>>,
}

impl Guards {
    fn breaker(&self) -> Option<&CircuitBreaker> {
        Some(&self.breaker.get()?.member.guard)
    }

    /// Returns the limiter, unless it is shared, and so outlives the actor.
    fn own_limiter(&self) -> Option<&RateLimiter> {
        let member = &self.limit.get()?.member;
        (!member.is_shared()).then_some(&member.guard)
    }
}

/// The guards that a message passes before it is queued.
pub(crate) struct Gate<'a> {
    /// The index of the variant.
    pub(crate) variant: usize,
    pub(crate) breaker: Option<&'a Arc<ActorBreaker>>,
    pub(crate) limit: Option<&'a Limit>,
}

pub(crate) fn variant_id<P: Protocol>(kind: P::Kind) -> VariantId {
    (TypeId::of::<P>(), kind.index())
}

impl Core {
    fn row(&self, kind: usize) -> Option<(&Guards, &'static Variant)> {
        let variants = self.profile.variants;
        let make = || variants.iter().map(|_| Guards::default()).collect();
        let rows = self.traffic().guards.get_or_init(make);
        Some((rows.get(kind)?, variants.get(kind)?))
    }

    #[cold]
    fn make_breaker(
        &self,
        actor: &dyn Fn() -> Weak<dyn AnyActor>,
        id: VariantId,
    ) -> Option<&Arc<ActorBreaker>> {
        let (row, variant) = self.row(id.1)?;
        let settings = variant.breaker()?;
        Some(row.breaker.get_or_init(|| {
            let executor = &self.system.executor;
            let group = self
                .system
                .breakers
                .of(id, settings, variant.shares_breaker, executor);
            let member = group.join(executor);
            if !member.is_shared() {
                member
                    .guard
                    .on_change(own_listener(actor(), variant.name()));
            } else if member.is_first() {
                member.guard.on_change(self.shared_listener(variant.name()));
            }
            Arc::new(ActorBreaker {
                _gap: 0,
                member,
                last_runs: Default::default(),
            })
        }))
    }

    /// Like [`own_listener`]. A shared breaker outlives its actors, so its events have the ID of the first one.
    fn shared_listener(&self, message: &'static str) -> impl Fn(CircuitChange) + use<> {
        let (events, actor) = (
            Arc::downgrade(&self.system.events),
            ActorLabel::new(self.profile.name, self.id, None),
        );
        move |change| {
            if let Some(events) = events.upgrade().filter(|it| it.wants(EventKinds::CIRCUITS)) {
                let source = Source {
                    actor: actor.clone(),
                    incarnation: 0,
                };
                events.record(
                    EventKinds::CIRCUITS,
                    Some(source),
                    EventKind::Circuit { message, change },
                );
            }
        }
    }

    /// Returns the guards of each variant, or none if no guard was used.
    #[inline]
    fn used_guards(&self) -> &[Guards] {
        let guards = self
            .traffic_if_any()
            .and_then(|traffic| traffic.guards.get());
        guards.map_or(&[], |guards| guards)
    }

    pub fn breakers_are_closed(&self) -> bool {
        self.own_breakers().all(|it| it.member.guard.is_closed())
    }

    /// Returns true if each breaker that is not shared would let a call through now.
    pub fn breakers_admit(&self) -> bool {
        self.own_breakers().all(|breaker| breaker.would_admit())
    }

    /// Leaves out the shared breakers, which are the same for all workers, even for one that has not used them yet.
    fn own_breakers(&self) -> impl Iterator<Item = &Arc<ActorBreaker>> {
        let breakers = self.used_guards().iter().filter_map(|it| it.breaker.get());
        breakers.filter(|it| !it.member.is_shared())
    }

    /// Returns how much longer a guard is in a state that a new one would not have.
    #[cfg(feature = "extend")]
    pub fn guards_matter_for(&self) -> std::time::Duration {
        let times = self.used_guards().iter().flat_map(|guards| {
            let breaker = guards
                .breaker
                .get()
                .map(|it| &it.member)
                .filter(|it| !it.is_shared());
            let breaker = breaker.map(|it| it.guard.step(|machine, now| machine.matters_for(now)));
            [breaker, guards.own_limiter().map(RateLimiter::refills_in)]
        });
        times.flatten().max().unwrap_or_default()
    }

    /// Returns the states of all breakers without making one: an unused breaker is closed.
    pub fn breaker_states(&self) -> Vec<(&'static str, CircuitState)> {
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
    fn make_limit(&self, id: VariantId) -> Option<&Limit> {
        let (row, variant) = self.row(id.1)?;
        let rate = variant.limit()?;
        let limit = row.limit.get_or_init(|| {
            let executor = &self.system.executor;
            let member = self
                .system
                .limits
                .of(id, rate, variant.shares_limit, executor)
                .join(executor);
            let lane = variant.waits_for_permit.then(|| Lane::new(&member.guard));
            Box::new(Limit { member, lane })
        });
        // If the actor has exited, `end_limits` may have missed this new limiter.
        fence(SeqCst);
        if self.stage.has_ended() {
            row.own_limiter().into_iter().for_each(RateLimiter::end);
        }
        Some(limit)
    }

    #[inline]
    pub(crate) fn limit_if_made(&self, variant: usize) -> Option<&Limit> {
        Some(self.used_guards().get(variant)?.limit.get()?)
    }

    /// Wakes all senders that wait for permits, because the mailbox has closed.
    pub(crate) fn interrupt_senders(&self) {
        // Either this finds a limit, or the sender that makes it finds the mailbox closed: see `make_limit`.
        fence(SeqCst);
        let lanes = self
            .used_guards()
            .iter()
            .filter_map(|it| it.limit.get()?.lane.as_deref());
        lanes.for_each(Lane::interrupt);
    }

    /// Like [`interrupt_senders`](Core::interrupt_senders), because the actor has exited. Its own limits end with it.
    pub fn end_limits(&self) {
        if !self.variants().iter().any(|it| it.limit().is_some()) {
            return;
        }
        self.interrupt_senders();
        self.used_guards()
            .iter()
            .filter_map(Guards::own_limiter)
            .for_each(RateLimiter::end);
    }
}

/// Returns a listener that records the changes of an actor's breaker as its events.
fn own_listener(actor: Weak<dyn AnyActor>, message: &'static str) -> impl Fn(CircuitChange) {
    move |change| {
        if let Some(actor) = actor.upgrade() {
            actor.record(EventKinds::CIRCUITS, || EventKind::Circuit {
                message,
                change,
            });
        }
    }
}

impl dyn AnyActor + '_ {
    /// Returns true if the actor would refuse a message as stopped, so that a wait for a permit is useless.
    pub(crate) fn refuses_senders(&self) -> bool {
        // The mailbox of a proxy is always closed, and so is the mailbox of a key without a state.
        let is_stopping = !self.is_proxy() && (!self.is_on_demand() || self.refuses_starts());
        self.stage.has_ended() || is_stopping && self.mailbox_state().is_closed()
    }

    /// Returns true if the mailbox is full, and would drop a new message of this variant.
    #[inline]
    pub(crate) fn would_drop(&self, variant: usize) -> bool {
        self.overflow == Overflow::DropNewest && {
            let (variant, state) = (&self.variants()[variant], self.mailbox_state());
            let is_full = self
                .room()
                .is_some_and(|room| state.ordinary() >= room.capacity);
            is_full && !state.is_closed() && !variant.is_high() && !variant.is_latest()
        }
    }

    /// Returns the number of messages that a bounded mailbox would take now, or 0 for an unbounded one.
    pub(crate) fn free_slots(&self) -> usize {
        let state = self.mailbox_state();
        let room = self.room().filter(|_| !state.is_closed());
        room.map_or(0, |room| room.slots().saturating_sub(state.ordinary()))
    }
}

impl<P: Protocol> Cell<P> {
    /// With a constant `kind`, the compiler leaves out the search for a guard that the variant does not have.
    #[inline]
    pub(crate) fn gate(self: &Arc<Self>, kind: P::Kind) -> Gate<'_> {
        let variant = &P::VARIANTS[kind.index()];
        Gate {
            variant: kind.index(),
            breaker: variant.breaker().and_then(|_| self.breaker(kind)),
            limit: variant.limit().and_then(|_| self.limit(kind)),
        }
    }

    #[inline]
    pub fn breaker(self: &Arc<Self>, kind: P::Kind) -> Option<&Arc<ActorBreaker>> {
        let made = self
            .used_guards()
            .get(kind.index())
            .and_then(|row| row.breaker.get());
        made.or_else(|| self.make_breaker(&|| Arc::<Self>::downgrade(self), variant_id::<P>(kind)))
    }

    #[inline]
    pub(crate) fn limit(&self, kind: P::Kind) -> Option<&Limit> {
        self.limit_if_made(kind.index())
            .or_else(|| self.make_limit(variant_id::<P>(kind)))
    }
}
