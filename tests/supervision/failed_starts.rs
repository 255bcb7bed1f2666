//! Failed starts of children, and starts while the supervisor cannot start any.

use std::future::pending;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::crew::{Hand, HandHandle, Log, Worker};
use crate::support::within;
use zctor::ChildError;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::{ChildState, Restart};

#[supervisor(strategy = one_for_all, max_restarts = 10)]
enum House {
    #[child]
    Hall(Hand),
    #[child(dynamic, restart = permanent)]
    Room(Hand, Fragile),
    #[child(dynamic)]
    Guest(Hand, Only),
}

#[supervisor(backoff(min = "1s", max = "1s"))]
enum Street {
    #[child]
    House(House),
}

#[derive(Clone, Default)]
struct Plan {
    log: Log,
    /// Number of panics in the factory of the hall.
    panics: Arc<Mutex<u32>>,
}

/// An argument that is not `Clone`.
#[derive(Debug, PartialEq)]
struct Only(u8);

/// An argument whose `clone` panics that many times.
struct Fragile(Arc<AtomicU32>);

impl Clone for Fragile {
    fn clone(&self) -> Fragile {
        let less = |left: u32| left.checked_sub(1);
        assert!(self.0.try_update(SeqCst, SeqCst, less).is_err(), "torn");
        Fragile(Arc::clone(&self.0))
    }
}

impl HouseChildren for Plan {
    fn hall(&mut self, _: &HouseHandle) -> Child<Hand> {
        let (log, panics) = (self.log.clone(), Arc::clone(&self.panics));
        // Creates the state after the factory has returned.
        Hand::child_with(move || {
            let mut panics = panics
                .lock()
                .unwrap_or_else(|poisoned| poisoned.into_inner());
            if *panics > 0 {
                *panics -= 1;
                panic!("no paint");
            }
            Worker::new("hall", &log)
        })
    }
    fn room(&mut self, _: &HouseHandle, _: Fragile) -> Child<Hand> {
        Hand::child(Worker::new("room", &self.log))
    }
    fn guest(&mut self, _: &HouseHandle, Only(number): Only) -> Child<Hand> {
        Hand::child(Worker::new(format!("guest {number}"), &self.log))
    }
}

impl StreetChildren for Plan {
    fn house(&mut self, _: &StreetHandle) -> Child<House> {
        House::child(self.clone())
    }
}

fn house(sim: &Sim, plan: &Plan) -> HouseHandle {
    let start = House::start(sim.system(), plan.clone());
    sim.block_on(start).unwrap().unwrap()
}

fn crash(sim: &Sim, hand: &HandHandle) {
    hand.fail().unwrap();
    sim.run_until_idle();
}

/// Checks that the handle works, and returns the number of the state.
fn incarnation(sim: &Sim, hand: &HandHandle) -> u64 {
    sim.block_on(hand.incarnation()).unwrap().unwrap()
}

#[test]
fn panicking_factory_is_retried() {
    within(30, || {
        let sim = Sim::new(1);
        let plan = Plan::default();
        let house = house(&sim, &plan);
        *plan.panics.lock().unwrap() = 2;
        crash(&sim, &house.hall());
        assert_eq!(incarnation(&sim, &house.hall()), 2);

        let mut starts = 0;
        let log = plan.log.clone();
        let porch = move || {
            starts += 1;
            assert!(starts != 2, "sold out");
            Worker::new("porch", &log)
        };
        let porch = house.start_child("porch", Hand::child_with(porch));
        let porch = sim.block_on(porch).unwrap().unwrap();
        crash(&sim, &porch);
        assert_eq!(incarnation(&sim, &porch), 2);
    });
}

#[test]
fn panicking_clone_of_arguments_is_retried() {
    within(30, || {
        let sim = Sim::new(1);
        let house = house(&sim, &Plan::default());
        let torn = Arc::new(AtomicU32::new(0));
        let room = house.start_room(Fragile(Arc::clone(&torn)));
        let room = sim.block_on(room).unwrap().unwrap();
        torn.store(2, SeqCst);
        crash(&sim, &room);
        assert_eq!(incarnation(&sim, &room), 2);
    });
}

#[test]
fn handles_of_later_children_survive_a_group_restart() {
    within(30, || {
        let sim = Sim::new(1);
        let house = house(&sim, &Plan::default());
        let log = Log::default();
        let porch = Hand::child_with(move || Worker::new("porch", &log));
        let porch = sim.block_on(house.start_child("porch", porch));
        let porch = porch.unwrap().unwrap();
        let room = house.start_room(Fragile(Arc::default()));
        let room = sim.block_on(room).unwrap().unwrap();
        house.hall().fail().unwrap();
        // Messages of the stopped siblings are kept.
        porch.note("still there".into()).unwrap();
        assert_eq!(incarnation(&sim, &porch), 2);
        assert_eq!(incarnation(&sim, &room), 2);
    });
}

