//! Reads certificates and keys from PEM text.

use rustls::RootCertStore;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::link::LinkError;
use crate::link::renewal::{BEGIN_IN_BASE64, Text};

/// Returns the certificates, at least one.
pub(super) fn certificates(text: &Text) -> Result<Vec<CertificateDer<'static>>, LinkError> {
    let all = CertificateDer::pem_slice_iter(text.lines.as_bytes());
    match all.collect::<Result<Vec<_>, _>>() {
        Ok(all) if all.is_empty() => Err(missing(text, "CERTIFICATE")),
        Ok(all) => Ok(all),
        Err(error) => Err(damaged(text, &error)),
    }
}

pub(in crate::link) fn authorities(text: &Text) -> Result<RootCertStore, LinkError> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(text)? {
        roots
            .add(certificate)
            .map_err(|_| text.error("is not a valid X.509 certificate"))?;
    }
    Ok(roots)
}

pub(super) fn key(text: &Text) -> Result<PrivateKeyDer<'static>, LinkError> {
    if text.lines.contains("BEGIN ENCRYPTED") || text.lines.contains("4,ENCRYPTED") {
        return Err(text.error("is encrypted: decrypt it with `openssl pkey -in OLD -out NEW`"));
    }
    PrivateKeyDer::from_pem_slice(text.lines.as_bytes()).map_err(|error| match error {
        pem::Error::NoItemsFound => missing(text, "PRIVATE KEY"),
        error => damaged(text, &error),
    })
}

fn missing(text: &Text, label: &str) -> LinkError {
    let others = [
        (
            "CERTIFICATE REQUEST-",
            ", but a request that the authority has yet to sign",
        ),
        ("OPENSSH PRIVATE KEY-", ", but a key of SSH"),
        ("PUBLIC KEY-", ", but a public key"),
        (
            "PRIVATE KEY-",
            ", but a key: the order is authority, certificate, key",
        ),
        (
            "CERTIFICATE-",
            ", but a certificate: the order is authority, certificate, key",
        ),
        (
            BEGIN_IN_BASE64,
            ", but PEM in base64, as a Kubernetes Secret shows it: decode it with `base64 -d`",
        ),
    ];
    let lines = &text.lines;
    let hint = match others.iter().find(|(label, _)| lines.contains(label)) {
        _ if lines.is_empty() => ": it is empty",
        _ if lines.contains(&format!("END {label}-")) => ": its beginning is missing or damaged",
        Some((_, hint)) => hint,
        None if text.is_path() => {
            ", but a path: pass the text of that file, or use `Tls::from_files`"
        }
        None if lines.starts_with('M') && lines.len() >= 64 => {
            ": if it is bare base64, add that line and the line `-----END`"
        }
        None => "",
    };
    text.error(format!("has no line `-----BEGIN {label}-----`{hint}"))
}

fn damaged(text: &Text, error: &pem::Error) -> LinkError {
    text.error(match error {
        pem::Error::MissingSectionEnd { .. } => "is incomplete: a line `-----END` is missing",
        pem::Error::IllegalSectionStart { .. } => "has a damaged line `-----BEGIN`",
        _ => "is damaged: the text between BEGIN and END is not base64",
    })
}
