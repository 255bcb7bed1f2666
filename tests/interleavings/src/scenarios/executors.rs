//! The executors: blocked workers, the first poll of a task of tokio, and a runtime that is dropped.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::thread;

use checker::{choose, coin, elapsed, pause, pick, saw, settle};
use zctor::prelude::*;

use crate::actors::{Narrow, Plain, State, agent};
use crate::ledger::{Entry, Ledger, check, ledger};
use crate::plot::Op::{Ask, Tell};
use crate::plot::{send, send_twice};
use crate::scenarios::Scenario;
use crate::stage::{Clock, MS, PROMPT, Stage, finish, sender_is_done};

pub(super) const ALL: &[Scenario] = &[
    ("blocked", blocked),
    ("blocked_on_tokio", blocked_on_tokio),
    ("first_poll", first_poll),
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

/// A handler sets the first timer, and then blocks its worker, in whose slot the task of the timers waits. The driver
/// thread fires that timer.
fn blocked_on_tokio() {
    let stage = Stage::on_tokio(1 + choose(2) as usize, System::builder());
    let (blocker, system) = (agent(&stage), stage.system.clone());
    thread::sleep(pick(&[0, 2, 20]) * MS);
    let script = async move {
        let mut sleep = system.sleep(pick(&[1, 5]) * MS);
        let _ = poll_fn(|cx| Poll::Ready(Pin::new(&mut sleep).poll(cx))).await;
        let waiter = thread::spawn(move || zctor::wait(sleep).unwrap());
        thread::sleep(100 * MS);
        check(
            waiter.is_finished(),
            "a timer fires beside a blocked worker",
        );
    };
    let blocked = blocker.run(Box::pin(script)).send();
    send_twice(&stage, Plain::spawn(&stage, State::new(0)), 0, &[Tell, Ask]);
    blocked.wait().unwrap();
    finish(1, Clock::Stands, Ledger::all_handled);
    stage.shut_down();
}

/// Threads wake actors around their first polls, perhaps while the runtime is dropped. No wake is lost.
fn first_poll() {
    let mut stage = Stage::on_tokio(1 + choose(2) as usize, System::builder());
    let actors = [0, 1].map(|number| Plain::spawn(&stage, State::new(number)));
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
    finish(2, Clock::Stands, Ledger::all_accepted_handled);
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
