//! Systems that were started and stopped leave neither threads nor memory.
#![cfg(target_os = "linux")]

use std::time::Duration;

use crate::heap::{bytes_in_use, in_use};
use crate::support::{Gate, alone, eventually, rounds};
use zctor::Metrics;
use zctor::prelude::*;

#[actor]
enum Guest {
    #[reply(usize)]
    Ping(Vec<u8>),
    Block(Gate),
    Later,
    #[reply(())]
    CauseSteal,
}

struct Room;

#[handlers]
impl GuestActor for Room {
    fn ping(&self, value: Vec<u8>) -> usize {
        value.len()
    }
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn cause_steal(&mut self, ctx: &mut Context<Guest>) {
        // The second actor moves the first into the queue of this worker, which then blocks.
        let [first, _] = [(); 2].map(|()| Guest::spawn(&ctx.system(), Room));
        let gate = Gate::default();
        first.block(gate.clone()).unwrap();
        gate.await_arrival();
        gate.open();
    }
    fn later(&mut self, ctx: &mut Context<Guest>) {
        ctx.send_after(Duration::from_secs(1_000), Guest::Later);
    }
}

/// Starts a system that uses most features, and ends it in one of several ways.
fn round(n: usize) {
    let system = System::builder()
        .workers(2)
        .grace(Duration::from_millis(3))
        .blocked_after(Duration::from_millis(5))
        .build()
        .unwrap();
    let guest = Guest::builder(Room).name("guest").spawn(&system).unwrap();
    let own = Guest::builder(Room).dedicated().spawn(&system).unwrap();
    guest.later().unwrap();
    // crossbeam-epoch keeps some memory of the last threads that stole, so each system has one.
    guest.cause_steal().wait().unwrap();
    assert_eq!(guest.ping(vec![0; 100]).wait().unwrap(), 100);
    assert_eq!(own.ping(vec![0; 10]).wait().unwrap(), 10);
    assert_eq!(system.spawn_blocking(|| 1).wait().unwrap(), 1);
    for _ in 0..8 {
        Guest::spawn(&system, Room).detach();
    }
    let ask = own.ping(Vec::new()).send();
    if n.is_multiple_of(10) {
        // One blocked worker resumes, another one never does before the end.
        let (gate, other) = (Gate::default(), Gate::default());
        guest.block(gate.clone()).unwrap();
        own.block(other.clone()).unwrap();
        gate.await_arrival();
        other.await_arrival();
        own.kill();
        own.stopped().wait().unwrap();
        std::thread::sleep(Duration::from_millis(10));
        gate.open();
        if n.is_multiple_of(20) {
            other.open();
            system.shutdown().wait().unwrap();
        } else {
            drop((system, guest, own));
            other.open();
        }
    } else if n.is_multiple_of(2) {
        system.shutdown().wait().unwrap();
    }
    drop(ask);
}

fn threads() -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("Threads:"));
    line.unwrap().trim().parse().unwrap()
}

#[test]
fn ended_systems_leave_no_threads_and_no_memory() {
    alone(120, || {
        let before_threads = threads();
        (0..40).for_each(round);
        eventually("the first threads have ended", || {
            threads() <= before_threads
        });
        let before = (in_use(), bytes_in_use());
        (0..1_000).for_each(round);
        eventually("the threads have ended", || threads() <= before_threads);
        let (count, bytes) = (in_use() - before.0, bytes_in_use() - before.1);
        // A leak of one allocation for each hundredth system would fail the test.
        assert!(count < 10, "{count} allocations are left");
        assert!(bytes < 10_000, "{bytes} bytes are left");
    });
}

#[test]
fn ended_actors_leave_only_the_totals_of_their_protocol() {
    alone(120, || {
        let system = System::builder().workers(2).metrics(Metrics::Sampled);
        let system = system.build().unwrap();
        let thousand = |_| {
            for _ in 0..1_000 {
                let guest = Guest::spawn(&system, Room);
                guest.tell(Guest::Ping(Vec::new())).unwrap();
            }
            eventually("they have ended", || system.actor_count() == 0);
        };
        (0..2).for_each(thousand);
        let before = bytes_in_use();
        (0..rounds(100)).for_each(thousand);
        // Histograms, run queues and the registry may have grown.
        eventually("their memory is free", || bytes_in_use() - before < 150_000);
        let handled = system.metrics().unwrap().handled();
        assert_eq!(handled, 1_000 * (2 + rounds(100)));
    });
}
