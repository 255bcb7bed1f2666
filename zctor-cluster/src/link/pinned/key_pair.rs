//! The key pair of a node, made by the provider of rustls.

use std::fmt;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::sign::CertifiedKey;
use rustls::version::TLS13;
use rustls::{ClientConfig, Error, SignatureScheme};

use crate::link::tls::provider::{provider, unusable_provider};
use crate::link::{LinkError, LinkErrorKind};

/// An Ed25519 private key in PKCS #8 is these bytes and 32 random ones (RFC 8410, section 7).
const PKCS8_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// A key pair whose private key never leaves the memory of this process.
#[derive(Clone)]
pub struct KeyPair {
    pub(super) provider: Arc<CryptoProvider>,
    /// Its only "certificate" is the public key.
    pub(super) key: Arc<CertifiedKey>,
}

impl KeyPair {
    /// Returns a new key pair.
    ///
    /// # Errors
    ///
    /// Fails if rustls has no provider with TLS 1.3 and Ed25519.
    pub fn generate() -> Result<Self, LinkError> {
        let provider = provider()?;
        ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| unusable_provider("TLS 1.3", &error))?;
        let key = ed25519(&provider).map(Arc::new).map_err(|error| {
            let message = format!(
                "the installed CryptoProvider of rustls cannot make an Ed25519 key ({error}): \
                 install one that can, such as the provider of ring or aws-lc-rs"
            );
            LinkError::new(LinkErrorKind::Config, message)
        })?;
        Ok(Self { provider, key })
    }

    /// Returns the public key, as a `SubjectPublicKeyInfo` in DER.
    #[must_use]
    pub fn public_key(&self) -> &[u8] {
        &self.key.cert[0]
    }
}

fn ed25519(provider: &CryptoProvider) -> Result<CertifiedKey, Error> {
    let schemes = provider
        .signature_verification_algorithms
        .supported_schemes();
    if !schemes.contains(&SignatureScheme::ED25519) {
        return Err(Error::General("it verifies no such signatures".into()));
    }
    let mut der = [PKCS8_PREFIX, &[0; 32]].concat();
    provider
        .secure_random
        .fill(&mut der[PKCS8_PREFIX.len()..])?;
    let der = PrivatePkcs8KeyDer::from(der).into();
    let private = provider.key_provider.load_private_key(der)?;
    let public = private.public_key().map(|key| key.to_vec());
    let public = public.ok_or_else(|| Error::General("it returns no public key".into()))?;
    Ok(CertifiedKey::new(vec![public.into()], private))
}

impl fmt::Debug for KeyPair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyPair").finish_non_exhaustive()
    }
}

#[cfg(all(test, not(zctor_without_ring)))]
mod tests {
    use std::future::poll_fn;

    use futures_executor::block_on;
    use futures_util::future::join;

    use super::*;
    use crate::link::Link;
    use crate::link::pinned::{Keyring, Peer, Pinned};

    #[test]
    fn listed_public_key_without_its_private_key_fails_in_both_directions() {
        let [honest, victim, mut forged] = [(); 3].map(|()| KeyPair::generate().unwrap());
        Arc::make_mut(&mut forged.key)
            .cert
            .clone_from(&victim.key.cert);
        let (keyring, mut peers) = (Keyring::default(), Vec::new());
        let [a, b] = [("a", honest), ("b", forged)].map(|(name, keys)| {
            let key = keys.public_key().to_vec();
            let link = Pinned::bind(keys, keyring.clone(), &[], 0).unwrap();
            let endpoint = block_on(link.listen(name)).unwrap();
            peers.push(Peer {
                name: name.into(),
                key,
                addresses: vec![endpoint.address().into()],
            });
            endpoint
        });
        keyring.set(peers);
        for (from, name, to) in [(&a, "b", &b), (&b, "a", &a)] {
            let (opened, accepted) =
                block_on(join(from.open(name), poll_fn(|cx| to.poll_accept(cx))));
            let errors = format!("{} {}", opened.err().unwrap(), accepted.err().unwrap());
            assert!(errors.contains("BadSignature"), "{errors}");
        }
    }
}
