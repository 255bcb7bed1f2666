//! Strategies `one_for_all` and `rest_for_one`: stopped siblings, the order, and their messages.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::crew::{Hand, HandHandle, Log, Worker};
use crate::executors;
use crate::support::{Gate, eventually, within};
use zctor::ExitReason;
use zctor::prelude::*;
use zctor::supervising::ChildState;

const HOUR: Duration = Duration::from_secs(3600);

#[supervisor(strategy = one_for_all, max_restarts = 20)]
enum All {
    #[child]
    A(Hand),
    #[child(restart = transient)]
    B(Hand),
    #[child(restart = temporary)]
    C(Hand),
    #[child]
    D(Hand),
}

#[supervisor(strategy = rest_for_one, max_restarts = 20)]
enum Rest {
    #[child]
    A(Hand),
    #[child(restart = transient)]
    B(Hand),
    #[child(restart = temporary)]
    C(Hand),
    #[child]
    D(Hand),
}

struct Four {
    log: Log,
    failures: Arc<Mutex<u32>>,
}

impl Four {
    fn new(log: &Log) -> Four {
        Four {
            log: log.clone(),
            failures: Arc::default(),
        }
    }

    fn hand(&self, name: &str) -> Child<Hand> {
        Hand::child(Worker::new(name, &self.log))
    }

    fn failing(&self, name: &str) -> Child<Hand> {
        Hand::child(Worker::new(name, &self.log).failing(&self.failures))
    }
}

impl AllChildren for Four {
    fn a(&mut self, _: &AllHandle) -> Child<Hand> {
        self.hand("a")
    }
    fn b(&mut self, _: &AllHandle) -> Child<Hand> {
        self.failing("b")
    }
    fn c(&mut self, _: &AllHandle) -> Child<Hand> {
        self.hand("c")
    }
    fn d(&mut self, _: &AllHandle) -> Child<Hand> {
        self.hand("d")
    }
}

impl RestChildren for Four {
    fn a(&mut self, _: &RestHandle) -> Child<Hand> {
        self.hand("a")
    }
    fn b(&mut self, _: &RestHandle) -> Child<Hand> {
        self.failing("b")
    }
    fn c(&mut self, _: &RestHandle) -> Child<Hand> {
        self.hand("c")
    }
    fn d(&mut self, _: &RestHandle) -> Child<Hand> {
        self.hand("d")
    }
}

/// Returns the log without the drops, when all of `hands` have answered.
fn told(log: &Log, hands: &[HandHandle]) -> Vec<String> {
    for hand in hands {
        hand.ping().wait().unwrap();
    }
    let mut all = log.take();
    all.retain(|line| !line.starts_with("drop"));
    all
}

#[test]
fn one_for_all_stops_in_reverse_and_starts_in_order() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let all = All::start(&system, Four::new(&log)).wait().unwrap();
        log.take();
        let temporary = all.c();
        all.b().panic().unwrap();
        let told = told(&log, &[all.b(), all.a(), all.d()]);
        assert_eq!(
            told,
            [
                "stop d", "stop c", "stop a", "start a", "start b", "start d"
            ],
            "c is temporary"
        );
        assert!(!temporary.is_alive());
        let names: Vec<_> = all
            .which_children()
            .iter()
            .map(|child| child.name().to_string())
            .collect();
        assert_eq!(names, ["a", "b", "d"]);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn rest_for_one_leaves_earlier_siblings_running() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let rest = Rest::start(&system, Four::new(&log)).wait().unwrap();
        log.take();
        rest.b().panic().unwrap();
        assert_eq!(
            told(&log, &[rest.b(), rest.d()]),
            ["stop d", "stop c", "start b", "start d"]
        );
        rest.d().panic().unwrap();
        assert_eq!(told(&log, &[rest.d()]), ["start d"]);
        rest.a().panic().unwrap();
        assert_eq!(
            told(&log, &[rest.a(), rest.b(), rest.d()]),
            ["stop d", "stop b", "start a", "start b", "start d"]
        );
        assert_eq!(rest.a().incarnation().wait().unwrap(), 2);
        assert_eq!(rest.d().incarnation().wait().unwrap(), 4);
        system.shutdown().wait().unwrap();
    });
}

