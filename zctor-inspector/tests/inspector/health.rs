//! The first line, about real actors. The rules have their own tests beside the checks.

use std::future::pending;
use std::time::Duration;

use serde_json::Value;
use zctor::prelude::*;

use crate::clerks::{Clerk, Desk, Office, Rooms, block, clerk};
use crate::client::{Client, eventually, item, items, quick, system};

#[actor(mailbox = 4)]
enum Belt {
    Item,
    Feed(BeltHandle),
}

#[actor(mailbox = 1, overflow = drop_newest)]
enum Gauge {
    Value,
}

struct Machine;

#[handlers]
impl BeltActor for Machine {
    async fn item(&mut self, ctx: &mut Context<Belt>) {
        ctx.system().sleep(Duration::from_millis(5)).await;
    }

    async fn feed(&mut self, value: BeltHandle) {
        while value.item().await.is_ok() {}
    }
}

#[handlers]
impl GaugeActor for Machine {
    fn value(&mut self) {}
}

#[actor(mailbox = 4)]
enum Press {
    Refused,
    #[every("5ms")]
    Tick,
    #[batch(max = 100, within = "1h")]
    Sheet(u32),
}

#[handlers]
impl PressActor for Machine {
    fn ready(&self, next: PressKind) -> bool {
        next != PressKind::Refused
    }
    fn refused(&mut self) {}
    fn tick(&mut self) {}
    fn sheet(&mut self, _: Batch<u32>) {}
}

/// A state that never leaves the hook with this name.
struct Hanging(&'static str);

#[handlers]
impl GaugeActor for Hanging {
    async fn on_start(&mut self) {
        if self.0 == "on_start" {
            pending::<()>().await;
        }
    }
    async fn on_stop(&mut self) {
        if self.0 == "on_stop" {
            pending::<()>().await;
        }
    }
    fn value(&mut self) {}
}

#[supervisor(max_restarts = 1000, backoff(min = "50ms", max = "1s"))]
enum Plant {
    #[child(shutdown = brutal)]
    Gauge(Gauge),
    #[child]
    Keeper(Clerk),
}

/// Makes children that start only once.
#[derive(Default)]
struct Worn {
    gauges: u32,
    keepers: u32,
}

impl PlantChildren for Worn {
    fn gauge(&mut self, _: &PlantHandle) -> Child<Gauge> {
        self.gauges += 1;
        Gauge::child(Hanging(if self.gauges > 1 { "on_start" } else { "" }))
    }

    fn keeper(&mut self, _: &PlantHandle) -> Child<Clerk> {
        self.keepers += 1;
        assert_eq!(self.keepers, 1, "expected");
        Clerk::child(Desk::default())
    }
}

fn impatient() -> Client {
    Client::new(quick().stuck_after(Duration::from_millis(200)))
}

/// Waits until a check reports the only problem, with a text that has this end.
#[track_caller]
fn problem(client: &Client, check: &str, text: &str) -> Value {
    let mut frame = client.frame(|frame| {
        let health = &frame["health"];
        health["problem_count"] == 1
            && health["problems"][0]["check"] == check
            && health["text"].as_str().unwrap().ends_with(text)
    });
    frame["health"]["problems"][0].take()
}

#[track_caller]
fn await_detail(client: &Client, part: &str) {
    client.frame(|frame| {
        let detail = frame["health"]["problems"][0]["detail"].as_str();
        detail.is_some_and(|detail| detail.contains(part))
    });
}

#[test]
fn blocked_actor_is_named_with_its_chain_until_it_goes_on() {
    let client = impatient();
    let [till, stock, bank] = ["till", "stock", "bank"].map(|name| clerk(&client.system, name));
    let gate = block(&bank);
    till.start(vec![stock, bank]).unwrap();
    let problem = problem(&client, "blocked", "bank holds up stock and till");
    let chain: Vec<_> = items(&problem["chain"])
        .iter()
        .map(|link| &link["message"])
        .collect();
    assert_eq!(chain, ["Relay", "Relay", "Block"]);
    drop(gate);
    client.frame(|frame| frame["health"]["text"] == "All well: 11 checks");
}

#[test]
fn paused_consumer_holds_up_its_producer() {
    let client = impatient();
    let [producer, consumer] = ["producer", "consumer"].map(|name| {
        Belt::builder(Machine)
            .name(name)
            .spawn(&client.system)
            .unwrap()
    });
    producer.feed(consumer.clone()).wait().unwrap();
    let is_full = |frame: &Value| frame["actors"][0]["waits_for"][0]["kind"] == "capacity";
    client.frame(is_full);

    client.system.pause_actor(consumer.id());
    let problem = problem(
        &client,
        "full_mailbox",
        "consumer is paused, and holds up producer",
    );
    assert_eq!(problem["chain"][0]["waits"], "capacity");
    consumer.kill();
}

#[test]
fn mail_of_a_paused_actor_gets_old() {
    let client = impatient();
    let stock = clerk(&client.system, "stock");
    client.system.pause_actor(stock.id());
    client.frame(|frame| frame["actors"][0]["state"] == "paused");
    stock.note(String::new()).unwrap();
    let problem = problem(&client, "old_mail", "stock is paused");
    assert!(
        problem["detail"]
            .as_str()
            .unwrap()
            .starts_with("1 message waits")
    );
}

#[test]
fn deadlock_that_the_runtime_broke_is_reported() {
    let client = Client::new(quick());
    let [stock, bank] = ["stock", "bank"].map(|name| clerk(&client.system, name));
    stock
        .relay(vec![bank.clone(), stock.clone()])
        .wait()
        .unwrap();
    assert_eq!(
        problem(&client, "circle", "was in a deadlock")["hurt_count"],
        1
    );
}

#[test]
fn breaker_that_opens_is_reported() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    assert_eq!(client.next_frame()["health"]["status"], "well");
    bank.fail().wait().unwrap_err();
    problem(&client, "breaker", "bank refuses the callers of `Fail`");
}

