//! States that a future creates: it may wait, and it may fail.

use std::future::{Future, pending};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::actors::{Idler, IdlerActor};
use crate::executors;
use crate::support::{eventually, with_causes, within};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::spawning::StartError;
use zctor::stopping::Place;
use zctor::supervising::Restart;
use zctor::{ChildError, Exit, ExitReason, NotSpawned};

#[actor]
enum Store {
    Put(u32),
    #[reply(u32)]
    Sum,
    Break,
}

#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    pub(crate) fn add(&self, entry: impl Into<String>) {
        self.0.lock().unwrap().push(entry.into());
    }
    pub(crate) fn entries(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock().unwrap())
    }
}

struct Disk {
    sum: u32,
    log: Log,
}

#[handlers]
impl StoreActor for Disk {
    fn on_start(&mut self) {
        self.log.add("on_start");
    }
    fn on_restart(&mut self, previous: Exit) {
        self.log
            .add(format!("on_restart after {}", previous.reason()));
    }
    fn put(&mut self, value: u32) {
        self.log.add(format!("put {value}"));
        self.sum += value;
    }
    fn sum(&self) -> u32 {
        self.sum
    }
    fn r#break(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("broken"))
    }
    fn on_stop(&mut self) {
        self.log.add("on_stop");
    }
}

async fn open(log: Log) -> io::Result<Disk> {
    log.add("open");
    Ok(Disk { sum: 0, log })
}

fn not_found() -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, "no disk")
}

