//! Pools with a restart budget for each worker.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::stopping::ShutdownReason;
use zctor::{ActorPool, ExitReason, PoolOf};

use crate::counters::{Books, Counter, CounterHandle, quiet};
use crate::support::{rounds, within};

const SECOND: Duration = Duration::from_secs(1);

fn pool_with(system: &System, books: &Books, size: usize, most: u32) -> ActorPool<Counter> {
    let builder = Counter::pool_builder(books.factory()).size(size);
    let pool = builder.max_restarts_per_worker(most).spawn(system).unwrap();
    pool.started().wait().unwrap();
    pool
}

/// Crashes a worker, and returns true if it is restarted.
fn survives_crash(worker: &CounterHandle) -> bool {
    worker.crash().unwrap();
    worker.who().wait().is_ok()
}

/// Waits until the pool gives up. Returns the worker and the budget that its reason names.
fn gave_up(pool: &ActorPool<Counter>) -> (String, u32) {
    let reason = pool.stopped().wait().unwrap();
    let ExitReason::ShutdownFor(why) = &reason else {
        panic!("{reason}");
    };
    match &**why {
        ShutdownReason::GaveUp {
            child,
            max_restarts,
            ..
        } => (child.to_string(), *max_restarts),
        other => panic!("{other}"),
    }
}

#[test]
fn pool_of_fifty_survives_a_crash_in_each_worker_and_gives_up_at_a_crash_loop() {
    within(30, || {
        let system = quiet();
        let pool = Counter::pool_builder(Books::default().factory())
            .size(50)
            .max_restarts_per_worker(1)
            .within(Duration::MAX)
            .spawn(&system)
            .unwrap();
        let workers: Vec<_> = pool.workers().collect();
        assert!(pool.broadcast(Counter::Crash).is_complete());
        for (index, worker) in workers.iter().enumerate() {
            assert_eq!(worker.who().wait().unwrap(), (index, 2));
        }
        workers[17].crash().unwrap();
        assert_eq!(gave_up(&pool), ("worker[17]".to_owned(), 1));
        assert!(workers.iter().all(|worker| !worker.is_alive()));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn budget_is_shared_only_when_max_restarts_comes_last() {
    within(30, || {
        let sim = Sim::builder(0).quiet().build();
        let books = Books::default();
        let builder = || Counter::pool_builder(books.factory()).size(50);
        for (builder, restarts) in [
            (builder(), 50),
            (builder().max_restarts_per_worker(1).max_restarts(5), 5),
            (builder().max_restarts(5).max_restarts_per_worker(1), 50),
        ] {
            let pool = builder.spawn(sim.system()).unwrap();
            assert_eq!(pool.workers().take_while(survives_crash).count(), restarts);
        }
    });
}

#[test]
fn worker_gets_its_budget_back_after_the_window_or_a_resize() {
    within(30, || {
        let sim = Sim::builder(0).quiet().build();
        let pool = pool_with(sim.system(), &Books::default(), 2, 1);
        assert!(pool.workers().all(|worker| survives_crash(&worker)));
        sim.advance(61 * SECOND);
        assert!(pool.workers().all(|worker| survives_crash(&worker)));
        pool.resize(1).wait().unwrap();
        pool.resize(2).wait().unwrap();
        let workers: Vec<_> = pool.workers().collect();
        assert!(survives_crash(&workers[1]));
        assert!(!survives_crash(&workers[0]));
    });
}

/// The retry of a failed start waits behind the exits of other workers.
#[test]
fn reason_names_the_worker_whose_restarts_fail_while_others_crash() {
    within(30, || {
        for seed in 0..rounds(1_000) {
            let sim = Sim::builder(seed).quiet().build();
            let books = Books::default();
            let pool = pool_with(sim.system(), &books, 4, 1);
            let mut events = sim.system().events();
            books.failures.store(1, SeqCst);
            assert!(pool.broadcast(Counter::Crash).is_complete());
            let (named, _) = gave_up(&pool);
            let exits = std::iter::from_fn(|| events.try_next()).filter(|event| {
                matches!(event.kind(), zctor::EventKind::ChildExited { child, .. }
                    if child.to_string() == named)
            });
            assert_eq!(exits.count(), 2, "seed {seed}: {named}");
        }
    });
}

#[test]
fn snapshot_and_tree_show_the_budget_of_each_worker() {
    within(30, || {
        let sim = Sim::builder(0).quiet().build();
        let pool = pool_with(sim.system(), &Books::default(), 3, 2);
        let workers: Vec<_> = pool.workers().collect();
        for index in [0, 0, 2] {
            assert!(survives_crash(&workers[index]));
        }
        let left = || {
            let snapshot = sim.system().snapshot();
            assert_eq!(snapshot.actors[0].restart_budget, None);
            Vec::from_iter(snapshot.actors.iter().filter_map(|it| it.restarts_left))
        };
        assert_eq!(left(), [0, 2, 1]);
        sim.advance(61 * SECOND);
        assert_eq!(left(), [2, 2, 2]);
        let tree = pool.running_tree().to_string();
        assert!(
            tree.contains("max 2 restarts per worker within 60s"),
            "{tree}"
        );
    });
}

#[supervisor]
enum Bank {
    #[child]
    Counters(PoolOf<Counter>),
}

struct BankState(Books);

impl BankChildren for BankState {
    fn counters(&mut self, _: &BankHandle) -> Child<PoolOf<Counter>> {
        let builder = Counter::pool_builder(self.0.factory());
        builder.size(5).max_restarts_per_worker(1).child()
    }
}

#[test]
fn restarted_pool_gives_all_workers_a_full_budget() {
    within(30, || {
        let sim = Sim::builder(0).quiet().build();
        let bank = Bank::start(sim.system(), BankState(Books::default()));
        let bank = bank.wait().unwrap();
        let pool = bank.counters();
        for restarts in 0..2 {
            let snapshot = sim.system().snapshot();
            let mut workers = snapshot.actors.iter().skip(2);
            assert!(workers.all(|worker| worker.restarts_left == Some(1)));
            assert!(pool.workers().all(|worker| survives_crash(&worker)));
            assert_eq!(bank.which_children()[0].restarts(), restarts);
            pool.next().crash().unwrap();
            sim.advance(SECOND);
        }
    });
}