#[test]
fn last_restart_and_giving_up_are_reported() {
    let client = Client::new(quick());
    let office = Office::start(&client.system, Rooms).wait().unwrap();
    (0..3).for_each(|_| office.porter().panic("expected").unwrap());
    assert!(problem(&client, "restarts", "with one more crash")["event"].is_number());
    office.porter().panic("expected").unwrap();
    problem(&client, "restarts", "gave up restarting its children");
}

#[test]
fn drop_policy_and_kill_are_counted_and_are_no_problem() {
    let client = Client::new(quick());
    let gauge = Gauge::builder(Machine)
        .name("gauge")
        .spawn(&client.system)
        .unwrap();
    client.system.pause_actor(gauge.id());
    client.frame(|frame| frame["actors"][0]["state"] == "paused");
    (0..4).for_each(|_| gauge.value().unwrap());
    client.frame(|frame| frame["actors"][0]["lost"] == 3);
    gauge.kill();
    client.frame(|frame| frame["totals"]["lost"] == 4);
    client.next_frame();
    let news = client.get("/api/live");
    assert!(
        items(&news["points"])
            .iter()
            .all(|point| point["problems"] == 0)
    );
    assert!(item(&news["events"], "kind", "dropped").is_object());
}

#[test]
fn checks_without_metrics_say_not_checked() {
    let client = Client::of(System::new().unwrap(), quick());
    let bank = clerk(&client.system, "bank");
    bank.count().wait().unwrap();
    let frame = client.frame(|frame| frame["totals"]["handled"] == 1);
    assert_eq!(
        frame["health"]["text"],
        "Nothing found: 7 checks, 4 not checked"
    );
    assert_eq!(
        item(&frame["health"]["checks"], "check", "blocked")["status"],
        "not_checked"
    );
    assert!(frame["totals"]["handling"].is_null());
}

#[test]
fn refused_mail_is_reported_although_ticks_are_handled() {
    let client = impatient();
    let press = Press::spawn(&client.system, Machine);
    press.refused().wait().unwrap();
    problem(&client, "old_mail", "does not take its mail");
    (0..3).for_each(|_| press.refused().wait().unwrap());
    problem(&client, "full_mailbox", "has a full mailbox");
}

#[test]
fn open_batch_counts_as_mail_and_is_well() {
    let client = impatient();
    let press = Press::spawn(&client.system, Machine);
    (0..9).for_each(|sheet| press.sheet(sheet).wait().unwrap());
    let since = client.frame(|frame| frame["actors"][0]["mail"] == 9)["at"]
        .as_f64()
        .unwrap();
    client.frame(|frame| {
        frame["at"].as_f64() > Some(since + 0.6) && frame["health"]["status"] == "well"
    });
    let text = client.request("GET /metrics").body;
    assert!(text.contains("zctor_mailbox_messages{protocol=\"Press\"} 9"));
}

#[test]
fn start_or_stop_that_awaits_for_ever_is_reported() {
    for hook in ["on_start", "on_stop"] {
        let client = impatient();
        let gauge = Gauge::spawn(&client.system, Hanging(hook));
        if hook == "on_stop" {
            gauge.stop();
        }
        await_detail(&client, &format!("`{hook}` runs"));
        gauge.kill();
    }
}

#[test]
fn restart_that_hangs_is_reported() {
    let client = impatient();
    let plant = Plant::start(&client.system, Worn::default())
        .wait()
        .unwrap();
    plant.gauge().kill();
    await_detail(&client, "gauge is restarting; `on_start` runs");
    plant.kill();
}

#[test]
fn factory_that_keeps_panicking_is_reported() {
    let client = Client::new(quick());
    let plant = Plant::start(&client.system, Worn::default())
        .wait()
        .unwrap();
    plant.keeper().kill();
    let problem = problem(&client, "restarts", "could not start a child");
    assert_eq!(problem["hurts"][0]["name"], "keeper");
    plant.kill();
}

#[test]
fn earlier_restarts_of_a_replaced_child_are_not_recent() {
    let system = system();
    let office = Office::start(&system, Rooms).wait().unwrap();
    let old = office.porter();
    for restarts in 1..=3 {
        system.restart_actor(old.id()).unwrap();
        eventually(|| (system.snapshot().get(old.id())?.restarts == restarts).then_some(()));
        old.count().wait().unwrap();
    }
    let client = Client::of(system, quick());
    let _gate = block(&old);
    client.frame(|frame| frame["actors"][1]["in_hand"]["message"] == "Block");
    old.kill();
    client.frame(|frame| item(&frame["actors"], "restarts", 4)["state"] == "running");
    assert_ne!(office.porter().id(), old.id());
    office.porter().panic("expected").unwrap();
    client.frame(|frame| item(&frame["actors"], "restarts", 5).is_object());
    assert_eq!(client.next_frame()["health"]["text"], "All well: 11 checks");
}
