//! Frames that a small program does not give on demand, such as frames with the panels of other crates.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

use ratatui::style::Color;
use serde_json::{Value, json};
use zctor_top::{App, Client};

use crate::support::{Top, assert_has};

/// Returns the news of a node with one critical problem.
fn plain_news() -> Value {
    let actor = |id, name, protocol, parent: Option<u64>| json!({"id": id, "name": name, "protocol": protocol, "parent": parent, "state": "running"});
    let health = json!({
        "status": "wrong", "severity": "critical", "text": "bank hangs", "problem_count": 1,
        "checks": [{"title": "Blocked", "status": "wrong", "severity": "critical", "rule": "5 s"}],
        "problems": [{"who": {"id": 3, "name": "bank"}, "text": "bank hangs", "detail": "in Pay",
            "severity": "critical", "count": 1, "rule": "5 s", "since": 2.0, "hurts": [], "hurt_count": 0, "chain": []}],
    });
    let mut news = json!({
        "info": {"api": 1, "instance": "1", "system": "shop", "interval": 1.0, "metrics": "exact",
            "tracing": false, "controls": false},
        "n": 1, "oldest": 1, "ended": false, "events": [],
        "points": [{"n": 1, "at": 9.0, "rate": 180.0, "crashes": 0, "problems": 1, "severity": "critical"}],
        "frame": {
            "n": 1, "at": 9.0, "health": health, "workers": [], "panels": [], "left_out": 0, "cut": false,
            "totals": {"actors": 3, "rate": 180.0, "mail": 0, "lost": 0, "restarts": 0},
            "protocols": [{"name": "Bank", "actors": 1, "mail": 0, "rate": 180.0, "restarts": 0,
                "actor_growth": 0, "mail_growth": 0,
                "messages": [{"name": "Pay", "rate": 180.0, "handled": 9, "failed": 0, "dropped": 0, "skipped": 0}]}],
            "lists": {"mail": [], "slowest": [], "failures": []},
            "graph": {"groups": [], "counted": false, "sampled": false, "left_out": 0, "edges": [],
                "actor_edges": []},
            "actors": [actor(1, "root", "Shop", None), actor(2, "money", "Shop", Some(1)),
                actor(3, "bank", "Bank", Some(2))],
        },
    });
    news["frame"]["actors"][2]["trouble"] = json!("cause");
    news
}

/// Returns the news with more fields, each object at the JSON pointer before it.
fn news_with(additions: &[(&str, Value)]) -> Value {
    let mut news = plain_news();
    for (pointer, fields) in additions {
        let object = news.pointer_mut(pointer).unwrap().as_object_mut().unwrap();
        object.extend(fields.as_object().unwrap().clone());
    }
    news
}

/// Serves the news once, and returns the app that has read them and the head of its request.
fn read_from(path: &str, news: &Value) -> (Top, Vec<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}{path}", listener.local_addr().unwrap());
    let body = news.to_string();
    let server = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head = lines.take_while(|line| !line.is_empty()).collect();
        let length = body.len();
        write!(
            stream,
            "HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n{body}"
        )
        .unwrap();
        head
    });
    let mut top = Top {
        app: App::default(),
        client: Client::new(&url, None).unwrap(),
        size: (100, 40),
    };
    top.refresh();
    (top, server.join().unwrap())
}

fn top_of(additions: &[(&str, Value)]) -> Top {
    read_from("", &news_with(additions)).0
}

#[test]
fn request_keeps_prefix_with_or_without_last_slash() {
    for path in ["/admin/actors", "/admin/actors/"] {
        let (_, head) = read_from(path, &plain_news());
        assert_eq!(head[0], "GET /admin/actors/api/live HTTP/1.1");
        assert_has(
            &head.join("\n"),
            &["x-zctor-inspector: 1", "accept-encoding: gzip"],
        );
    }
}

#[test]
fn only_a_known_warning_is_yellow_and_says_so() {
    for (severity, color, line) in [
        (
            json!({"severity": "critical"}),
            Color::Red,
            "shop bank hangs\n",
        ),
        (
            json!({"severity": "apocalyptic"}),
            Color::Red,
            "shop bank hangs\n",
        ),
        (
            json!({"severity": "warning"}),
            Color::Yellow,
            "shop Warning: bank hangs\n",
        ),
    ] {
        let places = ["/frame/health", "/frame/health/problems/0", "/points/0"];
        let mut top = top_of(&places.map(|place| (place, severity.clone())));
        let screen = top.screen();
        assert!(screen.starts_with(line), "{screen}");
        for (text, column) in [("bank hangs", 8), ("now top 180/s", 9), ("#3", 8)] {
            let row = screen.lines().position(|line| line.contains(text)).unwrap();
            assert_eq!(top.color_at(column, row as u16), color, "{text}");
        }
    }
}

