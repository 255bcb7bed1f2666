//! Addresses of the form `host:port`, and the check that keeps plain text on loopback.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::{fmt, io};

use crate::link::loopback::loopback;
use crate::link::typed::{common_mistake, masked, trimmed};
use crate::link::{LinkError, LinkErrorKind};

/// The longest name in the DNS.
const MAX_HOST: usize = 253;

/// An address that the link is allowed to use.
pub(in crate::link) struct Address {
    host: String,
    pub(in crate::link) port: u16,
}

impl Address {
    pub(in crate::link) fn parse(text: &str, only_loopback: bool) -> Result<Self, LinkError> {
        let text = trimmed(text);
        let Some(address) = Self::split(text) else {
            let (shown, cause) = (masked(text), mistake(text));
            let message = format!(
                "`{shown:.300}` is not an address, because {cause}: write `host:port`, as in `127.0.0.1:7400` or `[::1]:7400`"
            );
            return Err(LinkError::new(LinkErrorKind::Config, message));
        };
        if only_loopback && loopback(&address.host).is_none() {
            let message = format!(
                "{address} is not a loopback address: call `Direct::tls`, \
                 or `Direct::insecure` if you trust all hosts of the network"
            );
            return Err(LinkError::new(LinkErrorKind::Insecure, message));
        }
        Ok(address)
    }

    fn split(text: &str) -> Option<Self> {
        let (host, port) = text.rsplit_once(':')?;
        let in_name = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
        let host = match host.strip_prefix('[') {
            Some(rest) => rest
                .strip_suffix(']')?
                .parse::<Ipv6Addr>()
                .ok()?
                .to_string(),
            None if (1..=MAX_HOST).contains(&host.len()) && host.bytes().all(in_name) => {
                host.into()
            }
            None => return None,
        };
        Some(Self {
            host,
            port: port.parse().ok()?,
        })
    }

    /// Returns true for `0.0.0.0` and `::`.
    pub(in crate::link) fn is_unspecified(&self) -> bool {
        self.host
            .parse()
            .is_ok_and(|ip: IpAddr| ip.is_unspecified())
    }

    pub(in crate::link) async fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        match loopback(&self.host) {
            Some(ip) => Ok(vec![SocketAddr::new(ip, self.port)]),
            None => Ok(tokio::net::lookup_host((&*self.host, self.port))
                .await?
                .collect()),
        }
    }
}

/// Returns the cause for which `text` is not a `host:port`.
fn mistake(text: &str) -> &'static str {
    if text.starts_with("nats://") || text.starts_with("tls://") {
        return "it is the URL of a NATS server, which is for `Nats::new`";
    } else if text.contains("://") {
        return "it begins with a scheme";
    } else if text.contains('@') {
        return "it has a user or a password";
    } else if let Some(cause) = common_mistake(text) {
        return cause;
    }
    match text.rsplit_once(':').filter(|_| !text.ends_with(']')) {
        None if text.parse::<u16>().is_ok() => "it has no host",
        None | Some((_, "")) => "it has no port",
        Some(("", _)) => "it has no host",
        Some((host, _)) if host.contains(':') && !host.starts_with('[') => {
            "it has several colons, and an IPv6 address needs brackets"
        }
        Some((_, port)) if port.parse::<u16>().is_err() => "its port is not a number up to 65535",
        Some(_) => "its host is neither a DNS name nor an IP address",
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}
