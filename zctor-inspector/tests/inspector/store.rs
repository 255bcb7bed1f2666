//! The first page and the routes of durable stores, with a store that only notes its requests.

use std::sync::{Arc, Mutex};

use serde_json::json;
use tokio::sync::RwLock;
use zctor::System;
use zctor_health::stores::{self, Answer, Refusal, Request, Store};
use zctor_health::{Panel, Severity};

use crate::client::{Client, Response, eventually, item, quick};

const SECRET: &str = r#"{"card":12345678901234567890123}"#;
const ACTIONS: [&str; 4] = ["retry", "discard", "retry-cause", "acknowledge-loss"];

struct Fake {
    system: String,
    requests: Mutex<Vec<Request>>,
    answer: Mutex<Result<String, Refusal>>,
    /// Answers wait while a test holds this lock.
    database: Arc<RwLock<()>>,
}

impl Store for Fake {
    fn kinds(&self) -> Vec<String> {
        vec!["Order".to_owned()]
    }

    fn answer(&self, request: Request) -> Answer {
        self.requests.lock().unwrap().push(request);
        let answer = self.answer.lock().unwrap().clone();
        let database = Arc::clone(&self.database);
        Box::pin(async move {
            drop(database.read().await);
            answer
        })
    }

    fn belongs_to(&self, system: &System) -> bool {
        system.name() == self.system
    }
}

impl Fake {
    fn open(client: &Client) -> Arc<Fake> {
        let fake = Arc::new(Fake {
            system: client.system.name().to_owned(),
            requests: Mutex::default(),
            answer: Mutex::new(Ok(SECRET.to_owned())),
            database: Arc::default(),
        });
        stores::register(&(Arc::clone(&fake) as Arc<dyn Store>));
        fake
    }

    fn requests(&self) -> Vec<Request> {
        self.requests.lock().unwrap().clone()
    }
}

/// Starts a system with a store. No other test may use the same name.
fn start(name: &'static str, settings: zctor_inspector::Builder) -> (Client, Arc<Fake>) {
    let system = System::builder().name(name).workers(1).build().unwrap();
    let client = Client::of(system, settings);
    let store = Fake::open(&client);
    (client, store)
}

