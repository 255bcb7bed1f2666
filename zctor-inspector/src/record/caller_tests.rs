//! Hot keys, unknown keys and faults of a store, in simulated time and with the default settings.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_health::{Check, Problem, Registration};
use zctor_keyed::prelude::*;

use super::Recorder;
use crate::model::health::{Health, Severity};
use crate::settings::Settings;
use crate::{Builder, Inspector};

#[actor(key = u64, mailbox = 64, timeout = "30s")]
enum Item {
    #[reply(())]
    Take {
        millis: u64,
    },
    Note {
        millis: u64,
    },
    #[reply((), deferred)]
    Ignore,
    Feed {
        consumer: ItemHandle,
    },
}

struct ItemState;

#[handlers]
impl ItemActor for ItemState {
    async fn take(&mut self, millis: u64, ctx: &mut Context<Item>) {
        ctx.system().sleep(Duration::from_millis(millis)).await;
    }

    async fn note(&mut self, millis: u64, ctx: &mut Context<Item>) {
        ctx.system().sleep(Duration::from_millis(millis)).await;
    }

    fn ignore(&mut self, _reply: Reply<()>) {}

    async fn feed(&mut self, consumer: ItemHandle) {
        while consumer.note(50).await.is_ok() {}
    }
}

type Load = fn(u64) -> Result<ItemState, &'static str>;

const UNKNOWN: u64 = 1_000_000;

struct Service {
    recorder: Recorder,
    settings: Settings,
    items: Keyed<Item>,
    load: Arc<Mutex<Load>>,
    sim: Sim,
}

impl Service {
    fn start(builder: Builder) -> Service {
        let sim = Sim::builder(0).quiet().step_limit(u64::MAX).build();
        let load: Load = |key| (key < UNKNOWN).then_some(ItemState).ok_or("no rows");
        let load = Arc::new(Mutex::new(load));
        let current = Arc::clone(&load);
        let items = Item::keyed_from(sim.system(), move |key| {
            let load = *current.lock().unwrap();
            async move { load(key).map_err(str::to_owned) }
        });
        let mut recorder = Recorder::new(sim.system());
        recorder.record(sim.system(), &builder.0, None);
        Service {
            recorder,
            settings: builder.0,
            items,
            load,
            sim,
        }
    }

    fn expecting_failures() -> Service {
        Service::start(Inspector::builder().expect_failures::<Item>(ItemKind::Take))
    }

    fn take(&self, key: u64, millis: u64) {
        let item = self.items.get(key);
        self.sim
            .system()
            .spawn(async move { _ = item.take(millis).await });
    }

    /// Calls `traffic` with a new number ten times a second, and returns the health of each second.
    fn run(&mut self, seconds: u64, traffic: impl Fn(&Service, u64)) -> Vec<Health> {
        let second = |_| {
            for step in 0..10 {
                traffic(self, self.recorder.frame.n * 10 + step);
                self.sim.advance(Duration::from_millis(100));
            }
            self.recorder
                .record(self.sim.system(), &self.settings, None);
            self.recorder.frame.health.clone()
        };
        (0..seconds).map(second).collect()
    }

    fn report(&self, check: &'static str, text: &'static str) -> Registration {
        zctor_health::register(self.sim.system(), move |report| {
            report.problem(
                Check::new(check, "", ""),
                Problem::warning(text).explains("Item"),
            );
        })
    }
}

#[track_caller]
fn assert_all(seconds: &[Health], beginning: &str) {
    for (second, health) in seconds.iter().enumerate() {
        assert!(
            health.text.starts_with(beginning),
            "{second}: {:#?}",
            health.problems
        );
    }
}

fn crawl(service: &Service, number: u64) {
    service.take(0, 0);
    service.take(UNKNOWN + number, 0);
}

#[test]
fn hot_key_among_many_is_the_one_problem_before_and_during_its_timeouts() {
    // Callers wait mostly in the mailbox, or mostly for a slot.
    for (millis, calls) in [(500, 2), (20, 15)] {
        let mut service = Service::start(Inspector::builder());
        (0..300).for_each(|key| service.take(key, 0));
        let _calls = service.report("store_calls", "calls of Item are slow");
        let seconds = service.run(55, |it, _| (0..calls).for_each(|_| it.take(7, millis)));
        assert_all(&seconds[9..], "Item[7] has a full mailbox");
        assert!(seconds[54].problems[0].detail.contains("time out"));
    }
}

#[test]
fn old_asks_in_a_mailbox_with_free_slots_are_reported() {
    let mut service = Service::start(Inspector::builder());
    (0..40).for_each(|_| service.take(7, 500));
    assert_all(
        &service.run(12, |_, _| ())[7..],
        "Item[7] is behind with its mail",
    );
}

