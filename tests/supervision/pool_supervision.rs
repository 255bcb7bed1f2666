//! Workers of a pool are children of a supervisor, and a pool can be a child itself.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::Duration;

use crate::counters::{Books, Counter, index, pool, quiet};
use crate::executors;
use crate::support::{Gate, HANG, eventually, rounds, with_causes, within};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::spawning::StartError;
use zctor::stopping::ShutdownReason;
use zctor::{ActorPool, EventKind, Exit, ExitReason, PoolOf, ResizeError};

#[test]
fn restarted_worker_keeps_its_handle_and_messages() {
    within(30, || {
        let system = quiet();
        let mut events = system.events();
        let books = Books::default();
        let pool = Counter::pool(&system, 3, books.factory());
        let workers: Vec<_> = pool.workers().collect();
        let second = &workers[1];
        second.add(1).unwrap();
        second.crash().unwrap();
        second.add(20).unwrap();
        second.add(300).unwrap();
        assert_eq!(second.who().wait().unwrap(), (1, 2));
        assert_eq!(second.get().wait().unwrap(), 320);
        assert_eq!(pool.workers().collect::<Vec<_>>(), workers);
        let info = &pool.which_children()[1];
        assert_eq!(
            info.to_string(),
            format!(
                "worker[1]: Counter{}, permanent worker, running, 1 restart",
                second.id()
            )
        );
        assert_eq!((info.incarnation(), info.restarts()), (2, 1));
        assert_eq!(books.made.load(SeqCst), 4);
        // The worker is permanent: it is restarted after a stop and a kill.
        second.stop();
        eventually("restarted", || pool.which_children()[1].incarnation() == 3);
        second.kill();
        eventually("restarted", || pool.which_children()[1].incarnation() == 4);
        assert_eq!(pool.which_children()[1].restarts(), 3);
        assert_eq!(second.who().wait().unwrap(), (1, 4));
        system.shutdown().wait().unwrap();
        let mut starts = Vec::new();
        while let Some(event) = events.next().wait().unwrap() {
            if let EventKind::ChildStarted { child, .. } = event.kind() {
                starts.push(child.to_string());
            }
        }
        let [a, b, c] = ["worker[0]", "worker[1]", "worker[2]"];
        assert_eq!(starts, [a, b, c, b, b, b]);
    });
}

/// A stop before the first start still applies: queued messages are handled, later ones are
/// refused, and the worker is restarted as usual.
#[test]
fn worker_stopped_before_its_start_stops_after_it() {
    within(60, || {
        for seed in 0..200 {
            let sim = Sim::new(seed);
            let books = Books::default();
            let pool = Counter::pool(sim.system(), 3, books.factory());
            let second = pool.workers().nth(1).unwrap();
            second.add(1).unwrap();
            second.stop();
            assert!(second.add(20).is_err(), "its door is closed");
            sim.block_on(async {
                pool.started().await.unwrap();
                while pool.which_children()[1].restarts() == 0 {
                    sim.system().sleep(Duration::from_millis(1)).await;
                }
                assert_eq!(second.who().await.unwrap(), (1, 2), "seed {seed}");
                // The stopped state has handled the message.
                assert_eq!((books.handled(), second.get().await.unwrap()), (1, 0));
            })
            .unwrap();
            assert_eq!(pool.which_children()[1].restarts(), 1);
            assert_eq!(pool.workers().nth(1).unwrap(), second);
        }
    });
}

/// The pool starts another worker in its place.
#[test]
fn worker_killed_before_its_start_is_replaced() {
    within(60, || {
        for seed in 0..200 {
            let sim = Sim::new(seed);
            let pool = Counter::pool(sim.system(), 3, Books::default().factory());
            let second = pool.workers().nth(1).unwrap();
            second.add(1).unwrap();
            second.kill();
            assert!(!second.is_alive());
            assert_eq!(second.dropped(), 1);
            sim.block_on(pool.started()).unwrap().unwrap();
            let other = pool.workers().nth(1).unwrap();
            assert_ne!(other, second);
            assert_eq!(sim.block_on(other.who()).unwrap().unwrap(), (1, 1));
            assert_eq!(pool.len(), 3);
        }
    });
}

