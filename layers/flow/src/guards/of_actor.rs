//! The circuit breakers and rate limits of an actor's messages. Those of a variant are made when it first needs one.
//!
//! The settings come from the table of variants, where the compiler has checked them, unless the program has
//! changed them for the [group](crate::guards::group).

use std::any::{Any, TypeId};
use std::ptr::NonNull;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use zctor_executor::util::lock::SpinMutex;
use zctor_runtime::internals::{AnyActor, Cell, Core, Guards, Source, made};
use zctor_runtime::{ActorLabel, CircuitChange, CircuitState, EventKinds, Kind, Protocol, Variant};

use crate::breaker::CircuitBreaker;
use crate::breaker::machine::{LastRuns, Outcome, Queue};
use crate::guards::group::{Groups, Member, VariantId};
use crate::limiter::{Lane, RateLimiter};

/// The guards of each variant.
struct Rows(Box<[OnceLock<Arc<Row>>]>);

/// The guards of one variant, as one actor uses them. Senders read it, and for each ask the actor writes the `Arc`'s count.
/// The alignment keeps the two in separate cache lines.
#[repr(align(64))]
pub(crate) struct Row {
    pub(crate) breaker: Option<Member<CircuitBreaker>>,
    pub(crate) limit: Option<Limit>,
    pub(super) message: &'static str,
    pub(super) actor: Weak<dyn AnyActor>,
    /// The predicate `ignore` of the breaker, which the first ask brings along.
    pub(super) ignores: OnceLock<Box<dyn Ignores>>,
    pub(super) last_runs: SpinMutex<LastRuns>,
}

/// The errors for which no caller may be left to build the value that `ignore` gets.
#[derive(Clone, Copy)]
pub(super) enum Failed {
    Timeout(Duration),
    Crashed,
    Resumed,
    NoReply,
}

pub(super) trait Ignores: Any + Send + Sync {
    /// Returns the outcome of a call that has failed in this way.
    fn outcome_of(&self, failed: Failed, actor: ActorLabel, message: &'static str) -> Outcome;
}

/// The rate limit of one variant, as one actor uses it.
pub(crate) struct Limit {
    pub(crate) member: Member<RateLimiter>,
    /// None if senders do not wait.
    pub(crate) lane: Option<Arc<Lane>>,
}

impl Row {
    #[inline]
    pub(super) fn breaker(&self) -> Option<&CircuitBreaker> {
        Some(&self.breaker.as_ref()?.guard)
    }

    /// Returns the breaker, unless it is shared, and so is the same for all workers, even for one that has not used it yet.
    fn own_breaker(&self) -> Option<&CircuitBreaker> {
        let member = self.breaker.as_ref()?;
        (!member.is_shared()).then_some(&member.guard)
    }

    /// Returns the limiter, unless it is shared, and so outlives the actor.
    fn own_limiter(&self) -> Option<&RateLimiter> {
        let member = &self.limit.as_ref()?.member;
        (!member.is_shared()).then_some(&member.guard)
    }

    fn lane(&self) -> Option<&Lane> {
        self.limit.as_ref()?.lane.as_deref()
    }

    /// Returns the name of this actor's mailbox at the breaker.
    pub(super) fn queue(&self) -> Queue {
        NonNull::from(self).addr()
    }

    /// Frees the slot at the limit that a message has had.
    pub(super) fn free_slot(&self) {
        self.lane().into_iter().for_each(Lane::free_slot);
    }

    /// Returns the permit of a message that its breaker has refused.
    #[cold]
    pub(super) fn put_back(&self, has_slot: bool) {
        if has_slot {
            self.free_slot();
        }
        self.limit.iter().for_each(|it| it.member.guard.put_back());
    }

    /// Returns true if a breaker that is not shared would let a call into this actor's mailbox now.
    fn would_admit(&self) -> bool {
        self.own_breaker().is_none_or(|breaker| {
            breaker.is_closed()
                || breaker.step(|machine, now| machine.would_admit(Some(self.queue()), now))
        })
    }
}

pub(crate) fn variant_id<P: Protocol>(kind: P::Kind) -> VariantId {
    (TypeId::of::<P>(), kind.index())
}

impl Rows {
    fn made(&self) -> impl Iterator<Item = &Row> {
        self.0.iter().filter_map(|it| it.get().map(Arc::as_ref))
    }
}

impl Guards for Rows {
    fn state(&self, variant: usize) -> CircuitState {
        let breaker = self.0.get(variant).and_then(|it| it.get()?.breaker());
        breaker.map_or(CircuitState::Closed, CircuitBreaker::state_for_call)
    }

