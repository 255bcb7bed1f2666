//! Errors of rustls, in words that say what to change.

use std::io;

use rustls::pki_types::UnixTime;
use rustls::{AlertDescription as Alert, CertificateError as Bad, Error, InvalidMessage};

use super::provider::provider_hint;
use super::verifier::Wildcard;
use crate::link::renewal::span;
use crate::link::{LinkError, LinkErrorKind};

/// Explains an error of a connection to `peer`, if it is one of TLS.
pub(in crate::link) fn explain(error: &io::Error, peer: &str) -> Option<LinkError> {
    use LinkErrorKind::{Authentication, Protocol};
    let refused = |why: &str| {
        (
            Authentication,
            format!("{peer} refused this node's certificate: {why}"),
        )
    };
    let error = error.get_ref()?.downcast_ref::<Error>()?;
    let (kind, message) = match error {
        Error::InvalidCertificate(_) => (
            Authentication,
            format!("the certificate of {peer} {}", fault(error)),
        ),
        Error::NoCertificatesPresented => (Authentication, format!("{peer} has no certificate")),
        Error::AlertReceived(Alert::CertificateExpired) => {
            refused("by the clock of the peer it has expired, or is not valid yet")
        }
        Error::AlertReceived(Alert::UnknownCA | Alert::DecryptError) => {
            refused("the peer does not trust its authority")
        }
        Error::AlertReceived(
            alert @ (Alert::BadCertificate
            | Alert::CertificateRequired
            | Alert::UnsupportedCertificate
            | Alert::CertificateUnknown),
        ) => refused(&format!("{alert:?}")),
        Error::InvalidMessage(InvalidMessage::InvalidContentType) => (
            Protocol,
            format!("this node uses TLS and {peer} does not: configure both alike"),
        ),
        Error::PeerIncompatible(_)
        | Error::AlertReceived(
            Alert::HandshakeFailure | Alert::InsufficientSecurity | Alert::ProtocolVersion,
        ) => (
            Protocol,
            format!("TLS with {peer} failed: {error}{}", provider_hint()),
        ),
        _ => (Protocol, format!("TLS with {peer} failed: {error}")),
    };
    let mut explained = LinkError::new(kind, message);
    explained.blames_own_certificate =
        kind == Authentication && matches!(error, Error::AlertReceived(_));
    Some(explained)
}

/// Completes a sentence that begins with "the certificate".
pub(super) fn fault(error: &Error) -> String {
    let Error::InvalidCertificate(bad) = error else {
        return format!("cannot be used: {error}");
    };
    match bad {
        Bad::ExpiredContext { time, not_after } => {
            format!(
                "expired {} ago: issue a new one",
                between(*not_after, *time)
            )
        }
        Bad::NotValidYetContext { time, not_before } => {
            format!(
                "is not valid for another {}: check the clocks",
                between(*time, *not_before)
            )
        }
        Bad::Expired => "has expired: issue a new one".into(),
        Bad::UnknownIssuer | Bad::BadSignature => {
            "is not signed by an authority that this node trusts".into()
        }
        Bad::InvalidPurpose | Bad::InvalidPurposeContext { .. } => {
            "needs `extendedKeyUsage=serverAuth,clientAuth`".into()
        }
        Bad::NotValidForName => "names no node: it needs `subjectAltName=DNS:<node name>`".into(),
        Bad::BadEncoding => "is not a valid X.509 certificate".into(),
        Bad::Other(other) if other.0.is::<Wildcard>() => other.0.to_string(),
        Bad::Other(other) => match other.0.downcast_ref() {
            Some(webpki::Error::CaUsedAsEndEntity) => {
                "is that of an authority: a node's comes first, and has `basicConstraints=CA:FALSE`"
                    .into()
            }
            Some(webpki::Error::UnsupportedCertVersion) => {
                "has no extensions: it needs `subjectAltName=DNS:<node name>`".into()
            }
            _ => format!("cannot be used: {other}"),
        },
        Bad::UnsupportedSignatureAlgorithmContext { .. }
        | Bad::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            format!(
                "cannot be used: it is signed with an unsupported algorithm{}",
                provider_hint()
            )
        }
        _ => format!("cannot be used: {bad}"),
    }
}

fn between(earlier: UnixTime, later: UnixTime) -> String {
    span(later.as_secs().saturating_sub(earlier.as_secs()))
}
