//! Mutual TLS: the credentials of a node (`credentials.rs`), and its handshakes.

#[cfg(feature = "nats")]
mod client;
mod credentials;
mod errors;
mod handshake;
mod identity;
mod pem;
pub(super) mod provider;
mod verifier;

pub use credentials::Tls;
pub(super) use errors::explain;
#[cfg(feature = "nats")]
pub(super) use pem::authorities;
