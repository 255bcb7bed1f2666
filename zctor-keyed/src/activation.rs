//! The life of one key: it is admitted, waits for its backoff and for a seat, gets a state, and
//! stops when it is idle.

use std::future::poll_fn;
use std::ops::{ControlFlow, Deref};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Poll, Waker};

use zctor::extend::guard::{catch, dispose};
use zctor::extend::{Activation, Activator, Idle, KeySet, OnDemand, Unused};
use zctor::stopping::Place;
use zctor::{ExitReason, Failure, System};

use crate::backoff::Backoff;
use crate::busiest::Tally;
use crate::common::{Common, Settings, nanos, spawn_sweeper, wake};
use crate::directory::Directory;
use crate::kept::Kept;
use crate::key::{self, KeyedActor, Spelling};
use crate::line::LEVELS;
use crate::residents::{Resident, Usage};

/// The most keys whose backoff is remembered although they have no message and no handle.
const MAX_REMEMBERED: usize = 10_000;

pub(crate) type Actor<P> = OnDemand<Slot<P>>;

type Make<P> = dyn Fn(&Actor<P>) -> Activation + Send + Sync;
type Making = Pin<Box<dyn Future<Output = Result<Activation, Failure>> + Send>>;

/// The user's factory, without the type of the state.
pub(crate) enum Factory<P: KeyedActor> {
    Now(Box<Make<P>>),
    Later(Box<dyn Fn(Actor<P>) -> Making + Send + Sync>),
}

/// The state that all keys of a [`Keyed`](crate::Keyed) share. The directory and its actors refer to
/// each other, until the last actor is released.
pub(crate) struct Kind<P: KeyedActor> {
    common: Common,
    pub(crate) directory: Directory<Actor<P>>,
    pub(crate) spelling: Option<Spelling<P::Key>>,
    factory: Factory<P>,
    keys: Arc<KeySet>,
}

impl<P: KeyedActor> Kind<P> {
    pub(crate) fn new(
        system: &System,
        settings: Settings,
        spelling: Option<Spelling<P::Key>>,
        factory: Factory<P>,
    ) -> Kind<P> {
        let is_fallible = matches!(factory, Factory::Later(_));
        Kind {
            common: Common::new(system, settings, is_fallible),
            directory: Directory::new(),
            spelling,
            factory,
            keys: KeySet::new::<P>(system, P::ZCTOR_DURABLE),
        }
    }
}

impl<P: KeyedActor> Deref for Kind<P> {
    type Target = Common;

    #[inline]
    fn deref(&self) -> &Common {
        &self.common
    }
}

/// The activator of one key.
pub(crate) struct Slot<P: KeyedActor> {
    pub(crate) key: P::Key,
    pub(crate) kind: Arc<Kind<P>>,
    hash: u64,
    usage: Usage,
    backoff: Backoff,
    kept: Kept,
    tally: Tally,
    /// It counts in `Counts::admitted`.
    is_admitted: AtomicBool,
    /// The actor has been busy ever since its last message, so its idle time has not begun.
    is_engaged: AtomicBool,
    /// It counts in `Counts::remembered`.
    is_remembered: AtomicBool,
}

impl<P: KeyedActor> Slot<P> {
    pub(crate) fn new(kind: Arc<Kind<P>>, key: P::Key, hash: u64) -> Slot<P> {
        Slot {
            key,
            kind,
            hash,
            usage: Usage::default(),
            backoff: Backoff::default(),
            kept: Kept::default(),
            tally: Tally::default(),
            is_admitted: AtomicBool::new(false),
            is_engaged: AtomicBool::new(false),
            is_remembered: AtomicBool::new(false),
        }
    }

    /// Waits for a seat and for the factory, within the start timeout.
    async fn start_slowly(actor: &Actor<P>, has_seat: bool) -> Result<Activation, Failure> {
        let kind = &actor.activator().kind;
        let limit = kind.settings.start_timeout;
        let mut left = limit;
        if !has_seat {
            let begun = kind.system.now();
            if let ControlFlow::Break(result) = kind.await_seat(actor).await {
                return result;
            }
            left = left.saturating_sub(kind.system.now().saturating_duration_since(begun));
        }
        let state = match &kind.factory {
            Factory::Now(make) => return Ok(Slot::started(actor, make(actor))),
            Factory::Later(make) => make(actor.clone()),
        };
        let made = kind.system.timeout(left, state).await.unwrap_or_else(|_| {
            kind.starts.timed_out();
            let text = format!("it has not started within the `start_timeout` of {limit:?}");
            Err(Failure::msg(text))
        });
        Ok(Slot::started(actor, made?))
    }

