//! Mutual TLS: the credentials of a node (`credentials.rs`), and its handshakes.

mod credentials;
mod handshake;
mod pem;
mod verifier;
mod wording;

pub use credentials::Tls;
pub(super) use wording::explain;
#[cfg(feature = "nats")]
pub(super) use {credentials::provider, pem::Pem};
