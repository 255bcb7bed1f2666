//! The executors: blocked workers, the runners on tokio, and a runtime that is dropped.

use std::thread;
use std::time::Duration;

use checker::{advance, choose, coin, elapsed, pause, pick, saw, settle};
use zctor::prelude::*;

use crate::actors::{AgentHandle, Narrow, Plain, State, agent};
use crate::ledger::{Entry, Item, Ledger, check, ledger};
use crate::plot::Op::{Ask, Tell};
use crate::plot::{send, send_twice};
use crate::scenarios::Scenario;
use crate::stage::{Clock, MS, PROMPT, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[
    ("blocked", blocked),
    ("blocked_on_tokio", blocked_on_tokio),
    ("fan_out", fan_out),
    ("arrivals", arrivals),
    ("dropped_runtime", dropped_runtime),
];

/// A handler blocks the only worker, perhaps as the driver thread falls asleep. Others go on, and a kill ends its ask.
fn blocked() {
    let stage = Stage::on_own_workers(1, System::builder().blocked_after(8 * MS).grace(8 * MS));
    let (blocker, other) = (agent(&stage), Plain::spawn(&stage, State::new(0)));
    thread::sleep(pick(&[0, 2, 4, 6, 20]) * MS);
    pause(60);
    let (told, asked, time) = (other.clone(), blocker.clone(), pick(&[10, 12, 9000]) * MS);
    let script = async move {
        send(&told, Entry::of(0), Tell).await;
        thread::sleep(time);
    };
    thread::spawn(move || {
        saw(if asked.run(Box::pin(script)).wait().is_ok() {
            "back"
        } else {
            "killed"
        });
        sender_is_done();
    });
    send_twice(&stage, other, 1, &[Tell, Ask]);
    thread::sleep(pick(&[0, 2, 10]) * MS);
    pause(100);
    blocker.kill();
    thread::sleep(100 * MS);
    finish(2, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// A handler wakes other actors, and then blocks one of tokio's two workers. The other worker takes them over.
fn blocked_on_tokio() {
    let stage = Stage::on_tokio(2, System::builder());
    let (blocker, others) = (agent(&stage), [agent(&stage), agent(&stage), agent(&stage)]);
    thread::sleep(pick(&[0, 2, 20]) * MS);
    let rounds = pick(&[1, 3]);
    let script = async move {
        for round in 0..rounds {
            tell_each(&others[..=choose(3) as usize], round);
        }
        thread::sleep(60 * MS);
    };
    let blocked = blocker.run(Box::pin(script)).send();
    send_twice(
        &stage,
        Plain::spawn(&stage, State::new(0)),
        99,
        &[Tell, Ask],
    );
    thread::sleep(40 * MS);
    finish(1, Clock::Stands, Ledger::all_handled);
    blocked.wait().unwrap();
    stage.shut_down();
}

/// Tells each actor, and first moves the clock past a window of the runner's decisions. After two such windows the
/// runner keeps the tasks that it wakes as its backlog, instead of sharing them.
fn tell_each(actors: &[AgentHandle], round: usize) {
    advance(Duration::from_micros(101));
    for (index, actor) in actors.iter().enumerate() {
        let item = Item::of(4 * round + index);
        check(actor.put(item).is_ok(), "a live actor accepts a tell");
    }
}

/// Starts a broker that wakes three actors in each of several handlers.
fn start_broker(system: &System) {
    let (broker, others) = (agent(system), [agent(system), agent(system), agent(system)]);
    if coin() {
        settle();
    }
    for round in 0..4 {
        let others = others.clone();
        let script = Box::pin(async move { tell_each(&others, round) });
        broker.run(script).send().wait().unwrap();
    }
}

/// Runners hand tasks over, keep them as a backlog and yield, and lose none.
fn fan_out() {
    let stage = Stage::on_tokio(2, System::builder());
    start_broker(&stage);
    finish(0, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// Threads wake actors together, perhaps while the runtime is dropped. One runner takes them all, and loses none.
fn arrivals() {
    let mut stage = Stage::on_tokio(1 + choose(2) as usize, System::builder());
    let actors = [0, 1, 2].map(|number| Plain::spawn(&stage, State::new(number)));
    settle();
    for (target, actor) in actors.iter().cloned().enumerate() {
        thread::spawn(move || {
            let entry = Entry {
                target,
                ..Entry::of(target)
            };
            pause(60);
            zctor::wait(send(&actor, entry, Tell)).unwrap();
            sender_is_done();
        });
    }
    if coin() {
        pause(100);
        drop(stage.runtime.take());
    }
    finish(3, Clock::Stands, Ledger::all_accepted_handled);
    stage.shut_down();
}

/// The runtime is dropped while its workers run actors. These move to zctor's thread, and lose no accepted message.
fn dropped_runtime() {
    let mut stage = Stage::on_tokio(1 + choose(2) as usize, System::builder());
    // Without it, the senders are threads and actors, which outlive the runtime.
    let runtime = stage.runtime.take();
    let (plain, narrow) = (
        Plain::spawn(&stage, State::new(0)),
        Narrow::spawn(&stage, State::new(1)),
    );
    if coin() {
        settle();
    }
    send_twice(&stage, plain.clone(), 0, &[Tell, Ask]);
    send_twice(&stage, narrow, 1, &[Tell, Ask]);
    send_twice(&stage, plain, 2, &[Tell]);
    pause(500);
    let began = elapsed();
    drop(runtime);
    finish(3, Clock::Stands, |all| {
        all.all_dropped() && all.all_accepted_handled()
    });
    stage.shut_down();
    check(
        elapsed() - began < PROMPT && ledger(|it| it.states.is_empty()),
        "all actors stop without a timeout",
    );
}
