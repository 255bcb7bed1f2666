//! The answers of the API.

use std::time::Duration;

use serde_json::{Value, json};
use zctor::prelude::*;

use crate::clerks::{Clerk, Desk, Office, Rooms, block, clerk};
use crate::client::{Client, Response, eventually, item, items, quick, system};

#[test]
fn news_have_only_the_frames_after_the_given_one() {
    let client = Client::new(quick());
    let n = client.next_frame()["n"].as_u64().unwrap();
    let news = client.until(&format!("/api/live?since={n}"), |news| news["n"] != n);
    let numbers = items(&news["points"])
        .iter()
        .map(|point| point["n"].as_u64().unwrap());
    assert!(numbers.eq(n + 1..=news["frame"]["n"].as_u64().unwrap()));

    let still = Client::new(quick().interval(Duration::from_secs(3600)));
    let news = still.get("/api/live?since=1");
    assert_eq!(json!([news["points"], news["frame"]]), json!([[], null]));
    assert_eq!(still.get("/api/live?since=99")["frame"]["n"], 1);
}

#[test]
fn rates_of_the_points_add_up_to_the_messages() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    (0..500).for_each(|_| bank.note(String::new()).unwrap());
    let news = client.until("/api/live", |news| {
        news["frame"]["totals"]["handled"] == 500
    });
    let number = |value: &Value| value.as_f64().unwrap();
    let steps = items(&news["points"]).windows(2);
    let sum: f64 = steps
        .map(|step| number(&step[1]["rate"]) * (number(&step[1]["at"]) - number(&step[0]["at"])))
        .sum();
    assert_eq!(sum.round(), 500.0);
    client.frame(|frame| frame["totals"]["rate"] == 0.0 && frame["actors"][0]["rate"].is_null());
}

#[test]
fn earlier_frame_shows_its_moment() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    let gate = block(&bank);
    (0..7).for_each(|_| bank.note(String::new()).unwrap());
    let then = client.frame(|frame| frame["lists"]["mail"][0]["mail"] == 7);
    drop(gate);
    bank.stop();
    client.frame(|frame| items(&frame["actors"]).is_empty());
    assert_eq!(client.get(&format!("/api/frames/{}", then["n"])), then);
}

#[test]
fn newest_frame_has_all_actors_and_older_ones_fit_the_ring() {
    let system = system();
    let _pool = Clerk::pool(&system, 1000, |_| Desk::default());
    let client = Client::of(system, quick().history_bytes(4 << 20));
    let newest = client.frame(|frame| items(&frame["actors"]).len() == 1001);
    assert_eq!(
        item(&newest["graph"]["groups"], "kind", "pool")["actors"],
        1000
    );
    let name = |index: usize| newest["actors"][index]["name"].as_str().unwrap();
    assert_eq!(name(1), format!("{}[0]", name(0)));
    client.next_frame();
    let older = client.request(&format!("GET /api/frames/{}", newest["n"]));
    assert!(older.body.len() <= (4 << 20) / 300);
    let older = older.json();
    assert_eq!(older["totals"], newest["totals"]);
    assert_eq!(older["actors"][0]["children"], 1000);
    assert_eq!(older["left_out"], 1001 - items(&older["actors"]).len());
}

#[test]
fn watched_actor_shows_its_last_messages() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    let path = format!("/api/actors/{}", bank.id().get());
    client.until(&path, |details| details["watched_since"].is_number());
    bank.count().wait().unwrap();
    client.until(&path, |details| {
        details["recent"][0]["message"] == "Count" && details["handling"]["count"] == 1
    });
}

#[test]
fn state_is_shown_cut_or_busy() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    let path = format!("/api/actors/{}/state", bank.id().get());
    bank.count().wait().unwrap();
    client.until(&path, |state| {
        state["text"] == "{\n  \"count\": 1,\n  \"note\": \"\"\n}"
    });
    bank.note("ä".repeat(100_000)).unwrap();
    let long = client.until(&path, |state| state["cut"] == true);
    assert!(long["text"].as_str().unwrap().len() <= 64 << 10);
    let _gate = block(&bank);
    client.until(&path, |state| state["status"] == "busy");
}

#[test]
fn controls_act_on_a_child_and_leave_events() {
    let client = Client::new(quick().controls(true));
    let office = Office::start(&client.system, Rooms).wait().unwrap();
    let id = office.porter().id().get();
    let control = |id, action| {
        client
            .request(&format!("POST /api/actors/{id}/{action}"))
            .outcome()
    };
    for (action, state, restarts) in [
        ("pause", "paused", 0),
        ("resume", "running", 0),
        ("restart", "running", 1),
        ("kill", "running", 2),
        ("stop", "running", 3),
    ] {
        assert_eq!(control(id, action), "200");
        client.frame(|frame| {
            let row = item(&frame["actors"], "id", id);
            row["state"] == state && row["restarts"].as_u64().unwrap_or(0) == restarts
        });
    }
    let details = client.get(&format!("/api/actors/{id}"));
    assert_eq!(
        items(&details["events"])
            .iter()
            .filter(|event| event["kind"] == "control")
            .count(),
        5
    );
    assert_eq!(details["actor"]["parent"], office.id().get());
    assert_eq!(control(office.id().get(), "restart"), "409 not_restartable");
    assert_eq!(control(u64::MAX, "kill"), "404 no_such_actor");
}

