//! The reasons why a connection was not made, with their remedies.

use std::error::Error;
use std::time::Duration;
use std::{fmt, io};

use rustls::{AlertDescription, CertificateError};
use tokio_postgres::error::{DbError, SqlState};
use zctor::extend::guard::plain;

use super::password::NoPassword;
use super::provider::provider_hint;
use crate::base::error::ErrorKind;

/// The algorithms of ring. libpq has more, so `psql` may connect where a store cannot.
const KEYS: &str =
    "have an RSA, P-256, P-384 or Ed25519 key, because P-521 and Ed448 are not supported";

#[derive(Debug)]
pub(super) enum LoginFailures {
    /// A certificate or key could not be loaded.
    Files(String),
    Password(NoPassword),
    Servers(Vec<(String, LoginFailure)>),
}

#[derive(Debug)]
pub(super) enum LoginFailure {
    Lookup(io::Error),
    Timeout(Duration),
    ReadOnly,
    Driver(tokio_postgres::Error),
}

impl LoginFailures {
    pub(super) fn kind(&self) -> ErrorKind {
        match self {
            LoginFailures::Files(_) => ErrorKind::Configuration,
            LoginFailures::Servers(all) if all.iter().all(|(_, why)| why.is_refusal()) => {
                ErrorKind::Configuration
            }
            LoginFailures::Servers(_) | LoginFailures::Password(_) => ErrorKind::Unavailable,
        }
    }
}

impl LoginFailure {
    /// Returns true if the server was reached, but the user, the password, the database or a certificate is wrong.
    fn is_refusal(&self) -> bool {
        let LoginFailure::Driver(error) = self else {
            return false;
        };
        let wrong = [
            SqlState::INVALID_AUTHORIZATION_SPECIFICATION,
            SqlState::INVALID_PASSWORD,
            SqlState::INVALID_CATALOG_NAME,
        ];
        error.code().is_some_and(|code| wrong.contains(code)) || tls_error(error).is_some()
    }

    pub(super) fn is_unreachable(&self) -> bool {
        match self {
            LoginFailure::Lookup(_) | LoginFailure::Timeout(_) => true,
            LoginFailure::ReadOnly => false,
            LoginFailure::Driver(error) => io_error(error).is_some_and(|error| {
                use io::ErrorKind::*;
                let kinds = [ConnectionRefused, AddrNotAvailable, NetworkUnreachable];
                kinds.contains(&error.kind())
            }),
        }
    }

    /// Returns true if the handshake has failed, or if `pg_hba.conf` has refused the connection.
    pub(super) fn may_depend_on_tls(&self) -> bool {
        let LoginFailure::Driver(error) = self else {
            return false;
        };
        error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
            || tls_error(error).is_some()
            || error.to_string().contains("TLS handshake")
            || error.as_db_error().is_some_and(demands_tls)
    }

    /// Returns the cause and the remedy of a failure after which plain text has worked.
    pub(super) fn explain_fallback(&self) -> String {
        match self {
            LoginFailure::Driver(error) if error.as_db_error().is_some() => {
                format!("it has refused the encrypted login: {self}")
            }
            _ => self.to_string(),
        }
    }
}

fn io_error(error: &tokio_postgres::Error) -> Option<&io::Error> {
    error.source()?.downcast_ref()
}

fn tls_error(error: &tokio_postgres::Error) -> Option<&rustls::Error> {
    io_error(error)?.get_ref()?.downcast_ref()
}

fn demands_tls(error: &DbError) -> bool {
    let message = error.message();
    message.contains("no encryption") || message.contains("SSL required")
}

/// PgBouncer gives all of its errors one code, so their texts are compared too.
fn remedy_for_server(error: &DbError) -> &'static str {
    let (code, says) = (error.code(), |text| error.message().contains(text));
    if *code == SqlState::INVALID_PASSWORD || says("authentication failed") {
        "check the user name and the password, and in a URL write a `%` in them as %25"
    } else if *code == SqlState::INVALID_CATALOG_NAME || says("no such database") {
        "check the name of the database for a comment, a quote or a variable that was not replaced, \
         or create it with `CREATE DATABASE`"
    } else if *code == SqlState::TOO_MANY_CONNECTIONS || says("no more connections") {
        "close other connections, raise `max_connections` or the role's limit, or use PgBouncer"
    } else if *code == SqlState::CANNOT_CONNECT_NOW {
        "try again when the server is ready"
    } else if says("client certificate") {
        "give a certificate that the server trusts, with `sslcert` and `sslkey`"
    } else if demands_tls(error) {
        "connect with `sslmode=require`, or allow this client in the server's pg_hba.conf"
    } else if says("pg_hba.conf") {
        "allow this client in the server's pg_hba.conf"
    } else if says("unsupported startup parameter") {
        "remove `options` from the URL, and use `ALTER ROLE … SET` instead"
    } else {
        "check the user, the database and the `options` of the URL"
    }
}

