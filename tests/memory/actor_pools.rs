//! Pools that are created, resized and ended leave no memory.

use crate::heap::{bytes_in_use, in_use};
use crate::support::{alone, eventually};
use zctor::prelude::*;

#[actor]
#[derive(Clone)]
pub(crate) enum Guest {
    Note(Vec<u8>),
    Crash,
    #[reply(usize)]
    Ping(Vec<u8>),
}

#[derive(Default)]
pub(crate) struct Room(Vec<u8>);

#[handlers]
impl GuestActor for Room {
    fn note(&mut self, value: Vec<u8>) {
        self.0 = value;
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
    fn ping(&self, value: Vec<u8>) -> usize {
        value.len()
    }
}

/// After some warm-up rounds, further ones leave no memory. (Threads free the last actors some time
/// after these have ended.)
fn leaves_nothing(mut round: impl FnMut(usize)) {
    (0..50).for_each(&mut round);
    let before = (in_use(), bytes_in_use());
    (0..500).for_each(&mut round);
    // A leak of one allocation in twenty-five rounds would fail the test.
    eventually("what the rounds had is freed", || {
        in_use() - before.0 < 20 && bytes_in_use() - before.1 < 20_000
    });
}

#[test]
fn ended_and_resized_pools_leave_no_memory() {
    alone(120, || {
        let system = System::builder().workers(2).quiet().build().unwrap();
        let come_and_go = |n: usize| {
            let pool = Guest::pool(&system, 1 + n % 5, |_| Room(vec![0; 100]));
            pool.next().note(vec![1; 100]).unwrap();
            if n.is_multiple_of(3) {
                pool.random().crash().unwrap();
            }
            assert!(pool.broadcast(Guest::Note(vec![2; 50])).is_complete());
            system.send(Guest::Note(vec![3; 50])).unwrap();
            let stopped = pool.stopped();
            drop(pool);
            stopped.wait().unwrap();
        };
        leaves_nothing(come_and_go);

        let pool = Guest::pool_builder(|_| Room(vec![0; 100]))
            .size(2)
            .max_restarts(100_000)
            .spawn(&system)
            .unwrap();
        let grow_and_shrink = |n: usize| {
            pool.resize(2 + n % 7).wait().unwrap();
            pool.next().crash().unwrap();
            pool.by_key(&n).note(vec![4; 100]).unwrap();
            pool.resize(2).wait().unwrap();
            for worker in pool.workers() {
                assert_eq!(worker.ping(vec![5; 10]).wait().unwrap(), 10);
            }
        };
        leaves_nothing(grow_and_shrink);
        system.shutdown().wait().unwrap();
    });
}
