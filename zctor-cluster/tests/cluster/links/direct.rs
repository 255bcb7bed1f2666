//! The direct link without TLS: addresses, the loopback rule, and bytes that are no frames.

use std::io::{ErrorKind, Write};
use std::net::{TcpListener, TcpStream};

use zctor_cluster::link::LinkErrorKind::{Closed, Config, Insecure, Lost, Protocol};
use zctor_cluster::link::{Direct, Endpoint, Link, MAX_FRAME};

use super::certificates::Authority;
use super::conformance::{Case, frame, receive_all, suite};
use super::support::{accept, assert_fails, assert_reaches, receive, reserved_address, within};

pub async fn listen(node: &str) -> Box<dyn Endpoint> {
    Direct::new(reserved_address()).listen(node).await.unwrap()
}

fn run(case: Case) {
    within(async move { case(listen("a").await, listen("b").await).await });
}

suite!(run);

/// A child process has a copy of each socket from its start until its `exec`.
#[test]
#[cfg(target_os = "linux")]
fn address_of_a_dropped_endpoint_is_free_while_a_child_process_starts() {
    within(async {
        let link = Direct::new(reserved_address());
        let children = std::thread::spawn(|| {
            for _ in 0..100 {
                std::process::Command::new("true").status().unwrap();
            }
        });
        while !children.is_finished() {
            drop(link.listen("a").await.unwrap());
        }
        children.join().unwrap();
    });
}

#[test]
fn listening_off_loopback_without_tls_is_refused() {
    within(async {
        let advertised = Direct::new("127.0.0.1:0").advertise("node.invalid:1");
        for link in [Direct::new("0.0.0.0:0"), Direct::new("[::]:0"), advertised] {
            assert_fails(
                link.listen("a").await,
                Insecure,
                &["Direct::tls", "Direct::insecure"],
            );
        }
    });
}

#[test]
fn dialing_off_loopback_without_tls_makes_no_connection() {
    within(async {
        // Without the check, 0.0.0.0 would reach this listener.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("0.0.0.0:{}", listener.local_addr().unwrap().port());
        assert_fails(
            listen("a").await.open(&address).await,
            Insecure,
            &[&address],
        );
        listener.set_nonblocking(true).unwrap();
        assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    });
}

#[test]
fn tls_or_insecure_allows_other_addresses() {
    within(async {
        assert_fails(
            listen("a").await.check_address("node.invalid:1"),
            Insecure,
            &[],
        );
        let link = Direct::new("127.0.0.1:0");
        for link in [link.clone().insecure(), link.tls(Authority::new().tls("a"))] {
            link.listen("a")
                .await
                .unwrap()
                .check_address("node.invalid:1")
                .unwrap();
        }
    });
}

#[test]
fn unspecified_address_needs_an_advertised_one() {
    within(async {
        let link = Direct::new("0.0.0.0:0").insecure();
        assert_fails(link.listen("a").await, Config, &["Direct::advertise"]);
    });
}

#[test]
fn advertised_port_zero_becomes_the_listening_port() {
    within(async {
        let b = Direct::new("127.0.0.1:0")
            .advertise("localhost:0")
            .listen("b")
            .await
            .unwrap();
        assert!(b.address().starts_with("localhost:"));
        assert_reaches(&*listen("a").await, &*b).await;
    });
}

#[test]
fn malformed_address_is_refused_with_an_example() {
    within(async {
        let a = listen("a").await;
        for address in [
            "",
            "7400",
            ":1",
            "localhost",
            "::1:1",
            "[::1]:65536",
            "tcp://localhost:1",
        ] {
            assert_fails(a.check_address(address), Config, &["host:port"]);
        }
        assert_fails(a.check_address("\x1b[2J"), Config, &["\\u{1b}"]);
    });
}

#[test]
fn port_in_use_is_an_error_that_names_it() {
    within(async {
        let a = listen("a").await;
        assert_fails(
            Direct::new(a.address()).listen("b").await,
            Config,
            &[a.address()],
        );
    });
}

#[test]
fn stream_cut_after_any_byte_delivers_only_whole_frames() {
    within(async {
        let b = listen("b").await;
        let bytes: Vec<u8> = (0..3)
            .flat_map(|number| [vec![0, 0, 0, 6], frame(number, 6)].concat())
            .collect();
        for cut in 0..=bytes.len() {
            TcpStream::connect(b.address())
                .unwrap()
                .write_all(&bytes[..cut])
                .unwrap();
            let (count, end) = receive_all(&mut accept(&*b).await.unwrap(), 6).await;
            assert_eq!(
                (count, end.kind()),
                (cut / 10, if cut % 10 == 0 { Closed } else { Lost })
            );
        }
    });
}

#[test]
fn length_over_the_limit_ends_the_lane_before_its_bytes_come() {
    within(async {
        let b = listen("b").await;
        for header in [(MAX_FRAME as u32 + 1).to_be_bytes(), [0xff; 4], *b"GET "] {
            let mut stream = TcpStream::connect(b.address()).unwrap();
            stream.write_all(&header).unwrap();
            assert_fails(
                receive(&mut accept(&*b).await.unwrap()).await,
                Protocol,
                &["limit"],
            );
        }
        assert_reaches(&*listen("a").await, &*b).await;
    });
}

#[test]
fn link_works_inside_a_tokio_runtime_without_io() {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    runtime.block_on(async { assert_reaches(&*listen("a").await, &*listen("b").await).await });
}
