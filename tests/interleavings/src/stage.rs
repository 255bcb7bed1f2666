//! The system of one run, and the steps that all scenarios share.

use std::ops::Deref;
use std::thread;
use std::time::Duration;

use checker::{advance, choose, coin, elapsed, note, settle};
use tokio::runtime::{Builder, Runtime};
use zctor::SystemBuilder;
use zctor::prelude::*;

use crate::actors::{Sender, SenderState};
use crate::ledger::{Entry, Ledger, check, ledger};

pub const MS: Duration = Duration::from_millis(1);
/// No step that needs no timeout takes this long.
pub const PROMPT: Duration = Duration::from_millis(500);

/// A system. Its fields are dropped in order, so the runtime outlives it.
pub struct Stage {
    pub system: System,
    pub runtime: Option<Runtime>,
}

impl Deref for Stage {
    type Target = System;

    fn deref(&self) -> &System {
        &self.system
    }
}

impl Stage {
    /// Starts a system with one or two workers, which are zctor's or tokio's.
    pub fn new() -> Stage {
        let workers = 1 + choose(2) as usize;
        match coin() {
            true => Stage::on_own_workers(workers, System::builder()),
            false => Stage::on_tokio(workers, System::builder()),
        }
    }

    pub fn on_own_workers(workers: usize, builder: SystemBuilder) -> Stage {
        note(|| format!("starts a system with workers({workers})"));
        Stage::build(builder.workers(workers), None)
    }

    pub fn on_tokio(workers: usize, builder: SystemBuilder) -> Stage {
        note(|| format!("starts a system on tokio with worker_threads({workers})"));
        let runtime = Builder::new_multi_thread()
            .worker_threads(workers)
            .build()
            .unwrap();
        Stage::build(
            builder.on_tokio().tokio_handle(runtime.handle().clone()),
            Some(runtime),
        )
    }

    fn build(builder: SystemBuilder, runtime: Option<Runtime>) -> Stage {
        ledger(|it| *it = Ledger::EMPTY);
        Stage {
            system: builder.quiet().build().unwrap(),
            runtime,
        }
    }

    /// Runs a script in a handler, on its own thread or in a task of tokio, because each takes other paths.
    pub fn run_sender(&self, script: impl Future<Output = ()> + Send + 'static) {
        let script = Box::pin(async {
            script.await;
            sender_is_done();
        });
        match (choose(3), &self.runtime) {
            (0, _) => Sender::spawn(self, SenderState).run(script).unwrap(),
            (1, Some(runtime)) => runtime.handle().spawn(script),
            _ => drop(thread::spawn(|| zctor::wait(script).unwrap())),
        }
    }

    /// Shuts the system down, which must not need its timeout, and may lose only what the scenario has planned.
    pub fn shut_down(&self) {
        note(|| "shuts the system down".to_owned());
        let began = elapsed();
        let ended = self.shutdown().wait();
        // A crash is named first, and its dropped messages after it.
        let is_planned = |error: &Failure| {
            let text = error.to_string();
            text.split("; ").nth(1).is_some_and(|loss| {
                loss.contains(": planned")
                    || loss.starts_with("actor Holding#1 has dropped the message")
                    || loss.starts_with("its tokio runtime was dropped")
            })
        };
        check(
            ended.as_ref().err().is_none_or(is_planned),
            &format!("the shutdown succeeds: {ended:?}"),
        );
        check(
            elapsed() - began < PROMPT + longest_backoffs(),
            &format!("the shutdown is prompt: {:?}", elapsed() - began),
        );
    }
}

/// Returns how long a key may have waited after its crashes. A shutdown waits for the messages behind those.
fn longest_backoffs() -> Duration {
    ledger(|it| {
        let has_crashed = |entry: &&Entry| entry.is_handled && entry.way.starts_with("Crash");
        let crashes = it.entries.iter().filter(has_crashed).count();
        let delay = |before: usize| (10 * MS * (1 << before.min(8))).min(2_000 * MS);
        (0..crashes).filter(|_| it.backs_off).map(delay).sum()
    })
}

pub fn sender_is_done() {
    ledger(|it| it.senders_done += 1);
}

/// The behaviour of the clock while [`finish`] waits.
#[derive(Clone, Copy, PartialEq)]
pub enum Clock {
    /// No timer can hide a lost wake-up.
    Stands,
    Moves,
}

/// Lets all threads come to rest, and checks that `senders` have ended and that `is_done` holds.
pub fn finish(senders: usize, clock: Clock, is_done: impl Fn(&Ledger) -> bool) {
    const JUMPS: [u32; 5] = [1, 10, 10, 10, 500];
    for round in 0_usize.. {
        settle();
        check(
            !ledger(|it| it.has_overdue_ask()),
            "an ask ends at its timeout",
        );
        if ledger(|it| it.senders_done == senders && is_done(it)) {
            return;
        }
        check(
            clock == Clock::Moves && round < 100,
            "each sender and each message comes to an end",
        );
        advance(JUMPS[(round / 10).min(JUMPS.len() - 1)] * MS);
    }
}
