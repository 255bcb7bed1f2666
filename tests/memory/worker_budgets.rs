//! The restart budgets of workers that a resize removes leave no memory.

use zctor::prelude::*;

use crate::actor_pools::{Guest, Room};
use crate::heap::bytes_in_use;
use crate::support::{alone, eventually};

#[test]
fn resizes_of_a_pool_with_crashed_workers_leave_no_memory() {
    alone(60, || {
        let system = System::builder().workers(2).quiet().build().unwrap();
        let builder = Guest::pool_builder(|_| Room::default()).max_restarts_per_worker(1);
        let pool = builder.spawn(&system).unwrap();
        let round = |_| {
            pool.resize(5).wait().unwrap();
            for worker in pool.workers().skip(1) {
                worker.crash().unwrap();
                worker.ping(Vec::new()).wait().unwrap();
            }
            pool.resize(1).wait().unwrap();
        };
        (0..100).for_each(round);
        let before = bytes_in_use();
        (0..500).for_each(round);
        // The budgets of 2,000 workers would take over 200,000 bytes.
        eventually("the budgets are freed", || bytes_in_use() - before < 20_000);
        system.shutdown().wait().unwrap();
    });
}
