//! The verdict as an HTTP status, a Rust value and a series, and the probes.

use std::sync::mpsc;
use std::time::Duration;

use zctor::prelude::*;
use zctor_health::Report;
use zctor_inspector::Severity;

use crate::clerks::{Clerk, Desk, Office, OfficeChildren, OfficeHandle, Rooms, block, clerk};
use crate::client::{Client, eventually, item, quick};

fn probes(client: &Client) -> [u16; 2] {
    ["GET /healthz", "GET /readyz"].map(|line| client.request(line).status)
}

#[test]
fn blocked_actor_is_critical_everywhere_but_fails_no_probe() {
    let client = Client::new(quick().stuck_after(Duration::from_millis(200)));
    let bank = clerk(&client.system, "bank");
    let blocked = block(&bank);
    bank.note(String::new()).unwrap();

    let answer = eventually(|| {
        let answer = client.request("GET /api/health");
        (answer.json()["problems"][0]["check"] == "blocked").then_some(answer)
    });
    let json = answer.json();
    assert_eq!(
        (answer.status, &json["severity"]),
        (503, &"critical".into())
    );
    assert!(json["text"].as_str().unwrap().contains("bank"), "{json}");
    assert_eq!(item(&json["checks"], "check", "blocked")["status"], "wrong");

    let health = eventually(|| Some(client.inspector.health()).filter(|health| health.is_ready()));
    assert_eq!(health.severity, Severity::Critical);
    let problem = &health.problems[0];
    assert_eq!((problem.check, problem.count), ("blocked", 1));
    assert!(problem.detail.contains("Block"), "{problem:?}");
    let metrics = client.request("GET /metrics").body;
    assert!(metrics.contains("zctor_health_check{check=\"blocked\"} 2\n"));
    assert!(metrics.contains("\nzctor_health_severity 2\n"));
    eventually(|| (probes(&client) == [200, 200]).then_some(()));

    drop(blocked);
    eventually(|| (client.request("GET /api/health").status == 200).then_some(()));
}

#[test]
fn probes_need_no_token_host_or_free_connection_and_say_one_word() {
    let client = Client::new(quick().token("0123456789abcdef"));
    assert_eq!(client.request("GET /api/health").outcome(), "401 token");
    let _idle: Vec<_> = (0..64).map(|_| client.open("")).collect();
    // Beyond the limit, a client that is slow to send its request gets no answer.
    let ask = |line, host| {
        eventually(|| Some(client.with_headers(line, &[host])).filter(|answer| answer.status != 0))
    };
    assert_eq!(ask("GET /", "Host: localhost").outcome(), "503 too_many");
    for line in ["GET /healthz", "GET /readyz?node=b"] {
        let answer = ask(line, "Host: pod.test:7070");
        assert_eq!((answer.status, &*answer.body), (200, "ok"), "{line}");
    }
}

struct SlowRooms(mpsc::Receiver<()>);

impl OfficeChildren for SlowRooms {
    fn porter(&mut self, _: &OfficeHandle) -> Child<Clerk> {
        let _ = self.0.recv();
        Clerk::child(Desk::default())
    }
}

#[test]
fn starting_system_is_live_but_not_ready_before_the_next_frame() {
    let client = Client::new(quick().interval(Duration::from_secs(3600)));
    let (release, released) = mpsc::channel();
    let office = Office::spawn(&client.system, SlowRooms(released));
    assert_eq!(probes(&client), [200, 503]);
    assert!(!client.inspector.health().is_ready());
    let registration = zctor_health::register(&client.system, Report::starting);
    drop(release);
    office.porter().count().wait().unwrap();
    assert_eq!(probes(&client), [200, 503]);
    drop(registration);
    eventually(|| (probes(&client) == [200, 200]).then_some(()));
}

#[test]
fn system_is_not_ready_during_its_shutdown_and_not_live_after_it() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    let blocked = block(&bank);
    let system = client.system.clone();
    let shutdown = std::thread::spawn(move || system.shutdown().wait());
    eventually(|| client.system.is_shutting_down().then_some(()));
    let health = client.inspector.health();
    assert!(!health.is_ready());
    // On a slow machine the shutdown may have given up waiting.
    assert!(health.is_live() || client.system.has_ended());

    drop(blocked);
    let _ = shutdown.join();
    eventually(|| client.system.has_ended().then_some(()));
    let health = client.inspector.health();
    assert_eq!(health.text, "the system has ended");
    assert!(health.severity == Severity::Critical && !health.is_live());
}

#[test]
fn root_that_gave_up_fails_the_probes_until_it_is_started_again() {
    let client = Client::new(quick());
    let office = Office::start(&client.system, Rooms).wait().unwrap();
    for _ in 0..4 {
        let porter = office.porter();
        porter.panic("expected").unwrap();
        let _ = porter.count().wait();
    }
    eventually(|| (probes(&client) == [503, 503]).then_some(()));
    let health = client.inspector.health();
    let cause = "porter panicked with “expected”, so Office#1 gave up restarting its children";
    assert!(health.text.ends_with(cause), "{health:?}");

    let _office = Office::start(&client.system, Rooms).wait().unwrap();
    eventually(|| (probes(&client) == [200, 200]).then_some(()));
}

#[test]
fn optional_root_that_gave_up_fails_no_probe() {
    let client = Client::new(quick().optional_root::<Office>());
    let office = Office::start(&client.system, Rooms).wait().unwrap();
    (0..4).for_each(|_| drop(office.porter().panic("expected")));
    eventually(|| {
        client
            .inspector
            .health()
            .text
            .contains("gave up")
            .then_some(())
    });
    client.next_frame();
    assert_eq!(client.system.snapshot().failed_roots.len(), 1);
    assert_eq!(probes(&client), [200, 200]);
}

#[test]
fn failures_of_a_recipient_are_a_problem_and_a_series() {
    let client = Client::new(quick());
    let bank = clerk(&client.system, "bank");
    let notes = bank.recipient(Clerk::Note);
    bank.stop();
    eventually(|| {
        let _ = notes.tell(String::new());
        (client.inspector.health().text == "Clerk refuses requests").then_some(())
    });
    let series = r#"{protocol="Clerk",message="(unknown)",kind="refused"}"#;
    assert!(client.request("GET /metrics").body.contains(series));
}
