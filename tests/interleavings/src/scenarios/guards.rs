//! Rate limits and circuit breakers.

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use checker::{advance, choose, coin, elapsed, pause, pick, saw, settle};
use zctor::prelude::*;
use zctor::{CircuitState, Rate, RateLimiter};

use crate::actors::{Judged, JudgedKind, Limited, Metered, MeteredKind, State, Targets, one};
use crate::ledger::Act::{AnswerLater, NeverAnswer, Nothing};
use crate::ledger::{Entry, Ledger, Outcome, check, ledger};
use crate::plot::Op::{Ask, AskAndLeave, AskInTime, Tell, TellAndLeave};
use crate::plot::{Plot, send, send_twice};
use crate::scenarios::Scenario;
use crate::scenarios::mailboxes::{ANY, PLAIN};
use crate::stage::{Clock, MS, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[
    ("limit", || LIMIT.run()),
    ("shared_limit", || {
        Plot {
            spawn: two_metered,
            targets: 2,
            ops: &[Tell, Tell, TellAndLeave],
            ..LIMIT
        }
        .run()
    }),
    ("quota", quota),
    ("interrupted", interrupted),
    ("acquire", acquire),
    ("judged_once", judged_once),
];

const HOUR: Duration = Duration::from_secs(3600);

const LIMIT: Plot = Plot {
    spawn: |system| one(Limited::spawn(system, State::new(0))),
    ops: &[
        Tell,
        Tell,
        TellAndLeave,
        Ask,
        AskAndLeave,
        AskInTime(Nothing),
    ],
    clock: Clock::Moves,
    events: ANY,
    ..PLAIN
};

fn two_metered(system: &System) -> Targets {
    let actors = [0, 1].map(|number| Metered::spawn(system, State::new(number)));
    Arc::new(move |number| Arc::new(actors[number].clone()))
}

/// Senders find the mailbox full, and put their permits back. A quota that is just enough lets all of them in.
fn quota() {
    let stage = Stage::new();
    stage
        .configure_limit::<Metered>(MeteredKind::Put, Rate::new(6, 1_000 * HOUR))
        .unwrap();
    let actor = Metered::spawn(&stage, State::new(0));
    (0..3).for_each(|sender| send_twice(&stage, actor.clone(), sender, &[Tell]));
    // A lane pauses for a moment after its mailbox was full.
    finish(3, Clock::Moves, Ledger::all_handled);
    check(
        actor
            .limiter(MeteredKind::Put)
            .unwrap()
            .try_acquire()
            .is_err(),
        "each message has used a permit",
    );
    stage.shut_down();
}

/// Senders join the line of a used limit while the breaker opens, the actor stops or the rate is raised. None waits on.
fn interrupted() {
    let stage = Stage::new();
    let raise = |count| {
        stage
            .configure_limit::<Metered>(MeteredKind::Get, Rate::new(count, 1_000 * HOUR))
            .unwrap()
    };
    raise(1);
    let actor = Metered::spawn(&stage, State::new(0));
    (0..2).for_each(|sender| send_twice(&stage, actor.clone(), sender, &[Ask]));
    pause(400);
    match choose(3) {
        0 => actor.breaker(MeteredKind::Get).unwrap().force_open(),
        1 => actor.stop(),
        _ => raise(4),
    }
    finish(2, Clock::Moves, Ledger::all_dropped);
    stage.shut_down();
}

/// Threads wait at a standalone limiter while its timer fires and one of them leaves. One timer serves all.
fn acquire() {
    let stage = Stage::new();
    let limiter = RateLimiter::new(Rate::new(1, 10 * MS), &stage).unwrap();
    let passed = Arc::new(std::sync::Unchecked::new(0));
    for _ in 0..3 {
        let (limiter, passed, leaves) = (limiter.clone(), Arc::clone(&passed), choose(3) == 0);
        thread::spawn(move || {
            let mut acquire = limiter.acquire();
            let cx = &mut std::task::Context::from_waker(std::task::Waker::noop());
            let has_passed = match leaves {
                true => std::pin::Pin::new(&mut acquire).poll(cx).is_ready(),
                false => zctor::wait(&mut acquire).unwrap().is_ok(),
            };
            pause(100);
            *passed.lock().unwrap() += u32::from(has_passed);
            let before = passed.lock().unwrap().saturating_sub(1);
            check(before * 10 * MS <= elapsed(), "the limit holds");
            drop(acquire);
            sender_is_done();
        });
    }
    pause(300);
    advance(pick(&[2, 10]) * MS);
    finish(3, Clock::Moves, |_| true);
    stage.shut_down();
}

/// The caller's timeout or drop races with the start of the handler and with its reply. The breaker counts each ask once.
fn judged_once() {
    let stage = Stage::new();
    let actor = Judged::spawn(&stage, State::new(0));
    if coin() {
        settle();
    }
    for sender in 0..2 {
        let actor = actor.clone();
        stage.run_sender(async move {
            let op = pick(&[
                AskInTime(Nothing),
                AskInTime(AnswerLater),
                AskInTime(NeverAnswer),
                AskAndLeave,
            ]);
            send(&actor, Entry::of(sender), op).await;
        });
    }
    pause(400);
    advance(pick(&[2, 5, 10]) * MS);
    finish(2, Clock::Moves, Ledger::all_dropped);
    advance(10 * MS);
    settle();
    let metrics = actor.breaker(JudgedKind::Get).unwrap().metrics();
    let answered = ledger(|all| all.count(|it| it.outcome == Outcome::Answered));
    let promise = format!("each ask is counted once: {metrics:?}");
    // An ask whose timeout has expired before it passed the breaker is no call.
    let unsent = ledger(|all| all.count(|it| it.outcome == Outcome::Refused));
    check(
        (2 - unsent..=2).contains(&(metrics.succeeded + metrics.failed + metrics.ignored)),
        &promise,
    );
    check(
        metrics.succeeded >= answered && metrics.state == CircuitState::Closed,
        &promise,
    );
    saw(if metrics.failed > 0 {
        "a failure"
    } else {
        "no failure"
    });
    stage.shut_down();
}
