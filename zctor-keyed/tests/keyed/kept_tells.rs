//! A failed start fails the asks of its key, and keeps the tells for further attempts.

use std::collections::VecDeque;
use std::error::Error;
use std::future::pending;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{Result, ShutdownError};
use zctor_keyed::KeyedBuilder;
use zctor_keyed::prelude::*;

use crate::room::{IDLE, Log, Room, RoomState, simulate};
use crate::support::{with_causes, within};
use crate::{MS, SECOND};

/// The default of `start_timeout`.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The longest pause between two attempts.
const PAUSE: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Error,
    Panic,
    Hang,
    OnStart,
}

/// The source of the states. It has no keys that begin with `no`.
#[derive(Clone, Default)]
struct Database {
    /// One for each of the next loads.
    faults: Arc<Mutex<VecDeque<Fault>>>,
    loads: Arc<AtomicU32>,
    log: Log,
}

impl Database {
    fn fail(&self, fault: Fault, times: usize) {
        self.faults.lock().unwrap().extend(vec![fault; times]);
    }

    async fn load(self, key: Arc<str>) -> Result<RoomState> {
        self.loads.fetch_add(1, SeqCst);
        if key.starts_with("no") {
            return Err("no such room".into());
        }
        let fault = self.faults.lock().unwrap().pop_front();
        match fault {
            Some(Fault::Error) => return Err("the database is down".into()),
            Some(Fault::Panic) => panic!("the row is broken"),
            Some(Fault::Hang) => pending().await,
            Some(Fault::OnStart) | None => {}
        }
        let mut state = self.log.state(key);
        state.fails_to_start = fault == Some(Fault::OnStart);
        Ok(state)
    }
}

fn built(builder: KeyedBuilder<Room>, system: &System) -> (Keyed<Room>, Database) {
    let database = Database::default();
    let source = database.clone();
    let rooms = builder.build_from(system, move |key| source.clone().load(key));
    (rooms, database)
}

fn rooms(system: &System) -> (Keyed<Room>, Database) {
    built(Room::keyed_builder(), system)
}

#[test]
fn each_kind_of_failed_start_fails_the_asks_and_keeps_the_tells_in_order() {
    for fault in [Fault::Error, Fault::Panic, Fault::Hang, Fault::OnStart] {
        let sim = Sim::builder(1).quiet().build();
        let (rooms, database) = rooms(sim.system());
        let room = rooms.get("a");
        for earlier_exit in ["none", "crash", "idle stop"] {
            match earlier_exit {
                "crash" => room.crash().unwrap(),
                "idle stop" => sim.advance(IDLE + SECOND),
                _ => {}
            }
            database.fail(fault, 1);
            (0..50).for_each(|line| room.say(line).unwrap());
            let ask = room.history().send();
            (50..100).for_each(|line| room.say(line).unwrap());
            assert!(ask.wait().unwrap_err().is_stopped());
            room.say(100).unwrap();
            let history = room.history().wait().unwrap();
            assert_eq!(
                history,
                Vec::from_iter(0..=100),
                "{fault:?}, {earlier_exit}"
            );
        }
        assert_eq!(room.dropped(), 3, "only the asks");
    }
}

#[test]
fn kept_tells_are_handled_without_a_further_message_or_a_handle_and_are_work() {
    simulate(|system| async move {
        let (rooms, database) = rooms(&system);
        database.fail(Fault::Error, 12);
        rooms.get("a").say(1).unwrap();
        system.idle().await.unwrap();
        assert_eq!(database.log.take(), ["make a", "restart after 12"]);
        assert!(system.elapsed() > 5 * SECOND, "the pauses grow");
        assert_eq!(rooms.get("a").history().await.unwrap(), [1]);
    });
}

#[test]
fn key_that_never_loads_drops_its_tells_at_the_timeout_and_is_freed() {
    simulate(|system| async move {
        let (rooms, database) = rooms(&system);
        let key = Arc::<str>::from("nowhere");
        let room = rooms.get(&key);
        // Each round has the whole timeout.
        for round in 1..=2 {
            let began = system.elapsed();
            (0..10).for_each(|line| room.say(line).unwrap());
            system.idle().await.unwrap();
            let time = system.elapsed() - began;
            assert!(TIMEOUT <= time && time < TIMEOUT + 3 * PAUSE, "{time:?}");
            assert!(database.loads.swap(0, SeqCst) < 40);
            assert_eq!((room.dropped(), system.actor_count()), (10 * round, 0));
        }
        drop(room);
        system.sleep(TIMEOUT).await;
        assert_eq!(Arc::strong_count(&key), 1);
    });
}

#[test]
fn ask_between_attempts_gets_the_result_of_the_next_one() {
    simulate(|system| async move {
        let room = rooms(&system).0.get("nowhere");
        room.say(1).unwrap();
        system.sleep(10 * SECOND).await;
        let error = with_causes(room.name().await.unwrap_err());
        assert!(error.contains("no such room"), "{error}");
        assert!(system.elapsed() <= 10 * SECOND + PAUSE + MS);
        assert_eq!(room.dropped(), 1);
    });
}

