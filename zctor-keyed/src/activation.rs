//! The life of one key: it is admitted, waits for its backoff and for a seat, gets a state, and
//! stops when it is idle.

use std::future::poll_fn;
use std::ops::ControlFlow;
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, OnceLock};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use zctor::extend::guard::{catch, dispose};
use zctor::extend::{Activation, Activator, Idle, OnDemand, Unused};
use zctor::{ExitReason, Failure, Place, System};
use zctor_health::Registration;

use crate::backoff::Backoff;
use crate::busiest::{Busiest, Tally};
use crate::directory::Directory;
use crate::key::{self, KeyedActor, Spelling};
use crate::line::LEVELS;
use crate::residents::{Resident, Residents, Sweep, Usage};
use crate::starts::Starts;

/// At least this many keys may wait for a seat, however low `max_active` is.
const MIN_LINE: usize = 10_000;

/// A key that waits for a seat has another actor evicted after this time, and then ever more seldom.
const PATIENCE: Duration = Duration::from_millis(50);

/// After a shorter wait for a seat, as for most evictions, a key starts without a look at its callers.
const MOMENT: Duration = Duration::from_millis(1);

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

#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    pub(crate) idle: Option<Duration>,
    pub(crate) max_active: Option<usize>,
    pub(crate) start_timeout: Duration,
}

/// The state that all keys of a [`Keyed`](crate::Keyed) share. The directory and its actors refer to
/// each other, until the last actor is released.
pub(crate) struct Kind<P: KeyedActor> {
    pub(crate) system: System,
    pub(crate) settings: Settings,
    pub(crate) directory: Directory<Actor<P>>,
    pub(crate) spelling: Option<Spelling<P::Key>>,
    pub(crate) residents: Residents<Actor<P>>,
    pub(crate) busiest: Busiest,
    pub(crate) counts: Counts,
    pub(crate) starts: Starts,
    pub(crate) health: OnceLock<Registration>,
    factory: Factory<P>,
    epoch: Instant,
}

#[derive(Default)]
pub(crate) struct Counts {
    /// The keys that are active, including those that wait for a seat.
    pub(crate) admitted: AtomicUsize,
    pub(crate) starts: AtomicU64,
    pub(crate) idle_stops: AtomicU64,
    pub(crate) evictions: AtomicU64,
    pub(crate) crashes: AtomicU64,
    pub(crate) failed_starts: AtomicU64,
    pub(crate) refusals: AtomicU64,
    /// The time of the last refusal, in nanoseconds.
    pub(crate) refused_at: AtomicU64,
    remembered: AtomicUsize,
}

impl<P: KeyedActor> Kind<P> {
    pub(crate) fn new(
        system: &System,
        settings: Settings,
        spelling: Option<Spelling<P::Key>>,
        factory: Factory<P>,
    ) -> Kind<P> {
        Kind {
            system: system.unowned(),
            settings,
            directory: Directory::new(),
            spelling,
            residents: Residents::new(settings.max_active, nanos(settings.start_timeout)),
            busiest: Busiest::default(),
            counts: Counts::default(),
            starts: Starts::new(matches!(factory, Factory::Later(_))),
            health: OnceLock::new(),
            factory,
            epoch: system.now(),
        }
    }

    /// Returns the nanoseconds since this was made.
    #[inline]
    pub(crate) fn now(&self) -> u64 {
        nanos(self.system.now().saturating_duration_since(self.epoch))
    }

    fn count_refusals(&self, count: u64) {
        if count > 0 {
            self.counts.refusals.fetch_add(count, Relaxed);
            self.counts.refused_at.store(self.now(), Relaxed);
        }
    }

    /// Returns true if actors stop by themselves, so that their last use matters.
    #[inline]
    fn has_limits(&self) -> bool {
        self.settings.idle.is_some() || self.settings.max_active.is_some()
    }

    /// Returns the latest time of use at which an actor has expired by now.
    fn expiry_limit(&self) -> Option<u64> {
        let idle = u64::try_from(self.settings.idle?.as_nanos()).ok()?;
        self.now().checked_sub(idle)
    }

    /// Asks the actors to stop whose idle time is over, for as long as any is listed.
    async fn sweep(self: Arc<Self>, idle: Duration) {
        while !self.system.is_shutting_down() {
            let (sweep, wakers) = self.residents.expire(self.expiry_limit());
            wake(wakers);
            match sweep {
                Sweep::Done => return,
                Sweep::Again => yield_now().await,
                Sweep::Oldest(used_at) => {
                    let due = Duration::from_nanos(used_at).saturating_add(idle);
                    let left = due.saturating_sub(Duration::from_nanos(self.now()));
                    self.system.sleep(left).await;
                }
            }
        }
    }
}

