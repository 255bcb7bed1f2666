//! The configuration of the NATS link.

use std::fmt;

use async_nats::{ConnectOptions, ServerAddr};
use rustls::{ClientConfig, RootCertStore};

use super::endpoint::NatsEndpoint;
use super::subjects::Subjects;
use crate::link::io_thread::IoThread;
use crate::link::loopback::loopback;
use crate::link::tls::{Pem, provider};
use crate::link::typed::{is_padding, masked, setting};
use crate::link::{Endpoint, Link, LinkError, LinkErrorKind, Opening, Tls};

/// A link through NATS servers, of version 2.2 or later. A seed is the name of a node.
///
/// Without credentials, [`tls`](Self::tls) or [`insecure`](Self::insecure), it connects only to
/// servers on loopback. Each client that may use the subjects can join the cluster.
///
/// ```
/// use zctor_cluster::link::Nats;
///
/// let link = Nats::new("tls://one.example:4222,tls://two.example:4222")
///     .prefix("shop")
///     .user_and_password("shop", "from the environment");
/// assert!(!format!("{link:?}").contains("environment"));
/// ```
#[derive(Clone)]
#[must_use]
pub struct Nats {
    servers: String,
    prefix: String,
    login: Option<Login>,
    encryption: Encryption,
    insecure: bool,
}

#[derive(Clone)]
enum Login {
    Token(String),
    Password { user: String, password: String },
    Credentials(String),
}

#[derive(Clone)]
enum Encryption {
    /// TLS where a URL or a server asks for it, with the authorities of the operating system.
    Platform,
    Authority(Vec<u8>),
    Mutual(Tls),
}

impl Nats {
    /// Makes a link through one of `servers`: URLs with `nats://` or `tls://`, between commas.
    pub fn new(servers: impl Into<String>) -> Self {
        Self {
            servers: servers.into(),
            prefix: "zctor".into(),
            login: None,
            encryption: Encryption::Platform,
            insecure: false,
        }
    }

    /// Sets the beginning of all subjects, `zctor` by default. Each prefix is a cluster of its own.
    pub fn prefix(mut self, prefix: impl Into<String>) -> Self {
        self.prefix = setting(prefix);
        self
    }

    /// Logs in with a token.
    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.login = Some(Login::Token(token.into()));
        self
    }

    /// Logs in with a user name and a password.
    pub fn user_and_password(
        mut self,
        user: impl Into<String>,
        password: impl Into<String>,
    ) -> Self {
        self.login = Some(Login::Password {
            user: user.into(),
            password: password.into(),
        });
        self
    }

    /// Logs in with the text of a `.creds` file: a JWT and its seed.
    pub fn credentials(mut self, text: impl Into<String>) -> Self {
        // The client needs an end for each line, and no spaces before it.
        let text = text.into();
        let lines = text
            .split(['\r', '\n'])
            .map(str::trim)
            .filter(|line| !line.is_empty());
        self.login = Some(Login::Credentials(
            lines.flat_map(|line| [line, "\n"]).collect(),
        ));
        self
    }

    /// Requires TLS, and trusts the authorities in `pem` in place of the operating system's.
    pub fn authority(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.encryption = Encryption::Authority(pem.into());
        self
    }

    /// Like [`authority`](Self::authority), but also shows the server a certificate.
    pub fn tls(mut self, tls: Tls) -> Self {
        self.encryption = Encryption::Mutual(tls);
        self
    }

    /// Allows all servers without credentials.
    pub fn insecure(mut self) -> Self {
        self.insecure = true;
        self
    }

    fn only_loopback(&self) -> bool {
        self.login.is_none() && !matches!(self.encryption, Encryption::Mutual(_)) && !self.insecure
    }

    fn servers(&self) -> Result<Vec<ServerAddr>, LinkError> {
        // URLs appear in errors.
        if self.servers.contains('@') {
            return Err(invalid(
                "the URL of a NATS server has credentials: pass them to `Nats::user_and_password` or `Nats::token`",
            ));
        }
        let urls = self.servers.split(|it| it == ',' || is_padding(it));
        let urls: Vec<_> = urls.filter(|url| !url.is_empty()).collect();
        if urls.is_empty() {
            return Err(invalid(
                "the list of NATS servers is empty: write `nats://host:port` or `tls://host:port`",
            ));
        }
        urls.into_iter().map(|url| self.server(url)).collect()
    }

    fn server(&self, url: &str) -> Result<ServerAddr, LinkError> {
        let server = parse_server(url);
        let url = masked(url);
        let server = server.map_err(|cause| {
            invalid(format!(
                "`{url:.300}` is not a NATS server, because {cause}: \
                 write `nats://host:port` or `tls://host:port`, with commas between servers"
            ))
        })?;
        if self.only_loopback() && loopback(server.host()).is_none() {
            let message = format!(
                "the NATS server {url} is not on loopback: give the link credentials, \
                 or call `Nats::insecure` if you trust all hosts of the network"
            );
            return Err(LinkError::new(LinkErrorKind::Insecure, message));
        }
        Ok(server)
    }

    fn options(&self, servers: &[ServerAddr]) -> Result<ConnectOptions, LinkError> {
        let mut options = match self.login.clone() {
            None => ConnectOptions::new(),
            Some(Login::Token(secret) | Login::Password { password: secret, .. }) if secret.is_empty() => {
                return Err(invalid("the token or password for NATS is empty"));
            }
            Some(Login::Token(token)) => ConnectOptions::with_token(token),
            Some(Login::Password { user, password }) => ConnectOptions::with_user_and_password(user, password),
            Some(Login::Credentials(text)) => ConnectOptions::with_credentials(&text)
                .map_err(|_| invalid("`Nats::credentials` needs the text of a `.creds` file, with a JWT and a seed"))?,
        };
        if self.only_loopback() {
            // A server on loopback announces the others of its cluster, which may be anywhere.
            options = options.ignore_discovered_servers();
        }
        // Without a config the client takes the default provider of rustls, which panics in a
        // program that has the features of two providers.
        options = options.tls_client_config(self.encryption.config()?);
        Ok(match self.encryption {
            Encryption::Platform if !servers.iter().any(ServerAddr::tls_required) => {
                options.tls_optional()
            }
            _ => options.require_tls(true),
        })
    }
}

