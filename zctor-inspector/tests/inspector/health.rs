//! The first line, about real actors. The rules have their own tests beside the checks.

use std::time::Duration;

use serde_json::Value;
use zctor::prelude::*;

use crate::clerks::{Office, Rooms, block, clerk};
use crate::client::{Client, item, items, quick};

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
    client.frame(|frame| frame["health"]["text"] == "All well: 7 checks");
}

#[test]
fn lasting_backpressure_is_well_until_the_consumer_pauses() {
    let client = impatient();
    let [producer, consumer] = ["producer", "consumer"].map(|name| {
        Belt::builder(Machine)
            .name(name)
            .spawn(&client.system)
            .unwrap()
    });
    producer.feed(consumer.clone()).wait().unwrap();
    let is_full = |frame: &Value| frame["actors"][0]["waits_for"][0]["kind"] == "capacity";
    let since = client.frame(is_full)["at"].as_f64().unwrap();
    client.frame(|frame| {
        is_full(frame)
            && frame["at"].as_f64() > Some(since + 0.6)
            && frame["health"]["status"] == "well"
    });

    client.system.pause_actor(consumer.id());
    let problem = problem(&client, "full_mailbox", "consumer holds up producer");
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
    let problem = problem(&client, "old_mail", "stock does not take its mail");
    assert!(
        problem["detail"]
            .as_str()
            .unwrap()
            .starts_with("stock is paused; 1 message waits")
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
fn losses_of_living_and_of_ended_actors_count_once() {
    let client = Client::new(quick());
    let gauge = Gauge::builder(Machine)
        .name("gauge")
        .spawn(&client.system)
        .unwrap();
    client.system.pause_actor(gauge.id());
    client.frame(|frame| frame["actors"][0]["state"] == "paused");
    (0..4).for_each(|_| gauge.value().unwrap());
    problem(&client, "lost", "gauge lost 3 messages");
    gauge.kill();
    problem(&client, "lost", "Gauge actors that ended lost 4 messages");
}

#[test]
fn checks_without_metrics_say_not_checked() {
    let client = Client::of(System::new().unwrap(), quick());
    let bank = clerk(&client.system, "bank");
    bank.count().wait().unwrap();
    let frame = client.frame(|frame| frame["totals"]["handled"] == 1);
    assert_eq!(
        frame["health"]["text"],
        "Nothing found: 4 checks, 3 not checked"
    );
    assert_eq!(
        item(&frame["health"]["checks"], "check", "blocked")["status"],
        "not_checked"
    );
    assert!(frame["totals"]["handling"].is_null());
}
