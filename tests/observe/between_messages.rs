//! Reading the state of an actor, and pausing it.

use std::fmt;
use std::time::Duration;

use crate::support::{HANG, rounds, within};
use zctor::observe::StateError;
use zctor::prelude::*;
use zctor::sim::Sim;

const SECOND: Duration = Duration::from_secs(1);

#[actor]
enum Count {
    Add,
    AddSlowly,
    #[reply(u64)]
    Get,
}

struct Number(u64);

const ENDLESS: u64 = u64::MAX;
const PANICS: u64 = u64::MAX - 1;

impl fmt::Debug for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            ENDLESS => std::iter::repeat("€").try_for_each(|text| f.write_str(text)),
            PANICS => panic!("no text"),
            number => write!(f, "{number}"),
        }
    }
}

#[handlers(inspect)]
impl CountActor for Number {
    fn add(&mut self) {
        self.0 += 1;
    }
    async fn add_slowly(&mut self, ctx: &mut Context<Count>) {
        ctx.system().sleep(10 * SECOND).await;
        self.0 += 1;
    }
    fn get(&self) -> u64 {
        self.0
    }
}

fn state(system: &System, count: &CountHandle, within: Duration) -> Result<String, StateError> {
    Ok(system.state_of(count.id(), within).wait()?.text)
}

#[test]
fn busy_actor_shows_its_state_after_the_message_in_hand() {
    let sim = Sim::new(1);
    let count = Count::spawn(sim.system(), Number(0));
    (0..5).for_each(|_| count.add_slowly().unwrap());
    sim.run_until_idle();
    let state = |within| state(sim.system(), &count, within);
    assert_eq!(state(SECOND), Err(StateError::Busy));
    assert_eq!(state(20 * SECOND).unwrap(), "1");
    count.kill();
    assert_eq!(state(SECOND), Err(StateError::NoSuchActor));
}

#[test]
fn endless_state_is_cut_and_a_panicking_one_leaves_its_actor_alive() {
    let sim = Sim::new(1);
    let count = Count::spawn(sim.system(), Number(ENDLESS));
    let cut = sim.system().state_of(count.id(), SECOND).wait().unwrap();
    assert_eq!((cut.text.len(), cut.cut), (65_535, true));
    let count = Count::spawn(sim.system(), Number(PANICS));
    let failed = StateError::Failed("no text".to_owned());
    assert_eq!(state(sim.system(), &count, SECOND), Err(failed));
    assert_eq!(count.get().wait().unwrap(), PANICS);
}

#[test]
fn paused_actor_keeps_its_mail_until_it_is_resumed_or_ends() {
    for seed in 0..rounds(200) {
        let sim = Sim::new(seed);
        let system = sim.system();
        let count = Count::spawn(system, Number(0));
        assert!(system.pause_actor(count.id()));
        (0..3).for_each(|_| count.add().unwrap());
        sim.advance(SECOND);
        assert_eq!(state(system, &count, SECOND).unwrap(), "0");
        match seed % 4 {
            0 => assert!(system.resume_actor(count.id())),
            1 => count.stop(),
            2 => drop(count),
            _ => system.shutdown().wait().unwrap(),
        }
        sim.run_until_idle();
        assert_eq!(system.metrics().unwrap().handled(), 3);
    }
}

#[test]
fn pauses_and_reads_under_load_lose_no_message_and_no_wake_up() {
    within(60, || {
        let system = System::new().unwrap();
        let bounded = Count::builder(Number(0)).mailbox(1 << 20).spawn(&system);
        for count in [Count::spawn(&system, Number(0)), bounded.unwrap()] {
            let all = rounds(100_000);
            std::thread::scope(|threads| {
                threads.spawn(|| (0..all).for_each(|_| count.add().unwrap()));
                let read = || state(&system, &count, HANG).unwrap();
                for _ in 0..rounds(1_000) {
                    system.pause_actor(count.id());
                    assert_eq!(read(), read());
                    system.resume_actor(count.id());
                }
            });
            assert_eq!(count.get().wait().unwrap(), all);
        }
    });
}

#[test]
fn paused_pool_handles_nothing_until_it_is_resumed() {
    let sim = Sim::new(1);
    let system = sim.system();
    let pool = Count::pool(system, 3, |_| Number(0));
    sim.run_until_idle();
    let id = system.snapshot().roots().next().unwrap().label.id();
    assert!(system.pause_actor(id));
    (0..6).for_each(|_| pool.next().add().unwrap());
    sim.advance(SECOND);
    assert_eq!(system.metrics().unwrap().handled(), 0);
    assert!(system.resume_actor(id));
    sim.run_until_idle();
    assert_eq!(system.metrics().unwrap().handled(), 6);
}
