//! The planner for one child of `spawn_child`, which decides like a supervisor that has no other child.

use std::collections::VecDeque;
use std::time::Duration;

use zctor_runtime::{Backoff, ExitKind};

use crate::children::options::{AutoShutdown, Restart, Strategy};
use crate::children::record::Key;
use crate::supervision::plan::{Action, ChildRules, Cost, Event, Rules};
use crate::supervision::planner::Planner;

const CHILD: Key = 0;

pub(crate) struct OneChild(Planner);

/// The step that follows an exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Start,
    /// The child starts after the backoff of this attempt.
    Retry(u32),
    /// The restart type does not cover the exit.
    End,
    GiveUp,
}

impl OneChild {
    /// Returns the planner of a child that starts `now`.
    pub(crate) fn new(
        restart: Restart,
        (max_restarts, within): (u32, Duration),
        backoff: Option<Backoff>,
        now: Duration,
    ) -> OneChild {
        let mut planner = Planner::new(Rules {
            strategy: Strategy::OneForOne,
            max_restarts,
            within,
            auto_shutdown: AutoShutdown::Never,
            backoff,
        });
        let rules = ChildRules {
            restart,
            significant: false,
            kind: None,
        };
        planner.add(CHILD, rules, 0);
        planner.handle(Event::Start, now);
        OneChild(planner)
    }

    /// Decides on the exit of the last start. A start that fails is such an exit too.
    pub(crate) fn exited(&mut self, kind: ExitKind, cost: Cost, now: Duration) -> Verdict {
        let start = self.0.children.get(&CHILD).map_or(0, |child| child.start);
        let event = Event::Exited {
            child: CHILD,
            start,
            kind,
            cost,
        };
        match self.0.handle(event, now).first() {
            Some(Action::Start { .. }) => Verdict::Start,
            Some(Action::Retry { attempt, .. }) => Verdict::Retry(attempt.unwrap_or(0)),
            Some(Action::Down(_)) => Verdict::GiveUp,
            _ => Verdict::End,
        }
    }

    /// Notes that the child starts after its backoff.
    pub(crate) fn due(&mut self, now: Duration) {
        let (child, token) = (CHILD, self.0.tokens);
        self.0.handle(Event::Due { child, token }, now);
    }

    pub(crate) fn restart_times(&self) -> &VecDeque<Duration> {
        self.0.restart_times()
    }
}
