//! Verifies the certificate of a peer, and keeps the node name in it.

use std::fmt;
use std::sync::{Arc, OnceLock};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, SignatureScheme,
};

/// The verifier of one handshake, in either role.
///
/// It leaves all checks to the verifiers of rustls. A seed is an address without a node name, so
/// the name is taken from the certificate, and the session compares it with the one in the hello.
#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) servers: Arc<dyn ServerCertVerifier>,
    pub(super) clients: Arc<dyn ClientCertVerifier>,
    /// The name in the certificate. It is proven only if the handshake succeeds.
    pub(super) name: OnceLock<String>,
}

/// The first DNS name of a certificate, with which its holder could claim to be any node.
#[derive(Debug)]
pub(super) struct Wildcard(String);

impl fmt::Display for Wildcard {
    /// Completes a sentence that begins with "the certificate".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "is for the wildcard `{}`, which proves no node's name: issue a certificate for each \
             node, with the node's name as the first DNS name in `subjectAltName`",
            self.0
        )
    }
}

impl std::error::Error for Wildcard {}

impl Verifier {
    fn read_name(&self, certificate: &CertificateDer<'_>) -> Result<ServerName<'static>, Error> {
        let parsed = webpki::EndEntityCert::try_from(certificate);
        let parsed = parsed.map_err(|_| CertificateError::BadEncoding)?;
        let name = parsed
            .valid_dns_names()
            .next()
            .ok_or(CertificateError::NotValidForName)?;
        if name.starts_with('*') {
            let wildcard = OtherError(Arc::new(Wildcard(name.to_owned())));
            return Err(CertificateError::Other(wildcard).into());
        }
        self.name.get_or_init(|| name.to_owned());
        Ok(ServerName::try_from(name.to_owned()).map_err(|_| CertificateError::NotValidForName)?)
    }

    pub(super) fn verify_server(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let name = self.read_name(certificate)?;
        self.servers
            .verify_server_cert(certificate, chain, &name, &[], now)
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        _address: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify_server(certificate, chain, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.servers
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.servers
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.servers.supported_verify_schemes()
    }
}

impl ClientCertVerifier for Verifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let name = self.read_name(certificate);
        let verified = self.clients.verify_client_cert(certificate, chain, now)?;
        name.map(|_| verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.clients
            .verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.clients
            .verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.clients.supported_verify_schemes()
    }
}
