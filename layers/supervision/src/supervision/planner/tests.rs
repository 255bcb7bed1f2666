//! The planner against expectations written by hand.

use super::*;

fn rules(strategy: Strategy) -> Rules {
    Rules {
        strategy,
        max_restarts: 3,
        within: Duration::from_secs(60),
        auto_shutdown: AutoShutdown::Never,
        backoff: None,
    }
}

const PERMANENT: ChildRules = ChildRules {
    restart: Restart::Permanent,
    significant: false,
    kind: None,
};

const TRANSIENT: ChildRules = ChildRules {
    restart: Restart::Transient,
    ..PERMANENT
};

const TEMPORARY: ChildRules = ChildRules {
    restart: Restart::Temporary,
    ..PERMANENT
};

const VISIT: ChildRules = ChildRules {
    kind: Some("visit"),
    ..TEMPORARY
};

/// Returns a planner that has started its children.
fn up(rules: Rules, children: &[ChildRules]) -> Planner {
    let mut planner = Planner::new(rules);
    for (key, rules) in (0..).zip(children) {
        planner.add(key, *rules, 0);
    }
    let plan = planner.handle(Event::Start, Duration::ZERO);
    let mut expected: Vec<_> = (0..children.len() as Key)
        .map(|key| start(key, 1))
        .collect();
    expected.push(Action::Up);
    assert_eq!(plan, expected);
    planner
}

fn start(child: Key, start: u64) -> Action {
    Action::Start { child, start }
}

fn stop_kept(child: Key) -> Action {
    Action::Stop {
        children: vec![child],
        keep: true,
    }
}

fn exited(child: Key, start: u64, kind: ExitKind) -> Event {
    Event::Exited {
        child,
        start,
        kind,
        cost: Default::default(),
    }
}

fn crash(planner: &mut Planner, child: Key, start: u64) -> Vec<Action> {
    planner.handle(exited(child, start, ExitKind::Error), Duration::ZERO)
}

#[test]
fn restart_type_and_exit_kind_decide_about_the_restart() {
    use ExitKind::{Error, Killed, Normal, Shutdown};
    for (rules, kinds) in [
        (PERMANENT, [true, true, true, true]),
        (TRANSIENT, [false, false, true, true]),
        (TEMPORARY, [false, false, false, false]),
    ] {
        for (kind, restarted) in [Normal, Shutdown, Error, Killed].into_iter().zip(kinds) {
            let mut planner = up(self::rules(Strategy::OneForOne), &[rules]);
            let plan = planner.handle(exited(0, 1, kind), Duration::ZERO);
            let expected = match (restarted, rules.restart) {
                (true, _) => start(0, 2),
                (false, Restart::Temporary) => Action::Forget(0),
                (false, _) => Action::Release(0),
            };
            assert_eq!(plan, [expected], "{:?} {kind:?}", rules.restart);
        }
    }
}

#[test]
fn transient_dynamic_child_that_ends_normally_is_forgotten() {
    let session = ChildRules {
        kind: Some("session"),
        ..TRANSIENT
    };
    let mut planner = up(rules(Strategy::OneForOne), &[session, PERMANENT]);
    assert_eq!(crash(&mut planner, 0, 1), [start(0, 2)]);
    let plan = planner.handle(exited(0, 2, ExitKind::Normal), Duration::ZERO);
    assert_eq!(plan, [Action::Forget(0)]);
    assert_eq!(planner.children.len(), 1);
}

#[test]
fn exit_of_an_earlier_start_is_ignored() {
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT]);
    assert_eq!(crash(&mut planner, 0, 1), [start(0, 2)]);
    assert_eq!(crash(&mut planner, 0, 1), []);
    assert_eq!(crash(&mut planner, 7, 1), []);
    let due = Event::Due { child: 0, token: 1 };
    assert_eq!(planner.handle(due, Duration::ZERO), []);
}

