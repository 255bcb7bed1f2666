//! Handlers that block their thread. They cannot be interrupted: the runtime reports the actor,
//! replaces its worker, and counts a killed one as dead after the grace period.

#[cfg(target_os = "linux")]
use crate::support::threads_named;
use crate::support::{Gate, HANG, child_process, eventually, within};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::{Wake, Waker};
use std::time::{Duration, Instant};
use zctor::prelude::*;
use zctor::{ExitReason, ShutdownError};

#[actor]
enum Guest {
    Block,
    /// Blocks, then awaits, and then would go on.
    #[reply(u32)]
    BlockAndAnswer,
    #[reply(u32)]
    Ping,
    Hold(Counted),
    #[reply(AskError)]
    AskOther(GuestHandle),
    /// Never answers by itself.
    #[reply(u32, deferred)]
    Keep,
}

/// Counts its drops.
struct Counted(Arc<AtomicUsize>);

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.fetch_add(1, SeqCst);
    }
}

#[derive(Default)]
struct Room {
    gate: Gate,
    kept: Vec<Reply<u32>>,
    stops: Arc<AtomicUsize>,
    handled: Arc<AtomicUsize>,
    _state: Option<Counted>,
}

#[handlers]
impl GuestActor for Room {
    fn on_stop(&mut self) {
        self.stops.fetch_add(1, SeqCst);
    }
    fn block(&mut self) {
        self.gate.pass();
        self.handled.fetch_add(1, SeqCst);
    }
    fn block_and_answer(&mut self) -> u32 {
        self.gate.pass();
        7
    }
    fn ping(&mut self) -> u32 {
        self.handled.fetch_add(1, SeqCst);
        1
    }
    fn hold(&mut self, _value: Counted) {
        self.handled.fetch_add(1, SeqCst);
    }
    async fn ask_other(&mut self, value: GuestHandle) -> AskError {
        value.ping().await.unwrap_err()
    }
    fn keep(&mut self, reply: Reply<u32>) {
        self.kept.push(reply);
    }
}

fn inn(workers: usize) -> System {
    inn_with_limit(workers, HANG)
}

fn inn_with_limit(workers: usize, shutdown_limit: Duration) -> System {
    System::builder()
        .name("inn")
        .workers(workers)
        .grace(Duration::from_millis(60))
        .blocked_after(Duration::from_millis(40))
        .shutdown_limit(shutdown_limit)
        .build()
        .unwrap()
}

fn blocker(system: &System, gate: &Gate) -> GuestHandle {
    let room = Room {
        gate: gate.clone(),
        ..Room::default()
    };
    Guest::spawn(system, room)
}

#[test]
fn actors_run_beside_a_blocked_handler() {
    within(30, || {
        let system = inn(1);
        let gates: Vec<_> = (0..4).map(|_| Gate::default()).collect();
        let blockers: Vec<_> = gates.iter().map(|gate| blocker(&system, gate)).collect();
        let other = Guest::spawn(&system, Room::default());
        // Each one blocks the only worker, then its replacement, and so on.
        for (blocker, gate) in blockers.iter().zip(&gates) {
            blocker.block().unwrap();
            gate.await_arrival();
            assert_eq!(other.ping().wait().unwrap(), 1);
        }
        // The blocked handlers continue when their gate opens.
        for (blocker, gate) in blockers.iter().zip(&gates) {
            gate.open();
            assert_eq!(blocker.ping().wait().unwrap(), 1);
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn killed_blocked_actor_ends_after_grace() {
    within(30, || {
        let system = inn(1);
        let gate = Gate::default();
        let (stops, handled) = (Arc::<AtomicUsize>::default(), Arc::<AtomicUsize>::default());
        let (dropped, states) = (Arc::<AtomicUsize>::default(), Arc::<AtomicUsize>::default());
        let room = Room {
            gate: gate.clone(),
            stops: Arc::clone(&stops),
            handled: Arc::clone(&handled),
            _state: Some(Counted(Arc::clone(&states))),
            ..Room::default()
        };
        let guest = Guest::builder(room).name("bob").spawn(&system).unwrap();
        let kept = guest.keep().send();
        let in_hand = guest.block_and_answer().send();
        gate.await_arrival();
        let queued = guest.ping().send();
        for _ in 0..2_000 {
            guest.hold(Counted(Arc::clone(&dropped))).unwrap();
        }
        let begun = Instant::now();
        guest.kill();
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Killed
        ));
        assert!(
            begun.elapsed() >= Duration::from_millis(50),
            "not before the grace"
        );
        assert!(!guest.is_alive());
        assert_eq!(dropped.load(SeqCst), 2_000, "its mail is dropped");
        assert_eq!(guest.dropped(), 2_001);
        assert!(guest.ping().wait().unwrap_err().is_stopped());
        // Asks that it can no longer answer end at once.
        assert!(queued.wait().unwrap_err().is_stopped());
        assert!(in_hand.wait().unwrap_err().is_stopped());
        assert!(kept.wait().unwrap_err().is_stopped());
        // Its name is free.
        let next = Guest::builder(Room::default())
            .name("bob")
            .spawn(&system)
            .unwrap();
        assert_eq!(next.ping().wait().unwrap(), 1);
        assert_eq!(states.load(SeqCst), 0);
        gate.open();
        eventually("its state is dropped", || states.load(SeqCst) == 1);
        assert_eq!((stops.load(SeqCst), handled.load(SeqCst)), (0, 0));
        assert_eq!(dropped.load(SeqCst), 2_000, "once");
        assert_eq!(system.whereis::<Guest>("bob"), Some(next));
        system.shutdown().wait().unwrap();
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Killed
        ));
    });
}