#[test]
fn start_during_restart_of_supervisor_returns_the_arguments() {
    within(30, || {
        let sim = Sim::new(1);
        let street = sim.block_on(Street::start(sim.system(), Plan::default()));
        let street = street.unwrap().unwrap();
        let house = street.house();
        house.kill();
        sim.run_until_idle();
        assert_eq!(
            house.running_tree().root().state(),
            Some(ChildState::Restarting)
        );
        assert_eq!(house.which_children()[0].state(), ChildState::Restarting);

        let error = sim.block_on(house.start_guest(Only(7))).unwrap();
        let error = error.unwrap_err();
        assert_eq!(
            error.to_string(),
            "House#2 \"house\" is being restarted and did not start its child `guest`: try again when it runs"
        );
        let ChildError::SupervisorRestarting { arguments, .. } = error else {
            panic!("{error}");
        };
        assert!(arguments.take::<String>().is_none(), "of another type");
        assert_eq!(arguments.take(), Some(Only(7)));
        assert!(arguments.take::<Only>().is_none(), "taken");

        let porch = Hand::child(Worker::new("porch", &Log::default()));
        let error = sim.block_on(house.start_child("porch", porch)).unwrap();
        let ChildError::SupervisorRestarting { arguments, .. } = error.unwrap_err() else {
            panic!("it is being restarted");
        };
        let porch: Child<Hand> = arguments.take().unwrap();
        sim.advance(Duration::from_secs(1));
        assert_eq!(house.count_children().active(), 1);
        let porch = sim.block_on(house.start_child("porch", porch));
        assert!(porch.unwrap().unwrap().is_alive());
    });
}

#[test]
fn starting_child_is_killed_with_its_supervisor() {
    within(30, || {
        let sim = Sim::new(1);
        let street = sim.block_on(Street::start(sim.system(), Plan::default()));
        let street = street.unwrap().unwrap();
        let porch = Hand::child_from(pending::<Result<Worker, Failure>>()).name("porch");
        let start = street.house().start_child("porch", porch);
        assert!(sim.block_on(start).is_err(), "it does not end");
        let porch: HandHandle = sim.system().whereis::<Hand>("porch").unwrap();
        // A stop would wait for the state that is to handle the message.
        porch.note("welcome".into()).unwrap();
        street.house().kill();
        sim.run_until_idle();
        assert!(!porch.is_alive());
    });
}

#[test]
fn start_child_waits_for_the_start_of_the_supervisor() {
    within(30, || {
        let sim = Sim::new(1);
        let log = Log::default();
        let plan = Plan {
            log: log.clone(),
            ..Plan::default()
        };
        let mut start = std::pin::pin!(Street::start(sim.system(), plan));
        let mut cx = std::task::Context::from_waker(std::task::Waker::noop());
        assert!(start.as_mut().poll(&mut cx).is_pending());
        let street = sim.block_on(start).unwrap().unwrap();
        let guest = sim.block_on(street.house().start_guest(Only(1)));
        assert!(guest.unwrap().is_ok());
        assert_eq!(log.take(), ["start hall", "start guest 1"]);
    });
}

#[test]
fn ended_supervisor_starts_no_child() {
    within(30, || {
        let sim = Sim::new(1);
        let house = house(&sim, &Plan::default());
        let guest = sim.block_on(house.start_guest(Only(1))).unwrap();
        house.stop();
        sim.block_on(house.stopped()).unwrap();
        assert!(!guest.unwrap().is_alive());
        assert_eq!(house.which_children()[0].state(), ChildState::Stopped);
        assert_eq!(house.count_children().active(), 0);
        let tree = house.running_tree();
        assert_eq!(tree.root().children()[0].state(), Some(ChildState::Stopped));
        for name in ["hall", "porch"] {
            let child = Hand::child(Worker::new(name, &Log::default()));
            let child = child.restart(Restart::Temporary);
            let error = sim.block_on(house.start_child(name, child)).unwrap();
            assert_eq!(error.unwrap_err().to_string(), "House#1 has stopped");
        }
        let error = sim.block_on(house.start_guest(Only(2))).unwrap();
        assert!(matches!(error, Err(ChildError::Stopped { .. })));
    });
}
