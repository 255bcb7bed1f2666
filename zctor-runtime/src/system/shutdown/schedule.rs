//! [`Schedule`]: the times at which a shutdown stops waiting.

use std::sync::Arc;
use std::task::Context;
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;

use crate::util::platform::Instant;

/// The longest time for which a shutdown waits for quiet, whatever its limit.
const QUIET: Duration = Duration::from_millis(2500);

/// The time that is kept for the actors that wait for their turn, unless that is more than a third.
const RESERVE: Duration = Duration::from_secs(1);

pub(super) struct Schedule {
    /// The clocks, each with its time at the start. A test may stop its clock, and a shutdown must still end.
    clocks: Vec<(Arc<dyn Executor>, Instant)>,
    /// The time that the steps divide.
    time: Duration,
}

/// One moment of a [`Schedule`]. It has passed when it has on any clock.
#[derive(Default)]
pub(crate) struct Moment(Vec<Deadline>);

impl Schedule {
    pub(super) fn new(clocks: Vec<Arc<dyn Executor>>, time: Duration) -> Schedule {
        let started = |clock: Arc<dyn Executor>| (Arc::clone(&clock), clock.now());
        let clocks = clocks.into_iter().map(started).collect();
        Schedule { clocks, time }
    }

    /// From then on, only the actors that were told to stop are waited for.
    pub(super) fn end_of_quiet(&self) -> Moment {
        self.after(QUIET.min(self.time / 4))
    }

    pub(super) fn twelfths(&self, count: u32) -> Duration {
        Duration::from_nanos_u128(self.time.as_nanos() * u128::from(count) / 12)
    }

    /// Returns the times at which the shutdown looks for hung actors, or may end the order.
    pub(super) fn looks(&self) -> impl Iterator<Item = Duration> {
        let ends = [false, true].map(|it| self.time_for_order(it));
        (1..=10).map(|it| self.twelfths(it)).chain(ends)
    }

    /// Returns the time after which all actors are told to stop, so that a slow one costs no other its `on_stop`.
    ///
    /// If a stopping child has been killed, its siblings get half of the reserve, in which they may flush to an actor outside their tree.
    pub(super) fn time_for_order(&self, has_killed_child: bool) -> Duration {
        let reserve = RESERVE.min(self.time - self.twelfths(8));
        self.time - reserve / (1 + u32::from(has_killed_child))
    }

    /// Returns the time since the start, by the clock that is furthest.
    pub(super) fn elapsed(&self) -> Duration {
        let clocks = self.clocks.iter();
        let on_each = clocks.map(|(it, start)| it.now().saturating_duration_since(*start));
        on_each.max().unwrap_or_default()
    }

    pub(super) fn after(&self, time: Duration) -> Moment {
        let clocks = self.clocks.iter();
        let on_each =
            clocks.map(|(it, start)| Deadline::new(Arc::clone(it), start.checked_add(time)));
        Moment(on_each.collect())
    }

    /// Returns the start by the first clock, which is real time if a test has another.
    pub(super) fn start(&self) -> Instant {
        self.clocks[0].1
    }
}

impl Moment {
    pub(crate) fn has_passed(&mut self, cx: &mut Context<'_>) -> bool {
        self.0.iter_mut().any(|it| it.poll_passed(cx).is_ready())
    }
}

impl From<Deadline> for Moment {
    fn from(deadline: Deadline) -> Moment {
        Moment(vec![deadline])
    }
}
