//! Pools and topics.

use std::thread;

use checker::{coin, pause, pick, saw};
use zctor::Topic;
use zctor::prelude::*;

use crate::actors::{Agent, AgentState, Plain, PlainHandle, State, agent, end};
use crate::ledger::{Item, Ledger, Outcome, check, ledger};
use crate::scenarios::Scenario;
use crate::stage::{Clock, Stage, finish};

pub(super) const ALL: &[Scenario] = &[("pool", pool), ("topic", topic)];

/// Sends race with a resize.
fn pool() {
    let stage = Stage::new();
    let pool = Agent::pool(&stage, 2, |_| AgentState::default());
    if coin() {
        pool.started().wait().unwrap();
    }
    for sender in 0..2 {
        let pool = pool.clone();
        stage.run_sender(async move {
            for turn in 0..2 {
                pause(300);
                let worker = if coin() {
                    pool.next()
                } else {
                    pool.least_loaded()
                };
                let item = Item::of(2 * sender + turn);
                let number = item.number;
                let outcome = if worker.put(item).is_ok() {
                    Outcome::Accepted
                } else {
                    Outcome::Refused
                };
                saw(&format!("{outcome:?}"));
                ledger(|it| it.entries[number].outcome = outcome);
            }
        });
    }
    for size in [1, pick(&[1, 3])] {
        check(
            pool.resize(size).wait().is_ok() && pool.len() == size,
            "a resize succeeds",
        );
    }
    finish(2, Clock::Stands, Ledger::all_accepted_handled);
    stage.shut_down();
}

/// A subscriber gets what is published after `subscribe`, and is removed when it exits.
fn topic() {
    let stage = Stage::new();
    let (topic, stays, leaves): (_, PlainHandle, _) = (
        Topic::<usize>::new(),
        Plain::spawn(&stage, State::new(0)),
        agent(&stage),
    );
    let (other, subscriber) = (topic.clone(), leaves.clone());
    let late = thread::spawn(move || {
        pause(100);
        other.subscribe(subscriber.recipient(|_| Agent::Read))
    });
    let other = topic.clone();
    stage.run_sender(async move {
        for _ in 0..2 {
            other.publish(1);
            pause(60);
        }
    });
    let _subscription = topic.subscribe(stays.recipient(|sender| Plain::Put(Item::of(sender))));
    topic.publish(0);
    end(&leaves);
    let _late = late.join().unwrap();
    finish(1, Clock::Stands, |all| {
        all.count(|it| it.sender == 0 && it.is_handled) == 1
    });
    topic.publish(0);
    check(
        topic.subscriber_count() == 1,
        "an exit ends its subscription",
    );
    stage.shut_down();
}
