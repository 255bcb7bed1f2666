//! A child that can never be started again keeps neither arguments nor factory nor state alive.

use std::sync::Arc;

use crate::crew::{Hand, HandHandle, Log, Worker};
use crate::support::within;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::{Restart, StartChild};

#[supervisor(strategy = one_for_all, max_restarts = 1000)]
enum Door {
    #[child]
    Porter(Hand),
    #[child(dynamic)]
    Once(Hand, Arc<()>),
    #[child(dynamic, restart = transient)]
    Session(Hand, Arc<()>),
    #[child(dynamic, restart = permanent)]
    Lodger(Hand, Arc<()>),
}

#[supervisor(max_restarts = 1000)]
enum Street {
    #[child]
    Door(Door),
}

#[derive(Default, Clone)]
struct Staff(Log);

impl Staff {
    fn hand(&self) -> Child<Hand> {
        Hand::child(Worker::new("hand", &self.0))
    }
}

impl DoorChildren for Staff {
    fn porter(&mut self, _: &DoorHandle) -> Child<Hand> {
        self.hand()
    }
    fn once(&mut self, _: &DoorHandle, _: Arc<()>) -> Child<Hand> {
        self.hand()
    }
    fn session(&mut self, _: &DoorHandle, _: Arc<()>) -> Child<Hand> {
        self.hand()
    }
    fn lodger(&mut self, _: &DoorHandle, _: Arc<()>) -> Child<Hand> {
        self.hand()
    }
}

impl StreetChildren for Staff {
    fn door(&mut self, _: &StreetHandle) -> Child<Door> {
        Door::child(self.clone())
    }
}

struct Setting {
    sim: Sim,
    street: StreetHandle,
    socket: Arc<()>,
}

impl Setting {
    fn new() -> Setting {
        let sim = Sim::new(1);
        let street = Street::start(sim.system(), Staff::default());
        Setting {
            street: sim.block_on(street).unwrap().unwrap(),
            sim,
            socket: Arc::new(()),
        }
    }

    fn socket(&self) -> Arc<()> {
        Arc::clone(&self.socket)
    }

    fn start(&self, start: StartChild<Hand>) -> HandHandle {
        self.sim.block_on(start).unwrap().unwrap()
    }

    /// A child whose factory owns a socket.
    fn given(&self, restart: Restart) -> Child<Hand> {
        let socket = self.socket();
        let state = move || {
            let _held = &socket;
            Worker::new("given", &Log::default())
        };
        Hand::child_with(state).restart(restart)
    }

    /// Number of live sockets.
    fn held(&self) -> usize {
        self.sim.run_until_idle();
        Arc::strong_count(&self.socket) - 1
    }
}

#[test]
fn transient_dynamic_child_is_removed_after_a_normal_end() {
    within(30, || {
        let setting = Setting::new();
        let door = setting.street.door();
        for _ in 0..10 {
            let session = setting.start(door.start_session(setting.socket()));
            session.fail().unwrap();
            assert_eq!(setting.held(), 1, "it was restarted");
            session.leave().unwrap();
            setting.sim.block_on(session.stopped()).unwrap();
            // Removed at once, before the supervisor's next turn.
            assert_eq!(Arc::strong_count(&setting.socket), 1);
            assert_eq!(setting.held(), 0);
            assert_eq!(door.which_children().len(), 1);
        }
    });
}

#[test]
fn child_that_ends_during_a_group_stop_is_not_restarted() {
    within(30, || {
        for seed in 0..200 {
            let mut setting = Setting::new();
            setting.sim = Sim::new(seed);
            let street = Street::start(setting.sim.system(), Staff::default());
            setting.street = setting.sim.block_on(street).unwrap().unwrap();
            let door = setting.street.door();
            let session = setting.start(door.start_session(setting.socket()));
            door.porter().fail().unwrap();
            session.leave().unwrap();
            setting.sim.run_until_idle();
            setting.sim.block_on(door.porter().ping()).unwrap().unwrap();
            let left = usize::from(session.is_alive());
            assert_eq!(setting.held(), left, "seed {seed}");
            assert_eq!(door.sessions().len(), left, "seed {seed}");
            assert!(door.is_alive(), "seed {seed}");
        }
    });
}

#[test]
fn started_temporary_child_frees_its_factory() {
    within(30, || {
        let setting = Setting::new();
        let door = setting.street.door();
        let once = setting.start(door.start_once(setting.socket()));
        let given = door.start_child("given", setting.given(Restart::Temporary));
        let given = setting.start(given);
        assert_eq!(setting.held(), 0);
        assert!(once.is_alive() && given.is_alive());
    });
}

#[test]
fn ended_supervisor_frees_the_factories_of_its_children() {
    within(30, || {
        let ends: [fn(&DoorHandle); 3] = [|door| door.stop(), |door| door.kill(), |_| ()];
        for (way, end) in ends.into_iter().enumerate() {
            let setting = Setting::new();
            let door = setting.street.door();
            setting.start(door.start_session(setting.socket()));
            let lodger = setting.start(door.start_lodger(setting.socket()));
            setting.start(door.start_child("given", setting.given(Restart::Permanent)));
            assert_eq!(setting.held(), 3);
            end(&door);
            if way < 2 {
                // The supervisor is running again, without these children.
                assert_eq!(setting.held(), 0);
                assert!(!lodger.is_alive());
                assert_eq!(door.count_children().specs(), 1);
                setting.start(door.start_lodger(setting.socket()));
            }
            setting.street.stop();
            assert_eq!(setting.held(), 0);
            assert!(!door.is_alive());
            assert_eq!(door.count_children().specs(), 1);
        }
    });
}

#[test]
fn error_of_the_last_state_is_dropped_with_its_actor() {
    #[derive(Debug)]
    struct Broken(#[expect(dead_code, reason = "it is held")] Arc<()>);
    impl std::fmt::Display for Broken {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("broken")
        }
    }
    impl std::error::Error for Broken {}

    #[actor]
    enum Pipe {
        Break(Arc<()>),
    }
    struct Lead;
    #[handlers]
    impl PipeActor for Lead {
        fn r#break(&mut self, value: Arc<()>) -> Result<(), Broken> {
            Err(Broken(value))
        }
    }
    within(30, || {
        let setting = Setting::new();
        let door = setting.street.door();
        let pipe = door.start_child("pipe", Pipe::child_with(|| Lead));
        let pipe = setting.sim.block_on(pipe).unwrap().unwrap();
        pipe.r#break(setting.socket()).unwrap();
        setting.sim.run_until_idle();
        setting
            .sim
            .block_on(door.terminate_child("pipe"))
            .unwrap()
            .unwrap();
        setting
            .sim
            .block_on(door.delete_child("pipe"))
            .unwrap()
            .unwrap();
        // The supervisor remembers the last end of any child.
        door.porter().fail().unwrap();
        assert_eq!(setting.held(), 0);
        assert!(!pipe.is_alive());
    });
}