#[test]
fn failures_growth_memory_and_panels_are_shown_and_printed() {
    let failing = json!({"failures": {"timed_out": 3, "cancelled": 0, "refused": 1200, "crashed": 0,
        "unreachable": 0, "eaten": 9},
        "failure_rate": 45.0, "failure_share": 0.25, "skipped": 2, "last_error": "no route"});
    let process = json!({"memory": 400 << 20, "memory_limit": 1 << 30, "memory_growth": 50 << 20, "cpu": 0.35});
    let rows = json!([{"severity": "warning", "cells": ["b", "in 3 days", "extra"]}, {"severity": "ok", "cells": []}]);
    let panel = json!({"title": "Certificates", "columns": ["Node", "Expires"], "rows": rows, "left_out": 4});
    let mut top = top_of(&[
        ("/frame", json!({"process": process, "panels": [panel]})),
        ("/frame/health/problems/0", json!({"count": 30})),
        ("/frame/totals", failing.clone()),
        ("/frame/protocols/0", failing.clone()),
        (
            "/frame/protocols/0",
            json!({"actor_growth": 1, "mail_growth": -3, "trouble": "critical"}),
        ),
        ("/frame/protocols/0/messages/0", failing),
    ]);
    let kinds = "1,200 refused, 3 timed out, 2 skipped";
    let memory = "memory 400 MiB of 1.0 GiB (+50 MiB in 1 min)";
    assert_has(
        &top.app.plain_text(),
        &[
            "30 equal problems",
            "45 failed/s (25 % of Bank.Pay)",
            memory,
            "CPU 0.35",
            kinds,
            "Bank (critical)",
            "in 3 days",
        ],
    );
    assert_has(
        &top.keys("3"),
        &["Bank.Pay 180 25 %", kinds, "last error: no route"],
    );
    assert_has(
        &top.keys("8"),
        &[
            "Certificates\nNode Expires\nwarning b in 3 days\n",
            "4 more",
        ],
    );
    assert_has(&top.keys("7"), &["Bank (critical) 1 +1 0 -3 25 % 180 0"]);
    let actors = top.keys("\n");
    assert!(
        actors.contains("\nbank 0") && !actors.contains("money"),
        "{actors}"
    );
}

#[test]
fn actor_shows_the_failed_requests_of_its_kind_beside_its_own_errors() {
    let failures =
        json!({"timed_out": 30, "cancelled": 0, "refused": 0, "crashed": 0, "unreachable": 0});
    let mut top = top_of(&[
        (
            "/frame/protocols/0",
            json!({"failures": failures, "errors": 7}),
        ),
        ("/frame/actors/2", json!({"failed": 7})),
    ]);
    let counts = "30 timed out, 7 answered with an error";
    assert_has(&top.keys("G\n"), &["7 errors", counts]);
}

#[test]
fn stuck_actor_is_not_running_and_marks_folded_ancestor() {
    let mut top = top_of(&[("/frame/actors/2", json!({"stuck": true}))]);
    assert_has(&top.screen(), &["#3 stuck"]);
    assert_has(&top.keys(" "), &["#1 ! 1 in trouble"]);
    assert_has(&top.keys(" G\n"), &["bank Bank#3 stuck"]);
}

#[test]
fn long_first_line_wraps_and_loses_its_overrides() {
    let text = format!("a\u{202e}b fails: {}the end", "שלום and more ".repeat(13));
    let mut top = top_of(&[("/frame/health", json!({"text": text}))]);
    assert_has(&top.screen(), &["shop a�b fails: שלום and", "end\n1/1"]);
}

#[test]
fn first_page_panels_stand_above_the_tree_and_fit_80_columns() {
    let columns = "Name,Type,Per second,Latency (p99),Failures,Waiting,Oldest,Dead letters,Watches";
    let cells = "Payments,worker,120,2.1 s,33 %,200,7 min,3,0";
    let [columns, cells] = [columns, cells].map(|list| Vec::from_iter(list.split(',')));
    let panel = json!({"title": "Enums and workers", "columns": columns, "first_page": true,
        "rows": [{"severity": "warning", "cells": cells}], "left_out": 0, "note": "A note."});
    let mut top = top_of(&[("/frame", json!({"panels": [panel]}))]);
    top.size = (80, 24);
    let row = "! Payments worker 120 2.1 s 33 % 200 7 min 3 0\nA note.\n";
    assert_has(&top.screen(), &["Enums and workers", row, "money"]);
    assert_eq!(top.app.plain_text().matches("Payments").count(), 1);
    assert!(!top.keys("/money").contains("Payments"));
}

#[test]
fn internal_actor_is_hidden_unless_in_trouble_or_searched() {
    let internal = ("/frame", json!({"internal_protocols": ["Bank"]}));
    let mut top = top_of(&[
        internal.clone(),
        ("/frame/actors/2", json!({"trouble": null})),
    ]);
    assert!(!top.screen().contains("#3"));
    assert_has(&top.keys("/bank"), &["#3"]);
    assert_has(&top_of(&[internal]).screen(), &["#3"]);
}
