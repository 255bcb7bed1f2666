//! Mutual TLS with a NATS server.
//!
//! The NATS client keeps one configuration for all its reconnects, so the configuration looks up
//! the certificate and the authorities in each handshake.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, Resumption};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::sign::CertifiedKey;
use rustls::{
    ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, SignatureScheme, WantsVerifier,
};

use super::Tls;
use super::identity::Identity;
use crate::link::renewal::{Owner, Renewable};

impl Tls {
    /// Completes the configuration of a client that follows the files.
    pub(in crate::link) async fn for_client(
        &self,
        builder: ConfigBuilder<ClientConfig, WantsVerifier>,
        owner: Owner,
    ) -> ClientConfig {
        // Only the server knows which names and authorities it accepts.
        let source = self.source.follow(owner, Identity::check_dates).await;
        let current = Arc::new(Current(Self { source }));
        let mut config = builder
            .dangerous()
            .with_custom_certificate_verifier(current.clone())
            .with_client_cert_resolver(current);
        // A resumed session would stand for the certificate of the first handshake.
        config.resumption = Resumption::disabled();
        config
    }
}

/// Leaves all checks to the verifier of rustls for the current authorities.
#[derive(Debug)]
struct Current(Tls);

impl Current {
    fn verifier(&self) -> Arc<dyn ServerCertVerifier> {
        self.0.source.current().servers.clone()
    }
}

impl ResolvesClientCert for Current {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.0.source.current().key.clone())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

impl ServerCertVerifier for Current {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verifier()
            .verify_server_cert(certificate, chain, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier()
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier()
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.verifier().supported_verify_schemes()
    }
}
