//! Trees whose children are crashed, killed and stopped under load: accepted messages are kept, at
//! most one state of a child exists, and all actors end.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread;
use std::time::Duration;

use crate::executors;
use crate::support::{rounds, within};
use zctor::prelude::*;
use zctor::sim::Sim;

/// Counters of all children.
#[derive(Default)]
struct Counts {
    handled: AtomicU64,
    crashed: AtomicU64,
    states: [AtomicU64; 6],
    most: AtomicU64,
}

#[actor]
enum Member {
    Work,
    Crash,
    #[reply(())]
    Ping,
}

struct Person {
    counts: Arc<Counts>,
    index: usize,
}

impl Person {
    fn child(counts: &Arc<Counts>, index: usize) -> Child<Member> {
        let states = counts.states[index].fetch_add(1, SeqCst) + 1;
        counts.most.fetch_max(states, SeqCst);
        let counts = Arc::clone(counts);
        Member::child(Person { counts, index })
    }
}

impl Drop for Person {
    fn drop(&mut self) {
        self.counts.states[self.index].fetch_sub(1, SeqCst);
    }
}

#[handlers]
impl MemberActor for Person {
    fn work(&mut self) {
        self.counts.handled.fetch_add(1, SeqCst);
    }
    fn crash(&mut self) -> Result<(), Failure> {
        self.counts.crashed.fetch_add(1, SeqCst);
        Err(Failure::msg("by chance"))
    }
    fn ping(&self) {}
}

const MOST: u32 = u32::MAX;

#[supervisor(strategy = one_for_all, max_restarts = MOST)]
enum Inner {
    #[child(count = 2)]
    Twin(Member),
}

#[supervisor(strategy = rest_for_one, max_restarts = MOST)]
enum Outer {
    #[child(count = 2)]
    First(Member),
    #[child]
    Inner(Inner),
    #[child(count = 2)]
    Last(Member),
}

struct Home(Arc<Counts>);

impl InnerChildren for Home {
    fn twin(&mut self, _: &InnerHandle, index: usize) -> Child<Member> {
        Person::child(&self.0, 2 + index)
    }
}

impl OuterChildren for Home {
    fn first(&mut self, _: &OuterHandle, index: usize) -> Child<Member> {
        Person::child(&self.0, index)
    }
    fn inner(&mut self, _: &OuterHandle) -> Child<Inner> {
        Inner::child(Home(Arc::clone(&self.0)))
    }
    fn last(&mut self, _: &OuterHandle, index: usize) -> Child<Member> {
        Person::child(&self.0, 4 + index)
    }
}

fn members(outer: &OuterHandle) -> Vec<MemberHandle> {
    let inner = outer.inner();
    [outer.firsts(), inner.twins(), outer.lasts()].concat()
}

/// Random numbers from a seed.
fn random(state: &mut u64) -> usize {
    *state = state
        .wrapping_mul(6_364_136_223_846_793_005)
        .wrapping_add(1);
    (*state >> 33) as usize
}

/// Returns the number of restarts of the outer children.
fn restarts(outer: &OuterHandle) -> u64 {
    let children = outer.which_children();
    children.iter().map(|child| child.restarts()).sum()
}

fn disturb(outer: &OuterHandle, members: &[MemberHandle], state: &mut u64) {
    let member = &members[random(state) % members.len()];
    match random(state) % 8 {
        0 => member.kill(),
        1 => member.stop(),
        2 => outer.inner().kill(),
        3 => outer.inner().stop(),
        _ => {
            let _ = member.crash();
        }
    }
}

