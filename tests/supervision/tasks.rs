//! Futures as children: their exits, their stop signal, and their place in the order of a tree.

use std::future::pending;
use std::time::Duration;

use crate::crew::{Hand, Log, Worker};
use zctor::ExitReason;
use zctor::prelude::*;
use zctor::sim::{self, Sim};
use zctor::supervising::{Restart, Task};

const SECOND: Duration = Duration::from_secs(1);

#[supervisor(strategy = rest_for_one, max_restarts = 2)]
enum Site {
    #[child]
    Backend(Hand),
    #[child(shutdown = "3s")]
    Server(Task),
}

struct Plan {
    log: Log,
    server: Box<dyn FnMut(Log) -> Child<Task> + Send>,
}

impl SiteChildren for Plan {
    fn backend(&mut self, _: &SiteHandle) -> Child<Hand> {
        Hand::child(Worker::new("backend", &self.log))
    }
    fn server(&mut self, _: &SiteHandle) -> Child<Task> {
        (self.server)(self.log.clone())
    }
}

fn start(sim: &Sim, server: impl FnMut(Log) -> Child<Task> + Send + 'static) -> (SiteHandle, Log) {
    let (log, server) = (Log::default(), Box::new(server));
    let plan = Plan {
        log: log.clone(),
        server,
    };
    let site = sim.block_on(Site::start(sim.system(), plan));
    sim.run_until_idle();
    (site.unwrap().unwrap(), log)
}

/// Stands for a port, which only one future can have.
struct Port(Log);

impl Port {
    fn bind(log: &Log) -> Port {
        log.say("bind");
        Port(log.clone())
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        self.0.say("unbind");
    }
}

fn ignores_its_signal(log: Log) -> Child<Task> {
    Task::child(|_| async move {
        let _port = Port::bind(&log);
        pending().await
    })
}

#[test]
fn last_child_finishes_before_its_siblings_stop() {
    for seed in 0..50 {
        let sim = Sim::new(seed);
        let system = System::clone(sim.system());
        let (site, log) = start(&sim, move |log| {
            let system = system.clone();
            Task::child(|stop| async move {
                let _port = Port::bind(&log);
                stop.clone().await;
                system.sleep(SECOND).await;
                stop.await; // it stays ready
                log.say("drained");
                Ok(())
            })
        });
        assert_eq!(log.take(), ["start backend", "bind"]);
        site.stop();
        sim.block_on(site.stopped()).unwrap();
        assert_eq!(
            log.take(),
            ["drained", "unbind", "stop backend", "drop backend"]
        );
        assert_eq!(sim.elapsed(), SECOND);
    }
}

#[test]
fn future_that_ignores_its_signal_is_dropped_after_its_timeout() {
    let sim = Sim::new(1);
    let (site, log) = start(&sim, ignores_its_signal);
    log.take();
    sim.block_on(sim.system().shutdown()).unwrap().unwrap();
    assert_eq!(log.take(), ["unbind", "stop backend", "drop backend"]);
    assert_eq!(sim.elapsed(), 3 * SECOND);
    assert!(!site.server().is_alive());
}

#[test]
fn old_future_is_dropped_before_the_new_one_begins() {
    for seed in 0..50 {
        let sim = Sim::new(seed);
        let (site, log) = start(&sim, ignores_its_signal);
        log.take();
        site.server().kill();
        sim.run_until_idle();
        assert_eq!(log.take(), ["unbind", "bind"]);

        site.backend().fail().unwrap();
        sim.advance(4 * SECOND);
        assert_eq!(
            log.take(),
            ["drop backend", "unbind", "start backend", "bind"]
        );
    }
}

#[test]
fn errors_and_panics_use_up_the_budget_and_keep_their_cause() {
    let failing = |_| Task::child(|_| async { Err("address in use".into()) });
    let panicking = |_| Task::child(|_| async { panic!("address in use") });
    let servers: [fn(Log) -> Child<Task>; 2] = [failing, panicking];
    for server in servers {
        let sim = Sim::new(1);
        let (site, _) = start(&sim, server);
        let reason = sim.block_on(site.stopped()).unwrap().to_string();
        assert!(reason.contains("address in use"), "{reason}");
        assert!(reason.contains("in its future"), "{reason}");
        assert!(reason.contains("server"), "{reason}");
    }
}

#[supervisor]
enum Setup {
    #[child(restart = transient)]
    Migration(Task),
}

impl SetupChildren for Log {
    fn migration(&mut self, _: &SetupHandle) -> Child<Task> {
        let log = self.clone();
        Task::child(|_| async move {
            log.say("done");
            Ok(())
        })
    }
}

#[test]
fn ok_is_a_normal_exit() {
    let (sim, log) = (Sim::new(1), Log::default());
    let setup = Setup::spawn(sim.system(), log.clone());
    let reason = sim.block_on(setup.migration().stopped()).unwrap();
    assert!(matches!(reason, ExitReason::Normal), "{reason}");
    sim.run_until_idle();
    assert_eq!(log.take(), ["done"]);
    assert!(setup.is_alive());
}

#[test]
fn signal_that_outlives_a_killed_task_is_ready() {
    let sim = Sim::new(1);
    let (sender, signals) = std::sync::mpsc::channel();
    let (site, _) = start(&sim, move |_| {
        let sender = sender.clone();
        Task::child(move |stop| {
            sender.send(stop).unwrap();
            pending()
        })
    });
    let mut first = signals.try_recv().unwrap();
    assert!(sim.block_on(&mut first).is_err(), "it is ready too early");
    site.server().kill();
    sim.block_on(first).unwrap();
}

#[test]
fn task_can_be_given_to_a_running_supervisor() {
    sim::explore(0..50, |system| async move {
        let log = Log::default();
        let plan = Plan {
            log: Log::default(),
            server: Box::new(|_| Child::ignore()),
        };
        let site = Site::start(&system, plan).await.unwrap();
        let said = log.clone();
        let task = Task::child(|stop| async move {
            stop.await;
            said.say("told to stop");
            Ok(())
        });
        let task = task.restart(Restart::Temporary);
        site.start_child("extra", task).await.unwrap();
        site.terminate_child("extra").await.unwrap();
        assert_eq!(log.take(), ["told to stop"]);
    });
}