/// A stop for a group restart interrupts the current handler, and keeps the queued messages.
#[test]
fn group_restart_keeps_queued_messages() {
    within(30, || {
        let system = executors::builder_with(2).build().unwrap();
        let log = Log::default();
        let all = All::start(&system, Four::new(&log)).wait().unwrap();
        let (a, d) = (all.a(), all.d());
        // d is busy, and has further messages queued, when a crashes.
        d.block(Duration::from_secs(1)).unwrap();
        for n in 0..1000 {
            d.note(format!("d {n}")).unwrap();
        }
        a.panic().unwrap();
        for n in 0..1000 {
            a.note(format!("a {n}")).unwrap();
        }
        for hand in [&a, &d] {
            hand.ping().wait().unwrap();
        }
        assert_eq!(a.incarnation().wait().unwrap(), 2);
        assert_eq!(d.incarnation().wait().unwrap(), 2);
        let lines = log.take();
        for who in ["a ", "d "] {
            let notes: Vec<_> = lines.iter().filter(|line| line.starts_with(who)).collect();
            let expected: Vec<_> = (0..1000).map(|n| format!("{who}{n}")).collect();
            assert_eq!(notes, expected.iter().collect::<Vec<_>>());
        }
        let before_the_end = lines.iter().position(|line| line == "stop d").unwrap();
        let first = lines.iter().position(|line| line == "d 0").unwrap();
        assert!(before_the_end < first, "it stopped with its mail unread");
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn group_restart_starts_ended_and_terminated_siblings() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let all = All::start(&system, Four::new(&log)).wait().unwrap();
        let (b, d) = (all.b(), all.d());
        b.leave().unwrap();
        b.stopped().wait().unwrap();
        all.terminate_child(AllChild::D).wait().unwrap();
        assert!(!d.is_alive());
        let counts = all.count_children();
        assert_eq!((counts.specs(), counts.active()), (4, 2));
        log.take();
        all.a().panic().unwrap();
        all.a().ping().wait().unwrap();
        eventually("all but the temporary one run", || {
            all.count_children().active() == 3
        });
        let told = told(&log, &[all.b(), all.d()]);
        assert_eq!(told, ["stop c", "start a", "start b", "start d"]);
        assert!(!b.is_alive() && !d.is_alive(), "they are other actors");
        assert_eq!(all.count_children().active(), 3);
        system.shutdown().wait().unwrap();
    });
}

