//! Chooses the cryptography for connections to PostgreSQL, by the rule of zctor-cluster's links.
//!
//! That crate turns on ring in rustls, unless the build has `--cfg zctor_without_ring`.

use std::sync::Arc;

use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms};
use rustls::pki_types::SignatureVerificationAlgorithm;

/// Returns the provider that the program has installed, or else ring.
pub(super) fn provider(is_tls_required: bool) -> Result<Arc<CryptoProvider>, &'static str> {
    let Some(mut installed) = CryptoProvider::get_default().cloned() else {
        return ring().map(Arc::new).ok_or(
            "PostgreSQL needs a CryptoProvider of rustls, and `--cfg zctor_without_ring` has \
             removed ring: call `install_default` on another at the start of `main`",
        );
    };
    // After a failed handshake `prefer` uses plain text, so a strict provider would turn the
    // encryption off. Where plain text is allowed, ring's algorithms are the second choice.
    if !is_tls_required && let Some(ring) = ring() {
        let CryptoProvider {
            cipher_suites,
            kx_groups,
            signature_verification_algorithms: signatures,
            ..
        } = Arc::make_mut(&mut installed);
        for suite in ring.cipher_suites {
            if cipher_suites.iter().all(|it| it.suite() != suite.suite()) {
                cipher_suites.push(suite);
            }
        }
        for group in ring.kx_groups {
            if kx_groups.iter().all(|it| it.name() != group.name()) {
                kx_groups.push(group);
            }
        }
        // These lists are static, so they can be replaced but not extended.
        if !includes(signatures, &ring.signature_verification_algorithms) {
            *signatures = ring.signature_verification_algorithms;
        }
    }
    Ok(installed)
}

/// Returns true if `own` can verify each handshake and certificate that `other` can.
fn includes(own: &WebPkiSupportedAlgorithms, other: &WebPkiSupportedAlgorithms) -> bool {
    let schemes = own.supported_schemes();
    let id =
        |it: &&dyn SignatureVerificationAlgorithm| (it.public_key_alg_id(), it.signature_alg_id());
    let ids = Vec::from_iter(own.all.iter().map(id));
    other.mapping.iter().all(|(it, _)| schemes.contains(it))
        && other.all.iter().all(|it| ids.contains(&id(it)))
}

#[allow(deprecated, reason = "ring is a far smaller build than aws-lc")]
fn ring() -> Option<CryptoProvider> {
    #[cfg(not(zctor_without_ring))]
    return Some(rustls::crypto::ring::default_provider());
    #[cfg(zctor_without_ring)]
    None
}

/// Returns the end of an error that a missing algorithm of the installed provider can cause.
pub(super) fn provider_hint() -> &'static str {
    let hint = "; only the algorithms of the installed CryptoProvider of rustls are available";
    CryptoProvider::get_default().map_or("", |_| hint)
}
