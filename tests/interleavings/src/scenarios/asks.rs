//! Actors that ask one another, and the detection of deadlocks.

use std::thread;

use checker::{choose, saw};
use zctor::prelude::*;

use crate::actors::agent;
use crate::ledger::check;
use crate::scenarios::Scenario;
use crate::stage::{Clock, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[("cycle", cycle), ("no_cycle", no_cycle)];

/// Actors in a ring ask one another. A cycle is an error and no hang, and a chain is no error.
fn cycle() {
    let stage = Stage::new();
    let (size, is_ring) = (2 + choose(2) as usize, choose(3) > 0);
    let agents: Vec<_> = (0..=size).map(|_| agent(&stage)).collect();
    for place in 0..size {
        let next = agents[if is_ring {
            (place + 1) % size
        } else {
            place + 1
        }]
        .clone();
        let ask = agents[place].run(Box::pin(async move {
            for _ in 0..=choose(2) {
                let answer = next.read().await;
                let is_cycle = matches!(answer, Err(AskError::Deadlock { .. }));
                check(
                    answer.is_ok() || is_ring && is_cycle,
                    &format!("only a cycle fails: {answer:?}"),
                );
                saw(if is_cycle { "Deadlock" } else { "Answered" });
            }
        }));
        let sent = ask.send();
        stage.run_sender(async { sent.await.unwrap() });
    }
    // Only a confirmed cycle sets a timer, so the clock hides no missed one.
    let clock = if is_ring { Clock::Moves } else { Clock::Stands };
    finish(size, clock, |_| true);
    stage.shut_down();
}

/// B answers A and then asks A, which may not have woken yet. That is no cycle.
fn no_cycle() {
    let stage = Stage::new();
    let (first, second) = (agent(&stage), agent(&stage));
    let me = first.clone();
    let script = async move {
        let answer = second.read().send();
        let back = second
            .run(Box::pin(async move {
                check(me.read().await.is_ok(), "an answered ask is no wait")
            }))
            .send();
        thread::spawn(|| {
            back.wait().unwrap();
            sender_is_done();
        });
        check(answer.await.is_ok(), "an answered ask does not fail");
    };
    first.run(Box::pin(script)).wait().unwrap();
    finish(1, Clock::Stands, |_| true);
    stage.shut_down();
}
