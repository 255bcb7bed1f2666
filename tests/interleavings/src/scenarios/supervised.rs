//! Children that crash and are restarted.

use std::sync::Arc;

use checker::{choose, elapsed, pause};
use zctor::prelude::*;

use crate::actors::{LocalParent, Parent, ParentState, Targets};
use crate::ledger::{Act, Entry, Ledger, Outcome, check, ledger};
use crate::plot::Op::{Ask, Crash, Tell};
use crate::plot::{Plot, send, send_twice};
use crate::scenarios::Scenario;
use crate::scenarios::mailboxes::{ANY, CRASH};
use crate::stage::{Clock, PROMPT, Stage, finish};

pub(super) const ALL: &[Scenario] = &[
    ("restart", || RESTART.run()),
    ("burst_restart", || {
        Plot {
            ops: &[Tell, Tell, Tell, Tell, Crash(Act::Error)],
            most_messages_of_a_sender: 6,
            targets: 1,
            ..RESTART
        }
        .run()
    }),
    ("local_restart", || {
        Plot {
            spawn: local_child,
            targets: 1,
            ..RESTART
        }
        .run()
    }),
    ("administer", administer),
];

const RESTART: Plot = Plot {
    spawn: children,
    targets: 2,
    restarts: true,
    clock: Clock::Moves,
    events: ANY,
    ..CRASH
};

fn children(system: &System) -> Targets {
    let parent = Parent::start(system, ParentState).wait().unwrap();
    Arc::new(move |number| match number {
        0 => Arc::new(parent.plain()),
        _ => Arc::new(parent.narrow()),
    })
}

fn local_child(system: &System) -> Targets {
    let parent = LocalParent::start(system, ParentState).wait().unwrap();
    Arc::new(move |_| Arc::new(parent.local()))
}

/// A child crashes and gets messages while its supervisor terminates and restarts it, or ends.
fn administer() {
    let stage = Stage::new();
    let parent = Parent::start(&stage, ParentState).wait().unwrap();
    let child = parent.narrow();
    (0..2).for_each(|sender| {
        send_twice(
            &stage,
            child.clone(),
            sender,
            &[Tell, Ask, Crash(Act::Error)],
        )
    });
    pause(600);
    let began = elapsed();
    match choose(3) {
        0 => parent.kill(),
        1 => parent.stop(),
        _ => {
            check(
                parent.terminate_child("narrow").wait().is_ok(),
                "a child can be terminated",
            );
            check(
                parent.restart_child("narrow").wait().is_ok(),
                "a child can be restarted",
            );
            check(elapsed() - began < PROMPT, "they need no timeout");
            zctor::wait(send(&parent.narrow(), Entry::of(2), Ask)).unwrap();
            check(
                ledger(|all| all.count(|it| it.sender == 2 && it.outcome == Outcome::Answered))
                    == 1,
                "the new child answers",
            );
        }
    }
    finish(2, Clock::Moves, Ledger::all_dropped);
    check(
        child.stats().sent() == 4,
        &format!("the counts add up: {}", child.stats()),
    );
    stage.shut_down();
}