    fn are_closed(&self) -> bool {
        let mut breakers = self.made().filter_map(Row::own_breaker);
        breakers.all(CircuitBreaker::is_closed)
    }

    fn admit(&self) -> bool {
        self.made().all(Row::would_admit)
    }

    fn matter_for(&self) -> Duration {
        let breakers = self.made().filter_map(Row::own_breaker);
        let breakers = breakers.map(|it| it.step(|machine, now| machine.matters_for(now)));
        let limiters = self.made().filter_map(Row::own_limiter);
        let times = breakers.chain(limiters.map(RateLimiter::refills_in));
        times.max().unwrap_or_default()
    }

    fn interrupt(&self, has_exited: bool) {
        self.made().filter_map(Row::lane).for_each(Lane::interrupt);
        if has_exited {
            let limiters = self.made().filter_map(Row::own_limiter);
            limiters.for_each(RateLimiter::end);
        }
    }
}

#[inline(always)]
fn place_in(guards: &dyn Guards, variant: usize) -> &OnceLock<Arc<Row>> {
    let rows = (guards as &dyn Any).downcast_ref::<Rows>();
    &rows
        .expect("a protocol has one gate, which makes its guards")
        .0[variant]
}

#[inline]
pub(super) fn made_row(actor: &Core, variant: usize) -> Option<&Arc<Row>> {
    place_in(actor.guards()?, variant).get()
}

/// Returns the guards of a variant. `shared` returns the actor again.
#[inline]
pub(super) fn row<'a>(
    actor: &'a Core,
    variant: usize,
    shared: &dyn Fn() -> Arc<dyn AnyActor>,
) -> &'a Arc<Row> {
    made_row(actor, variant).unwrap_or_else(|| make_row(actor, variant, shared))
}

#[inline]
pub(crate) fn row_of<P: Protocol>(cell: &Arc<Cell<P>>, kind: P::Kind) -> &Arc<Row> {
    row(cell, kind.index(), &|| Arc::<Cell<P>>::clone(cell))
}

/// Returns the circuit breaker of a variant, if it has one.
pub fn breaker<P: Protocol>(cell: &Arc<Cell<P>>, kind: P::Kind) -> Option<&CircuitBreaker> {
    let settings = P::VARIANTS[kind.index()].breaker();
    settings.and_then(|_| row_of(cell, kind).breaker())
}

#[cold]
fn make_row<'a>(
    actor: &'a Core,
    index: usize,
    shared: &dyn Fn() -> Arc<dyn AnyActor>,
) -> &'a Arc<Row> {
    let variants = actor.variants();
    let empty = || Box::new(Rows(variants.iter().map(|_| OnceLock::new()).collect())) as _;
    let row = place_in(actor.guards_or(&empty), index).get_or_init(|| {
        let (id, variant) = ((actor.profile.id(), index), &variants[index]);
        let weak = Arc::downgrade(&shared());
        Arc::new(Row {
            breaker: make_breaker(actor, &weak, id, variant),
            limit: make_limit(actor, id, variant),
            message: variant.name(),
            actor: weak,
            ignores: OnceLock::new(),
            last_runs: SpinMutex::default(),
        })
    });
    // If the actor has exited, `interrupt` may have missed this new limiter.
    fence(SeqCst);
    if actor.stage.has_ended() {
        row.own_limiter().into_iter().for_each(RateLimiter::end);
    }
    row
}

fn make_limit(actor: &Core, id: VariantId, variant: &Variant) -> Option<Limit> {
    let (rate, executor) = (variant.limit()?, actor.executor());
    let groups = actor.system.extensions.get::<Groups<RateLimiter>>();
    let member = groups
        .of(id, rate, variant.shares_limit, executor)
        .join(executor);
    let lane = variant.waits_for_permit.then(|| Lane::new(&member.guard));
    Some(Limit { member, lane })
}

fn make_breaker(
    actor: &Core,
    weak: &Weak<dyn AnyActor>,
    id: VariantId,
    variant: &Variant,
) -> Option<Member<CircuitBreaker>> {
    let (settings, executor) = (variant.breaker()?, actor.executor());
    let groups = actor.system.extensions.get::<Groups<CircuitBreaker>>();
    let member = groups
        .of(id, settings, variant.shares_breaker, executor)
        .join(executor);
    if !member.is_shared() {
        member
            .guard
            .on_change(own_listener(Weak::clone(weak), variant.name()));
    } else if member.is_first() {
        member
            .guard
            .on_change(shared_listener(actor, variant.name()));
    }
    Some(member)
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
