//! The NATS link. Tests that start `nats-server` run with `--include-ignored`.

use std::io::{ErrorKind, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use futures_util::FutureExt;
use zctor_cluster::link::LinkErrorKind::{
    Authentication, Closed, Config, Insecure, Lost, Unreachable,
};
use zctor_cluster::link::{Endpoint, Lane, Link, Nats};

use super::certificates::Authority;
use super::conformance::{self, Case, suite};
use super::nats_proxy::{self, CUT, DROP, STALL};
use super::nats_server::Server;
use super::support::{
    Folder, accept, assert_fails, assert_reaches, connect, exchange, receive, send, within,
};

async fn listen(url: &str, node: &str) -> Box<dyn Endpoint> {
    Nats::new(url).listen(node).await.unwrap()
}

fn run_with(config: &str, case: Case) {
    let server = Server::start(config);
    let url = server.url();
    within(async move { case(listen(&url, "a").await, listen(&url, "b").await).await });
}

fn run(case: Case) {
    run_with("", case);
}

suite!(run, #[ignore = "needs nats-server"]);

/// Like `connect`, but waits until both nodes have a server, and skips the problems of `b`.
pub async fn reconnect(a: &dyn Endpoint, b: &dyn Endpoint) -> (Box<dyn Lane>, Box<dyn Lane>) {
    let mut opened = loop {
        match a.open(b.address()).await {
            Ok(lane) => break lane,
            Err(error) => assert_eq!(error.kind(), Unreachable, "{error}"),
        }
        std::thread::sleep(Duration::from_millis(20));
    };
    send(&mut opened, b"again").await.unwrap();
    loop {
        if let Ok(mut accepted) = accept(b).await
            && let Ok(frame) = receive(&mut accepted).await
        {
            assert_eq!(frame, b"again");
            return (opened, accepted);
        }
    }
}

async fn assert_works(link: &Nats) {
    assert_reaches(
        &*link.listen("a").await.unwrap(),
        &*link.listen("b").await.unwrap(),
    )
    .await;
}

#[test]
fn server_off_loopback_without_credentials_gets_no_connection() {
    within(async {
        // Without the check, 0.0.0.0 would reach this listener.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        for link in [
            Nats::new(format!("nats://0.0.0.0:{port}")),
            Nats::new(format!("127.0.0.1:{port}, 0.0.0.0:{port}")),
            Nats::new(format!("tls://0.0.0.0:{port}")).authority(Authority::new().pem()),
        ] {
            assert_fails(
                link.listen("a").await,
                Insecure,
                &["0.0.0.0", "Nats::insecure"],
            );
        }
        listener.set_nonblocking(true).unwrap();
        assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    });
}

#[test]
fn bad_configuration_is_refused_without_its_secrets() {
    within(async {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        for (link, words) in [
            (Nats::new(""), "nats://host:port"),
            (Nats::new(format!("http://{address}")), "nats://host:port"),
            (
                Nats::new(format!("nats://user:secret@{address}")),
                "user_and_password",
            ),
            (
                Nats::new(&address).token("secret").prefix("shop.>"),
                "prefix",
            ),
            (Nats::new(&address).token(""), "empty"),
            (
                Nats::new(&address)
                    .token("secret")
                    .user_and_password("ada", "secret"),
                "one login",
            ),
            (
                Nats::new(&address)
                    .authority(Authority::new().pem())
                    .tls(Authority::new().tls("a")),
                "not both",
            ),
            (Nats::new(&address).credentials("secret"), ".creds"),
        ] {
            let result = link.listen("a").await.map(drop);
            assert!(!format!("{link:?} {result:?}").contains("secret"));
            assert_fails(result, Config, &[words]);
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn frames_longer_than_max_payload_arrive_whole() {
    run_with("max_payload: 1000", |a, b| {
        Box::pin(conformance::frames_of_all_lengths_arrive_whole_and_in_order(a, b))
    });
}

#[test]
#[ignore = "needs nats-server"]
fn lost_message_ends_the_lane_also_if_it_was_the_last() {
    within(async {
        let server = Server::start("");
        let (a, b) = (
            listen(&server.url(), "a").await,
            listen(&nats_proxy::start(&server), "b").await,
        );
        for is_last in [false, true] {
            let (mut from, mut to) = connect(&*a, &*b).await;
            exchange(&mut from, &mut to).await;
            send(&mut from, DROP).await.unwrap();
            // Other lanes work, and the next frame gets a message of its own.
            assert_reaches(&*a, &*b).await;
            if !is_last {
                let _ = send(&mut from, b"after the gap").await;
            }
            assert_fails(
                receive(&mut to).await,
                Lost,
                &["NATS has lost a message from node `a`"],
            );
            assert_fails(receive(&mut from).await, Closed, &["node `b`"]);
        }
    });
}

#[test]
#[ignore = "needs nats-server"]
fn reconnect_ends_all_lanes_and_new_ones_work() {
    within(async {
        let server = Server::start("");
        let (a, b) = (
            listen(&server.url(), "a").await,
            listen(&nats_proxy::start(&server), "b").await,
        );
        let mut lanes = [connect(&*a, &*b).await, connect(&*a, &*b).await];
        send(&mut lanes[0].0, CUT).await.unwrap();
        for (from, to) in &mut lanes {
            assert_fails(
                receive(to).await,
                Lost,
                &["node `b` has lost the NATS server"],
            );
            assert!(receive(from).await.is_err());
        }
        reconnect(&*a, &*b).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn slow_subscriber_that_the_server_drops_ends_its_lanes() {
    within(async {
        let mut server = Server::start("max_pending: 1MB\nwrite_deadline: \"1s\"");
        let (a, b) = (
            listen(&server.url(), "a").await,
            listen(&nats_proxy::start(&server), "b").await,
        );
        let (mut from, mut to) = connect(&*a, &*b).await;
        send(&mut from, STALL).await.unwrap();
        // Lanes stop before they fill the server's buffers, so another client has to fill them.
        let mut client = TcpStream::connect(format!("127.0.0.1:{}", server.port)).unwrap();
        let message = format!("PUB zctor.b.open 100000\r\n{}\r\n", "x".repeat(100_000));
        client
            .write_all(b"CONNECT {\"verbose\":false}\r\n")
            .unwrap();
        // The answer to the probe of an idle lane shows when the server has dropped the subscriber.
        while receive(&mut from).now_or_never().is_none() {
            client.write_all(message.as_bytes()).unwrap();
        }
        server.wait_for_log("Slow Consumer");
        assert_fails(receive(&mut to).await, Lost, &["has lost the NATS server"]);
    });
}

#[test]
#[ignore = "needs nats-server"]
fn server_that_goes_away_ends_lanes_until_it_is_back() {
    within(async {
        let server = Server::start("");
        let (url, port) = (server.url(), server.port.clone());
        let (a, b) = (listen(&url, "a").await, listen(&url, "b").await);
        let (mut one, mut other) = connect(&*a, &*b).await;
        drop(server);
        assert_fails(receive(&mut one).await, Lost, &["node `a`", &url]);
        assert_fails(receive(&mut other).await, Lost, &["node `b`", &url]);
        assert_fails(send(&mut one, b"late").await, Lost, &[&url]);
        assert_fails(accept(&*a).await, Lost, &[&url]);
        assert_fails(a.open("b").await, Unreachable, &[&url]);
        assert_fails(Nats::new(&url).listen("c").await, Unreachable, &[&url]);
        let _server = Server::start_at(&port, "");
        reconnect(&*a, &*b).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn lanes_cross_servers_and_a_node_moves_to_the_one_that_is_left() {
    within(async {
        let config = |routes: &str| {
            format!(
                "authorization {{ token: t }}\ncluster {{ name: c, host: 127.0.0.1, port: -1, routes: [{routes}] }}"
            )
        };
        let mut first = Server::start(&config(""));
        let route = first.wait_for_log("route connections on ");
        let second = Server::start(&config(&format!("\"nats://{route}\"")));
        let a = Nats::new(first.url()).token("t").listen("a").await.unwrap();
        let b = Nats::new(second.url())
            .token("t")
            .listen("b")
            .await
            .unwrap();
        let (mut one, mut other) = reconnect(&*a, &*b).await;
        exchange(&mut one, &mut other).await;
        drop(second);
        assert!(receive(&mut one).await.is_err() && receive(&mut other).await.is_err());
        reconnect(&*a, &*b).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn prefixes_and_names_with_wildcards_stay_apart() {
    within(async {
        let server = Server::start("");
        let a = listen(&server.url(), "a").await;
        let _b = Nats::new(server.url())
            .prefix("other.one")
            .listen("b")
            .await
            .unwrap();
        for name in ["*", ">", "b.open", "b c\r\n", "ü"] {
            let odd = listen(&server.url(), name).await;
            assert_reaches(&*a, &*odd).await;
            assert_fails(a.open("b").await, Unreachable, &["no node `b`"]);
        }
        assert_fails(
            a.check_address(&server.url()),
            Config,
            &["the name of a node"],
        );
    });
}

#[test]
#[ignore = "needs nats-server"]
fn lane_to_a_name_that_two_nodes_have_reaches_one() {
    within(async {
        let server = Server::start("");
        let a = listen(&server.url(), "a").await;
        let twins = [
            listen(&server.url(), "b").await,
            listen(&server.url(), "b").await,
        ];
        let mut lane = a.open("b").await.unwrap();
        send(&mut lane, b"once").await.unwrap();
        drop(lane);
        let mut frames = Vec::new();
        for twin in twins {
            frames.extend(receive(&mut accept(&*twin).await.unwrap()).await);
        }
        assert_eq!(frames, [b"once"]);
    });
}

#[test]
#[ignore = "needs nats-server"]
fn wrong_password_and_missing_permission_fail_at_the_start() {
    within(async {
        let server = Server::start(
            r#"authorization { users: [
                { user: shop, password: right, permissions: { publish: "shop.>", subscribe: "shop.>" } }
            ] }"#,
        );
        let link = Nats::new(server.url());
        for link in [
            link.clone(),
            link.clone().user_and_password("shop", "wrong"),
        ] {
            assert_fails(
                link.listen("a").await,
                Authentication,
                &[&server.url(), "credentials"],
            );
        }
        let link = link.user_and_password("shop", "right");
        assert_fails(link.listen("a").await, Authentication, &["`zctor.>`"]);
        assert_works(&link.prefix("shop")).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn tls_checks_the_server_and_shows_a_certificate() {
    within(async {
        let (authority, folder) = (Authority::new(), Folder::new());
        let own = authority.issue("127.0.0.1");
        let files = format!(
            "ca_file: {:?}, cert_file: {:?}, key_file: {:?}, timeout: 60",
            folder.write("ca.pem", authority.pem()),
            folder.write("server.pem", own.certificate),
            folder.write("server.key", own.key),
        );
        for verify in [false, true] {
            let server = Server::start(&format!("tls {{ {files}, verify: {verify} }}"));
            let link = || Nats::new(server.url());
            assert_works(&link().tls(authority.tls("client"))).await;
            assert_eq!(
                link().authority(authority.pem()).listen("a").await.is_err(),
                verify
            );
            let public = Nats::new(server.url().replace("nats:", "tls:"));
            assert_fails(
                public.listen("a").await,
                Authentication,
                &["not signed by an authority"],
            );
            assert_fails(
                link().listen("a").await,
                Authentication,
                &["not signed by an authority"],
            );
            // The use of the default provider installs it, or panics if rustls has two.
            assert!(rustls::crypto::CryptoProvider::get_default().is_none());
            let distrusting = link().authority(Authority::new().pem());
            assert_fails(
                distrusting.listen("a").await,
                Authentication,
                &["not signed by an authority"],
            );
        }
        let plain = Server::start("");
        assert!(
            Nats::new(plain.url())
                .authority(authority.pem())
                .listen("a")
                .await
                .is_err()
        );
    });
}

#[test]
#[ignore = "needs nats-server"]
fn refused_reconnect_is_reported_with_its_reason() {
    within(async {
        let server = Server::start("");
        let (a, port) = (listen(&server.url(), "a").await, server.port.clone());
        drop(server);
        let _server = Server::start_at(&port, "authorization { token: new }");
        let reason = "cannot connect again: nats: authorization violation";
        while !accept(&*a)
            .await
            .is_err_and(|error| error.to_string().contains(reason))
        {}
        assert_fails(a.open("b").await, Unreachable, &["cannot connect again"]);
    });
}
