//! The direct link: a TCP connection for each lane, with mutual TLS or on loopback.
//!
//! Connecting and handshakes run on the endpoint's thread. After that, the thread only wakes the
//! tasks that poll the lanes, and these read, write and encrypt.

mod config;
mod endpoint;

pub use config::Direct;
