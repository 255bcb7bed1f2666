//! [`Server`]: one entry of the list of hosts.

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};

use zctor::extend::guard::plain;

use super::parameters::Parameters;

const DEFAULT_PORT: u16 = 5432;

#[derive(Clone, Debug)]
pub(super) struct Server {
    /// A name, an IP address, or the folder of a Unix socket.
    pub(super) host: String,
    /// Replaces the lookup of `host`, which is then only the name for TLS.
    pub(super) address: Option<IpAddr>,
    pub(super) port: u16,
}

impl Server {
    /// Returns at least one server.
    pub(super) fn list(parameters: &Parameters) -> Result<Vec<Server>, String> {
        let (addresses, ports) = (parameters.list("hostaddr"), parameters.list("port"));
        let mut hosts = parameters.list("host");
        if hosts.is_empty() {
            hosts.clone_from(&addresses);
        }
        if hosts.is_empty() || hosts.contains(&"") {
            return Err(
                "a host is missing; write `postgres://USER:PASSWORD@HOST/DATABASE`, or give \
                the folder of a Unix socket, as in `host=/var/run/postgresql`"
                    .into(),
            );
        }
        if ports.len() > 1 && ports.len() != hosts.len() {
            return Err("it needs one port for all hosts, or one for each".into());
        }
        if !addresses.is_empty() && addresses.len() != hosts.len() {
            return Err("it needs one `hostaddr` for each host".into());
        }
        let servers = hosts.iter().enumerate().map(|(at, host)| {
            let port = match ports.get(at).or(ports.first()) {
                None | Some(&"") => Some(DEFAULT_PORT),
                Some(port) => port.parse().ok().filter(|port| *port > 0),
            };
            let address = addresses.get(at).map(|address| address.parse());
            Ok(Server {
                address: (address.transpose()).map_err(|_| "`hostaddr` must be an IP address")?,
                host: checked(host)?.to_owned(),
                port: port.ok_or("a port must be a number from 1 to 65535")?,
            })
        });
        servers.collect()
    }

    /// Returns true if both the name and the address mean this machine.
    pub(super) fn is_local(&self) -> bool {
        let is_loopback = |ip: IpAddr| ip.is_loopback();
        let has_local_name = self.is_socket()
            || self.host.eq_ignore_ascii_case("localhost")
            || self.host.parse().is_ok_and(is_loopback);
        has_local_name && self.address.is_none_or(is_loopback)
    }

    pub(super) fn is_socket(&self) -> bool {
        self.address.is_none() && self.host.starts_with('/')
    }
}

fn checked(host: &str) -> Result<&str, &'static str> {
    let inside = host.strip_prefix('[').and_then(|h| h.strip_suffix(']'));
    let host = inside.unwrap_or(host);
    let is_name = (host.chars()).all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    let is_folder = cfg!(unix) && host.starts_with('/');
    match is_name || is_folder || host.parse::<Ipv6Addr>().is_ok() {
        true => Ok(host),
        false if host.contains(['$', '{', '<']) => {
            Err("its host is a variable or a placeholder that was not replaced")
        }
        false => Err("its host is not a name, an IP address or the absolute path of a folder"),
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (host, port) = (plain(&self.host), self.port);
        match host.contains([':', '/']) {
            true => write!(f, "[{host}]:{port}"),
            false => write!(f, "{host}:{port}"),
        }
    }
}