fn begin(client: &Client, line: &str) -> std::net::TcpStream {
    client.open(format!(
        "{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    ))
}

#[test]
fn only_show_data_makes_reads_ask_for_data() {
    for (name, settings, with_data) in [
        ("hidden", quick().controls(true), false),
        ("shown", quick().show_data(true), true),
    ] {
        let (client, store) = start(name, settings);
        let answer = client.request("GET /api/store/key?kind=Order&key=+a%2F%26&with_data=true");
        assert_eq!(answer.body, SECRET);
        client.request("GET /api/store/causes");
        assert_eq!(client.get("/api/live")["info"]["show_data"], with_data);
        let (kind, key) = ("Order".to_owned(), " a/&".to_owned());
        let key = Request::Key {
            kind,
            key,
            with_data,
        };
        assert_eq!(store.requests(), [key, Request::Causes { with_data }]);
    }
}

#[test]
fn actions_reach_the_store_and_are_recorded_without_its_data() {
    let (client, store) = start("actions", quick().controls(true).show_data(true));
    let id = || "id-of-ann".to_owned();
    client.request("GET /api/store/key?kind=Order&key=id-of-ann");
    for action in ACTIONS {
        let answer = client.request(&format!("POST /api/store/{action}?id=id-of-ann"));
        assert_eq!(answer.body, SECRET);
        let text = format!("the store got the command `{action}` from the inspector");
        client.until("/api/live", |live| {
            item(&live["events"], "text", &*text)["kind"] == "control"
        });
    }
    assert_eq!(
        store.requests()[1..],
        [
            Request::Retry(id()),
            Request::Discard(id()),
            Request::RetryCause(id()),
            Request::AcknowledgeLoss
        ]
    );
    let saved = client.request("GET /api/save").body;
    assert!(saved.contains("got the command `discard`"));
    assert!(!saved.contains(&id()) && !saved.contains("12345678901234567890123"));
}

#[test]
fn request_that_a_guard_refuses_never_reaches_the_store() {
    let (client, store) = start("guards", quick().token("0123456789abcdef"));
    let own = ["Host: localhost", "Authorization: Bearer 0123456789abcdef"];
    let foreign = [own[0], own[1], "Origin: http://other.example"];
    let actions = ACTIONS.map(|action| ("POST", "GET", action));
    let reads = ["key", "causes"].map(|read| ("GET", "POST", read));
    for (method, wrong, name) in actions.into_iter().chain(reads) {
        let outcome = |method: &str, more: &str, headers: &[&str]| {
            let line = format!("{method} /api/store/{name}?kind=Order&key=7&id=1{more}");
            client.with_headers(&line, headers).outcome()
        };
        assert_eq!(outcome(method, "", &own[..1]), "401 token");
        assert_eq!(outcome(method, "", &foreign), "403 foreign_origin");
        assert_eq!(outcome(method, "&node=b", &own), "403 read_only");
        assert_eq!(outcome(wrong, "", &own), "405 method");
        if method == "POST" {
            assert_eq!(outcome(method, "", &own), "403 controls_off");
        }
    }
    assert_eq!(store.requests(), []);
}

#[test]
fn parameter_beyond_its_limit_is_refused() {
    let (client, _store) = start("limits", quick().controls(true));
    let key = |bytes| format!("GET /api/store/key?kind=Order&key={}", "%20".repeat(bytes));
    let id = |bytes| format!("POST /api/store/retry?id={}", "a".repeat(bytes));
    for line in [key(0), key(512), id(8192)] {
        assert_eq!(client.request(&line).outcome(), "200");
    }
    let no_key = "GET /api/store/key?kind=Order".to_owned();
    for line in [key(513), id(0), id(8193), no_key, key(1) + "&store=x"] {
        assert_eq!(client.request(&line).outcome(), "400 bad_request");
    }
}

#[test]
fn refusal_of_the_store_keeps_its_text() {
    let (client, store) = start("refusals", quick().controls(true));
    for (refusal, outcome) in [
        (Refusal::Invalid("why".into()), "400 bad_request"),
        (Refusal::Unavailable("why".into()), "503 unavailable"),
    ] {
        *store.answer.lock().unwrap() = Err(refusal);
        for line in ["GET /api/store/causes", "POST /api/store/retry?id=1"] {
            let answer = client.request(line);
            assert_eq!(answer.outcome(), outcome);
            assert_eq!(answer.json()["text"], "why");
        }
    }
}

#[test]
fn number_of_a_closed_store_never_names_another() {
    let (client, first) = start("numbers", quick());
    let second = Fake::open(&client);
    let outcome = |query| {
        client
            .request(&format!("GET /api/store/causes?{query}"))
            .outcome()
    };
    assert_eq!(outcome(""), "400 bad_request");
    assert_eq!(outcome("store=1"), "200");
    assert_eq!((first.requests().len(), second.requests().len()), (0, 1));
    drop(first);
    client.until("/api/live", |live| {
        live["stores"] == json!([{"store": 1, "kinds": ["Order"]}])
    });
    assert_eq!(outcome("store=0"), "404 no_such_store");
}

#[test]
#[ignore = "waits for a timeout of 10 s"]
fn store_that_hangs_gets_four_requests_and_its_clients_time_out() {
    let (client, store) = start("hangs", quick().controls(true));
    let lock = store.database.blocking_write();
    let (read, retry) = ("GET /api/store/causes", "POST /api/store/retry?id=1");
    for stream in [read, retry, retry, retry].map(|line| begin(&client, line)) {
        assert_eq!(Response::read(stream).outcome(), "503 unavailable");
    }
    // The read has been dropped, and the actions continue.
    let _fourth = begin(&client, retry);
    eventually(|| (store.requests().len() == 5).then_some(()));
    assert_eq!(client.request(read).outcome(), "503 too_many");
    drop(lock);
    eventually(|| (client.request(read).status == 200).then_some(()));
}

#[test]
fn frame_marks_first_page_panels_and_internal_protocols() {
    const NODES: Panel = Panel::new("Nodes", &["Node"]);
    let client = Client::new(quick());
    let _registration = zctor_health::register(&client.system, |report| {
        report.covers_own("Gateway");
        report.row(NODES.on_first_page(), Severity::Ok, ["a".to_owned()]);
        report.row(NODES, Severity::Ok, ["b".to_owned()]);
    });
    let frame = client.frame(|frame| frame["internal_protocols"] == json!(["Gateway"]));
    let rows = |name| json!([{"severity": "ok", "cells": [name]}]);
    assert_eq!(
        item(&frame["panels"], "first_page", true)["rows"],
        rows("a")
    );
    assert_eq!(frame["panels"][1]["rows"], rows("b"));
}
