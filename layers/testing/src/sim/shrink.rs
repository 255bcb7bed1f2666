//! Shortens a run that fails: it removes decisions as long as the rest fails in the same way.
//!
//! It is pure: the caller passes a function that runs a replay.

use crate::sim::fault::Fault;
use crate::sim::replay::Replay;
use crate::sim::run::Run;

/// The limits of a search.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Budget {
    /// The number of runs.
    pub(crate) tries: u32,
    /// The number of steps of all runs, after which no other run begins.
    pub(crate) steps: u64,
}

/// A fault is tried alone at this many messages.
const FIRST: u64 = 20;

/// The search: the shortest run so far, and how to try others.
struct Search<F> {
    best: Run,
    budget: Budget,
    run: F,
}

/// Returns the shortest run that was found: that with the fewest decisions, and of these the one
/// with the fewest steps.
///
/// `run` returns a run without a failure if it does not fail in the same way as `first`. The search
/// leaves out half of the decisions, then quarters, down to one at a time (Zeller, Hildebrandt:
/// *Simplifying and Isolating Failure-Inducing Input*, 2002).
pub(crate) fn shrink(first: Run, budget: Budget, run: impl FnMut(Replay) -> Run) -> Run {
    let mut search = Search {
        best: first,
        budget,
        run,
    };
    search.attempt(Replay::new(search.best.replay.seed));
    search.try_single_faults();
    search.remove_chunks();
    search.lower_positions();
    search.best
}

impl<F: FnMut(Replay) -> Run> Search<F> {
    fn is_over(&self) -> bool {
        self.budget.tries == 0 || self.budget.steps == 0
    }

    /// Runs a replay. Returns the run if it fails.
    fn failing(&mut self, replay: Replay) -> Option<Run> {
        if self.is_over() {
            return None;
        }
        let run = (self.run)(replay);
        self.budget.tries -= 1;
        self.budget.steps = self.budget.steps.saturating_sub(run.steps);
        run.failure.is_some().then_some(run)
    }

    /// Runs a replay. Returns true if it is the best one now.
    fn attempt(&mut self, replay: Replay) -> bool {
        if replay == self.best.replay {
            return false;
        }
        match self.failing(replay) {
            Some(run) if size(&run) < size(&self.best) => {
                self.best = run;
                true
            }
            _ => false,
        }
    }

    /// A fault alone may be needed at another message than after other faults.
    fn try_single_faults(&mut self) {
        for fault in self.best.replay.faults.clone() {
            let last = fault.target().map_or(0, |_| fault.at.min(FIRST));
            for at in 1..=last {
                let mut alone = Replay::new(self.best.replay.seed);
                alone.faults.push(Fault {
                    at,
                    ..fault.clone()
                });
                if self.attempt(alone) {
                    return;
                }
            }
        }
    }

    fn remove_chunks(&mut self) {
        let mut chunk = self.best.replay.len().div_ceil(2);
        while chunk > 0 {
            let mut start = 0;
            let mut better = false;
            while start < self.best.replay.len() && !self.is_over() {
                let removed = start..start + chunk;
                let replay = self
                    .best
                    .replay
                    .filtered(|number| !removed.contains(&number));
                if self.attempt(replay) {
                    better = true;
                } else {
                    start += chunk;
                }
            }
            // Without these, others that were tried before may no longer be needed.
            if chunk > 1 || !better {
                chunk /= 2;
            }
        }
    }

    /// Tries for each choice the positions before it, which are nearer to the order of turns.
    fn lower_positions(&mut self) {
        for step in self.best.replay.order.keys() {
            let now = self.best.replay.order.get(&step).copied();
            for position in 1..now.unwrap_or(0) {
                if self.is_over() {
                    return;
                }
                let mut replay = self.best.replay.clone();
                replay.order.insert(step, position);
                if let Some(run) = self.failing(replay)
                    && size(&run) <= size(&self.best)
                    && run.replay != self.best.replay
                {
                    self.best = run;
                    break;
                }
            }
        }
    }
}

/// Fewer decisions are better, and then fewer steps.
fn size(run: &Run) -> (usize, u64) {
    (run.replay.len(), run.steps)
}

#[cfg(test)]
mod tests {
    use zctor_runtime::ActorId;

    use super::*;
    use crate::sim::panic_hook::Failure;
    use crate::sim::trace::Trace;

    /// A run of ten steps.
    fn run(replay: Replay, fails: bool) -> Run {
        Run {
            failure: fails.then(|| Failure::error("wrong".to_owned())),
            steps: 10,
            replay,
            trace: Trace::default(),
        }
    }

    fn tries(tries: u32) -> Budget {
        Budget {
            tries,
            steps: u64::MAX,
        }
    }

    #[test]
    fn decisions_that_do_not_matter_are_removed() {
        let all: String = (1..100).map(|step| format!(" {step}:3")).collect();
        let all: Replay = format!("7{all} panic(#1,2) kill(#2,2)").parse().unwrap();
        let needs = |replay: &Replay| {
            let order = &replay.order;
            order.get(&17).is_some() && order.get(&60).is_some() && replay.faults().len() > 1
        };
        let mut runs = 0;
        let best = shrink(run(all, true), tries(1000), |replay| {
            runs += 1;
            let fails = needs(&replay);
            run(replay, fails)
        });
        assert_eq!(
            best.replay.to_string(),
            "7 17:1 60:1 panic(#1,2) kill(#2,2)"
        );
        assert!(runs < 100, "{runs}");
    }

    #[test]
    fn single_fault_is_found_at_earlier_message() {
        let all: Replay = "7 3:1 panic(#1,2) kill(#1,5)".parse().unwrap();
        let best = shrink(run(all.clone(), true), tries(1000), |replay| {
            let faults = replay.faults();
            let fails = replay == all || faults == [Fault::kill(ActorId::new(1), 4)];
            run(replay, fails)
        });
        assert_eq!(best.replay.to_string(), "7 kill(#1,4)");
    }

    #[test]
    fn failure_without_decisions_takes_one_run() {
        let all: Replay = "7 1:1 2:1 3:1".parse().unwrap();
        let mut runs = 0;
        let best = shrink(run(all, true), tries(1000), |replay| {
            runs += 1;
            run(replay, true)
        });
        assert_eq!((best.replay.len(), runs), (0, 1));
    }

    #[test]
    fn search_ends_after_its_number_of_runs() {
        let all: String = (1..100).map(|step| format!(" {step}:3")).collect();
        let all: Replay = format!("7{all}").parse().unwrap();
        let mut runs = 0;
        let best = shrink(run(all, true), tries(20), |replay| {
            runs += 1;
            let fails = replay.len() > 30;
            run(replay, fails)
        });
        assert_eq!(runs, 20);
        assert!((31..99).contains(&best.replay.len()));
    }

    #[test]
    fn search_ends_after_its_number_of_steps() {
        let mut all = Replay::new(7);
        for step in 1..100_000 {
            all.order.insert(step, 1);
        }
        let mut runs = 0;
        let budget = Budget {
            steps: 45,
            ..tries(1000)
        };
        let best = shrink(run(all.clone(), true), budget, |replay| {
            runs += 1;
            run(replay, false)
        });
        assert_eq!((best.replay, runs), (all, 5));
    }
}
