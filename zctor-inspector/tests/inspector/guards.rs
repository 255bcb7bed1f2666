//! Requests that are refused, and the limits on clients.

use std::io::Write;
use std::time::Duration;

use crate::clerks::clerk;
use crate::client::{Client, Response, eventually, quick};

const TOKEN: &str = "0123456789abcdef";

#[test]
fn all_data_needs_the_exact_token() {
    let settings = quick().token(TOKEN).controls(true);
    assert!(!format!("{settings:?}").contains(TOKEN));
    let client = Client::new(settings);
    for line in [
        "GET /api/live",
        "GET /api/save",
        "GET /api/events",
        "GET /metrics",
        "POST /api/actors/1/kill",
    ] {
        assert_eq!(client.request(line).outcome(), "401 token", "{line}");
    }
    for (token, status) in [
        (TOKEN, 200),
        ("", 401),
        (&TOKEN[..15], 401),
        ("0123456789abcdef0", 401),
        ("0123456789abcdeF", 401),
    ] {
        let header = format!("Authorization: Bearer {token}");
        assert_eq!(
            client
                .with_headers("GET /metrics", &["Host: localhost", &header])
                .status,
            status,
            "{token}"
        );
    }
    assert_eq!(client.request("GET /").status, 200);
}

#[test]
fn foreign_host_is_refused() {
    let client = Client::new(quick().allow_host("shop.test"));
    let outcome = |headers: &[&str]| client.with_headers("GET /api/live", headers).outcome();
    for host in ["localhost:9", "127.0.0.1", "[::1]:80", "SHOP.test:443"] {
        assert_eq!(outcome(&[&format!("Host: {host}")]), "200", "{host}");
    }
    for host in [
        "other.test",
        "localhost.other.test",
        "127.0.0.1.other.test",
        "other.test@localhost",
        "192.0.2.1",
        "",
    ] {
        assert_eq!(
            outcome(&[&format!("Host: {host}")]),
            "403 foreign_host",
            "{host}"
        );
    }
    assert_eq!(outcome(&[]), "403 foreign_host");
    assert_eq!(
        outcome(&["Host: localhost", "Host: other.test"]),
        "403 foreign_host"
    );
}

#[test]
fn token_admits_addresses_as_host_but_no_names() {
    let client = Client::new(quick().token(TOKEN));
    let token = format!("Authorization: Bearer {TOKEN}");
    let status = |host| client.with_headers("GET /api/live", &[host, &token]).status;
    assert_eq!(
        ["Host: 192.0.2.1:7070", "Host: other.test"].map(status),
        [200, 403]
    );
}

#[test]
fn foreign_origin_cannot_kill() {
    let client = Client::new(quick().controls(true));
    let clerk = clerk(&client.system, "clerk");
    let kill = format!("POST /api/actors/{}/kill", clerk.id().get());
    let outcome = |header| {
        client
            .with_headers(&kill, &["Host: localhost:7070", header])
            .outcome()
    };
    for header in [
        "Origin: http://other.test",
        "Origin: null",
        "Origin: http://localhost:7071",
        "Sec-Fetch-Site: cross-site",
    ] {
        assert_eq!(outcome(header), "403 foreign_origin", "{header}");
    }
    assert_eq!(clerk.count().wait().unwrap(), 1);
    assert_eq!(outcome("Origin: http://localhost:7070"), "200");
    assert!(!clerk.stopped().wait().unwrap().is_orderly());
}

