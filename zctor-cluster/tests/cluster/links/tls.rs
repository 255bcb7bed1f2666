//! The direct link with mutual TLS.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::join;
use rcgen::{BasicConstraints, ExtendedKeyUsagePurpose, IsCa, date_time_ymd};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection};
use zctor_cluster::link::LinkErrorKind::{Authentication, Closed, Protocol};
use zctor_cluster::link::{Direct, Endpoint, Lane, Link, LinkError, Tls};

use super::certificates::{Authority, Identity};
use super::conformance::{Case, suite};
use super::support::{
    accept, assert_fails, assert_reaches, connect, receive, reserved_address, send, within,
};

async fn listen(authority: &Authority, node: &str) -> Box<dyn Endpoint> {
    Direct::new(reserved_address())
        .tls(authority.tls(node))
        .listen(node)
        .await
        .unwrap()
}

/// Listens as the node `a`.
async fn listen_as(trusted: &str, own: &Identity) -> Result<Box<dyn Endpoint>, LinkError> {
    let tls = Tls::from_pem(trusted, &own.certificate, &own.key)?;
    Direct::new("127.0.0.1:0").tls(tls).listen("a").await
}

fn run(case: Case) {
    let authority = Authority::new();
    within(async move { case(listen(&authority, "a").await, listen(&authority, "b").await).await });
}

suite!(run);

/// Returns certificates for the node `a` that must be refused, each with words of its error.
fn faulty(authority: &Authority) -> Vec<(Identity, &'static [&'static str])> {
    let with = |change| authority.issue_with("a", change);
    vec![
        (
            with(|it| it.not_after = date_time_ymd(2020, 1, 1)),
            &["node `a`", "expired", "days ago"],
        ),
        (
            with(|it| it.not_before = date_time_ymd(3000, 1, 1)),
            &["node `a`", "clocks"],
        ),
        (
            with(|it| it.is_ca = IsCa::Ca(BasicConstraints::Unconstrained)),
            &["CA:FALSE"],
        ),
        (
            with(|it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::CodeSigning]),
            &["serverAuth,clientAuth"],
        ),
        (authority.issue("127.0.0.1"), &["subjectAltName"]),
        (
            authority.issue("*.nodes.example"),
            &["wildcard `*.nodes.example`", "for each node"],
        ),
        (
            Authority::new().issue("a"),
            &["node `a`", "not signed by an authority"],
        ),
    ]
}

#[allow(deprecated, reason = "the link uses ring too")]
pub fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    rustls::crypto::ring::default_provider().into()
}

