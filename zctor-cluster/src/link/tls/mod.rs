//! Mutual TLS: the credentials of a node (`credentials.rs`), and its handshakes.

mod credentials;
mod errors;
mod handshake;
mod pem;
mod verifier;

pub use credentials::Tls;
pub(super) use errors::explain;
#[cfg(feature = "nats")]
pub(super) use {credentials::provider, pem::Pem};
