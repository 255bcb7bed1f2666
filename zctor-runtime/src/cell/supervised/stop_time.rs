//! The time for which a stopping actor waits for its background work. The wait ends well before any kill, so
//! that `on_stop` still runs.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use crate::cell::core::Core;
use crate::cell::flags::{ABANDONED, HURRIED};

/// The wait of an actor that nothing will kill, as after `stop()`.
const WITHOUT_KILL: Duration = Duration::from_secs(5);
/// The wait after the drop of the last handle. The program has not asked for that stop, so it outlasts the usual timeouts of
/// requests. It has an end because a future may wait for the drop of the state, as the reader of a channel does.
const WITHOUT_HANDLES: Duration = Duration::from_secs(60);
/// The end of a shutdown in which no actor waits even for its futures. A slow child is killed a second before the limit, so
/// this leaves it half a second for `on_stop`.
const END_OF_SHUTDOWN: Duration = Duration::from_millis(1500);

/// Returns the time from `since` that work may take before a kill `at`. The last fifth is for `on_stop`.
fn time_for_work(since: Duration, at: Duration) -> Duration {
    at.saturating_sub(since) / 5 * 4
}

impl Core {
    /// Notes that the parent kills the actor unless it stops within `limit`.
    pub fn set_stop_limit(&self, limit: Duration) {
        self.set_killed_at(self.system.events.since_start().saturating_add(limit));
    }

    /// Notes that a failure or a restart waits for the stop, so that the actor's children get no more time either.
    pub(crate) fn hurry(&self) {
        self.set_flags(HURRIED);
    }

    /// Like [`set_stop_limit`](Core::set_stop_limit), in place of an earlier limit.
    pub(crate) fn extend_stop_limit(&self, limit: Duration) {
        self.rare().killed_at.store(0, Relaxed);
        self.set_stop_limit(limit);
    }

    /// Notes that a child of `spawn_child` is killed with its parent, which has begun to stop its children at `since`.
    /// They stop one after another, so their items together leave the last fifth of the time to those that stop last.
    pub(crate) fn share_stop_limit(&self, child: &Core, since: Duration) {
        if let Some(at) = self.killed_at() {
            child.set_killed_at(at);
            let until = since.saturating_add(time_for_work(since, at));
            let nanos = u64::try_from(until.min(self.items_until()).as_nanos());
            child.rare().items_until.store(nanos.unwrap_or(0), Relaxed);
        }
    }

    /// Returns that limit for the items of streams, as a time since the start of the system.
    fn items_until(&self) -> Duration {
        match self.rare.get().map_or(0, |it| it.items_until.load(Relaxed)) {
            0 => Duration::MAX,
            nanos => Duration::from_nanos(nanos),
        }
    }

    pub(crate) fn has_stop_limit(&self) -> bool {
        self.killed_at().is_some()
    }

    /// Returns the time until the actor or one of its supervisors is killed.
    pub fn stop_limit(&self) -> Option<Duration> {
        Some(
            self.killed_at()?
                .saturating_sub(self.system.events.since_start()),
        )
    }

    fn set_killed_at(&self, at: Duration) {
        let at = self.killed_at().map_or(at, |earlier| earlier.min(at));
        let nanos = u64::try_from(at.as_nanos()).unwrap_or(0);
        self.rare().killed_at.store(nanos, Relaxed);
    }

    /// Returns true if the last third of a shutdown has begun.
    pub fn is_late_in_shutdown(&self) -> bool {
        let now = self.system.events.since_start();
        self.time_in_shutdown(now, false)
            .is_some_and(|time| time.is_zero())
    }

    /// Returns the time from `since` that work may take in a shutdown. It is only half of the remaining time, because
    /// other actors and the services stop after this actor. The waits of a supervisor's children add up, so none
    /// extends into the last third, unless the actor `has_futures` that would be lost, such as the write of a late flush.
    fn time_in_shutdown(&self, since: Duration, has_futures: bool) -> Option<Duration> {
        let left = self.system.shutdown.deadline()?.saturating_sub(since);
        let third = self.system.shutdown_limit / 3;
        let kept = match has_futures {
            true => third.min(END_OF_SHUTDOWN),
            false => third,
        };
        Some(left.saturating_sub(kept).min(left / 2))
    }

    /// Returns the end of a wait that has begun at `since`. Both are times since the start of the system.
    pub(crate) fn waits_for_work_until(&self, since: Duration, has_futures: bool) -> Duration {
        let in_shutdown = self.time_in_shutdown(since, has_futures);
        let by_parent = self.killed_at().map(|at| time_for_work(since, at));
        let wait = in_shutdown.into_iter().chain(by_parent).min();
        since.saturating_add(wait.unwrap_or(match self.has_flag(ABANDONED) {
            true => WITHOUT_HANDLES,
            false => WITHOUT_KILL,
        }))
    }

    /// Returns true if the handler of an item that begins now and takes so long would cause no kill.
    pub(crate) fn has_time_for(&self, handler: Duration) -> bool {
        let end = self.system.events.since_start().saturating_add(handler);
        let mut kills = (self.killed_at().into_iter()).chain(self.system.shutdown.deadline());
        end <= self.items_until() && kills.all(|at| end < at)
    }

    /// Returns the first time at which the actor or one of its supervisors is killed.
    fn killed_at(&self) -> Option<Duration> {
        let nanos = self.rare.get()?.killed_at.load(Relaxed);
        let own = (nanos > 0).then(|| Duration::from_nanos(nanos));
        let supervisor = self.supervisor();
        own.into_iter()
            .chain(supervisor.and_then(|it| it.killed_at()))
            .min()
    }
}