#[test]
fn kill_of_blocked_actor_ends_queued_asks_of_actors() {
    within(30, || {
        let system = inn(2);
        let gate = Gate::default();
        let guest = blocker(&system, &gate);
        guest.block().unwrap();
        gate.await_arrival();
        let asker = Guest::spawn(&system, Room::default());
        let other_system = inn(1);
        let elsewhere = Guest::spawn(&other_system, Room::default());
        let asks = [&asker, &elsewhere].map(|asker| asker.ask_other(guest.clone()).send());
        // Both asks are queued before the kill.
        eventually("both asks are queued", || guest.queued() >= 2);
        guest.kill();
        for ask in asks {
            assert!(ask.wait().unwrap().is_stopped());
        }
        gate.open();
        system.shutdown().wait().unwrap();
        other_system.shutdown().wait().unwrap();
    });
}

/// The ask is already in its handler, and the asking actor, of the same system or another, does not
/// monitor it.
#[test]
fn kill_of_blocked_actor_ends_the_ask_in_its_handler() {
    #[actor]
    enum Asker {
        #[reply(AskError)]
        Ask(GuestHandle),
    }
    struct Asks;
    #[handlers]
    impl AskerActor for Asks {
        async fn ask(&mut self, value: GuestHandle) -> AskError {
            value.block_and_answer().await.unwrap_err()
        }
    }
    within(30, || {
        let (system, other_system) = (inn(2), inn(1));
        for home in [&system, &other_system] {
            let gate = Gate::default();
            let guest = blocker(&system, &gate);
            let asked = Asker::spawn(home, Asks).ask(guest.clone()).send();
            gate.await_arrival();
            guest.kill();
            assert!(asked.wait().unwrap().is_stopped());
            gate.open();
        }
        system.shutdown().wait().unwrap();
        other_system.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_does_not_wait_for_blocked_threads() {
    within(30, || {
        let system = inn_with_limit(1, Duration::from_secs(1));
        let gate = Gate::default();
        // One is dead already, one is alive.
        let dead = blocker(&system, &gate);
        dead.block().unwrap();
        gate.await_arrival();
        dead.kill();
        dead.stopped().wait().unwrap();
        let second = Gate::default();
        let alive = blocker(&system, &second);
        alive.block().unwrap();
        second.await_arrival();
        let other = Guest::spawn(&system, Room::default());
        // Only a poll enforces the timeout, so `other` has as long as it needs.
        let mut shutdown = system.shutdown();
        let mut cx = std::task::Context::from_waker(Waker::noop());
        assert!(Pin::new(&mut shutdown).poll(&mut cx).is_pending());
        other.stopped().wait().unwrap();
        let failure = shutdown.wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.killed(), [alive.label()]);
        assert_eq!(error.stuck(), [alive.label()]);
        assert!(matches!(
            other.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
        gate.open();
        second.open();
    });
}

#[test]
fn killed_actor_with_blocked_start_hook_ends() {
    #[actor]
    enum Slow {
        Go,
    }
    struct Blocks(Gate);
    #[handlers]
    impl SlowActor for Blocks {
        fn on_start(&mut self) {
            self.0.pass();
        }
        fn go(&mut self) {}
    }
    within(30, || {
        let system = inn(1);
        let gate = Gate::default();
        let slow = Slow::spawn(&system, Blocks(gate.clone()));
        gate.await_arrival();
        slow.kill();
        slow.stopped().wait().unwrap();
        let error = slow.started().wait().unwrap_err();
        assert!(
            error.to_string().ends_with("did not start: killed"),
            "{error}"
        );
        gate.open();
        system.shutdown().wait().unwrap();
        assert!(slow.started().wait().is_err(), "it stays so");
    });
}

#[cfg(target_os = "linux")]
#[test]
fn workers_resume_and_replacements_end_after_blocking() {
    within(60, || {
        let system = System::builder()
            .name("again")
            .workers(2)
            .blocked_after(Duration::from_millis(20))
            .build()
            .unwrap();
        let other = Guest::spawn(&system, Room::default());
        for _ in 0..5 {
            let gates: Vec<_> = (0..8).map(|_| Gate::default()).collect();
            let blockers: Vec<_> = gates.iter().map(|gate| blocker(&system, gate)).collect();
            for (blocker, gate) in blockers.iter().zip(&gates) {
                blocker.block().unwrap();
                gate.await_arrival();
            }
            assert_eq!(other.ping().wait().unwrap(), 1);
            eventually("eight are held, two are not", || {
                threads_named("again-") >= 10
            });
            gates.iter().for_each(Gate::open);
            for blocker in blockers {
                blocker.ping().wait().unwrap();
            }
            // Two workers and the driver, and with tokio the thread of its runtime.
            let usual = 3 + usize::from(cfg!(feature = "tokio"));
            eventually("the others have ended", || threads_named("again-") == usual);
        }
        system.shutdown().wait().unwrap();
        eventually("all have ended", || threads_named("again-") == 0);
    });
}

#[test]
fn at_most_512_blocked_workers_are_replaced() {
    const BLOCKERS: usize = 515;
    within(120, || {
        let system = System::builder()
            .name("many")
            .workers(1)
            .blocked_after(Duration::from_millis(1))
            .build()
            .unwrap();
        let gate = Gate::default();
        let blocked = Arc::new(AtomicUsize::new(0));
        #[actor]
        enum Many {
            Block,
        }
        struct One(Gate, Arc<AtomicUsize>);
        #[handlers]
        impl ManyActor for One {
            fn block(&mut self) {
                self.1.fetch_add(1, SeqCst);
                self.0.pass();
            }
        }
        let many: Vec<_> = (0..BLOCKERS)
            .map(|_| Many::spawn(&system, One(gate.clone(), Arc::clone(&blocked))))
            .collect();
        many.iter().for_each(|one| one.block().unwrap());
        for _ in 0..6_000 {
            if blocked.load(SeqCst) == 513 {
                break;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        std::thread::sleep(Duration::from_millis(300));
        assert_eq!(
            blocked.load(SeqCst),
            513,
            "the worker, and 512 in its place"
        );
        gate.open();
        for one in &many {
            one.stop();
            one.stopped().wait().unwrap();
        }
        assert_eq!(blocked.load(SeqCst), BLOCKERS);
        system.shutdown().wait().unwrap();
    });
}

/// Values left by a dead actor may block in `drop`; the timer thread continues.
#[test]
fn message_with_blocking_drop_does_not_delay_timers() {
    #[actor]
    enum Heavy {
        Block(Gate),
        Mail(Slow),
    }
    struct Slow(Gate);
    impl Drop for Slow {
        fn drop(&mut self) {
            self.0.pass();
        }
    }
    struct Hands;
    #[handlers]
    impl HeavyActor for Hands {
        fn block(&mut self, value: Gate) {
            value.pass();
        }
        fn mail(&mut self, _value: Slow) {}
    }
    within(30, || {
        let system = inn(1);
        let (gate, drops) = (Gate::default(), Gate::default());
        let heavy = Heavy::spawn(&system, Hands);
        heavy.block(gate.clone()).unwrap();
        gate.await_arrival();
        heavy.mail(Slow(drops.clone())).unwrap();
        heavy.kill();
        drops.await_arrival();
        let other = Guest::spawn(&system, Room::default());
        let limit = Duration::from_millis(5);
        assert!(other.keep().timeout(limit).wait().unwrap_err().is_timeout());
        drops.open();
        heavy.stopped().wait().unwrap();
        gate.open();
        system.shutdown().wait().unwrap();
    });
}

/// Runs in a process of its own, for the next test.
fn writes_a_report() {
    let system = inn(1);
    let gate = Gate::default();
    let room = Room {
        gate: gate.clone(),
        ..Room::default()
    };
    let guest = Guest::builder(room).name("bob").spawn(&system).unwrap();
    guest.block().unwrap();
    gate.await_arrival();
    let other = Guest::spawn(&system, Room::default());
    other.ping().wait().unwrap();
    std::thread::sleep(Duration::from_millis(150));
    guest.kill();
    guest.stopped().wait().unwrap();
    // The process ends although the thread is still blocked.
    drop(system);
}

#[test]
fn blocked_handler_is_reported_once_with_actor_and_message() {
    within(30, || {
        let output = child_process(writes_a_report).output().unwrap();
        assert!(output.status.success());
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        let lines: Vec<_> = text
            .lines()
            .filter(|line| line.starts_with("zctor: "))
            .collect();
        assert_eq!(lines.len(), 2, "{text}");
        assert!(
            lines[0].starts_with("zctor: system `inn`: a worker is held up for ")
                && lines[0].ends_with(
                    " ms by actor Guest#1 \"bob\" in the handler of `Block`; another thread does its work now"
                ),
            "{text}"
        );
        assert_eq!(
            lines[1],
            "zctor: system `inn`: actor Guest#1 \"bob\" was killed, but blocks its thread \
             in the handler of `Block`: it counts as dead"
        );
    });
}

/// Runs in a process of its own, for the next test: it keeps all processors busy.
#[cfg(target_os = "linux")]
fn works_beside_busy_loops() {
    #[actor]
    enum Short {
        #[reply(())]
        Count(u32),
    }
    struct Counts;
    #[handlers]
    impl ShortActor for Counts {
        fn count(&mut self, value: u32) {
            (0..value).for_each(|n| {
                std::hint::black_box(n);
            });
        }
    }
    let system = System::builder()
        .workers(2)
        .blocked_after(Duration::from_millis(40))
        .build()
        .unwrap();
    let mut events = system.events();
    let mut blocked = || {
        let mut count = 0;
        while let Some(event) = events.try_next() {
            count += usize::from(matches!(event.kind(), zctor::EventKind::Blocked { .. }));
        }
        count
    };
    // More loops than processors, so that each thread runs for a small part of the time.
    let over = Arc::new(AtomicUsize::new(0));
    let loops = 32 * std::thread::available_parallelism().map_or(1, |n| n.get());
    for _ in 0..loops {
        let over = Arc::clone(&over);
        std::thread::spawn(move || while over.load(SeqCst) == 0 {});
    }
    let counts = Short::spawn(&system, Counts);
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_secs(1) {
        // Each message takes a few milliseconds. They are sent one at a time, so that they do not
        // add up to one long turn.
        counts.count(50_000).wait().unwrap();
    }
    println!("false: {}", blocked());
    let gate = Gate::default();
    let blocker = blocker(&system, &gate);
    blocker.block().unwrap();
    gate.await_arrival();
    eventually("it is reported", || blocked() == 1);
    println!("true: 1");
    over.store(1, SeqCst);
    gate.open();
}

#[cfg(target_os = "linux")]
#[test]
fn short_handler_on_busy_machine_is_not_reported_as_blocked() {
    within(60, || {
        let output = child_process(works_beside_busy_loops).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(
            text.contains("false: 0") && text.contains("true: 1"),
            "{text}"
        );
    });
}

/// The callers are futures of one thread, and more than it keeps reply slots for. The thread has
/// asked an actor of another system before, with the same slots.
#[test]
fn kill_of_blocked_actor_wakes_each_caller_that_is_no_actor() {
    struct Wakes(AtomicUsize);
    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, SeqCst);
        }
    }
    within(30, || {
        let (system, other_system) = (inn(2), inn(1));
        let gate = Gate::default();
        let elsewhere = blocker(&other_system, &gate);
        let guest = Guest::spawn(&system, Room::default());
        let keeps = |guest: &GuestHandle| {
            let wakes = Arc::new(Wakes(AtomicUsize::new(0)));
            let waker = Waker::from(Arc::clone(&wakes));
            let mut ask = guest.keep().send();
            let polled = Pin::new(&mut ask).poll(&mut std::task::Context::from_waker(&waker));
            assert!(polled.is_pending());
            (ask, wakes)
        };
        let (ask, _) = keeps(&guest);
        guest.stop();
        assert!(ask.wait().is_err());
        let callers: Vec<_> = (0..40).map(|_| keeps(&elsewhere)).collect();
        elsewhere.block().unwrap();
        gate.await_arrival();
        elsewhere.kill();
        for (ask, wakes) in callers {
            eventually("the caller is woken", || wakes.0.load(SeqCst) > 0);
            assert!(ask.wait().unwrap_err().is_stopped());
        }
        gate.open();
        system.shutdown().wait().unwrap();
        other_system.shutdown().wait().unwrap();
    });
}