/// The activator of one key.
pub(crate) struct Slot<P: KeyedActor> {
    pub(crate) key: P::Key,
    pub(crate) kind: Arc<Kind<P>>,
    hash: u64,
    usage: Usage,
    backoff: Backoff,
    tally: Tally,
    /// It counts in [`Counts::admitted`].
    is_admitted: AtomicBool,
    /// The actor has been busy ever since its last message, so its idle time has not begun.
    is_engaged: AtomicBool,
    /// It counts in [`Counts::remembered`].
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
            tally: Tally::default(),
            is_admitted: AtomicBool::new(false),
            is_engaged: AtomicBool::new(false),
            is_remembered: AtomicBool::new(false),
        }
    }

    fn take_seat(actor: &Actor<P>, waker: &Waker) -> bool {
        let kind = &actor.activator().kind;
        if kind.settings.max_active.is_none() {
            return true;
        }
        let (has_seat, wakers) = kind.residents.take_seat(actor, waker, kind.now());
        wake(wakers);
        has_seat
    }

    /// Waits for a seat. Breaks with the result of the activation if it is to have no state.
    async fn await_seat(actor: &Actor<P>) -> ControlFlow<Result<Activation, Failure>> {
        let kind = &actor.activator().kind;
        let (residents, limit) = (&kind.residents, kind.settings.start_timeout);
        let (since, mut patience) = (kind.now(), PATIENCE);
        let waited = || Duration::from_nanos(kind.now().saturating_sub(since));
        let give_up = |result| {
            residents.give_up(actor, since, kind.now());
            ControlFlow::Break(result)
        };
        loop {
            let left = limit.saturating_sub(waited());
            if left.is_zero() || kind.system.has_ended() {
                let max = kind.settings.max_active.unwrap_or_default();
                kind.starts.timed_out();
                return give_up(Err(Failure::msg(format!(
                    "the factory was not called, because all of the {max} keys that `max_active` \
                     allows stayed busy for the `start_timeout` of {limit:?}"
                ))));
            }
            let progress = residents.progress();
            let seat = poll_fn(|cx| {
                if Slot::take_seat(actor, cx.waker()) {
                    Poll::Ready(())
                } else {
                    Poll::Pending
                }
            });
            let has_seat = kind.system.timeout(patience.min(left), seat).await.is_ok();
            if !has_seat {
                wake(residents.insist(progress, kind.now()));
            }
            if waited() >= MOMENT
                && let Some(end) = Slot::shed(actor, !has_seat && residents.must_shed(actor))
            {
                return give_up(Ok(end));
            }
            if has_seat {
                return ControlFlow::Continue(());
            }
            patience = patience.saturating_mul(2);
        }
    }

    /// Drops the asks whose callers have left, or with `refuses` all asks. If no message remains,
    /// returns an activation that ends without a state.
    fn shed(actor: &Actor<P>, refuses: bool) -> Option<Activation> {
        let kind = &actor.activator().kind;
        let refusal = refuses.then(|| {
            let max = kind.settings.max_active.unwrap_or_default();
            format!(
                "all of the {max} keys that `max_active` allows are busy, and may be waiting for \
                 keys that cannot start; try again later"
            )
        });
        kind.count_refusals(actor.shed_asks(refusal.as_deref()));
        actor.end_if_unneeded()
    }

    /// Waits for a seat and for the factory, within the start timeout.
    async fn start_slowly(actor: &Actor<P>, has_seat: bool) -> Result<Activation, Failure> {
        let kind = &actor.activator().kind;
        let limit = kind.settings.start_timeout;
        let mut left = limit;
        if !has_seat {
            let begun = kind.system.now();
            if let ControlFlow::Break(result) = Slot::await_seat(actor).await {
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
            kind.system.spawn(Arc::clone(kind).sweep(idle));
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

    fn admit(&self) -> Result<(), String> {
        let Kind { counts, .. } = &*self.kind;
        if let Some(max) = self.kind.settings.max_active
            && let line = max.max(MIN_LINE)
            && counts.admitted.load(Relaxed) >= max.saturating_add(line)
        {
            self.kind.count_refusals(1);
            return Err(format!(
                "{max} keys are active, which is `max_active`, and {line} more wait to start; \
                 try again later"
            ));
        }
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
            kind.system.sleep(delay).await;
            if let Some(end) = Slot::shed(&actor, false) {
                return Ok(end);
            }
        }
        let has_seat = poll_fn(|cx| Poll::Ready(Slot::take_seat(&actor, cx.waker()))).await;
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
        let Kind { counts, .. } = &*slot.kind;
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

    fn release(&self, unused: &mut Unused<'_>) {
        let is_this = |actor: &Actor<P>| std::ptr::eq(actor.activator(), self);
        let directory = &self.kind.directory;
        // Handles are made under the same lock, so no new one is made for an actor that has ended.
        let removed = directory.remove(self.hash, is_this, || unused.end());
        // No activation follows an admission if a shutdown begins, or if a thread cannot start.
        if removed.is_some() && self.is_admitted.swap(false, Relaxed) {
            self.kind.counts.admitted.fetch_sub(1, Relaxed);
        }
        dispose(removed);
    }
}

impl<P: KeyedActor> Resident for Actor<P> {
    fn usage(&self) -> &Usage {
        &self.activator().usage
    }

    fn ask_to_stop(&self) -> Option<Waker> {
        OnDemand::ask_to_stop(self)
    }

    fn level(&self) -> usize {
        usize::from(self.depth()).min(LEVELS - 1)
    }
}

fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

fn wake(wakers: Vec<Waker>) {
    wakers.into_iter().for_each(Waker::wake);
}

async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