#[test]
fn key_between_attempts_leaves_its_slot_to_another_key() {
    simulate(|system| async move {
        let (rooms, _) = built(Room::keyed_builder().max_active(1), &system);
        rooms.get("nowhere").say(1).unwrap();
        system.sleep(10 * SECOND).await;
        rooms.get("a").name().await.unwrap();
        assert_eq!(system.elapsed(), 10 * SECOND);
    });
}

#[test]
fn key_that_has_waited_too_long_for_a_slot_keeps_its_tells() {
    simulate(|system| async move {
        let (rooms, _) = built(Room::keyed_builder().max_active(1), &system);
        rooms.get("a").work(TIMEOUT + SECOND).unwrap();
        system.sleep(MS).await;
        rooms.get("b").say(1).unwrap();
        rooms.get("b").name().await.unwrap_err();
        assert_eq!(rooms.get("b").history().await.unwrap(), [1]);
    });
}

#[test]
fn stop_and_kill_between_attempts_lose_no_tell() {
    simulate(|system| async move {
        let (rooms, database) = rooms(&system);
        let room = rooms.get("a");
        database.fail(Fault::Error, 12);
        for line in 0..4 {
            room.say(line).unwrap();
            system.sleep(SECOND).await;
            match line % 2 {
                0 => room.stop(),
                _ => room.kill(),
            }
        }
        system.idle().await.unwrap();
        assert_eq!(room.history().await.unwrap(), [0, 1, 2, 3]);
    });
}

#[test]
fn kept_tells_keep_their_priority_and_are_conflated() {
    let sim = Sim::builder(1).quiet().build();
    let (rooms, database) = rooms(sim.system());
    let room = rooms.get("a");
    database.fail(Fault::Error, 1);
    room.title(1).unwrap();
    room.say(2).unwrap();
    room.shout(3).unwrap();
    room.shout(4).unwrap();
    room.name().wait().unwrap_err();
    room.title(5).unwrap();
    assert_eq!(room.history().wait().unwrap(), [3, 4, 5, 2]);
}

#[actor(key = u32, mailbox = 8)]
enum Gate {
    #[priority(high)]
    Fail,
    /// `ready` holds `Held` and `HeldAsk` back in the first state.
    Held(u32),
    #[reply(())]
    HeldAsk,
    #[batch(max = 5, within = "1s")]
    Add(u32),
    #[reply(Vec<u32>)]
    Seen,
}

struct GateState {
    is_first: bool,
    seen: Vec<u32>,
}

#[handlers]
impl GateActor for GateState {
    fn ready(&self, next: GateKind) -> bool {
        !self.is_first || !matches!(next, GateKind::Held | GateKind::HeldAsk)
    }
    fn fail(&mut self) -> Result<()> {
        Err("on purpose".into())
    }
    fn held(&mut self, number: u32) {
        self.seen.push(number);
    }
    fn held_ask(&mut self) {}
    fn add(&mut self, batch: Batch<u32>) {
        self.seen.extend(batch);
    }
    fn seen(&self) -> Vec<u32> {
        self.seen.clone()
    }
}

/// The second load fails.
fn gate(system: &System) -> GateHandle {
    let loads = AtomicU32::new(0);
    let gates = Gate::keyed_from(system, move |_| {
        let load = loads.fetch_add(1, SeqCst);
        let (is_first, seen) = (load == 0, Vec::new());
        let state = (load != 1).then_some(GateState { is_first, seen });
        std::future::ready(state.ok_or("the database is down"))
    });
    gates.get(1)
}

#[test]
fn held_tells_outlast_a_failed_load_and_failed_asks_free_their_slots() {
    simulate(|system| async move {
        let gate = gate(&system);
        gate.held(1).await.unwrap();
        let ask = gate.held_ask().send();
        gate.held(2).await.unwrap();
        system.sleep(MS).await;
        gate.fail().unwrap();
        assert!(ask.await.unwrap_err().is_stopped());
        system.sleep(MS).await;
        let accepted = (3..20).filter(|number| gate.held(*number).try_now().is_ok());
        assert_eq!(accepted.count(), 6);
        assert_eq!(gate.seen().await.unwrap(), Vec::from_iter(1..=8));
    });
}

#[test]
fn open_batch_outlasts_a_failed_load() {
    simulate(|system| async move {
        let gate = gate(&system);
        gate.add(1).await.unwrap();
        gate.add(2).await.unwrap();
        system.sleep(MS).await;
        gate.kill();
        system.sleep(2 * SECOND).await;
        assert_eq!(gate.seen().await.unwrap(), [1, 2]);
    });
}

