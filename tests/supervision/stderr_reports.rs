//! Reports on stderr, also with a reader: children that were killed, failed to start, or did not
//! stop in time. Commands of the program are not reported.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use crate::crew::{Hand, Log, Worker};
use crate::executors;
use crate::support::{child_process, eventually, within};
use zctor::prelude::*;
use zctor::supervising::Restart;
use zctor::{EventKind, ExitReason};

#[supervisor(max_restarts = 1000)]
enum House {
    #[child]
    Hall(Hand),
    #[child(dynamic)]
    Guest(Hand),
}

#[derive(Default)]
struct Plan(AtomicU32);

impl HouseChildren for Plan {
    fn hall(&mut self, _: &HouseHandle) -> Child<Hand> {
        assert!(self.0.fetch_add(1, SeqCst) != 2, "no paint");
        Hand::child(Worker::new("hall", &Log::default()))
    }
    fn guest(&mut self, _: &HouseHandle) -> Child<Hand> {
        Hand::child(Worker::new("guest", &Log::default()))
    }
}

/// Kills the hall, whose restart succeeds at the first attempt, and then at the second one.
fn kill_twice(house: &HouseHandle) {
    for state in [2, 3] {
        house.hall().kill();
        eventually("restarted", || {
            house
                .hall()
                .incarnation()
                .wait()
                .is_ok_and(|now| now == state)
        });
    }
}

fn writes_of_ends() {
    std::panic::set_hook(Box::new(|_| {}));
    let system = executors::builder().name("town").build().unwrap();
    let _reader = system.events();
    let house = House::start(&system, Plan::default()).wait().unwrap();
    kill_twice(&house);
    let guest = house.start_guest().wait().unwrap();
    guest.kill();
    guest.stopped().wait().unwrap();
    let limit = Duration::from_millis(10);
    let slow = Hand::child(Worker::new("slow", &Log::default()));
    let slow = slow.shutdown(limit).restart(Restart::Temporary);
    let slow = house.start_child("slow", slow).wait().unwrap();
    slow.hang().unwrap();
    eventually("it hangs", || slow.stats().handled() == 1);
    house.terminate_child("slow").wait().unwrap();
    // Commands of the program.
    let alone = Hand::spawn(&system, Worker::new("alone", &Log::default()));
    alone.kill();
    alone.stopped().wait().unwrap();
    house.kill();
    house.stopped().wait().unwrap();
    system.shutdown().wait().unwrap();
}

fn writes_of_a_crowd() {
    let system = executors::builder().name("town").build().unwrap();
    let house = House::start(&system, Plan::default()).wait().unwrap();
    let guests: Vec<_> = (0..1_000)
        .map(|_| house.start_guest().wait().unwrap())
        .collect();
    for guest in &guests {
        guest.kill();
    }
    eventually("they are gone", || house.guests().is_empty());
    system.shutdown().wait().unwrap();
}

/// Returns the lines that `work` writes in a process of its own.
fn told_by(work: fn()) -> Vec<String> {
    let output = child_process(work).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{text}");
    let ours = text
        .lines()
        .filter_map(|line| Some(line.strip_prefix("zctor: system `")?.split_once("`: ")?.1));
    ours.map(str::to_owned).collect()
}

#[test]
fn kills_and_failed_starts_are_reported_in_one_line_each() {
    within(60, || {
        assert_eq!(
            told_by(writes_of_ends),
            [
                "the child `hall` of House#1, Hand#2, was killed; it is restarted",
                "the child `hall` of House#1, Hand#2, was killed; it is restarted",
                "the child `hall` of House#1, Hand#2, did not start: crashed in its factory: panicked: no paint",
                "the child `guest#3` of House#1, Hand#3, was killed; it is not restarted",
                "actor Hand#4 \"slow\" did not stop within 10ms, and is killed",
            ]
        );
    });
}

#[test]
fn kill_of_a_parent_names_the_child_that_it_waits_for() {
    fn chain(levels: u32) -> Child<Hand> {
        let child = Hand::child_with_context(async move |ctx| {
            if levels > 0 {
                ctx.spawn_child(chain(levels - 1))?;
            } else {
                ctx.handle().hang()?;
            }
            Ok(Worker::new("", &Log::default()))
        });
        // The top of the chain is killed first.
        child.shutdown(Duration::from_secs(if levels == 2 { 1 } else { 2 }))
    }

    fn writes_of_a_chain() {
        let sim = zctor::sim::Sim::new(0);
        let root = Hand::spawn_with_context(sim.system(), async |ctx| {
            ctx.spawn_child(chain(2))?;
            Ok(Worker::new("", &Log::default()))
        });
        sim.run_until_idle();
        root.stop();
        root.stopped().wait().unwrap();
    }

    within(60, || {
        assert_eq!(
            told_by(writes_of_a_chain)[0],
            "actor Hand#2 did not stop within 1s, and is killed; it waits for the stop of Hand#4"
        );
    });
}

#[test]
fn many_killed_children_are_reported_in_few_lines() {
    within(60, || {
        let told = told_by(writes_of_a_crowd);
        let (counts, kills): (Vec<_>, Vec<_>) = told
            .iter()
            .partition(|line| line.ends_with("more such reports were left out"));
        let number = |line: &String| line.split(' ').next()?.parse::<usize>().ok();
        let left_out: usize = counts.into_iter().filter_map(number).sum();
        assert_eq!(kills.len() + left_out, 1_000);
        assert!(kills.len() <= 500, "{}", kills.len());
    });
}

#[test]
fn failed_start_event_names_the_child() {
    within(30, || {
        let system = executors::builder().quiet().build().unwrap();
        let house = House::start(&system, Plan::default()).wait().unwrap();
        let mut events = system.events();
        kill_twice(&house);
        let mut failed = Vec::new();
        while let Some(event) = events.try_next() {
            match event.kind() {
                EventKind::ChildNotStarted { child, actor, .. } => {
                    assert_eq!((child.as_str(), actor), ("hall", &house.hall().label()));
                    failed.push(event.to_string());
                }
                EventKind::Crashed(crash) => panic!("nobody has crashed: {crash:?}"),
                _ => {}
            }
        }
        let [failed] = &failed[..] else {
            panic!("one try has failed: {failed:?}");
        };
        let text = "House#1 could not start its child `hall`, Hand#2: crashed in its factory: panicked: no paint";
        assert!(failed.ends_with(text), "{failed}");
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn crash_in_a_batch_reports_the_number_of_lost_messages() {
    #[actor]
    enum Press {
        #[batch(max = 3)]
        Print(u32),
    }
    struct Roller;
    #[handlers]
    impl PressActor for Roller {
        fn print(&mut self, _: Batch<u32>) {
            panic!("jam");
        }
    }
    within(30, || {
        let system = executors::builder().quiet().build().unwrap();
        let press = Press::spawn(&system, Roller);
        for page in 0..3 {
            press.print(page).unwrap();
        }
        let reason = press.stopped().wait().unwrap();
        assert_eq!(
            reason.to_string(),
            "crashed in the handler of `Print` with a batch of 3 messages: panicked: jam"
        );
        let ExitReason::Crashed(crash) = reason else {
            panic!("it has crashed");
        };
        assert_eq!(crash.batch(), Some(3));
        system.shutdown().wait().unwrap();
    });
}
