//! The certificate and key of a node, and the authorities that it trusts.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use rustls::client::WebPkiServerVerifier;
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::UnixTime;
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};

use super::errors::fault;
use super::pem::Pem;
use super::verifier::Verifier;
use crate::link::{LinkError, LinkErrorKind};

/// The credentials of a node for mutual TLS.
///
/// Each holder of a certificate from the authority can join the cluster, so use an authority that
/// signs nothing else. The first DNS name in a certificate's `subjectAltName` is the node's name.
///
/// ```no_run
/// use zctor_cluster::link::{Direct, Tls};
///
/// let tls = Tls::from_files("ca.pem", "alpha.pem", "alpha.key")?;
/// let link = Direct::new("0.0.0.0:7400").advertise("alpha.example:7400").tls(tls);
/// # Ok::<(), zctor_cluster::link::LinkError>(())
/// ```
#[derive(Clone)]
pub struct Tls {
    pub(super) provider: Arc<CryptoProvider>,
    pub(in crate::link) servers: Arc<WebPkiServerVerifier>,
    clients: Arc<dyn ClientCertVerifier>,
    identity: Arc<CertifiedKey>,
    /// The name of the certificate in errors.
    source: String,
}

impl Tls {
    /// Like [`from_pem`](Self::from_pem), but reads three files, now.
    ///
    /// # Errors
    ///
    /// Fails like `from_pem`, and if a file cannot be read. The error names the file.
    pub fn from_files(
        authority: impl AsRef<Path>,
        certificate: impl AsRef<Path>,
        key: impl AsRef<Path>,
    ) -> Result<Self, LinkError> {
        Self::new(
            &Pem::read("the authority", authority.as_ref())?,
            &Pem::read("the certificate", certificate.as_ref())?,
            &Pem::read("the key", key.as_ref())?,
        )
    }

    /// Parses the certificates of one or more authorities, the node's certificate followed by any
    /// intermediate ones, and the node's private key (PKCS #8, PKCS #1 or SEC 1).
    ///
    /// # Errors
    ///
    /// Fails if a text is damaged or longer than 1 MiB, or if the key is encrypted or belongs to
    /// another certificate. Dates, signature and name are checked when the node starts to listen.
    pub fn from_pem(
        authority: impl AsRef<[u8]>,
        certificate: impl AsRef<[u8]>,
        key: impl AsRef<[u8]>,
    ) -> Result<Self, LinkError> {
        Self::new(
            &Pem::new("the authority", authority.as_ref())?,
            &Pem::new("the certificate", certificate.as_ref())?,
            &Pem::new("the key", key.as_ref())?,
        )
    }

    fn new(authority: &Pem, certificate: &Pem, key: &Pem) -> Result<Self, LinkError> {
        let provider = provider();
        let roots = Arc::new(authority.authorities()?);
        let chain = certificate.certificates()?;
        let signer = provider.key_provider.load_private_key(key.key()?).map_err(|_| {
            key.error("is not a valid key for ECDSA (P-256, P-384), Ed25519 or RSA (2048 to 4096 bits)")
        })?;
        let identity = CertifiedKey::new(chain, signer);
        identity.keys_match().map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => {
                key.error(format!("does not belong to {}", certificate.name))
            }
            error => certificate.error(fault(&error)),
        })?;
        let unusable = |error| authority.error(format!("cannot be used: {error}"));
        let servers = WebPkiServerVerifier::builder_with_provider(roots.clone(), provider.clone());
        let clients = WebPkiClientVerifier::builder_with_provider(roots, provider.clone());
        Ok(Self {
            provider,
            servers: servers.build().map_err(unusable)?,
            clients: clients.build().map_err(unusable)?,
            identity: Arc::new(identity),
            source: certificate.name.clone(),
        })
    }

    /// Checks the node's own certificate as its peers will.
    pub(in crate::link) fn check(&self, node: &str) -> Result<(), LinkError> {
        let (verifier, now) = (self.verifier(), UnixTime::now());
        let (own, chain) = (&self.identity.cert[0], &self.identity.cert[1..]);
        let verified = verifier
            .verify_client_cert(own, chain, now)
            .and_then(|_| verifier.verify_server(own, chain, now));
        let problem = match (verified, verifier.name.get()) {
            (Err(error), _) => fault(&error),
            (_, Some(name)) if name != node => {
                format!("is for the node `{name}`: its first DNS name must be the node's name")
            }
            _ => return Ok(()),
        };
        let message = format!("{} of node `{node}` {problem}", self.source);
        Err(LinkError::new(LinkErrorKind::Authentication, message))
    }

    pub(super) fn verifier(&self) -> Arc<Verifier> {
        Arc::new(Verifier {
            servers: self.servers.clone(),
            clients: self.clients.clone(),
            name: OnceLock::new(),
        })
    }

    pub(in crate::link) fn resolver(&self) -> Arc<SingleCertAndKey> {
        Arc::new(self.identity.clone().into())
    }
}

/// Returns the algorithms of the links, whatever the default of the process is.
#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but is a far smaller build than aws-lc"
)]
pub(in crate::link) fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").finish_non_exhaustive()
    }
}