    fn started(actor: &Actor<P>, activation: Activation) -> Activation {
        let slot = actor.activator();
        slot.kind.counts.starts.fetch_add(1, Relaxed);
        slot.kind.starts.succeeded(slot.hash);
        // So the first idle call records a use, even if no message has started the actor.
        slot.is_engaged.store(true, Relaxed);
        activation
    }

    /// Lists an idle actor, or stops it if its time ran out while it was busy.
    #[cold]
    fn list(actor: &Actor<P>, idle: Idle<'_>, is_fresh: bool) {
        let Slot { kind, usage, .. } = actor.activator();
        if !is_fresh && Some(usage.used_at()) <= kind.expiry_limit() {
            if idle.stop() {
                kind.counts.idle_stops.fetch_add(1, Relaxed);
            }
            return;
        }
        let (needs_sweeper, wakers) = kind.residents.list(actor, kind.now());
        wake(wakers);
        if let (true, Some(idle)) = (needs_sweeper, kind.settings.idle) {
            spawn_sweeper(Arc::<Kind<P>>::clone(kind), idle);
        }
    }

    #[cold]
    fn answer(actor: &Actor<P>, idle: Idle<'_>) {
        let Slot { kind, usage, .. } = actor.activator();
        let is_evicted = kind.residents.is_wanted(actor);
        // The actor may have handled a message since the sweeper read its last use.
        let is_due = is_evicted || Some(usage.used_at()) <= kind.expiry_limit();
        if !(is_due && idle.stop()) {
            wake(kind.residents.stay(actor));
        } else if is_evicted {
            kind.counts.evictions.fetch_add(1, Relaxed);
        } else {
            kind.counts.idle_stops.fetch_add(1, Relaxed);
        }
    }

    /// Keeps a crashed key in the directory for a while, so that new handles find its backoff.
    fn remember(actor: &Actor<P>) {
        let slot = actor.activator();
        let remembered = &slot.kind.counts.remembered;
        if remembered.load(Relaxed) >= MAX_REMEMBERED || slot.is_remembered.swap(true, Relaxed) {
            return;
        }
        remembered.fetch_add(1, Relaxed);
        let (actor, handle) = (actor.clone(), actor.handle());
        slot.kind.system.spawn(async move {
            let Slot {
                kind,
                backoff,
                is_remembered,
                ..
            } = actor.activator();
            while let Some(left) = backoff.remembered_for(kind.now())
                && !kind.system.is_shutting_down()
            {
                kind.system.sleep(left).await;
            }
            is_remembered.store(false, Relaxed);
            kind.counts.remembered.fetch_sub(1, Relaxed);
            drop(handle);
        });
    }
}

impl<P: KeyedActor> Activator for Slot<P> {
    type Protocol = P;

    fn key(&self) -> Option<String> {
        Some(key::text(&self.key))
    }

    fn key_set(&self) -> Option<&KeySet> {
        Some(&self.kind.keys)
    }

    fn admit(&self) -> Result<(), String> {
        let counts = &self.kind.counts;
        self.kind.check_line()?;
        if !self.is_admitted.swap(true, Relaxed) {
            counts.admitted.fetch_add(1, Relaxed);
        }
        Ok(())
    }

    async fn activate(actor: Actor<P>) -> Result<Activation, Failure> {
        let slot = actor.activator();
        let kind = &slot.kind;
        // Messages that an earlier activation has left were admitted with it.
        if !slot.is_admitted.swap(true, Relaxed) {
            kind.counts.admitted.fetch_add(1, Relaxed);
        }
        if let Some(delay) = slot.backoff.left(|| kind.now()) {
            match slot.kept.has_tells() {
                true => Box::pin(kind.pause(delay, &kind.keys)).await,
                false => kind.system.sleep(delay).await,
            }
            if let Some(end) = kind.shed(&actor, false) {
                return Ok(end);
            }
        }
        let has_seat = poll_fn(|cx| Poll::Ready(kind.take_seat(&actor, cx.waker()))).await;
        match &kind.factory {
            Factory::Now(make) if has_seat => Ok(Slot::started(&actor, make(&actor))),
            _ => Box::pin(Slot::start_slowly(&actor, has_seat)).await,
        }
    }