/// Prepares a certificate for a peer made of rustls alone: the link starts with no faulty one.
pub fn unchecked(identity: &Identity) -> Arc<SingleCertAndKey> {
    let chain = vec![CertificateDer::from_pem_slice(identity.certificate.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(identity.key.as_bytes()).unwrap();
    let key = rustls::crypto::ring::sign::any_supported_type(&key).unwrap();
    Arc::new(CertifiedKey::new(chain, key).into())
}

async fn accept_from(
    b: &dyn Endpoint,
    authority: &Authority,
    peer: Option<&Identity>,
) -> Result<Box<dyn Lane>, LinkError> {
    let mut roots = RootCertStore::empty();
    roots
        .add(CertificateDer::from_pem_slice(authority.pem().as_bytes()).unwrap())
        .unwrap();
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots);
    let config = match peer {
        Some(peer) => builder.with_client_cert_resolver(unchecked(peer)),
        None => builder.with_no_client_auth(),
    };
    let mut client = ClientConnection::new(config.into(), "b".try_into().unwrap()).unwrap();
    let mut stream = TcpStream::connect(b.address()).unwrap();
    std::thread::spawn(move || rustls::Stream::new(&mut client, &mut stream).read_exact(&mut [0]));
    accept(b).await
}

async fn open_to(b: &dyn Endpoint, peer: &Identity) -> Result<Box<dyn Lane>, LinkError> {
    let config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_cert_resolver(unchecked(peer));
    let mut server = ServerConnection::new(config.into()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || server.complete_io(&mut listener.accept()?.0));
    b.open(&address).await
}

#[test]
fn both_ends_learn_the_certified_name_also_through_an_intermediate() {
    within(async {
        let root = Authority::new();
        let intermediate = root.intermediate();
        let mut own = intermediate.issue("a");
        own.certificate += &intermediate.pem();
        let a = listen_as(&root.pem(), &own).await.unwrap();
        let (opened, accepted) = connect(&*a, &*listen(&root, "Node_2.eu").await).await;
        assert_eq!(opened.certified_name(), Some("Node_2.eu"));
        assert_eq!(accepted.certified_name(), Some("a"));
    });
}

#[test]
fn own_faulty_certificate_fails_at_the_start() {
    within(async {
        let authority = Authority::new();
        let mut cases = faulty(&authority);
        cases.push((
            authority.issue("other"),
            &["node `a`", "is for the node `other`"],
        ));
        for (own, words) in cases {
            assert_fails(
                listen_as(&authority.pem(), &own).await,
                Authentication,
                words,
            );
        }
    });
}

#[test]
fn faulty_certificate_of_a_peer_is_refused_in_both_roles() {
    within(async {
        let authority = Authority::new();
        let b = listen(&authority, "b").await;
        let mut cases = faulty(&authority);
        cases.push((
            Identity {
                key: authority.issue("a").key,
                ..authority.issue("a")
            },
            &["node `a`"],
        ));
        for (peer, words) in cases {
            assert_fails(
                accept_from(&*b, &authority, Some(&peer)).await,
                Authentication,
                words,
            );
            assert_fails(open_to(&*b, &peer).await, Authentication, words);
        }
        assert_fails(
            accept_from(&*b, &authority, None).await,
            Authentication,
            &["no certificate"],
        );
        accept_from(&*b, &authority, Some(&authority.issue("a")))
            .await
            .unwrap();
        open_to(&*b, &authority.issue("a")).await.unwrap();
    });
}

#[test]
fn refused_dialer_reads_the_reason() {
    within(async {
        let (old, new) = (Authority::new(), Authority::new());
        let a = listen_as(&(old.pem() + &new.pem()), &new.issue("a"))
            .await
            .unwrap();
        let b = listen(&old, "b").await;
        let dial = async {
            let mut lane = a.open(b.address()).await?;
            send(&mut lane, b"hello").await?;
            receive(&mut lane).await
        };
        let (dialed, accepted) = join(dial, accept(&*b)).await;
        assert_fails(
            dialed,
            Authentication,
            &[b.address(), "does not trust its authority"],
        );
        assert_fails(accepted, Authentication, &["node `a`"]);
    });
}

#[test]
fn tls_at_one_end_only_is_explained_at_both() {
    within(async {
        let (plain, secure) = (
            super::direct::listen("a").await,
            listen(&Authority::new(), "b").await,
        );
        let mut lane = plain.open(secure.address()).await.unwrap();
        send(&mut lane, b"hello").await.unwrap();
        let (dialed, accepted) = join(receive(&mut lane), accept(&*secure)).await;
        assert_fails(dialed, Protocol, &["uses TLS and this node does not"]);
        assert_fails(accepted, Protocol, &["this node uses TLS"]);

        let first_frame = async { receive(&mut accept(&*plain).await?).await };
        let (dialed, accepted) = join(secure.open(plain.address()), first_frame).await;
        assert_fails(dialed, Closed, &["does it use TLS?"]);
        assert_fails(accepted, Protocol, &["uses TLS and this node does not"]);
    });
}

#[test]
fn silent_connections_are_limited_and_keep_no_peer_out() {
    within(async {
        let authority = Authority::new();
        let (a, b) = (listen(&authority, "a").await, listen(&authority, "b").await);
        let mut silent = Vec::new();
        let (address, limit) = (
            b.address().parse().unwrap(),
            std::time::Duration::from_millis(100),
        );
        while silent.len() < 140 {
            // Only this thread accepts, so it must not wait for room in the listener's backlog.
            if let Ok(mut stream) = TcpStream::connect_timeout(&address, limit) {
                stream.write_all(&[0x16]).unwrap();
                silent.push(stream);
            }
            assert!(accept(&*b).now_or_never().is_none());
        }
        assert_reaches(&*a, &*b).await;
        silent[0].set_nonblocking(true).unwrap();
        let read = silent[0].read(&mut [0]).map_err(|error| error.kind());
        assert!(
            matches!(read, Ok(0) | Err(std::io::ErrorKind::ConnectionReset)),
            "{read:?}"
        );
    });
}
