//! TLS handshakes with raw public keys. Each has a new configuration, so no session is resumed.

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use rustls::client::AlwaysResolvesClientRawPublicKeys;
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};
use tokio::io::BufReader;
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream};

use super::KeyPair;
use super::verifier::{OneKey, ProvenKey};
use crate::link::tcp::Socket;

// The verdict on the caller's key: one byte, which the listener sends after the handshake.
pub(super) const ACCEPTED: u8 = 1;
pub(super) const REFUSED: u8 = 2;
pub(super) const UNDECIDED: u8 = 3;

pub(super) type Encrypted = TlsStream<BufReader<Socket>>;

/// Returns the stream to a listener that has proven `key`.
pub(super) async fn connect(own: &KeyPair, socket: Socket, key: Vec<u8>) -> io::Result<Encrypted> {
    let algorithms = own.provider.signature_verification_algorithms;
    let resolver = AlwaysResolvesClientRawPublicKeys::new(Arc::clone(&own.key));
    let config = ClientConfig::builder_with_provider(Arc::clone(&own.provider))
        .with_protocol_versions(&[&TLS13])
        .map_err(io::Error::other)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(OneKey { key, algorithms }))
        .with_client_cert_resolver(Arc::new(resolver));
    // An IP address is not sent to the peer, and the verifier does not use it.
    let no_name = Ipv4Addr::UNSPECIFIED.into();
    let connector = TlsConnector::from(Arc::new(config));
    Ok(connector.connect(no_name, socket.buffered()).await?.into())
}

/// Returns the stream to a caller, and the key that it has proven. The key may be a stranger's.
pub(super) async fn accept(own: &KeyPair, socket: Socket) -> io::Result<(Encrypted, Vec<u8>)> {
    let algorithms = own.provider.signature_verification_algorithms;
    let resolver = AlwaysResolvesServerRawPublicKeys::new(Arc::clone(&own.key));
    let mut config = ServerConfig::builder_with_provider(Arc::clone(&own.provider))
        .with_protocol_versions(&[&TLS13])
        .map_err(io::Error::other)?
        .with_client_cert_verifier(Arc::new(ProvenKey { algorithms }))
        .with_cert_resolver(Arc::new(resolver));
    config.send_tls13_tickets = 0;
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let stream = acceptor.accept(socket.buffered()).await?;
    let Some([key]) = stream.get_ref().1.peer_certificates() else {
        return Err(io::Error::other("it has not shown exactly one key"));
    };
    let key = key.to_vec();
    Ok((stream.into(), key))
}
