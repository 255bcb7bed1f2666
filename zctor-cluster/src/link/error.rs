//! The error of links, endpoints and lanes.

use std::fmt;
use std::sync::Arc;

use zctor::extend::guard::plain;

/// The reason why a link cannot be used, or why a connection was closed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkError {
    kind: LinkErrorKind,
    message: Arc<str>,
    /// True if the peer has refused the certificate of this node.
    pub(crate) blames_own_certificate: bool,
    /// True if the link's keyring has no entry for the dialed node.
    pub(crate) is_peer_unknown: bool,
    /// The caller whose handshake has failed, if the error is one of accepting.
    pub(crate) caller: Option<Caller>,
}

/// A caller that has not become a lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// It has shown no certificate, like a health check or a scanner.
    Anonymous,
    /// It has shown a certificate that this node does not accept.
    Refused,
}

/// The kinds of [`LinkError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum LinkErrorKind {
    /// An address, a name or a file of this node cannot be used.
    Config,
    /// The address is not on loopback, and the link has neither TLS nor credentials.
    Insecure,
    /// No endpoint or server answers at the address.
    Unreachable,
    /// A certificate or the credentials were refused, by this node or by the peer.
    Authentication,
    /// The peer has closed the connection, or its process has exited.
    Closed,
    /// The connection broke, or a part of the data is missing.
    Lost,
    /// A frame is too long, or the peer does not follow the protocol.
    Protocol,
}

impl LinkError {
    /// Returns a new error. `message` is truncated to 1,000 bytes and its control characters are
    /// escaped, because parts of it may come from a peer.
    pub fn new(kind: LinkErrorKind, message: impl fmt::Display) -> Self {
        Self {
            kind,
            message: plain(&message).into(),
            blames_own_certificate: false,
            is_peer_unknown: false,
            caller: None,
        }
    }

    /// Marks the error of a TLS handshake as one that a caller has caused.
    pub(super) fn of_caller(mut self) -> Self {
        // An HTTPS client refuses this node's certificate, or has none of its own.
        let is_refused = self.kind == LinkErrorKind::Authentication
            && !self.blames_own_certificate
            && !self.message.contains("has no certificate");
        self.caller = Some(match is_refused {
            true => Caller::Refused,
            false => Caller::Anonymous,
        });
        self
    }

    /// Returns the kind of the error.
    pub fn kind(&self) -> LinkErrorKind {
        self.kind
    }
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for LinkError {}