#[test]
fn groups_stop_in_reverse_and_start_in_order() {
    let four = [PERMANENT, TRANSIENT, TEMPORARY, PERMANENT];
    let mut all = up(rules(Strategy::OneForAll), &four);
    let stop_temporary = Action::Stop {
        children: vec![2],
        keep: false,
    };
    assert_eq!(
        crash(&mut all, 1, 1),
        [
            stop_kept(3),
            stop_temporary.clone(),
            Action::Forget(2),
            stop_kept(0),
            start(0, 2),
            start(1, 2),
            start(3, 2),
        ]
    );
    let mut rest = up(rules(Strategy::RestForOne), &four);
    assert_eq!(
        crash(&mut rest, 1, 1),
        [
            stop_kept(3),
            stop_temporary,
            Action::Forget(2),
            start(1, 2),
            start(3, 2),
        ]
    );
}

#[test]
fn dynamic_children_of_one_declaration_stop_together() {
    let mut planner = up(rules(Strategy::OneForAll), &[PERMANENT, PERMANENT]);
    for child in 2..5 {
        let rules = VISIT;
        let plan = planner.handle(Event::Add { child, rules }, Duration::ZERO);
        assert_eq!(plan, [start(child, 1), Action::Answer(Ok(()))]);
    }
    let visits = Action::Stop {
        children: vec![4, 3, 2],
        keep: false,
    };
    let forgotten = [4, 3, 2].map(Action::Forget);
    let mut expected = vec![visits];
    expected.extend(forgotten);
    expected.extend([stop_kept(1), start(0, 2), start(1, 2)]);
    assert_eq!(crash(&mut planner, 0, 1), expected);
}

#[test]
fn pool_grows_by_the_workers_that_start() {
    let now = Duration::ZERO;
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT, PERMANENT]);
    let (from, to, rules) = (2, 5, PERMANENT);
    let more = Event::AddAll { from, to, rules };
    let all = [2, 3, 4].map(|key| start(key, 1));
    let answer = Action::Answer(Ok(()));
    assert_eq!(planner.handle(more, now), [&all[..], &[answer]].concat());
    // The one in the middle does not start.
    assert_eq!(
        planner.handle(Event::StartFailed(3), now),
        [
            Action::Forget(4),
            Action::Forget(3),
            Action::Answer(Err(CommandError::StartFailed))
        ]
    );
    assert_eq!(crash(&mut planner, 2, 1), [start(2, 2)]);
    assert_eq!(crash(&mut planner, 3, 1), []);
}

#[test]
fn pool_that_shrinks_stops_its_last_workers_at_once() {
    let now = Duration::ZERO;
    let backoff = Some(Backoff {
        min: Duration::from_secs(1),
        max: Duration::from_secs(1),
    });
    let rules = Rules {
        backoff,
        ..rules(Strategy::OneForOne)
    };
    let mut planner = up(rules, &[PERMANENT; 5]);
    // One waits for its restart, and needs no stop.
    let _ = crash(&mut planner, 3, 1);
    let stop = Action::Stop {
        children: vec![2, 4],
        keep: false,
    };
    let mut expected = vec![Action::Release(3), stop];
    expected.extend([4, 3, 2].map(Action::Forget));
    let answer = Action::Answer(Ok(()));
    expected.push(answer.clone());
    assert_eq!(planner.handle(Event::RemoveFrom(2), now), expected);
    let due = Event::Due { child: 3, token: 1 };
    assert_eq!(planner.handle(due, now), []);
    assert_eq!(planner.handle(Event::RemoveFrom(2), now), [answer]);
}

