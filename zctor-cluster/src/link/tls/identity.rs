//! One generation of a node's certificate, key and authorities.

use std::sync::{Arc, OnceLock};

use rustls::client::WebPkiServerVerifier;
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::UnixTime;
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{CertificateError, Error};

use super::errors::fault;
use super::pem;
use super::verifier::Verifier;
use crate::link::renewal::{Renewable, Text, Validity};
use crate::link::{LinkError, LinkErrorKind};

pub(super) struct Identity {
    pub(super) provider: Arc<CryptoProvider>,
    pub(super) servers: Arc<WebPkiServerVerifier>,
    clients: Arc<dyn ClientCertVerifier>,
    pub(super) key: Arc<CertifiedKey>,
    /// The name of the certificate in errors.
    name: String,
}

impl Renewable for Identity {
    const KIND: &'static str = "certificate";

    fn parse(texts: &[Text]) -> Result<Self, LinkError> {
        let (authority, certificate, key) = (&texts[0], &texts[1], &texts[2]);
        let provider = provider();
        let roots = Arc::new(pem::authorities(authority)?);
        let chain = pem::certificates(certificate)?;
        let signer = provider.key_provider.load_private_key(pem::key(key)?).map_err(|_| {
            key.error("is not a valid key for ECDSA (P-256, P-384), Ed25519 or RSA (2048 to 4096 bits)")
        })?;
        let certified = CertifiedKey::new(chain, signer);
        certified.keys_match().map_err(|error| match error {
            Error::InconsistentKeys(_) => {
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
            key: Arc::new(certified),
            name: certificate.name.clone(),
        })
    }

    fn name(&self) -> &str {
        &self.name
    }

    /// Asks the verifier, whose errors have the date that is violated. So an intermediate
    /// certificate counts exactly if peers need it, and no second parser of X.509 is needed.
    fn validity(&self) -> Option<Validity> {
        let (own, chain) = (&self.key.cert[0], &self.key.cert[1..]);
        let fault_at = |time| match self.clients.verify_client_cert(own, chain, at(time)) {
            Err(Error::InvalidCertificate(fault)) => Some(fault),
            _ => None,
        };
        let expiry_before = |&time: &u64| match fault_at(time)? {
            CertificateError::ExpiredContext { not_after, .. } => Some(not_after.as_secs()),
            _ => None,
        };
        let until = std::iter::successors(expiry_before(&u64::MAX), expiry_before).last()?;
        let from = match fault_at(0) {
            Some(CertificateError::NotValidYetContext { not_before, .. }) => not_before.as_secs(),
            _ => 0,
        };
        Some(Validity { from, until })
    }
}

impl Identity {
    /// Checks the node's own certificate as its peers will.
    pub(super) fn check(&self, node: &str, now: u64) -> Result<(), LinkError> {
        let (verifier, now) = (self.verifier(), at(now));
        let (own, chain) = (&self.key.cert[0], &self.key.cert[1..]);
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
        let message = format!("{} of node `{node}` {problem}", self.name);
        Err(LinkError::new(LinkErrorKind::Authentication, message))
    }

    pub(super) fn verifier(&self) -> Arc<Verifier> {
        Arc::new(Verifier {
            servers: self.servers.clone(),
            clients: self.clients.clone(),
            name: OnceLock::new(),
        })
    }

    pub(super) fn resolver(&self) -> Arc<SingleCertAndKey> {
        Arc::new(self.key.clone().into())
    }
}

fn at(seconds: u64) -> UnixTime {
    UnixTime::since_unix_epoch(std::time::Duration::from_secs(seconds))
}

/// Returns the algorithms of the links, whatever the default of the process is.
#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but is a far smaller build than aws-lc"
)]
pub(in crate::link) fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}