/// Returns the server without any path or query, which NATS ignores and errors would show.
fn parse_server(url: &str) -> Result<ServerAddr, &'static str> {
    let (scheme, rest) = url.split_once("://").unwrap_or(("nats", url));
    let address = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let in_address = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
    if url.contains(['$', '{']) {
        return Err("it has a variable that was not replaced");
    } else if !["nats", "tls"].contains(&&*scheme.to_ascii_lowercase()) {
        return Err("it has another scheme");
    } else if address.is_empty() || address.starts_with(':') {
        return Err("it has no host");
    } else if !address.bytes().all(in_address) {
        return Err("its host is neither a DNS name nor an IP address");
    }
    let server = format!("{scheme}://{address}").parse();
    server.map_err(|_| "its port is not a number up to 65535, or an IPv6 address needs brackets")
}

impl Encryption {
    fn config(&self) -> Result<ClientConfig, LinkError> {
        let builder = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .expect("ring supports the default versions");
        Ok(match self {
            Self::Platform => {
                // The client reports errors of this store, if it comes to a handshake.
                let mut roots = RootCertStore::empty();
                roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
                builder.with_root_certificates(roots).with_no_client_auth()
            }
            Self::Authority(pem) => builder
                .with_root_certificates(Pem::new("the authority", pem)?.authorities()?)
                .with_no_client_auth(),
            Self::Mutual(tls) => builder
                .with_webpki_verifier(tls.servers.clone())
                .with_client_cert_resolver(tls.resolver()),
        })
    }
}

impl Link for Nats {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        let (link, node) = (self.clone(), node.to_owned());
        Box::pin(async move {
            let servers = link.servers()?;
            let subjects = Subjects::new(&link.prefix)?;
            let thread = IoThread::start().await?;
            let runner = thread.clone();
            let connect = async move {
                // This reads files, so it must not run on the caller's executor.
                let options = link.options(&servers)?;
                NatsEndpoint::connect(node, servers, options, subjects, thread).await
            };
            runner.run(connect).await
        })
    }
}

impl fmt::Debug for Nats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Nats")
            .field("prefix", &self.prefix)
            .finish_non_exhaustive()
    }
}

fn invalid(message: impl fmt::Display) -> LinkError {
    LinkError::new(LinkErrorKind::Config, message)
}

#[cfg(test)]
mod tests {
    use super::Nats;

    #[test]
    fn credentials_or_insecure_allow_other_servers() {
        let link = || Nats::new("tls://nats.invalid");
        assert!(link().servers().is_err());
        for link in [
            link().insecure(),
            link().token("t"),
            link().user_and_password("u", "p"),
        ] {
            assert_eq!(link.servers().unwrap().len(), 1);
        }
    }

    #[test]
    fn creds_file_is_read_with_any_line_ends() {
        let lines = [
            "-----BEGIN NATS USER JWT-----",
            "a.b.c",
            "------END NATS USER JWT------",
            "-----BEGIN USER NKEY SEED-----",
            // A seed of zeros.
            "SUAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAEQ",
            "------END USER NKEY SEED------",
        ];
        for end in ["\n", "\r\n", "\r", " \n  "] {
            assert!(
                Nats::new("")
                    .credentials(lines.join(end))
                    .options(&[])
                    .is_ok(),
                "{end:?}"
            );
        }
    }
}