#[test]
fn failed_restart_is_retried_and_charged_behind_waiting_events() {
    let mut planner = up(
        rules(Strategy::OneForAll),
        &[PERMANENT, PERMANENT, PERMANENT],
    );
    let _ = crash(&mut planner, 0, 1);
    for (token, incarnation) in [(1, 2), (2, 3)] {
        let failed = planner.handle(Event::StartFailed(1), Duration::ZERO);
        let attempt = None;
        let child = 1;
        assert_eq!(
            failed,
            [Action::Retry {
                child,
                token,
                attempt
            }]
        );
        let due = planner.handle(Event::Due { child, token }, Duration::ZERO);
        // The one that had started is stopped again; the third never was.
        assert_eq!(
            due,
            [
                stop_kept(0),
                start(0, incarnation + 1),
                start(1, incarnation + 1),
                start(2, incarnation + 1),
            ]
        );
    }
    let _ = planner.handle(Event::StartFailed(1), Duration::ZERO);
    let due = Event::Due { child: 1, token: 3 };
    let plan = planner.handle(due, Duration::ZERO);
    assert_eq!(plan, [Action::Down(Down::GaveUp(1))]);
    assert_eq!(crash(&mut planner, 0, 4), [], "it is over");
}

#[test]
fn failed_first_start_ends_the_supervisor() {
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT, PERMANENT]);
    let plan = planner.handle(Event::StartFailed(1), Duration::ZERO);
    assert_eq!(plan, [Action::Down(Down::StartFailed(1))]);
}

#[test]
fn commands_follow_the_state_of_the_child() {
    let answer = |refused| [Action::Answer(Err(refused))];
    let now = Duration::ZERO;
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT, TEMPORARY]);
    assert_eq!(
        planner.handle(Event::Restart(0), now),
        answer(CommandError::Running)
    );
    assert_eq!(
        planner.handle(Event::Delete(0), now),
        answer(CommandError::Running)
    );
    assert_eq!(
        planner.handle(Event::Restart(9), now),
        answer(CommandError::NotFound)
    );
    assert_eq!(
        planner.handle(Event::Terminate(9), now),
        answer(CommandError::NotFound)
    );
    assert_eq!(
        planner.handle(Event::Delete(9), now),
        answer(CommandError::NotFound)
    );
    let stop = |child| Action::Stop {
        children: vec![child],
        keep: false,
    };
    let done = Action::Answer(Ok(()));
    assert_eq!(
        planner.handle(Event::Terminate(0), now),
        [stop(0), done.clone()]
    );
    assert_eq!(
        planner.handle(Event::Terminate(0), now),
        std::slice::from_ref(&done),
        "again"
    );
    assert_eq!(
        planner.handle(Event::Terminate(1), now),
        [stop(1), Action::Forget(1), done.clone()]
    );
    assert_eq!(
        planner.handle(Event::Restart(0), now),
        [start(0, 2), done.clone()]
    );
    assert_eq!(
        planner.handle(Event::StartFailed(0), now),
        [
            Action::Release(0),
            Action::Answer(Err(CommandError::StartFailed))
        ],
        "neither retried nor charged"
    );
    assert_eq!(
        planner.handle(Event::Delete(0), now),
        [Action::Forget(0), done]
    );
    let rules = PERMANENT;
    let _ = planner.handle(Event::Add { child: 5, rules }, now);
    assert_eq!(
        planner.handle(Event::StartFailed(5), now),
        [
            Action::Forget(5),
            Action::Answer(Err(CommandError::StartFailed))
        ]
    );
    assert_eq!(
        planner.handle(Event::Restart(5), now),
        answer(CommandError::NotFound)
    );
}

#[test]
fn retry_of_a_terminated_child_is_ignored() {
    let now = Duration::ZERO;
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT]);
    let _ = crash(&mut planner, 0, 1);
    let _ = planner.handle(Event::StartFailed(0), now);
    assert_eq!(
        planner.handle(Event::Restart(0), now),
        [Action::Answer(Err(CommandError::Restarting))]
    );
    assert_eq!(
        planner.handle(Event::Terminate(0), now),
        [Action::Release(0), Action::Answer(Ok(()))]
    );
    assert_eq!(planner.handle(Event::Due { child: 0, token: 1 }, now), []);
}