#[test]
fn backpressure_with_promptly_served_senders_is_well() {
    let mut service = Service::start(Inspector::builder());
    let (system, slow) = (service.sim.system(), service.items.get(1u64));
    system.spawn(async move { while slow.note(500).await.is_ok() {} });
    for _ in 0..100 {
        let busy = service.items.get(2u64);
        system.spawn(async move { while busy.take(20).await.is_ok() {} });
    }
    assert_all(&service.run(20, |_, _| ()), "All well");
}

#[test]
fn handler_under_lasting_backpressure_is_well() {
    let mut service = Service::start(Inspector::builder());
    let consumer = service.items.get(2u64);
    service.items.get(1u64).feed(consumer).wait().unwrap();
    assert_all(&service.run(20, |_, _| ()), "All well");
    let mut actors = service.recorder.actors.iter();
    assert!(actors.any(|actor| !actor.waits_for.is_empty()));
}

#[test]
fn unknown_keys_of_a_declared_message_are_well() {
    let mut service = Service::expecting_failures();
    assert_all(&service.run(15, crawl), "All well");
    let hammer = |it: &Service, _| (0..3).for_each(|_| crawl(it, 0));
    assert_all(&service.run(20, hammer), "All well");
}

#[test]
fn unknown_keys_of_an_undeclared_message_are_one_problem() {
    let other = Inspector::builder().expect_failures::<Item>(ItemKind::Note);
    for builder in [Inspector::builder(), other] {
        let seconds = Service::start(builder).run(15, crawl);
        assert_all(&seconds, "Item actors fail with “no rows”");
    }
}

#[test]
fn factory_that_panics_is_reported_despite_the_declaration() {
    let mut service = Service::expecting_failures();
    *service.load.lock().unwrap() = |_| panic!("a bug");
    assert_all(&service.run(3, crawl), "Item actors panic with “a bug”");
}

#[test]
fn factory_that_fails_for_known_keys_is_reported_despite_the_declaration() {
    let mut service = Service::expecting_failures();
    let traffic = |it: &Service, number| it.take(number % 10, 0);
    service.run(1, traffic);
    (1..10u64).for_each(|key| service.items.get(key).stop());
    *service.load.lock().unwrap() = |_| Err("down");
    assert_all(&service.run(20, traffic), "Item actors fail with “down”");
    *service.load.lock().unwrap() = |_| Ok(ItemState);
    assert_all(&service.run(20, traffic)[19..], "All well");
}

#[test]
fn factory_that_has_served_no_key_is_a_warning_despite_the_declaration() {
    let mut service = Service::expecting_failures();
    *service.load.lock().unwrap() = |_| Err("down");
    let seconds = service.run(15, |it, number| it.take(number, 0));
    assert_all(&seconds[12..], "keys of Item fail to start");
    assert_eq!(seconds[14].severity, Severity::Warning);
}

#[test]
fn request_that_fails_after_its_handler_is_counted_once() {
    let mut service = Service::start(Inspector::builder());
    let seconds = service.run(5, |it, _| drop(it.items.get(1u64).ignore().wait()));
    let detail = &seconds[4].problems[0].detail;
    assert!(detail.starts_with("100 % of the requests"), "{detail}");
}

#[test]
fn fault_of_the_store_is_the_cause_of_stuck_keys_and_slow_calls() {
    let mut service = Service::start(Inspector::builder());
    let traffic = |it: &Service, number| it.take(number % 3, 600_000);
    let _calls = service.report("store_calls", "calls of Item are slow");
    assert_all(&service.run(8, traffic)[6..], "3 Item actors are stuck");
    let _lock = service.report("store_writes", "the store waits for a lock");
    let seconds = service.run(30, traffic);
    assert_all(&seconds, "the store waits for a lock");
    assert!(
        seconds
            .iter()
            .all(|it| !it.problems[0].detail.contains("stuck"))
    );
}

#[test]
fn outage_whose_text_changes_is_one_problem_beside_an_older_one() {
    let mut service = Service::start(Inspector::builder());
    let _older = service.report("store_timers", "timers are late");
    service.run(15, |_, _| ());
    let _symptom = service.report("store_watches", "watches fail");
    service.run(2, |_, _| ());
    for text in ["the store waits", "the store fails"] {
        let _outage = service.report("store_writes", text);
        for health in service.run(2, |_, _| ()) {
            let texts = Vec::from_iter(health.problems.iter().map(|it| &*it.text));
            assert_eq!(texts, ["timers are late", text]);
        }
    }
}
