//! Notices an executor that runs no tasks, by giving it an empty one.

use std::sync::{Arc, Weak};

use zctor::System;

use crate::model::recurrence::Clock;

/// The fewest frames for which a probe must wait. After a pause of the whole process much time has
/// passed, but the executor has had no chance to run.
const FRAMES: u32 = 3;

#[derive(Default)]
pub(super) struct Probe {
    /// Alive until the task has run, or a shutdown has dropped it.
    task: Weak<()>,
    /// The last time that the executor was seen to work, and the number of frames since then.
    worked_at: f64,
    frames: u32,
}

impl Probe {
    /// Returns the time since which the executor has been stuck. An executor whose actors make
    /// progress is only overloaded, however long the probe waits.
    pub(super) fn check(&mut self, system: &System, clock: Clock, progress: bool) -> Option<f64> {
        let has_run = self.task.strong_count() == 0;
        if has_run {
            let token = Arc::new(());
            self.task = Arc::downgrade(&token);
            system.spawn(async move { drop(token) });
        }
        self.frames = self.frames.saturating_add(1);
        if has_run || progress {
            (self.worked_at, self.frames) = (clock.now, 0);
        }
        (self.frames >= FRAMES && clock.now - self.worked_at >= clock.stuck_after)
            .then_some(self.worked_at)
    }
}

#[cfg(test)]
mod tests {
    use zctor::sim::Sim;

    use super::*;

    #[test]
    fn executor_is_stuck_only_while_neither_the_probe_nor_an_actor_runs() {
        // A simulation runs no task unless it is told to.
        let (sim, mut probe) = (Sim::new(0), Probe::default());
        let mut check = |now, progress| {
            let (window, stuck_after) = (10.0, 5.0);
            probe.check(
                sim.system(),
                Clock {
                    now,
                    window,
                    stuck_after,
                },
                progress,
            )
        };
        assert_eq!(check(1.0, false), None);
        assert_eq!(check(60.0, false), None, "the whole process was paused");
        assert_eq!(check(61.0, true), None, "the executor is only overloaded");
        let stuck: Vec<_> = (62..68).map(|now| check(f64::from(now), false)).collect();
        assert_eq!(stuck, [None, None, None, None, Some(61.0), Some(61.0)]);
        sim.run_until_idle();
        assert_eq!(check(68.0, false), None);
    }
}
