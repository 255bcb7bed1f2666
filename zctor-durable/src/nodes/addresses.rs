//! [`Exposure`]: the addresses on which a node listens besides loopback, and those that it tells the others.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};

use zctor::System;
use zctor::extend::guard::plain;
use zctor::extend::{LogEntry, Services};
use zctor_cluster::link::pinned::{Pinned, private_addresses};

use crate::base::error::StoreError;

#[derive(Clone)]
enum Host {
    Discovered,
    Ip(IpAddr),
    Name(String),
}

/// The options of `on_private_network`.
#[derive(Clone)]
pub(crate) struct Exposure {
    host: Host,
    /// Zero for a free one.
    pub(super) port: u16,
}

impl Exposure {
    pub(crate) fn new(host: Option<&str>, port: Option<u16>) -> Result<Exposure, StoreError> {
        Ok(Exposure {
            host: host.map_or(Ok(Host::Discovered), parse)?,
            port: port.unwrap_or(0),
        })
    }

    /// Returns the addresses to listen on. `route` is this machine's address on the way to the database.
    /// It blocks while it looks a name up.
    pub(super) fn to_bind(
        &self,
        system: &System,
        route: Option<IpAddr>,
    ) -> Result<Vec<IpAddr>, StoreError> {
        let is_local = |ip: &IpAddr| UdpSocket::bind((*ip, 0)).is_ok();
        let mut ips = match &self.host {
            Host::Ip(ip) if *ip == Ipv4Addr::LOCALHOST => return Ok(Vec::new()),
            Host::Ip(ip) if is_local(ip) => return Ok(vec![*ip]),
            // A pod may get its name only when it is ready, so a failed lookup is no error.
            Host::Name(name) => {
                let found = (name.as_str(), 0).to_socket_addrs().into_iter().flatten();
                found.map(|it| it.ip()).filter(is_local).collect()
            }
            // NAT leads to a private address.
            Host::Ip(_) | Host::Discovered => Vec::new(),
        };
        match private_addresses(route) {
            Ok(private) => {
                ips.retain(|ip| !private.contains(ip));
                ips.extend(private);
            }
            Err(_) if !ips.is_empty() => {}
            // The same program must run on a laptop without a network.
            Err(error) if route.is_none() && matches!(self.host, Host::Discovered) => system
                .report(
                    LogEntry::warn("durable"),
                    format_args!("nodes on other machines cannot connect to this one: {error}"),
                ),
            Err(error) => return Err(cannot_listen().caused_by(error)),
        }
        ips.retain(|ip| *ip != Ipv4Addr::LOCALHOST);
        Ok(ips)
    }

    pub(super) fn to_publish(&self, link: &Pinned) -> Vec<String> {
        match &self.host {
            Host::Discovered => link.addresses().iter().map(ToString::to_string).collect(),
            Host::Ip(ip) => vec![SocketAddr::new(*ip, link.port()).to_string()],
            Host::Name(name) => vec![format!("{name}:{}", link.port())],
        }
    }
}

pub(super) fn cannot_listen() -> StoreError {
    StoreError::configuration("the store cannot listen for other nodes")
}

fn parse(text: &str) -> Result<Host, StoreError> {
    let host = text.trim();
    let bare = host.strip_prefix('[').and_then(|it| it.strip_suffix(']'));
    let is_name = host.len() <= 253
        && host.contains(|it: char| it.is_ascii_alphabetic())
        && host
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
    match bare
        .unwrap_or(host)
        .parse()
        .map(|ip: IpAddr| ip.to_canonical())
    {
        Ok(ip) if !ip.is_unspecified() && !ip.is_multicast() => Ok(Host::Ip(ip)),
        Err(_) if is_name => Ok(Host::Name(host.to_owned())),
        _ => Err(StoreError::configuration(format_args!(
            "`node_host` is `{}`, which other nodes cannot dial; give one IP address or DNS name of this \
             machine, and set the port with `node_port`",
            // A URL in the wrong variable may have a password.
            if host.contains(['@', '=']) {
                "…".to_owned()
            } else {
                plain(host)
            }
        ))),
    }
}