/// As in OTP, `rest_for_one` continues with the child that failed, and `one_for_all` starts again
/// from the beginning.
#[test]
fn failed_group_restart_is_retried() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let four = Four::new(&log);
        let failures = Arc::clone(&four.failures);
        let rest = Rest::start(&system, four).wait().unwrap();
        log.take();
        *failures.lock().unwrap() = 2;
        rest.a().panic().unwrap();
        assert_eq!(
            told(&log, &[rest.a(), rest.d(), rest.b()]),
            [
                "stop d", "stop c", "stop b", "start a", "failed b", "failed b", "start b",
                "start d"
            ]
        );
        let four = Four::new(&log);
        let failures = Arc::clone(&four.failures);
        let all = All::start(&system, four).wait().unwrap();
        log.take();
        *failures.lock().unwrap() = 1;
        all.d().panic().unwrap();
        assert_eq!(
            told(&log, &[all.d(), all.a()]),
            [
                "stop c", "stop b", "stop a", "start a", "failed b", "stop a", "start a",
                "start b", "start d"
            ]
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn hanging_child_is_killed_in_a_group_restart() {
    #[supervisor(strategy = one_for_all)]
    enum Pair {
        #[child(shutdown = "50ms")]
        Slow(Hand),
        #[child(shutdown = brutal)]
        Brutal(Hand),
        #[child]
        Quick(Hand),
    }
    struct Two(Log);
    impl PairChildren for Two {
        fn slow(&mut self, _: &PairHandle) -> Child<Hand> {
            Hand::child(Worker::new("slow", &self.0))
        }
        fn brutal(&mut self, _: &PairHandle) -> Child<Hand> {
            Hand::child(Worker::new("brutal", &self.0))
        }
        fn quick(&mut self, _: &PairHandle) -> Child<Hand> {
            Hand::child(Worker::new("quick", &self.0))
        }
    }
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let pair = Pair::start(&system, Two(log.clone())).wait().unwrap();
        log.take();
        let (slow, brutal) = (pair.slow(), pair.brutal());
        let asked = slow.ping().send();
        asked.wait().unwrap();
        slow.hang().unwrap();
        eventually("it hangs", || slow.stats().handled() == 2);
        slow.note("slow's mail".into()).unwrap();
        pair.quick().panic().unwrap();
        let mut told = told(&log, &[pair.quick(), slow.clone(), brutal]);
        told.retain(|line| line != "slow's mail");
        assert_eq!(
            told,
            ["start slow", "start brutal", "start quick"],
            "both were killed, so that neither ran `on_stop`"
        );
        assert_eq!(slow.incarnation().wait().unwrap(), 2);
        system.shutdown().wait().unwrap();
    });
}

/// Neither a group restart nor a stop waits longer than the child's limit.
#[test]
fn blocked_child_is_replaced_in_a_group_restart() {
    #[supervisor(strategy = one_for_all)]
    enum Pair {
        #[child(shutdown = "50ms")]
        Stubborn(Hand),
        #[child]
        Quick(Hand),
    }
    struct Two(Log);
    impl PairChildren for Two {
        fn stubborn(&mut self, _: &PairHandle) -> Child<Hand> {
            Hand::child(Worker::new("stubborn", &self.0))
        }
        fn quick(&mut self, _: &PairHandle) -> Child<Hand> {
            Hand::child(Worker::new("quick", &self.0))
        }
    }
    within(60, || {
        let grace = Duration::from_millis(50);
        // Tokio does not replace a blocked worker, so there it needs one to spare.
        let workers = 2 + usize::from(executors::is_on_tokio());
        let system = executors::builder_with(workers)
            .grace(grace)
            .build()
            .unwrap();
        let log = Log::default();
        let pair = Pair::start(&system, Two(log.clone())).wait().unwrap();
        let stubborn = pair.stubborn();
        stubborn.block(HOUR).unwrap();
        eventually("it blocks", || {
            log.take().contains(&"block stubborn".to_owned())
        });
        pair.quick().panic().unwrap();
        assert_eq!(pair.quick().incarnation().wait().unwrap(), 2);
        // A new actor replaces the child, whose handle is dead.
        eventually("another one", || pair.stubborn().ping().wait().is_ok());
        assert!(!stubborn.is_alive() && pair.stubborn() != stubborn);
        pair.stubborn().block(HOUR).unwrap();
        pair.stop();
        pair.stopped().wait().unwrap();
        assert!(system.shutdown().wait().is_ok());
    });
}

