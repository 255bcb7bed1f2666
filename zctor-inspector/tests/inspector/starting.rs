//! The start and the end of an inspector.

use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::time::{Duration, Instant};

use zctor::Spawn;
use zctor_inspector::{ServeError, serve};

use crate::clerks::{Clerk, Desk, clerk};
use crate::client::{ANY_PORT, Client, PATIENCE, Response, eventually, quick, system};

#[test]
fn port_in_use_is_an_error_and_the_next_try_works() {
    let (system, taken) = (system(), TcpListener::bind(ANY_PORT).unwrap());
    let error = serve(&system, taken.local_addr().unwrap()).unwrap_err();
    assert!(matches!(error, ServeError::AddressInUse(_)), "{error}");
    assert!(serve(&system, ANY_PORT).unwrap().is_running());
}

#[test]
fn address_beyond_loopback_needs_a_token() {
    for address in ["0.0.0.0:0", "[::]:0"] {
        assert!(matches!(
            serve(&system(), address),
            Err(ServeError::TokenRequired(_))
        ));
    }
}

#[test]
fn address_without_port_is_an_error() {
    assert!(matches!(
        serve(&system(), "127.0.0.1"),
        Err(ServeError::InvalidAddress(_))
    ));
}

#[test]
fn invalid_setting_is_named() {
    let system = system();
    for (builder, name) in [
        (quick().token(""), "`token`"),
        (quick().token("sixteen letters and spaces"), "`token`"),
        (quick().allow_host("https://shop.test"), "`allow_host`"),
        (quick().interval(Duration::ZERO), "`interval`"),
        (quick().stuck_after(Duration::ZERO), "`stuck_after`"),
        (quick().client_timeout(Duration::MAX), "`client_timeout`"),
        (quick().history_bytes(0), "`history_bytes`"),
    ] {
        let error = builder.serve(&system, ANY_PORT).unwrap_err().to_string();
        assert!(error.contains(name), "{error}");
    }
}

#[test]
fn ended_system_is_an_error() {
    let system = system();
    system.shutdown().wait().unwrap();
    assert!(matches!(
        serve(&system, ANY_PORT),
        Err(ServeError::SystemEnded)
    ));
}

#[test]
fn second_inspector_is_refused_until_the_first_stops() {
    let Client { system, inspector } = Client::new(quick());
    let error = serve(&system, ANY_PORT).unwrap_err().to_string();
    assert!(error.contains(&inspector.url()), "{error}");
    inspector.stop();
    assert_eq!(
        Client::of(system, quick()).request("GET /api/live").status,
        200
    );
}

#[test]
fn dropped_inspector_goes_on_serving() {
    let system = system();
    let address = serve(&system, ANY_PORT).unwrap().address();
    let mut stream = TcpStream::connect(address).unwrap();
    stream
        .write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
        .unwrap();
    let page = Response::read(stream);
    assert!(
        page.body.contains("<script") && page.head.contains("'sha256-"),
        "{}",
        page.head
    );
}

#[test]
fn inspector_keeps_neither_actor_nor_system_running() {
    let client = Client::new(quick());
    let watched = Clerk::spawn(&client.system, Desk::default());
    client.until(&format!("/api/actors/{}", watched.id().get()), |actor| {
        actor["watched_since"].is_number()
    });
    drop(watched);
    client.frame(|frame| frame["totals"]["actors"] == 0);
    let end = Instant::now();
    drop(client.system);
    eventually(|| (!client.inspector.is_running()).then_some(()));
    assert!(
        end.elapsed() >= Duration::from_secs(3),
        "clients need time to learn of the exit"
    );
}

#[test]
fn stopped_inspector_resumes_the_actors_that_it_paused() {
    let client = Client::new(quick().controls(true));
    let paused = clerk(&client.system, "paused");
    assert_eq!(
        client
            .request(&format!("POST /api/actors/{}/pause", paused.id().get()))
            .status,
        200
    );
    client.inspector.stop();
    assert_eq!(paused.count().timeout(PATIENCE).wait().unwrap(), 1);
}
