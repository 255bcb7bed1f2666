//! Children whose server is down for long: `retry_start`, `max_restarts = unlimited` and `Child::backoff`.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::crew::{Hand, Log, Worker};
use zctor::prelude::*;
use zctor::sim::Sim;

const SECOND: Duration = Duration::from_secs(1);

#[supervisor(max_restarts = unlimited, backoff(min = "1s", max = "1s"))]
enum Feeds {
    #[child(retry_start)]
    Feed(Hand),
    #[child]
    Other(Hand),
}

#[supervisor(max_restarts = 2)]
enum Impatient {
    #[child(retry_start)]
    Feed(Hand),
}

#[derive(Clone, Default)]
struct Plan {
    log: Log,
    failures: Arc<Mutex<u32>>,
    delay: Option<Duration>,
}

impl Plan {
    fn failing(times: u32) -> Plan {
        let failures = Arc::new(Mutex::new(times));
        Plan {
            failures,
            ..Plan::default()
        }
    }

    fn feed(&self) -> Child<Hand> {
        let feed = Hand::child(Worker::new("feed", &self.log).failing(&self.failures));
        match self.delay {
            Some(delay) => feed.backoff(delay, delay),
            None => feed,
        }
    }
}

impl FeedsChildren for Plan {
    fn feed(&mut self, _: &FeedsHandle) -> Child<Hand> {
        Plan::feed(self)
    }
    fn other(&mut self, _: &FeedsHandle) -> Child<Hand> {
        Hand::child(Worker::new("other", &self.log))
    }
}

impl ImpatientChildren for Plan {
    fn feed(&mut self, _: &ImpatientHandle) -> Child<Hand> {
        Plan::feed(self)
    }
}

fn start(sim: &Sim, plan: &Plan) -> FeedsHandle {
    let feeds = sim.block_on(Feeds::start(sim.system(), plan.clone()));
    feeds.unwrap().unwrap()
}

#[test]
fn supervisor_starts_without_the_child_whose_messages_wait() {
    for seed in 0..20 {
        let (sim, plan) = (Sim::new(seed), Plan::failing(3));
        let feeds = start(&sim, &plan);
        assert_eq!(sim.elapsed(), Duration::ZERO);
        assert_eq!(plan.log.take(), ["failed feed", "drop feed", "start other"]);
        feeds.feed().note("kept".into()).unwrap();
        sim.advance(4 * SECOND);
        assert_eq!(plan.log.take()[4..], ["start feed", "kept"]);
    }
}

#[test]
fn unlimited_restarts_outlast_a_long_outage() {
    let (sim, plan) = (Sim::builder(1).quiet().build(), Plan::failing(2000));
    let feeds = start(&sim, &plan);
    sim.advance(2001 * SECOND);
    sim.block_on(feeds.feed().ping()).unwrap().unwrap();
    assert_eq!(
        sim.block_on(feeds.other().incarnation()).unwrap().unwrap(),
        1
    );
}

#[test]
fn stop_during_an_outage_waits_for_no_restart() {
    let (sim, plan) = (Sim::new(1), Plan::failing(u32::MAX));
    let _feeds = start(&sim, &plan);
    sim.block_on(sim.system().shutdown()).unwrap().unwrap();
    assert_eq!(sim.elapsed(), Duration::ZERO);
}

#[test]
fn slow_reconnect_delays_no_restart_of_a_sibling() {
    /// Each connection fails after two minutes.
    struct Unreachable(System);

    impl FeedsChildren for Unreachable {
        fn feed(&mut self, _: &FeedsHandle) -> Child<Hand> {
            let connect = self.0.sleep(120 * SECOND);
            Hand::child_from(async move {
                connect.await;
                Err::<Worker, _>("no route")
            })
        }
        fn other(&mut self, _: &FeedsHandle) -> Child<Hand> {
            Hand::child(Worker::new("other", &Log::default()))
        }
    }

    let sim = Sim::builder(1).quiet().build();
    let feeds = Feeds::start(sim.system(), Unreachable(System::clone(sim.system())));
    let feeds = feeds.wait().unwrap();
    sim.advance(10 * SECOND);
    let began = sim.elapsed();
    feeds.other().fail().unwrap();
    assert_eq!(feeds.other().incarnation().wait().unwrap(), 2);
    assert!(sim.elapsed() - began <= SECOND, "{:?}", sim.elapsed());
}

#[test]
fn retried_starts_use_up_a_limited_budget() {
    for seed in 0..20 {
        let (sim, plan) = (Sim::new(seed), Plan::failing(u32::MAX));
        let impatient = Impatient::spawn(sim.system(), plan.clone());
        let reason = sim.block_on(impatient.stopped()).unwrap().to_string();
        assert!(reason.contains("not today"), "{reason}");
        assert_eq!(u32::MAX - *plan.failures.lock().unwrap(), 3);
    }
}

#[test]
fn backoff_of_a_child_replaces_that_of_its_supervisor() {
    let (sim, mut plan) = (Sim::new(1), Plan::failing(1));
    plan.delay = Some(60 * SECOND);
    let feeds = start(&sim, &plan);
    feeds.other().fail().unwrap();
    sim.advance(2 * SECOND);
    let starts =
        |log: Vec<String>| Vec::from_iter(log.into_iter().filter(|it| it.starts_with("start")));
    assert_eq!(starts(plan.log.take()), ["start other", "start other"]);
    sim.advance(60 * SECOND);
    assert_eq!(starts(plan.log.take()), ["start feed"]);
}

#[test]
fn child_can_have_a_backoff_where_its_supervisor_has_none() {
    let (sim, mut plan) = (Sim::new(1), Plan::default());
    plan.delay = Some(60 * SECOND);
    let impatient = Impatient::spawn(sim.system(), plan.clone());
    impatient.feed().fail().unwrap();
    sim.advance(SECOND);
    assert_eq!(plan.log.take(), ["start feed", "drop feed"]);
    sim.advance(60 * SECOND);
    assert_eq!(plan.log.take(), ["start feed"]);
}
