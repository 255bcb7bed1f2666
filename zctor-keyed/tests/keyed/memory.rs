//! Keys that have gone leave nothing behind.

use std::alloc::System as Allocator;
use std::sync::Arc;
use std::time::Duration;

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};
use zctor::sim::Sim;
use zctor::test::assert_no_leaks;
use zctor_keyed::prelude::*;

use crate::max_active::at_most;
use crate::room::{IDLE, rooms, simulate};
use crate::support::{alone, eventually, rounds, within};
use crate::{MS, executors};

#[global_allocator]
static HEAP: &StatsAlloc<Allocator> = &INSTRUMENTED_SYSTEM;

fn heap() -> usize {
    let stats = HEAP.stats();
    stats.bytes_allocated - stats.bytes_deallocated
}

#[test]
fn key_without_a_state_and_a_handle_is_dropped() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let key = Arc::<str>::from("a");
        drop(rooms.get(&key));
        assert_eq!(Arc::strong_count(&key), 1, "it was never used");
        for end in 0..4 {
            let room = rooms.get(&key);
            room.name().await.unwrap();
            match end {
                0 => {}
                1 => room.crash().unwrap(),
                2 => room.stop(),
                _ => room.kill(),
            }
            drop(room);
            system.sleep(IDLE + MS).await;
            assert_eq!(Arc::strong_count(&key), 1, "after the exit {end}");
        }
    });
}

#[test]
fn memory_is_flat_while_keys_pass_through() {
    alone(10, || {
        let sim = Sim::builder(1).trace(false).build();
        let (rooms, log) = at_most(20, sim.system());
        let pass = |keys: std::ops::Range<u32>| {
            for key in keys {
                rooms.get(&*key.to_string()).name().wait().unwrap();
                log.take();
            }
            sim.advance(2 * IDLE);
            log.take();
            heap()
        };
        let (before, after) = (pass(0..1_000), pass(1_000..4_000));
        assert!(after < before + 3_000 * 8, "{before} -> {after} bytes");
    });
}

#[zctor::actor(key = u32, idle = "1s")]
enum Account {
    #[reply(())]
    #[limit(1, per = "1h")]
    Login,
}

struct AccountState;

#[zctor::handlers]
impl AccountActor for AccountState {
    fn login(&self) {}
}

#[test]
fn limited_keys_are_kept_until_their_buckets_are_full() {
    alone(20, || {
        let sim = Sim::builder(1).trace(false).build();
        let accounts = Account::keyed(sim.system(), |_| AccountState);
        let pass = |keys: std::ops::Range<u32>| {
            for admits in [true, false] {
                for key in keys.clone() {
                    assert_eq!(accounts.get(key).login().wait().is_ok(), admits);
                }
                sim.advance(Duration::from_secs(1_801));
            }
            heap()
        };
        let before = pass(0..1_000);
        let after = (1..4).map(|round| pass(round * 1_000..(round + 1) * 1_000));
        let after = after.max().unwrap();
        assert!(after < before + 3_000 * 8, "{before} -> {after} bytes");
    });
}

#[test]
fn many_limited_keys_at_one_time_leave_nothing_behind() {
    alone(100, || {
        // A million in a long run.
        let keys = rounds(100).pow(2) as u32 * 100;
        let sim = Sim::builder(1).trace(false).step_limit(u64::MAX).build();
        let accounts = Account::keyed(sim.system(), |_| AccountState);
        let before = heap();
        for key in 0..keys {
            accounts.get(key).login().wait().unwrap();
            // Otherwise all would expire together, and the simulation would keep its queue for them.
            sim.advance(MS);
        }
        assert!(accounts.get(0).login().wait().is_err());
        sim.advance(Duration::from_secs(3_602));
        let left = heap().saturating_sub(before);
        assert!(left < 200_000 + keys as usize, "{left} bytes");
    });
}

#[test]
fn active_and_stopped_keys_are_no_leaks() {
    within(5, || {
        let system = executors::system();
        let (rooms, log) = at_most(2, &system);
        for key in ["a", "b", "c"] {
            rooms.get(key).name().wait().unwrap();
        }
        drop(rooms);
        assert_no_leaks(system);
        eventually("the factory is dropped", || log.holders() == 1);
    });
}
