//! [`Tls`]: libpq's parameters for TLS, and the files that they name.

use std::env;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, InconsistentKeys};

use super::parameters::Parameters;
use super::provider::{provider, provider_hint};
use super::verifier::{Trust, Verifier};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mode {
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

const MODES: [(&str, Mode); 7] = [
    ("disable", Mode::Disable),
    ("allow", Mode::Allow),
    ("prefer", Mode::Prefer),
    ("require", Mode::Require),
    ("verify-ca", Mode::VerifyCa),
    ("verify-full", Mode::VerifyFull),
    (NO_VERIFY, Mode::Require),
];

/// The word of Node.js, which is in many URLs for Heroku.
const NO_VERIFY: &str = "no-verify";

/// libpq's default for `sslrootcert`, in the home folder. It applies in every mode, if it exists.
const DEFAULT_ROOTS: &str = match cfg!(windows) {
    true => r"AppData\Roaming\postgresql\root.crt",
    false => ".postgresql/root.crt",
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Roots {
    /// Any certificate is accepted.
    None,
    System,
    File(PathBuf),
}

#[derive(Clone, Debug)]
pub(super) struct Tls {
    pub(super) mode: Mode,
    pub(super) roots: Roots,
    /// The mode is `no-verify`.
    is_unverified: bool,
    /// The files of the client's certificate and key.
    identity: Option<(PathBuf, PathBuf)>,
}

impl Tls {
    pub(super) fn new(parameters: &Parameters, home: Option<&Path>) -> Result<Tls, String> {
        let mode = parameters.choice("sslmode", &MODES)?;
        let is_unverified =
            (parameters.get("sslmode")).is_some_and(|m| m.eq_ignore_ascii_case(NO_VERIFY));
        let default = home.map(|home| home.join(DEFAULT_ROOTS));
        let default = default.filter(|file| !is_unverified && file.exists());
        let (mode, roots) = match (mode, parameters.get("sslrootcert"), default) {
            (mode, None, Some(file)) => (mode.unwrap_or(Mode::Prefer), Roots::File(file)),
            (None | Some(Mode::VerifyFull), Some("system"), _)
            | (Some(Mode::VerifyFull), None, _) => (Mode::VerifyFull, Roots::System),
            // Anyone can get a certificate from a public authority, so only its name proves anything.
            (_, Some("system"), _) => {
                return Err("`sslrootcert=system` needs `sslmode=verify-full`".into());
            }
            (Some(Mode::VerifyCa), None, _) => {
                return Err(
                    "`sslmode=verify-ca` needs the authority's file in `sslrootcert`; for a \
                    public authority, use `sslmode=verify-full`"
                        .into(),
                );
            }
            // `prefer` would answer a wrong certificate with plain text.
            (None, Some(file), _) => (Mode::VerifyCa, Roots::File(path(file)?)),
            (mode, file, _) => (
                mode.unwrap_or(Mode::Prefer),
                file.map(path).transpose()?.map_or(Roots::None, Roots::File),
            ),
        };
        let identity = match (parameters.get("sslcert"), parameters.get("sslkey")) {
            (Some(certificate), Some(key)) => Some((path(certificate)?, path(key)?)),
            (None, None) => None,
            _ => {
                return Err(
                    "a client certificate needs both `sslcert` and `sslkey`; the file of \
                    the server's authority belongs in `sslrootcert`"
                        .into(),
                );
            }
        };
        Ok(Tls {
            mode,
            roots,
            is_unverified,
            identity,
        })
    }

    pub(super) fn is_required(&self) -> bool {
        self.mode >= Mode::Require
    }

    /// Returns true if any server is accepted, and the mode does not say that this is intended.
    pub(super) fn trusts_silently(&self) -> bool {
        let verifies = self.is_required() && self.roots != Roots::None;
        !(verifies || self.is_unverified || self.mode == Mode::Disable)
    }

    /// Reads the files, unless TLS is disabled. This blocks.
    pub(super) fn load(&self) -> Result<ClientConfig, String> {
        let provider = provider(self.is_required())?;
        let is_used = self.mode != Mode::Disable;
        let verifier = Verifier {
            trust: if is_used { self.trust()? } else { None },
            checks_name: self.mode == Mode::VerifyFull,
            algorithms: provider.signature_verification_algorithms,
        };
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(|error| {
                format!(
                    "the installed CryptoProvider of rustls does not support TLS 1.2 or 1.3 \
                     ({error}): install one that has a cipher suite and a key exchange group for it"
                )
            })?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = match self.identity.as_ref().filter(|_| is_used) {
            Some((certificate, key)) => {
                let identity = SingleCertAndKey::from(identity(certificate, key, &provider)?);
                builder.with_client_cert_resolver(Arc::new(identity))
            }
            None => builder.with_no_client_auth(),
        };
        // As libpq does. `sslnegotiation=direct` needs it.
        config.alpn_protocols = vec![b"postgresql".to_vec()];
        Ok(config)
    }

    fn trust(&self) -> Result<Option<Trust>, String> {
        match &self.roots {
            Roots::None => Ok(None),
            Roots::System => {
                let trust = Trust::new(rustls_native_certs::load_native_certs().certs);
                let missing = "this machine has no root certificates; install the package \
                    ca-certificates, or give a file in `sslrootcert`";
                trust.map(Some).ok_or_else(|| missing.to_owned())
            }
            Roots::File(file) => Trust::new(certificates("sslrootcert", file)?)
                .map(Some)
                .ok_or_else(|| format!("`sslrootcert` {file:?} has no valid certificate")),
        }
    }
}

fn path(value: &str) -> Result<PathBuf, String> {
    // Errors show the path, so it must not be a key.
    if value.contains("-----BEGIN") {
        return Err("`sslrootcert`, `sslcert` and `sslkey` take paths, not contents".into());
    }
    Ok(match (value.strip_prefix("~/"), env::home_dir()) {
        (Some(rest), Some(home)) => home.join(rest),
        _ => value.into(),
    })
}

/// The other errors of the parser quote lines of the file, which may be a key.
fn unreadable(parameter: &str, file: &Path, expected: &str, error: &pem::Error) -> String {
    match error {
        pem::Error::Io(error) => format!("cannot read `{parameter}` {file:?}: {error}"),
        _ => format!("`{parameter}` {file:?} must be a PEM file with {expected}"),
    }
}

/// Reads a file without its byte order marks. A bundle of joined files can have several.
fn read_pem(file: &Path) -> Result<Vec<u8>, pem::Error> {
    let bytes = std::fs::read(file).map_err(pem::Error::Io)?;
    Ok(String::from_utf8_lossy(&bytes)
        .replace('\u{feff}', "")
        .into_bytes())
}

fn certificates(parameter: &str, file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let read = read_pem(file)
        .and_then(|pem| CertificateDer::pem_slice_iter(&pem).collect::<Result<Vec<_>, _>>());
    let read = read.and_then(|all| match all.is_empty() {
        true => Err(pem::Error::NoItemsFound),
        false => Ok(all),
    });
    read.map_err(|error| unreadable(parameter, file, "a certificate", &error))
}

fn identity(chain: &Path, file: &Path, provider: &CryptoProvider) -> Result<CertifiedKey, String> {
    let key = read_pem(file)
        .and_then(|pem| PrivateKeyDer::from_pem_slice(&pem))
        .map_err(|error| unreadable("sslkey", file, "a key without a passphrase", &error))?;
    let key = (provider.key_provider.load_private_key(key))
        .map_err(|error| format!("cannot use `sslkey` {file:?}: {error}{}", provider_hint()))?;
    let identity = CertifiedKey::new(certificates("sslcert", chain)?, key);
    // Other errors are left to the server, which accepts version 1 certificates too.
    match identity.keys_match() {
        Err(rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => Err(format!(
            "`sslkey` {file:?} is not the key of `sslcert` {chain:?}"
        )),
        _ => Ok(identity),
    }
}
