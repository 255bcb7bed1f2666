//! The circuit breakers and rate limits of an actor's messages, each made when it is first used.
//!
//! The settings come from the table of variants, where the compiler has checked them, unless the program has
//! changed them for the [group](crate::guards::group).

use std::any::{Any, TypeId};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use zctor_runtime::internals::{AnyActor, Cell, Core, Guards, Source, made};
use zctor_runtime::{ActorLabel, CircuitChange, CircuitState, EventKinds, Kind, Protocol, Variant};

use crate::breaker::CircuitBreaker;
use crate::guards::admission::ActorBreaker;
use crate::guards::group::{Groups, Member, VariantId};
use crate::limiter::{Lane, RateLimiter};

/// The guards of each variant.
struct Rows(Box<[Row]>);

#[derive(Default)]
struct Row {
    breaker: OnceLock<Arc<ActorBreaker>>,
    limit: OnceLock<Box<Limit>>,
}

/// The rate limit of one variant, as one actor uses it.
pub(crate) struct Limit {
    pub(crate) member: Member<RateLimiter>,
    /// None if senders do not wait.
    pub(crate) lane: Option<Arc<Lane>>,
}

impl Row {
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
pub(crate) struct OfMessage<'a> {
    /// The index of the variant.
    pub(crate) variant: usize,
    pub(crate) breaker: Option<&'a Arc<ActorBreaker>>,
    /// None without a limit, and true if senders wait for its permits.
    pub(crate) waits: Option<bool>,
}

pub(crate) fn variant_id<P: Protocol>(kind: P::Kind) -> VariantId {
    (TypeId::of::<P>(), kind.index())
}

impl Rows {
    /// Leaves out the shared breakers, which are the same for all workers, even for one that has not used them yet.
    fn own_breakers(&self) -> impl Iterator<Item = &Arc<ActorBreaker>> {
        let breakers = self.0.iter().filter_map(|it| it.breaker.get());
        breakers.filter(|it| !it.member.is_shared())
    }

    fn own_limiters(&self) -> impl Iterator<Item = &RateLimiter> {
        self.0.iter().filter_map(Row::own_limiter)
    }
}

impl Guards for Rows {
    fn state(&self, variant: usize) -> CircuitState {
        let breaker = self.0.get(variant).and_then(Row::breaker);
        breaker.map_or(CircuitState::Closed, CircuitBreaker::state_for_call)
    }

    fn are_closed(&self) -> bool {
        self.own_breakers().all(|it| it.member.guard.is_closed())
    }

    fn admit(&self) -> bool {
        self.own_breakers().all(|breaker| breaker.would_admit())
    }

    fn matter_for(&self) -> Duration {
        let breakers = self.own_breakers().map(|it| {
            it.member
                .guard
                .step(|machine, now| machine.matters_for(now))
        });
        let limiters = self.own_limiters().map(RateLimiter::refills_in);
        breakers.chain(limiters).max().unwrap_or_default()
    }

    fn interrupt(&self, has_exited: bool) {
        let lanes = self
            .0
            .iter()
            .filter_map(|it| it.limit.get()?.lane.as_deref());
        lanes.for_each(Lane::interrupt);
        if has_exited {
            self.own_limiters().for_each(RateLimiter::end);
        }
    }
}

#[inline(always)]
fn row_in(guards: &dyn Guards, variant: usize) -> Option<&Row> {
    let rows = (guards as &dyn Any).downcast_ref::<Rows>();
    rows.expect("a protocol has one gate, which makes its guards")
        .0
        .get(variant)
}

/// Returns the guards and the description of a variant. The first call makes the rows.
fn row(actor: &Core, variant: usize) -> Option<(&Row, &'static Variant)> {
    let variants = actor.variants();
    let guards =
        actor.guards_or(&|| Box::new(Rows(variants.iter().map(|_| Row::default()).collect())));
    Some((row_in(guards, variant)?, variants.get(variant)?))
}

/// With a constant `kind`, the compiler leaves out the search for a guard that the variant does not have.
#[inline]
pub(crate) fn of_message<P: Protocol>(cell: &Arc<Cell<P>>, kind: P::Kind) -> OfMessage<'_> {
    let variant = &P::VARIANTS[kind.index()];
    OfMessage {
        variant: kind.index(),
        breaker: variant.breaker().and_then(|_| breaker(cell, kind)),
        waits: variant.limit().map(|_| variant.waits_for_permit),
    }
}

#[inline]
pub fn breaker<P: Protocol>(cell: &Arc<Cell<P>>, kind: P::Kind) -> Option<&Arc<ActorBreaker>> {
    let made = cell
        .guards()
        .and_then(|it| row_in(it, kind.index())?.breaker.get());
    made.or_else(|| {
        make_breaker(
            cell,
            &|| Arc::<Cell<P>>::downgrade(cell),
            variant_id::<P>(kind),
        )
    })
}

#[inline]
pub(crate) fn limit(actor: &Core, variant: usize) -> Option<&Limit> {
    let made = actor
        .guards()
        .and_then(|it| row_in(it, variant)?.limit.get());
    made.map(Box::as_ref)
        .or_else(|| make_limit(actor, (actor.profile.id(), variant)))
}

#[cold]
fn make_limit(actor: &Core, id: VariantId) -> Option<&Limit> {
    let (row, variant) = row(actor, id.1)?;
    let rate = variant.limit()?;
    let limit = row.limit.get_or_init(|| {
        let executor = &actor.system.executor;
        let member = actor
            .system
            .extensions
            .get::<Groups<RateLimiter>>()
            .of(id, rate, variant.shares_limit, executor)
            .join(executor);
        let lane = variant.waits_for_permit.then(|| Lane::new(&member.guard));
        Box::new(Limit { member, lane })
    });
    // If the actor has exited, `interrupt` may have missed this new limiter.
    fence(SeqCst);
    if actor.stage.has_ended() {
        row.own_limiter().into_iter().for_each(RateLimiter::end);
    }
    Some(limit)
}

#[cold]
fn make_breaker<'a>(
    actor: &'a Core,
    weak: &dyn Fn() -> Weak<dyn AnyActor>,
    id: VariantId,
) -> Option<&'a Arc<ActorBreaker>> {
    let (row, variant) = row(actor, id.1)?;
    let settings = variant.breaker()?;
    Some(row.breaker.get_or_init(|| {
        let executor = &actor.system.executor;
        let group = actor.system.extensions.get::<Groups<CircuitBreaker>>().of(
            id,
            settings,
            variant.shares_breaker,
            executor,
        );
        let member = group.join(executor);
        if !member.is_shared() {
            member.guard.on_change(own_listener(weak(), variant.name()));
        } else if member.is_first() {
            member
                .guard
                .on_change(shared_listener(actor, variant.name()));
        }
        Arc::new(ActorBreaker {
            _gap: 0,
            member,
            last_runs: Default::default(),
        })
    }))
}

/// Like [`own_listener`]. A shared breaker outlives its actors, so its events have the ID of the first one.
fn shared_listener(actor: &Core, message: &'static str) -> impl Fn(CircuitChange) + use<> {
    let (events, actor) = (
        Arc::downgrade(&actor.system.events),
        ActorLabel::new(actor.profile.name, actor.id, None),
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
                made::circuit(message, change),
            );
        }
    }
}

/// Returns a listener that records the changes of an actor's breaker as its events.
fn own_listener(actor: Weak<dyn AnyActor>, message: &'static str) -> impl Fn(CircuitChange) {
    move |change| {
        if let Some(actor) = actor.upgrade() {
            actor.record(EventKinds::CIRCUITS, || made::circuit(message, change));
        }
    }
}