/// Reports its drop.
struct Guard(Sender<&'static str>);

impl Drop for Guard {
    fn drop(&mut self) {
        let _ = self.0.send("dropped");
    }
}

/// Never completes.
async fn never<T>(held: T) -> io::Result<Disk> {
    let _held = held;
    pending().await
}

fn quiet() -> System {
    executors::builder().quiet().build().unwrap()
}

#[test]
fn messages_wait_for_the_state() {
    within(10, || {
        let system = executors::system();
        let log = Log::default();
        let (open_it, opened) = oneshot();
        let store = Store::spawn_from(&system, {
            let log = log.clone();
            async move {
                opened.await;
                open(log).await
            }
        });
        store.put(1).unwrap();
        store.put(2).unwrap();
        open_it();
        assert_eq!(store.sum().wait().unwrap(), 3);
        assert_eq!(log.entries(), ["open", "on_start", "put 1", "put 2"]);
        system.shutdown().wait().unwrap();
        assert_eq!(log.entries(), ["on_stop"]);
    });
}

/// A switch, and a future that completes when it is on.
fn oneshot() -> (impl FnOnce() + Send, impl Future<Output = ()> + Send) {
    let state = Arc::new(Mutex::new((false, None::<std::task::Waker>)));
    let shared = Arc::clone(&state);
    let send = move || {
        let waker = {
            let mut state = shared.lock().unwrap();
            state.0 = true;
            state.1.take()
        };
        waker.into_iter().for_each(std::task::Waker::wake);
    };
    let receive = std::future::poll_fn(move |cx| {
        let mut state = state.lock().unwrap();
        if state.0 {
            return std::task::Poll::Ready(());
        }
        state.1 = Some(cx.waker().clone());
        std::task::Poll::Pending
    });
    (send, receive)
}

#[test]
fn failed_future_is_a_failed_start_with_its_error() {
    within(10, || {
        let system = quiet();
        let store = Store::spawn_from(&system, async { Err::<Disk, _>(not_found()) });
        let error = store.started().wait().unwrap_err();
        assert_eq!(
            with_causes(error.clone()),
            "the actor Store#1 did not start: crashed in the future that makes its state: no disk"
        );
        let StartError::Crashed(crash) = error else {
            panic!("{error}")
        };
        assert_eq!(crash.place(), Place::State);
        assert!(!crash.is_panic());
        assert!(store.sum().wait().is_err());
        assert!(matches!(store.stopped().wait(), Ok(ExitReason::Crashed(_))));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn panic_in_the_future_names_its_place() {
    within(10, || {
        let system = quiet();
        let store = Store::spawn_from(&system, async {
            match true {
                true => panic!("head crash"),
                false => Ok::<Disk, Failure>(Disk {
                    sum: 0,
                    log: Log::default(),
                }),
            }
        });
        assert_eq!(
            with_causes(store.started().wait().unwrap_err()),
            "the actor Store#1 did not start: crashed in the future that makes its state: panicked: head crash"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn crash_in_on_start_names_on_start_and_not_the_future() {
    struct Bulb;
    #[handlers]
    impl IdlerActor for Bulb {
        fn on_start(&mut self) {
            panic!("burnt out")
        }
        fn nothing(&mut self) {}
    }
    within(10, || {
        let system = quiet();
        let lamp = Idler::spawn_from(&system, async { Ok::<_, Failure>(Bulb) });
        let Err(StartError::Crashed(crash)) = lamp.started().wait() else {
            panic!("it started")
        };
        assert_eq!(crash.place(), Place::Start);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn kill_drops_the_future() {
    within(10, || {
        let system = quiet();
        let (sender, dropped) = channel();
        let store = Store::spawn_from(&system, never(Guard(sender)));
        store.put(1).unwrap();
        store.kill();
        assert_eq!(dropped.recv(), Ok("dropped"));
        assert!(matches!(store.stopped().wait(), Ok(ExitReason::Killed)));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn kill_during_a_poll_of_the_future_is_no_orderly_exit() {
    within(120, || {
        let system = quiet();
        for _ in 0..300 {
            let (polled, polls) = std::sync::mpsc::sync_channel(1);
            let (sender, _dropped) = channel();
            let mut state = Box::pin(never(Guard(sender)));
            // It wakes itself, so the kill often comes in the middle of a poll.
            let restless = std::future::poll_fn(move |cx| {
                let _ = polled.try_send(());
                cx.waker().wake_by_ref();
                state.as_mut().poll(cx)
            });
            let store = Store::spawn_from(&system, restless);
            polls.recv().unwrap();
            store.kill();
            assert!(matches!(store.stopped().wait(), Ok(ExitReason::Killed)));
        }
    });
}

#[test]
fn stop_drops_the_future_when_no_message_waits() {
    within(10, || {
        let system = quiet();
        let (sender, dropped) = channel();
        let store = Store::spawn_from(&system, never(Guard(sender)));
        store.stop();
        assert_eq!(dropped.recv(), Ok("dropped"));
        assert!(matches!(store.stopped().wait(), Ok(ExitReason::Normal)));
        assert_eq!(
            store.started().wait().unwrap_err().to_string(),
            "the actor Store#1 did not start: stopped"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_drops_the_future_when_no_message_waits() {
    within(10, || {
        let system = quiet();
        let (sender, dropped) = channel();
        let store = Store::spawn_from(&system, never(Guard(sender)));
        system.shutdown().wait().unwrap();
        assert_eq!(dropped.recv(), Ok("dropped"));
        assert!(!store.is_alive());
    });
}

#[test]
fn future_completes_although_the_last_handle_is_dropped() {
    within(10, || {
        let (system, log) = (quiet(), Log::default());
        let (open_it, opened) = oneshot();
        let state = open(log.clone());
        let store = Store::spawn_from(&system, async move {
            opened.await;
            state.await
        });
        let stopped = store.stopped();
        drop(store);
        open_it();
        assert!(stopped.wait().unwrap().is_orderly());
        assert_eq!(log.entries(), ["open", "on_start", "on_stop"]);
        system.shutdown().wait().unwrap();
    });
}

/// Sends a message when it is dropped, and reports if an actor accepted it.
struct Farewell(Arc<System>, Sender<bool>);

impl Drop for Farewell {
    fn drop(&mut self) {
        let _ = self.1.send(self.0.send(Store::Put(1)).is_ok());
    }
}

/// [`System::send`] reaches an actor without handles until its mailbox is closed.
#[test]
fn mailbox_is_closed_before_the_future_is_dropped() {
    within(10, || {
        let system = Arc::new(quiet());
        let (sender, taken) = channel();
        let farewell = Farewell(Arc::clone(&system), sender);
        Store::spawn_from(&system, never(farewell)).stop();
        assert_eq!(taken.recv(), Ok(false), "the message would be lost");
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn messages_before_a_stop_are_handled() {
    within(10, || {
        let system = executors::system();
        let log = Log::default();
        for stop in [true, false] {
            let (open_it, opened) = oneshot();
            let state = open(log.clone());
            let store = Store::spawn_from(&system, async move {
                opened.await;
                state.await
            });
            store.put(5).unwrap();
            let stopped = store.stopped();
            if stop {
                store.stop();
            }
            drop(store);
            open_it();
            assert!(stopped.wait().unwrap().is_orderly());
            assert_eq!(log.entries(), ["open", "on_start", "put 5", "on_stop"]);
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn builder_sets_the_name_and_returns_a_refused_future() {
    within(10, || {
        let system = executors::system();
        let log = Log::default();
        let store = Store::builder_from(open(log.clone()))
            .name("store")
            .mailbox(2)
            .spawn(&system)
            .unwrap();
        assert_eq!((store.name(), store.capacity()), (Some("store"), Some(2)));
        assert_eq!(store.sum().wait().unwrap(), 0);
        log.entries();

        let second = Store::builder_from(open(log.clone())).name("store");
        let error = second.spawn(&system).unwrap_err();
        assert!(matches!(error.reason(), NotSpawned::NameTaken(_)));
        assert!(log.entries().is_empty());
        let third = Store::spawn_from(&system, error.into_state());
        assert_eq!(third.sum().wait().unwrap(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn future_may_block_a_dedicated_thread() {
    within(10, || {
        let system = executors::system();
        let log = Log::default();
        let first = Store::spawn_from(&system, open(log.clone()));
        first.put(4).unwrap();
        let copy = {
            let (first, log) = (first.clone(), log.clone());
            move || {
                let (first, log) = (first.clone(), log.clone());
                async move {
                    let sum = first.sum().wait()?;
                    Ok::<_, Failure>(Disk { sum, log })
                }
            }
        };
        let second = Store::builder_from(copy()).dedicated().spawn(&system);
        assert_eq!(second.unwrap().sum().wait().unwrap(), 4);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn reserved_actor_is_spawned_with_a_future() {
    within(10, || {
        let system = executors::system();
        let seat = Store::reserve(&system);
        let store = seat.handle();
        store.put(1).unwrap();
        seat.spawn_from(open(Log::default())).unwrap();
        assert_eq!(store.sum().wait().unwrap(), 1);
        system.shutdown().wait().unwrap();
        let seat = Store::reserve(&system);
        let error = seat.spawn_from(open(Log::default())).unwrap_err();
        assert_eq!(error.reason(), NotSpawned::Ended);
    });
}

#[supervisor(max_restarts = 3, within = "60s")]
enum Shop {
    #[child]
    Stock(Store),
}

struct Plan {
    log: Log,
    tries: Arc<AtomicU32>,
    /// Futures of these leaves fail.
    bad: std::ops::Range<u32>,
}

impl Plan {
    fn new(log: &Log, bad: std::ops::Range<u32>) -> Plan {
        let (log, tries) = (log.clone(), Arc::default());
        Plan { log, tries, bad }
    }
}

impl ShopChildren for Plan {
    fn stock(&mut self, _: &ShopHandle) -> Child<Store> {
        let attempt = self.tries.fetch_add(1, SeqCst);
        let fails = self.bad.contains(&attempt);
        let log = self.log.clone();
        Store::child_from(async move {
            if fails {
                log.add("fail");
                return Err(not_found());
            }
            open(log).await
        })
    }
}

#[test]
fn supervisor_does_not_start_when_the_future_of_a_child_fails() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let error = Shop::start(&system, Plan::new(&log, 0..1)).wait();
        let text = with_causes(error.unwrap_err());
        assert!(
            text.contains("stock") && text.contains("in the future that makes its state: no disk"),
            "{text}"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn supervisor_retries_when_the_future_fails_at_a_restart() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let shop = Shop::start(&system, Plan::new(&log, 1..3)).wait().unwrap();
        let stock = shop.stock();
        stock.put(1).unwrap();
        stock.r#break().unwrap();
        // Waits for the fourth state.
        assert_eq!(stock.sum().wait().unwrap(), 0);
        assert_eq!(
            log.entries(),
            [
                "open",
                "on_start",
                "put 1",
                "fail",
                "fail",
                "open",
                "on_restart after crashed in the future that makes its state: no disk",
                "on_start",
            ]
        );
        assert_eq!(shop.which_children()[0].restarts(), 3);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn supervisor_gives_up_when_the_future_fails_too_often() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let shop = Shop::start(&system, Plan::new(&log, 1..9)).wait().unwrap();
        shop.stock().r#break().unwrap();
        let ExitReason::ShutdownFor(why) = shop.stopped().wait().unwrap() else {
            panic!("it goes on")
        };
        assert!(why.to_string().contains("no disk"), "{why}");
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn closure_makes_a_future_for_each_start() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let shop = Shop::start(&system, Plan::new(&log, 0..0)).wait().unwrap();
        log.entries();
        let make = {
            let log = log.clone();
            move || open(log.clone())
        };
        let back = shop.start_child("back", Store::child_from(make)).wait();
        let back = back.unwrap();
        back.r#break().unwrap();
        assert_eq!(back.sum().wait().unwrap(), 0);
        assert_eq!(
            log.entries()
                .iter()
                .filter(|entry| *entry == "open")
                .count(),
            2
        );
        // One future makes one state.
        let once = Store::child_from(open(log.clone())).restart(Restart::Permanent);
        let error = shop.start_child("once", once).wait().unwrap_err();
        assert!(matches!(error, ChildError::OnlyOnce { .. }), "{error}");
        let once = Store::child_from(open(log.clone()));
        let once = shop.start_child("once", once).wait().unwrap();
        assert_eq!(once.sum().wait().unwrap(), 0);
        system.shutdown().wait().unwrap();
    });
}

#[supervisor]
enum Tree {
    #[child]
    Branch(Shop),
}

/// The future of the leaf's second state never completes.
#[derive(Clone)]
struct Slow {
    starts: Arc<AtomicU32>,
    dropped: Sender<&'static str>,
}

impl TreeChildren for Slow {
    fn branch(&mut self, _: &TreeHandle) -> Child<Shop> {
        Shop::child(self.clone())
    }
}

impl ShopChildren for Slow {
    fn stock(&mut self, _: &ShopHandle) -> Child<Store> {
        match self.starts.fetch_add(1, SeqCst) {
            1 => Store::child_from(never(Guard(self.dropped.clone()))),
            _ => Store::child_from(open(Log::default())),
        }
    }
}

/// Ends an actor of the tree while the leaf waits for its second state.
fn end_while_a_leaf_starts(end: impl FnOnce(&TreeHandle) + Send + 'static) {
    within(10, || {
        let system = quiet();
        let (dropped, is_dropped) = channel();
        let starts = Arc::default();
        let slow = Slow { starts, dropped };
        let tree = Tree::start(&system, slow).wait().unwrap();
        let leaf = tree.branch().stock();
        leaf.r#break().unwrap();
        // The call of the factory is too early: until the start begins, a kill has no effect.
        eventually("it starts again", || {
            tree.branch().which_children()[0].incarnation() == 2
        });
        leaf.put(3).unwrap();
        end(&tree);
        assert_eq!(is_dropped.recv(), Ok("dropped"));
        // The queued messages were kept.
        assert_eq!(leaf.sum().wait().unwrap(), 3);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn child_killed_before_its_future_completes_is_restarted() {
    end_while_a_leaf_starts(|tree| tree.branch().stock().kill());
}

#[test]
fn restart_of_supervisor_drops_pending_futures() {
    end_while_a_leaf_starts(|tree| tree.branch().kill());
}

#[supervisor]
enum Line {
    #[child(restart = transient)]
    Store(Store),
}

struct Never;

impl LineChildren for Never {
    fn store(&mut self, _: &LineHandle) -> Child<Store> {
        Store::child_from(pending::<io::Result<Disk>>())
    }
}

#[test]
fn child_stopped_before_its_future_completes_is_no_failed_start() {
    within(10, || {
        let sim = Sim::new(1);
        let line = Line::spawn(sim.system(), Never);
        sim.run_until_idle();
        line.store().stop();
        sim.block_on(line.started()).unwrap().unwrap();
        sim.run_until_idle();
        assert!(line.is_alive());
        assert_eq!(line.count_children().active(), 0);
    });
}

#[test]
fn supervisor_state_may_come_from_a_future() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let plan = Plan::new(&log, 0..0);
        let shop = Shop::start_from(&system, async move { Ok::<_, Failure>(plan) });
        let shop = shop.wait().unwrap();
        shop.stock().put(2).unwrap();
        assert_eq!(shop.stock().sum().wait().unwrap(), 2);

        let error = Shop::start_from(&system, async { Err::<Plan, _>(not_found()) });
        assert_eq!(
            with_causes(error.wait().unwrap_err()),
            "the actor Shop#3 did not start: crashed in the future that makes its state: no disk"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn pool_workers_are_restarted_with_states_from_futures() {
    within(10, || {
        let system = quiet();
        let log = Log::default();
        let starts = Arc::new(AtomicU32::new(0));
        let factory = {
            let (log, starts) = (log.clone(), Arc::clone(&starts));
            move |_index| {
                // The first attempt of the first restart fails.
                let fails = starts.fetch_add(1, SeqCst) == 2;
                let log = log.clone();
                async move {
                    match fails {
                        true => Err(not_found()),
                        false => open(log).await,
                    }
                }
            }
        };
        let pool = Store::pool_from(&system, 2, factory);
        pool.started().wait().unwrap();
        let worker = pool.next();
        worker.r#break().unwrap();
        assert_eq!(worker.sum().wait().unwrap(), 0);
        assert_eq!(starts.load(SeqCst), 4);

        let bad = Store::pool_builder_from(|_index| async { Err::<Disk, _>(not_found()) });
        let bad = bad.size(2).mailbox(5).spawn(&system).unwrap();
        let text = with_causes(bad.started().wait().unwrap_err());
        assert!(
            text.contains("in the future that makes its state: no disk"),
            "{text}"
        );
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn spawn_child_accepts_a_future() {
    #[actor]
    enum Office {
        #[reply(StoreHandle)]
        Open,
    }
    struct Floor(Log);
    #[handlers]
    impl OfficeActor for Floor {
        fn open(&mut self, ctx: &mut Context<Office>) -> Result<StoreHandle, Failure> {
            let log = self.0.clone();
            Ok(ctx.spawn_child(Store::child_from(open(log)).mailbox(3))?)
        }
    }
    within(10, || {
        let system = executors::system();
        let office = Office::spawn(&system, Floor(Log::default()));
        let store = office.open().wait().unwrap();
        assert_eq!(store.capacity(), Some(3));
        assert_eq!(store.sum().wait().unwrap(), 0);
        office.stop();
        office.stopped().wait().unwrap();
        assert!(!store.is_alive());
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn ready_and_batches_work_with_a_state_from_a_future() {
    #[actor]
    enum Gate {
        #[batch(max = 10)]
        Pass(u32),
        Open,
        #[reply(Vec<usize>)]
        Groups,
    }
    struct Bar {
        open: bool,
        groups: Vec<usize>,
    }
    #[handlers]
    impl GateActor for Bar {
        fn ready(&self, next: GateKind) -> bool {
            self.open || !matches!(next, GateKind::Pass)
        }
        fn pass(&mut self, batch: Batch<u32>) {
            self.groups.push(batch.len());
        }
        fn open(&mut self) {
            self.open = true;
        }
        fn groups(&self) -> Vec<usize> {
            self.groups.clone()
        }
    }
    let sim = Sim::new(1);
    let system = sim.system();
    let gate = Gate::spawn_from(system, async {
        Ok::<_, Failure>(Bar {
            open: false,
            groups: Vec::new(),
        })
    });
    for value in 0..3 {
        gate.pass(value).unwrap();
    }
    assert!(gate.groups().wait().unwrap().is_empty());
    gate.open().unwrap();
    sim.run_until_idle();
    assert_eq!(gate.groups().wait().unwrap(), [3]);
}

#[test]
fn future_sleeps_by_the_clock_of_the_system() {
    let sim = Sim::new(1);
    let system = sim.system().clone();
    let log = Log::default();
    let state = {
        let (sleep, log) = (system.sleep(Duration::from_secs(3_600)), log.clone());
        async move {
            sleep.await;
            open(log).await
        }
    };
    let store = Store::spawn_from(&system, state);
    assert_eq!(store.sum().wait().unwrap(), 0);
    assert!(sim.elapsed() >= Duration::from_secs(3_600));
}

#[test]
fn inherent_functions_of_the_enum_take_precedence() {
    #[actor]
    enum Own {
        Go,
    }
    impl Own {
        fn spawn_from(text: &str) -> String {
            format!("own {text}")
        }
        fn child_from() -> u8 {
            7
        }
    }
    struct State;
    #[handlers]
    impl OwnActor for State {
        fn go(&mut self) {}
    }
    assert_eq!(Own::spawn_from("function"), "own function");
    assert_eq!(Own::child_from(), 7);
    within(10, || {
        let system = executors::system();
        Own::spawn(&system, State).go().unwrap();
        system.shutdown().wait().unwrap();
    });
}