/// No timing of the kill loses it.
#[test]
fn worker_killed_during_its_start_ends() {
    within(120, || {
        let builder = executors::builder_with(2).quiet();
        let system = builder.shutdown_limit(HANG).build().unwrap();
        for round in 0..rounds(20_000) {
            let pool = Counter::pool_builder(Books::default().factory())
                .max_restarts(1_000)
                .spawn(&system)
                .unwrap();
            let first = pool.next();
            for _ in 0..round % 200 {
                std::hint::spin_loop();
            }
            first.kill();
            // The worker was replaced or restarted, or its pool did not start.
            let ended = || !first.is_alive() || !pool.is_alive();
            let restarted = || pool.which_children()[0].restarts() > 0;
            eventually("it has ended", || ended() || restarted());
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_ends_with_a_reason_at_its_restart_limit() {
    within(30, || {
        let system = quiet();
        let books = Books::default();
        let pool = Counter::pool_builder(books.factory())
            .size(3)
            .max_restarts(2)
            .within(Duration::from_secs(60))
            .spawn(&system)
            .unwrap();
        let worker = pool.next();
        for incarnation in 2..=3 {
            worker.crash().unwrap();
            assert_eq!(worker.who().wait().unwrap().1, incarnation);
        }
        assert!(pool.is_alive());
        let other = pool.next();
        other.crash().unwrap();
        let reason = pool.stopped().wait().unwrap();
        let ExitReason::ShutdownFor(why) = reason else {
            panic!("{reason}")
        };
        let ShutdownReason::GaveUp {
            child,
            max_restarts,
            ..
        } = *why
        else {
            panic!("{why}")
        };
        assert_eq!((child.as_str(), max_restarts), ("worker[1]", 2));
        assert!(!pool.is_alive());
        assert!(pool.workers().all(|worker| !worker.is_alive()));
        assert!(pool.next().add(1).is_err());
        assert!(pool.next().get().wait().unwrap_err().is_stopped());
        let error = pool.resize(4).wait().unwrap_err();
        assert_eq!(error.to_string(), "ActorPool#1 has stopped");
        assert_eq!(books.made.load(SeqCst), books.gone.load(SeqCst));
        assert_eq!(system.actor_count(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_ends_if_a_worker_does_not_start() {
    within(30, || {
        let system = quiet();
        let books = Books::default();
        books.failures.store(1, SeqCst);
        let pool = Counter::pool(&system, 3, books.factory());
        let error = pool.started().wait().unwrap_err();
        assert!(matches!(error, StartError::Crashed(_)), "{error}");
        assert!(error.to_string().contains("`worker[0]`"), "{error}");
        assert!(
            with_causes(error.clone()).contains("not today"),
            "{error:?}"
        );
        pool.stopped().wait().unwrap();
        assert_eq!(system.actor_count(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn panic_in_the_factory_counts_as_failed_start() {
    within(30, || {
        let system = quiet();
        let mut factory = Books::default().factory();
        let mut calls = 0;
        let pool = Counter::pool(&system, 2, move |index| {
            calls += 1;
            assert!(calls != 3, "no more");
            factory(index)
        });
        let worker = pool.next();
        worker.crash().unwrap();
        // The restart fails, and is retried once.
        assert_eq!(worker.who().wait().unwrap(), (0, 2));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn blocked_worker_is_replaced() {
    within(60, || {
        let system = executors::builder_with(2)
            .quiet()
            .blocked_after(Duration::from_millis(20))
            .grace(Duration::from_millis(20))
            .build()
            .unwrap();
        let pool = pool(&system, 2);
        let stuck = pool.next();
        let gate = Gate::default();
        stuck.hold(gate.clone()).unwrap();
        gate.await_arrival();
        stuck.kill();
        stuck.stopped().wait().unwrap();
        eventually("another has its place", || {
            pool.workers().next().is_some_and(|first| first != stuck)
        });
        assert_eq!(pool.len(), 2);
        for _ in 0..4 {
            assert_ne!(pool.next(), stuck);
            pool.next().add(1).unwrap();
        }
        assert_eq!(index(&pool.workers().next().unwrap()), 0);
        gate.open();
        system.shutdown().wait().unwrap();
    });
}

// ---- pools as children

#[supervisor(max_restarts = 3)]
enum Bank {
    #[child]
    Tellers(PoolOf<Counter>),
    #[child(dynamic)]
    Branch(PoolOf<Counter>, usize),
}

struct Building {
    books: Books,
    size: usize,
    most: u32,
    bounded: bool,
}

impl BankChildren for Building {
    fn tellers(&mut self, _: &BankHandle) -> Child<PoolOf<Counter>> {
        let builder = Counter::pool_builder(self.books.factory());
        let builder = builder.size(self.size).max_restarts(self.most);
        match self.bounded {
            true => builder.mailbox(4).child(),
            false => builder.child(),
        }
    }
    fn branch(&mut self, _: &BankHandle, value: usize) -> Child<PoolOf<Counter>> {
        Counter::pool_builder(self.books.factory())
            .size(value)
            .child()
    }
}

fn building(size: usize) -> Building {
    Building {
        books: Books::default(),
        size,
        most: 0,
        bounded: false,
    }
}

#[test]
fn pool_can_be_a_declared_child() {
    within(30, || {
        let system = quiet();
        let plan = building(3);
        let books = plan.books.clone();
        let bank = Bank::start(&system, plan).wait().unwrap();
        let tellers = bank.tellers();
        assert_eq!(tellers.len(), 3);
        assert_eq!(
            bank.running_tree().to_string(),
            "\
Bank#1: running, one_for_one, max 3 restarts within 60s
└── tellers: ActorPool#2, running, permanent, shutdown infinity, one_for_one, max 0 restarts within 60s
    ├── worker[0]: Counter#3, running, permanent, shutdown 5s
    ├── worker[1]: Counter#4, running, permanent, shutdown 5s
    └── worker[2]: Counter#5, running, permanent, shutdown 5s"
        );
        // The pool reaches its restart limit, and is restarted with its handles and queued
        // messages.
        let workers: Vec<_> = tellers.workers().collect();
        let gate = Gate::default();
        workers[1].hold(gate.clone()).unwrap();
        workers[1].add(7).unwrap();
        workers[0].crash().unwrap();
        workers[0].add(1).unwrap();
        gate.open();
        assert_eq!(workers[0].get().wait().unwrap(), 1);
        workers[1].get().wait().unwrap();
        assert_eq!(books.handled(), 2);
        assert_eq!(bank.tellers(), tellers);
        assert_eq!(tellers.workers().collect::<Vec<_>>(), workers);
        assert_eq!(bank.which_children()[0].restarts(), 1);
        // After a restart, a resized pool has all its workers.
        tellers.resize(5).wait().unwrap();
        let workers: Vec<_> = tellers.workers().collect();
        workers[4].crash().unwrap();
        workers[4].add(9).unwrap();
        assert_eq!(workers[4].get().wait().unwrap(), 9);
        assert_eq!(tellers.len(), 5);
        bank.stop();
        bank.stopped().wait().unwrap();
        assert!(!tellers.is_alive());
        assert_eq!(system.actor_count(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[actor]
enum Sleeper {
    #[reply(usize)]
    Wake,
}

struct Bed {
    index: usize,
    hangs: bool,
}

#[handlers]
impl SleeperActor for Bed {
    async fn on_start(&mut self) -> Result<(), Failure> {
        if self.hangs {
            std::future::pending::<()>().await;
        }
        Ok(())
    }
    fn wake(&self) -> usize {
        self.index
    }
}

#[supervisor]
enum Dorm {
    #[child]
    Beds(PoolOf<Sleeper>),
}

/// Number of starts of the third worker that hang.
struct House(Arc<AtomicU64>);

impl DormChildren for House {
    fn beds(&mut self, _: &DormHandle) -> Child<PoolOf<Sleeper>> {
        let hanging = Arc::clone(&self.0);
        let less = |left: u64| left.checked_sub(1);
        let bed = move |index| Bed {
            index,
            hangs: index == 2 && hanging.try_update(SeqCst, SeqCst, less).is_ok(),
        };
        let limit = Duration::from_millis(20);
        Sleeper::pool_builder(bed).size(2).shutdown(limit).child()
    }
}

/// Workers that had not started yet start with the next incarnation of the pool.
#[test]
fn pool_killed_during_growth_has_its_new_size_after_restart() {
    within(30, || {
        let system = quiet();
        let hanging = Arc::new(AtomicU64::new(1));
        let house = House(Arc::clone(&hanging));
        let dorm = Dorm::start(&system, house).wait().unwrap();
        let beds = dorm.beds();
        let grown = beds.clone();
        let resize = thread::spawn(move || grown.resize(4).wait());
        eventually("the third hangs", || hanging.load(SeqCst) == 0);
        beds.actor().kill();
        let error = resize.join().unwrap().unwrap_err();
        assert!(matches!(error, ResizeError::Stopped { .. }), "{error}");
        eventually("all have started", || beds.len() == 4);
        let woken: Vec<_> = beds
            .workers()
            .map(|bed| bed.wake().wait().unwrap())
            .collect();
        assert_eq!(woken, [0, 1, 2, 3]);
        assert_eq!(dorm.which_children()[0].restarts(), 1);
        let last = &beds.which_children()[3];
        assert_eq!((last.incarnation(), last.restarts()), (1, 0));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_can_be_a_dynamic_child() {
    within(30, || {
        let system = quiet();
        let bank = Bank::start(&system, building(1)).wait().unwrap();
        let branch = bank.start_branch(4).wait().unwrap();
        assert_eq!(branch.len(), 4);
        branch.next().crash().unwrap();
        assert_eq!(
            branch.workers().next().unwrap().who().wait().unwrap(),
            (0, 2)
        );
        let books = Books::default();
        let extra = Counter::pool_builder(books.factory()).size(2).child();
        let extra = bank.start_child("extra", extra).wait().unwrap();
        assert_eq!(extra.len(), 2);
        for size in [0, usize::MAX] {
            let error = with_causes(bank.start_branch(size).wait().unwrap_err());
            let expected = format!("at least one worker, and at most 100,000, not {size}");
            assert!(error.contains(&expected), "{error}");
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_as_child_accepts_messages_before_its_start() {
    within(30, || {
        let system = quiet();
        let plan = Building {
            bounded: true,
            ..building(2)
        };
        let error = Bank::start(&system, plan).wait().unwrap_err();
        assert!(
            with_causes(error.clone()).contains("`#[child(mailbox = 4)]`"),
            "{error}"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn tree_output_shows_pools_and_their_workers() {
    assert_eq!(
        Bank::tree().to_string(),
        "\
Bank: one_for_one, max 3 restarts within 60s
├── tellers: ActorPool, permanent, shutdown infinity, one_for_one, max 3 restarts within 60s
│   └── worker ×1: Counter, permanent, shutdown 5s
└── branch: ActorPool, dynamic, temporary, shutdown infinity, one_for_one, max 3 restarts within 60s
    └── worker ×1: Counter, permanent, shutdown 5s"
    );
}

#[actor]
enum Manager {
    #[reply(ActorPool<Counter>)]
    Pool,
}

struct Desk(Books);

#[handlers]
impl ManagerActor for Desk {
    fn pool(&mut self, ctx: &mut Context<Manager>) -> Result<ActorPool<Counter>, Failure> {
        let pool = Counter::pool_builder(self.0.factory()).size(3).child();
        Ok(ctx.spawn_child(pool)?)
    }
}

#[test]
fn pool_can_be_a_child_of_any_actor() {
    within(30, || {
        let system = quiet();
        let books = Books::default();
        let manager = Manager::spawn(&system, Desk(books.clone()));
        let pool = manager.pool().wait().unwrap();
        // The first worker handles messages that were sent before its start.
        pool.next().add(1).unwrap();
        pool.started().wait().unwrap();
        assert_eq!(pool.len(), 3);
        drop(manager);
        pool.stopped().wait().unwrap();
        assert_eq!(books.handled(), 1);
        assert_eq!(books.made.load(SeqCst), books.gone.load(SeqCst));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_can_be_monitored() {
    #[actor]
    enum Watcher {
        Watch(ActorPool<Counter>),
        #[internal]
        Gone(Exit),
        #[reply(Vec<String>)]
        Seen,
    }
    struct Eyes(Vec<String>);
    #[handlers]
    impl WatcherActor for Eyes {
        fn watch(&mut self, value: ActorPool<Counter>, ctx: &mut Context<Watcher>) {
            ctx.monitor(value.actor(), Watcher::Gone);
        }
        fn gone(&mut self, value: Exit) {
            self.0.push(value.to_string());
        }
        fn seen(&self) -> Vec<String> {
            self.0.clone()
        }
    }
    within(30, || {
        let system = quiet();
        let books = Books::default();
        let pool = Counter::pool_builder(books.factory())
            .max_restarts(0)
            .spawn(&system)
            .unwrap();
        let watcher = Watcher::spawn(&system, Eyes(Vec::new()));
        watcher.watch(pool.clone()).unwrap();
        pool.next().crash().unwrap();
        pool.stopped().wait().unwrap();
        eventually("told", || !watcher.seen().wait().unwrap().is_empty());
        let seen = watcher.seen().wait().unwrap();
        assert_eq!(seen.len(), 1);
        assert!(
            seen[0].starts_with("ActorPool#1: was shut down: gave up, as more than 0"),
            "{seen:?}"
        );
        system.shutdown().wait().unwrap();
    });
}
