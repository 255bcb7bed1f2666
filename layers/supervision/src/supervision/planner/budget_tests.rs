//! The planner of a pool that has a restart budget for each worker.

use std::time::Duration;

use zctor_runtime::{Backoff, ExitKind};

use crate::children::options::{AutoShutdown, Restart, Strategy};
use crate::children::record::Key;
use crate::supervision::plan::{Action, ChildRules, Down, Event, Rules};
use crate::supervision::planner::Planner;

const SECOND: Duration = Duration::from_secs(1);

const WORKER: ChildRules = ChildRules {
    restart: Restart::Permanent,
    significant: false,
    kind: Some("worker"),
};

/// Returns a planner that has started its workers. The window is 60 seconds.
fn pool(size: Key, max_restarts: u32, backoff: Option<Backoff>) -> Planner {
    let mut planner = Planner::with_budget_per_worker(Rules {
        strategy: Strategy::OneForOne,
        max_restarts,
        within: 60 * SECOND,
        auto_shutdown: AutoShutdown::Never,
        backoff,
    });
    (0..size).for_each(|key| planner.add(key, WORKER, 0));
    planner.handle(Event::Start, Duration::ZERO);
    planner
}

fn crash(planner: &mut Planner, child: Key, second: u32) -> Vec<Action> {
    let start = planner.children.get(&child).unwrap().start;
    let kind = ExitKind::Error;
    planner.handle(
        Event::Exited {
            child,
            start,
            kind,
            cost: Default::default(),
        },
        second * SECOND,
    )
}

/// Returns the plan when the retry that `plan` asks for is due.
fn retry(planner: &mut Planner, plan: &[Action]) -> Vec<Action> {
    let &[Action::Retry { child, token, .. }] = plan else {
        panic!("no retry: {plan:?}");
    };
    planner.handle(Event::Due { child, token }, Duration::ZERO)
}

fn starts(child: Key, start: u64) -> [Action; 1] {
    [Action::Start { child, start }]
}

fn gives_up(child: Key) -> [Action; 1] {
    [Action::Down(Down::GaveUp(child))]
}

#[test]
fn crashes_of_different_workers_do_not_add_up() {
    let mut planner = pool(50, 2, None);
    for start in [2, 3] {
        for worker in 0..50 {
            assert_eq!(crash(&mut planner, worker, 0), starts(worker, start));
        }
    }
    assert_eq!(crash(&mut planner, 17, 0), gives_up(17));
}

#[test]
fn budget_of_zero_gives_up_at_the_first_crash() {
    assert_eq!(crash(&mut pool(2, 0, None), 1, 0), gives_up(1));
}

#[test]
fn window_slides_for_each_worker() {
    let mut planner = pool(2, 1, None);
    assert_eq!(crash(&mut planner, 0, 0), starts(0, 2));
    assert_eq!(crash(&mut planner, 1, 30), starts(1, 2));
    assert_eq!(crash(&mut planner, 0, 61), starts(0, 3));
    assert_eq!(crash(&mut planner, 1, 90), gives_up(1));
}

#[test]
fn failed_restarts_are_charged_to_their_worker() {
    let mut planner = pool(2, 2, None);
    for worker in [0, 1] {
        assert_eq!(crash(&mut planner, worker, 0), starts(worker, 2));
        let plan = planner.handle(Event::StartFailed(worker), Duration::ZERO);
        assert_eq!(retry(&mut planner, &plan), starts(worker, 3));
    }
    let plan = planner.handle(Event::StartFailed(1), Duration::ZERO);
    assert_eq!(retry(&mut planner, &plan), gives_up(1));
}

#[test]
fn restart_after_a_backoff_is_charged_once() {
    let (min, max) = (SECOND, SECOND);
    let mut planner = pool(2, 1, Some(Backoff { min, max }));
    for worker in [0, 1] {
        let plan = crash(&mut planner, worker, 0);
        assert_eq!(retry(&mut planner, &plan), starts(worker, 2));
    }
    let plan = planner.handle(Event::StartFailed(1), Duration::ZERO);
    assert_eq!(plan, gives_up(1));
}

#[test]
fn resizes_drop_the_budgets_of_removed_workers_and_keep_the_others() {
    let mut planner = pool(2, 1, None);
    crash(&mut planner, 0, 0);
    for from in (2..1_000).step_by(4) {
        let (to, rules) = (from + 4, WORKER);
        planner.handle(Event::AddAll { from, to, rules }, Duration::ZERO);
        for worker in from..to {
            assert_eq!(crash(&mut planner, worker, 0), starts(worker, 2));
        }
        planner.handle(Event::RemoveFrom(from), Duration::ZERO);
        assert_eq!(planner.worker_budgets.as_ref().unwrap().keys(), [0]);
    }
    assert_eq!(crash(&mut planner, 0, 0), gives_up(0));
}
