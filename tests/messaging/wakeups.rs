//! Wake-ups of idle actors, none of which may be lost, and fairness beside a flooded actor.

use crate::executors;
use crate::support::{rounds, within};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::thread;
use std::time::Duration;
use zctor::prelude::*;

#[actor]
enum Flooded {
    Drop(u64),
}

/// Tested with a bounded mailbox, too, whose state is another one.
#[actor(mailbox = 4)]
enum Bounded {
    Count(u64),
    #[reply(u64)]
    Ping,
}

#[actor]
enum Neighbour {
    Count(u64),
    #[reply(u64)]
    Ping,
}

/// Handles each message after some work, or at once.
struct Worker {
    handled: Arc<AtomicU64>,
    effort: u64,
}

impl Worker {
    fn work(&self, value: u64) {
        std::hint::black_box((0..self.effort).fold(value, |a, b| a ^ b));
        self.handled.fetch_add(1, SeqCst);
    }
}

#[handlers]
impl FloodedActor for Worker {
    fn drop(&mut self, value: u64) {
        self.work(value);
    }
}

#[handlers]
impl BoundedActor for Worker {
    fn count(&mut self, value: u64) {
        self.work(value);
    }
    fn ping(&self) -> u64 {
        self.handled.load(SeqCst)
    }
}

#[handlers]
impl NeighbourActor for Worker {
    fn count(&mut self, value: u64) {
        self.work(value);
    }
    fn ping(&self) -> u64 {
        self.handled.load(SeqCst)
    }
}

fn worker(effort: u64) -> Worker {
    Worker {
        handled: Arc::default(),
        effort,
    }
}

/// Returns how many messages a flooded actor handles before a neighbour replies: the median of many
/// asks, since the thread that asks may itself wait for a processor. `ask` returns the number of
/// handled messages at the reply.
fn messages_before_reply(handled: &AtomicU64, ask: impl Fn() -> u64) -> u64 {
    let mut counts: Vec<_> = (0..200)
        .map(|_| {
            let before = handled.load(SeqCst);
            ask() - before
        })
        .collect();
    counts.sort_unstable();
    counts[counts.len() / 2]
}

#[test]
fn neighbours_of_a_flooded_actor_are_answered_before_its_queue_is_empty() {
    within(60, || {
        let system = executors::builder_with(1).build().unwrap();
        let busy = worker(100);
        let handled = Arc::clone(&busy.handled);
        let flooded = Flooded::spawn(&system, busy);
        let observer = || Worker {
            handled: Arc::clone(&handled),
            effort: 0,
        };
        let neighbour = Neighbour::spawn(&system, observer());
        let bounded = Bounded::spawn(&system, observer());
        let over = Arc::new(AtomicBool::new(false));
        let floods: Vec<_> = (0..2)
            .map(|_| {
                let (flooded, over) = (flooded.clone(), Arc::clone(&over));
                thread::spawn(move || {
                    while !over.load(SeqCst) {
                        // As many messages as the actor can handle, and always some queued, but not
                        // so many that the memory ends.
                        if flooded.queued() > 20_000 {
                            thread::yield_now();
                            continue;
                        }
                        for n in 0..1_000 {
                            flooded.drop(n).unwrap();
                        }
                    }
                })
            })
            .collect();
        while flooded.queued() < 10_000 {
            thread::yield_now();
        }
        let free = messages_before_reply(&handled, || neighbour.ping().wait().unwrap());
        let throttled = messages_before_reply(&handled, || bounded.ping().wait().unwrap());
        over.store(true, SeqCst);
        floods.into_iter().for_each(|flood| flood.join().unwrap());
        // An ask waits for up to two turns of 128 messages, and for the thread that sends it.
        assert!(free.max(throttled) < 5_000, "{free} and {throttled}");
        flooded.kill();
        system.shutdown().wait().unwrap();
    });
}

/// Each round sends one message to an idle actor, and waits until it is handled. A lost wake-up
/// would block the round forever.
fn wake_idle_actors(senders: u64, rounds: u64, workers: usize, tell: impl Fn(&System) -> Tell) {
    let system = executors::builder_with(workers).build().unwrap();
    thread::scope(|scope| {
        for _ in 0..senders {
            let (handled, mut tell) = tell(&system);
            scope.spawn(move || {
                for round in 1..=rounds {
                    tell(round);
                    let mut looks = 0u32;
                    while handled.load(SeqCst) < round {
                        looks += 1;
                        if looks.is_multiple_of(64) {
                            thread::yield_now();
                        }
                        std::hint::spin_loop();
                    }
                    // Now and then the worker has time to fall asleep.
                    if round.is_multiple_of(1_000) {
                        thread::sleep(Duration::from_micros(200));
                    }
                }
            });
        }
    });
    system.shutdown().wait().unwrap();
}

type Tell = (Arc<AtomicU64>, Box<dyn FnMut(u64) + Send>);

fn to_unbounded(system: &System) -> Tell {
    let worker = worker(0);
    let handled = Arc::clone(&worker.handled);
    let actor = Neighbour::spawn(system, worker);
    (handled, Box::new(move |n| actor.count(n).unwrap()))
}

fn to_bounded(system: &System) -> Tell {
    let worker = worker(0);
    let handled = Arc::clone(&worker.handled);
    let actor = Bounded::spawn(system, worker);
    (
        handled,
        Box::new(move |n| actor.count(n).try_now().unwrap()),
    )
}

fn to_dedicated(system: &System) -> Tell {
    let worker = worker(0);
    let handled = Arc::clone(&worker.handled);
    let actor = Neighbour::builder(worker)
        .dedicated()
        .spawn(system)
        .unwrap();
    (handled, Box::new(move |n| actor.count(n).unwrap()))
}

#[test]
fn each_message_wakes_an_idle_actor() {
    within(110, || {
        wake_idle_actors(4, rounds(100_000), 2, to_unbounded)
    });
}

#[test]
fn each_message_wakes_an_idle_actor_with_bounded_mailbox() {
    within(110, || wake_idle_actors(3, rounds(100_000), 2, to_bounded));
}

#[test]
fn each_message_wakes_an_idle_actor_on_one_worker() {
    within(110, || {
        wake_idle_actors(2, rounds(100_000), 1, to_unbounded)
    });
}

#[test]
fn each_message_wakes_an_idle_dedicated_actor() {
    within(110, || wake_idle_actors(2, rounds(50_000), 1, to_dedicated));
}

#[test]
fn ask_that_has_timed_out_uses_up_no_wake_although_it_is_kept() {
    within(20, || {
        let sim = zctor::sim::Sim::new(0);
        let unstarted = Bounded::reserve(sim.system());
        let bounded = unstarted.handle();
        (0..4).for_each(|_| bounded.count(1).try_now().unwrap());
        // As many as the mailbox has slots, each of which wakes one sender.
        let mut kept = [(); 4].map(|()| bounded.ping().timeout(Duration::from_secs(1)));
        for ask in &mut kept {
            assert!(sim.block_on(ask).unwrap().unwrap_err().is_timeout());
        }
        let (waiting, (answered, answer)) = (bounded.ping(), std::sync::mpsc::channel());
        sim.system()
            .spawn(async move { answered.send(waiting.await.is_ok()).unwrap() });
        sim.run_until_idle();
        unstarted.spawn(worker(0)).unwrap();
        sim.run_until_idle();
        assert_eq!(answer.try_recv(), Ok(true));
    });
}