    #[inline]
    fn idle(actor: &Actor<P>, idle: Idle<'_>) {
        if idle.is_asked() {
            return Slot::answer(actor, idle);
        }
        let slot = actor.activator();
        let (kind, messages, is_busy) = (&*slot.kind, idle.messages(), idle.is_busy());
        if messages > 0 {
            let text = || catch(|| key::text(&slot.key)).unwrap_or_default();
            kind.busiest.count(&slot.tally, messages, slot.hash, text);
            slot.kept.release(&kind.kept);
        }
        if !kind.has_limits() {
            return;
        }
        // Work that only a timer has begun is no use, or a periodic save would keep a key for ever.
        let was_engaged = slot.is_engaged.load(Relaxed);
        let is_used = messages > 0 || was_engaged;
        if is_used {
            kind.residents.touch(&slot.usage, kind.now());
            if is_busy != was_engaged {
                slot.is_engaged.store(is_busy, Relaxed);
            }
        }
        if !is_busy && !slot.usage.is_listed() {
            Slot::list(actor, idle, is_used);
        }
    }

    fn deactivated(actor: &Actor<P>, reason: &ExitReason) {
        let slot = actor.activator();
        let counts = &slot.kind.counts;
        if slot.is_admitted.swap(false, Relaxed) {
            counts.admitted.fetch_sub(1, Relaxed);
        }
        if slot.kind.has_limits() {
            wake(slot.kind.residents.leave(actor, slot.kind.now()));
        }
        let ExitReason::Crashed(crash) = reason else {
            return;
        };
        let now = slot.kind.now();
        let (random, stats) = (slot.kind.system.random(), actor.handle().stats());
        // An ask may be skipped without a state, which does not show that the key works.
        let handled = stats.handled().saturating_sub(stats.skipped());
        let in_handler = matches!(crash.place(), Place::Message(_));
        slot.backoff.crashed(now, random, handled, in_handler);
        Slot::remember(actor);
        if matches!(crash.place(), Place::State | Place::Start | Place::Restart) {
            counts.failed_starts.fetch_add(1, Relaxed);
            slot.kind.starts.failed(slot.hash, crash, now);
        } else {
            counts.crashes.fetch_add(1, Relaxed);
        }
    }

    fn keeps_tells(actor: &Actor<P>, tells: usize) -> bool {
        let Slot { kind, kept, .. } = actor.activator();
        // The store repeats the messages of a durable key. A shutdown must get on to the older actors.
        if tells == 0 || P::ZCTOR_DURABLE || kind.keys.is_closed() {
            kept.reset(&kind.kept);
            return false;
        }
        let timeout = nanos(kind.settings.start_timeout);
        kept.keep(&kind.kept, tells, kind.now(), timeout)
    }

    fn release(&self, unused: &mut Unused<'_>) {
        let is_this = |actor: &Actor<P>| std::ptr::eq(actor.activator(), self);
        let directory = &self.kind.directory;
        // Handles are made under the same lock, so no new one is made for an actor that has ended.
        let removed = directory.remove(self.hash, is_this, || unused.end());
        // No activation follows an admission if a shutdown begins, or if a thread cannot start.
        if removed.is_some() && self.is_admitted.swap(false, Relaxed) {
            self.kind.counts.admitted.fetch_sub(1, Relaxed);
        }
        if removed.is_some() {
            // The count of its tells may have included a sender that was then refused.
            self.kept.release(&self.kind.kept);
        }
        dispose(removed);
    }
}

impl<P: KeyedActor> Resident for Actor<P> {
    fn boxed(&self) -> Box<dyn Resident> {
        Box::new(self.clone())
    }

    fn usage(&self) -> &Usage {
        &self.activator().usage
    }

    fn ask_to_stop(&self) -> Option<Waker> {
        OnDemand::ask_to_stop(self)
    }

    fn level(&self) -> usize {
        usize::from(self.depth()).min(LEVELS - 1)
    }

    fn shed_asks(&self, refusal: Option<&str>) -> u64 {
        OnDemand::shed_asks(self, refusal)
    }

    fn end_if_unneeded(&self) -> Option<Activation> {
        OnDemand::end_if_unneeded(self)
    }
}