#[test]
fn retry_before_the_last_one_is_ignored() {
    let now = Duration::ZERO;
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT]);
    let _ = crash(&mut planner, 0, 1);
    let _ = planner.handle(Event::StartFailed(0), now);
    let _ = planner.handle(Event::Terminate(0), now);
    let _ = planner.handle(Event::Restart(0), now);
    assert_eq!(crash(&mut planner, 0, 3), [start(0, 4)]);
    let _ = planner.handle(Event::StartFailed(0), now);
    let due = |token| Event::Due { child: 0, token };
    assert_eq!(planner.handle(due(1), now), []);
    assert_eq!(planner.handle(due(2), now), [start(0, 5)]);
}

#[test]
fn many_dynamic_children_are_stopped_together() {
    let mut planner = up(rules(Strategy::OneForAll), &[PERMANENT]);
    let (from, to, rules) = (1, 1_000, VISIT);
    planner.handle(Event::AddAll { from, to, rules }, Duration::ZERO);
    let (children, keep) = ((from..to).rev().collect(), false);
    let mut expected = vec![Action::Stop { children, keep }];
    expected.extend((from..to).rev().map(Action::Forget));
    expected.push(start(0, 2));
    assert_eq!(
        planner.handle(exited(0, 1, ExitKind::Error), Duration::ZERO),
        expected
    );
}

#[test]
fn failed_start_forgets_the_new_children_after_it() {
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT]);
    let (from, to, rules) = (1, 1_000, PERMANENT);
    planner.handle(Event::AddAll { from, to, rules }, Duration::ZERO);
    let mut expected = Vec::from_iter((500..to).rev().map(Action::Forget));
    expected.push(Action::Answer(Err(CommandError::StartFailed)));
    assert_eq!(
        planner.handle(Event::StartFailed(500), Duration::ZERO),
        expected
    );
    assert_eq!(planner.children.len(), 500);
}

#[test]
fn declared_children_stop_one_by_one() {
    let mut planner = up(rules(Strategy::OneForAll), &[PERMANENT; 3]);
    let plan = crash(&mut planner, 0, 1);
    assert_eq!(plan[..2], [stop_kept(2), stop_kept(1)]);
}

#[test]
fn significant_children_end_the_supervisor_by_its_rules() {
    let vip = ChildRules {
        significant: true,
        ..TRANSIENT
    };
    let ends = |auto_shutdown, children: &[ChildRules], exits: &[(Key, ExitKind)]| {
        let rules = Rules {
            auto_shutdown,
            ..rules(Strategy::OneForOne)
        };
        let mut planner = up(rules, children);
        let mut last = Vec::new();
        for (child, kind) in exits {
            last = planner.handle(exited(*child, 1, *kind), Duration::ZERO);
        }
        matches!(last.last(), Some(Action::Down(Down::AutoShutdown(_))))
    };
    use AutoShutdown::{AllSignificant, AnySignificant};
    use ExitKind::{Error, Normal};
    let three = [vip, PERMANENT, vip];
    assert!(ends(AnySignificant, &three, &[(0, Normal)]));
    assert!(
        !ends(AnySignificant, &three, &[(0, Error)]),
        "it is restarted"
    );
    assert!(!ends(AnySignificant, &[vip, TRANSIENT], &[(1, Normal)]));
    assert!(!ends(AllSignificant, &three, &[(0, Normal)]));
    assert!(ends(AllSignificant, &three, &[(0, Normal), (2, Normal)]));
    let temporary = ChildRules {
        restart: Restart::Temporary,
        ..vip
    };
    assert!(ends(AnySignificant, &[temporary], &[(0, Error)]));
    assert!(!ends(AutoShutdown::Never, &three, &[(0, Normal)]));
}

