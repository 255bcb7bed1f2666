//! Races between asks and the end of their actor: four threads ask while a fifth ends it. Each ask
//! ends soon.

use crate::executors;
use crate::support::{rounds, within};
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::thread;
use zctor::prelude::*;

const ASKERS: usize = 4;
/// Number of actors in a batch.
const AT_A_TIME: usize = 500;

#[actor]
enum Target {
    #[reply(u32)]
    Ask,
    #[reply(u32)]
    AskLater,
    /// Answered when the state is dropped.
    #[reply(u32, deferred)]
    Keep,
    /// Never answered, and blocks the messages behind it.
    #[reply(u32)]
    Hang,
    Crash,
}

#[derive(Default)]
struct State(Vec<Reply<u32>>);

#[handlers]
impl TargetActor for State {
    fn ask(&self) -> u32 {
        1
    }
    async fn ask_later(&mut self) -> u32 {
        let mut yielded = false;
        std::future::poll_fn(|cx| {
            if std::mem::replace(&mut yielded, true) {
                return std::task::Poll::Ready(());
            }
            cx.waker().wake_by_ref();
            std::task::Poll::Pending
        })
        .await;
        2
    }
    fn keep(&mut self, reply: Reply<u32>) {
        self.0.push(reply);
    }
    async fn hang(&mut self) -> u32 {
        std::future::pending().await
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

/// Asks until the actor has ended. The last ask ends only with the actor.
fn ask(target: &TargetHandle, turn: usize, killed: bool) {
    let first = [target.ask().send(), target.ask_later().send()];
    let last = match turn % 4 {
        0 if killed => target.hang(),
        1 | 2 => target.ask_later(),
        _ => target.keep(),
    };
    let last = last.send();
    let then = [target.ask().send(), target.keep().send()];
    for sent in first.into_iter().chain([last]).chain(then) {
        match sent.wait() {
            Ok(1 | 2) | Err(AskError::Stopped { .. }) => {}
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn asks_end_when_their_actor_ends_concurrently() {
    within(180, || {
        let system = executors::builder().quiet().build().unwrap();
        let asked = AtomicU32::new(0);
        let batches = rounds(200) as usize;
        for batch in 0..batches {
            let spawn = |_| Target::spawn(&system, State::default());
            let targets: Vec<_> = (0..AT_A_TIME).map(spawn).collect();
            let arrived: Vec<_> = (0..AT_A_TIME).map(|_| AtomicU32::new(0)).collect();
            thread::scope(|scope| {
                for asker in 0..ASKERS {
                    let (targets, arrived, asked) = (&targets, &arrived, &asked);
                    scope.spawn(move || {
                        for (round, target) in targets.iter().enumerate() {
                            arrived[round].fetch_add(1, SeqCst);
                            ask(target, round + asker, round % 3 == 1);
                            asked.fetch_add(1, Relaxed);
                        }
                    });
                }
                for (round, target) in targets.iter().enumerate() {
                    // Ends the actor when about `some` threads have asked.
                    let some = (round % (ASKERS + 1)) as u32;
                    while arrived[round].load(SeqCst) < some {
                        thread::yield_now();
                    }
                    for _ in 0..(round * 7 + batch) % 50 {
                        std::hint::spin_loop();
                    }
                    match round % 3 {
                        0 => target.stop(),
                        1 => target.kill(),
                        _ => drop(target.crash()),
                    }
                }
            });
            // Asks end before their actor is deallocated.
            for target in &targets {
                target.stopped().wait().unwrap();
            }
        }
        assert_eq!(asked.load(Relaxed) as usize, ASKERS * AT_A_TIME * batches);
        assert_eq!(system.actor_count(), 0);
        system.shutdown().wait().unwrap();
    });
}