/// The stopping child does not wait for its sibling, because that one waits for it to stop.
#[test]
fn siblings_that_wait_for_each_other_restart_without_delay() {
    #[actor(mailbox = 1)]
    enum Store {
        Wait(Gate),
        #[priority(high)]
        Crash,
        #[reply(u32)]
        Get,
        Put(u32),
    }
    struct Shelf;
    #[handlers]
    impl StoreActor for Shelf {
        fn wait(&mut self, value: Gate) {
            value.pass();
        }
        fn crash(&mut self) -> Result<(), Failure> {
            Err(Failure::msg("fallen over"))
        }
        fn get(&self) -> u32 {
            7
        }
        fn put(&mut self, _value: u32) {}
    }
    #[actor]
    enum Till {
        #[reply(String)]
        AskIt(Gate),
        #[reply(String)]
        Fill(Gate),
    }
    struct Drawer(StoreHandle);
    #[handlers]
    impl TillActor for Drawer {
        async fn ask_it(&mut self, value: Gate) -> String {
            value.arrive();
            self.0
                .get()
                .await
                .map_or_else(|error| error.to_string(), |n| n.to_string())
        }
        async fn fill(&mut self, value: Gate) -> String {
            let first = self.0.put(1).await;
            value.arrive();
            let second = self.0.put(2).await;
            format!("{} {}", first.is_ok(), second.is_ok())
        }
    }
    #[supervisor(strategy = rest_for_one)]
    enum Shop {
        #[child(shutdown = "1h")]
        Store(Store),
        #[child(shutdown = "1h")]
        Till(Till),
    }
    struct Both;
    impl ShopChildren for Both {
        fn store(&mut self, _: &ShopHandle) -> Child<Store> {
            Store::child(Shelf)
        }
        fn till(&mut self, shop: &ShopHandle) -> Child<Till> {
            Till::child(Drawer(shop.store()))
        }
    }
    within(60, || {
        let system = executors::builder_with(3).build().unwrap();
        let shop = Shop::start(&system, Both).wait().unwrap();
        let (store, till) = (shop.store(), shop.till());
        for (ask, restarts) in [(true, 1), (false, 2)] {
            let (gate, asked) = (Gate::default(), Gate::default());
            store.wait(gate.clone()).wait().unwrap();
            gate.await_arrival();
            let answer = match ask {
                true => till.ask_it(asked.clone()).send(),
                false => till.fill(asked.clone()).send(),
            };
            asked.await_arrival();
            std::thread::sleep(Duration::from_millis(20));
            store.crash().unwrap();
            gate.open();
            let answer = answer.wait().unwrap();
            match ask {
                true => assert!(answer.contains("has stopped"), "{answer}"),
                false => assert_eq!(answer, "true false"),
            }
            assert_eq!(store.get().wait().unwrap(), 7);
            // Before the store blocks again: on tokio, the supervisor that it has woken would wait for its worker.
            eventually("the till was restarted too", || {
                shop.which_children()[1].restarts() == restarts
            });
        }
        system.shutdown().wait().unwrap();
    });
}

/// The final stop handles queued messages, within the limit.
#[test]
fn final_stop_handles_queued_messages() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let all = All::start(&system, Four::new(&log)).wait().unwrap();
        log.take();
        let a = all.a();
        a.block(Duration::from_millis(20)).unwrap();
        for n in 0..100 {
            a.note(format!("{n}")).unwrap();
        }
        all.stop();
        all.stopped().wait().unwrap();
        let lines = log.take();
        let notes = lines.iter().filter(|line| line.parse::<u32>().is_ok());
        assert_eq!(notes.count(), 100);
        assert!(matches!(a.stopped().wait().unwrap(), ExitReason::Shutdown));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn terminated_child_is_not_restarted_after_a_crash() {
    within(30, || {
        let system = executors::system();
        let log = Log::default();
        let rest = Rest::start(&system, Four::new(&log)).wait().unwrap();
        rest.terminate_child(RestChild::A).wait().unwrap();
        rest.terminate_child(RestChild::A).wait().unwrap();
        log.take();
        rest.b().panic().unwrap();
        assert_eq!(
            told(&log, &[rest.b(), rest.d()]),
            ["stop d", "stop c", "start b", "start d"]
        );
        let children = rest.which_children();
        assert_eq!(children[0].state(), ChildState::Stopped);
        eventually("three are left", || rest.which_children().len() == 3);
        system.shutdown().wait().unwrap();
    });
}