#[test]
fn group_with_backoff_stops_at_once_and_starts_after_the_delay() {
    let backoff = Some(Backoff {
        min: Duration::from_secs(1),
        max: Duration::from_secs(4),
    });
    let rules = Rules {
        backoff,
        max_restarts: 10,
        ..rules(Strategy::RestForOne)
    };
    let mut planner = up(rules, &[PERMANENT, PERMANENT, PERMANENT]);
    let retry = |token, attempt| Action::Retry {
        child: 1,
        token,
        attempt: Some(attempt),
    };
    assert_eq!(crash(&mut planner, 1, 1), [stop_kept(2), retry(1, 0)]);
    let second = Duration::from_secs(1);
    let due = |token| Event::Due { child: 1, token };
    assert_eq!(planner.handle(due(1), second), [start(1, 2), start(2, 2)]);
    let failed = planner.handle(Event::StartFailed(1), second);
    assert_eq!(failed, [retry(2, 1)], "charged, and longer");
    // One that takes the other along: its restart is no longer its own.
    let plan = planner.handle(exited(0, 1, ExitKind::Killed), 2 * second);
    let of_first = Action::Retry {
        child: 0,
        token: 3,
        attempt: Some(0),
    };
    assert_eq!(plan, [of_first]);
    assert_eq!(planner.handle(due(2), 3 * second), []);
    let due = Event::Due { child: 0, token: 3 };
    assert_eq!(
        planner.handle(due, 3 * second),
        [start(0, 2), start(1, 3), start(2, 3)]
    );
    // Up for longer than `max`: a row of its own. Not so before.
    let plan = planner.handle(exited(2, 3, ExitKind::Error), 6 * second);
    assert_eq!(
        plan[0],
        Action::Retry {
            child: 2,
            token: 4,
            attempt: Some(0)
        }
    );
    let due = Event::Due { child: 2, token: 4 };
    assert_eq!(planner.handle(due, 7 * second), [start(2, 4)]);
    let plan = planner.handle(exited(2, 4, ExitKind::Error), 11 * second);
    assert_eq!(
        plan[0],
        Action::Retry {
            child: 2,
            token: 5,
            attempt: Some(1)
        }
    );
    let due = Event::Due { child: 2, token: 5 };
    assert_eq!(planner.handle(due, 12 * second), [start(2, 5)]);
    let plan = planner.handle(exited(1, 3, ExitKind::Error), 100 * second);
    assert_eq!(plan, [stop_kept(2), retry(6, 0)]);
}

/// The time for each child does not grow with their number.
#[test]
fn hundred_thousand_children_come_and_go_quickly() {
    let mut planner = up(rules(Strategy::OneForOne), &[PERMANENT]);
    let rules = VISIT;
    for child in 1..100_000 {
        let _ = planner.handle(Event::Add { child, rules }, Duration::ZERO);
    }
    for child in 1..100_000 {
        assert_eq!(crash(&mut planner, child, 1), [Action::Forget(child)]);
    }
    assert_eq!(planner.children.len(), 1);
}

// ---- the restart intensity

const fn at(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn charges(most: u32, times: &[u64]) -> Vec<bool> {
    let mut window = RestartIntensity::new(most, at(1000));
    times.iter().map(|ms| window.charge(at(*ms))).collect()
}

#[test]
fn one_restart_more_than_allowed_is_refused() {
    assert_eq!(charges(2, &[0, 1, 2]), [true, true, false]);
    assert_eq!(charges(0, &[0]), [false]);
}

#[test]
fn window_slides_and_includes_both_ends() {
    assert_eq!(charges(2, &[0, 500, 1001]), [true, true, true]);
    assert_eq!(charges(2, &[0, 500, 1000]), [true, true, false]);
    assert_eq!(
        charges(2, &[0, 900, 1100, 1901, 2102]),
        [true, true, true, true, true]
    );
    assert_eq!(charges(2, &[0, 900, 1100, 1900]), [true, true, true, false]);
}

#[test]
fn unlimited_window_forgets_no_restart() {
    let mut window = RestartIntensity::new(1, Duration::MAX);
    assert!(window.charge(at(1)));
    assert!(!window.charge(Duration::MAX));
}

#[test]
fn old_restarts_take_no_memory() {
    let mut window = RestartIntensity::new(u32::MAX, at(10));
    for ms in 0..10_000 {
        assert!(window.charge(at(ms)));
    }
    assert!(window.restarts.len() <= 11);
}