#[test]
fn stream_has_new_events_and_ends_with_the_system() {
    let client = Client::new(quick());
    let stream = client.open("GET /api/events HTTP/1.0\r\nHost: localhost\r\n\r\n");
    stream.peek(&mut [0]).unwrap();
    let bank = clerk(&client.system, "bank");
    bank.panic("two\nlines").unwrap();
    bank.stopped().wait().unwrap();
    client.system.shutdown().wait().unwrap();
    let body = Response::read(stream).body;
    let lines = body.lines().filter(|line| !line.is_empty());
    let events: Value = lines
        .map(|line| serde_json::from_str::<Value>(line).unwrap())
        .collect();
    assert!(
        item(&events, "kind", "crashed")["text"]
            .as_str()
            .unwrap()
            .ends_with("two\nlines")
    );
}

#[test]
fn saved_page_has_frames_and_backtraces_and_names_stay_text() {
    const NAME: &str = "</script><!--<img src=x onerror=alert(1)>";
    let client = Client::new(quick());
    let is_traced = |news: &Value| !item(&news["events"], "has_backtrace", true).is_null();
    let crasher = clerk(&client.system, NAME);
    crasher.panic(NAME).unwrap();
    let news = client.until("/api/live", is_traced);
    let n = &item(&news["events"], "has_backtrace", true)["n"];
    let event = client.get(&format!("/api/events/{n}"));
    assert!(event["location"].as_str().unwrap().contains("clerks.rs"));
    let backtrace = event["backtrace"].as_str().unwrap();
    assert!(
        backtrace
            .lines()
            .take(2)
            .any(|line| line.contains("clerks")),
        "{backtrace}"
    );

    let _named = clerk(&client.system, NAME);
    client.next_frame();
    let page = client.request("GET /api/save").body;
    let (_, rest) = page.split_once(r#"id="zctor-saved">"#).unwrap();
    let saved: Value = serde_json::from_str(rest.split('<').next().unwrap()).unwrap();
    assert_eq!(
        item(&saved["live"]["frame"]["actors"], "name", NAME)["protocol"],
        "Clerk"
    );
    assert_eq!(
        items(&saved["frames"]).len(),
        items(&saved["live"]["points"]).len()
    );
    assert_eq!(saved["backtraces"][n.to_string()], event["backtrace"]);
}

#[test]
fn follow_and_edges_need_tracing() {
    let client = Client::new(quick());
    let [till, bank] = ["till", "bank"].map(|name| clerk(&client.system, name));
    let follow = client.request("POST /api/follows?protocol=Clerk&message=Start");
    // Another crate of the build may have switched the feature on.
    if client.system.flows().is_none() {
        assert_eq!(follow.outcome(), "409 tracing_off");
        return;
    }
    let news = client.until("/api/live?flows=1", |news| {
        till.start(vec![bank.clone()]).unwrap();
        !item(
            &news["frame"]["graph"]["actor_edges"],
            "from",
            till.id().get(),
        )
        .is_null()
    });
    assert_eq!(
        item(&news["frame"]["graph"]["edges"], "message", "Relay")["from"],
        "Clerk"
    );
    let followed = client.until(&format!("/api/follows/{}", follow.json()["id"]), |follow| {
        follow["done"] == true
    });
    let steps: Value = items(&followed["steps"])
        .iter()
        .map(|step| json!([step["parent"], step["actor"]["name"]]))
        .collect();
    assert_eq!(steps, json!([[null, "till"], [0, "bank"]]));
}

#[test]
fn prometheus_text_is_made_once_for_a_frame() {
    let has_clerk = |client: &Client| client.request("GET /metrics").body.contains("Clerk");
    let still = Client::new(quick().interval(Duration::from_secs(3600)));
    let moving = Client::new(quick());
    assert!(!has_clerk(&still) && !has_clerk(&moving));
    let _clerks = [&still, &moving].map(|client| clerk(&client.system, "bank"));
    moving.next_frame();
    assert!(!has_clerk(&still) && has_clerk(&moving));
    assert!(still.request("GET /metrics?by=actor").body.contains("bank"));
}

#[test]
fn answer_that_takes_longer_than_the_client_timeout_arrives() {
    let client = Client::new(quick().client_timeout(Duration::from_millis(100)));
    let bank = clerk(&client.system, "bank");
    let _gate = block(&bank);
    let line = format!("GET /api/actors/{}/state", bank.id().get());
    eventually(|| client.request(&line).body.contains("busy").then_some(()));
}