#[test]
fn wrong_request_gets_its_error() {
    let client = Client::new(quick());
    for (line, outcome) in [
        ("GET /api/live?since=-1", "400 bad_request"),
        ("GET /api/frames/99999999999999999999999", "400 bad_request"),
        ("GET /metrics?by=colour", "400 bad_request"),
        ("POST /api/follows?protocol=Clerk", "400 bad_request"),
        ("POST /api/actors/1/kill", "403 controls_off"),
        ("GET /../Cargo.toml", "404 not_found"),
        ("GET /api/frames/0", "404 no_such_frame"),
        ("GET /api/actors/18446744073709551615", "404 no_such_actor"),
        ("GET /api/actors/0/state", "404 no_such_actor"),
        ("GET /api/events/1", "404 no_such_event"),
        ("GET /api/follows/1", "404 no_such_follow"),
        ("GET /api/actors/1/kill", "405 method"),
        ("DELETE /api/live", "405 method"),
    ] {
        assert_eq!(client.request(line).outcome(), outcome, "{line}");
    }
    let upload = client.with_headers(
        "POST /api/follows",
        &["Host: localhost", "Content-Length: 9999999999"],
    );
    assert_eq!(upload.outcome(), "413 body");
}

#[test]
fn garbage_and_endless_heads_end_only_their_connection() {
    let client = Client::new(quick());
    assert_eq!(
        Response::read(client.open(b"\x16\x03\x01\xff\0\r\n\r\n")).status,
        400
    );
    let endless = format!("GET / HTTP/1.1\r\nCookie: {}", "a".repeat(200_000));
    // A reset may overtake the answer.
    assert!(matches!(
        Response::read(client.open(endless)).status,
        431 | 0
    ));
    assert_eq!(client.request("GET /api/live").status, 200);
}

#[test]
fn hundred_connections_are_refused_and_the_system_goes_on() {
    let client = Client::new(quick());
    let idle: Vec<_> = (0..100).map(|_| client.open("")).collect();
    let refusal = eventually(|| {
        Some(client.request("GET /api/live")).filter(|response| response.status != 0)
    });
    assert_eq!(refusal.outcome(), "503 too_many");
    assert_eq!(clerk(&client.system, "clerk").count().wait().unwrap(), 1);
    drop(idle);
    eventually(|| (client.request("GET /api/live").status == 200).then_some(()));
}

#[test]
fn client_that_trickles_its_request_is_disconnected() {
    let client = Client::new(quick().client_timeout(Duration::from_millis(200)));
    let mut stream = client.open("GET / HTTP/1.1\r\nCookie: ");
    eventually(|| stream.write_all(b"a").err());
}

#[test]
fn client_that_never_reads_is_disconnected() {
    let client = Client::new(quick().client_timeout(Duration::from_millis(200)));
    let requests = "GET /api/save HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(10);
    let mut stream = client.open("");
    eventually(|| stream.write_all(requests.as_bytes()).err());
}

#[test]
fn ninth_event_stream_is_refused_until_one_ends() {
    let client = Client::new(quick());
    let open = |_| {
        let stream = client.open("GET /api/events HTTP/1.1\r\nHost: localhost\r\n\r\n");
        stream.peek(&mut [0]).unwrap();
        stream
    };
    let streams: Vec<_> = (0..8).map(open).collect();
    assert_eq!(
        client.request("GET /api/events?limit=0").outcome(),
        "503 too_many"
    );
    drop(streams);
    clerk(&client.system, "clerk").panic("expected").unwrap();
    eventually(|| (client.request("GET /api/events?limit=0").status == 200).then_some(()));
}

#[test]
fn other_node_can_only_read() {
    let client = Client::new(quick().controls(true));
    let bank = clerk(&client.system, "bank");
    let kill = format!("/api/actors/{}/kill", bank.id().get());
    for (target, status) in [
        ("/api/live?node=c", 200),
        (&kill, 403),
        ("/api/events", 403),
        ("/api/nodes", 403),
        ("no path", 404),
    ] {
        let (sender, answer) = std::sync::mpsc::channel();
        client
            .inspector
            .reader()
            .read(target.to_owned(), move |it| sender.send(it).unwrap());
        assert_eq!(answer.recv().unwrap().unwrap().0, status, "{target}");
    }
    assert_eq!(
        client.request(&format!("POST {kill}?node=b")).outcome(),
        "403 read_only"
    );
    assert_eq!(
        client.request("GET /api/live?node=b").outcome(),
        "502 unreachable"
    );
    bank.count().wait().unwrap();
}
