//! TLS in a program that has installed a `CryptoProvider`. Each test needs a separate process.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use futures_executor::block_on;
use rustls::crypto::{CryptoProvider, GetRandomFailed, KeyProvider, SecureRandom};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{Signer, SigningKey};
use rustls::{SignatureAlgorithm, SignatureScheme};
use zctor_cluster::link::LinkErrorKind::{Authentication, Config};
use zctor_cluster::link::{Direct, Endpoint, Link, LinkError};

use super::certificates::Authority;
use super::support::{assert_fails, assert_reaches};
use super::tls::provider;
use crate::support::alone;

static DRAWS: AtomicUsize = AtomicUsize::new(0);

/// Parts of a provider that counts its random numbers, and hides public keys as hardware may.
#[derive(Debug)]
struct Custom;

impl SecureRandom for Custom {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        DRAWS.fetch_add(1, SeqCst);
        provider().secure_random.fill(bytes)
    }
}

impl KeyProvider for Custom {
    fn load_private_key(
        &self,
        key: PrivateKeyDer<'static>,
    ) -> Result<Arc<dyn SigningKey>, rustls::Error> {
        let key = provider().key_provider.load_private_key(key)?;
        Ok(Arc::new(OpaqueKey(key)))
    }
}

#[derive(Debug)]
struct OpaqueKey(Arc<dyn SigningKey>);

impl SigningKey for OpaqueKey {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        self.0.choose_scheme(offered)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        self.0.algorithm()
    }
}

fn install(change: fn(&mut CryptoProvider)) {
    let mut custom = Arc::unwrap_or_clone(provider());
    custom.secure_random = &Custom;
    custom.key_provider = &Custom;
    change(&mut custom);
    custom.install_default().unwrap();
}

fn listen(authority: &Authority, node: &str) -> Result<Box<dyn Endpoint>, LinkError> {
    let link = Direct::new("127.0.0.1:0").tls(authority.tls(node));
    block_on(link.listen(node))
}

#[test]
fn installed_provider_dials_and_accepts_a_node_with_ring() {
    alone(5, || {
        let authority = Authority::new();
        let ring = listen(&authority, "a").unwrap();
        install(|_| {});
        let custom = listen(&authority, "b").unwrap();
        for (from, to) in [(&ring, &custom), (&custom, &ring)] {
            block_on(assert_reaches(&**from, &**to));
            assert_ne!(DRAWS.swap(0, SeqCst), 0);
        }
    });
}

#[test]
fn provider_without_tls_1_3_fails_only_a_direct_link_with_tls() {
    alone(5, || {
        install(|it| it.cipher_suites.retain(|suite| suite.tls13().is_none()));
        assert_fails(
            listen(&Authority::new(), "a"),
            Config,
            &["CryptoProvider", "TLS 1.3"],
        );
        block_on(Direct::new("127.0.0.1:0").listen("a")).unwrap();
    });
}

#[test]
fn provider_without_the_signature_algorithm_is_named() {
    alone(5, || {
        install(|it| it.signature_verification_algorithms.all = &[]);
        assert_fails(
            listen(&Authority::new(), "a"),
            Authentication,
            &["CryptoProvider", "unsupported algorithm"],
        );
    });
}

#[cfg(feature = "nats")]
mod nats {
    use zctor_cluster::link::Nats;

    use super::*;
    use crate::links::nats_server::Server;
    use crate::links::support::Folder;

    #[test]
    #[ignore = "needs nats-server"]
    fn installed_provider_is_used_even_if_it_has_only_tls_1_2() {
        alone(5, || {
            install(|it| it.cipher_suites.retain(|suite| suite.tls13().is_none()));
            let authority = Authority::new();
            let folder = Folder::new();
            let own = authority.issue("127.0.0.1");
            let server = Server::start(&format!(
                "tls {{ cert_file: {:?}, key_file: {:?}, timeout: 60 }}",
                folder.write("server.pem", own.certificate),
                folder.write("server.key", own.key),
            ));
            let link = || Nats::new(server.url());
            for link in [
                link().authority(authority.pem()),
                link().tls(authority.tls("a")),
            ] {
                block_on(link.listen("a")).unwrap();
                assert_ne!(DRAWS.swap(0, SeqCst), 0);
            }
        });
    }

    #[test]
    fn provider_without_key_exchange_is_named() {
        alone(5, || {
            install(|it| it.kx_groups.clear());
            let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            let link = Nats::new(format!("tls://{}", listener.local_addr().unwrap()));
            assert_fails(block_on(link.listen("a")), Config, &["CryptoProvider"]);
        });
    }
}