#[test]
fn tree_under_load_loses_no_accepted_message() {
    within(120, || {
        let system = executors::builder_with(2).quiet().build().unwrap();
        let counts = Arc::new(Counts::default());
        let outer = Outer::start(&system, Home(Arc::clone(&counts)))
            .wait()
            .unwrap();
        let members = members(&outer);
        let over = Arc::new(AtomicBool::new(false));
        let senders: Vec<_> = (0..3)
            .map(|seed| {
                let (members, over) = (members.clone(), Arc::clone(&over));
                thread::spawn(move || {
                    let (mut state, mut accepted) = (seed, 0);
                    while !over.load(SeqCst) {
                        let member = &members[random(&mut state) % members.len()];
                        accepted += u64::from(member.work().is_ok());
                    }
                    accepted
                })
            })
            .collect();
        let mut state = 77;
        while restarts(&outer) < rounds(1_000) {
            for _ in 0..50 {
                disturb(&outer, &members, &mut state);
            }
            thread::sleep(Duration::from_millis(2));
        }
        over.store(true, SeqCst);
        let accepted: u64 = senders
            .into_iter()
            .map(|sender| sender.join().unwrap())
            .sum();
        for member in &members {
            // Pending stops and crashes may refuse a ping.
            while member.ping().wait().is_err() {
                thread::sleep(Duration::from_millis(1));
            }
        }
        assert_eq!(counts.handled.load(SeqCst), accepted);
        assert_eq!(counts.most.load(SeqCst), 1, "never two");
        outer.stop();
        outer.stopped().wait().unwrap();
        assert!(counts.states.iter().all(|states| states.load(SeqCst) == 0));
        assert_eq!(system.actor_count(), 0);
        system.shutdown().wait().unwrap();
    });
}

/// Similar load in simulations.
#[test]
fn simulated_tree_under_load_loses_no_accepted_message() {
    within(120, || {
        for seed in 0..rounds(1_000) {
            let sim = Sim::builder(seed).quiet().build();
            let counts = Arc::new(Counts::default());
            let start = Outer::start(sim.system(), Home(Arc::clone(&counts)));
            let outer = sim.block_on(start).unwrap().unwrap();
            let members = members(&outer);
            let (mut state, mut accepted) = (seed, 0);
            for _ in 0..100 {
                for _ in 0..random(&mut state) % 8 {
                    let member = &members[random(&mut state) % members.len()];
                    accepted += u64::from(member.work().is_ok());
                }
                disturb(&outer, &members, &mut state);
                if random(&mut state).is_multiple_of(3) {
                    sim.run_until_idle();
                }
            }
            sim.run_until_idle();
            assert_eq!(counts.handled.load(SeqCst), accepted, "seed {seed}");
            assert_eq!(counts.most.load(SeqCst), 1, "seed {seed}: never two");
            let live = counts.states.iter().map(|states| states.load(SeqCst));
            assert_eq!(live.sum::<u64>(), 6, "seed {seed}: all are back");
            outer.stop();
            sim.block_on(outer.stopped()).unwrap();
            assert_eq!(sim.system().actor_count(), 0, "seed {seed}");
        }
    });
}

/// The stop comes at a random moment, which can be in the middle of a restart.
#[test]
fn stop_at_any_moment_ends_the_whole_tree() {
    within(120, || {
        for seed in 0..rounds(1_000) {
            let sim = Sim::builder(seed).quiet().build();
            let counts = Arc::new(Counts::default());
            let start = Outer::start(sim.system(), Home(Arc::clone(&counts)));
            let outer = sim.block_on(start).unwrap().unwrap();
            let members = members(&outer);
            let mut state = seed;
            for _ in 0..random(&mut state) % 20 {
                disturb(&outer, &members, &mut state);
            }
            let asks: Vec<_> = members.iter().map(|member| member.ping().send()).collect();
            match seed % 3 {
                0 => outer.stop(),
                1 => outer.kill(),
                _ => {
                    let stopped = sim.block_on(sim.system().shutdown()).unwrap();
                    assert!(stopped.is_ok(), "seed {seed}: {stopped:?}");
                }
            }
            sim.block_on(outer.stopped()).unwrap();
            for ask in asks {
                let _ = sim.block_on(ask).unwrap();
            }
            for member in &members {
                assert!(!member.is_alive(), "seed {seed}");
            }
            assert_eq!(sim.system().actor_count(), 0, "seed {seed}");
            assert!(counts.states.iter().all(|states| states.load(SeqCst) == 0));
        }
    });
}
