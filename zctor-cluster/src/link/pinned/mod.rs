//! The link of zctor-durable: TLS 1.3 with raw public keys, which a [`Keyring`] lists. It is not
//! part of the public API.
//!
//! A node is dialed by its name, at the addresses in the keyring, so gossip cannot direct a dial.
//! `internals/cluster-links.md` describes the handshake. Begin with `dial.rs` and `accept.rs`.

mod accept;
mod bind;
mod dial;
mod endpoint;
mod handshake;
#[cfg(feature = "interfaces")]
mod interfaces;
mod key_pair;
mod keyring;
mod outcome;
mod revocable;
mod verifier;

pub use endpoint::Pinned;
#[cfg(feature = "interfaces")]
pub use interfaces::private_addresses;
pub use key_pair::KeyPair;
pub use keyring::{Keyring, Peer, Reading};
pub use outcome::{Dial, Failure};
