//! The choice of a NATS server: silent ones, announced ones, and those that begin with TLS.

use std::net::TcpListener;
use std::sync::Arc;

use futures_util::future::join_all;
use rustls::ServerConfig;
use tokio::net::TcpStream;
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;
use zctor_cluster::link::LinkErrorKind::{Authentication, Unreachable};
use zctor_cluster::link::{Link, Nats};
use zctor_cluster::{Cluster, Config};

use super::certificates::Authority;
use super::nats::reconnect;
use super::nats_server::Server;
use super::support::{Folder, assert_fails, assert_reaches, within};
use super::{renewal, tls};
use crate::executors;

/// Returns a port that accepts connections and never answers, like a frozen server, and its URL.
fn silent(scheme: &str) -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("{scheme}://{}", listener.local_addr().unwrap());
    (listener, url)
}

/// Returns the `tls` block of a server at 127.0.0.1 that requires a certificate.
fn tls_config(authority: &Authority, folder: &Folder) -> String {
    renewal::write(&folder.0, &authority.pem(), &authority.issue("127.0.0.1"));
    let [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"].map(|file| folder.0.join(file));
    format!(
        "tls {{ ca_file: {ca:?}, cert_file: {cert:?}, key_file: {key:?}, timeout: 60, verify: true }}"
    )
}

/// Puts TLS in front of the server at `port`, which is what `handshake_first` does since NATS 2.10.
fn tls_first(runtime: &Runtime, authority: &Authority, port: &str) -> String {
    let config = ServerConfig::builder_with_provider(tls::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_cert_resolver(tls::unchecked(&authority.issue("127.0.0.1")));
    let (acceptor, (listener, url)) = (TlsAcceptor::from(Arc::new(config)), silent("tls"));
    listener.set_nonblocking(true).unwrap();
    let address = format!("127.0.0.1:{port}");
    runtime.spawn(async move {
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        while let Ok((client, _)) = listener.accept().await {
            let (handshake, address) = (acceptor.accept(client), address.clone());
            tokio::spawn(async move {
                let (mut client, mut server) =
                    (handshake.await?, TcpStream::connect(address).await?);
                tokio::io::copy_bidirectional(&mut client, &mut server).await
            });
        }
    });
    url
}

#[test]
#[ignore = "needs nats-server"]
fn silent_servers_in_the_list_fail_neither_the_join_nor_a_reconnect() {
    within(async {
        let (server, silent) = (Server::start(""), [(); 3].map(|()| silent("nats")));
        let (urls, port) = (
            silent.each_ref().map(|it| &*it.1).join(","),
            server.port.clone(),
        );
        let (link, system) = (
            Nats::new(format!("{urls},{}", server.url())),
            executors::system(),
        );
        // Each node tries the servers in an order of its own.
        let join = |index| Cluster::join(&system, Config::new(format!("n{index}"), link.clone()));
        for joined in join_all((0..8).map(join)).await {
            joined.unwrap().leave().await.unwrap();
        }
        let a = link.listen("a").await.unwrap();
        drop(server);
        let server = Server::start_at(&port, "");
        reconnect(&*a, &*Nats::new(server.url()).listen("b").await.unwrap()).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn failure_of_all_servers_names_each_with_its_cause() {
    within(async {
        let (plain, gone) = (Server::start(""), Server::start("").url());
        let link = Nats::new(format!("{gone},{}", plain.url())).authority(Authority::new().pem());
        let no_tls = format!("{}: it does not offer TLS", plain.url());
        assert_fails(link.listen("a").await, Authentication, &[&no_tls, &gone]);
    });
}

#[test]
fn server_that_closes_without_a_greeting_gets_a_hint_at_tls() {
    within(async {
        let (listener, url) = silent("nats");
        std::thread::spawn(move || drop(listener.accept()));
        assert_fails(
            Nats::new(url).listen("a").await,
            Unreachable,
            &["write `tls://`"],
        );
    });
}

#[test]
#[ignore = "needs nats-server"]
fn server_that_expects_tls_first_is_used_and_verified() {
    within(async {
        let (runtime, authority, server) =
            (Runtime::new().unwrap(), Authority::new(), Server::start(""));
        let (url, port) = (
            tls_first(&runtime, &authority, &server.port),
            server.port.clone(),
        );
        let distrusting = Nats::new(&url).authority(Authority::new().pem());
        let (_silent, other) = silent("tls");
        let link = Nats::new(format!("{other},{url}")).authority(authority.pem());
        let (refused, a) =
            futures_util::future::join(distrusting.listen("a"), link.listen("a")).await;
        assert_fails(refused, Authentication, &["not signed by an authority"]);
        let (a, b) = (
            a.unwrap(),
            Nats::new(server.url()).listen("b").await.unwrap(),
        );
        assert_reaches(&*a, &*b).await;
        drop((server, b));
        let server = Server::start_at(&port, "");
        reconnect(&*a, &*Nats::new(server.url()).listen("b").await.unwrap()).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn server_announced_over_tls_by_one_with_an_ip_address_is_used() {
    within(async {
        let (authority, folder) = (Authority::new(), Folder::new());
        let tls = tls_config(&authority, &folder);
        let config = |routes: &str| {
            format!("{tls}\ncluster {{ name: c, host: 127.0.0.1, port: -1, routes: [{routes}] }}")
        };
        let link = |server: &Server| {
            Nats::new(server.url().replace("nats:", "tls:")).tls(authority.tls("client"))
        };
        let mut first = Server::start(&config(""));
        let a = link(&first).listen("a").await.unwrap();
        let route = first.wait_for_log("route connections on ");
        let second = Server::start(&config(&format!("\"nats://{route}\"")));
        let b = link(&second).listen("b").await.unwrap();
        reconnect(&*a, &*b).await;
        drop(first);
        reconnect(&*a, &*b).await;
    });
}

#[test]
#[ignore = "needs nats-server"]
fn reconnect_uses_the_renewed_certificate_and_authority() {
    within(async {
        let (old, new) = (Authority::new(), Authority::new());
        let (own, of_server) = (Folder::new(), Folder::new());
        let server = Server::start(&tls_config(&old, &of_server));
        let (link, port) = (Nats::new(server.url()), server.port.clone());
        renewal::write(&own.0, &old.pem(), &old.issue("client"));
        let a = link
            .clone()
            .tls(renewal::read(&own.0))
            .listen("a")
            .await
            .unwrap();
        renewal::write(&own.0, &new.pem(), &new.issue("client"));
        drop(server);
        let _server = Server::start_at(&port, &tls_config(&new, &of_server));
        reconnect(
            &*a,
            &*link.tls(new.tls("client")).listen("b").await.unwrap(),
        )
        .await;
    });
}
