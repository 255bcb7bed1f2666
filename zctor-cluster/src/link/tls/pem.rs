//! Reads certificates and keys from PEM text.

use std::fmt::Display;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use rustls::RootCertStore;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::link::{LinkError, LinkErrorKind};

const MAX_LENGTH: usize = 1 << 20;
const BEGIN_IN_BASE64: &str = "LS0tLS1CRUdJTi";

/// PEM text, and the name that errors give it. Errors never quote the text, which may be a key.
pub(in crate::link) struct Pem {
    pub(super) name: String,
    text: String,
}

impl Pem {
    pub(super) fn read(role: &str, path: &Path) -> Result<Self, LinkError> {
        let text = path.to_string_lossy();
        if text.contains("-----BEGIN") {
            return Err(invalid(
                role,
                "is PEM text and not a path: use `Tls::from_pem`",
            ));
        }
        if text.contains(BEGIN_IN_BASE64) {
            return Err(invalid(
                role,
                "is PEM text in base64 and not a path: decode it, and use `Tls::from_pem`",
            ));
        }
        // The body of a key without its first line has at least 64 characters, and begins with M.
        let is_base64 = |it: char| it.is_ascii_alphanumeric() || "+/=\r\n ".contains(it);
        let name = match text.len() >= 64 && text.starts_with('M') && text.chars().all(is_base64) {
            true => format!("{role} `{text:.8}…`"),
            false => format!("{role} `{text:.300}`"),
        };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(MAX_LENGTH as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| invalid(&name, format!("cannot be read: {error}")))?;
        Self::new(&name, &bytes)
    }

    pub(in crate::link) fn new(name: &str, bytes: &[u8]) -> Result<Self, LinkError> {
        if bytes.len() > MAX_LENGTH {
            return Err(invalid(name, "is longer than the limit of 1 MiB"));
        }
        if matches!(bytes, [0x30, 0x81..=0x83, ..] | [0x30, _, 0x02, 0x01, ..]) {
            let problem = "is DER or PKCS #12: convert it to PEM with `openssl x509 -inform der`, \
                           `openssl pkey -inform der` or `openssl pkcs12 -noenc`";
            return Err(invalid(name, problem));
        }
        // PEM is ASCII. Without other bytes, byte order marks are gone and UTF-16 is ASCII too.
        let ascii = bytes.iter().filter(|byte| matches!(byte, 1..0x80));
        let text: String = ascii.map(|&byte| char::from(byte)).collect();
        // Environment variables have `\n` for line ends, YAML indents, and `cat` joins two lines
        // if a file has no last line end.
        let text = text
            .replace("\\n", "\n")
            .replace("-----BEGIN", "\n-----BEGIN");
        let lines = text
            .split(['\r', '\n'])
            .flat_map(|line| [line.trim(), "\n"]);
        Ok(Self {
            name: name.to_owned(),
            text: lines.collect(),
        })
    }

    /// Returns the certificates, at least one.
    pub(super) fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, LinkError> {
        let all = CertificateDer::pem_slice_iter(self.text.as_bytes());
        match all.collect::<Result<Vec<_>, _>>() {
            Ok(all) if all.is_empty() => Err(self.missing("CERTIFICATE")),
            Ok(all) => Ok(all),
            Err(error) => Err(self.damaged(&error)),
        }
    }

    pub(in crate::link) fn authorities(&self) -> Result<RootCertStore, LinkError> {
        let mut roots = RootCertStore::empty();
        for certificate in self.certificates()? {
            roots
                .add(certificate)
                .map_err(|_| self.error("is not a valid X.509 certificate"))?;
        }
        Ok(roots)
    }

    pub(super) fn key(&self) -> Result<PrivateKeyDer<'static>, LinkError> {
        if self.text.contains("BEGIN ENCRYPTED") || self.text.contains("4,ENCRYPTED") {
            return Err(self.error("is encrypted: decrypt it with `openssl pkey -in OLD -out NEW`"));
        }
        PrivateKeyDer::from_pem_slice(self.text.as_bytes()).map_err(|error| match error {
            pem::Error::NoItemsFound => self.missing("PRIVATE KEY"),
            error => self.damaged(&error),
        })
    }

    pub(super) fn error(&self, problem: impl Display) -> LinkError {
        invalid(&self.name, problem)
    }

    fn missing(&self, label: &str) -> LinkError {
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
        ];
        let other = others.iter().find(|(label, _)| self.text.contains(label));
        let hint = other.map_or("", |(_, hint)| hint);
        self.error(format!("has no line `-----BEGIN {label}-----`{hint}"))
    }

    fn damaged(&self, error: &pem::Error) -> LinkError {
        self.error(match error {
            pem::Error::MissingSectionEnd { .. } => "is incomplete: a line `-----END` is missing",
            pem::Error::IllegalSectionStart { .. } => "has a damaged line `-----BEGIN`",
            _ => "is damaged: the text between BEGIN and END is not base64",
        })
    }
}

fn invalid(name: &str, problem: impl Display) -> LinkError {
    LinkError::new(LinkErrorKind::Config, format!("{name} {problem}"))
}