fn explain_tls(error: &rustls::Error) -> String {
    use CertificateError::*;
    let hint = provider_hint();
    let remedy = match error {
        rustls::Error::InvalidCertificate(UnknownIssuer | BadSignature) => {
            return "the server's certificate has an unknown issuer; set `sslrootcert` to the file \
                of the authority that has signed it, which your provider publishes (the default \
                is ~/.postgresql/root.crt, if that file exists)"
                .to_owned();
        }
        rustls::Error::InvalidCertificate(NotValidForName | NotValidForNameContext { .. }) => {
            "connect to one of its subject alternative names, or skip this check with \
             `sslmode=verify-ca`"
        }
        rustls::Error::InvalidCertificate(
            Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. },
        ) => "renew the server's certificate, or correct this machine's clock",
        rustls::Error::InvalidCertificate(
            UnsupportedSignatureAlgorithmContext { .. }
            | UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => {
            return format!(
                "TLS has failed: the server's certificate is signed with an unsupported algorithm; \
                 its authorities must sign with SHA-256 or SHA-384, and {KEYS}{hint}"
            );
        }
        rustls::Error::AlertReceived(
            AlertDescription::HandshakeFailure | AlertDescription::InsufficientSecurity,
        ) => &format!(
            "the server's certificate must {KEYS}, and its `ssl_ecdh_curve` and `ssl_ciphers` must \
             allow X25519, P-256 or P-384 with AES-GCM or ChaCha20{hint}"
        ),
        rustls::Error::InvalidCertificate(_) => {
            "the server needs an X.509 version 3 certificate that is not an authority's, or else \
             `sslrootcert` must have the server's own certificate"
        }
        rustls::Error::AlertReceived(
            AlertDescription::UnknownCA
            | AlertDescription::BadCertificate
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateRequired
            | AlertDescription::DecryptError,
        ) => "give a certificate that the server trusts, with `sslcert` and `sslkey`",
        _ => &format!("the server must support TLS 1.2 or 1.3{hint}"),
    };
    format!("TLS has failed: {}; {remedy}", plain(error))
}

/// tokio-postgres does not expose the kinds of its errors, so some are known by their texts.
fn explain(error: &tokio_postgres::Error) -> String {
    if let Some(error) = error.as_db_error() {
        return format!("{}; {}", plain(error.message()), remedy_for_server(error));
    }
    if let Some(error) = tls_error(error) {
        return explain_tls(error);
    }
    let cause = error.source().map_or_else(|| plain(error), plain);
    let text = match (&*cause, io_error(error).map(io::Error::kind)) {
        ("server does not support TLS", _) => {
            "the server does not offer TLS; turn on `ssl` there, or on a trusted network connect \
             with `sslmode=disable`"
        }
        ("password missing", _) => {
            "the server asks for a password; put it into the URL or into PGPASSWORD"
        }
        ("server did not use channel binding", _) => {
            "`channel_binding=require` needs TLS and a SCRAM password, and the server did not use \
             both; turn them on, or remove the parameter"
        }
        (_, Some(io::ErrorKind::ConnectionRefused)) => {
            "the connection was refused; check the host and the port, and that the server runs"
        }
        (_, Some(io::ErrorKind::NotFound)) => {
            "the socket does not exist; check the folder and the port, and that the server runs"
        }
        _ if error.to_string().contains("TLS handshake") => {
            return format!("TLS has failed: {cause}; see the server's log for the reason");
        }
        _ if error.is_closed() => {
            return format!(
                "{cause}; check that a PostgreSQL server listens at this address, and the log of any proxy or \
                 pooler in front of it"
            );
        }
        _ => return format!("{cause}; check that a PostgreSQL server listens at this address"),
    };
    text.to_owned()
}

impl fmt::Display for LoginFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoginFailure::Lookup(error) => write!(
                f,
                "the host was not found ({error}); check its name, and this machine's DNS"
            ),
            LoginFailure::Timeout(limit) => write!(
                f,
                "the server did not answer within {limit:?}; check the host, the port and \
                 firewalls, or raise `connect_timeout`"
            ),
            LoginFailure::ReadOnly => f.write_str(
                "the server is read-only; connect to the primary instead of a standby, or turn off \
                 `default_transaction_read_only`",
            ),
            LoginFailure::Driver(error) => f.write_str(&explain(error)),
        }
    }
}

impl fmt::Display for LoginFailures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoginFailures::Files(text) => f.write_str(text),
            LoginFailures::Password(why) => why.fmt(f),
            LoginFailures::Servers(all) => match &all[..] {
                [(_, only)] => only.fmt(f),
                _ => {
                    f.write_str("no server accepts writes")?;
                    (all.iter()).try_for_each(|(server, why)| write!(f, ". At {server}, {why}"))
                }
            },
        }
    }
}

impl Error for LoginFailures {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        let all = match self {
            LoginFailures::Servers(all) => all,
            LoginFailures::Password(NoPassword::Failed(cause)) => return Some(&**cause),
            LoginFailures::Files(_) | LoginFailures::Password(_) => return None,
        };
        match &all.first()?.1 {
            LoginFailure::Lookup(error) => Some(error),
            LoginFailure::Timeout(_) | LoginFailure::ReadOnly => None,
            LoginFailure::Driver(error) => Some(error),
        }
    }
}
