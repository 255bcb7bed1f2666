//! Handshakes between two nodes.
//!
//! Each handshake has a configuration of its own, so no session is resumed, and each checks the
//! dates of the certificates anew and uses the latest files.

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream};

use super::verifier::Verifier;
use super::{Tls, explain};
use crate::link::{LinkError, LinkErrorKind};

/// The time for which a refused peer can read the reason.
const LINGER: Duration = Duration::from_secs(1);

impl Tls {
    /// Returns the encrypted stream to the node that was dialed, and the name of that node.
    pub(in crate::link) async fn connect<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        peer: &str,
    ) -> Result<(TlsStream<S>, String), LinkError> {
        let identity = self.source.current();
        let verifier = identity.verifier();
        let config = identity
            .configure(ClientConfig::builder_with_provider)?
            .dangerous()
            .with_custom_certificate_verifier(verifier.clone())
            .with_client_cert_resolver(identity.resolver());
        // An IP address is not sent to the peer, and the verifier does not use it.
        let no_name = ServerName::from(Ipv4Addr::UNSPECIFIED);
        let handshake = TlsConnector::from(Arc::new(config)).connect(no_name, stream);
        finish(
            handshake.into_fallible().await.map(Into::into),
            &verifier,
            peer,
        )
        .await
    }

    /// Like [`connect`](Self::connect), but for the node that listens.
    pub(in crate::link) async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: S,
        peer: &str,
    ) -> Result<(TlsStream<S>, String), LinkError> {
        let identity = self.source.current();
        let verifier = identity.verifier();
        let mut config = identity
            .configure(ServerConfig::builder_with_provider)?
            .with_client_cert_verifier(verifier.clone())
            .with_cert_resolver(identity.resolver());
        config.send_tls13_tickets = 0;
        let handshake = TlsAcceptor::from(Arc::new(config)).accept(stream);
        finish(
            handshake.into_fallible().await.map(Into::into),
            &verifier,
            peer,
        )
        .await
    }
}

async fn finish<S: AsyncRead + AsyncWrite + Unpin>(
    handshake: Result<TlsStream<S>, (io::Error, S)>,
    verifier: &Verifier,
    peer: &str,
) -> Result<(TlsStream<S>, String), LinkError> {
    let name = verifier.name.get();
    let error = match (handshake, name) {
        (Ok(stream), Some(name)) => return Ok((stream, name.clone())),
        (Ok(_), None) => io::Error::other(rustls::Error::NoCertificatesPresented),
        (Err((error, mut stream)), _) => {
            // Closing a socket with unread bytes resets it, and the peer might miss the alert.
            let linger = async {
                stream.shutdown().await?;
                tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
            };
            let _ = tokio::time::timeout(LINGER, linger).await;
            error
        }
    };
    let peer = name.map_or_else(
        || peer.to_owned(),
        |name| format!("node `{name}` at {peer}"),
    );
    Err(explain(&error, &peer).unwrap_or_else(|| {
        let message = format!("{peer} broke off the handshake ({error}): does it use TLS?");
        LinkError::new(LinkErrorKind::Closed, message)
    }))
}