#[test]
fn state_that_always_crashes_before_its_first_message_is_given_up() {
    #[actor(key = u32)]
    enum Jam {
        Put,
    }
    struct JamState;
    #[handlers]
    impl JamActor for JamState {
        fn ready(&self, _: JamKind) -> bool {
            panic!("on purpose")
        }
        fn put(&mut self) {}
    }

    let sim = Sim::builder(1).quiet().build();
    let jam = Jam::keyed(sim.system(), |_| JamState).get(1);
    jam.put().unwrap();
    sim.advance(TIMEOUT + 2 * PAUSE);
    assert_eq!((jam.dropped(), sim.system().actor_count()), (1, 0));
}

#[test]
fn shutdown_waits_for_the_next_attempts() {
    for fault in [Fault::Error, Fault::OnStart] {
        simulate(move |system| async move {
            let (rooms, database) = rooms(&system);
            database.fail(fault, 5);
            rooms.get("a").say(1).unwrap();
            system.shutdown().await.unwrap();
            assert_eq!(database.log.take().last().unwrap(), "stop a [1]");
        });
    }
}

#[test]
fn shutdown_that_drops_kept_tells_fails_early_with_their_cause() {
    for delay in [Duration::ZERO, 10 * SECOND] {
        simulate(move |system| async move {
            let (rooms, _) = rooms(&system);
            rooms.get("nowhere").say(1).unwrap();
            system.sleep(delay).await;
            let failure = system.shutdown().await.unwrap_err();
            let error = failure.downcast_ref::<ShutdownError>().unwrap();
            let text = error.to_string();
            assert!(text.contains("has dropped the message `Say`"), "{text}");
            assert_eq!(error.source().unwrap().to_string(), "no such room");
            assert!(error.killed().is_empty());
            assert!(system.elapsed() - delay < 2600 * MS);
        });
    }
}

#[test]
fn failed_load_in_a_shutdown_is_a_loss_only_for_an_ask_whose_caller_has_left() {
    for has_left in [false, true] {
        simulate(move |system| async move {
            let (rooms, database) = built(Room::keyed_builder().start_timeout(SECOND), &system);
            database.fail(Fault::Hang, 1);
            let asked = rooms.get("a").history().send();
            let _waiting = (!has_left).then_some(asked);
            assert_eq!(system.shutdown().await.is_err(), has_left);
        });
    }
}

#[test]
fn key_makes_a_last_attempt_at_its_turn_in_a_shutdown() {
    simulate(|system| async move {
        let (rooms, database) = rooms(&system);
        database.fail(Fault::Error, 100);
        rooms.get("a").say(1).unwrap();
        system.sleep(10 * SECOND).await;
        let recovery = async {
            system.sleep(2499 * MS).await;
            database.faults.lock().unwrap().clear();
        };
        join(system.shutdown(), recovery).await.0.unwrap();
        assert_eq!(database.log.take().last().unwrap(), "stop a [1]");
    });
}

#[test]
fn tells_beyond_the_limit_of_all_keys_are_dropped_and_the_limit_is_freed_again() {
    within(30, || {
        let builder = Sim::builder(1).quiet().trace(false);
        let sim = builder.step_limit(u64::MAX).build();
        let (rooms, database) = rooms(sim.system());
        let flood = |key: &str, tells| {
            let room = rooms.get(key);
            (0..tells).for_each(|line| room.say(line).unwrap());
            sim.advance(MS);
            room.dropped()
        };
        database.fail(Fault::Error, 2);
        assert_eq!([flood("a", 99_999), flood("no 1", 2)], [0, 2]);
        assert_eq!([flood("no 2", 1), flood("no 3", 1)], [0, 1]);
        sim.advance(SECOND);
        assert_eq!(rooms.get("a").history().wait().unwrap().len(), 99_999);
        sim.advance(MS);
        assert_eq!(flood("no 4", 99_999), 0);
    });
}

#[test]
fn flood_of_unknown_keys_is_bounded_and_keeps_no_other_key_out() {
    within(60, || {
        let builder = Sim::builder(1).quiet().trace(false);
        let sim = builder.step_limit(u64::MAX).build();
        let (rooms, _) = built(Room::keyed_builder().max_active(1), sim.system());
        for key in 0..10_100 {
            rooms.get(&*format!("no {key}")).say(1).unwrap();
            if key % 100 == 99 {
                sim.run_until_idle();
            }
        }
        assert_eq!(rooms.active_count(), 10_000);
        for ask in ["a", "b", "c"].map(|key| rooms.get(key).name().send()) {
            ask.wait().unwrap();
        }
    });
}

#[test]
fn one_failed_load_loses_no_tell_on_tokio() {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_time().build().unwrap().block_on(async {
        let system = System::builder().on_tokio().quiet().build().unwrap();
        let is_down = AtomicBool::new(true);
        let rooms = Room::keyed_from(&system, move |_| {
            let state = (!is_down.swap(false, SeqCst)).then(RoomState::default);
            std::future::ready(state.ok_or("a timeout"))
        });
        (0..100).for_each(|line| rooms.get("a").say(line).unwrap());
        system.idle().await.unwrap();
        assert_eq!(rooms.get("a").history().await.unwrap().len(), 100);
        system.shutdown().await.unwrap();
    });
}
