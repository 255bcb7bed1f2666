//! Addresses of the form `host:port`, and the check that keeps plain text on loopback.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::{fmt, io};

use crate::link::loopback::loopback;
use crate::link::{LinkError, LinkErrorKind};

/// The longest name in the DNS.
const MAX_HOST: usize = 253;

/// An address that the link is allowed to use.
pub(super) struct Address {
    host: String,
    pub(super) port: u16,
}

impl Address {
    pub(super) fn parse(text: &str, only_loopback: bool) -> Result<Self, LinkError> {
        let Some(address) = Self::split(text.trim()) else {
            let message = format!(
                "`{text:.300}` is not an address: write `host:port`, as in `127.0.0.1:7400` or `[::1]:7400`"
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
    pub(super) fn is_unspecified(&self) -> bool {
        self.host
            .parse()
            .is_ok_and(|ip: IpAddr| ip.is_unspecified())
    }

    pub(super) async fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        match loopback(&self.host) {
            Some(ip) => Ok(vec![SocketAddr::new(ip, self.port)]),
            None => Ok(tokio::net::lookup_host((&*self.host, self.port))
                .await?
                .collect()),
        }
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
