//! `#[every]` sends an actor periodic ticks, with at most one queued.

use crate::executors;
use crate::support::{rounds, within};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use zctor::prelude::*;
use zctor::sim::Sim;

const MS: Duration = Duration::from_millis(1);

/// Times of the ticks since the start of their state.
type Trace = Arc<Mutex<Vec<Duration>>>;

#[actor]
enum Clock {
    #[every("10ms")]
    #[internal]
    Tick,
    #[every("1s")]
    Second,
    /// Sleeps that long in the handler.
    Dally(Duration),
    Crash,
    #[reply(usize)]
    Seconds,
}

struct Hand {
    began: Option<Instant>,
    ticks: Trace,
    seconds: usize,
}

impl Hand {
    fn new(ticks: &Trace) -> Hand {
        Hand {
            began: None,
            ticks: Arc::clone(ticks),
            seconds: 0,
        }
    }
}

#[handlers]
impl ClockActor for Hand {
    async fn on_start(&mut self, ctx: &mut Context<Clock>) {
        ctx.system().sleep(3 * MS).await;
        self.began = Some(ctx.now());
    }
    fn tick(&mut self, ctx: &mut Context<Clock>) {
        if let Some(began) = self.began {
            self.ticks.lock().unwrap().push(ctx.now() - began);
        }
    }
    fn second(&mut self) {
        self.seconds += 1;
    }
    async fn dally(&mut self, value: Duration, ctx: &mut Context<Clock>) {
        ctx.system().sleep(value).await;
    }
    fn crash(&mut self) -> Result<(), std::fmt::Error> {
        Err(std::fmt::Error)
    }
    fn seconds(&mut self) -> usize {
        self.seconds
    }
}

#[supervisor]
enum Tower {
    #[child]
    Clock(Clock),
}

impl TowerChildren for Trace {
    fn clock(&mut self, _: &TowerHandle) -> Child<Clock> {
        Clock::child(Hand::new(self))
    }
}

fn millis(trace: &Trace) -> Vec<u128> {
    let trace = trace.lock().unwrap();
    trace.iter().map(Duration::as_millis).collect()
}

#[test]
fn ticks_begin_one_period_after_the_start() {
    within(60, || {
        for seed in 0..rounds(1_000) {
            let (sim, trace) = (Sim::new(seed), Trace::default());
            let clock = Clock::spawn(sim.system(), Hand::new(&trace));
            sim.advance(48 * MS);
            assert_eq!(millis(&trace), [10, 20, 30, 40], "seed {seed}");
            clock.second().unwrap();
            sim.advance(10 * Duration::from_secs(1));
            let seconds = sim.block_on(clock.seconds()).unwrap().unwrap();
            assert_eq!(seconds, 11, "ten of the clock, one by hand");
        }
    });
}

#[test]
fn missed_ticks_are_skipped_and_at_most_one_is_queued() {
    within(60, || {
        let (sim, trace) = (Sim::new(1), Trace::default());
        let clock = Clock::spawn(sim.system(), Hand::new(&trace));
        sim.advance(4 * MS);
        clock.dally(55 * MS).unwrap();
        sim.advance(82 * MS);
        // The handler ran from 1 to 56: the tick of 10 was queued, those of 20 to 50 were skipped.
        assert_eq!(millis(&trace), [56, 60, 70, 80]);
    });
}

#[test]
fn restarted_actor_ticks_once_a_period() {
    within(60, || {
        for seed in 0..200 {
            let (sim, trace) = (Sim::builder(seed).quiet().build(), Trace::default());
            let tower = Tower::start(sim.system(), Arc::clone(&trace));
            let tower = sim.block_on(tower).unwrap().unwrap();
            sim.advance(15 * MS);
            let before = millis(&trace).len();
            tower.clock().crash().unwrap();
            sim.advance(48 * MS);
            assert_eq!(millis(&trace)[before..], [10, 20, 30, 40], "seed {seed}");
        }
    });
}

#[test]
fn ticks_do_not_keep_their_actor_alive() {
    within(60, || {
        let (sim, trace) = (Sim::new(7), Trace::default());
        let clock = Clock::spawn(sim.system(), Hand::new(&trace));
        let stopped = clock.stopped();
        sim.advance(15 * MS);
        drop(clock);
        assert!(sim.block_on(stopped).unwrap().is_orderly());
        let before = trace.lock().unwrap().len();
        sim.advance(100 * MS);
        assert_eq!(trace.lock().unwrap().len(), before);
    });
}

#[test]
fn ticks_count_as_handled_messages() {
    within(60, || {
        let (sim, trace) = (Sim::new(7), Trace::default());
        let clock = Clock::spawn(sim.system(), Hand::new(&trace));
        sim.advance(45 * MS);
        let stats = clock.stats();
        assert_eq!((stats.handled(), stats.queued()), (4, 0));
    });
}

#[test]
fn ticks_arrive_on_real_threads() {
    within(60, || {
        let (system, trace) = (executors::system(), Trace::default());
        let clock = Clock::spawn(&system, Hand::new(&trace));
        crate::support::eventually("five ticks", || trace.lock().unwrap().len() >= 5);
        let first = trace.lock().unwrap()[0];
        assert!(first >= 10 * MS, "{first:?}");
        drop(clock);
        system.shutdown().wait().unwrap();
    });
}
