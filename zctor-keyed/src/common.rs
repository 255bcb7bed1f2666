//! [`Common`]: the limits and the counts of one enum's keys. It is not generic, so it is compiled once.

use std::future::poll_fn;
use std::ops::{ControlFlow, Deref};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Poll, Waker};
use std::time::Duration;
#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
use std::time::Instant;

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
use web_time::Instant;
use zctor::extend::{Activation, KeySet};
use zctor::{Failure, System};
use zctor_health::Registration;

use crate::busiest::Busiest;
use crate::kept::Total;
use crate::residents::{Resident, Residents, Sweep};
use crate::starts::Starts;

/// At least this many keys may wait for a seat, however low `max_active` is.
const MIN_LINE: usize = 10_000;

/// A key that waits for a seat has another actor evicted after this time, and then ever more seldom.
const PATIENCE: Duration = Duration::from_millis(50);

/// After a shorter wait for a seat, as for most evictions, a key starts without a look at its callers.
const MOMENT: Duration = Duration::from_millis(1);

/// The `Kind` of any enum.
pub(crate) type AnyKind = dyn Deref<Target = Common> + Send + Sync;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    pub(crate) idle: Option<Duration>,
    pub(crate) max_active: Option<usize>,
    pub(crate) start_timeout: Duration,
}

pub(crate) struct Common {
    pub(crate) system: System,
    pub(crate) settings: Settings,
    pub(crate) residents: Residents,
    pub(crate) busiest: Busiest,
    pub(crate) counts: Counts,
    pub(crate) starts: Starts,
    pub(crate) kept: Mutex<Total>,
    pub(crate) health: OnceLock<Registration>,
    epoch: Instant,
}

#[derive(Default)]
pub(crate) struct Counts {
    /// The keys that are active, including those that wait for a seat.
    pub(crate) admitted: AtomicUsize,
    /// The admitted keys that keep tells, and wait for their next attempt.
    pausing: AtomicUsize,
    pub(crate) starts: AtomicU64,
    pub(crate) idle_stops: AtomicU64,
    pub(crate) evictions: AtomicU64,
    pub(crate) crashes: AtomicU64,
    pub(crate) failed_starts: AtomicU64,
    pub(crate) refusals: AtomicU64,
    /// The time of the last refusal, in nanoseconds.
    pub(crate) refused_at: AtomicU64,
    pub(crate) remembered: AtomicUsize,
}

impl Counts {
    /// Returns the number of keys that have a seat, or wait for one.
    pub(crate) fn contenders(&self) -> usize {
        let admitted = self.admitted.load(Relaxed);
        admitted.saturating_sub(self.pausing.load(Relaxed))
    }
}

impl Common {
    pub(crate) fn new(system: &System, settings: Settings, is_fallible: bool) -> Common {
        Common {
            system: system.unowned(),
            settings,
            residents: Residents::new(settings.max_active, nanos(settings.start_timeout)),
            busiest: Busiest::default(),
            counts: Counts::default(),
            starts: Starts::new(is_fallible),
            kept: Mutex::default(),
            health: OnceLock::new(),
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
    pub(crate) fn has_limits(&self) -> bool {
        self.settings.idle.is_some() || self.settings.max_active.is_some()
    }

    /// Returns the latest time of use at which an actor has expired by now.
    pub(crate) fn expiry_limit(&self) -> Option<u64> {
        let idle = u64::try_from(self.settings.idle?.as_nanos()).ok()?;
        self.now().checked_sub(idle)
    }

    /// Fails if too many keys wait for a seat.
    pub(crate) fn check_line(&self) -> Result<(), String> {
        if let Some(max) = self.settings.max_active
            && let line = max.max(MIN_LINE)
            && self.counts.contenders() >= max.saturating_add(line)
        {
            self.count_refusals(1);
            return Err(format!(
                "{max} keys are active, which is `max_active`, and {line} more wait to start; \
                 try again later"
            ));
        }
        Ok(())
    }

    /// Waits for the next attempt of a key that keeps tells. Its turn in a shutdown ends the wait, and wakes its task.
    pub(crate) async fn pause(&self, delay: Duration, keys: &KeySet) {
        /// A kill drops the future.
        struct Pausing<'a>(&'a AtomicUsize);

        impl Drop for Pausing<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Relaxed);
            }
        }

        self.counts.pausing.fetch_add(1, Relaxed);
        let _pausing = Pausing(&self.counts.pausing);
        let turn = poll_fn(|_| match keys.is_closed() {
            true => Poll::Ready(()),
            false => Poll::Pending,
        });
        _ = self.system.timeout(delay, turn).await;
    }

    pub(crate) fn take_seat(&self, actor: &dyn Resident, waker: &Waker) -> bool {
        if self.settings.max_active.is_none() {
            return true;
        }
        let (has_seat, wakers) = self.residents.take_seat(actor, waker, self.now());
        wake(wakers);
        has_seat
    }

    /// Waits for a seat. Breaks with the result of the activation if it is to have no state.
    pub(crate) async fn await_seat(
        &self,
        actor: &dyn Resident,
    ) -> ControlFlow<Result<Activation, Failure>> {
        let residents = &self.residents;
        let limit = self.settings.start_timeout;
        let since = self.now();
        let mut patience = PATIENCE;
        let waited = || Duration::from_nanos(self.now().saturating_sub(since));
        let give_up = |result| {
            residents.give_up(actor, since, self.now());
            ControlFlow::Break(result)
        };
        loop {
            let left = limit.saturating_sub(waited());
            if left.is_zero() || self.system.has_ended() {
                let max = self.settings.max_active.unwrap_or_default();
                self.starts.timed_out();
                return give_up(Err(Failure::msg(format!(
                    "the factory was not called, because all of the {max} keys that `max_active` \
                     allows stayed busy for the `start_timeout` of {limit:?}"
                ))));
            }
            let progress = residents.progress();
            let seat = poll_fn(|cx| {
                if self.take_seat(actor, cx.waker()) {
                    Poll::Ready(())
                } else {
                    Poll::Pending
                }
            });
            let has_seat = self.system.timeout(patience.min(left), seat).await.is_ok();
            if !has_seat {
                wake(residents.insist(progress, self.now()));
            }
            if waited() >= MOMENT
                && let Some(end) = self.shed(actor, !has_seat && residents.must_shed(actor))
            {
                return give_up(Ok(end));
            }
            if has_seat {
                return ControlFlow::Continue(());
            }
            patience = patience.saturating_mul(2);
        }
    }

    /// Drops the withdrawn asks, or with `refuses` all asks. If no message remains,
    /// returns an activation that ends without a state.
    pub(crate) fn shed(&self, actor: &dyn Resident, refuses: bool) -> Option<Activation> {
        let refusal = refuses.then(|| {
            let max = self.settings.max_active.unwrap_or_default();
            format!(
                "all of the {max} keys that `max_active` allows are busy, and may be waiting for \
                 keys that cannot start; try again later"
            )
        });
        self.count_refusals(actor.shed_asks(refusal.as_deref()));
        actor.end_if_unneeded()
    }

    /// Asks the actors to stop whose idle timeout has expired, for as long as any is listed.
    async fn sweep(&self, idle: Duration) {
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

pub(crate) fn spawn_sweeper(kind: Arc<AnyKind>, idle: Duration) {
    let swept = Arc::clone(&kind);
    kind.system.spawn(async move { swept.sweep(idle).await });
}

#[inline]
pub(crate) fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

pub(crate) fn wake(wakers: Vec<Waker>) {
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
