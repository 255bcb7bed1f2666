//! One generation of a node's certificate, key and authorities.

use std::sync::{Arc, OnceLock};

use rustls::client::WebPkiServerVerifier;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::UnixTime;
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{
    CertificateError, ClientConfig, ConfigBuilder, ConfigSide, Error, InconsistentKeys,
    WantsVerifier, WantsVersions,
};

use super::errors::fault;
use super::pem;
use super::provider::{provider, provider_hint, unusable_provider};
use super::verifier::Verifier;
use crate::link::renewal::{Renewable, Text, Validity};
use crate::link::{LinkError, LinkErrorKind};

pub(super) struct Identity {
    provider: Arc<CryptoProvider>,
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
        let provider = provider()?;
        let roots = Arc::new(pem::authorities(authority)?);
        let chain = pem::certificates(certificate)?;
        let signer = provider.key_provider.load_private_key(pem::key(key)?);
        let signer = signer.map_err(|_| {
            let kinds = "ECDSA (P-256, P-384), Ed25519 or RSA (2048 to 4096 bits)";
            key.error(format!("is not a valid key for {kinds}{}", provider_hint()))
        })?;
        let certified = CertifiedKey::new(chain, signer);
        match certified.keys_match() {
            // A provider need not reveal the public key. A wrong key then fails each handshake.
            Ok(()) | Err(Error::InconsistentKeys(InconsistentKeys::Unknown)) => {}
            Err(Error::InconsistentKeys(_)) => {
                return Err(key.error(format!("does not belong to {}", certificate.name)));
            }
            Err(error) => return Err(certificate.error(fault(&error))),
        }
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
    /// Begins the configuration of one side of a direct link.
    pub(super) fn configure<S: ConfigSide>(
        &self,
        builder: fn(Arc<CryptoProvider>) -> ConfigBuilder<S, WantsVersions>,
    ) -> Result<ConfigBuilder<S, WantsVerifier>, LinkError> {
        builder(self.provider.clone())
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| unusable_provider("TLS 1.3", &error))
    }

    /// Checks the provider, and the node's own certificate as its peers will.
    pub(super) fn check(&self, node: &str, now: u64) -> Result<(), LinkError> {
        self.configure(ClientConfig::builder_with_provider)?;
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
