//! `ctx.spawn` runs a future in the background, without a result message.

use std::future::pending;
use std::pin::Pin;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::task::{Context as TaskContext, Poll};
use std::time::Duration;

use crate::executors;
use crate::support::within;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::stopping::Place;
use zctor::timers::PipeKey;
use zctor::{Exit, ExitReason};

const SECOND: Duration = Duration::from_secs(1);

#[actor]
enum Host {
    /// Adds one after that many seconds.
    Later(u32),
    /// Runs forever.
    Stay,
    /// Returns true if the last one still ran.
    #[reply(bool)]
    Abort,
    Panic,
    Burst,
    Crash,
    #[reply(())]
    Ping,
}

#[derive(Clone, Default)]
struct Counts {
    done: Arc<AtomicU32>,
    running: Arc<AtomicU32>,
    /// Number of running futures when the next state began.
    left: Arc<Mutex<Vec<u32>>>,
}

/// Counts running futures.
struct Running(Arc<AtomicU32>);

impl Running {
    fn new(counts: &Counts) -> Running {
        counts.running.fetch_add(1, SeqCst);
        Running(Arc::clone(&counts.running))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.fetch_sub(1, SeqCst);
    }
}

#[derive(Clone, Default)]
struct Room {
    counts: Counts,
    last: Option<PipeKey>,
}

#[handlers]
impl HostActor for Room {
    fn on_restart(&mut self, _: Exit) {
        let running = self.counts.running.load(SeqCst);
        self.counts.left.lock().unwrap().push(running);
    }
    fn later(&mut self, value: u32, ctx: &mut Context<Host>) {
        let running = Running::new(&self.counts);
        let done = Arc::clone(&self.counts.done);
        let pause = ctx.system().sleep(value * SECOND);
        self.last = Some(ctx.spawn(async move {
            pause.await;
            done.fetch_add(1, SeqCst);
            drop(running);
        }));
    }
    fn stay(&mut self, ctx: &mut Context<Host>) {
        let running = Running::new(&self.counts);
        self.last = Some(ctx.spawn(async move {
            pending::<()>().await;
            drop(running);
        }));
    }
    fn abort(&mut self, ctx: &mut Context<Host>) -> bool {
        self.last.take().is_some_and(|last| ctx.abort(last))
    }
    fn panic(&mut self, ctx: &mut Context<Host>) {
        ctx.spawn(async { panic!("burst") });
    }
    fn burst(&mut self, ctx: &mut Context<Host>) {
        self.last = Some(ctx.spawn(Burst));
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn ping(&self) {}
}

#[test]
fn spawned_futures_run_beside_the_mailbox_in_virtual_time() {
    within(60, || {
        for seed in 0..300 {
            let sim = Sim::new(seed);
            let room = Room::default();
            let counts = room.counts.clone();
            let host = Host::spawn(sim.system(), room);
            (1..=3).for_each(|seconds| host.later(seconds).unwrap());
            sim.block_on(host.ping()).unwrap().unwrap();
            assert_eq!(
                (counts.done.load(SeqCst), sim.elapsed()),
                (0, Duration::ZERO)
            );
            sim.advance(2 * SECOND);
            assert_eq!(counts.done.load(SeqCst), 2);
            sim.advance(SECOND);
            assert_eq!(
                (counts.done.load(SeqCst), counts.running.load(SeqCst)),
                (3, 0)
            );
            assert!(host.is_alive());
        }
    });
}

#[test]
fn aborted_future_is_dropped() {
    within(20, || {
        let sim = Sim::new(1);
        let room = Room::default();
        let counts = room.counts.clone();
        let host = Host::spawn(sim.system(), room);
        host.stay().unwrap();
        assert!(sim.block_on(host.abort()).unwrap().unwrap());
        sim.run_until_idle();
        assert_eq!(counts.running.load(SeqCst), 0);
        host.later(1).unwrap();
        sim.advance(2 * SECOND);
        assert!(!sim.block_on(host.abort()).unwrap().unwrap(), "it is over");
    });
}

#[test]
fn spawned_future_ends_with_its_actor_and_does_not_keep_it_alive() {
    within(20, || {
        let sim = Sim::new(1);
        let ends: [fn(HostHandle); 3] = [drop, |host| host.stop(), |host| host.kill()];
        for end in ends {
            let room = Room::default();
            let counts = room.counts.clone();
            let host = Host::spawn(sim.system(), room);
            host.stay().unwrap();
            sim.run_until_idle();
            assert_eq!(counts.running.load(SeqCst), 1);
            let stopped = host.stopped();
            end(host);
            sim.block_on(stopped).unwrap();
            sim.run_until_idle();
            assert_eq!(counts.running.load(SeqCst), 0);
        }
    });
}

#[test]
fn panic_of_a_spawned_future_crashes_its_actor() {
    within(20, || {
        let system = executors::builder().quiet().build().unwrap();
        let host = Host::spawn(&system, Room::default());
        host.panic().unwrap();
        match host.stopped().wait().unwrap() {
            ExitReason::Crashed(crash) => {
                assert_eq!(crash.place(), Place::Pipe);
                assert_eq!(crash.cause(), "burst");
            }
            other => panic!("{other}"),
        }
        system.shutdown().wait().unwrap();
    });
}

/// Completes at once, and panics when it is dropped.
struct Burst;

impl Future for Burst {
    type Output = ();
    fn poll(self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<()> {
        Poll::Ready(())
    }
}

impl Drop for Burst {
    fn drop(&mut self) {
        panic!("in a drop");
    }
}

#[test]
fn spawned_future_with_panicking_drop_completes() {
    within(20, || {
        let sim = Sim::new(1);
        let host = Host::spawn(sim.system(), Room::default());
        host.burst().unwrap();
        sim.run_until_idle();
        assert!(!sim.block_on(host.abort()).unwrap().unwrap());
    });
}

#[supervisor]
enum House {
    #[child]
    Host(Host),
}

impl HouseChildren for Room {
    fn host(&mut self, _: &HouseHandle) -> Child<Host> {
        Host::child(self.clone())
    }
}

#[test]
fn spawned_future_ends_with_the_incarnation_that_started_it() {
    within(60, || {
        for seed in 0..300 {
            let sim = Sim::builder(seed).quiet().build();
            let room = Room::default();
            let counts = room.counts.clone();
            let house = House::start(sim.system(), room);
            let house = sim.block_on(house).unwrap().unwrap();
            house.host().stay().unwrap();
            house.host().later(5).unwrap();
            house.host().crash().unwrap();
            sim.block_on(house.host().ping()).unwrap().unwrap();
            sim.advance(10 * SECOND);
            assert_eq!(counts.left.lock().unwrap().len(), 1, "it was restarted");
            let left = (counts.running.load(SeqCst), counts.done.load(SeqCst));
            assert_eq!(left, (0, 0));
        }
    });
}
