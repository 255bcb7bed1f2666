//! Decides how long the driver thread sleeps between two checks.
//!
//! A busy system needs a check at each tick: to end long turns, and to rescue tasks from a thread
//! that is blocked. In a system that handles ten messages a second, those checks would be most of
//! its wake-ups. So the driver thread ticks only while there are at least as many tasks as ticks,
//! or while it finds a thread in the middle of a task.

use std::time::Duration;

/// The driver thread goes on ticking for so long after a kill: the killed actor may get a thread
/// only a moment later, and then block it in the drop of its state.
const AFTER_KILL: Duration = Duration::from_millis(100);

/// The way in which the driver thread sleeps until its next check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sleep {
    /// For one tick.
    Tick,
    /// For long, and only a request for ticks wakes it. This is enough to find a blocked thread.
    Doze,
    /// For one tick, while any task wakes it. A task that began just before is seen in the next
    /// check, so tasks need no fence to announce themselves.
    LastLook,
    /// Until a task or a timer wakes it, so that an idle system uses no processor time at all.
    Deep,
}

/// The findings of one check.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Findings {
    /// A thread is in the middle of a task, or a task waits to be rescued.
    pub(super) busy: bool,
    /// The tasks and the requests for ticks since the last check.
    pub(super) tasks: usize,
    /// An actor was killed since the last check.
    pub(super) kill: bool,
}

/// The state between two checks. It has no clock: each check is given the time since the last one.
#[derive(Debug)]
pub(super) struct Pace {
    tick: Duration,
    doze: Duration,
    sleep: Sleep,
    /// The time without a task, in the current way of sleeping.
    idle: Duration,
    /// The time for which it still ticks because of a kill.
    lingers: Duration,
}

impl Pace {
    pub(super) fn new(tick: Duration, doze: Duration) -> Pace {
        Pace {
            tick,
            doze,
            sleep: Sleep::Tick,
            idle: Duration::ZERO,
            lingers: Duration::ZERO,
        }
    }

    pub(super) fn sleep(&self) -> Sleep {
        self.sleep
    }

    /// Returns the time until the next check. None for no limit.
    pub(super) fn interval(&self) -> Option<Duration> {
        match self.sleep {
            Sleep::Tick | Sleep::LastLook => Some(self.tick),
            Sleep::Doze => Some(self.doze),
            Sleep::Deep => None,
        }
    }

    /// Decides after a check, which was made `passed` after the one before.
    pub(super) fn update(&mut self, found: Findings, passed: Duration) {
        self.lingers = match found.kill {
            true => AFTER_KILL,
            false => self.lingers.saturating_sub(passed),
        };
        let ticks = passed.as_nanos() / self.tick.as_nanos();
        let is_frequent = found.tasks > 0 && found.tasks as u128 >= ticks;
        self.idle = self.idle.saturating_add(passed);
        let next = match self.sleep {
            _ if found.busy || is_frequent || !self.lingers.is_zero() => Sleep::Tick,
            _ if found.tasks > 0 => Sleep::Doze,
            Sleep::Tick => Sleep::Doze,
            Sleep::Doze if self.idle >= self.doze => Sleep::LastLook,
            Sleep::LastLook if self.idle >= self.tick => Sleep::Deep,
            same => same,
        };
        if next != self.sleep || found.tasks > 0 {
            self.idle = Duration::ZERO;
        }
        self.sleep = next;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TICK: Duration = Duration::from_millis(2);
    const DOZE: Duration = Duration::from_millis(250);

    /// Returns the checks in ten seconds, if short tasks come at this rate a second.
    fn checks(rate: u128) -> usize {
        let (mut pace, mut now, mut checks) = (Pace::new(TICK, DOZE), Duration::ZERO, 0);
        let tasks_until = |time: Duration| (time.as_millis() * rate / 1000) as usize;
        while let Some(passed) = pace.interval().filter(|_| now.as_secs() < 10) {
            let found = Findings {
                tasks: tasks_until(now + passed) - tasks_until(now),
                ..Findings::default()
            };
            pace.update(found, passed);
            (now, checks) = (now + passed, checks + 1);
        }
        checks
    }

    #[test]
    fn checks_are_never_more_frequent_than_tasks() {
        assert_eq!(checks(0), 3, "then it sleeps without a timeout");
        assert_eq!(checks(10), 41);
        assert_eq!(checks(100), 41);
        assert_eq!(checks(100_000), 5_000);
    }

    #[test]
    fn busy_thread_or_kill_keeps_it_ticking() {
        let mut pace = Pace::new(TICK, DOZE);
        let idle = Findings::default();
        pace.update(Findings { busy: true, ..idle }, DOZE);
        assert_eq!(pace.sleep(), Sleep::Tick);
        pace.update(Findings { kill: true, ..idle }, TICK);
        for _ in 0..50 {
            assert_eq!(pace.sleep(), Sleep::Tick);
            pace.update(idle, TICK);
        }
        assert_eq!(pace.sleep(), Sleep::Doze);
    }

    #[test]
    fn early_wake_does_not_shorten_the_last_look() {
        let mut pace = Pace::new(TICK, DOZE);
        let idle = Findings::default();
        pace.update(idle, TICK);
        pace.update(idle, DOZE);
        pace.update(idle, TICK / 100);
        assert_eq!(pace.sleep(), Sleep::LastLook);
        pace.update(idle, TICK);
        assert_eq!(pace.sleep(), Sleep::Deep);
        pace.update(Findings { tasks: 1, ..idle }, DOZE);
        assert_eq!(pace.sleep(), Sleep::Doze);
    }
}
