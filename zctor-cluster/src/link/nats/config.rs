//! The configuration of the NATS link.

use std::fmt;
use std::mem::discriminant;
use std::path::PathBuf;

use async_nats::ServerAddr;
use rustls::{ClientConfig, RootCertStore};
use zctor::System;

use super::connect::Connector;
use super::endpoint::NatsEndpoint;
use super::login::{Login, LoginSetting};
use super::subjects::Subjects;
use crate::link::io_thread::IoThread;
use crate::link::loopback::loopback;
use crate::link::renewal::{Owner, Text};
use crate::link::tls::authorities;
use crate::link::tls::provider::{provider, unusable_provider};
use crate::link::typed::{is_padding, masked, setting};
use crate::link::{Endpoint, Link, LinkError, LinkErrorKind, Opening, Tls};

/// A link through NATS servers, of version 2.2 or later. A seed is the name of a node.
///
/// Without credentials, [`tls`](Self::tls) or [`insecure`](Self::insecure), the link connects only
/// to servers on loopback. Any NATS client that may use the cluster's subjects can join the
/// cluster.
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
    login: Option<LoginSetting>,
    encryption: Encryption,
    insecure: bool,
    /// The error for two settings of which one would replace the other.
    conflict: Option<&'static str>,
}

#[derive(Clone)]
enum Encryption {
    /// TLS where a URL or a server asks for it, with the authorities of the operating system.
    Platform,
    Authority(Vec<u8>),
    Mutual(Tls),
}

impl Nats {
    /// Returns a link through one of `servers`, a comma-separated list of `nats://` or `tls://`
    /// URLs.
    pub fn new(servers: impl Into<String>) -> Self {
        Self {
            servers: servers.into(),
            prefix: "zctor".into(),
            login: None,
            encryption: Encryption::Platform,
            insecure: false,
            conflict: None,
        }
    }

    /// Sets the prefix of all subjects, `zctor` by default. Nodes with different prefixes form
    /// separate clusters.
    pub fn prefix(mut self, prefix: impl Into<String>) -> Self {
        self.prefix = setting(prefix);
        self
    }

    /// Logs in with a token.
    pub fn token(self, token: impl Into<String>) -> Self {
        self.with_login(LoginSetting::Token(token.into()))
    }

    /// Logs in with a user name and a password.
    pub fn user_and_password(self, user: impl Into<String>, password: impl Into<String>) -> Self {
        self.with_login(LoginSetting::Password {
            user: user.into(),
            password: password.into(),
        })
    }

    /// Logs in with the contents of a `.creds` file: a JWT and its seed. To renew the credentials
    /// without a restart, use `credentials_file` instead.
    pub fn credentials(self, text: impl Into<String>) -> Self {
        self.with_login(LoginSetting::Credentials(text.into()))
    }

    /// Logs in with a `.creds` file, which may be renewed while the node runs.
    ///
    /// The join reads the file, and fails if the file cannot be used. After the join the node
    /// checks the file each second, and each reconnect uses the latest valid contents.
    ///
    /// ```
    /// use zctor_cluster::link::Nats;
    ///
    /// let link = Nats::new("tls://nats.example:4222").credentials_file("/etc/nats/shop.creds");
    /// # let _ = link;
    /// ```
    pub fn credentials_file(self, path: impl Into<PathBuf>) -> Self {
        self.with_login(LoginSetting::CredentialsFile(path.into()))
    }

    /// Requires TLS, and trusts the certificate authorities in `pem` instead of the operating
    /// system's.
    pub fn authority(self, pem: impl Into<Vec<u8>>) -> Self {
        self.with_encryption(Encryption::Authority(pem.into()))
    }

    /// Like [`authority`](Self::authority), but also shows the server a certificate. With
    /// [`Tls::from_files`], each reconnect uses the latest files.
    pub fn tls(self, tls: Tls) -> Self {
        self.with_encryption(Encryption::Mutual(tls))
    }

    /// Allows servers beyond loopback, even without credentials.
    pub fn insecure(mut self) -> Self {
        self.insecure = true;
        self
    }

    fn with_login(mut self, login: LoginSetting) -> Self {
        let kind = discriminant(&login);
        if self
            .login
            .replace(login)
            .is_some_and(|it| discriminant(&it) != kind)
        {
            self.conflict = Some(
                "a NATS link has one login: call only one of `token`, `user_and_password`, `credentials` and `credentials_file`",
            );
        }
        self
    }

    fn with_encryption(mut self, encryption: Encryption) -> Self {
        if !matches!(self.encryption, Encryption::Platform)
            && discriminant(&self.encryption) != discriminant(&encryption)
        {
            self.conflict =
                Some("`Nats::tls` has its own authority: call `tls` or `authority`, and not both");
        }
        self.encryption = encryption;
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

    fn start(&self, owner: Owner) -> Opening<Box<dyn Endpoint>> {
        let link = self.clone();
        Box::pin(async move {
            link.conflict.map_or(Ok(()), |text| Err(invalid(text)))?;
            let servers = link.servers()?;
            let subjects = Subjects::new(&link.prefix)?;
            let thread = IoThread::start().await?;
            let runner = thread.clone();
            // This reads files, so it must not run on the caller's executor.
            let connect = async move {
                let connector = Connector {
                    requires_tls: !matches!(link.encryption, Encryption::Platform)
                        || servers.iter().any(ServerAddr::tls_required),
                    only_loopback: link.only_loopback(),
                    login: Login::start(link.login, owner.clone()).await?,
                    tls: link.encryption.config(owner.clone()).await?,
                    servers,
                };
                NatsEndpoint::connect(owner.node, connector, subjects, thread).await
            };
            runner.run(connect).await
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
    } else if address.ends_with(':') || address.bytes().all(|it| it.is_ascii_digit()) {
        return Err("there is a space before its port, or the port is missing");
    } else if !address.bytes().all(in_address) {
        return Err("its host is neither a DNS name nor an IP address");
    }
    let server = format!("{scheme}://{address}").parse();
    server.map_err(|_| "its port is not a number up to 65535, or an IPv6 address needs brackets")
}

impl Encryption {
    async fn config(&self, owner: Owner) -> Result<ClientConfig, LinkError> {
        let builder = ClientConfig::builder_with_provider(provider()?)
            .with_safe_default_protocol_versions()
            .map_err(|error| unusable_provider("TLS 1.2 or 1.3", &error))?;
        Ok(match self {
            Self::Platform => {
                // The client reports errors of this store, if it comes to a handshake.
                let mut roots = RootCertStore::empty();
                roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
                builder.with_root_certificates(roots).with_no_client_auth()
            }
            Self::Authority(pem) => builder
                .with_root_certificates(authorities(&Text::new("the authority", pem)?)?)
                .with_no_client_auth(),
            Self::Mutual(tls) => tls.for_client(builder, owner).await,
        })
    }
}

impl Link for Nats {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.start(Owner::new(node, None))
    }

    fn listen_in(&self, system: &System, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.start(Owner::new(node, Some(system)))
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
}
