//! Binds one port at several addresses.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};

use socket2::{Domain, Socket, Type};

use crate::link::{LinkError, LinkErrorKind};

/// A port that is free on loopback can be taken at another address, so several are tried.
const RETRIES: usize = 32;
const BACKLOG: i32 = 1024;

pub(super) struct Bound {
    pub(super) listeners: Vec<TcpListener>,
    pub(super) port: u16,
    pub(super) addresses: Vec<SocketAddr>,
}

pub(super) fn bind(ips: &[IpAddr], port: u16) -> Result<Bound, LinkError> {
    let mut retries = if port == 0 { RETRIES } else { 0 };
    loop {
        match bind_all(ips, port) {
            Ok(bound) => return Ok(bound),
            Err((_, error)) if is_taken(&error) && retries > 0 => retries -= 1,
            Err((ip, error)) => {
                let message = format!("cannot listen at {}: {error}", SocketAddr::new(ip, port));
                return Err(LinkError::new(LinkErrorKind::Config, message));
            }
        }
    }
}

fn bind_all(ips: &[IpAddr], port: u16) -> Result<Bound, (IpAddr, io::Error)> {
    // A wildcard conflicts with the other addresses of its family, so it stands for them.
    let widened = |ip: IpAddr| {
        let covers = |it: &IpAddr| it.is_unspecified() && it.is_ipv4() == ip.is_ipv4();
        ips.iter().copied().find(covers).unwrap_or(ip)
    };
    let loopback = widened(Ipv4Addr::LOCALHOST.into());
    let first = listen(loopback, port).map_err(|error| (loopback, error))?;
    let port = first
        .local_addr()
        .map_err(|error| (loopback, error))?
        .port();
    let (mut listeners, mut served, mut addresses) = (vec![first], vec![loopback], Vec::new());
    for ip in ips.iter().map(IpAddr::to_canonical) {
        if !served.contains(&widened(ip)) {
            match listen(widened(ip), port) {
                Ok(listener) => listeners.push(listener),
                Err(error) if is_taken(&error) => return Err((ip, error)),
                // For example, an IPv6 address that is still tentative.
                Err(_) => continue,
            }
            served.push(widened(ip));
        }
        let address = SocketAddr::new(ip, port);
        if !addresses.contains(&address) {
            addresses.push(address);
        }
    }
    Ok(Bound {
        listeners,
        port,
        addresses,
    })
}

fn is_taken(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::AddrInUse
}

fn listen(ip: IpAddr, port: u16) -> io::Result<TcpListener> {
    let address = SocketAddr::new(ip, port);
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if ip.is_ipv6() {
        socket.set_only_v6(true)?;
    }
    // A restart needs this for its fixed port. On Windows it would let two listeners share a port.
    socket.set_reuse_address(cfg!(unix))?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}
