//! Chooses the cryptography of the links.
//!
//! Only this file may name ring, because `--cfg zctor_without_ring` removes it. That is not a Cargo
//! feature, because a feature can only add: ring would have to be a default feature, and programs
//! with `default-features = false` would lose their TLS.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

use crate::link::{LinkError, LinkErrorKind};

/// Returns the provider that the program has installed, or else the built-in one.
///
/// It installs none, because the program's own `install_default` would then fail.
pub(in crate::link) fn provider() -> Result<Arc<CryptoProvider>, LinkError> {
    let installed = CryptoProvider::get_default().cloned();
    let missing = "zctor is built with `--cfg zctor_without_ring`, and rustls has no \
        CryptoProvider installed: call `install_default` on one at the start of `main`";
    installed
        .or_else(|| built_in_provider().map(Arc::new))
        .ok_or_else(|| LinkError::new(LinkErrorKind::Config, missing))
}

/// Returns ring, if this build has it.
#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but is a far smaller build than aws-lc"
)]
fn built_in_provider() -> Option<CryptoProvider> {
    // The path is not in a `use`, which would fail in rustdoc: rustdoc does not get `RUSTFLAGS`.
    #[cfg(not(zctor_without_ring))]
    return Some(rustls::crypto::ring::default_provider());
    #[cfg(zctor_without_ring)]
    None
}

/// Returns the end of an error that a missing algorithm can cause. It is empty unless the program
/// has installed a provider.
pub(in crate::link) fn provider_hint() -> &'static str {
    match CryptoProvider::get_default() {
        Some(_) => "; only the algorithms of the installed CryptoProvider of rustls are available",
        None => "",
    }
}

/// Returns the error for a provider with which rustls cannot configure `protocol`.
pub(in crate::link) fn unusable_provider(protocol: &str, error: &rustls::Error) -> LinkError {
    let message = format!(
        "the installed CryptoProvider of rustls does not support {protocol} ({error}): \
         install one that has a cipher suite and a key exchange group for it"
    );
    LinkError::new(LinkErrorKind::Config, message)
}
